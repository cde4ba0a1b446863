// The stored form of a switch: its fields mean what they meant in each release, in both directions.
#include "policies/service/database/switch_record.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::policies;

namespace {

/// A switch that waits before its promotion.
SwitchRecord released() {
    SwitchRecord r;
    r.id = "shop.test A:e7:west";
    r.from = "east";
    r.to = "west";
    r.resume = "promote";
    r.fence_begun = true;
    r.fenced = WallTime(1s);
    return r;
}

Switch read(const SwitchRecord& record) { return switch_of(record).value_or(Switch{.id = "unknown"}); }

} // namespace

TEST_CASE("a release reads a waiting switch, its fence and its waivers from the fields that it knows") {
    Switch s{.phase = phase::Fenced{}, .wait = Wait{Wait::Cause::lock, "no etcd"}, .service = "shop.test"};
    s.fence = {.state = Fence::State::skipped, .failure = "exit status 1"};
    s.waivers = {{BlockerId::old_primary}, {BlockerId::unknown_site}, {BlockerId::unknown_site, "eu"}};
    const SwitchRecord r = record_of(s);
    CHECK(r.step == "awaiting approval");
    CHECK(r.resume == "promote");
    CHECK(r.failure == "no etcd");
    CHECK((r.wait_cause == "lock" && r.fence_begun && r.fence_skipped && r.insisted && r.blind));
    CHECK_FALSE((r.fenced || r.alone || r.no_loss));
    CHECK(r.accepted == std::vector<std::string>{"unknown_site eu"});
    CHECK(read(r).waivers == s.waivers);
}

TEST_CASE("each state of the fence is read back") {
    for (int state = 0; state <= static_cast<int>(Fence::State::undone); ++state) {
        Switch s{.fence = {static_cast<Fence::State>(state)}, .service = "shop.test"};
        if (s.fence.failed()) s.fence.failure = "exit status 1";
        CHECK(read(record_of(s)).fence.state == s.fence.state);
    }
}

TEST_CASE("a switch that does not wait keeps its `resume`") {
    SwitchRecord r = released();
    r.step = "await role";
    CHECK(read(r).step() == SwitchStep::await_role);
    CHECK(record_of(read(r)).resume == "promote");
}
