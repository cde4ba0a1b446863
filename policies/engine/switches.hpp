// Applies commands and the results of hooks to this node's switches (L17). Their state is in the services.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

class Switches : public Part {
  public:
    // hook_results.cpp
    void note_promotion(ServiceIndex index, const std::string& datacenter, bool begun, Now now);
    void take_hook_result(const HookResult& result, Effects& out, Now now);

    // switch.cpp
    void end_damping(ServiceIndex index, EndpointIndex e, Effects& out, Now now);
    CommandResult run(const Failover& f, const std::string& who, Effects& out, Now now);
    void follow_accepted(ServiceState& s, Followed claim, Now now);
    CommandResult run(const Failback& f, const std::string& who, Effects& out, Now now);
    CommandResult run(const Approve& a, const std::string& who, Effects& out, Now now);
    CommandResult run(const Move& m, const std::string& who, Effects& out, Now now);
    CommandResult run(const Preflight& p, const std::string&, Effects&, Now now);
    CommandResult run(const RetryRejoin& r, const std::string&, Effects& out, Now now);
    CommandResult run(const Abort& a, const std::string& who, Effects& out, Now now);

  private:
    // hook_results.cpp
    void settle_rejoin(const ServiceState& s, Effects& out, Now now);

    // switch.cpp
    Switch drafted(ServiceIndex index, SwitchCause cause, EndpointIndex to, const std::string& who, Now now);
    CommandResult request_switch(ServiceIndex index, SwitchCause cause, EndpointIndex to, Accepted accepted,
                                 const std::string& who, Effects& out, Now now);
    /// The hook has promoted a database that rejects the probe, so it counts as the primary.
    void believe_promotion(ServiceIndex index, const std::string& datacenter, Effects& out, Now now);
    void accept_claim(ServiceIndex index, EndpointIndex to, const std::string& who, Effects& out, Now now);
};

CommandResult refused(std::string why);
Stake stake_of(const ServiceState& s, const ServiceContext& c, const Switch& w); ///< that waits for approval

} // namespace fairway::policies
