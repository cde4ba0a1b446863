// A database that answers, but only about us (L1a): what a person is told of it. Its last role and verdict
// stay.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// One such answer is no news: a full server may have room again at the next look.
inline constexpr Duration unreadable_patience = 4s;

/// A database of the site that answers now, but tells nothing of its role: the one that has done so for
/// longest. Null: none does.
const MemberState* unreadable_member(const ServiceContext& c, EndpointIndex e);

/// Since when; nullopt: none does.
std::optional<Instant> unreadable_since(const ServiceContext& c, EndpointIndex e);

/// For long enough to be more than one refused connection.
bool stays_unreadable(const ServiceContext& c, EndpointIndex e);

/// "it refuses Fairway's account or password".
std::string refusal_cause(const MemberState& m);

/// "it refuses Fairway's account or password (28P01 ...): mend the account of the check db".
std::string refusal_text(const MemberState& m);

/// The cause, what is not known, what does not work meanwhile, and the cure.
OperatorMessage unreadable_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

struct RivalClaim {
    OperatorMessage message;
    Instant since{};
};
/// The followed database cannot be probed at all, and another one claims to be the primary (L13.4). Unset: no
/// operator has to decide that.
std::optional<RivalClaim> rival_of_unprobed(const ServiceState& s, const ServiceContext& c);

/// The followed site's claim tells another history: what it may be, and what to do (L13).
OperatorMessage another_history_text(const ServiceState& s, const ServiceContext& c, const SiteClaim& site);

} // namespace fairway::policies
