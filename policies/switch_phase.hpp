// The phases of a switch (L17). A fact that exists in only one phase lives in that phase.
//
//     Unfenced -> Fencing -> Fenced -> Promoting -> Moved
//                    |         |  ^        |
//                    v         v  +--------+  `promote` has refused
//                      Undoing
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace fairway::policies {

/// In the order in which they are taken. A switch that waits keeps the step that it takes next.
enum class SwitchStep : std::uint8_t {
    preflight,
    announce, ///< planned: the TTL is down, answers with the long one are waited out
    prepare,
    catch_up, ///< planned: the standby has to reach a position that the primary reports now
    fence,
    promote,
    failback,
    unfence, ///< the switch is rolled back
    await_role,
    after_failover,
    old_answers, ///< planned: it has moved, answers that name the old site are waited out
    done,
    obsolete
};
std::string_view to_string(SwitchStep s);

namespace phase {

/// No hook has touched a database, so the switch may end at any time.
struct Unfenced {
    SwitchStep next = SwitchStep::prepare;
};

/// The fence runs, was interrupted, or has failed.
struct Fencing {
    bool stopped_primary = false; ///< It has just failed after stopping the primary, and has not paged yet.
};

/// The fence has succeeded, or the switch continues without it. A new target is prepared and fenced for
/// again.
struct Fenced {
    SwitchStep next = SwitchStep::promote;
};

/// The switch turns back.
struct Undoing {
    std::string why;
    bool done = false;             ///< The fence is undone, and the old primary is awaited.
    bool target_unhealthy = false; ///< The application in the target is the reason.
};

/// `promote` or `failback` has begun and has not refused, so the target may become the primary at any time.
struct Promoting {
    SwitchStep next = SwitchStep::promote;
};

/// The target is the primary, or is awaited as that.
struct Moved {
    SwitchStep next = SwitchStep::await_role;
    bool by_hook = false; ///< false: it was promoted by other means
};

} // namespace phase

using SwitchPhase = std::variant<phase::Unfenced, phase::Fencing, phase::Fenced, phase::Undoing,
                                 phase::Promoting, phase::Moved>;

} // namespace fairway::policies
