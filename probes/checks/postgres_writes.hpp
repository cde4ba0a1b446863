// The write test of the postgres check. A full data disk shows in nothing that a session can read.
#pragma once

#include "probes/glue/pq.hpp"

#include <map>
#include <string>

namespace fairway::probes {

class WriteTests {
  public:
    struct Result {
        std::string failure{}; ///< the server cannot write
        std::string refusal{}; ///< the test is not possible, as without the privilege TEMPORARY
    };

    /// Tests the primary, unless that was done in the last 30 s, and returns the latest result. A test that
    /// has not ended by `deadline` changes nothing.
    Task<Result> of(Loop& loop, PgQuestion session, Instant deadline);

  private:
    struct Test {
        Instant due{};
        Result result;
    };
    std::map<std::string, Test> tests_; ///< by server, database and user
};

} // namespace fairway::probes
