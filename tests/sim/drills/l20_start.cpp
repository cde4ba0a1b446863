// L20: how a service begins. Everything here is a first start unless the story says otherwise.
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// With checks as most people have them, every 10 s.
std::string seldom(std::string yaml) {
    const std::string path = "path: /healthz";
    return yaml.replace(yaml.find(path), path.size(), path + ", interval: 10s");
}

/// The service also works beside a standby.
std::string with_any_role(std::string yaml) { return yaml.insert(yaml.find("max_lag"), "role: any, "); }

const std::string ttl = "ttl: {min: 5s, max: 60s}\n";

/// Not the target but we are to blame.
fairway::sim::Sight unseen() {
    return {.outcome = fairway::Outcome::unknown, .reason = fairway::Reason::local_limit};
}

} // namespace

TEST_CASE(
    "L20: first looks begin at once, however long the interval: every service begins at its preferred site") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Drill s{seldom(sites(2, {{"www", weighted}, {"batch", ordered("east, west")}, {"shop", follow}})),
                seed};
        s.runs(1min);
        for (auto* service : {"www", "batch", "shop"}) {
            CAPTURE(service);
            CHECK(s.history(service).all().front().text == "undecided");
            CHECK(s.moves(service) == 1); // from undecided to the answer, and no other step
        }
        CHECK(*s.first("www", "east+west") <= 50ms);
        CHECK(*s.first("batch", "east") <= 50ms);
        CHECK(*s.first("shop", "east") <= 300ms); // one claim is confirmed
    }
}

TEST_CASE(
    "L20: a preferred site with a slow page is waited for, then another stands in, for as long as it takes") {
    Drill s{seldom(sites(2, {{"batch", ordered("east, west") + "failback: manual\n" + ttl}}))};
    s.world().target("10.1.0.1:8080").slow = 1800ms;
    s.runs(900ms);
    CHECK(s.answers("batch") == "undecided");
    s.runs(200ms);
    CHECK(s.answers("batch") == "west"); // who asks waits for no more than a second
    CHECK(s.ttl("batch") == 5);
    s.runs(1s);
    CHECK(s.answers("batch") == "east");
    s.runs(1min);
    // nothing of it was latched, counted or alarmed
    CHECK(s.ttl("batch") == 60);
    for (const Change change : {Change::failover, Change::failback, Change::awaiting_failback})
        CHECK(s.count(change) == 0);
    CHECK(s.report().alarms.empty());
    s.restart(5min);
    s.runs(1min);
    CHECK(s.answers("batch") == "east");
}

TEST_CASE("L20: with the preferred site down the other is served at once; nothing ever names the dead one") {
    for (bool refuses : {true, false}) {
        CAPTURE(refuses);
        Drill s{sites(2, {{"batch", ordered("east, west")}, {"www", weighted}})};
        if (refuses) s.application("east", saying::refused());
        else s.kill("east");
        s.runs(1min);
        for (auto* service : {"batch", "www"}) {
            CHECK(s.answers(service) == "west");
            CHECK_FALSE(s.named(service, "east", {}));
            CHECK(*s.first(service, "west") <= 1s + 10ms);
        }
        CHECK(s.count(Change::failover) == 0); // it began there
        // it is judged: from now on a return is a failback
        s.application_works("east");
        if (!refuses) s.revive("east");
        s.runs(1min);
        CHECK(s.answers("batch") == "west");
        CHECK(s.alarm("awaiting_failback"));
    }
}

TEST_CASE("L20: a provisional choice ends after 30 s; from then on `failback` decides, and no place is "
          "durable until all are judged") {
    Drill s{sites(2, {{"batch", ordered("east, west") + "failback: manual\n"}})};
    s.application("east", unseen());
    SUBCASE("it is seen in time") {
        s.runs(25s);
        CHECK(s.answers("batch") == "west");
        s.application_works("east");
        s.runs(5s);
        CHECK(s.answers("batch") == "east");
    }
    SUBCASE("it is seen too late") {
        s.runs(1min);
        s.application_works("east");
        s.runs(1min);
        CHECK(s.answers("batch") == "west");
        CHECK(s.alarm("awaiting_failback"));
    }
    SUBCASE("a later start begins anew") {
        s.runs(1min);
        s.kill_daemon();
        s.application_works("east");
        s.runs(5min);
        s.start();
        s.runs(1min);
        CHECK(s.answers("batch") == "east");
    }
}

TEST_CASE("L20: what cannot be looked at keeps the place that it had, whoever else passes") {
    Drill s{sites(2, {{"batch", ordered("east, west") + "failback: manual\n"}})};
    s.runs(1min);
    s.kill_daemon();
    s.application("east", unseen());
    s.runs(10min);
    s.start();
    const auto started = s.now();
    s.runs(10min);
    CHECK(s.answers("batch") == "east");
    CHECK_FALSE(s.named("batch", "west", started));
    s.application("east", saying::refused()); // now it is known
    s.runs(10s);
    CHECK(s.answers("batch") == "west");
}

TEST_CASE("L20: a service that spreads does not give everything to the one site that is near") {
    Drill s{sites(4, {{"www", weighted}})};
    for (auto* far : {"10.2.0.1:8080", "10.3.0.1:8080", "10.4.0.1:8080"}) s.world().target(far).slow = 1500ms;
    s.runs(1min);
    CHECK_FALSE(s.said("www", "east", {}));
    CHECK(s.answers("www") == "asia+east+eu+west");
}

TEST_CASE("L20: with a stateful tier no choice is provisional") {
    const std::string both = ordered("east, west") + "stateful: db\n";
    Drill s{with_any_role(sites(2, {{"ledger", both}}))};
    s.world().target("10.1.0.1:8080").slow = 1800ms;
    SUBCASE("at a first start whatever is not judged counts as fit") {
        s.runs(1min);
        CHECK_FALSE(s.named("ledger", "west", {}));
        CHECK(*s.first("ledger", "east") <= 1s + 10ms);
    }
    SUBCASE("later it is answered what it was answered last") {
        s.application("east", saying::refused());
        s.runs(1min);
        REQUIRE(s.answers("ledger") == "west");
        s.kill_daemon();
        s.application_works("east");
        s.application("west", unseen());
        s.runs(10min);
        s.start();
        const auto started = s.now();
        s.runs(10min);
        CHECK(s.answers("ledger") == "west");
        CHECK_FALSE(s.named("ledger", "east", started));
        REQUIRE(s.drain("ledger", "west", true).accepted);
        s.runs(5s);
        CHECK(s.answers("ledger") == "east");
    }
}

TEST_CASE("L20: the site that was answered last is answered with the addresses that the file has today") {
    const auto ledger = [](const std::string& west) {
        return with_any_role(
            sites_with(2, {"ledger", ordered("east, west") + "stateful: db\n"},
                       "east: {addresses: [10.1.0.1]}\nwest: {addresses: [" + west + "]}\n"));
    };
    Drill s{ledger("10.2.0.1")};
    s.application("east", saying::refused());
    s.runs(1min);
    REQUIRE(s.answers("ledger") == "west");
    s.kill_daemon();
    s.reload(ledger("10.2.0.9"));
    s.world().own.interface = false; // nothing can be judged after the start
    s.runs(10min);
    s.start();
    s.runs(5s);
    CHECK(s.answers("ledger") == "west");
    CHECK(s.addresses("ledger", "west") == std::vector<std::string>{"10.2.0.9"});
}

TEST_CASE("L20: while nothing can be seen, everything counts as fit, and on_all_down is not asked") {
    // our own interface is gone at the start
    Drill s{sites(2, {{"www", weighted + "on_all_down: servfail\n"},
                      {"batch", ordered("east, west") + "on_all_down: nodata\n"},
                      {"shop", follow}})};
    s.world().own.interface = false;
    s.runs(1100ms);
    CHECK(s.answers("www") == "east+west");
    CHECK(s.answers("batch") == "east");
    CHECK(s.answers("shop") == "east");
    CHECK(s.report("www").reason.find("unhealthy") == std::string::npos);
    s.runs(5min);
    CHECK(s.answers("www") == "east+west");
    CHECK(s.answers("batch") == "east");
    CHECK(s.count(Change::undecided_over) == 3);
    CHECK(s.count(Change::all_down) == 0);
    // whoever is seen first when the line is back is not kept for that
    s.world().own.interface = true;
    s.runs(10s);
    CHECK(s.answers("batch") == "east");
    s.runs(1min);
    CHECK(s.moves("batch") <= 3);
    CHECK_FALSE(s.alarm("awaiting_failback"));
    CHECK(s.count(Change::failover) == 0);
}

TEST_CASE("L20: on_all_down applies once all have been judged") {
    Drill s{sites(2, {{"www", weighted + "on_all_down: nodata\n"}})};
    s.application("east", saying::refused());
    s.application("west", saying::refused());
    s.runs(10s);
    CHECK(s.answers("www") == "NODATA");
    CHECK(*s.first("www", "NODATA") <= 1s);
}

TEST_CASE("L13, L20: until a primary is followed, one that says it is a standby is the last to be answered") {
    Drill s{sites(2, {{"shop", follow}})};
    s.kill("east");
    s.database("west").promote();
    s.revive("east");
    s.world().target("10.2.0.1:5432").slow = 1500ms; // the primary is far away
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L20: unchecked services answer at once") {
    Drill s{sites(2, {{"plain", "policy: weighted\nunchecked: true\n"}})};
    s.runs(10ms); // the store's write
    CHECK(s.answers("plain") == "east+west");
    CHECK_FALSE(s.said("plain", "undecided", {}));
}

TEST_CASE("L20: what is remembered, and not seen yet, is answered with the shortest TTL") {
    Drill s{sites(2, {{"ledger", ordered("east, west") + "stateful: db\n" + ttl}})};
    s.runs(10min);
    REQUIRE(s.ttl("ledger") == 60);
    s.kill_daemon();
    s.target("10.1.0.1:5432", saying::about_us());
    s.runs(10min);
    s.start();
    s.runs(1min);
    CHECK(s.answers("ledger") == "east");
    CHECK(s.ttl("ledger") == 5);
    s.target_works("10.1.0.1:5432");
    s.runs(10min);
    CHECK(s.ttl("ledger") == 60);
}

TEST_CASE(
    "L20: what was answered for a while fails before anything else is judged: nobody is told SERVFAIL") {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Drill s{sites(3, {{"batch", ordered("east, west, eu") + ttl}}), seed};
        s.kill("east");
        s.kill("eu");
        s.runs(1500ms);
        REQUIRE(s.answers("batch") == "west");
        s.application("west", saying::refused());
        s.runs(30s);
        CHECK_FALSE(s.said("batch", "SERVFAIL", {}));
    }
}
