// What a move of a database means for its *followers*: its other services with `follow: primary` (L15a).
#pragma once

#include "policies/service/database/shared_database.hpp"

namespace fairway::policies {

/// A service that does not follow the primary itself has none.
std::vector<ServiceIndex> followers_of(const ServiceState& s, const ServiceContext& c);

/// The current switch of any node that moves this service, by its database or by its group, or null.
const Switch* moving_switch(const ServiceState& s, const ServiceContext& c);

/// How long answers may be cached that were given before a switchover lowered the TTLs.
Duration announcement_lasts(const ServiceState& s, const ServiceContext& c);

/// The datacenter that Fairway has promoted, if another service already follows it in place of the one that
/// this service follows. The switch may end before this service has probed the new primary.
std::optional<EndpointIndex> promoted_for_another(const ServiceState& s, const ServiceContext& c);

/// A follower that works now, and could not be served from the target of a move.
struct Stranded {
    /// The order is from the gravest.
    enum class Cause : std::uint8_t { excluded, unhealthy, unreadable, undecided };
    Cause cause{};
    std::string text;

    bool is_waived(Accepted by) const {
        return cause != Cause::excluded && (by.unhealthy || (cause == Cause::unreadable && by.unknown));
    }
};

/// Returns the gravest case. After the loss of the primary there is none, because no service works then.
std::optional<Stranded> stranded_follower(const ServiceState& s, const ServiceContext& c,
                                          const std::string& to);

/// Names the followers that move with the service, and those that have no endpoint in `to`.
std::string followers_text(const ServiceState& s, const ServiceContext& c, const std::string& to);

/// A follower whose frozen answer is the followed datacenter, while that datacenter responds. The database
/// then moves only with --while-frozen. Returns null if there is none.
const ServiceState* frozen_follower(const ServiceState& s, const ServiceContext& c);

/// The switch of this service that needs no approval, and that a freeze holds. Returns null if there is none.
const Switch* held_switch(const ServiceState& s, const ServiceContext& c);

/// Whether a switch of this node lets the frozen service follow its database.
bool switch_passes_freeze(const ServiceState& s, const ServiceContext& c);

/// Whether a follower that this switch lets pass its freeze does not answer the target yet. It is frozen
/// again as soon as the switch ends.
bool awaits_frozen_follower(const Switch& w, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
