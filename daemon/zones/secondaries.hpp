// Notifies the secondaries of each zone when it has changed (NOTIFY, RFC 1996), and polls their serials.
//
// Belongs to the control thread.
#pragma once

#include "config/system/descriptor.hpp"
#include "daemon/base/secondary_vitals.hpp"
#include "daemon/log/log.hpp"
#include "dns/transfer/transfer.hpp"
#include "dns/transfer/zone_question.hpp"
#include "probes/async/loop.hpp"

#include <deque>
#include <functional>
#include <map>
#include <random>
#include <set>

namespace fairway::daemon {

class Secondaries {
  public:
    /// A message is repeated after a second, then after two, and so on up to this. It is also the interval
    /// of polls.
    static constexpr Duration longest_pause = 30s;
    /// For so long a secondary may be silent or behind without an alarm.
    static constexpr Duration patience = 5min;
    /// A refused NOTIFY is repeated once before it raises an alarm: the secondary may be being set up.
    static constexpr Duration refusal_patience = longest_pause + 5s;

    struct Reported {
        const SocketAddress& secondary;
        const Name& zone;
        std::uint32_t serial;
        bool first; ///< since this process has offered the zone
    };
    /// Returns whether the secondary has a current version.
    using Judge = std::function<bool(const Reported&)>;
    Secondaries(Loop& loop, const Log& log, Judge judge) : loop_(loop), log_(log), judge_(std::move(judge)) {}

    /// What is served from now on. `listen`: where secondaries know us, so messages come from there.
    void configure(dns::TransfersPtr transfers, const std::vector<SocketAddress>& listen);
    void tick(); ///< sends what is due; call it every second
    /// The zones whose offered version lacks a decision. Their lag counts from the first such call.
    void set_outdated(const std::set<Name>& zones);
    /// Another node offers this withheld zone and measures the lag. Call it for as long as that is so.
    void offered_elsewhere(const Name& zone);

    std::vector<SecondaryVitals> vitals() const;
    /// For each secondary that needs an alarm, its text.
    std::map<std::string, std::string> unreachable() const;
    std::map<std::string, std::string> behind() const;
    std::map<std::string, std::string> refusing(const std::string& own_name) const;

  private:
    /// A message that is repeated until it is answered, each time from the next source address.
    struct Exchange {
        dns::ZoneQuestion question{};
        std::optional<dns::TsigExchange> signature{};
        std::optional<Instant> due{};   ///< of the next attempt; unset: there is none
        std::optional<Instant> since{}; ///< the first attempt; unset: no response is expected
        std::size_t attempts = 0, refusals = 0;
        Duration pause = 1s;
    };
    struct Copy {
        const TransferSettings* settings = nullptr; ///< in `transfers_`
        std::uint32_t serial = 0;                   ///< that is offered; 0: the zone is withheld
        Exchange notify{}, poll{};
        Duration poll_pause = 2s; ///< while it is behind
        /// The serials that it has not confirmed, oldest first, and when each was offered.
        std::deque<std::pair<std::uint32_t, Instant>> missing{};
        std::optional<dns::ZoneReply> reply{}; ///< to the last poll
        std::optional<Instant> outdated_since{};
        std::optional<Instant> refused_since{}; ///< unset: it has accepted the last NOTIFY that it answered
        bool notify_logged = false, silence_logged = false;
    };
    struct Source {
        Descriptor socket;
        Loop::HandlePtr readable;
    };
    struct Secondary {
        std::vector<Source> sources;
        std::size_t preferred = 0; ///< the source from which it has last accepted a NOTIFY
        bool reopen = false;
        std::map<Name, Copy> zones{};
    };

    void offer(const Name& zone, const TransferSettings& settings, std::uint32_t serial);
    void offer(Copy& copy, std::uint32_t serial);
    void open(const SocketAddress& who, Secondary& s);
    void send(Secondary& s, const Copy& copy, Exchange& x);
    void receive(const SocketAddress& who, std::size_t source);
    void take(const SocketAddress& who, std::size_t source, dns::Bytes message);
    void notified(const SocketAddress& who, Copy& copy, const dns::ZoneReply& reply);
    void polled(const SocketAddress& who, Copy& copy, const dns::ZoneReply& reply);
    Duration lag(const Copy& copy) const;
    Duration silence(const Exchange& x) const;

    Loop& loop_;
    const Log& log_;
    const Judge judge_;
    dns::TransfersPtr transfers_;
    std::vector<SocketAddress> listen_;
    std::map<SocketAddress, Secondary> secondaries_;
    std::random_device random_;
};

} // namespace fairway::daemon
