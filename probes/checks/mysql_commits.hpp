// Finds commits that hang in a MySQL or MariaDB server, as they do while its disk is full.
#pragma once

#include "probes/checks/mysql_session.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace fairway::probes {

/// Remembers each server's process list between probes. Belongs to the thread of its Tools.
class HungCommits {
  public:
    /// Sets `cannot_commit` or `commits_untested` in the facts of a writable primary. It reads the process
    /// list at most every 10 s. A query that fails, or outlasts `deadline`, leaves the previous result.
    Task<void> examine(MysqlSession& session, Look at, Instant deadline, Facts& facts);

  private:
    struct Server {
        Instant due{};
        std::set<std::string> committing{}; ///< the ids of the sessions that were in a commit
        std::optional<std::uint64_t> position{};
        bool hangs = false, forbidden = false;

        void note(const MysqlAnswer& processes, std::optional<std::uint64_t> position_now);
    };
    std::map<std::string, Server> servers_; ///< by address and user
};

} // namespace fairway::probes
