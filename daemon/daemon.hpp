// The daemon: everything wired together, from sockets to the clean stop. The thread that runs it is the
// control thread.
#pragma once

#include "daemon/hooks/helper.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/store/storage.hpp"
#include "daemon/upgrade/inherited.hpp"
#include "daemon/upgrade/successor.hpp"

#include <memory>

namespace fairway::daemon {

class Daemon {
  public:
    /// Binds and opens everything and starts all threads; throws std::runtime_error with what is in the way.
    Daemon(Loaded loaded, Helper helper, OpenedState state, Inherited given, Program program);
    ~Daemon();
    void run(bool reload_on_change); ///< until SIGTERM or SIGINT, or until another process has taken over

  private:
    struct State;
    std::unique_ptr<State> state_;
};

} // namespace fairway::daemon
