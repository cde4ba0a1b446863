// The engine collects the alarms of the services, and raises those of the targets and the cluster.
#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/engine/report_parts.hpp"
#include "policies/engine/state.hpp"
#include "policies/health/offline_sites.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/watchers/weak_targets.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A check without a result pages this long after its next probe. One refused login needs no operator.
constexpr Duration own_fault_may_pass = std::chrono::seconds(10);

/// The members for which a condition holds: the one that has had it longest, and how many others.
struct Affected {
    const MemberState* first = nullptr;
    Instant since{};
    std::size_t count = 0;

    template<class Counts>
    Affected(std::span<const MemberState> members, std::optional<Instant> MemberHealth::*condition,
             Counts counts) {
        for (const MemberState& m : members) {
            if (!(m.health.*condition) || !counts(m)) continue;
            const std::optional<Instant>& its = m.health.*condition;
            ++count;
            if (!first || *its < since) first = &m, since = *its;
        }
    }
    std::string others() const {
        return count > 1 ? " The same holds for " + std::to_string(count - 1) + " more." : "";
    }
};

bool lacks_ipv6_route(const MemberState& m) {
    const auto* address = std::get_if<IpAddress>(&m.spec.target);
    return m.health.unknown_since && m.health.last.reason == Reason::no_route && address &&
           address->family == Family::v6;
}

template<class ContextOf>
void report_members(std::span<const MemberState> members, std::vector<Alarm>& alarms, Instant started,
                    Now now, ContextOf context_of) {
    std::set<std::string_view> incomplete; // datacenters
    for (const MemberState& m : members) {
        const Observation& last = m.health.last;
        const bool works = last.outcome == Outcome::pass || last.outcome == Outcome::degraded;
        if (works && last.reason == Reason::bad_response && incomplete.insert(m.spec.datacenter).second)
            alarms.push_back(make_alarm(AlarmId::incomplete_check,
                                        "the check " + m.spec.check->name + " of " + m.spec.target_text() +
                                            " is incomplete: " + foreign_text(last.detail),
                                        std::max(m.health.since(), started), "", m.spec.datacenter));
        if (!m.health.rejected_since) continue;
        // The role may be known from other nodes, or unreadable since before a restart.
        const Instant since =
            std::min(*m.health.rejected_since, m.health.claim.unreadable.value_or(now.mono));
        if (now.mono - since >= unreadable_patience && !rests(m, context_of))
            alarms.push_back(make_alarm(AlarmId::unreadable,
                                        m.spec.target_text() + " responds, but " + refusal_text(m), since, "",
                                        m.spec.datacenter));
    }
    // A check that has failed for its missing results is reported by the alarms of its services.
    const auto awake = [&](const MemberState& m) {
        return !rests(m, context_of) && !m.health.reports_missing();
    };
    const auto add_own_fault = [&](const std::string& text, const Affected& affected) {
        const CheckTiming& timing = affected.first->spec.check->timing;
        alarms.emplace_back(make_alarm(AlarmId::own_fault, text, affected.since)).quiet =
            now.mono - affected.since < timing.interval + timing.timeout + own_fault_may_pass;
    };
    const auto local = [&](const MemberState& m) {
        return m.health.last.reason != Reason::no_data && awake(m);
    };
    if (const Affected blind(members, &MemberHealth::unknown_since, local); blind.first) {
        std::string text =
            "Fairway cannot check " + blind.first->spec.target_text() +
            ", by a fault of this machine: " + reason_with_id(blind.first->health.last.reason) + "." +
            blind.others();
        if (std::ranges::any_of(members, lacks_ipv6_route))
            text +=
                " IPv6 addresses without a route are not checked. They are answered while their datacenter "
                "serves.";
        add_own_fault(text, blind);
    } else if (const Affected empty(members, &MemberHealth::unknown_since, awake); empty.first) {
        const MemberState& m = *empty.first;
        const std::string& detail = m.health.last.detail;
        std::string text = as_sentence("the check " + m.spec.check->name + " of " + m.spec.target_text() +
                                       " has no result: " + reason_with_id(Reason::no_data, detail));
        add_own_fault(text + empty.others(), empty);
    }
    if (const Affected late(members, &MemberHealth::delayed_since, [](auto&) { return true; }); late.first)
        alarms.push_back(make_alarm(
            AlarmId::probes_delayed,
            "The check " + late.first->spec.check->name + " of " + late.first->spec.target_text() +
                " waits for other probes and cannot keep its interval, so failures are detected later." +
                late.others() +
                (std::holds_alternative<ExecCheck>(late.first->spec.check->kind)
                     ? " Raise `interval`, or lower the `timeout` of programs that hang."
                     : " Raise `interval` or `probes.threads`, or set `reuse` for HTTPS."),
            late.since));
}

} // namespace

std::vector<Alarm> Engine::alarms(Now now) const {
    std::vector<Alarm> all = state_->reporter().all_alarms(now);
    std::erase_if(all, [](const Alarm& a) { return !a.muted_by.empty(); });
    return all;
}

std::vector<Alarm> Reporter::all_alarms(Now now) const {
    Report r;
    if (interrupted_) r.alarms.push_back(*interrupted_);
    removed().report_abandoned(r, now);
    doubt().report_doubt(r);
    if (const auto window = hold_window(model().rules, now.wall))
        r.alarms.push_back(make_alarm(AlarmId::hold_window, window->text(), now.at(window->since)));
    const RelevantOverrides relevant(overrides());
    for (const ServiceState& s : services())
        add_service_alarms(r.alarms, s, relevant.narrowed_for_alarms(context(s.index, now)));
    aliases().report_aliases(r);
    overrides().report_weights(r, now);
    report_members(targets(), r.alarms, started(), now, [&](ServiceIndex s) { return context(s, now); });
    std::ranges::move(flaky_target_alarms(model(), targets(), services(), r.alarms, now.mono),
                      std::back_inserter(r.alarms));
    std::ranges::move(certificate_alarms(targets(), started(), now), std::back_inserter(r.alarms));
    if (votes()) {
        voting().report_nodes(r, now);
        voting().report_runbook(r);
        voting().report_disputes(r, now);
    }
    for (const auto& [service, elsewhere] : peer_switches().operations().switches) {
        const Switch& w = elsewhere.is;
        const auto index = model().find_titled(service);
        if (!index || !w.waits()) continue;
        const ServiceState& s = services()[*index];
        const ServiceContext c = context(*index, now);
        if (!s.running && void_reason(w, s, c).empty())
            r.alarms.push_back(make_alarm(AlarmId::approval,
                                          waiting_text(w, danger_of(s, c, w, claims_of(s, c))),
                                          now.at(w.step_since), service, w.to));
    }
    if (!drill().is_running()) return std::move(r.alarms);
    const DrillReport& played = *drill().report();
    for (Alarm& a : r.alarms) {
        const auto s = a.datacenter.empty() ? model().find_titled(a.service) : std::nullopt;
        const bool of_service = s && model().endpoint_in(model().services[*s], played.datacenter);
        a.drill = a.since >= played.begun && (a.datacenter == played.datacenter || of_service);
        if (a.drill) a.text = "Drill: " + a.text;
    }
    const auto ordered = std::ranges::find(overrides(), Override::Kind::drill, &Override::kind);
    r.alarms.push_back(make_alarm(AlarmId::drill, "", played.begun, "", played.datacenter));
    if (ordered != overrides().end()) r.alarms.back().text = deed(*ordered, played.datacenter, now.wall);
    r.alarms.back().drill = true;
    return std::move(r.alarms);
}

void Reporter::note_mistake(const Mistake& mistake, Effects& out, Now now) {
    const std::string text = "an internal error in Fairway has interrupted a decision (" +
                             to_string(mistake) + "). Restart fairwayd, and report this message";
    if (!interrupted_ || interrupted_->text != as_sentence(text)) {
        interrupted_ = make_alarm(AlarmId::internal_fault, text, now.mono);
        out.transitions.push_back({.change = Change::internal_fault,
                                   .severity = Severity::critical,
                                   .reason = text,
                                   .decided = now.mono});
    }
}

} // namespace fairway::policies
