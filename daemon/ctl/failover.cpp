// failover: move an active/passive service to another datacenter, by its runbook where it follows a database.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int run_failover(Context& c) {
    if (const int failed = complete_service(c, "service")) return failed;
    const int result = post_command(c, "failover", {.handled = {"no-wait"}});
    const bool begun = result == ok && !c.flag("dry-run");
    return begun && !c.flag("no-wait") ? follow_switch(c, c.text("service"), c.text("to")) : result;
}

}

Command failover() {
    using enum Argument::Kind;
    return {"failover",
            "Fail an active/passive service over now, and wait for completion.",
            {{positional, "service", "The service. The first label of its name is enough.", true},
             {option, "to", "The target datacenter.", true},
             {flag, "dry-run", "Show the possible data loss and the steps, and change nothing."},
             {flag, "accept-claim",
              "Accept an outdated or unrelated primary in the target datacenter. Data that exists only on "
              "the current primary is lost."},
             {flag, "accept-two-primaries",
              "Accept the risk of split brain. Writes to the old primary are lost unless you merge them "
              "manually."},
             {flag, "accept-unknown",
              "Proceed although a datacenter is unreachable and may have another primary."},
             {flag, "accept-unhealthy",
              "Promote although the application in the target datacenter fails its checks."},
             {flag, "no-wait", "Do not wait for the switch to complete."},
             optional_reason(),
             {flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."}},
            run_failover};
}

} // namespace fairway::ctl
