// How long consecutive probes have seen a wait.
#include "probes/checks/waits.hpp"

#include <doctest/doctest.h>

using namespace fairway;

TEST_CASE("waits: a wait lasts while each probe of its target sees it") {
    probes::Waits waits;
    const Instant start{};
    CHECK(waits.longest("east", {"a"}, start) == 0s);
    CHECK(waits.longest("west", {"a"}, start + 1s) == 0s);
    CHECK(waits.longest("east", {"b", "a"}, start + 2s) == 2s);
    CHECK(waits.longest("east", {"b", "c"}, start + 6s) == 4s);
    CHECK(waits.longest("east", {}, start + 7s) == 0s);
    CHECK(waits.longest("east", {"b"}, start + 8s) == 0s);
    CHECK(waits.longest("west", {"a"}, start + 9s) == 8s);
}
