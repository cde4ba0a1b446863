#include "policies/incidents/outcome.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/incidents/dead_sites.hpp"
#include "policies/incidents/incidents.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {

namespace {

using AffectedServices = std::span<const ServiceReport* const>;

/// What returns by itself needs nobody.
std::string failback_outcome(const Incident& i) {
    const bool one = i.services.size() == 1;
    const char* how = i.next.empty() ? " will fail back automatically."
                                     : (one ? " has not failed back yet." : " have not failed back yet.");
    return counted(i.services.size(), "service") + how;
}

/// It serves from healthy sites, so only some of its requests can fail.
bool has_only_errors(const ServiceReport& s) {
    const auto is_failing = [](const EndpointReport& e) { return e.fails_clients || (e.in_plan && !e.fit); };
    return s.impact == Impact::failing && s.state == ServiceStatus::serving && !s.has_database &&
           std::ranges::any_of(s.endpoints, &EndpointReport::in_plan) &&
           std::ranges::none_of(s.endpoints, is_failing);
}

std::string fate_of_services(const Incident& i, AffectedServices affected) {
    std::size_t moved = 0, elsewhere = 0, only_here = 0, waiting = 0, down = 0, unknown = 0, kept = 0;
    std::size_t with_errors = 0;
    for (const ServiceReport* s : affected) {
        const auto e = std::ranges::find(s->endpoints, i.datacenter, &EndpointReport::datacenter);
        if (waits_for_approval(*s)) ++waiting;
        else if (has_only_errors(*s)) ++with_errors;
        else if (s->impact != Impact::served) ++(s->impact == Impact::unknown ? unknown : down);
        else if (e == s->endpoints.end() || e->fit) continue;
        else if (e->in_plan) ++kept;
        else if (e->excluded && !e->ordered.empty() && s->has_unlinked_servers) ++only_here;
        else ++(!i.planned && e->left_answer >= i.since - probe_round ? moved : elsewhere);
    }
    std::string text;
    const auto add = [&](std::size_t n, const char* one, const char* many) {
        if (n == 0) return;
        text += text.empty() ? counted(n, "service") : ", " + std::to_string(n);
        text += n == 1 ? one : many;
    };
    add(down, " is down", " are down");
    add(with_errors, " has errors", " have errors");
    add(unknown, " has an unknown state", " have an unknown state");
    add(waiting, " needs approval", " need approval");
    add(kept, " is still served from there", " are still served from there");
    add(moved, " failed over", " failed over");
    add(elsewhere, " is served elsewhere", " are served elsewhere");
    add(only_here, " has left it on this name server. The others may still answer with it",
        " have left it on this name server. The others may still answer with it");
    return text.empty() ? text : text + ".";
}

/// The incident begins when the failure was noticed, and the loss may begin much earlier (L16).
std::string unobserved_loss(const Incident& i, AffectedServices affected) {
    for (const ServiceReport* s : affected)
        if (s->stake && !s->stake->unobserved.empty() && std::ranges::binary_search(i.waiting, s->name))
            return s->stake->unobserved;
    return {};
}

std::string abstention(const Incident& i, AffectedServices affected) {
    for (const ServiceReport* s : affected)
        if (s->state == ServiceStatus::abstains && i.text.find(s->reason) == std::string::npos)
            return s->reason;
    return {};
}

/// One service stands for all of its site, because they share the network.
std::string check_before_failover(const Incident& i, AffectedServices affected) {
    const ServiceReport* first = nullptr;
    for (const ServiceReport* s : affected)
        if (needs_first_check(i, *s) && (!first || waits_for_approval(*s) > waits_for_approval(*first)))
            first = s;
    return first ? first->first_check.text : "";
}

/// What has to be done before an approval is safe (policies/service/runbook/danger.cpp).
void add_first_acts(std::string& text, const Incident& i, AffectedServices affected) {
    std::set<std::string> acts;
    for (const ServiceReport* s : affected)
        if (s->stake && !s->stake->first.empty() && std::ranges::binary_search(i.waiting, s->name))
            acts.insert(s->stake->first);
    constexpr std::size_t most_named = 3;
    std::size_t named = 0;
    for (const std::string& act : acts)
        if (++named <= most_named) add_sentence(text, "first " + act);
    if (named > most_named)
        add_sentence(text, "more databases need this: " + std::to_string(named - most_named));
}

/// The services that are configured to fail over automatically, and could not do so now.
std::string automatic_failover_outcome(const Report& r) {
    std::vector<const ServiceReport*> off;
    for (const ServiceReport& s : r.services)
        if (!s.automatic_off.empty() && !s.leaves_nodes_behind && !s.approval_required && !s.running)
            off.push_back(&s);
    if (off.empty()) return {};
    return "automatic failover is off for " + off.front()->name +
           (off.size() > 1 ? " and " + counted(off.size() - 1, "other service") : "") + ": " +
           off.front()->automatic_off;
}

} // namespace

std::string fate_of(const Incident& i, std::span<const ServiceReport* const> affected) {
    return i.kind == IncidentKind::failback ? failback_outcome(i) : fate_of_services(i, affected);
}

std::string cautions_of(const Incident& i, std::span<const ServiceReport* const> affected,
                        const Report& report) {
    std::string text;
    if (i.kind == IncidentKind::failback) return text;
    std::set<std::string> fences;
    for (const ServiceReport* s : affected)
        if (s->running) fences.insert(fence_text(*s->running));
    for (const std::string& fence : fences) add_sentence(text, fence);
    add_sentence(text, unobserved_loss(i, affected));
    add_sentence(text, abstention(i, affected));
    add_sentence(text, check_before_failover(i, affected));
    add_first_acts(text, i, affected);
    if (i.node_lost) add_sentence(text, automatic_failover_outcome(report));
    return text;
}

} // namespace fairway::policies
