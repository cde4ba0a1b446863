// Each world has a theme, so that rare coincidences, such as a power loss during `unfence`, are common.
#include "tests/sim/swarm/schedule.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

class ScheduleDraw {
    using enum Kind;

  public:
    ScheduleDraw(Random random, Schedule& schedule) : r_(random), s_(schedule) {}

    void steady() {
        s_.steps = 4 + static_cast<unsigned>(r_.below(5));
        std::vector<bool> taken(s_.steps);
        for (unsigned step = 0; step < s_.steps; ++step) {
            if (taken[step]) continue;
            unsigned end = step + 1 + static_cast<unsigned>(r_.below(3));
            while (end < s_.steps && taken[end]) ++end;
            if (end < s_.steps) taken[end] = true;
            end = std::min(end, s_.steps);
            const Kind kind =
                r_.chance(0.45)
                    ? command()
                    : one_of(r_, {site_loss, site_loss, site_loss, application, application,
                                  application_everywhere, address, degraded, agent, database, database,
                                  replication, name_change, late_address, join, latency_sample});
            s_.events.push_back({kind, Schedule::begins + step * Schedule::step,
                                 (end - step) * Schedule::step, r_.next(), std::nullopt, r_.chance(0.4)});
        }
    }

    void anything() {
        const Duration span = one_of<Duration>(r_, {30s, 2min, 5min});
        const double commands = one_of(r_, {0.1, 0.3, 0.6}), nodes = one_of(r_, {0.0, 0.3, 0.5});
        for (auto n = 4 + r_.below(12); n > 0; --n) {
            const Kind kind = r_.chance(commands) ? command()
                              : !r_.chance(nodes) ? world_fault()
                              : r_.chance(0.6)    ? node_fault()
                                                  : work();
            add(kind, 0s, span).at_primary = r_.chance(0.3);
        }
        if (r_.chance(0.08)) add(uplink, 0s, 0s).at = 0s; // the name server boots before its uplink
    }

    /// For G6: during routine work, or when status has had time to notice a fault of the cluster.
    void primary_site_dies() {
        Event& loss = add(site_loss, 25s, 25s);
        loss.at_primary = true, loss.lasts = r_.between(35s, 60s);
        if (r_.chance(0.5)) add(work(), 10s, 29s);
        else if (r_.chance(0.6)) add(node_fault(), 0s, 8s).lasts = 70s;
        if (r_.chance(0.4)) add(command(), 15s, 25s);
        if (r_.chance(0.5)) add(r_.chance(0.5) ? work() : node_fault(), 40s, 70s);
    }

    /// The node returns soon, after another one has taken over, or after the service has moved again.
    void fault_during_hook() {
        using enum Hook::Step;
        const Hook::Step step = one_of(r_, {prepare, fence, fence, promote, promote, rejoin, unfence});
        const bool planned = step == unfence || r_.chance(0.5);
        Event& cause =
            add(planned ? move : one_of(r_, {site_loss, database, site_isolation, application}), 8s, 8s);
        cause.at_primary = true, cause.lasts = s_.setup.no_primary_hold + r_.between(15s, 40s);
        add(approve, 25s, 45s).at_primary = true;
        if (step == unfence) during(fence, standby_stall, 0s, 0s);
        during(step, r_.chance(0.6) ? node_loss : node_fault(), 0s, s_.setup.hooks_take + 200ms);
        if (r_.chance(0.25)) during(step, abort, 0s, 20s);
        if (r_.chance(0.3)) during(step, move, 20s, 50s);
        if (r_.chance(0.5)) add(work(), 0s, 20s);
        if (r_.chance(0.2)) add(hook_fault, 0s, 8s);
    }

    /// For G2: the site that would run the hooks sees nothing of the primary, which goes on writing.
    void standby_site_isolated() {
        Setup& setup = s_.setup;
        if (!setup.cluster)
            setup.nodes = {{"ns1", "west", false, false, ", datacenter: west, runbook: true"}};
        if (setup.sections.find("references") == std::string::npos) setup.sections += with_references;
        setup.strict = setup.synchronous && r_.chance(0.5);
        add(standby_isolation, 10s, 10s).lasts = r_.between(5s, 2min);
        if (r_.chance(0.5))
            add(one_of(r_, {database, site_loss, site_isolation, application}), 10s, 2min).at_primary = true;
        if (r_.chance(0.3)) add(r_.chance(0.5) ? work() : node_fault(), 10s, 2min);
        if (r_.chance(0.2)) add(standby_isolation, 30s, 3min);
    }

    /// For G5 and G8: no site, application or database fails.
    void routine() {
        if (r_.chance(0.5)) add(one_of(r_, {exclude, freeze}), 0s, 2s).lasts = 2min;
        const bool overlapping = r_.chance(0.5);
        for (int n = 0; n < 4; ++n) {
            const Duration from = overlapping ? 4s : 4s + n * 100s;
            Event& e = add(r_.chance(0.4) ? work() : node_fault(), from, from + 15s);
            e.lasts = std::min<Duration>(e.lasts, 35s);
        }
    }

    /// Links fail alone and together, a site is lost for long, and machines restart meanwhile.
    void partitions() {
        const Duration span = one_of<Duration>(r_, {20s, 2min, 8min});
        if (r_.chance(0.4)) add(long_site_loss, 0s, 20s).at_primary = r_.chance(0.5);
        for (auto n = 2 + r_.below(6); n > 0; --n) {
            const Kind kind = one_of(r_, {public_link, private_link, public_uplink, power_switch, link_cut,
                                          link_cut, site_isolation, site_loss, site_loss, node_loss, database,
                                          blind, stall, restart, move, approve});
            Event& e = add(kind, 0s, span);
            e.at_primary = r_.chance(0.6);
            if (r_.chance(0.25)) e.lasts = r_.between(3min, 9min);
        }
    }

    /// What a pair has to survive without an operator: one event at a time, or two at once.
    void ordinary_days() {
        Duration from{};
        for (int n = 0; n < 4; ++n) {
            Event& e = add(one_of(r_, {node_loss, node_loss, restart, upgrade, change_check, public_link,
                                       private_link, promotion_by_hand}),
                           from, from + 10s);
            if (r_.chance(0.6)) from += e.lasts + 40s;
        }
    }

    /// A database moves while one of its services is unhealthy, frozen or drained, or is being removed.
    void shared_database() {
        for (auto n = r_.below(3); n > 0; --n) {
            Event& e =
                add(one_of(r_, {application, application, application, freeze, freeze, exclude, hook_fault}),
                    0s, 5s);
            e.lasts = r_.between(1min, 3min);
            e.at_follower = r_.chance(0.8);
        }
        Event& cause = add(one_of(r_, {move, move, move, site_loss, database, application}), 30s, 35s);
        cause.at_primary = true;
        cause.lasts = s_.setup.no_primary_hold + r_.between(15s, 40s);
        for (int n = 0; n < 2; ++n) add(approve, 45s, 90s);
        using enum Hook::Step;
        if (r_.chance(0.5))
            during(one_of(r_, {fence, promote, rejoin}), remove_service, 0s, s_.setup.hooks_take);
        else if (r_.chance(0.5)) add(remove_service, 30s, 90s);
        if (r_.chance(0.3)) add(one_of(r_, {abort, hook_command, move}), 30s, 90s);
    }

    /// The only fault is an interruption of 5 to 30 s. Most of them end at about the time of the fence.
    void short_interruption() {
        Event& e = add(interruption, 25s, 30s);
        e.at_primary = true;
        e.lasts =
            r_.chance(0.3)
                ? r_.between(5s, 30s)
                : std::max<Duration>(s_.setup.detection() + s_.setup.failover_after + r_.between(0s, 5s), 5s);
        if (s_.setup.sections.find("references") == std::string::npos) s_.setup.sections += with_references;
    }

    /// The public and the private link of the primary's site fail several times, or its application does. The
    /// node that runs a hook may fail too.
    void flapping_links() {
        Duration from = 25s;
        for (auto n = 1 + r_.below(4); n > 0; --n) {
            Event& e = add(r_.chance(0.8) ? site_links : application, from, from + 5s);
            e.at_primary = true;
            e.lasts = e.kind == application ? s_.setup.no_primary_hold + r_.between(10s, 30s)
                      : r_.chance(0.3)      ? r_.between(5s, 2min)
                                       : s_.setup.detection() + s_.setup.failover_after + r_.between(0s, 20s);
            from += e.lasts + one_of<Duration>(r_, {15s, 1min, 4min});
        }
        using enum Hook::Step;
        if (r_.chance(0.3)) during(one_of(r_, {fence, fence, unfence}), node_loss, 0s, 15s);
    }

    /// Either the nodes' different views are the only fault, or sites and nodes fail meanwhile.
    void different_views() {
        if (s_.setup.sections.find("references") == std::string::npos) s_.setup.sections += with_references;
        if (r_.chance(0.4)) {
            add(one_of(r_, {sole_broken_check, sole_partition}), 25s, 30s).lasts +=
                4s; // until the link is lost
            return;
        }
        if (r_.chance(0.35)) {
            add(one_of(r_, {faulty_node, struggling_survivors}), 25s, 30s).lasts = 4min;
            return;
        }
        add(one_of(r_, {blocked_path, blocked_path, broken_check, packet_loss}), 0s, 5s).lasts =
            r_.between(3min, 6min);
        for (auto n = 1 + r_.below(3); n > 0; --n) {
            Event& e = add(one_of(r_, {application, application, site_loss, node_loss, restart}), 30s, 2min);
            e.at_primary = r_.chance(0.7);
            e.lasts = r_.between(20s, 2min);
        }
    }

    /// Overrides come before a fault, after it or during its fence. The fault ends first.
    void overrides() {
        if (s_.setup.sections.find("references") == std::string::npos) s_.setup.sections += with_references;
        if (r_.chance(0.15)) {
            add(planned_work, 0s, 5s).lasts = r_.between(1min, 3min);
            return;
        }
        const Duration lasts = r_.between(4min, 5min);
        Event& fault = add(
            one_of(r_, {site_loss, site_loss, application, application, application_everywhere, database}),
            30s, 30s);
        fault.at_primary = r_.chance(0.8), fault.lasts = lasts;
        for (auto n = 1 + r_.below(2); n > 0; --n) {
            const Duration from = one_of<Duration>(r_, {0s, 0s, 32s, 45s, 100s});
            if (r_.chance(0.25)) during(Hook::Step::fence, lasting_override, 0s, s_.setup.hooks_take);
            else add(lasting_override, from, from + 10s).at_primary = r_.chance(0.6);
            s_.events.back().lasts = lasts + 4min;
        }
        if (r_.chance(0.5)) add(status_reading, 190s, 190s);
        add(status_reading, lasts + 120s, lasts + 120s);
    }

    /// The only fault is that the applications of one site fail some of their requests.
    void errors() { add(random_errors, 25s, 30s).lasts = 6min; }

    void somebody_is_on_call() { add(on_call, 0s, 0s).at = 1s; }

    /// The servers of an application restart one after the other, before or among the other events.
    void deployment() { add(rolling_restart, 0s, r_.chance(0.5) ? 0s : 2min); }

    /// The events so far happen after a failover to west.
    void in_reverse() {
        for (Event& e : s_.events)
            if (!e.during) e.at += 150s;
        Event& loss = add(site_loss, 5s, 10s);
        loss.at_primary = true, loss.lasts = 45s;
    }

  private:
    Kind world_fault() {
        if (r_.chance(0.5))
            return one_of(r_, {site_loss, site_isolation, application, application, database});
        return between(application_everywhere, latency_sample);
    }
    Kind node_fault() {
        if (s_.setup.pair) return r_.chance(0.25) ? node_loss : between(node_loss, power_switch);
        return r_.chance(0.25) ? node_loss : between(node_loss, s_.setup.cluster ? etcd_fault : link_cut);
    }
    Kind work() { return between(restart, s_.setup.cluster && !s_.setup.pair ? remove_node : rename); }
    Kind command() {
        return r_.chance(0.3) ? one_of(r_, {exclude, weight, move, approve}) : between(exclude, hook_command);
    }
    Kind between(Kind first, Kind last) {
        const auto low = static_cast<std::uint64_t>(first);
        return static_cast<Kind>(low + r_.below(static_cast<std::uint64_t>(last) - low + 1));
    }

    Event& add(Kind kind, Duration from, Duration to) {
        const Duration at = 20s + r_.between(from, to);
        const Duration lasts = r_.between(500ms, one_of<Duration>(r_, {8s, 40s, 40s, 2min, 4min}));
        return s_.events.emplace_back(Event{kind, at, lasts, r_.next()});
    }
    void during(Hook::Step step, Kind kind, Duration from, Duration to) {
        Event& e = add(kind, from, to);
        e.at -= 20s, e.during = step, e.at_primary = true;
    }

    Random r_;
    Schedule& s_;
};

} // namespace

Schedule draw(const Script& script) {
    Random random = Random(2 * script.seed + (script.cluster ? 1 : 0)).fork();
    enum class Theme {
        steady,
        anything,
        primary_site_dies,
        fault_during_hook,
        routine,
        different_views,
        standby_site_isolated,
        partitions,
        ordinary_days,
        shared_database,
        interruption,
        flapping_links,
        overrides,
        errors
    };
    using enum Theme;
    Theme theme = script.cluster
                      ? one_of(random, {steady, steady, anything, anything, primary_site_dies,
                                        fault_during_hook, routine})
                      : one_of(random, {steady, steady, steady, steady, anything, anything, anything,
                                        anything, anything, primary_site_dies, fault_during_hook, routine});
    if (script.pair)
        theme = one_of(random, {partitions, partitions, partitions, ordinary_days, anything, anything,
                                primary_site_dies, fault_during_hook, fault_during_hook, routine});
    if (script.seed % 12 == 7) theme = standby_site_isolated;
    if (script.seed % 6 == 2) theme = shared_database;
    if (script.seed % 12 == 10) theme = interruption;
    if (script.seed % 12 == 4) theme = flapping_links;
    if (script.seed % 12 == 9) theme = overrides;
    if (script.cluster && script.seed % 6 == 5) theme = different_views;
    if (script.seed % 24 == 3) theme = errors;
    const bool runbook =
        theme != errors && (random.chance(0.2) || theme == primary_site_dies || theme == fault_during_hook ||
                            (theme == overrides ? script.seed % 36 != 9 : theme >= standby_site_isolated) ||
                            (script.pair && theme != different_views && random.chance(0.6)));
    Schedule s{
        draw_setup(random.fork(), {script.cluster, script.cluster && theme == steady, runbook, script.without,
                                   script.pair, theme == shared_database, theme == flapping_links})};
    s.seed = random.next();
    ScheduleDraw events(random.fork(), s);
    switch (theme) {
    case steady: events.steady(); break;
    case anything: events.anything(); break;
    case primary_site_dies: events.primary_site_dies(); break;
    case fault_during_hook: events.fault_during_hook(); break;
    case different_views: events.different_views(); break;
    case routine: events.routine(); break;
    case standby_site_isolated: events.standby_site_isolated(); break;
    case partitions: events.partitions(); break;
    case ordinary_days: events.ordinary_days(); break;
    case shared_database: events.shared_database(); break;
    case interruption: events.short_interruption(); break;
    case flapping_links: events.flapping_links(); break;
    case overrides: events.overrides(); break;
    case errors: events.errors(); break;
    }
    if (script.pair && theme != standby_site_isolated && theme < interruption && theme != different_views &&
        random.chance(0.3))
        events.in_reverse();
    if ((theme == anything || theme == partitions) && random.chance(0.6)) events.deployment();
    if (runbook && theme != steady && script.seed % 5 < 2) events.somebody_is_on_call();
    if (!script.events) return s;
    std::vector<Event> kept;
    for (const unsigned number : *script.events) kept.push_back(s.events.at(number));
    s.events = std::move(kept);
    return s;
}

} // namespace fairway::sim::swarm
