#include "policies/service/database/offered_commands.hpp"

#include "policies/service/database/claims.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Whether the command begins or approves a switch.
bool moves_primary(const Order& order) {
    if (const auto* failover = std::get_if<Failover>(&order)) return !failover->accept_claim;
    return std::holds_alternative<Move>(order) || std::holds_alternative<Failback>(order) ||
           std::holds_alternative<Approve>(order);
}

/// A freeze, a drill beside it and a preflight change no answer that is held.
bool leaves_answers_alone(const Order& order) {
    const auto of_kind = [](const auto& what) {
        if constexpr (requires { what.kind; })
            return what.kind == Override::Kind::freeze || what.kind == Override::Kind::drill;
        else return false;
    };
    return std::visit(of_kind, order) || std::holds_alternative<Preflight>(order);
}

} // namespace

std::string freeze_refusal(const Order& order, const ServiceState& s, const ServiceContext& c) {
    if (leaves_answers_alone(order)) return {};
    if (const Override* f = s.frozen ? freezing_override(c) : nullptr)
        return deed(*f, c.service.title(), c.now.wall) + " To do this anyway, add --while-frozen.";
    const bool has_begun = s.running && (s.running->fence.begun() || s.running->promotion_begun());
    const ServiceState* other = moves_primary(order) && !has_begun ? frozen_follower(s, c) : nullptr;
    if (!other) return {};
    return c.model.services[other->index].title() +
           " uses the same database, and is frozen. To move it too, add --while-frozen.";
}

std::string command_text(Order order, const ServiceState& s, const ServiceContext& c) {
    const bool meets_freeze = !freeze_refusal(order, s, c).empty();
    return to_string(Command{.what = std::move(order), .while_frozen = meets_freeze});
}

Offer end_abstention_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                           EndpointIndex e) {
    if (!claims_of(s, c)[e].fresh)
        condition += ", start the primary in " + c.datacenter(e) + ", and then run";
    return accept_claim_offer(std::move(condition), s, c, e);
}

Offer accept_claim_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                         EndpointIndex e) {
    return {std::move(condition), command_text(Failover{c.service.title(), c.datacenter(e), true}, s, c),
            true};
}

} // namespace fairway::policies
