// Runs one schedule before the judges. At its end every fault is repaired, and Fairway has to recover (G9).
#pragma once

#include "tests/sim/swarm/client_judge.hpp"
#include "tests/sim/swarm/database_judge.hpp"
#include "tests/sim/swarm/fence_judge.hpp"
#include "tests/sim/swarm/judges.hpp"
#include "tests/sim/swarm/pair_judge.hpp"
#include "tests/sim/swarm/surprise_judge.hpp"
#include "tests/sim/swarm/truth_judge.hpp"

namespace fairway::sim::swarm {

/// The answers of all nodes and the hooks so far, at the end of a step of a steady world.
struct Checkpoint {
    Moment at{};
    std::string answers, hooks;
    /// The latest time at which a service lost its last site and has none yet; unset: each has one.
    std::optional<Moment> all_died{};
    bool lag_unknown = false; ///< of a standby that receives nothing
};

class Trial {
  public:
    explicit Trial(Schedule drawn);
    void run();     ///< until the events are over, or a judge has failed
    void recover(); ///< the operator repairs what is left, until all is as it was (recovery.cpp)

    const Schedule schedule;
    Stage stage;
    OutageJudge outages{stage};
    AnswerJudge answers{stage};
    HookJudge hooks{stage};
    PreviewJudge previews{stage};
    PairJudge pairs{stage};
    DatabaseJudge databases{stage};
    FenceJudge fences{stage};
    ClientJudge clients{stage};
    TruthJudge truths{stage};
    SurpriseJudge surprises{stage};
    std::vector<Checkpoint> checkpoints;
    std::vector<policies::Command> commands; ///< all that were given, also as dry runs

    /// After the last event. A site that has flapped is held out for 10 minutes, and a failback may follow.
    Duration recovers_within = 20min;

    /// Gives a command on this node, after its dry run if it has one (commands.cpp).
    policies::CommandResult command(Server& server, const std::string& text, Order order,
                                    bool while_frozen = false);
    /// Gives a command as the node has printed it (operator.cpp).
    void follow_offer(Server& server, const std::string& line, bool must_be_accepted = false);
    /// An operator runs the command that the page of a waiting switch offers, and nothing else.
    void page_operator(const std::string& node, const std::string& service);
    /// Schedules the end of an event.
    void ends(const Event& e, const std::string& what, std::function<void()> repair);
    /// Stops the node, and starts it so much later.
    void restart(Server& server, Duration away, bool orderly, bool power = false);
    void upgrade(Server& server);
    void install(Server& server); ///< reloads its edition

  private:
    void step();
    void look();
    void happen(const Event& e, Server* of_hook);
    void on_published(const std::string& node, const policies::Engine& engine, ServiceIndex index,
                      std::uint64_t generation);
    void on_hook(const Run& run);
    void take_checkpoint();
    std::string unrecovered();
    void visit(Duration waited);

    std::vector<Event> awaiting_hook_;
    std::optional<Random> on_call_; ///< draws the time until the operator reads a page
    unsigned pages_read_ = 0;
    std::size_t promotions_ = 0;
    Moment next_look_{}, next_loads_{};
    std::map<std::string, Moment> next_audit_; ///< by server
};

/// An event as it happens. Its details are drawn in the same way for any number of nodes.
struct Happening {
    Trial& trial;
    Stage& stage;
    const Event& event;
    Random random;
    const DrawnService& service;
    std::size_t site;
    Server& server; ///< it may be down

    const Place& place() const { return service.places[site]; }
    const std::string& site_name() const { return site_names[site]; }
    /// Notes the fault, and repairs it when the event ends.
    void fault(const std::string& what, std::function<void()> repair) const {
        stage.note(what);
        trial.ends(event, what, std::move(repair));
    }
};

void give_late_addresses(Stage& stage);
/// The last event of a world that has recovered. No other judge may run after it.
void replace_frozen_addresses(Stage& stage);
void strike_world(Happening& h);
void restart_in_turn(Happening& h);
void interrupt_links(Happening& h);
void fail_site_links(Happening& h);
void start_database(Stage& stage, Database& d);
/// An operator switches on every machine that a fence has switched off, unless it has the only primary.
void switch_machines_on(Stage& stage);
void strike_node(Happening& h);
void cut_links(Stage& stage, bool public_link, bool private_link, Duration lasts);
void strike_pair(Happening& h);
void split_views(Happening& h);
void fail_in_part(Happening& h);
/// The names of all targets of applications in the site, or in all sites.
std::vector<std::string> application_targets(const Setup& setup, std::optional<std::size_t> site);
/// Whether neither the service nor its group has a database or hooks, and several of its sites are probed.
bool is_plain_web_service(const Subject& s);
/// Whether no key and no command may send the clients to a failing site.
bool is_left_to_ranking(const Subject& s);
/// No node answers a failing site while a site of a better class exists (L8).
void judge_ranking(const Subject& s);
void do_routine(Happening& h);
void give_command(Happening& h);
Duration default_duration(policies::Override::Kind kind); ///< of its command without `--for`
void give_lasting_override(Happening& h, Server& server);
/// A site is drained or put under maintenance, and then its applications fail.
void fail_during_work(Happening& h, Server& server);
/// If an override prolongs an outage, the operator gives the offered commands that accept no risk.
void follow_offers(Trial& trial);

} // namespace fairway::sim::swarm
