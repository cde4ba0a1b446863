// failback: return an active/passive service to the site it prefers, by its runbook where it follows a
// database.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int run_failback(Context& c) {
    if (const int failed = complete_service(c, "service")) return failed;
    const int result = post_command(c, "failback", {.handled = {"no-wait"}});
    return result == ok && !c.flag("no-wait") ? follow_switch(c, c.text("service"), "") : result;
}

}

Command failback() {
    using enum Argument::Kind;
    return {"failback",
            "Fail an active/passive service back to its preferred datacenter, and wait for completion.",
            {{positional, "service", "The service. The first label of its name is enough.", true},
             {flag, "accept-unhealthy",
              "Promote although an application of the database fails its checks in the target datacenter."},
             {flag, "no-wait", "Do not wait for the switch to complete."},
             optional_reason(),
             {flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."}},
            run_failback};
}

} // namespace fairway::ctl
