// What the engine knows, as plain values: the report.
#include "config/message.hpp"
#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/engine/parts.hpp"
#include "policies/engine/report_parts.hpp"
#include "policies/service/answer/load.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/first_check.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/endpoints.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/commits.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/next_action.hpp"
#include "policies/service/runbook/refusals.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/ranking.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/sites/working.hpp"
#include "policies/service/watchers/impact.hpp"
#include "policies/service/watchers/offers.hpp"
#include "policies/service/watchers/prospect.hpp"
#include "policies/service/watchers/troubles.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <unordered_set>

namespace fairway::policies {

namespace {

std::string policy_name(const Service& s) {
    if (s.follows_primary()) return "active_passive, follow primary";
    return to_string(s.policy);
}

ServiceStatus status_of(const ServiceState& s, const ServiceContext& c) {
    using enum ServiceStatus;
    const bool late = c.now.mono - s.born >= 10s;
    if (!s.start.served() && (!s.pair.abstains_since || s.plan.undecided))
        return s.start.keeps_plan() || late ? not_judged : undecided;
    if (s.frozen) return frozen;
    if (!has_family(c.service)) return no_address;
    if (s.pair.abstains_since) return abstains;
    if (s.outage.all_excluded) return excluded;
    if (s.outage.all_down) return all_down;
    if (!s.claims.primaries.empty()) return two_primaries;
    if (s.absence.no_primary) return no_primary;
    if (s.running) return switching;
    if (s.site_faults.partial_failure || has_not_started(s)) return partial_failure;
    if (s.diverging_since) return diverging;
    return s.latch.awaiting_failback ? awaiting_failback : serving;
}

std::string preferred(const ServiceContext& c) {
    auto* p = std::get_if<ActivePassive>(&c.service.policy);
    if (!p || p->order.empty()) return {};
    return c.model.datacenter_of(c.service, p->order.front()).name; // where `failback` would lead
}

/// What keeps a switch that needs no approval from its next step; empty: nothing does.
std::string switch_waits_for(const ServiceState& s, const ServiceContext& c) {
    if (!s.running || s.running->waits() || s.running.hook_running() || s.running->rolled_back()) return {};
    if (!hook_step(s.running->step()) && s.running->step() != SwitchStep::catch_up) return {};
    const Blockers all = blockers(gate_step(s.running->step()), *s.running, {s, c, claims_of(s, c)});
    const Blocker* first = foremost(all);
    return first ? "the switch to " + s.running->to + " waits: " + first->text : "";
}

/// The larger of what is not received and, where the product reports it, what is not applied.
std::optional<Duration> shown_lag(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::optional<Duration> lag = lag_of(s, c, e);
    site_data(s, c, e).each_counted(
        [&](const MemberState& m, const SiteDatabase&) { lag = std::max(lag, m.health.last.facts->lag); });
    return lag;
}

/// The lag is measured for the first service that follows a primary, and judged for the same one.
std::optional<Duration> member_lag(const MemberState& m, std::span<const ServiceContext> contexts) {
    if (m.services.empty()) return std::nullopt;
    const auto follows = std::ranges::find_if(
        m.services, [&](ServiceIndex s) { return contexts[s].all[s].followed.has_value(); });
    const ServiceIndex s = follows == m.services.end() ? m.services.front() : *follows;
    return std::max(current_lag(m, contexts[s].all[s], contexts[s]), m.health.last.facts->lag);
}

/// Of the checks that a failover depends on, and of all others with `max_lag`.
std::vector<CheckLag> check_lags(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (c.bound[e].stateful.empty()) return {};
    std::vector<const MemberState*> counted;
    site_data(s, c, e).each_counted(
        [&](const MemberState& m, const SiteDatabase&) { counted.push_back(&m); });
    std::vector<CheckLag> all;
    for (const BoundCheck& b : c.bound[e].stateful) {
        const Check& check = *c.model.checks[b.check];
        CheckLag one{check.name, {}, check.requirements.max_lag};
        for (const MemberSlot slot : b.members) {
            const MemberState& m = c.members[slot];
            if (b.should_pass ? std::ranges::count(counted, &m) == 0 : !one.max_lag) continue;
            one.lag = std::max({one.lag, m.health.last.facts->lag, current_lag(m, s, c)});
        }
        if (one.lag || one.max_lag) all.push_back(std::move(one));
    }
    return all;
}

/// It has no figure that changes, because it becomes a label.
std::string unmet_requirement(const MemberState& m) {
    const Requirements& wanted = m.spec.check->requirements;
    const Facts& facts = *m.health.last.facts;
    if (wanted.role && !facts.role && facts.read_only == true) return "it is read-only";
    if (wanted.role && facts.role != wanted.role)
        return !facts.role                   ? "it reports no role"
               : facts.role == Role::primary ? "it is a primary"
                                             : "it is a standby";
    if (facts.quorum == false && wanted.quorum) return "it has no quorum";
    if (m.health.kept_up() == Readiness::unready && wanted.max_lag)
        return std::string(facts.receives == false ? "it does not replicate, and " : "") +
               "its lag exceeds max_lag (" + brief(*wanted.max_lag) + ")";
    return facts.read_only == true ? "it is read-only" : "it does not meet the requirements of the check";
}

MemberReport report_of(const MemberState& m, Instant started) {
    const Check& check = *m.spec.check;
    MemberReport r{.id = m.id,
                   .check = check.name,
                   .kind = std::string(kind_name(check.kind)),
                   .target = m.spec.target_text(),
                   .datacenter = m.spec.datacenter,
                   .verdict = m.health.verdict(),
                   .requirements = m.health.requirements(),
                   .held = m.health.held,
                   .passes = m.health.works.passes,
                   .fails = m.health.works.fails,
                   .since = m.health.since() == Instant{} ? started : m.health.since()};
    r.stateful = m.spec.stateful;
    r.of_team = is_of_team(m);
    r.first_failed = m.health.first_failed.value_or(r.since);
    if (is_primary_among_standbys(m)) r.requirements = Readiness::ready;
    if (r.requirements == Readiness::unready) r.unmet = unmet_requirement(m);
    r.failing_since = r.since;
    for (const Run* run : {&m.health.meets, &m.health.keeps_up})
        if (r.verdict != Readiness::unready && run->verdict == Readiness::unready)
            r.failing_since = std::max(r.failing_since, run->since);
    r.recovers = m.health.ready() == Readiness::unready && m.health.recovers() && !m.health.keeps_failing();
    if (m.health.keeps_failing() && m.health.works.fails < check.timing.fall) r.errors = errors_text(m);
    if (m.health.last.begun != Instant{}) r.last = m.health.last;
    if (r.last && r.last->outcome == Outcome::unknown)
        r.verdict = Readiness::undecided; // never shown as up or down
    if (m.health.reports_missing()) {
        const Run& absence = m.health.reports->absence;
        r.verdict = Readiness::unready;
        r.since = r.first_failed = r.failing_since = absence.since;
        r.passes = absence.passes;
        r.recovers = absence.passes > 0;
    }
    r.has_had_lag = m.lag.has_value();
    return r;
}

void role_of(EndpointReport& r, const BoundEndpoint& bound, std::span<const MemberState> members) {
    for (const BoundCheck& b : bound.stateful)
        for (MemberSlot slot : b.members) {
            const RoleTrack& t = members[slot].health.claim;
            if (!t.role || (r.role == Role::primary && t.role != Role::primary)) continue;
            r.role = t.role;
            r.epoch = t.epoch;
        }
}

double endpoint_share(const AnswerPlan& plan, std::span<const double> of_choices, EndpointIndex e) {
    double share = 0;
    for (std::size_t i = 0; i < of_choices.size(); ++i)
        if (plan.choices[i].endpoint == e) share += of_choices[i];
    return share;
}

EndpointReport report_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e, Candidate k,
                         double share) {
    const EndpointState& state = s.endpoints[e];
    const bool is_forced = is_forced_up(c, e);
    EndpointReport r{.datacenter = c.model.datacenter_of(c.service, e).name,
                     .application = is_forced ? state.observed.application : state.assessment.application,
                     .stateful = is_forced ? state.observed.stateful : state.assessment.stateful,
                     .fit = state.fit,
                     .excluded = state.excluded,
                     .braked = state.brake.keeps,
                     .suppressed = state.delays.damping.suppressed && state.readiness == Readiness::ready,
                     .degraded = state.degraded,
                     .share = share,
                     .lag = shown_lag(s, c, e),
                     .capacity = c.service.load ? capacity_of(c, e) : std::nullopt,
                     .limit = k.limit,
                     .addresses = std::move(k.addresses),
                     .reason = as_sentence(unfit_reason(s, c, e)),
                     .since = state.since,
                     .source = c.service.endpoints[e].source()};
    if (const Override* o = ruling_override(c, e)) r.ordered = o->id;
    else if (const Override* drain = state.excluded ? drain_of_address(s, c, e) : nullptr)
        r.ordered = drain->id;
    r.in_plan = std::ranges::any_of(s.plan.choices, [&](auto& choice) { return choice.endpoint == e; });
    if (auto known = load_of(c, e)) {
        r.load = known->load;
        r.capacity = known->capacity;
        r.use = known->use();
    }
    r.left_answer = state.left_answer;
    role_of(r, c.bound[e], c.members);
    r.replaced = c.service.follows_primary() && is_replaced(s, c, e);
    r.second_primary =
        e != seat(s, c) &&
        (std::ranges::count(s.claims.primaries, e) + std::ranges::count(s.claims.refused, e) > 0);
    r.cold = state.cold_start.pending;
    r.left_behind = state.stall.left_behind;
    if (has_announced_drain(s, c, e)) r.drain_announced = state.since;
    r.lags = check_lags(s, c, e);
    r.fails_clients = share > 0 && !only_played(c, e) && fails_clients(s, c, e);
    return r;
}

ServiceReport report_of(const ServiceState& s, const ServiceContext& c) {
    ServiceReport r{.name = c.service.title(),
                    .policy = policy_name(c.service),
                    .state = status_of(s, c),
                    .preferred = preferred(c),
                    .reason = as_sentence(reason_text(s, c)),
                    .since = s.answer.since,
                    .ttl = s.plan.ttl,
                    .running = s.running.get()};
    r.store_stalled = s.cannot_commit && store_standstill(s, c);
    if (r.state == ServiceStatus::all_down) r.state_detail = to_string(c.service.on_all_down.mode);
    if (r.state == ServiceStatus::switching) r.state_detail = step_text(*s.running);
    if (s.history.last) r.last_switch = *s.history.last;
    if (s.rejoin_hook.running) r.rejoin_progress = s.rejoin_hook.progress;
    r.untested_commits = untested_commits(s, c);
    r.switch_held = held_switch(s, c) != nullptr;
    r.preflights = preflight_reports(s, c);
    r.runs_runbook = c.service.follows_primary() && c.service.hooks.contains(Hook::Step::promote);
    if (s.running && s.running->waits()) r.stake = stake_of(s, c, *s.running);
    r.coming_failover = coming_failover(s, c);
    r.first_check = first_check(s, c);
    r.failure_unseen = !is_failure_seen(s, c);
    r.unreachable = unreachable_text(s, c);
    r.moved_by_another = !s.running && moving_switch(s, c);
    r.stores_unreached = answers_unreached_stores(s, c);
    r.database_times_out = r.state != ServiceStatus::abstains && s.followed &&
                           (s.absence.no_primary || !s.endpoints[s.followed->endpoint].fit) &&
                           only_database_times_out(s, c);
    r.minority_view = r.database_times_out && is_minority_view(s, c);
    r.unconfirmed = r.state == ServiceStatus::abstains || r.stores_unreached || r.database_times_out ||
                    is_only_out_of_reach(s, c);
    r.rejoins = c.service.hooks.contains(Hook::Step::rejoin);
    r.has_unlinked_servers = c.service.has_unlinked_servers;
    r.has_database = c.service.stateful.has_value();
    r.approval_required = c.service.failover == Service::Failover::approval;
    if (r.runs_runbook) {
        NotAutomatic off = automatic_is_off(s, c, claims_of(s, c));
        r.automatic_off = std::move(off.text);
        if (const NodeSet staying = r.automatic_off.empty() ? nodes_left_behind(s, c) : 0) {
            r.automatic_off =
                c.votes->names(staying) + " would not follow it, because of an override with --this-node";
            r.leaves_nodes_behind = true;
        }
        if (r.automatic_off.empty() && c.votes && c.votes->is_pair() && has_pair_database(c))
            r.fails_over_on =
                c.model.cluster.nodes[s.pair.follows_peer ? c.votes->self() : c.model.cluster.peer()].name;
        r.off_for_switch = s.running && off.switch_id == s.running->id;
    }
    if (s.plan.choices.size() == 1 && s.plan.choices[0].endpoint != no_endpoint)
        r.active = c.model.datacenter_of(c.service, s.plan.choices[0].endpoint).name;
    if (const auto& f = s.followed)
        r.followed = ClaimRecord{c.model.datacenter_of(c.service, f->endpoint).name, f->system, f->epoch,
                                 f->counted_by};
    const Redundancy redundant = standing(s, c).redundancy;
    r.survives = redundant.survives;
    r.designed = redundant.designed;
    r.missed = text_of(s.resilience.missed);
    r.fault = s.fault;
    r.diverging_since = s.diverging_since;
    r.tags = c.service.tags;
    r.team = c.service.team;
    if (c.service.group) r.group = c.model.groups[*c.service.group].name;
    auto list = candidates(s, c);
    r.endpoints.reserve(s.endpoints.size());
    const std::vector<double> of_choices = shares(s.plan), most = most_shares(s.plan, list.size());
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const CapCause cap =
            s.frozen || s.outage.all_down ? CapCause::none : cap_of(list[e], most[e], c.service);
        r.endpoints.push_back(report_of(s, c, e, std::move(list[e]), endpoint_share(s.plan, of_choices, e)));
        r.endpoints.back().cap = cap;
    }
    return r;
}

/// The service with the latest switch of the database, if that is another one and the switch is planned work.
/// A cold standby starts for all services, too.
std::optional<std::size_t> switched_with(const Report& r, const ServiceState& s, const ServiceContext& c) {
    const auto begin_of = [](const ServiceReport& its) {
        return its.running ? its.running->started : its.last_switch ? its.last_switch->started : WallTime{};
    };
    std::optional<std::size_t> latest;
    for (const ServiceState* initiator : initiators_of(s, c)) {
        const ServiceReport& its = r.services[initiator->index];
        const bool recent = its.last_switch && its.last_switch->cause >= SwitchCause::requested_failover &&
                            r.at.wall - its.last_switch->at < time_to_rejoin;
        const bool cold = c.model.services[initiator->index].has_cold_standbys();
        if (!its.has_database || !(its.running ? its.running->origin.requested() || cold : recent)) continue;
        if (begin_of(its) > begin_of(r.services[latest.value_or(s.index)])) latest = initiator->index;
    }
    return latest;
}

/// The failover that starts first moves all services of its database, so they have one prospect.
void share_prospects(Report& r, std::span<const ServiceContext> contexts, const Databases& databases) {
    std::map<const Database*, ServiceIndex> earliest;
    for (ServiceIndex s = 0; s < contexts.size(); ++s) {
        const auto& coming = r.services[s].coming_failover;
        if (!coming) continue;
        ServiceIndex& first = earliest.try_emplace(&databases.of(s), s).first->second;
        if (coming->starts < r.services[first].coming_failover->starts) first = s;
    }
    for (const auto& [database, first] : earliest) {
        const ServiceContext& c = contexts[first];
        for (const ServiceIndex other : followers_of(c.all[first], c))
            if (const ServiceState& s = c.all[other];
                !s.frozen && (s.absence.no_primary || s.site_faults.partial_failure))
                r.services[other].coming_failover = r.services[first].coming_failover;
    }
}

/// A switch that Fairway has begun is still moving the service, and nothing holds it or is overdue.
bool runs_failover(const ServiceState& s, const ServiceContext& c) {
    const Switch* w =
        c.service.hooks.empty() && !c.service.stateful && !c.service.group ? nullptr : moving_switch(s, c);
    if (!w || w->origin.requested() || w->waits() || w->step() >= SwitchStep::after_failover ||
        held_switch(s, c))
        return false;
    const bool fence_is_overdue =
        w->step() == SwitchStep::fence && c.now.wall - w->step_since >= fence_pages_after;
    return !fence_is_overdue && (!s.frozen || w->while_frozen);
}

/// Whether the earlier entry of a service that has had no turn since is still right. Only that of a healthy
/// service without a database, hooks, a group or loads depends on nothing but its state.
bool is_at_rest(const ServiceReport& earlier, const ServiceContext& c) {
    const Service& s = c.service;
    if (s.stateful || !s.hooks.empty() || s.group || s.load || s.family || c.drill) return false;
    return earlier.state == ServiceStatus::serving && earlier.incident.empty() && !earlier.running &&
           std::ranges::all_of(earlier.endpoints, &EndpointReport::fit);
}

/// The same for a target. Its newest probe is no change.
bool is_at_rest(const MemberReport& earlier, const MemberState& m) {
    const auto is_healthy = [](Readiness verdict, Readiness requirements, const Observation& last) {
        return verdict == Readiness::ready && requirements == Readiness::ready &&
               last.outcome == Outcome::pass;
    };
    return !m.spec.stateful && earlier.last && earlier.since == m.health.since() &&
           is_healthy(earlier.verdict, earlier.requirements, *earlier.last) &&
           is_healthy(m.health.verdict(), m.health.requirements(), m.health.last);
}

void note_newest_probe(MemberReport& r, const MemberState& m) {
    r.last = m.health.last;
    r.passes = m.health.works.passes;
    r.first_failed = m.health.first_failed.value_or(r.since);
    r.votes.clear();
}

} // namespace

std::string return_text(const ServiceState& s, const ServiceContext& c) {
    const bool ordered = std::holds_alternative<ActivePassive>(c.service.policy);
    const auto better = ordered ? best_place(s, c) : std::nullopt;
    return (better ? c.datacenter(*better) : preferred(c)) + " is healthy again. " + how_to_return(s, c);
}

std::string reason_text(const ServiceState& s, const ServiceContext& c) {
    if (s.pair.abstains_since) return abstention_text(s, c).prose;
    std::string held = !s.claims.primaries.empty() ? two_primaries_text(s, c, s.claims.primaries)
                       : s.absence.no_primary      ? no_primary_text(s, c)
                       : has_not_started(s)        ? start_text(s, c)
                                                   : "";
    std::string waits = switch_waits_for(s, c);
    if (held.empty() && !waits.empty()) return waits;
    add_sentence(held, waits);
    if (!held.empty()) return held;
    if (answers_unreached_stores(s, c)) return outage_text(s, c).text();
    // Why it left may be over.
    const ServiceStatus status = status_of(s, c);
    const bool could_return = status == ServiceStatus::awaiting_failback ||
                              (status == ServiceStatus::frozen && awaits_failback(s, c));
    return could_return ? return_text(s, c) : s.answer.reason;
}

double share_of(const AnswerPlan& plan, EndpointIndex e) { return endpoint_share(plan, shares(plan), e); }

Stake stake_of(const ServiceState& s, const ServiceContext& c, const Switch& w) {
    const Danger danger = danger_of(s, c, w, claims_of(s, c));
    Stake stake{.loss = danger.text(), .first = danger.act(), .restart = danger.restart};
    if (!stake.restart.empty()) stake.known = as_sentence(fence_text(w)) + " " + as_sentence(stake.restart);
    for (const std::string& why : {w.origin.reason, current_wait_text(w, danger)})
        if (stake.loss.find(as_sentence(why)) == std::string::npos) add_sentence(stake.known, why);
    const auto to = c.endpoint_in(w.to);
    add_sentence(stake.known, danger.first_check);
    if (w.has_to_move()) add_sentence(stake.known, unreached_nodes_text(c));
    if (w.rollback()) add_sentence(stake.known, "the switch is rolled back: " + w.rollback()->why);
    if (w.rollback()) add_sentence(stake.loss, "nothing, if the database in " + w.to + " is still a standby");
    if (to && w.has_to_move() && danger.data().empty() &&
        (stake.loss.empty() || danger.fence_again || danger.needs(Blocker::Flag::accept_unhealthy)))
        add_sentence(stake.loss, danger.loss.text);
    if (stake.loss.empty()) stake.loss = "No data is lost: only the DNS answer changes.";
    if (auto ways = ways_on(w, danger); ways.size() > 1) stake.choices = std::move(ways);
    const auto silence = std::ranges::find(danger.blockers, BlockerId::unobserved_writes, &Blocker::id);
    if (silence != danger.blockers.end()) stake.unobserved = silence->text;
    // Once the old database is stopped, there is nothing left to accept.
    stake.command =
        stake.first.empty() ? to_string(danger.approval(w.id)) : command_text(Approve{w.id}, s, c);
    stake.barred = !stake.restart.empty() && danger.bars_approval();
    if (stake.barred)
        stake.command =
            danger.unfence.empty() ? "fairwayctl status " + shell_word(c.service.title()) : danger.unfence;
    return stake;
}

Report Reporter::report(Now now, Report earlier) const {
    Report r{.at = now, .doubt = doubt().is_active(), .overrides = {overrides().begin(), overrides().end()}};
    for (Alarm& a : all_alarms(now)) (a.muted_by.empty() ? r.alarms : r.muted).push_back(std::move(a));
    if (const DrillReport* last = drill().report()) r.drill = *last;
    if (const auto home = model().node.datacenter) r.node_datacenter = model().datacenters[*home].name;
    r.clients.files = model().clients->files;
    r.turns = services().turns_taken();
    const bool continues = services().has_same_numbers_since(earlier.turns);
    r.services = continues ? std::move(earlier.services) : std::vector<ServiceReport>(services().size());
    r.members = continues ? std::move(earlier.members) : std::vector<MemberReport>(targets().size());
    std::unordered_set<std::string_view> alarmed;
    for (const Alarm& a : r.alarms) alarmed.insert(a.service);
    std::vector<ServiceContext> contexts;
    std::vector<ServiceIndex> changed;
    const RelevantOverrides relevant(overrides());
    contexts.reserve(services().size());
    for (const ServiceState& s : services()) {
        const ServiceContext& c = contexts.emplace_back(context(s.index, now));
        ServiceReport& entry = r.services[s.index];
        if (continues && services().last_turn(s.index) <= earlier.turns && is_at_rest(entry, c) &&
            !alarmed.contains(entry.name))
            continue;
        entry = report_of(s, relevant.narrowed(c));
        changed.push_back(s.index);
    }
    r.datacenters = datacenter_loads(model(), contexts, r.services);
    r.loads = load_reports(model(), contexts);
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        const MemberState& m = targets()[slot];
        MemberReport& entry = r.members[slot];
        const auto has_changed = [&](ServiceIndex s) { return std::ranges::binary_search(changed, s); };
        if (continues && is_at_rest(entry, m) && std::ranges::none_of(m.services, has_changed)) {
            note_newest_probe(entry, m);
            continue;
        }
        entry = report_of(m, started());
        entry.cold = rests(m, [&](ServiceIndex s) { return contexts[s]; });
        if (m.lag) entry.lag = member_lag(m, contexts);
        for (ServiceIndex s : m.services) entry.services.push_back(r.services[s].name);
    }
    voting().report_votes(r, now);
    peer_switches().report_switches(r, now);
    for (const ServiceIndex s : changed)
        r.services[s].switched_with = switched_with(r, services()[s], contexts[s]);
    share_prospects(r, contexts, services().databases());
    for (const ServiceIndex s : changed)
        r.services[s].fails_over = r.services[s].coming_failover || runs_failover(services()[s], contexts[s]);
    return r;
}

} // namespace fairway::policies
