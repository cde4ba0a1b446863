// The runbook: a switch goes one durable step after the other (L15 to L18).
#pragma once

#include "config/model.hpp"
#include "config/time.hpp"
#include "policies/switch.hpp"
#include "policies/transition.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// What the world looks like to a switch, as far as it matters for its next step.
struct RunbookView {
    const Service& service;
    bool cause_holds = true;    ///< the reason, judged now
    bool unsettled = false;     ///< a claim stirs elsewhere, or the target has not answered lately: wait
    std::string danger;         ///< what going on risks, the worst first (L18a)
    std::string flags;          ///< what an approval needs to cover that
    std::string dark;           ///< the sites that cannot be looked at now; empty: all can
    bool target_failed = false; ///< nobody can be moved to the target any more
    bool role_arrived = false;  ///< the target holds the role (or there is none to wait for)
    std::optional<bool> source_claims =
        false; ///< `from` said primary since promoting began (false: nothing is followed); nullopt: not known
    bool source_well = true;          ///< the site that is left serves: there is time to announce it
    bool still_there = false;         ///< the site that is left still holds the primary
    bool role_elsewhere = false;      ///< it turned up at another site: nothing is left to do
    std::optional<std::string> guard; ///< why promoting would put data at risk (L16); empty: it would not
    std::optional<Duration> lag;
    Now now;
    /// The fence is about to be tried once more, and needs its reason as the first try did (L28).
    bool repeats_fence = false;
};

/// What a step of the runbook wants done.
struct RunbookStep {
    std::vector<HookRequest> hooks;
    std::vector<Transition> transitions;
    bool changed = false;        ///< the switch must be written down again
    bool ended = false;          ///< done or obsolete: forget it
    std::optional<WallTime> due; ///< when it has waited long enough
};

/// A person's approval, or a hook, is waited for no longer than this.
inline constexpr Duration approval_lasts = 24h;

/// A switch at its first step. `wait` is why a person has to approve it; empty: it starts.
Switch new_switch(const Service& service, SwitchCause cause, std::string epoch, std::string from,
                  std::string to, std::string reason, std::string wait, Now now);

/// Goes as far as can be gone without waiting. `hook_running`: the step's hook has been asked for.
RunbookStep advance(Switch& s, bool& hook_running, const RunbookView& view);

/// What each step of a switch would be, in words, without beginning it.
std::vector<std::string> steps_ahead(const Switch& s, const Service& service);

/// May it be given up: nothing has been touched yet, or (`forced`) a person has undone what was. Else why
/// not.
std::optional<std::string> past_return(const Switch& s, bool hook_running, bool forced = false);

/// Takes a hook's result, or an operator's approval (`who` answers for it). What follows is advance()'s to
/// say.
RunbookStep hook_ended(Switch& s, bool& hook_running, const HookResult& result, const RunbookView& view);
/// `two_primaries`: the person accepts that the old primary may live on; `unknown`: that a site which cannot
/// be looked at may hold one.
RunbookStep approve(Switch& s, bool& hook_running, const std::string& who, const RunbookView& view,
                    bool two_primaries = false, bool unknown = false);

} // namespace fairway::policies
