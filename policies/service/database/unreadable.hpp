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

} // namespace fairway::policies
