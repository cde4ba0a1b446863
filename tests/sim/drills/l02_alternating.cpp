#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("L2: results that alternate move no member without `max_failure_rate`") {
    Drill s{sites(
        2, {{"www", "policy: weighted\napplication: {type: http, port: 8080, max_failure_rate: 100%}\n"}})};
    s.runs(1min);
    bool odd = false;
    s.world().target("10.1.0.1:8080").script = [&] { return (odd = !odd) ? saying::refused() : Sight{}; };
    s.runs(a_quiet_day());
    CHECK(s.moves("www", 1min) == 0);
    CHECK(s.count(Change::member_down) == 0);
}
