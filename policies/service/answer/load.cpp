#include "policies/service/answer/load.hpp"

#include "config/sentence.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/candidates.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <set>

namespace fairway::policies {

namespace {

/// A load is believed for two intervals and a timeout, as a claim to be primary is (L13).
bool fresh(const MemberState& m, Instant now) {
    const CheckTiming& t = m.spec.check->timing;
    return m.load && now - m.load_at <= believed_for(t);
}

/// 950, 0.5, 12000000: as few digits as tell it.
std::string plain(double d) {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), d == std::floor(d) && d < 1e15 ? "%.0f" : "%.3g", d);
    return text.data();
}

void tell_limit(Turn& t, EndpointIndex e, double before, const LoadedSite& site) {
    const double limit = t.s.shedding.limits[e];
    std::string why = t.datacenter(e) + " is at " + percent(site.use.value_or(0)) + " of its capacity";
    if (limit == 1) why += ", and gets its full share of the answers again";
    else
        why += (limit < before ? ", which is more than " : ", which is less than ") +
               percent(*t.c.service.load->shed_above) + ". It gets at most " + percent(limit) +
               " of the answers, and the other sites get the rest";
    t.because(e, std::move(why));
    auto& said = t.say(Change::load_shed, limit < before ? Severity::warning : Severity::info, t.why);
    said.datacenter = t.datacenter(e);
    said.from = percent(before);
    said.to = percent(limit);
}

/// The sites that would get nothing of what `from` sheds, even if its receivers shed in turn: an idle backup,
/// a canary, a site of another branch. The policy itself is asked. Each round costs a selection, so the
/// search returns none as soon as a receiver has ample room.
std::vector<EndpointIndex> closed_sites(const ServiceState& s, const ServiceContext& c,
                                        std::span<const LoadedSite> sites, EndpointIndex from) {
    constexpr double tiny_limit = 0.001, rounding = 1e-7, ample = 0.9;
    std::vector<Candidate> list = candidates(s, c);
    if (!list[from].fit) return {};
    std::vector<EndpointIndex> closed;
    for (EndpointIndex e = 0; e < list.size(); ++e)
        if (e != from) closed.push_back(e);
    list[from].limit = 1;
    const auto before = endpoint_shares({c.model, c.service, list, c.plans}, s.latch.active);
    list[from].limit = tiny_limit;
    while (!closed.empty()) {
        const auto after = endpoint_shares({c.model, c.service, list, c.plans}, s.latch.active);
        const auto receives = [&](EndpointIndex e) { return after[e] > before[e] + rounding; };
        for (const EndpointIndex e : closed) {
            if (!receives(e)) continue;
            const bool has_room = sites[e].use && *sites[e].use < ample * *c.service.load->shed_above;
            if (has_room && sites[e].fit && list[e].limit == 1) return {};
            list[e].limit = tiny_limit;
        }
        if (std::erase_if(closed, receives) == 0) break;
    }
    return closed;
}

} // namespace

std::optional<double> capacity_of(const ServiceContext& c, EndpointIndex e) {
    const Endpoint& endpoint = c.service.endpoints[e];
    const auto given =
        endpoint.capacity ? endpoint.capacity : c.model.datacenters[endpoint.datacenter].capacity;
    return given && *given > 0 ? given : std::nullopt;
}

std::optional<SiteLoad> load_of(const ServiceContext& c, EndpointIndex e) {
    const auto& members = c.bound[e].load;
    if (members.empty()) return std::nullopt;
    double sum = 0;
    for (MemberSlot slot : members) {
        if (!fresh(c.members[slot], c.now.mono)) return std::nullopt;
        sum += *c.members[slot].load;
    }
    SiteLoad known{.load = sum, .capacity = capacity_of(c, e)};
    const bool parts = std::holds_alternative<AgentCheck>(c.model.checks[c.service.load->from]->kind);
    if (parts) known.capacity.reset();
    if (!known.capacity) known.load /= static_cast<double>(members.size()); // the mean of parts
    return known;
}

std::vector<LoadedSite> loaded_sites(const ServiceState& s, const ServiceContext& c) {
    std::vector<LoadedSite> sites(s.endpoints.size());
    const auto most = most_shares(s.plan, sites.size());
    for (EndpointIndex e = 0; e < sites.size(); ++e) {
        sites[e] = {.fit = s.endpoints[e].fit || s.endpoints[e].delays.last_resort, .share = most[e]};
        if (auto known = load_of(c, e)) sites[e].use = known->use();
    }
    const auto mark = c.service.load->shed_above;
    for (EndpointIndex e = 0; mark && s.start.served() && e < sites.size(); ++e) {
        const bool limited = e < s.shedding.limits.size() && s.shedding.limits[e] < 1;
        // A site with hardly any answers has nothing to shed.
        if (sites[e].share > 0.01 && (limited || sites[e].use > mark))
            sites[e].closed = closed_sites(s, c, sites, e);
    }
    return sites;
}

std::string load_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::string text = c.datacenter(e);
    const auto known = load_of(c, e);
    if (!known) text += " reports no load";
    else if (known->capacity)
        text += " is at " + percent(known->use()) + " of its capacity (" + plain(known->load) + " of " +
                plain(*known->capacity) + ")";
    else text += " is at " + percent(known->use()) + " of its capacity";
    const double limit = e < s.shedding.limits.size() ? s.shedding.limits[e] : 1;
    if (limit < 1) text += ". It gets at most " + percent(limit) + " of the answers";
    bool confines = false;
    each_strict_branch(c.service.policy, [&](const Branch& b) { confines |= includes(b.policy, e); });
    if (limit < 1 && confines) text += ", except that clients of a strict branch stay within it";
    return text;
}

std::optional<Instant> load_unknown_since(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!c.service.load || c.bound[e].load.empty() || load_of(c, e)) return std::nullopt;
    Instant since = s.born;
    bool just_begun = false;
    for (MemberSlot slot : c.bound[e].load) {
        const CheckTiming& t = c.members[slot].spec.check->timing;
        since = std::max(since, c.members[slot].load_at);
        just_begun |= c.now.mono - s.born < believed_for(t);
    }
    return just_begun ? std::nullopt : std::optional(since);
}

std::vector<DatacenterReport> datacenter_loads(const Model& model, std::span<const ServiceContext> services,
                                               std::span<const ServiceReport> reports) {
    std::vector<DatacenterReport> all;
    for (const Datacenter& d : model.datacenters) all.push_back({.name = d.name, .capacity = d.capacity});
    std::set<MemberSlot> counted;
    for (std::size_t i = 0; i < services.size(); ++i) {
        const ServiceContext& c = services[i];
        for (EndpointIndex e = 0; e < c.bound.size(); ++e) {
            DatacenterReport& dc = all[c.service.endpoints[e].datacenter];
            const double share = reports[i].endpoints[e].share;
            dc.services += share;
            dc.answers += share > 0;
            const auto known = load_of(c, e);
            if (!known) continue;
            if (known->capacity && dc.capacity) {
                for (MemberSlot slot : c.bound[e].load)
                    if (counted.insert(slot).second) dc.load = dc.load.value_or(0) + *c.members[slot].load;
                dc.use = *dc.capacity > 0 ? std::optional(*dc.load / *dc.capacity) : std::nullopt;
            } else dc.use = std::max(dc.use.value_or(0), known->use());
        }
    }
    return all;
}

std::vector<LoadReport> load_reports(const Model& model, std::span<const ServiceContext> services) {
    std::map<MemberSlot, LoadReport> known;
    for (std::size_t i = 0; i < services.size(); ++i) {
        const ServiceContext& c = services[i];
        for (EndpointIndex e = 0; e < c.bound.size(); ++e) {
            const Datacenter& dc = model.datacenters[c.service.endpoints[e].datacenter];
            if (!c.service.load || !dc.capacity || !capacity_of(c, e)) continue;
            if (std::holds_alternative<AgentCheck>(c.model.checks[c.service.load->from]->kind)) continue;
            for (MemberSlot slot : c.bound[e].load) {
                if (!c.members[slot].load) continue;
                LoadReport& r = known[slot];
                r.datacenter = dc.name;
                r.load = *c.members[slot].load;
                if (r.services.empty() || r.services.back() != i) r.services.push_back(i);
            }
        }
    }
    std::vector<LoadReport> all;
    for (auto& [slot, r] : known) {
        const auto here = [&](auto& other) { return other.second.datacenter == r.datacenter; };
        const auto* target = std::get_if<std::string>(&services.front().members[slot].spec.target);
        const bool of_site = target && *target == r.datacenter && std::ranges::count_if(known, here) == 1;
        for (std::size_t i = 0; of_site && i < services.size(); ++i)
            if (std::ranges::find(r.services, i) == r.services.end()) r.services.push_back(i);
        all.push_back(r);
    }
    return all;
}

// Delays and brakes are not waited for, and nobody is left without an answer: limits are shares of what there
// is.
void shed_load(Turn& t) {
    if (!t.c.service.load || !t.s.start.served() || t.s.outage.all_down || t.s.running || t.c.doubt) return;
    const auto sites = loaded_sites(t.s, t.c);
    const auto before = t.s.shedding.limits;
    const ShedStep step = shed(t.s.shedding, sites, *t.c.service.load, t.c.now.mono);
    for (EndpointIndex e : step.moved) tell_limit(t, e, e < before.size() ? before[e] : 1, sites[e]);
    if (step.due) t.due(*step.due);
}

} // namespace fairway::policies
