// upgrade: the program at the daemon's path takes its place, sockets and all, and no query is lost.
#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

namespace {

/// The daemon gives the new process 79 s, and first the reload under way a minute.
constexpr Client::Patience patience{160};

int run_upgrade(Context& c) {
    if (!c.json)
        c.terminal.progress("Starting the new process. The old one serves queries until the handover.");
    return post_command(c, "upgrade", {.patience = patience});
}

}

Command upgrade() {
    return {"upgrade",
            "Replace the running daemon with the installed version, without losing a query.",
            {optional_reason()},
            run_upgrade};
}

} // namespace fairway::ctl
