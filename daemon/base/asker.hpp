// Who asks something of the daemon, and from where: for the journal and the log.
#pragma once

#include "policies/permissions.hpp"

#include <string>

namespace fairway::daemon {

struct Asker {
    std::string who;  ///< the user at the other end of the socket, or whose token it is
    std::string from; ///< "control socket", an address, "SIGHUP"
    policies::Permissions permissions{};
    std::string reason{}; ///< of a command that does not reach the engine
    bool forced = false;  ///< of a reload
};

} // namespace fairway::daemon
