// The write test of the postgres check. A full data disk shows in nothing that a session can read.
#pragma once

#include "probes/glue/pq.hpp"

#include <map>
#include <string>

namespace fairway::probes {

class WriteTests {
  public:
    struct Result {
        std::string failure{};  ///< the server cannot write
        std::string refusal{};  ///< the test keeps failing for another cause, such as a missing privilege
        bool forbidden = false; ///< that cause is a missing privilege, or a server without temporary tables
    };

    /// Tests the primary, unless that was done in the last 30 s, and returns the latest result. The first
    /// inconclusive test changes nothing.
    Task<Result> of(Loop& loop, PgQuestion session, Instant deadline);

  private:
    struct Test {
        Instant due{};
        Result result;
        bool inconclusive = false; ///< the latest one neither wrote, nor showed that nobody can

        void note(const std::optional<PgAnswer>& answer); ///< nullopt: it timed out
    };
    std::map<std::string, Test> tests_; ///< by server, database and user
};

} // namespace fairway::probes
