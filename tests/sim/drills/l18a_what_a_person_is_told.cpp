// L18a: who is woken at night reads the worst first, then what is not known and since when, then the next
// right act, and last a command that can be copied.
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string no_fence = follow + "failover: approval\nhooks: {promote: {exec: [/srv/promote]}}\n";

/// The parts stand in this order.
void in_order(const std::string& text, std::initializer_list<const char*> parts) {
    CAPTURE(text);
    std::size_t at = 0;
    for (const char* part : parts) {
        CAPTURE(part);
        const auto found = text.find(part, at);
        REQUIRE(found != std::string::npos);
        at = found;
    }
}

std::string joined(const std::vector<std::string>& lines) {
    std::string text;
    for (const auto& l : lines) text += l + "\n";
    return text;
}

} // namespace

TEST_CASE("L18a: a dead site: what happened, what would be lost, why it waits, and the command") {
    Drill s{sites(2, {{"shop", by_approval}})};
    s.database("west").lags(5s);
    s.runs(5min);
    s.kill("east");
    s.runs(1min);
    const auto id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    in_order(alarm_text(s, "approval"),
             {"database in west was ", "behind at 07:04 UTC", "A failover would lose these writes",
              "Nothing in east responds any more.", "west can take over, but the failover needs approval."});
    CHECK(alarm_text(s, "approval").ends_with(" To continue: fairwayctl approve " + id));
    const auto dry = s.approve(id, false, true);
    in_order(joined(dry.details),
             {"database in west was ", "The promote hook runs", "Traffic goes to west instead of east."});
    CHECK(dry.details.back() == "To continue: fairwayctl approve " + id);
}

TEST_CASE("L18a: two primaries come before lost writes, and what is not known after them") {
    Drill s{sites(3, {{"shop", no_fence}})};
    s.database("west").lags(30s);
    s.database("eu").lags(60s);
    s.runs(5min);
    s.target(db_eu, saying::about_us());
    s.application("east", saying::refused());
    s.runs(2min);
    const auto id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    const auto text = alarm_text(s, "approval");
    in_order(text,
             {"database in east still accepts writes.", "Promoting west would cause a split brain.",
              "west is ", " behind", "cannot reach eu, which may have a primary",
              "First stop the database in east (10.1.0.1:5432).", "To continue anyway: fairwayctl approve "});
    CHECK(text.ends_with(id + " --accept-two-primaries --accept-unknown"));
    const auto dry = s.approve(id, false, true);
    in_order(joined(dry.details),
             {"east still accepts writes", "cannot reach eu",
              "First stop the database in east (10.1.0.1:5432).", "--accept-two-primaries --accept-unknown"});
    // one of the two is not enough
    CHECK_FALSE(s.approve_accepting(id, true, false).accepted);
    CHECK_FALSE(s.approve_accepting(id, false, true).accepted);
    CHECK(s.runbook().runs().empty());
}

TEST_CASE("L18a: what was accepted for one unseen site does not cover another") {
    Drill s{sites(
        4, {{"shop", follow + "failover: approval\nhooks: {prepare: {exec: [/srv/scale], timeout: 120s}, "
                              "fence: {exec: [/srv/fence]}, promote: {exec: [/srv/promote]}}\n"}})};
    s.program(Hook::Step::prepare).takes = 30s;
    s.runs(1min);
    s.target(db_eu, saying::about_us());
    s.kill("east");
    s.runs(2min);
    const auto id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    REQUIRE(s.approve_accepting(id, false, true).accepted);
    s.runs(5s);
    s.target("10.4.0.1:5432", saying::about_us()); // may have been promoted by now
    s.runs(5min);
    CHECK(s.runbook().text() == "prepare west");
    CHECK(s.waiting_switch("shop") == id);
    CHECK(alarm_text(s, "approval").find("cannot reach asia") != std::string::npos);
    REQUIRE(s.approve_accepting(id, false, true).accepted);
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L18a: a standby that is further behind than the approval was given for asks again") {
    Drill s{sites(
        2, {{"shop", follow + "failover: approval\nhooks: {prepare: {exec: [/srv/scale], timeout: 300s}, "
                              "promote: {exec: [/srv/promote]}}\n"}})};
    s.program(Hook::Step::prepare).takes = 2min;
    s.database("west").lags(15s);
    s.runs(5min);
    s.application("east", saying::status(503));
    s.runs(2min);
    const auto id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    REQUIRE(s.approve_accepting(id, true, false).accepted);
    s.runs(5s);
    s.database("west").lags(110s);
    s.runs(5min);
    CHECK(s.runbook().text() == "prepare west");
    CHECK(s.waiting_switch("shop") == id);
}

TEST_CASE("L18a: a standby that refuses Fairway's account is no reason to refuse a person") {
    Drill s{sites(2, {{"shop", by_approval}})};
    s.runs(1min);
    s.target(db_west, saying::about_us());
    s.runs(1h);
    s.kill("east");
    s.runs(2min);
    const auto told = s.failover("shop", "west");
    CHECK_FALSE(told.accepted);
    CHECK(told.message.starts_with("It is not known whether the database in west can take over"));
    CHECK(told.message.ends_with("fairwayctl failover shop.gtm.example.com --to west --accept-unknown"));
    REQUIRE(s.failover_accepting("shop", "west", false, true).accepted);
    s.runs(3min);
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.answers("shop") == "west");
    SUBCASE("and the old primary is not followed when it comes back") {
        s.restart(5min);
        s.revive("east");
        s.database("east").recover();
        s.runs(1h);
        CHECK(s.answers("shop") == "west");
        CHECK(s.alarm("stale_claim"));
    }
    SUBCASE("nor is anything left behind once it can be read") {
        s.target_works(db_west);
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
        CHECK_FALSE(s.alarm("database_unreadable"));
        CHECK_FALSE(s.alarm("another_history"));
    }
}

TEST_CASE("L13: where a person has accepted two primaries, the new one is followed as soon as it claims") {
    Drill s{sites(2, {{"shop", no_fence}})};
    s.runs(1min);
    s.application("east", saying::refused());
    s.runs(1min);
    const auto id = s.waiting_switch("shop");
    REQUIRE(s.approve_accepting(id, true, false).accepted);
    s.runs(10s);
    CHECK(s.database("east").takes_writes());
    CHECK(s.answers("shop") == "west");
    // the old one is told about for as long as it takes writes
    s.runs(1h);
    CHECK(s.answers("shop") == "west");
    CHECK(alarm_text(s, "stale_claim")
              .starts_with("Split brain: the old primary 10.1.0.1:5432 (east) accepts writes"));
}

TEST_CASE("L18a: an approval that leaves the old primary running does not rule out a loss of data") {
    Drill s{sites(2, {{"shop", by_approval}})};
    s.runs(1min);
    s.program(Hook::Step::fence).failure = "no route";
    s.application("east", saying::refused());
    s.runs(2min);
    const std::string id = s.waiting_switch("shop");
    REQUIRE(s.approve(id).accepted);
    s.runs(1min);
    for (const bool dry_run : {true, false}) {
        const auto result =
            s.command(policies::Approve{.switch_id = id, .dry_run = dry_run, .accept_two_primaries = true});
        REQUIRE(result.accepted);
        const std::string told = joined(result.details);
        CAPTURE(told);
        CHECK(told.find("split brain") != std::string::npos);
        CHECK(told.find("No data loss") == std::string::npos);
    }
}
