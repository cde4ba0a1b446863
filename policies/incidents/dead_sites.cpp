#include "policies/incidents/dead_sites.hpp"
#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Targets that failed within this time of the last one failed together with it.
constexpr Duration failed_together = std::chrono::minutes(1);

/// What a third party says of a datacenter is no look at it.
bool looks_itself(const MemberReport& m) {
    return !m.datacenter.empty() && !m.cold && m.kind != "push" && m.kind != "prometheus" && m.kind != "exec";
}

/// By service: the cold standby that has been promoted, and whose application has not passed yet.
std::map<std::string_view, std::string_view> starting_sites(const Report& r) {
    std::map<std::string_view, std::string_view> starting;
    for (const ServiceReport& s : r.services)
        for (const EndpointReport& e : s.endpoints)
            if (e.cold && s.followed && s.followed->datacenter == e.datacenter)
                starting[s.name] = e.datacenter;
    return starting;
}

/// By service and datacenter: since when the endpoint has been eligible.
using EligibleSince = std::map<std::pair<std::string_view, std::string_view>, Instant>;

EligibleSince eligible_endpoints(const Report& r) {
    EligibleSince eligible;
    if (std::ranges::none_of(r.members, &MemberReport::recovers)) return eligible;
    for (const ServiceReport& s : r.services)
        for (const EndpointReport& e : s.endpoints)
            if (e.fit && !e.cold && e.ordered.empty()) eligible[{s.name, e.datacenter}] = e.since;
    return eligible;
}

/// The target is back, and its datacenter has served throughout its outage, as in a rolling restart.
bool was_bridged(const MemberReport& m, const EligibleSince& eligible) {
    return m.recovers && !m.services.empty() &&
           std::ranges::all_of(m.services, [&](const std::string& service) {
               const auto found = eligible.find({service, m.datacenter});
               return found != eligible.end() && found->second < m.since;
           });
}

/// Targets of one datacenter that were down.
struct SiteTargets {
    std::vector<Instant> gone, back; ///< since when; `back` answers again, and is not believed yet
    std::vector<const MemberReport*> up;
    bool steady = false;  ///< one works, or at least answers, and has done so for a while
    bool any = false;     ///< one works
    bool refuses = false; ///< a machine there refuses connections
};

/// Once most targets are gone, a slow check that has not been repeated since then proves nothing.
void weigh_passing(SiteTargets& site, Instant now) {
    const bool most = site.gone.size() > std::max<std::size_t>(site.up.size(), 1);
    const Instant first = most ? std::ranges::min(site.gone) : Instant{};
    for (const MemberReport* m : site.up) {
        if (most && m->last->begun < first && now - first >= probe_round) continue;
        site.steady |= now - m->since > failed_together;
        site.any = true;
    }
}

bool has_name_server(const Report& r, std::string_view datacenter) {
    const auto is_there = [&](const ClusterReport::Node& n) { return n.heard && n.datacenter == datacenter; };
    return r.cluster ? std::ranges::any_of(r.cluster->nodes, is_there) : r.node_datacenter == datacenter;
}

} // namespace

bool has_disputed_failure(const MemberReport& m) {
    return m.verdict == Readiness::unready && !m.recovers && !m.dispute->failures.empty();
}

const MemberReport* disputed_target(const Report& r, const std::string& datacenter) {
    const auto found = std::ranges::find_if(r.members, [&](const MemberReport& m) {
        return m.datacenter == datacenter && has_disputed_failure(m) &&
               std::ranges::count(m.votes, Vote::pass) > 0;
    });
    return found == r.members.end() ? nullptr : &*found;
}

std::string dispute_in_words(const MemberReport& m) {
    std::vector<std::string> nodes;
    for (const auto& [node, failure] : m.dispute->failures)
        nodes.push_back(
            failure.reason == Reason::ok ? node : node + " (" + std::string(in_words(failure.reason)) + ")");
    return "fails for " + listed(nodes) + ", and passes for " + listed(m.dispute->passing);
}

bool is_gone(const MemberReport& m) {
    if (has_disputed_failure(m)) {
        const Reason reason = m.dispute->failures.front().is.reason;
        return reason == Reason::refused || is_silence(reason);
    }
    return m.verdict == Readiness::unready && m.last && m.last->outcome == Outcome::fail &&
           (m.last->reason == Reason::refused || is_silence(m.last->reason));
}

std::map<std::string, DeadSite, std::less<>> find_dead_sites(const Report& r) {
    std::map<std::string, DeadSite, std::less<>> found;
    std::map<std::string_view, SiteTargets> sites;
    const auto starting = starting_sites(r);
    const EligibleSince eligible = eligible_endpoints(r);
    for (const MemberReport& m : r.members) {
        const auto starts = [&](const std::string& service) {
            const auto site = starting.find(service);
            return site != starting.end() && site->second == m.datacenter;
        };
        if (m.of_team || (!m.services.empty() && std::ranges::all_of(m.services, starts))) continue;
        if (!looks_itself(m) || !m.last || (m.last->outcome == Outcome::unknown && !m.last->about_us()))
            continue;
        SiteTargets& site = sites[m.datacenter];
        site.refuses |= is_gone(m) && m.last->answered();
        if ((m.fenced && m.stateful) || !m.errors.empty()) site.steady = true;
        else if (is_gone(m)) site.gone.push_back(m.since);
        else if (m.verdict == Readiness::unready && m.last->outcome == Outcome::pass &&
                 !has_disputed_failure(m) && !was_bridged(m, eligible))
            site.back.push_back(m.since);
        else if (m.verdict == Readiness::ready) site.up.push_back(&m);
        else site.steady = true;
    }
    for (auto& [datacenter, site] : sites) {
        weigh_passing(site, r.at.mono);
        std::vector<Instant> all = site.gone;
        all.insert(all.end(), site.back.begin(), site.back.end());
        const bool dead = !site.gone.empty() && !site.any;
        const bool returns = !site.back.empty() && (all.size() > 1 || site.any);
        if (site.steady || (!dead && !returns)) continue;
        const Instant last = std::ranges::max(all);
        const bool played =
            r.drill && r.drill->running && r.drill->datacenter == datacenter && last >= r.drill->begun;
        if (played) continue;
        Instant since = last;
        for (const Instant t : all)
            if (last - t <= failed_together) since = std::min(since, t);
        found.emplace(datacenter, DeadSite{since, !dead, site.refuses || has_name_server(r, datacenter)});
    }
    return found;
}

} // namespace fairway::policies
