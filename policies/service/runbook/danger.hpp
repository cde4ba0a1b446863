// What an operator is told before a switch goes on (L18a): the gate's blockers in words, the worst first,
// then the next right act and the command.
#pragma once

#include "config/message.hpp"
#include "policies/command.hpp"
#include "policies/service/database/data_loss.hpp"
#include "policies/service/runbook/blocker.hpp"
#include "policies/switch.hpp"

namespace fairway::policies {

struct Danger {
    Blockers blockers;
    DataLoss loss{};
    std::string lag{};        ///< what would be lost although no blocker says so; empty: nothing worth a word
    std::string read_only{};  ///< why clients could not write after the switch; empty: they could
    bool fence_again = false; ///< a required fence has failed, and an approval runs it again
    bool frozen = false;      ///< a freeze holds the service
    std::string restart{};    ///< how to start the primary that the switch has stopped
    std::string unfence{};    ///< the command that runs `unfence` for that; empty: there is no such hook
    std::string first_check{}; ///< what an operator has to find out before an approval

    std::vector<std::string> two_primaries() const; ///< why promoting would make two
    std::vector<std::string> data() const;          ///< what would be lost, or is not known about it
    std::vector<std::string> unknown() const;       ///< what else is not known, or fails in the target

    /// All of it in this order, joined; empty where there is nothing to fear.
    std::string text() const;
    /// The next right act: "stop the database in east"; empty: there is none.
    std::string act() const;
    bool needs(Blocker::Flag flag) const;
    bool bars_approval() const; ///< the target is down or excluded
    /// The approval with the options that cover all of this.
    Command approval(const std::string& switch_id) const;
};

/// The commands that let a waiting switch go on. There are two after a failed fence.
std::vector<Offer> ways_on(const Switch& s, const Danger& danger);
/// The same in sentences.
std::string to_go_on(const Switch& s, const Danger& danger);

/// The reason for waiting. A lag in it is the current one, not the one with which the wait began.
std::string current_wait_text(const Switch& s, const Danger& danger);

/// Why a waiting switch waits, with its danger in front and the command that goes on at the end.
OperatorMessage waiting_text(const Switch& s, const Danger& danger);

} // namespace fairway::policies
