#include "policies/service/answer/frozen_addresses.hpp"

#include "config/sentence.hpp"
#include "policies/choose/served.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/overrides/rulings.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

RetiredAddress as_retired(const ServiceState& s, const IpAddress& address, EndpointIndex e) {
    return {s.index, address, e == no_endpoint ? std::nullopt : std::optional(e)};
}

/// Since when the checks of the address with this index fail the application. Unset: they do not.
std::optional<Instant> own_checks_fail_since(const ServiceContext& c, const BoundEndpoint& bound,
                                             std::size_t address) {
    Instant since = Instant::max();
    const auto verdict = [&](CheckIndex check) {
        const auto b = std::ranges::find(bound.application, check, &BoundCheck::check);
        if (b == bound.application.end() || !b->per_address || !b->should_pass ||
            address >= b->members.size())
            return Readiness::undecided;
        const MemberHealth& h = c.members[b->members[address]].health;
        if (h.verdict() != Readiness::unready || h.recovers()) return Readiness::undecided;
        since = std::min(since, h.since());
        return Readiness::unready;
    };
    const bool fails =
        c.service.application && evaluate(*c.service.application, verdict) == Readiness::unready;
    return fails ? std::optional(since) : std::nullopt;
}

std::optional<Instant> frozen_address_fails_since(const ServiceState& s, const ServiceContext& c,
                                                  EndpointIndex e, const IpAddress& address) {
    if (const EndpointIndex owner = owner_of(address, e, c.service); owner != no_endpoint) {
        const std::vector<IpAddress>& all = c.service.endpoints[owner].addresses;
        const auto index = static_cast<std::size_t>(std::ranges::find(all, address) - all.begin());
        return own_checks_fail_since(c, c.bound[owner], index);
    }
    const auto retired = c.binding->retired.find(as_retired(s, address, e));
    return retired == c.binding->retired.end() ? std::nullopt : own_checks_fail_since(c, retired->second, 0);
}

/// The failure is reported for the whole service or endpoint, or is part of a switch.
bool has_wider_alarm(const ServiceState& s, EndpointIndex e) {
    if (s.outage.all_down || s.running.hook_running()) return true;
    if (e == no_endpoint) return false;
    const EndpointState& state = s.endpoints[e];
    return state.cold_start.pending || (state.observed.readiness == Readiness::unready && !state.excluded);
}

std::optional<Alarm> frozen_address_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const Override* freeze = s.frozen ? freezing_override(c) : nullptr;
    if (!freeze || has_wider_alarm(s, e)) return std::nullopt;
    const std::vector<double> share = shares(s.plan);
    std::set<std::string> dead;
    Instant since = Instant::max();
    for (std::size_t i = 0; i < share.size(); ++i) {
        if (s.plan.choices[i].endpoint != e || share[i] <= 0) continue;
        for (const Choice::Variant& answer : variants_of(e, s.plan.choices[i].addresses, c.service))
            for (const IpAddress& a : answer.addresses)
                if (const auto down = frozen_address_fails_since(s, c, e, a)) {
                    dead.insert(a.to_string());
                    since = std::min(since, std::max(*down, s.born));
                }
    }
    if (dead.empty()) return std::nullopt;
    const std::string text = "a freeze keeps unhealthy addresses in the answer: " +
                             listed(std::vector<std::string>(dead.begin(), dead.end()));
    Alarm alarm = make_alarm(AlarmId::dead_address, text, since, c.service.title(),
                             e == no_endpoint ? "" : c.datacenter(e));
    alarm.severity = Severity::critical;
    alarm.harms_clients = true;
    return alarm;
}

} // namespace

std::set<RetiredAddress> retired_addresses(const Model& model, std::span<const ServiceState> services) {
    std::set<RetiredAddress> all;
    for (const ServiceState& s : services) {
        if (!s.frozen) continue;
        const Service& service = model.services[s.index];
        for (const Choice& k : s.frozen->choices)
            for (const IpAddress& a : k.addresses)
                if (owner_of(a, k.endpoint, service) == no_endpoint &&
                    std::ranges::count(service.on_all_down.addresses, a) == 0)
                    all.insert(as_retired(s, a, k.endpoint));
    }
    return all;
}

void add_frozen_address_alarms(std::vector<Alarm>& alarms, const ServiceState& s, const ServiceContext& c) {
    const auto add = [&](EndpointIndex e) {
        std::optional<Alarm> alarm = frozen_address_alarm(s, c, e);
        if (!alarm) return;
        std::erase_if(alarms, [&](const Alarm& a) {
            return a.id == alarm->id && a.service == alarm->service && a.datacenter == alarm->datacenter;
        });
        alarms.push_back(std::move(*alarm));
    };
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) add(e);
    add(no_endpoint);
}

} // namespace fairway::policies
