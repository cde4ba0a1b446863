// The other nodes of the cluster: who is heard, and what is told to whom (L22, L25, L29).
//
// Belongs to the control thread. What a message means for a decision is the engine's affair.
#pragma once

#include "daemon/base/shared_commands.hpp"
#include "daemon/cluster/messages.hpp"
#include "daemon/cluster/runbook_right.hpp"
#include "daemon/cluster/streams.hpp"
#include "daemon/controller/controller.hpp"
#include "policies/choose/routing_digest.hpp"
#include "policies/engine/engine.hpp"
#include "policies/timeouts.hpp"
#include "probes/async/loop.hpp"

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::daemon {

class Peers {
  public:
    static constexpr Duration heartbeat = policies::heartbeat_every;
    static constexpr Duration after_goodbye = 60s; ///< its last votes count so long
    static constexpr Duration gathered_for = 50ms; ///< votes that change together go together
    static constexpr Duration differ_for =
        10s; ///< then somebody is told which services are answered otherwise

    struct Callbacks {
        Controller& controller;
        RunbookRight& right; ///< has the highest token that is known of hooks (L28)
        /// A condition of the cluster's own, by its id; without a text it is over.
        std::function<void(const std::string& id, const OperatorMessage& text)> alarm;
        std::string version;
        /// An operator's command about a switch that is here.
        std::function<policies::CommandResult(const policies::Command&)> command{};
        std::function<ZoneNumbers()> zones{}; ///< as this node serves them
        std::function<void(const std::string& node, const ZoneNumbers&)> heard_zones{};
        std::function<void(const policies::ServiceOutage&)> heard_outage{}; ///< in the times of this clock
        std::function<TeamReports()> teams{};                               ///< as this node has them
        std::function<void()> heard_teams{};                                ///< team_reports() has changed
        std::function<const SharedCommands&()> commands{};
        /// A command that was given to `node`, whose clock is so far ahead.
        std::function<void(const std::string& node, const JournalEntry&, WallTime::duration)> heard_command{};
    };
    Peers(Loop& loop, PeerStreams& streams, const Cluster& cluster, Callbacks callbacks);

    void start();
    void members(std::span<const policies::Member> all); ///< what is looked at from now on
    void tell(policies::NodeMessage message);            ///< Effects::message
    void tell_zones();                                   ///< whenever a number is another
    void tell_incidents(const policies::IncidentNews& news);
    void tell_outage(const policies::ServiceOutage& outage); ///< one that has ended
    void tell_teams();
    /// Of each other node that is connected, by its name. It is empty if the node has sent none.
    std::map<std::string, TeamReports> team_reports() const;
    void say_goodbye();
    bool hears(std::string_view node) const;
    /// Has the node carry the command out, whose switch it is. `done` is called once, at the latest after
    /// `answers_within`.
    static constexpr Duration answers_within = 4s;
    using Done = std::function<void(policies::CommandResult)>;
    void order(NodeIndex n, policies::Command command, Done done);

  private:
    using Names = std::shared_ptr<const std::vector<std::uint64_t>>;
    struct Peer {
        bool open = false, greeted = false, heard = false;
        bool left = false; ///< it said goodbye
        /// Our last greeting said that this node may run the hooks.
        bool told_runbook = false;
        std::uint64_t told_checks = 0;
        std::string why = "no connection yet";
        Hello hello;
        Names names;                  ///< its list, once it is known
        std::vector<MemberId> ours;   ///< by its numbers; no_member: we have none like it
        std::vector<NodeIndex> nodes; ///< by its numbering
        Instant latest{};             ///< heartbeat
        Instant opened{};             ///< since when it has been reachable
        std::uint64_t answers = 0, routing = 0;
        std::optional<Instant> differs; ///< since when it answers otherwise
        std::optional<Duration> clock;  ///< how far its clock is ahead
        Loop::HandlePtr farewell;
        /// A new connection's messages wait here for its first heartbeat, so that no decision sees the peer's
        /// records without its votes.
        std::vector<policies::NodeMessage> first;
        bool has_beaten = false;
        std::size_t told_commands = 0;
        TeamReports teams{};
    };

    void opened(NodeIndex n);
    void ended(NodeIndex n, const std::string& why);
    void received(NodeIndex n, std::string_view bytes);
    void take(NodeIndex n, Hello hello);
    void take(NodeIndex n, CheckNames list);
    void take(NodeIndex n, Votes votes);
    void take(NodeIndex n, const Heartbeat& beat);
    void take(NodeIndex n, const Goodbye&);
    void take(NodeIndex n, const ServiceAnswers& answers);
    void take(NodeIndex n, const Order& order);
    void take(NodeIndex, const OrderEnd& end);
    void take(NodeIndex n, const ZoneNumbers& zones);
    void take(NodeIndex n, Incidents incidents);
    WallTime::duration clock_ahead(NodeIndex n) const;
    void take(NodeIndex n, Outages outages);
    void take(NodeIndex n, TeamReports teams);
    void take(NodeIndex n, const CommandHistory& commands);
    void tell_commands(NodeIndex n);
    void take(NodeIndex, const NotKnown&) {}
    bool runs_hooks() const;
    void greet(NodeIndex n);
    void tell_all(NodeIndex n);
    void understand(Peer& peer);
    void beat();
    Heartbeat own_heartbeat() const;
    void flush();
    void flush_outages();
    void set_heard(NodeIndex n, bool heard, const std::string& why);
    void compare_answers(NodeIndex n);
    std::string other_checks(NodeIndex n) const;
    void review_lists();
    void review_clocks();
    std::uint32_t hears() const;
    void send(NodeIndex n, const PeerMessage& message);
    std::optional<Votes> translated(policies::NodeMessage message) const; ///< into our numbers

    Loop& loop_;
    PeerStreams& streams_;
    const Cluster& cluster_;
    Callbacks callbacks_;
    std::vector<Peer> peers_;
    Names names_ = std::make_shared<std::vector<std::uint64_t>>();
    std::vector<MemberId> by_number_;
    std::vector<std::string> texts_; ///< by number, for people
    std::map<MemberId, std::uint32_t> number_;
    policies::NodeMessage waiting_;
    Loop::HandlePtr flushing_, beating_;
    std::vector<ServiceAnswers::One> answers_;
    std::uint64_t answers_digest_ = 0, routing_digest_ = 0;
    policies::RoutingDigests routing_;
    std::uint64_t beats_ = 0;
    std::optional<Instant> lists_differ_since_;
    std::optional<NodeIndex> differing_; ///< the node in the id of the alarm `checks_differ`
    Outages outages_;                    ///< that wait for flush()
    struct Ordered {
        Done done;
        Loop::HandlePtr limit;
    };
    std::map<std::uint64_t, Ordered> ordered_; ///< by number
    std::uint64_t last_order_ = 0;
};

} // namespace fairway::daemon
