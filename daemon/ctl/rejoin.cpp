// rejoin: run the rejoin hook again.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int run_rejoin(Context& c) {
    if (const int failed = complete_service(c, "service")) return failed;
    return post_command(c, "rejoin");
}

} // namespace

Command rejoin() {
    using enum Argument::Kind;
    return {"rejoin",
            "Run a service's rejoin hook again, after it has failed or was lost with its name server.",
            {{positional, "service", "The service. The first label of its name is enough.", true},
             optional_reason(),
             {flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."}},
            run_rejoin};
}

} // namespace fairway::ctl
