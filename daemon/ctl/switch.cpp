// switch: move an active/passive service as planned, announced by a short TTL and done when no old answer is
// left.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int run_switch(Context& c) {
    if (const int failed = complete_service(c, "service")) return failed;
    const std::string service = c.text("service"), to = c.text("to");
    if (c.flag("abort")) return post_command(c, "/v1/abort", {"service"}, {"force", "while_frozen"});
    if (to.empty()) return complain(c, "Say where to move: --to DATACENTER");
    const int result = post_command(c, "/v1/switch", {"service", "to"}, {"dry_run", "while_frozen"});
    const bool begun = result == ok && !c.flag("dry-run");
    return begun && !c.flag("no-wait") ? follow_switch(c, service, to) : result;
}

}

Command planned_switch() {
    using enum Argument::Kind;
    return {"switch",
            "Move an active/passive service without haste, and wait until no client has an old answer.",
            {{positional, "service", "The service. The first part of its name is enough.", true},
             {option, "to", "Move to this datacenter."},
             {flag, "dry-run", "Show what would be done, and do nothing."},
             {flag, "abort",
              "Give up the switch that is under way, before its promotion. The unfence hook undoes a fence."},
             {flag, "force",
              "With --abort: give it up even after its fence has begun. Undo by hand what its hooks did."},
             {flag, "no-wait", "Do not wait for the end."},
             {flag, "while-frozen", "Do this although changes are frozen. The freeze stays."}},
            run_switch};
}

} // namespace fairway::ctl
