#include "policies/switch.hpp"

namespace fairway::policies {

SwitchStep Switch::step() const {
    const auto next = [](const auto& in) {
        if constexpr (requires { in.next; }) return in.next;
        else
            return std::is_same_v<decltype(in), const phase::Fencing&> ? SwitchStep::fence
                                                                       : SwitchStep::unfence;
    };
    return std::visit(next, phase);
}

bool Switch::promotion_begun() const {
    const auto* moved = std::get_if<phase::Moved>(&phase);
    return moved ? moved->by_hook : std::holds_alternative<phase::Promoting>(phase);
}

void Switch::go_to(SwitchStep next, bool has_promoted) {
    if (next >= SwitchStep::await_role) phase = phase::Moved{next, has_promoted};
    else if (next == SwitchStep::unfence) phase = rollback() ? *rollback() : phase::Undoing{};
    else if (has_promoted) phase = phase::Promoting{next};
    else if (!fence.begun()) phase = phase::Unfenced{next};
    else if (next == SwitchStep::fence && !fence.done()) phase = phase::Fencing{};
    else phase = phase::Fenced{next};
}

} // namespace fairway::policies
