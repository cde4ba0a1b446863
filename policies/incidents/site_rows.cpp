#include "policies/incidents/site_rows.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/incidents/dead_sites.hpp"
#include "policies/incidents/switch_notes.hpp"
#include "policies/service/overrides/overrides.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace fairway::policies {

namespace {

/// These keep the rows short enough for a chat message to include the commands below them.
constexpr std::size_t most_rows = 10, most_checks = 8, most_targets = 2, most_overrides = 2;

std::string failure_in_words(const MemberReport& m) {
    if (has_disputed_failure(m)) return dispute_in_words(m);
    if (!m.errors.empty()) return "keeps failing";
    if (m.recovers || (m.verdict == Readiness::unready && m.last && m.last->outcome == Outcome::pass))
        return "recovering";
    if (m.fenced && m.stateful) return "stopped by the fence";
    if (m.verdict != Readiness::unready || !m.last) return m.unmet;
    return std::string(in_words(m.last->reason));
}

/// "web fails on 10.1.0.1:80 and 10.1.0.2:80 (connection refused)", for each check and cause.
std::vector<std::string> failing_checks(const std::set<const MemberReport*>& members) {
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> targets;
    std::set<std::pair<std::string_view, std::string_view>> seen; // Services may share a target.
    for (const MemberReport* m : members)
        if (seen.emplace(m->check, m->target).second)
            targets[{m->check, failure_in_words(*m)}].push_back(m->target);
    std::vector<std::string> clauses;
    for (const auto& [check, names] : targets)
        if (clauses.size() < most_checks)
            clauses.push_back(check.first + " on " + some_names(names, most_targets) + ": " + check.second);
    if (targets.size() > most_checks)
        clauses.push_back(counted(targets.size() - most_checks, "more check") + " failing");
    return clauses;
}

std::string role_in_words(const ServiceReport& s, const EndpointReport& e, Figures figures) {
    if (e.second_primary) return "second primary";
    if (e.replaced) return "old primary";
    if (s.followed && s.followed->datacenter == e.datacenter)
        return e.role == Role::standby                       ? "was the primary, and is a standby now"
               : e.stateful == Readiness::unready || !e.role ? "last known primary"
                                                             : "primary";
    if (e.role == Role::primary) return e.stateful == Readiness::unready ? "" : "primary";
    if (!e.role && !e.cold) return {};
    const bool has_lag = e.lag && figures == Figures::shown && e.stateful != Readiness::undecided;
    return (e.cold ? "cold standby" : "standby") + (has_lag ? ", lag " + brief(*e.lag) : "");
}

bool is_decisive(const ServiceReport& s, const EndpointReport& e) {
    return (s.followed && s.followed->datacenter == e.datacenter) || e.replaced || e.second_primary ||
           (s.running && s.running->to == e.datacenter) ||
           (s.coming_failover && s.coming_failover->to == e.datacenter);
}

} // namespace

struct SiteRows::Site {
    std::set<const MemberReport*> failing;
    std::set<std::string_view> overrides;
    const ServiceReport* service = nullptr; ///< the most urgent one with a role there
    std::string role;
    bool decides = false; ///< it has a primary, or is the target of a failover
};

SiteRows::SiteRows(const Report& report, Figures figures) : report_(report), figures_(figures) {
    for (const MemberReport& m : report.members)
        if (!m.cold && (m.verdict == Readiness::unready || m.requirements == Readiness::unready))
            for (const std::string& service : m.services) failing_[service].push_back(&m);
}

bool SiteRows::explains(const std::string& service, const std::string& datacenter) const {
    const auto found = failing_.find(service);
    return found != failing_.end() &&
           std::ranges::count(found->second, datacenter, &MemberReport::datacenter) > 0;
}

std::string SiteRows::row(const std::string& datacenter, const Site& site, bool several_databases) const {
    std::vector<std::string> clauses;
    if (site.service)
        clauses.push_back(site.role + (several_databases ? " (" + site.service->name + ")" : ""));
    std::ranges::move(failing_checks(site.failing), std::back_inserter(clauses));
    if (site.failing.empty()) clauses.emplace_back("no check fails");
    for (const ClusterReport::Node& n :
         report_.cluster ? std::span(report_.cluster->nodes) : std::span<const ClusterReport::Node>())
        if (n.datacenter == datacenter && !n.heard)
            clauses.push_back("name server " + n.name + " is unreachable");
    std::string text = datacenter + ":";
    for (const std::string& clause : clauses) text += " " + clause + ";";
    text.back() = '.';
    std::size_t shown = 0;
    for (const Override& o : report_.overrides)
        if (site.overrides.contains(o.id) && ++shown <= most_overrides)
            text += " " + deed(o, o.scope.to_string(), report_.at.wall);
    return text + "\n";
}

std::string SiteRows::of(std::span<const ServiceReport* const> services) const {
    std::map<std::string, Site> sites;
    std::set<std::string_view> databases;
    for (const ServiceReport* s : services) {
        if (const auto found = failing_.find(s->name); found != failing_.end())
            for (const MemberReport* m : found->second)
                if (!m->datacenter.empty()) sites[m->datacenter].failing.insert(m);
        if (s->has_database)
            databases.insert(s->followed && !s->followed->system.empty() ? s->followed->system : s->name);
        for (const EndpointReport& e : s->endpoints) {
            if (!e.ordered.empty()) sites[e.datacenter].overrides.insert(e.ordered);
            if (is_decisive(*s, e)) sites[e.datacenter].decides = true;
            std::string role = role_in_words(*s, e, figures_);
            if (role.empty() || sites[e.datacenter].service) continue;
            sites[e.datacenter].service = s;
            sites[e.datacenter].role = std::move(role);
        }
    }
    std::vector<const decltype(sites)::value_type*> ordered;
    ordered.reserve(sites.size());
    for (const auto& site : sites) ordered.push_back(&site);
    std::ranges::stable_partition(ordered, [](const auto* site) { return !site->second.failing.empty(); });
    if (ordered.size() > most_rows)
        std::ranges::stable_partition(ordered, [](const auto* site) { return site->second.decides; });
    std::string text;
    const std::size_t shown = ordered.size() > most_rows ? most_rows - 1 : ordered.size();
    for (const auto* site : std::span(ordered).first(shown))
        text += row(site->first, site->second, databases.size() > 1);
    if (shown < ordered.size()) text += "And " + std::to_string(ordered.size() - shown) + " more sites.\n";
    return text;
}

} // namespace fairway::policies
