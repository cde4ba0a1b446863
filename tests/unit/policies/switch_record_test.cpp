// The stored form of a switch: its fields mean what they meant in each release, in both directions.
#include "policies/service/database/switch_record.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::policies;

namespace {

/// As 0.3.0 writes a switch that waits before its promotion.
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

TEST_CASE("a released record names the service and the epoch only in its id") {
    SwitchRecord r = released();
    CHECK(read(r).service == "shop.test A");
    CHECK(read(r).epoch == 7);
    for (const char* id : {"shop.test:e-:west", "shop.test:m3:e1", "shop.test"}) {
        r.id = id;
        CHECK(read(r).service == "shop.test");
        CHECK_FALSE(read(r).epoch);
    }
}

TEST_CASE("a released record has the cause of its wait in flags and sentences") {
    SwitchRecord r = released();
    SUBCASE("the primary") {
        r.by_primary = true;
        CHECK(read(r).waits_for(Wait::Cause::old_primary));
    }
    SUBCASE("the lock") {
        r.by_records = true;
        CHECK(read(r).waits_for(Wait::Cause::lock));
    }
    SUBCASE("a blocker") {
        r.failure = "the database in west responds, but is neither a primary nor a standby";
        CHECK(read(r).wait.value_or(Wait{}).blocker == Waiver{BlockerId::target_unseen});
    }
    SUBCASE("a hook") {
        r.failure = "the promote hook failed: exit status 1";
        r.trail = {"2026-11-20T07:00:28.028Z ns2: the promote hook failed: exit status 1"};
        CHECK(read(r).waits_for(Wait::Cause::hook_failed));
        CHECK(read(r).wait.value_or(Wait{}).node == "ns2");
    }
    SUBCASE("an interrupted promotion") {
        r.trail = {"2026-11-20T07:00:28.028Z ns2: the promote hook was requested"};
        CHECK(read(r).last_hook.value_or(HookRun{}).step == SwitchStep::promote);
    }
    CHECK(read(r).step == SwitchStep::promote);
    CHECK(read(r).wait_text() == r.failure);
}

TEST_CASE("the sentences of a current record are not read") {
    Switch s{.id = "shop.test:e7:west", .step = SwitchStep::promote, .service = "shop.test"};
    s.wait = Wait{.text = "the promote hook failed: it is neither a primary nor a standby"};
    s.trail = {"2026-11-20T07:00:28.028Z ns2: the promote hook failed: the promote hook was requested"};
    const Switch again = read(record_of(s));
    CHECK(again.waits_for(Wait::Cause::other));
    CHECK_FALSE(again.last_hook);
    CHECK_FALSE(again.epoch);
}

TEST_CASE("a release reads a waiting switch, its fence and its waivers from the fields that it knows") {
    Switch s{.step = SwitchStep::promote, .wait = Wait{Wait::Cause::lock, "no etcd"}, .service = "shop.test"};
    s.fence = {.state = Fence::State::skipped, .failure = "exit status 1"};
    s.waivers = {{BlockerId::old_primary}, {BlockerId::unknown_site}, {BlockerId::unknown_site, "eu"}};
    const SwitchRecord r = record_of(s);
    CHECK(r.step == "awaiting approval");
    CHECK(r.resume == "promote");
    CHECK(r.failure == "no etcd");
    CHECK((r.by_records && r.fence_begun && r.fence_skipped && r.insisted && r.blind));
    CHECK_FALSE((r.fenced || r.by_primary || r.alone || r.no_loss));
    CHECK(r.accepted == std::vector<std::string>{"unknown_site eu"});
    CHECK(r.unseen == "eu");
    CHECK(read(r).waivers == s.waivers);
}

TEST_CASE("each state of the fence is read back") {
    for (int state = 0; state <= static_cast<int>(Fence::State::undone); ++state) {
        Switch s{.fence = {static_cast<Fence::State>(state)}, .service = "shop.test"};
        if (s.fence.failed()) s.fence.failure = "exit status 1";
        CHECK(read(record_of(s)).fence.state == s.fence.state);
    }
}

TEST_CASE("format 0 names the accepted datacenters in one text") {
    SwitchRecord r = released();
    r.blind = true;
    r.unseen = "eu and west";
    CHECK(read(r).waivers.contains({BlockerId::unknown_site, "west"}));
    CHECK(record_of(read(r)).unseen == "eu and west");
}

TEST_CASE("a switch that does not wait keeps its `resume`") {
    SwitchRecord r = released();
    r.step = "await role";
    CHECK(read(r).step == SwitchStep::await_role);
    CHECK(record_of(read(r)).resume == "promote");
}
