// reload: read the configuration again; a bad one changes nothing and every problem is shown.
#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

namespace {

int run_reload(Context& c) {
    if (!c.json) c.terminal.progress("Reloading the configuration. A large one can take up to a minute.");
    return post_command(c, "reload", {.patience = Client::reload});
}

}

Command reload() {
    using enum Argument::Kind;
    return {"reload",
            "Reload the configuration. If it has errors, the running one stays in effect.",
            {{flag, "force",
              "Reload even if that removes more than half of the services or zones, or a name that a team "
              "has stored. Also resolves the alarm "
              "zone_key."},
             {option, "reason", "The reason, which is shown in history."}},
            run_reload};
}

} // namespace fairway::ctl
