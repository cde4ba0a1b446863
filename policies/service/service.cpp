#include "policies/service/service.hpp"

#include "policies/service/when.hpp"

namespace fairway::policies {

Transition& add_transition(std::vector<Transition>& to, const ServiceContext& c, Change change,
                           Severity severity, std::string reason) {
    to.reserve(4); // those of a failover
    to.push_back({.change = change,
                  .severity = severity,
                  .service = c.service.title(),
                  .reason = std::move(reason),
                  .decided = c.now.mono});
    return to.back();
}

Transition& Turn::say(Change change, Severity severity, std::string reason) {
    return add_transition(out.transitions, c, change, severity, std::move(reason));
}

void Turn::because(EndpointIndex e, std::string reason) {
    why = std::move(reason);
    causes.push_back({e, why, {}, {}});
}

void Turn::due(Instant when) {
    if (when > c.now.mono) s.due = std::min(s.due.value_or(Instant::max()), when);
}

ServiceContext context_of(const ServiceContext& c, ServiceIndex other) {
    return {.model = c.model,
            .service = c.model.services[other],
            .bound = c.binding->services[other],
            .members = c.members,
            .overrides = c.overrides,
            .doubt = c.doubt,
            .now = c.now,
            .drill = c.drill,
            .all = c.all,
            .binding = c.binding,
            .forgetful = c.forgetful,
            .votes = c.votes,
            .users = c.users,
            .tracks = c.tracks,
            .databases = c.databases,
            .operations = c.operations,
            .peer_claims = c.peer_claims};
}

std::optional<EndpointIndex> seat(const ServiceState& s, const ServiceContext& c) {
    if (c.service.follows_primary()) return s.followed ? std::optional(s.followed->endpoint) : std::nullopt;
    return s.latch.active;
}

} // namespace fairway::policies
