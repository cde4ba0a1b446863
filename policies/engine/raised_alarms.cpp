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

/// Nothing tells Fairway that an operator has completed the operation of a removed service.
constexpr Duration abandonment_shown_for = std::chrono::hours(1);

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
    std::vector<Alarm> all = all_alarms(now);
    std::erase_if(all, [](const Alarm& a) { return !a.muted_by.empty(); });
    return all;
}

std::vector<Alarm> Engine::all_alarms(Now now) const {
    const State& st = *state_;
    Report r;
    if (st.interrupted) r.alarms.push_back(*st.interrupted);
    for (const auto& [title, alarm] : st.abandoned)
        if (now.mono - alarm.since < abandonment_shown_for) r.alarms.push_back(alarm);
    if (st.doubt.active)
        r.alarms.push_back(
            make_alarm(AlarmId::self_doubt,
                       "Nearly all probes time out, so this name server may be isolated. Timeouts cause no "
                       "failover.",
                       st.doubt.since));
    if (st.doubt.references_silent) {
        r.alarms.push_back(make_alarm(AlarmId::references_silent,
                                      "None of the references responds (self_doubt.references).",
                                      st.doubt.references_since));
        // A node that has the Internet pages of it as `site_offline`.
        r.alarms.back().quiet = st.votes && offline_since(st.votes.places.names[st.votes.places.own],
                                                          st.votes, *st.model, st.binding->references);
    }
    if (const auto window = hold_window(st.model->rules, now.wall))
        r.alarms.push_back(make_alarm(AlarmId::hold_window, window->text(), now.at(window->since)));
    const RelevantOverrides relevant(st.overrides);
    for (const ServiceState& s : st.services)
        add_service_alarms(r.alarms, s, relevant.narrowed_for_alarms(st.context(s.index, now)));
    st.report_aliases(r);
    st.report_weights(r, now);
    report_members(st.members, r.alarms, st.started, now, [&](ServiceIndex s) { return st.context(s, now); });
    std::ranges::move(flaky_target_alarms(*st.model, st.members, st.services, r.alarms, now.mono),
                      std::back_inserter(r.alarms));
    std::ranges::move(certificate_alarms(st.members, st.started, now), std::back_inserter(r.alarms));
    if (st.votes) {
        st.report_nodes(r, now);
        st.report_runbook(r);
        st.report_disputes(r, now);
    }
    for (const auto& [service, elsewhere] : st.votes.switches) {
        const Switch& w = elsewhere.is;
        const auto index = st.model->find_titled(service);
        if (!index || !w.waits()) continue;
        const ServiceState& s = st.services[*index];
        const ServiceContext c = st.context(*index, now);
        if (!s.running && void_reason(w, s, c).empty())
            r.alarms.push_back(make_alarm(AlarmId::approval,
                                          waiting_text(w, danger_of(s, c, w, claims_of(s, c))),
                                          now.at(w.step_since), service, w.to));
    }
    if (!st.drill || !st.drill->report.running) return std::move(r.alarms);
    const DrillReport& drill = st.drill->report;
    for (Alarm& a : r.alarms) {
        const auto s = a.datacenter.empty() ? st.model->find_titled(a.service) : std::nullopt;
        const bool of_service = s && st.model->endpoint_in(st.model->services[*s], drill.datacenter);
        a.drill = a.since >= drill.begun && (a.datacenter == drill.datacenter || of_service);
        if (a.drill) a.text = "Drill: " + a.text;
    }
    const auto ordered = std::ranges::find(st.overrides, Override::Kind::drill, &Override::kind);
    r.alarms.push_back(make_alarm(AlarmId::drill, "", drill.begun, "", drill.datacenter));
    if (ordered != st.overrides.end()) r.alarms.back().text = deed(*ordered, drill.datacenter, now.wall);
    r.alarms.back().drill = true;
    return std::move(r.alarms);
}

} // namespace fairway::policies
