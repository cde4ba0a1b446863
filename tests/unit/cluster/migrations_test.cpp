// Records as old releases wrote them, read through the readers of the daemon.
#include "config/load/kubernetes/heard.hpp"
#include "config/message.hpp"
#include "daemon/json/migrations.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/service/lasting.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

/// As 0.3.0 writes a switch that waits before its promotion.
parts::Json old_switch() {
    return {
        {"id", "shop.test A:e7:west"}, {"step", "awaiting approval"}, {"from", "east"}, {"to", "west"},
        {"resume", "promote"},         {"fence_begun", true},         {"fenced", 1000}, {"step_since", 2000}};
}

Switch restored_switch(const parts::Json& running) {
    const parts::Json record{{"service", "shop.test A"}, {"running", running}};
    return switch_in(service_record(record.dump()).value().fields()).value();
}

/// What an unauthenticated reader gets of a text in the journal. An operator gets all of it.
std::string public_part(const std::string& text, const char* field = "reason") {
    const std::string once = migrated(StoredKind::journal_entry, parts::Json{{field, text}}.dump());
    CHECK(migrated(StoredKind::journal_entry, once) == once);
    const std::string read = parts::text(parse_json(once), field);
    CHECK(unmarked(read) == unmarked(text));
    return without_foreign_text(read);
}

} // namespace

TEST_CASE("an old switch names the service and the epoch only in its id") {
    parts::Json r = old_switch();
    CHECK(restored_switch(r).service == "shop.test A");
    CHECK(restored_switch(r).epoch == 7);
    for (const char* id : {"shop.test:e-:west", "shop.test:m3:e1", "shop.test"}) {
        r["id"] = id;
        CHECK(restored_switch(r).service == "shop.test");
        CHECK_FALSE(restored_switch(r).epoch);
    }
}

TEST_CASE("an old switch has the cause of its wait in flags and sentences") {
    parts::Json r = old_switch();
    SUBCASE("the primary") {
        r["by_primary"] = true;
        CHECK(restored_switch(r).waits_for(Wait::Cause::old_primary));
    }
    SUBCASE("the lock") {
        r["by_records"] = true;
        CHECK(restored_switch(r).waits_for(Wait::Cause::lock));
    }
    SUBCASE("a blocker") {
        r["failure"] = "the database in west responds, but is neither a primary nor a standby";
        CHECK(restored_switch(r).wait.value_or(Wait{}).blocker == Waiver{BlockerId::target_unseen});
    }
    SUBCASE("a hook") {
        r["failure"] = "the promote hook failed: exit status 1";
        r["trail"].push_back("2026-11-20T07:00:28.028Z ns2: the promote hook failed: exit status 1");
        CHECK(restored_switch(r).waits_for(Wait::Cause::hook_failed));
        CHECK(restored_switch(r).wait.value_or(Wait{}).node == "ns2");
    }
    SUBCASE("an interrupted promotion") {
        r["trail"].push_back("2026-11-20T07:00:28.028Z ns2: the promote hook was requested");
        const HookRun hook = restored_switch(r).last_hook.value_or(HookRun{});
        CHECK((hook.step == SwitchStep::promote && hook.requested == WallTime(2s) && hook.may_still_run()));
    }
    CHECK(restored_switch(r).step() == SwitchStep::promote);
    CHECK(unmarked(restored_switch(r).wait_text()) == parts::text(r, "failure"));
}

TEST_CASE("an old switch names the accepted datacenters in one text") {
    parts::Json r = old_switch();
    r["unseen"] = "eu and west";
    CHECK(restored_switch(r).waivers ==
          Waivers{{BlockerId::unknown_site, "eu"}, {BlockerId::unknown_site, "west"}});
}

TEST_CASE("the sentences of a present switch are not read") {
    parts::Json r = old_switch();
    r["service"] = "shop.test A";
    r["failure"] = "it is neither a primary nor a standby";
    r["trail"].push_back("2026-11-20T07:00:28.028Z ns2: the promote hook was requested");
    const Switch read = restored_switch(r);
    CHECK((read.waits_for(Wait::Cause::other) && !read.last_hook && !read.epoch));
}

TEST_CASE("a document in etcd is migrated like the record of a service") {
    const parts::Json body{{"running", old_switch()}, {"relaxed", "hunter2"}};
    const auto document = shared_document(parts::Json{{"order", 1U}, {"body", body}}.dump()).value();
    CHECK(switch_in(document.body).value().epoch == 7);
    CHECK(document.body.text("relaxed") == foreign_text("hunter2"));
}

TEST_CASE("the quotations in old texts are marked") {
    CHECK(public_part("web 192.0.2.1:80: wrong_status, HTTP 500 hunter2") ==
          "web 192.0.2.1:80: wrong_status");
    CHECK(public_part("web 192.0.2.1:80 reported_down: hunter2, lag: 3") == "web 192.0.2.1:80 reported_down");
    CHECK(public_part("the fence hook failed: exit status 1:\nhunter2.") == "the fence hook failed.");
    CHECK(public_part("The cluster in west cannot be watched: hunter2") ==
          "The cluster in west cannot be watched");
    CHECK(public_part("it refuses Fairway's account or password (FATAL: (hunter2): no): fix it") ==
          "it refuses Fairway's account or password");
    CHECK(public_part("the fence hook failed: hunter2\nWest is healthy.", "description") ==
          "the fence hook failed\nWest is healthy.");
    // A later release has put an old text into a sentence of its own.
    CHECK(public_part("it said: " + foreign_text("hunter2") + ", and the fence hook failed: hunter2") ==
          "it said, and the fence hook failed");
}

TEST_CASE("present records are not changed") {
    const std::string failure = "the fence hook failed: " + foreign_text("refused: hunter2") + ". Retry it";
    for (const std::string& text : {failure, std::string("west was 40 s behind at 14:01: check it")}) {
        const std::string record = parts::Json{{"reason", text}, {"relaxed", foreign_text("x")}}.dump(1);
        for (const auto kind : {StoredKind::service, StoredKind::incident, StoredKind::journal_entry})
            CHECK(migrated(kind, record) == record);
    }
}

TEST_CASE("a damaged record is left to its reader") {
    for (const char* record : {"", "[1, 2]", "{\"running\": ", R"({"running":7,"rejoin":"x","preflights":3})",
                               R"({"body":5,"sites":null})"})
        for (const auto kind : {StoredKind::service, StoredKind::document, StoredKind::member,
                                StoredKind::learned, StoredKind::journal_entry})
            CHECK(migrated(kind, record) == record);
}

TEST_CASE("the fields of an old service that hold only the output of a hook are marked") {
    const std::string read = migrated(StoredKind::service, R"({"service":"shop.test","relaxed":"hunter2",
        "rejoin":{"failure":"hunter2"},"preflights":[{"datacenter":"west","failure":"hunter2"}]})");
    CHECK(without_foreign_text(read).find("hunter2") == read.npos);
    CHECK(unmarked(read).find("hunter2") != read.npos);
}

TEST_CASE("old hints get the fields that they lack") {
    const auto member = member_record(R"({"key":"k","up":true,"since":1,"passes":1,"fails":0,"run_since":1,
        "requirements_hold":false})");
    CHECK(member.value().keeps_up == std::optional(false));
    const auto learned = learned_record(R"({"network":"192.0.2.0/24",
        "sites":[{"datacenter":"east","mean_ms":31.5,"weight":9,"at":1,"used_ms":31}]})");
    CHECK(learned.value().sites.at(0).median.value() == doctest::Approx(31.5));
    CHECK(learned.value().sites.at(0).median.weight() == doctest::Approx(9));
}

TEST_CASE("the sources of the requests in an old kubernetes.yaml have responded") {
    const std::vector<Join> joins{
        {{KubernetesObject::Kind::ingress, "shop", "web", "east"}, "shop.example.com"},
        {{KubernetesObject::Kind::record, "", "shop.example.com", "west"}, "shop.example.com"}};
    const std::string old = load::joins_text(joins), present = old + load::heard_text({});
    CHECK(load::heard_in(migrated(StoredKind::joins, old)) == HeardSources{{"east", false}, {"west", true}});
    CHECK(migrated(StoredKind::joins, present) == present);
}
