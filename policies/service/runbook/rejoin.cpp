// The old primary's way back (L18): once a switch is done and the site that was left answers again, the
// `rejoin` hook makes its database a standby. It promotes nothing and moves nothing; what it fails at a
// person mends.
#include "policies/service/runbook/rejoin.hpp"

#include "config/sentence.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/lost_writes.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/gate.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// How often a site that is waited for is looked up: a refusal there changes no verdict, so nothing else
/// tells.
constexpr Duration looks_again_after = 2s;
/// The pause after a hook that did not reach the server, and has changed nothing.
constexpr Duration tries_again_after = 15s;
/// By then the node that completed a switch has announced its rejoin, or another one has taken it over.
constexpr Duration rejoin_known_within = 1min;

/// Something there answered, be it a refusal, to a look begun after the switch.
bool answers(const Turn& t, EndpointIndex e, Instant since) {
    return t.c.any_member(
        e, [&](const MemberState& m) { return m.health.last.begun > since && m.health.last.answered(); });
}

bool a_standby(const Turn& t, EndpointIndex e) {
    if (t.s.endpoints[e].succession.superseded || t.s.relaxed) return false;
    if (t.s.endpoints[e].succession.rejoined) return true; // its verdict may still wait out the hold-down
    return !awaits_old_primary(t.c, e) && t.c.any_member(e, [&](const MemberState& m) {
        return m.health.claim.role == Role::standby && m.health.verdict() == Readiness::ready &&
               m.health.last.begun > t.c.now.at(t.s.rejoin->since);
    });
}

void tell(Turn& t, Change change, Severity severity, std::string reason) {
    auto& said = t.say(change, severity, std::move(reason));
    said.subject = t.s.rejoin->switch_id;
    said.datacenter = t.s.rejoin->datacenter;
}

void end(Turn& t, std::string reason) {
    tell(t, Change::rejoin_ended, Severity::info, std::move(reason));
    t.s.rejoin.reset();
    t.s.rejoin_hook.running = false;
}

/// The latest switch has left this site and was completed by another node, which brings the site back.
bool is_owed_by_another(const Turn& t, EndpointIndex e) {
    const auto last = std::find_if(t.s.history.ends.rbegin(), t.s.history.ends.rend(),
                                   [](auto& end) { return !end.of_rejoin; });
    if (last == t.s.history.ends.rend() || !last->done || last->from != t.datacenter(e)) return false;
    // Two nodes that were apart may both have completed it. Neither may then rely on the other.
    return std::ranges::none_of(t.s.history.ends, [&](const SwitchEnd& end) {
        return end.done && !end.of_rejoin && end.instance == last->instance && end.id == last->id &&
               end.node == t.c.model.node.name;
    });
}

/// A probe from before the latest promotion cannot show that a database has rejoined the new primary.
bool is_probed_since_move(const Turn& t, EndpointIndex e) {
    bool probed = true;
    t.c.each_stateful(
        e, [&](const MemberState& m) { probed &= !looked_at(m) || m.health.last.begun > t.s.reign.since; });
    return probed;
}

/// One site is waited for at a time. One that an earlier switch left takes the place if it is back first, or
/// if it accepts writes while a harmless one waits for an operator.
void take_owed_rejoin(Turn& t) {
    if (!t.s.followed || !t.c.service.hooks.contains(Hook::Step::rejoin)) return;
    // A promotion may complete after its switch has ended.
    if (t.s.running && t.s.running->promotion_begun() &&
        t.datacenter(t.s.followed->endpoint) == t.s.running->from)
        t.s.endpoints[t.s.followed->endpoint].owes_rejoin = true;
    if (t.s.running || switch_elsewhere(t.s, t.c) ||
        std::ranges::any_of(t.s.endpoints, [](auto& one) { return one.succession.promoted; }))
        return;
    if (t.c.votes && t.c.votes->asks(t.c.now.mono)) return t.due(t.c.votes->asks_until);
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        EndpointState& state = t.s.endpoints[e];
        if (!state.succession.superseded || is_owed_by_another(t, e)) state.owes_rejoin = false;
        if (!state.owes_rejoin || t.s.rejoin_hook.running) continue;
        t.due(t.c.now.mono + looks_again_after);
        const auto awaited = t.s.rejoin ? t.c.endpoint_in(t.s.rejoin->datacenter) : std::nullopt;
        const bool taken =
            awaited && (t.s.rejoin->failure.empty() ? answers(t, *awaited, *state.succession.superseded)
                                                    : !t.claims[e].fresh || t.claims[*awaited].fresh);
        if (taken || !answers(t, e, *state.succession.superseded) || !is_probed_since_move(t, e)) continue;
        if (awaited) t.s.endpoints[*awaited].owes_rejoin = true;
        const std::string& to = t.datacenter(t.s.followed->endpoint);
        t.s.rejoin =
            Rejoin{t.s.rejoin ? t.s.rejoin->switch_id : t.c.service.title() + ":rejoin:" + t.datacenter(e),
                   t.datacenter(e),
                   to,
                   t.c.now.wall_at(*state.succession.superseded),
                   "",
                   true};
        state.owes_rejoin = false;
    }
}

/// The warning of the promote hook ends when the primary awaits a standby again, or nothing is left to
/// rejoin.
void review_relaxed(Turn& t) {
    if (!t.s.relaxed || t.s.running) return;
    const auto place = seat(t.s, t.c);
    const bool restored = place && t.c.any_member(*place, [&](const MemberState& m) {
        return m.health.last.facts->awaits_standby && m.health.last.begun > t.s.relaxed->since;
    });
    bool awaited = t.s.rejoin.has_value();
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) awaited |= is_replaced(t.s, t.c, e);
    if (!restored && awaited) return t.due(t.c.now.mono + looks_again_after);
    t.s.relaxed.reset();
    t.say(Change::replication_restored, Severity::info,
          "the replication settings that the promote hook had relaxed are restored");
}

/// In a cluster: the datacenter responds, and this service's latest switch left it without a completed
/// rejoin.
bool is_unattended(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto last = std::find_if(s.history.ends.rbegin(), s.history.ends.rend(), [&](const SwitchEnd& end) {
        return end.done && end.from == c.datacenter(e);
    });
    if (!c.votes || last == s.history.ends.rend() || last->of_rejoin) return false;
    return c.any_member(e, [](const MemberState& m) { return m.health.last.answered(); });
}

/// In a pair: the old primary responds, and its rejoin has been waiting for the peer for a while.
bool is_held_by_lost_peer(const Rejoin& rejoin, const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || s.rejoin_hook.running || !rejoin_needs_peer(rejoin.switch_id, s, c)) return false;
    const NodeIndex peer = c.model.cluster.peer();
    const auto site = c.endpoint_in(rejoin.datacenter);
    return !c.votes->is_present(peer) && c.now.mono - c.votes->peers[peer].since >= rejoin_known_within &&
           site && c.any_member(*site, [](const MemberState& m) {
               return m.spec.stateful && m.health.last.answered();
           });
}

/// The old primary's site responds, and only the freeze keeps the hook from running.
bool is_held_by_freeze(const Rejoin& rejoin, const ServiceState& s, const ServiceContext& c) {
    const auto site = s.frozen ? c.endpoint_in(rejoin.datacenter) : std::nullopt;
    if (!site || s.rejoin_hook.running || lock_of(s, c)) return false;
    return c.any_member(*site, [&](const MemberState& m) {
        return m.health.last.begun > c.now.at(rejoin.since) && m.health.last.answered();
    });
}

void request_rejoin(Turn& t, EndpointIndex site) {
    Rejoin& rejoin = *t.s.rejoin;
    if (const auto place = seat(t.s, t.c)) rejoin.to = t.datacenter(*place);
    const Switch left = switch_before(rejoin);
    if (foremost(blockers(GateStep::rejoin, left, {t.s, t.c, t.claims}))) return;
    t.s.rejoin_hook.running = true;
    t.s.rejoin_hook.progress.clear();
    const bool locks = t.c.votes && t.c.votes->cluster.etcd && !rejoin.alone;
    tell(t, Change::rejoin_started, Severity::info,
         rejoin.datacenter + " responds again. The rejoin hook " +
             (locks ? "starts as soon as this node holds the lock" : "runs") +
             ", to make its database a standby");
    t.out.hooks.push_back({.service = t.c.service.title(),
                           .switch_id = rejoin.switch_id,
                           .step = Hook::Step::rejoin,
                           .from = rejoin.datacenter,
                           .to = rejoin.to,
                           .reason = rejoin.datacenter + " responds again",
                           .judged = t.c.now,
                           .superseded = t.c.service.follows_primary()
                                             ? t.s.endpoints[site].succession.superseded.has_value()
                                             : rejoin.superseded});
}

} // namespace

void await_rejoin(Turn& t, const Switch& done) {
    if (!t.c.service.hooks.contains(Hook::Step::rejoin) || done.from.empty()) return;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
        t.s.endpoints[e].owes_rejoin = t.s.endpoints[e].succession.superseded && t.datacenter(e) != done.from;
    t.s.rejoin = Rejoin{done.id,       done.from,   done.to, t.c.now.wall, "", done.promotion_begun(),
                        done.instance, done.alone()};
    t.s.rejoin_hook.running = false;
}

void run_rejoin(Turn& t) {
    if (t.led) return;
    review_relaxed(t);
    if (const Rejoin* left = t.s.rejoin || t.s.running ? nullptr : rejoin_left_behind(t.s, t.c);
        left && !has_ended(*left, t.s)) {
        t.s.rejoin = *left;
        // If it ended in this turn, the orphaned copy would stay, and be taken over again and again.
        const auto site = t.c.endpoint_in(left->datacenter);
        if (site && a_standby(t, *site)) return t.due(t.c.now.mono + looks_again_after);
    }
    take_owed_rejoin(t);
    if (!t.s.rejoin || t.s.rejoin_hook.running) return;
    if (rejoined_elsewhere(t.c, *t.s.rejoin) ||
        has_ended(*t.s.rejoin, t.s)) { // two have it after one of them was away
        t.s.rejoin.reset();
        return;
    }
    const auto site = t.c.endpoint_in(t.s.rejoin->datacenter);
    if (t.s.running && !t.s.running->waits()) return; // it may move the service there
    if (!site || !t.c.service.hooks.contains(Hook::Step::rejoin))
        return end(t, "the rejoin hook is not configured any more");
    // An heir may not have followed the promotion yet.
    if (const auto to = t.c.endpoint_in(t.s.rejoin->to);
        to && seat(t.s, t.c) == site && t.s.endpoints[*to].succession.promoted)
        return;
    if (seat(t.s, t.c) == site) return end(t, "the service is in " + t.s.rejoin->datacenter + " again");
    if (a_standby(t, *site)) return end(t, "the database in " + t.s.rejoin->datacenter + " is a standby");
    if (!t.s.rejoin->failure.empty()) return; // not repeated: it waits for whoever mends it
    t.due(t.c.now.mono + looks_again_after);
    if (!t.frozen && t.c.now.mono >= t.s.rejoin_hook.pause &&
        answers(t, *site, t.c.now.at(t.s.rejoin->since)))
        request_rejoin(t, *site);
}

std::optional<NodeIndex> rejoin_runner(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || s.rejoin) return std::nullopt;
    const auto held = c.operations->rejoins.find(c.service.title());
    if (held != c.operations->rejoins.end() && !c.votes->orphaned(held->second)) return held->second.node;
    const auto place = seat(s, c);
    const auto runs = place ? runs_hooks(s, c, *place, true) : std::nullopt;
    return runs != c.votes->self() ? runs : std::nullopt;
}

std::optional<Rejoin> stalled_rejoin(const ServiceState& s, const ServiceContext& c) {
    if (!c.service.hooks.contains(Hook::Step::rejoin)) return std::nullopt;
    const Rejoin* known = s.rejoin ? &*s.rejoin : nullptr;
    if (c.votes && !known) {
        const auto other = c.operations->rejoins.find(c.service.title());
        if (other != c.operations->rejoins.end() && !has_ended(other->second.is, s))
            known = &other->second.is;
    }
    if (known) {
        const bool held = is_held_by_lost_peer(*known, s, c) || is_held_by_freeze(*known, s, c);
        return known->failure.empty() && !held ? std::nullopt : std::optional(*known);
    }
    if (!s.followed || s.running || switch_elsewhere(s, c) || running_rejoin(s, c)) return std::nullopt;
    // Its record was lost with a node. That shows once the old primary is back, and accepts writes or stays
    // fenced.
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const EndpointState& state = s.endpoints[e];
        if (!state.succession.superseded || state.owes_rejoin || !is_unattended(s, c, e)) continue;
        const Instant since = std::max(*state.succession.superseded, s.born);
        if (c.now.mono >= since + rejoin_known_within)
            return Rejoin{c.service.title() + ":rejoin:" + c.datacenter(e),
                          c.datacenter(e),
                          c.datacenter(s.followed->endpoint),
                          c.now.wall_at(*state.succession.superseded),
                          "",
                          true};
    }
    return std::nullopt;
}

void note_relaxed(ServiceState& s, const ServiceContext& c, const std::string& warning, Effects& out) {
    s.relaxed.reset();
    update_finding(s.relaxed, warning, c.now.mono);
    add_transition(out.transitions, c, Change::replication_relaxed, Severity::warning, relaxed_text(s));
}

std::string relaxed_text(const ServiceState& s) {
    return "until the old primary has rejoined, the promote hook warns: " + text_of(s.relaxed);
}

Transition rejoin_ended(ServiceState& s, const Service& service, const HookResult& result, Now now) {
    s.rejoin_hook.running = false;
    if (result.refused || result.barred) {
        s.rejoin_hook.pause = now.mono + (result.late ? looks_again_after : tries_again_after);
        return {.change = Change::rejoin_failed,
                .severity = result.late ? Severity::info : Severity::warning,
                .service = service.title(),
                .datacenter = s.rejoin->datacenter,
                .subject = s.rejoin->switch_id,
                .reason = "it will be retried, because the rejoin hook " +
                          std::string(result.barred ? "did not begin: " : "failed: ") + result.detail,
                .decided = now.mono};
    }
    const auto lost = lost_writes_in(result, s, now.wall);
    if (lost) note_lost_writes(s, *lost);
    Transition said{.change = result.ok ? Change::rejoin_ended : Change::rejoin_failed,
                    .severity = result.ok ? Severity::info : Severity::critical,
                    .service = service.title(),
                    .datacenter = s.rejoin->datacenter,
                    .subject = s.rejoin->switch_id,
                    .reason = result.ok ? "the rejoin hook has finished. The database in " +
                                              s.rejoin->datacenter + " becomes a standby"
                                        : as_sentence("the rejoin hook failed: " + result.detail) +
                                              " It is not retried automatically",
                    .decided = now.mono};
    if (result.ok && !result.warnings.empty()) {
        said.severity = Severity::warning;
        said.reason = as_sentence(said.reason);
        for (const std::string& warning : result.warnings)
            add_sentence(said.reason, "the hook warns: " + warning);
    }
    if (result.ok)
        s.history.untold.push_back({.id = s.rejoin->switch_id,
                                    .to = s.rejoin->to,
                                    .done = true,
                                    .reason = said.reason,
                                    .of_rejoin = true,
                                    .instance = s.rejoin->instance,
                                    .from = s.rejoin->datacenter,
                                    .at = now.wall,
                                    .lost_writes = s.lost_writes});
    if (result.ok) s.rejoin.reset();
    else s.rejoin->failure = result.detail.empty() ? "it failed" : result.detail;
    return said;
}

} // namespace fairway::policies
