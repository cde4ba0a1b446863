#include "policies/service/watchers/weak_targets.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace fairway::policies {

namespace {

/// Automatic renewal has usually succeeded by then.
constexpr Duration certificate_pages_within = 7 * 24h;

/// Unset if the address passes, is recovering, or has no verdict.
std::optional<Instant> address_down_since(const ServiceContext& c, EndpointIndex e, std::size_t address) {
    for (const BoundCheck& b : c.bound[e].application) {
        if (!b.per_address || !b.should_pass || address >= b.members.size()) continue;
        const MemberHealth& h = c.members[b.members[address]].health;
        if (h.verdict() == Readiness::unready && (!h.recovers() || h.keeps_failing())) return h.since();
    }
    return std::nullopt;
}

std::string first_of(std::vector<std::string> names) {
    constexpr std::size_t most_named = 4;
    if (names.size() > most_named) {
        names.resize(most_named);
        names.back() = "others";
    }
    return listed(names);
}

bool is_dead_member(const MemberHealth& h) {
    const bool has_other_role = h.last.reason == Reason::role || h.last.reason == Reason::read_only;
    return h.verdict() == Readiness::unready && !h.recovers() && !h.excused && !has_other_role && !h.passed();
}

/// Whether every member of the datacenter's store should be running.
bool expects_all_members(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    return both_tiers(state.assessment) == Readiness::ready && !state.cold_start.pending && state.kept >= 1 &&
           !ruling_override(c, e);
}

/// Several endpoints may list one member. It may then stand in any of their datacenters.
std::vector<EndpointIndex> endpoints_with(const MemberState& m, const ServiceContext& c) {
    const std::string target = m.spec.target_text();
    const auto is_same = [&](const MemberState& other) { return other.spec.target_text() == target; };
    std::vector<EndpointIndex> sites;
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        if (c.any_member(e, is_same)) sites.push_back(e);
    return sites;
}

/// Whether a service uses the target without a drain or maintenance.
bool is_in_regular_use(const MemberState& m, const Model& model, std::span<const ServiceState> services) {
    const auto* address = std::get_if<IpAddress>(&m.spec.target);
    return std::ranges::any_of(m.services, [&](ServiceIndex s) {
        const auto e = model.endpoint_in(model.services[s], m.spec.datacenter);
        if (!e) return false;
        const EndpointState& state = services[s].endpoints[*e];
        return !state.excluded && state.kept >= 1 &&
               (!address || std::ranges::count(state.drained, *address) == 0);
    });
}

} // namespace

std::optional<Alarm> dead_address_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    const Assessment& verdicts = state.assessment;
    const std::vector<IpAddress>& addresses = c.service.endpoints[e].addresses;
    if (!state.fit || verdicts.application != Readiness::ready) return std::nullopt;
    std::vector<std::string> dead;
    std::size_t all = 0;
    Instant since = c.now.mono;
    for (std::size_t i = 0; i < std::min(addresses.size(), verdicts.healthy.size()); ++i) {
        const bool has_own_alarm = verdicts.lost_v6 && addresses[i].family == Family::v6;
        if (has_own_alarm || std::ranges::count(state.drained, addresses[i]) > 0) continue;
        ++all;
        const auto down = verdicts.healthy[i] ? std::nullopt : address_down_since(c, e, i);
        if (!down) continue;
        dead.push_back(addresses[i].to_string());
        since = std::min(since, std::max(*down, s.born));
    }
    if (dead.empty()) return std::nullopt;
    const std::size_t count = dead.size();

    Alarm alarm =
        make_alarm(AlarmId::dead_address,
                   std::to_string(count) + " of the " + std::to_string(all) + " addresses in " +
                       c.datacenter(e) + (count == 1 ? " is" : " are") + " unhealthy: " + first_of(dead),
                   since, c.service.title(), c.datacenter(e));
    alarm.quiet = state.kept < 1 || (2 * count <= all && c.now.mono - since < weak_target_pages_after);
    return alarm;
}

std::optional<Alarm> dead_member_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::vector<std::string> dead;
    bool is_shared = false;
    Instant since = c.now.mono;
    for (const BoundCheck& b : c.bound[e].stateful)
        for (const MemberSlot slot : b.members) {
            const MemberState& m = c.members[slot];
            if (!b.should_pass || !is_dead_member(m.health)) continue;
            const std::vector<EndpointIndex> sites = endpoints_with(m, c);
            const auto expects_it = [&](EndpointIndex site) { return expects_all_members(s, c, site); };
            if (sites.front() != e || !std::ranges::all_of(sites, expects_it)) continue;
            is_shared |= sites.size() > 1;
            if (std::ranges::count(dead, m.spec.target_text()) == 0) dead.push_back(m.spec.target_text());
            since = std::min(since, std::max(m.health.since(), s.born));
        }
    if (dead.empty()) return std::nullopt;
    const std::string text = "the store" + (is_shared ? "" : " in " + c.datacenter(e)) +
                             " works, but has lost " + counted(dead.size(), "member") + ": " + first_of(dead);
    Alarm alarm = make_alarm(AlarmId::dead_member, text, since, c.service.title(), c.datacenter(e));
    alarm.quiet = c.now.mono - since < weak_target_pages_after;
    return alarm;
}

std::optional<Alarm> idle_failure_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    const bool is_idle = state.weight == 0 && c.service.endpoints[e].requested_weight != 0U && state.excluded;
    if (!is_idle || state.work.verdict != Readiness::unready || state.share == 0 || ruling_override(c, e))
        return std::nullopt;
    const MemberState* m = culprit(c.bound[e].application, c.members);
    if (!m || !m->health.proved || state.assessment.application != Readiness::unready) return std::nullopt;
    const Instant since = std::max(m->health.since(), s.born);
    Alarm alarm = make_alarm(AlarmId::endpoint_unfit,
                             c.datacenter(e) + " has weight 0, and could not take traffic: " +
                                 tier_reason(s, c, e, c.bound[e].application, Readiness::unready),
                             since, c.service.title(), c.datacenter(e));
    alarm.quiet = c.now.mono - since < weak_target_pages_after;
    return alarm;
}

std::vector<Alarm> flaky_target_alarms(const Model& model, std::span<const MemberState> members,
                                       std::span<const ServiceState> services, std::span<const Alarm> raised,
                                       Instant now) {
    const auto since = [](const MemberState* m) { return *m->health.errors->persistent.since(); };
    std::set<std::string> paged;
    for (const Alarm& a : raised)
        if (a.id == AlarmId::high_error_rate) paged.insert(a.service);
    const auto is_paged = [&](ServiceIndex s) { return paged.contains(model.services[s].title()); };
    std::map<std::string_view, std::vector<const MemberState*>> by_datacenter;
    for (const MemberState& m : members)
        if (m.datacenter && m.health.errors->persistent.since() && m.health.verdict() == Readiness::ready)
            by_datacenter[m.spec.datacenter].push_back(&m);
    std::vector<Alarm> alarms;
    for (const auto& [datacenter, flaky] : by_datacenter) {
        const MemberState* first = std::ranges::min(flaky, {}, since);
        std::string text = "the check " + first->spec.check->name + " of " + first->spec.target_text() +
                           " in " + first->spec.datacenter + " has failed " + count_text(*first) +
                           ". It stays in rotation";
        if (const std::string& error = first->health.recent_failures->back(); !error.empty())
            text += ". Error: " + error;
        if (flaky.size() > 1) text += ". The same holds for " + counted(flaky.size() - 1, "other target");
        alarms.push_back(make_alarm(AlarmId::flaky_target, text, since(first), "", first->spec.datacenter));
        alarms.back().quiet = std::ranges::none_of(flaky, [&](const MemberState* m) {
            return now - since(m) >= weak_target_pages_after && is_in_regular_use(*m, model, services) &&
                   std::ranges::none_of(m->services, is_paged);
        });
    }
    return alarms;
}

std::vector<Alarm> certificate_alarms(std::span<const MemberState> members, Instant started, Now now) {
    const auto ends = [](const MemberState* m) { return *m->health.last.facts->certificate_ends; };
    std::map<std::string_view, std::vector<const MemberState*>> by_datacenter;
    for (const MemberState& m : members)
        if (m.health.last.reason == Reason::expiring_certificate && m.health.last.facts->certificate_ends &&
            m.datacenter && !m.spec.stateful)
            by_datacenter[m.spec.datacenter].push_back(&m);
    std::vector<Alarm> alarms;
    for (const auto& [datacenter, expiring] : by_datacenter) {
        const MemberState* first = std::ranges::min(expiring, {}, ends);
        std::string text = "the certificate of " + first->spec.target_text() + " in " +
                           first->spec.datacenter + " expires at " + when(ends(first), now.wall) +
                           ". Renew it";
        if (expiring.size() > 1)
            text +=
                ". The certificates of " + counted(expiring.size() - 1, "other target") + " expire soon too";
        const Instant urgent = now.at(ends(first)) - certificate_pages_within;
        const bool quiet = now.mono < urgent;
        alarms.push_back(make_alarm(AlarmId::target_certificate, text,
                                    quiet ? started : std::max(started, urgent), "", first->spec.datacenter));
        alarms.back().quiet = quiet;
    }
    return alarms;
}

namespace {

/// A member of Group Replication, and one that replicates from another server, reports a role.
bool has_become_read_only(const MemberState& m) {
    const Facts& facts = *m.health.last.facts;
    const bool is_galera =
        std::holds_alternative<MysqlCheck>(m.spec.check->kind) && facts.synchronous && !facts.role;
    return is_galera && m.health.passed() && facts.read_only == true && m.health.claim.was_primary;
}

} // namespace

std::optional<Alarm> read_only_member_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::vector<std::string> members;
    Instant since = c.now.mono;
    c.each_stateful(e, [&](const MemberState& m) {
        if (!has_become_read_only(m)) return;
        members.push_back(m.spec.target_text());
        since = std::min(since, m.health.claim.unclaimed.value_or(since));
    });
    if (members.empty() || ruling_override(c, e)) return std::nullopt;
    // A fence makes a member read-only on purpose.
    if (s.endpoints[e].succession.superseded || moving_switch(s, c)) return std::nullopt;
    return make_alarm(AlarmId::read_only_member,
                      "the database in " + c.datacenter(e) + " has become read-only on " + listed(members) +
                          ", so writes there fail. Set read_only to OFF, or drain " + c.datacenter(e),
                      since, c.service.title(), c.datacenter(e));
}

} // namespace fairway::policies
