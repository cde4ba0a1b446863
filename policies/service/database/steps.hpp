// The order of a switch's steps, and the hook of each (L16 to L18).
#pragma once

#include "config/model.hpp"
#include "policies/switch.hpp"
#include "policies/timeouts.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// A switch at its first step. `wait` is why a person has to approve it; empty: it starts.
Switch new_switch(const Service& service, SwitchCause cause, std::string epoch, std::string from,
                  std::string to, std::string reason, std::string wait, Now now);

/// Makes a new switch one that may lose no write.
void plan_switch(Switch& s, const Service& service, bool by_positions);

SwitchStep step_after(const Switch& s, SwitchStep step, const Service& service);

/// Unset: the step is Fairway's own.
std::optional<Hook::Step> hook_step(SwitchStep step);

/// The failback hook takes the place of prepare, fence and promote.
bool is_direct(const Switch& s, const Service& service);

bool requires_fence(const Service& service);

/// Will a fence run before the promotion?
bool fence_ahead(const Switch& s, const Service& service);

/// The fence has begun, no promotion has, and a hook can undo the fence.
bool can_roll_back(const Switch& s, const Service& service);

/// What each step of a switch would be, in words, without beginning it.
std::vector<std::string> steps_ahead(const Switch& s, const Service& service);

/// May it be given up: nothing has been touched yet, or (`forced`) a person has undone what was. Else why
/// not.
std::optional<std::string> past_return(const Switch& s, bool hook_running, bool forced = false);

} // namespace fairway::policies
