// Each schedule has a theme, so that rare coincidences, such as a power loss during `unfence`, are common.
#include "tests/sim/schedules/schedule.hpp"

#include <algorithm>
#include <array>

namespace fairway::sim::schedules {

namespace {

class Draw {
    using enum Kind;
    using Step = Hook::Step;

  public:
    explicit Draw(std::uint64_t seed) : random_(Random(seed).fork()), s_{.seed = seed} {}

    Schedule schedule() && {
        setup();
        const auto theme = random_.below(100);
        if (theme < 27) primary_site_dies();
        else if (theme < 60) loss_during_hook();
        else if (theme < 80) routine();
        else anything();
        Duration first{};
        for (const Event& e : s_.events)
            if (!e.during) first = std::min(first, e.at);
        for (Event& e : s_.events)
            if (!e.during) e.at -= first;
        return std::move(s_);
    }

  private:
    template<class T> T one_of(std::initializer_list<T> all) {
        return all.begin()[random_.below(all.size())];
    }

    void setup() {
        Setup& s = s_.setup;
        s.sites = random_.chance(0.5) ? 2 : 3;
        if (random_.chance(0.25)) s.nodes.back() = {"eye", s.sites == 2 ? "cloud" : "eu", true};
        s.etcd = random_.chance(0.8);
        if (!s.etcd) s.nodes[s.nodes.back().witness ? 1 : one_of({0u, 1u, 1u, 2u, 2u})].runbook = true;
        s.automatic = random_.chance(0.85);
        s.lag = one_of<Duration>({2ms, 2ms, 1500ms});
        s.hooks_take = 100ms * static_cast<int>(3 + random_.below(23));
        s.operator_visits = random_.between(4s, 20s);
    }

    Event event(Kind kind, Duration from, Duration to, Duration shortest = {}, Duration longest = {}) {
        return {.kind = kind,
                .at = random_.between(from, to),
                .lasts = random_.between(shortest, longest),
                .node = random_.pick(s_.setup.nodes).node,
                .by_restart = random_.chance(0.35),
                .variant = static_cast<unsigned>(random_.below(60))};
    }

    /// Routine work, a drain and a freeze happen at most once each.
    void add(Event e) {
        const bool once =
            (e.kind >= change_check && e.kind <= etcd_restore) || e.kind == drain || e.kind == freeze;
        if (once && std::ranges::count(s_.events, e.kind, &Event::kind) > 0) return;
        if (!s_.setup.etcd && (e.kind == etcd_cut || e.kind == etcd_restore)) return;
        if (e.kind == remove_node) { // three places remain
            e.node = one_of({"ns0", "ns4"});
            s_.setup.nodes.push_back({e.node, one_of({"east", "west"})});
        }
        if (e.kind == add_node) e.node = one_of({"a", "ns5"});
        s_.events.push_back(std::move(e));
    }

    Event work(Duration from, Duration to) {
        const Kind kind = one_of({change_check, change_check, add_service, add_service, rename, rename,
                                  rename, add_node, add_node, remove_node, etcd_restore, etcd_restore});
        Event e = kind == etcd_restore ? event(kind, from, to, 200ms, 3s) : event(kind, from, to, 3s, 9s);
        e.at_primary = random_.chance(0.6);
        return e;
    }

    Event node_fault(Duration from, Duration to) {
        const Kind kind = one_of(
            {power_loss, power_loss, disk_loss, disk_loss, stop, stop, etcd_cut, cut_off, minority, blind});
        if (kind >= cut_off) return event(kind, from, to, 3s, 30s);
        return event(kind, from, to, 500ms, random_.chance(0.15) ? 90s : 15s);
    }

    Event failure(Duration from, Duration to) {
        Event e = event(one_of({site_loss, site_shutdown, site_isolation, database_crash, database_crash,
                                application_failure}),
                        from, to, 3s, 40s);
        e.at_primary = random_.chance(0.75);
        return e;
    }

    void override_or_not(double chance, Duration at) {
        if (!random_.chance(chance)) return;
        Event e = event(one_of({drain, freeze}), at - 2s, at, 30s, 50s);
        e.at_primary = random_.chance(0.7);
        add(e);
        if (e.kind == freeze) add(event(mail_failure, at + 1s, at + 5s, 20s, 60s));
    }

    /// For G6: during routine work, or when status has had time to notice a fault of the cluster.
    void primary_site_dies() {
        s_.setup.automatic = true;
        s_.setup.prepares = random_.chance(0.3);
        add(event(one_of({site_loss, site_loss, site_shutdown}), 0s, 0s, 22s, 40s));
        const auto before = random_.below(10);
        if (before < 5) add(work(-15s, 4s));
        else if (before < 8)
            add(event(one_of({power_loss, stop, etcd_cut, etcd_cut, cut_off}), -14s, -10s, 40s, 50s));
        else add(node_fault(-5s, 12s));
        override_or_not(0.4, -5s);
        if (random_.chance(0.5)) add(random_.chance(0.5) ? work(15s, 45s) : node_fault(15s, 45s));
    }

    /// The node returns soon, after another one has taken over, or after the service has moved again.
    void loss_during_hook() {
        const Step step = one_of({Step::prepare, Step::fence, Step::promote, Step::rejoin, Step::unfence});
        if (step == Step::unfence || random_.chance(0.5)) add(event(planned_switch, 0s, 0s));
        else
            add(event(one_of({site_loss, database_crash, site_isolation, application_failure}), 0s, 0s, 20s,
                      40s));
        if (step == Step::unfence) during(Step::fence, event(standby_stall, 0s, 0s));
        const Kind kind =
            one_of({power_loss, power_loss, power_loss, disk_loss, disk_loss, stop, cut_off, etcd_cut});
        Event loss = event(kind, 0s, s_.setup.hooks_take + 200ms, 500ms, one_of<Duration>({8s, 30s, 90s}));
        loss.node.clear();
        during(step, loss);
        if (random_.chance(0.25)) during(step, event(abort, 0s, 20s));
        if (random_.chance(0.3)) during(step, event(planned_switch, 20s, 50s));
        if (random_.chance(0.5)) add(work(-8s, 12s));
    }

    void during(Step step, Event e) {
        e.during = step;
        add(std::move(e));
    }

    /// For G5 and G8: no database and no site fails.
    void routine() {
        override_or_not(0.7, -4s);
        if (random_.chance(0.2)) add(event(mail_failure, -15s, -12s, 12s, 20s));
        if (random_.chance(
                0.2)) { // one node has another check than the others, and does not reach the primary
            Event rollout = event(change_check, 0s, 0s, 15s, 20s), sight = event(blind, 1s, 3s, 15s, 30s);
            sight.node = rollout.node;
            add(rollout), add(sight);
            return;
        }
        add(work(0s, 6s));
        add(node_fault(0s, 15s));
        if (random_.chance(0.5)) add(random_.chance(0.5) ? work(0s, 15s) : node_fault(0s, 15s));
    }

    void anything() {
        const bool planned = random_.chance(0.5);
        if (planned) add(event(planned_switch, 0s, 10s));
        if (planned && random_.chance(0.5))
            during(Step::prepare, event(abort, 0s, 2 * s_.setup.hooks_take + 1s));
        if (!planned || random_.chance(0.5)) add(failure(0s, 15s));
        for (int i = 0; i < 2; ++i) add(random_.chance(0.5) ? work(0s, 20s) : node_fault(0s, 20s));
        override_or_not(0.4, random_.between(0s, 15s));
    }

    Random random_;
    Schedule s_;
};

} // namespace

Schedule draw(std::uint64_t seed) { return Draw(seed).schedule(); }

std::string to_string(const Setup& s) {
    std::string text = std::to_string(s.sites) + " databases, " + (s.etcd ? "etcd, " : "no etcd, ") +
                       (s.automatic ? "automatic" : "by approval") + ", lag " + fairway::to_string(s.lag) +
                       ", hooks take " + fairway::to_string(s.hooks_take);
    for (const Stands& n : s.nodes)
        text += ", " + n.node + " in " + n.datacenter + (n.witness ? " (witness)" : "") +
                (n.runbook ? " (runbook)" : "");
    return text;
}

std::string_view to_string(Kind kind) {
    constexpr std::array names{"power loss",     "disk loss",
                               "stop",           "etcd cut",
                               "cut off",        "minority",
                               "blind",          "change check",
                               "add service",    "rename",
                               "add node",       "remove node",
                               "etcd restore",   "planned switch",
                               "abort",          "drain",
                               "freeze",         "site loss",
                               "site shutdown",  "site isolation",
                               "database crash", "application failure",
                               "mail failure",   "standby stall"};
    static_assert(names.size() == static_cast<std::size_t>(Kind::standby_stall) + 1);
    return names[static_cast<std::size_t>(kind)];
}

} // namespace fairway::sim::schedules
