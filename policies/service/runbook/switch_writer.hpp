// The changes of a switch, each with its log entry. Only advance.cpp, hook_results.cpp and approval.cpp use
// it.
#pragma once

#include "policies/service/runbook/next_action.hpp"
#include "policies/service/runbook/runbook.hpp"

namespace fairway::policies {

class SwitchWriter {
  public:
    SwitchWriter(Switch& s, const SwitchFacts& facts) : s_(s), facts_(facts) {}

    /// Continues with `step`, and ends a wait.
    void enter(SwitchStep step, std::string why);
    /// Waits for an operator before `step`.
    void wait(SwitchStep step, Wait why);
    /// Keeps only the options that say what is known about other servers.
    void use_up_approval();
    void turn_back(phase::Undoing undoing);
    /// The fence is undone. Until the primary is seen again, its absence must start no failover.
    void await_return(std::string why);
    void request(Hook::Step hook);
    void end(const action::End& how);
    void log(Change change, Severity severity, std::string why);

    RunbookStep& result() { return out_; }

  private:
    Switch& s_;
    const SwitchFacts& facts_;
    RunbookStep out_;
};

} // namespace fairway::policies
