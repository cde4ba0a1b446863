// `max_failure_rate` takes out a target that fails too many of its probes, while a better one can replace it
// (L2a).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// After a target and its replacement have both failed that often, the key removes neither for this long.
inline constexpr Duration rate_limit_rests = 10min;

/// The best that one service can offer to the clients of a target. A lower value is better.
struct Replacement {
    enum class Quality : std::uint8_t {
        sound,      ///< It fails under a tenth of the limit.
        usable,     ///< It is healthy, and has not reached the limit.
        struggling, ///< It has reached the limit itself.
        none,
    };
    Quality quality = Quality::none;
    std::vector<MemberSlot> struggling{};
};

/// The quality is `none` if the key does not apply to the service.
Replacement replacement_for(MemberSlot slot, const ServiceState& s, const ServiceContext& c);

enum class RateVerdict : std::uint8_t { unchanged, remove, restore, restore_and_rest };

/// To be asked after each probe. `worst` is the worst quality among the services that use the target.
RateVerdict judge_rate(const MemberState& m, Replacement::Quality worst, Instant now);

/// Whether judge_rate() may change anything, which is rare and cheap to tell.
bool is_rate_in_question(const MemberState& m, Instant now);

} // namespace fairway::policies
