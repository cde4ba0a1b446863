// The state of one service raises these alarms.
#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/engine/parts.hpp"
#include "policies/engine/report_parts.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/answer/frozen_addresses.hpp"
#include "policies/service/answer/load.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/first_check.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/lost_writes.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/latch/latch.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/sites/working.hpp"
#include "policies/service/start/opening.hpp"
#include "policies/service/start/wrong_checks.hpp"
#include "policies/service/watchers/impact.hpp"
#include "policies/service/watchers/offers.hpp"
#include "policies/service/watchers/prospect.hpp"
#include "policies/service/watchers/troubles.hpp"
#include "policies/service/watchers/weak_targets.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// The rejoin hook stops an old primary that has started with its machine within this time.
constexpr Duration rejoin_stops_old_primary = std::chrono::seconds(20);
/// The sites of a pair return unattended, and the hook may have to wait this long for what is still starting.
constexpr Duration site_boots = std::chrono::minutes(2);
/// A start, a reload or the restart of another node interrupts readiness for less than this.
constexpr Duration readiness_may_pause = std::chrono::seconds(10);

/// Why a service that should fail over automatically would not; empty: it would, or it should not.
std::string why_not_ready(const ServiceState& s, const ServiceContext& c) {
    if (!fails_over_automatically(c.service)) return {};
    const NotAutomatic off = automatic_is_off(s, c, claims_of(s, c));
    return off.untested ? "" : off.text;
}

bool runs_fence(const Switch& w) {
    return w.step() == SwitchStep::fence && !w.waits() && w.last_hook && w.last_hook->step == w.step() &&
           w.last_hook->result == HookRun::Result::none;
}

/// The alarms of one service, derived from its state: raised and cleared with it.
class Alarms {
  public:
    Alarms(std::vector<Alarm>& out, const ServiceState& s, const ServiceContext& c)
        : out_(out), first_(out.size()), s_(s), c_(c) {}

    void collect() {
        answer();
        primary();
        runbook();
        writes();
        safeguards();
        resilience();
        for (EndpointIndex e = 0; e < s_.endpoints.size(); ++e) endpoint(e);
        if (s_.frozen) add_frozen_address_alarms(out_, s_, c_);
        offer_way_out();
        if (!c_.overrides.empty()) std::ranges::for_each(raised(), [&](Alarm& a) { mute(a); });
    }

  private:
    /// The first alarm that harms the clients gets the commands. So does a freeze that holds a switch.
    void offer_way_out() {
        auto first = std::ranges::find_if(raised(), &Alarm::harms_clients);
        if (first == raised().end() && held_switch(s_, c_))
            first = std::ranges::find(raised(), alarm_name(AlarmId::frozen), &Alarm::id);
        if (first == raised().end() || !first->offers.empty()) return;
        std::vector<Offer> offers = ways_out(s_, c_);
        // A single address fails while its site passes.
        if (const Override* f = first->id == AlarmId::dead_address ? freezing_override(c_) : nullptr;
            f && offers.empty())
            first->next = end_command(*f, c_.overrides);
        if (offers.empty()) return;
        if (const Override* f = s_.frozen && first->id != AlarmId::frozen ? freezing_override(c_) : nullptr)
            add_sentence(first->text, deed(*f, "the service", c_.now.wall));
        add_sentence(first->text, first_check(s_, c_).text);
        first->text = OperatorMessage(first->text, offers).text();
        first->next = offers.front().command;
        first->offers = std::move(offers);
    }

    /// The fault of a site that an operator has taken out of rotation stays a fact, but pages nobody.
    void mute(Alarm& a) const {
        const bool is_failure = is_of_class(a, alarm_class::outage) || a.id == AlarmId::endpoint_unfit;
        if (const Override* o =
                is_failure && a.id != AlarmId::all_excluded ? maintenance_of_only_site(c_) : nullptr;
            o && !is_of_class(a, alarm_class::never_muted)) {
            a.severity = Severity::info;
            a.planned = true;
            a.harms_clients = false;
            a.muted_by = o->id;
            return;
        }
        if (a.harms_clients || is_of_class(a, alarm_class::never_muted)) return;
        const auto e = a.id == AlarmId::endpoint_unfit ? c_.endpoint_in(a.datacenter) : std::nullopt;
        if (const Override* o = e ? ruling_override(c_, *e) : nullptr; excludes(o)) {
            a.severity = Severity::info;
            a.planned = true;
            a.muted_by = o->id;
        } else if (a.datacenter.empty() ? a.id == AlarmId::redundancy_lost && only_maintenance_took()
                                        : under_maintenance(a.datacenter)) {
            a.severity = Severity::info;
            a.text = "Under maintenance: " + a.text;
        }
    }

    void freeze(const Override& f) {
        std::string outage;
        if (!s_.outage.all_down && !s_.outage.all_excluded && answer_is_error(s_, c_))
            outage = s_.plan.kind == AnswerPlan::Kind::servfail ? "The frozen answer is an error (SERVFAIL)."
                                                                : "The frozen answer is that of on_all_down.";
        else if (s_.followed && s_.start.served() && !switch_passes_freeze(s_, c_) &&
                 primary_has_left(s_, c_, s_.followed->endpoint) && !answers_only_primaries(s_, c_))
            outage =
                "The primary has left " + dc(s_.followed->endpoint) + ", and traffic does not follow it.";
        std::string text = deed(f, "it", c_.now.wall);
        add_sentence(text, outage);
        if (const Switch* w = held_switch(s_, c_))
            add_sentence(text, "the freeze holds " + std::string(w->rollback() ? "the rollback of " : "") +
                                   "switch " + w->id);
        Alarm& a = add(AlarmId::frozen, text, c_.now.at(f.since));
        a.harms_clients = !outage.empty();
        if (a.harms_clients) a.severity = Severity::critical;
    }

    void shared_errors(const SharedErrors& errors) {
        const MemberState& m = *errors.worst;
        const std::string text =
            errors.go_on ? "all sites in rotation fail some of their requests. In " + m.spec.datacenter +
                               ", the check " + m.spec.check->name + " of " + m.spec.target_text() + " " +
                               errors_text(m)
                         : "all sites in rotation have had errors, and are recovering. This alarm ends five "
                           "minutes after the errors";
        add(AlarmId::high_error_rate, text, errors.since);
    }

    void answer() {
        if (const Override* f = s_.frozen ? freezing_override(c_) : nullptr) freeze(*f);
        if (s_.fault_of_ours) add(AlarmId::internal_fault, internal_fault_text(s_), s_.fault_of_ours->since);
        if (s_.outage.all_down) add(AlarmId::all_down, outage_text(s_, c_).prose, *s_.outage.all_down);
        else if (!s_.outage.all_excluded && s_.start.served()) strict_branches();
        if (const auto errors = errors_everywhere(s_, c_)) shared_errors(*errors);
        if (const Opening* opening = s_.start.opening(); opening && opening->never_passed)
            add(AlarmId::checks_never_passed, never_passed_text(s_, c_), *opening->never_passed);
        if (s_.outage.all_excluded) add(AlarmId::all_excluded, all_excluded_text(), *s_.outage.all_excluded);
    }

    void primary() {
        if (s_.absence.no_primary || s_.absence.critical) {
            const Instant since = s_.absence.unclaimed_since.value_or(s_.answer.since);
            Alarm& a = add(AlarmId::no_primary, with_ended_failover(reason_text(s_, c_), since), since);
            if (s_.absence.critical && !is_minority_view(s_, c_)) a.severity = Severity::critical;
        }
        if (const auto since = s_.pair.abstains_since; since && c_.now.mono - *since >= abstention_may_pass)
            add(AlarmId::abstains, abstention_text(s_, c_), *since);
        if (!s_.claims.primaries.empty())
            add(AlarmId::two_primaries, two_primaries_text(s_, c_, s_.claims.primaries),
                s_.claims.primaries_since);
        if (!s_.claims.refused.empty()) stale_claim(s_.claims.refused.front());
        if (s_.claims.another_history) {
            const SiteClaim site = claims_of(s_, c_)[s_.followed->endpoint];
            add(AlarmId::another_history, another_history_text(s_, c_, site), *s_.claims.another_history,
                dc(site.endpoint));
        }
        if (s_.site_faults.unreadable)
            add(AlarmId::database_unreadable, unreadable_text(s_, c_, s_.followed->endpoint),
                unreadable_since(c_, s_.followed->endpoint).value_or(c_.now.mono), dc(s_.followed->endpoint));
        if (const auto rival = rival_of_unprobed(s_, c_))
            add(AlarmId::database_unreadable, rival->message, rival->since, dc(s_.followed->endpoint));
        if (const auto since = s_.site_faults.partial_failure)
            add(AlarmId::partial_failure,
                with_ended_failover(partial_failure_text(s_, c_, s_.followed->endpoint), *since), *since,
                dc(s_.followed->endpoint));
    }

    /// The alarm of a switch ends with it. If its fence has run and the outage lasts, the outage tells the
    /// rest.
    std::string with_ended_failover(std::string outage, Instant since) const {
        const auto& end = s_.history.last;
        if (s_.running || !end || end->done || end->of_rejoin || !end->fence_begun) return outage;
        if (end->undone || c_.now.at(end->at) < since) return outage;
        outage = as_sentence(outage);
        add_sentence(outage, "the last switch ended after its fence had begun: " + end->reason);
        return outage;
    }

    void runbook() {
        if (has_not_started(s_)) {
            const EndpointIndex e = s_.followed->endpoint;
            Alarm& a =
                add(AlarmId::not_started, start_text(s_, c_), *s_.endpoints[e].cold_start.since, dc(e));
            if (!is_starting(s_, c_)) a.severity = Severity::critical;
        }
        if (s_.running && s_.running->waits()) {
            Alarm& a = add(AlarmId::approval,
                           waiting_text(*s_.running, danger_of(s_, c_, *s_.running, claims_of(s_, c_))),
                           c_.now.at(s_.running->step_since), s_.running->to);
            if (!s_.running->origin.requested() && is_minority_view(s_, c_)) a.severity = Severity::warning;
        }
        overdue_fence();
        if (const auto rejoin = stalled_rejoin(s_, c_))
            add(AlarmId::rejoin,
                "the old primary in " + rejoin->datacenter + " is not a standby yet, because " +
                    (!rejoin->failure.empty() ? "the rejoin hook failed: " + rejoin->failure
                     : s_.frozen              ? "a freeze holds its rejoin hook"
                                              : "no name server is going to run its rejoin hook"),
                c_.now.at(rejoin->since), rejoin->datacenter)
                .next = usable_command(RetryRejoin{c_.service.title()}, s_, c_);
    }

    void writes() {
        if (const auto fault = missing_primary(s_, c_))
            add(AlarmId::missing_primary, fault->text, fault->since, dc(fault->endpoint));
        if (const auto fault = serves_standby(s_, c_)) {
            add(AlarmId::only_standbys, fault->text, fault->since, dc(fault->endpoint)).severity =
                fault->severity;
        }
        if (s_.cannot_commit) failing_commits();
        if (auto lost = lost_writes_alarm(s_, c_)) out_.push_back(std::move(*lost));
        if (auto failed = failed_promotion_alarm(s_, c_)) out_.push_back(std::move(*failed));
    }

    void safeguards() {
        if (const auto since = s_.not_ready_since; since && c_.now.mono - *since >= readiness_may_pause)
            if (const std::string why = why_not_ready(s_, c_); !why.empty())
                add(AlarmId::not_ready, "automatic failover is not ready: " + why, *since).quiet = true;
        if (s_.relaxed) add(AlarmId::replication_relaxed, relaxed_text(s_), s_.relaxed->since);
        if (s_.diverging_since)
            add(AlarmId::diverging,
                "both datacenters accept writes while replication between them is down, so their data "
                "diverge",
                c_.now.at(*s_.diverging_since));
    }

    void resilience() {
        if (awaits_failback(s_, c_)) {
            Alarm& a = add(AlarmId::awaiting_failback, return_text(s_, c_), s_.latch.since);
            if (c_.service.failback == Service::Failback::manual)
                a.next = command_text(Failback{c_.service.title()}, s_, c_);
        }
        if (const Redundancy r = s_.resilience.redundancy.value_or(Redundancy{}); r.lost())
            add(AlarmId::redundancy_lost, redundancy_text(r, s_, c_), s_.resilience.since).quiet =
                only_routine_work_took();
        const auto sites = c_.service.load ? loaded_sites(s_, c_) : std::vector<LoadedSite>();
        if (c_.service.load) overload(sites);
        if (s_.group_held) add(AlarmId::group_held, s_.group_held->text, s_.group_held->since);
        if (s_.resilience.missed)
            add(AlarmId::objectives, s_.resilience.missed->text, s_.resilience.missed->since);
    }

    void failing_commits() {
        const auto place = seat(s_, c_);
        std::string text = s_.cannot_commit->text;
        if (place && !store_standstill(s_, c_))
            text += ". No failover starts for this, because the standby often has the same problem";
        add(AlarmId::cannot_commit, text, s_.cannot_commit->since, place ? dc(*place) : "");
    }
    /// Every node raises it, whichever runs the hook.
    void overdue_fence() {
        if (!c_.service.hooks.contains(Hook::Step::fence)) return;
        const auto w = find_switch(s_, c_, [&](const Operation<Switch>& one) {
            return one.initiator == &s_ && !one.orphaned && !one->no_loss() && runs_fence(*one.is);
        });
        if (!w) return;
        const Instant overdue = c_.now.at(w->last_hook->requested) + fence_pages_after;
        if (c_.now.mono < overdue) return;
        add(AlarmId::fence_overdue,
            "the fence of " + w->from + " has not succeeded within " + brief(fence_pages_after) +
                ", so the failover to " + w->to + " waits. The hook is still trying" +
                (w->progress_text.empty() ? "" : ": " + foreign_text(w->progress_text)),
            overdue, w->from);
    }
    void stale_claim(EndpointIndex e) {
        Alarm& a = add(AlarmId::stale_claim, stale_claim_text(s_, c_, e), s_.claims.refused_since, dc(e));
        const Duration lasts = c_.now.mono - s_.claims.refused_since;
        a.quiet = c_.model.cluster.nodes.size() > 1 && c_.service.hooks.contains(Hook::Step::rejoin) &&
                  lasts < rejoin_stops_old_primary;
        const auto stops_it = [&](const Operation<Rejoin>& r) {
            return !r.orphaned && r->datacenter == dc(e) && r->failure.empty();
        };
        if (c_.votes && c_.votes->is_pair() && lasts < site_boots &&
            std::ranges::any_of(rejoins_of(s_, c_), stops_it))
            a.severity = Severity::warning;
    }
    void overload(const std::vector<LoadedSite>& sites) {
        const auto has_room = [&](const LoadedSite& site) {
            return site.fit && site.use <= c_.service.load->shed_above;
        };
        std::string text;
        if (nowhere_to_go(sites, *c_.service.load))
            text =
                (std::ranges::any_of(sites, has_room)
                     ? "A datacenter is overloaded, and the policy or an override lets no other take over. "
                     : "Every datacenter is overloaded. ") +
                uses(sites);
        each_strict_branch(c_.service.policy, [&](const Branch& branch) {
            std::vector<LoadedSite> own = sites;
            for (EndpointIndex e = 0; e < own.size(); ++e) own[e].fit &= includes(branch.policy, e);
            if (text.empty() && nowhere_to_go(own, *c_.service.load))
                text = "Every datacenter of a strict branch is overloaded. " + uses(own);
        });
        if (!text.empty()) add(AlarmId::overloaded, text, s_.answer.since);
    }
    void strict_branches() {
        const auto stranded = stranded_branch(s_, c_);
        if (!stranded) return;
        std::vector<std::string> sites;
        Instant since = s_.born;
        for (const EndpointIndex e : *stranded) {
            sites.push_back(dc(e));
            since = std::max(since, s_.endpoints[e].since);
        }
        add(AlarmId::strict_branch_down,
            "the clients of a strict branch have no healthy site. They may only be sent to " + listed(sites),
            since);
    }
    void endpoint(EndpointIndex e) {
        const EndpointState& state = s_.endpoints[e];
        if (const std::string failure = preflight_text(s_, c_, e); !failure.empty()) {
            add(AlarmId::preflight, failure, *state.preflight.ended, dc(e));
            out_.back().next = preflight_command(e);
        }
        if (const std::string why =
                seat(s_, c_) == e || state.succession.superseded ? "" : cannot_be_promoted(s_, c_, e);
            !why.empty())
            add(AlarmId::not_promotable, why, std::max(state.since, s_.born), dc(e));
        if ((state.succession.unfenced || left_unfenced(s_, dc(e))) && is_replaced(s_, c_, e))
            add(AlarmId::unfenced,
                "the old primary " + database_address(c_, e) +
                    " was not fenced, and may accept writes. Keep it stopped until it has rejoined",
                *state.succession.superseded, dc(e));
        unfenceable_primary(e);
        lag_of_optional_checks(e);
        if (state.assessment.lost_v6 && !state.cold_start.pending)
            add(AlarmId::lost_ipv6,
                "too few IPv6 addresses in " + dc(e) + " are healthy, so DNS answers none of them",
                application_lost_since(e), dc(e));
        if (auto alarm = dead_address_alarm(s_, c_, e)) out_.push_back(std::move(*alarm));
        if (auto alarm = read_only_member_alarm(s_, c_, e)) out_.push_back(std::move(*alarm));
        if (auto alarm = catch_up_alarm(s_, c_, e)) out_.push_back(std::move(*alarm));
        if (auto alarm = dead_member_alarm(s_, c_, e)) out_.push_back(std::move(*alarm));
        if (state.brake.keeps)
            add(AlarmId::braked,
                dc(e) + " is unhealthy, but stays in rotation, because too many datacenters would be out",
                state.out_since.value_or(state.since), dc(e))
                .harms_clients = harms_clients(e);
        if (state.delays.damping.suppressed && state.readiness == Readiness::ready)
            add(AlarmId::suppressed, dc(e) + " stays out of rotation: " + unfit_reason(s_, c_, e),
                state.out_since.value_or(state.since), dc(e));
        if (e < s_.shedding.limits.size() && s_.shedding.limits[e] < 1)
            add(AlarmId::shedding, load_text(s_, c_, e), s_.shedding.acted.value_or(s_.answer.since), dc(e));
        if (auto since = load_unknown_since(s_, c_, e))
            add(AlarmId::load_unknown, dc(e) + " reports no load. Traffic is not rebalanced until it does",
                *since, dc(e));
        if (has_wrong_checks(s_) && !has_failed_under_wrong_checks(s_, c_, e))
            return; // That alarm has the reason.
        const bool fails = state.observed.readiness == Readiness::unready && !state.cold_start.since;
        const Override* ruling = fails ? ruling_override(c_, e) : nullptr;
        if (fails && (ruling || !state.excluded)) unhealthy_site(e, ruling);
        else if (auto alarm = idle_failure_alarm(s_, c_, e)) out_.push_back(std::move(*alarm));
    }
    /// `fit` does not follow the checks of a site that an override rules, so its time is not that of the
    /// fault.
    void unhealthy_site(EndpointIndex e, const Override* ruling) {
        const EndpointState& state = s_.endpoints[e];
        const MemberState* m = ruling ? culprit(c_.bound[e], c_.members) : nullptr;
        const Instant since = m ? std::max(m->health.since(), s_.born) : state.since;
        std::string text = observed_reason(s_, c_, e);
        const bool harms = harms_clients(e);
        if (harms && (ruling || s_.frozen))
            text = as_sentence(text) + (ruling ? " A `force up`" : " A freeze") + " keeps the traffic there.";
        Alarm& a = add(AlarmId::endpoint_unfit, text, since, dc(e));
        a.quiet = recovers_from_routine_work(state) && !ruling;
        a.harms_clients = harms;
    }
    /// The alarms of a whole service come first, and one of them may report the same outage.
    bool harms_clients(EndpointIndex e) const {
        const auto is_wider = [](const Alarm& a) {
            return a.id == AlarmId::all_down || a.id == AlarmId::no_primary ||
                   a.id == AlarmId::partial_failure || a.id == AlarmId::not_started ||
                   a.id == AlarmId::abstains;
        };
        return fails_clients(s_, c_, e) && share_of(s_.plan, e) > 0 &&
               std::ranges::none_of(raised(), is_wider);
    }
    /// A preflight needs both sites, so it is not offered while one of them is lost.
    std::string preflight_command(EndpointIndex to) const {
        const auto from = seat(s_, c_);
        const bool lacks_site = site_gone(c_, to) || (from && fails_clients(s_, c_, *from));
        return lacks_site ? "" : usable_command(Preflight{c_.service.title()}, s_, c_);
    }
    /// With automatic failover, `not_ready` reports this.
    void unfenceable_primary(EndpointIndex to) {
        const EndpointState& state = s_.endpoints[to];
        const auto from = seat(s_, c_);
        if (!state.preflight.cannot_fence || !from || from == to ||
            c_.service.failover != Service::Failover::approval)
            return;
        if (!requires_fence(c_.service) || !c_.service.hooks.contains(Hook::Step::preflight)) return;
        add(AlarmId::cannot_fence,
            "an unreachable machine in " + dc(*from) + " cannot be fenced, so a failover to " + dc(to) +
                " would stop at its fence after the loss of " + dc(*from),
            state.preflight.ended.value_or(s_.born), dc(to))
            .next = preflight_command(to);
    }

    /// A required check makes its endpoint unhealthy instead.
    void lag_of_optional_checks(EndpointIndex e) {
        for (const BoundCheck& b : c_.bound[e].stateful)
            for (const MemberSlot slot : b.members) {
                const MemberState& m = c_.members[slot];
                const auto& limit = m.spec.check->requirements.max_lag;
                if (b.should_pass || !limit || m.health.kept_up() != Readiness::unready) continue;
                const auto lag =
                    std::max(m.health.last.facts->lag, m.lag ? std::optional(m.lag->time) : std::nullopt);
                if (lag && lag <= limit) continue; // It only waits out its hold-down.
                add(AlarmId::lag_exceeded,
                    "the check " + m.spec.check->name + " reports that the data in " + dc(e) + " are " +
                        (lag ? brief(*lag) : "too") + " old (max_lag is " + brief(*limit) + ")",
                    std::max(m.health.keeps_up.since, s_.born), dc(e));
                return;
            }
    }
    Instant application_lost_since(EndpointIndex e) const {
        const MemberState* m = culprit(c_.bound[e].application, c_.members);
        return m && m->health.since() != Instant{} ? m->health.since() : s_.endpoints[e].since;
    }
    std::string uses(std::span<const LoadedSite> sites) const {
        std::string text;
        for (EndpointIndex e = 0; e < sites.size(); ++e)
            if (sites[e].fit && sites[e].use) add_sentence(text, load_text(s_, c_, e));
        return text;
    }
    bool under_maintenance(const std::string& datacenter) const {
        if (std::ranges::count(c_.overrides, Override::Kind::maintenance, &Override::kind) == 0) return false;
        const std::string name = c_.service.title();
        return maintained(c_.overrides, place_of(c_.model, c_.service, name, datacenter), c_.now.wall);
    }
    /// Whoever is out is being worked on.
    bool only_maintenance_took() const {
        bool took = false;
        for (EndpointIndex e = 0; e < s_.endpoints.size(); ++e) {
            if (!named(c_.service, e, s_.endpoints[e].weight) || usable_here(s_.endpoints[e])) continue;
            if (!under_maintenance(dc(e))) return false;
            took = true;
        }
        return took;
    }
    /// Every site that is missing works, and will count again after its hold-down.
    bool only_routine_work_took() const {
        bool took = false;
        for (EndpointIndex e = 0; e < s_.endpoints.size(); ++e) {
            const EndpointState& state = s_.endpoints[e];
            const bool is_standby = c_.service.follows_primary() && seat(s_, c_) != e;
            const bool counts = is_standby ? can_take_over(s_, c_, e) : usable_here(state);
            if (counts || !named(c_.service, e, state.weight)) continue;
            if (!recovers_from_routine_work(state)) return false;
            took = true;
        }
        return took;
    }
    std::string dc(EndpointIndex e) const { return c_.model.datacenter_of(c_.service, e).name; }
    Alarm& add(AlarmId id, const OperatorMessage& text, Instant since, const std::string& datacenter = {}) {
        return out_.emplace_back(make_alarm(id, text, since, c_.service.title(), datacenter));
    }
    std::span<Alarm> raised() const { return std::span(out_).subspan(first_); }
    std::vector<Alarm>& out_;
    const std::size_t first_; ///< The alarms before it are those of other services.
    const ServiceState& s_;
    const ServiceContext& c_;
};

} // namespace

void add_service_alarms(std::vector<Alarm>& out, const ServiceState& s, const ServiceContext& c) {
    Alarms(out, s, c).collect();
}

void Services::review_readiness(Now now) {
    for (ServiceState& s : services_) {
        if (why_not_ready(s, context(s.index, now)).empty()) s.not_ready_since.reset();
        else if (!s.not_ready_since) s.not_ready_since = now.mono;
    }
}

} // namespace fairway::policies
