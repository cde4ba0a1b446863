// failover: move an active/passive service to another datacenter, by its runbook where it follows a database.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int run_failover(Context& c) {
    if (const int failed = complete_service(c, "service")) return failed;
    const int result = post_command(c, "/v1/failover", {"service", "to"},
                                    {"accept_claim", "accept_two_primaries", "accept_unknown", "while_frozen"});
    return result == ok && !c.flag("no-wait") ? follow_switch(c, c.text("service"), c.text("to")) : result;
}

}

Command failover() {
    using enum Argument::Kind;
    return {
        "failover",
        "Move an active/passive service now, and wait until it has moved.",
        {{positional, "service", "The service. The first part of its name is enough.", true},
         {option, "to", "Move to this datacenter.", true},
         {flag, "accept-claim",
          "Accept that the database there is older or another one. What only the present one has is lost."},
         {flag, "accept-two-primaries",
          "Accept that two databases may take writes. What is written to the old one is lost or merged by "
          "hand."},
         {flag, "accept-unknown", "Go on although a site cannot be looked at. Another primary may be there."},
         {flag, "no-wait", "Do not wait for the end."},
         {flag, "while-frozen", "Do this although changes are frozen. The freeze stays."}},
        run_failover};
}

} // namespace fairway::ctl
