// Stores without a primary, whose members are compared with each other (L14a).
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/store_story.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string all_sites = "east west eu";
const std::string by_order = "policy: {type: active_passive, order: [east, west, eu]}, failover: {mode: "
                             "automatic, after: 0s}, failback: auto";

/// Runs the scenario on a lone server, a pair and a cluster.
void on_each_installation(StoreSetup setup, const std::function<void(StoreStory&)>& scenario) {
    for (const NameServers servers : {NameServers::lone, NameServers::pair, NameServers::cluster}) {
        setup.servers = servers;
        StoreStory s(setup);
        INFO(s.journal());
        s.runs(40s);
        scenario(s);
    }
}

bool mentions(const std::string& text, const std::string& part) { return text.find(part) != text.npos; }

/// The site's node is down for a while, and then gets hints for so long.
void miss_writes(StoreStory& s, const std::string& site, fairway::Duration delivery) {
    s.members[site].down = true;
    s.runs(70s);
    s.members[site] = {.listed_until = s.now() + delivery / 2, .delivered_until = s.now() + delivery};
    s.runs(15s);
}

} // namespace

TEST_CASE("L14a: sites that cannot commit get no clients while another one does, whatever the brake says") {
    for (const std::string policy : {"policy: weighted", "policy: geo", "policy: all", by_order.c_str()})
        on_each_installation({.service = policy}, [](StoreStory& s) {
            const std::string before = s.in_rotation();
            for (const char* site : {"east", "west"}) s.members[site].stalled = s.now();
            s.runs(9s);
            CHECK(s.in_rotation() == before);
            s.runs(16s);
            CHECK(s.in_rotation() == "eu");
            CHECK(mentions(s.alarm("ns1", "endpoint_unfit"), "(10.1.0.1:7000) cannot commit"));
            s.idle = s.now();
            s.runs(30s);
            CHECK(s.in_rotation() == "eu");
            s.repair();
            s.runs(30s);
            CHECK(s.in_rotation() == before);
            CHECK(s.count("ns1", Change::cannot_commit) == 0);
        });
}

TEST_CASE("L14a: if no member commits, the answers stay, and one page names the blocking member") {
    for (const bool page_writes : {false, true}) {
        StoreStory s({.servers = NameServers::cluster, .service = "policy: geo"});
        Pager pager(s);
        INFO(s.journal(), pager.log());
        pager.runs(1min);
        const Moment began = s.now();
        s.block("eu");
        for (const char* page : {"10.1.0.1:8080", "10.2.0.1:8080", "10.3.0.1:8080"})
            if (page_writes) s.target(page, saying::nothing());
        pager.runs(50s);
        CHECK(s.in_rotation() == all_sites);
        REQUIRE(pager.notifications().size() == 1);
        CHECK(pager.take().starts_with("critical"));
        const Pager::Notification& page = pager.notifications().front();
        CHECK(mentions(page.summary + page.description, "api"));
        CHECK(mentions(s.report("ns1").incidents.front().text, "waits for 10.3.0.1:7000 (eu)"));
        CHECK(mentions(page.summary + page.description, "10.3.0.1:7000"));
        if (page_writes) continue;
        s.repair();
        pager.runs(20s);
        CHECK(s.report("ns1").alarms.empty());
        CHECK(s.moves("api", began) == 0);
    }
}

TEST_CASE("L14a: a site that was left behind stays out when it stops the others") {
    on_each_installation({}, [](StoreStory& s) {
        s.members["eu"].stalled = s.now();
        s.runs(20s);
        s.block("eu");
        s.runs(20s);
        CHECK(s.in_rotation() == "east west");
        CHECK(mentions(s.alarm("ns1", "cannot_commit"), "10.3.0.1:7000"));
    });
}

TEST_CASE("L14a: the nodes agree on a site that stops the others just as it is left behind") {
    for (const auto later : {7s, 8s, 9s, 10s, 11s}) {
        StoreStory s({.servers = NameServers::cluster});
        s.runs(20s);
        s.members["eu"].stalled = s.now();
        s.runs(later);
        s.block("eu");
        s.runs(20s);
        CHECK(s.equal("api"));
    }
}

TEST_CASE("L14a: a service with hooks pages for a member that cannot commit, and stays") {
    StoreStory s({.service = by_order + ", hooks: {prepare: {exec: [/srv/prepare]}}"});
    s.runs(40s);
    s.members["east"].stalled = s.now();
    s.runs(30s);
    CHECK(s.in_rotation() == "east");
    CHECK(mentions(s.alarm("ns1", "cannot_commit"), "10.1.0.1:7000"));
    CHECK(s.runbook().runs().empty());
}

TEST_CASE("L14a: a node that cannot probe a member learns from the others that it cannot commit") {
    StoreStory s({.servers = NameServers::cluster});
    s.runs(40s);
    s.target_for("ns1", StoreStory::member_in("eu"), saying::about_us());
    s.members["eu"].stalled = s.now();
    s.runs(20s);
    CHECK(s.in_rotation() == "east west");
    s.repair();
    s.runs(10s);
    CHECK(s.in_rotation() == all_sites);
}

TEST_CASE("L14a: a member that has become read-only is a warning, unless its site is drained") {
    for (const std::string keys : {"", ", role: primary"})
        on_each_installation({.check = keys}, [&](StoreStory& s) {
            s.members["west"].read_only = true;
            s.runs(10s);
            s.restart("ns1", 2min);
            s.runs(10s);
            CHECK(mentions(s.alarm("ns1", "read_only_member"), "10.2.0.1:7000"));
            CHECK(s.in_rotation() == (keys.empty() ? all_sites : "east eu"));
            REQUIRE(s.drain("ns1", "api", "west").accepted);
            s.runs(2s);
            CHECK(s.alarm("ns1", "read_only_member") == "");
        });
    StoreStory never_writable({});
    never_writable.members["west"].read_only = true;
    never_writable.runs(40s);
    CHECK(never_writable.alarm("ns1", "read_only_member") == "");
}

TEST_CASE("L14a: a site returns 30 s after its last hints, and hints remove no site") {
    on_each_installation({.product = StoreProduct::cassandra}, [](StoreStory& s) {
        miss_writes(s, "west", 2min);
        CHECK(mentions(s.alarm("ns1", "catching_up"), "hints"));
        s.runs(2min + 10s);
        CHECK(s.in_rotation() == "east eu");
        s.runs(10s);
        CHECK(s.in_rotation() == all_sites);
        const Moment back = s.now();
        s.members["west"].listed_until = back + 1h;
        s.runs(10s);
        s.restart("ns1", 2min);
        s.runs(20s);
        CHECK(s.in_rotation() == all_sites);
        CHECK(s.alarm("ns1", "catching_up") == "");
    });
}

TEST_CASE("L14a: the wait for hints ends after an hour, also across a restart") {
    StoreStory s({.product = StoreProduct::cassandra});
    s.runs(40s);
    miss_writes(s, "west", 5h);
    s.runs(30min);
    s.restart("ns1", 2min);
    s.runs(27min);
    CHECK(s.in_rotation() == "east eu");
    s.runs(1min);
    CHECK(s.in_rotation() == all_sites);
}

TEST_CASE("L14a: the wait for hints yields to the loss of all other sites, and not to the brake") {
    for (const std::string policy : {"policy: weighted", "policy: geo"})
        on_each_installation({.product = StoreProduct::cassandra, .service = policy}, [](StoreStory& s) {
            miss_writes(s, "west", 1h);
            s.members["west"].delivered_until = {}; // A dispatcher would delay the return of every site.
            s.target("10.1.0.1:8080", saying::refused());
            s.runs(10s);
            CHECK(s.in_rotation() == "eu");
            s.target("10.3.0.1:8080", saying::refused());
            s.runs(5s);
            CHECK(s.in_rotation() == "west");
            s.target_works("10.3.0.1:8080");
            s.runs(70s);
            CHECK(s.in_rotation() == "west eu");
        });
}

TEST_CASE("L14a: nothing waits without the tables of hints, or after a drain in which nothing was missed") {
    for (const bool readable : {false, true}) {
        StoreStory s({.product = StoreProduct::cassandra});
        s.reports_facts = readable;
        s.runs(40s);
        REQUIRE(s.drain("ns1", "api", "west").accepted);
        s.runs(5s);
        REQUIRE(s.undrain("ns1", "api", "west").accepted);
        s.runs(1s);
        CHECK(s.in_rotation() == all_sites);
        miss_writes(s, "west", 0s);
        CHECK(s.in_rotation() == (readable ? "east eu" : all_sites));
    }
}

TEST_CASE("L14a: a name server that returns with its site waits for the hints too") {
    for (const NameServers servers : {NameServers::pair, NameServers::cluster}) {
        StoreStory s({.product = StoreProduct::cassandra, .servers = servers});
        INFO(s.journal());
        s.runs(40s);
        s.power_off("ns2");
        s.kill("west");
        s.runs(3min);
        s.members["west"].listed_until = s.now() + 1min;
        s.revive("west");
        s.start_node("ns2");
        s.runs(1min);
        CHECK(s.in_rotation() == "east eu");
        s.runs(40s);
        CHECK(s.in_rotation() == all_sites);
    }
}

TEST_CASE("L14a: after a partition, each node of a pair waits for the hints of the site that it has lost") {
    StoreStory s({.product = StoreProduct::cassandra, .servers = NameServers::pair});
    s.compare_answers(false);
    s.runs(40s);
    s.cut("east", "west");
    s.runs(2min);
    for (const char* site : {"east", "west"}) s.members[site].listed_until = s.now() + 1min;
    s.mend("east", "west");
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.in_rotation() == "east eu / west eu");
    s.runs(40s);
    CHECK(s.in_rotation() == all_sites);
}

TEST_CASE("L14a: a broker that its cluster omits fails, and ranks behind those that report a fault") {
    for (const bool advertised : {false, true})
        on_each_installation({.product = StoreProduct::kafka, .service = "policy: geo"}, [&](StoreStory& s) {
            s.advertises_address = advertised;
            s.partition_needs_all = true;
            s.members["west"] = {.silent = s.now(), .fenced = true};
            s.runs(25s);
            CHECK(s.in_rotation() == "east eu");
            s.repair();
            s.runs(20s);
            CHECK(s.in_rotation() == all_sites);
        });
}

TEST_CASE("L14a: a broker without a controller stays while it is listed, or with `quorum: false`") {
    for (const std::string keys : {"", ", quorum: false"}) {
        StoreStory s({.product = StoreProduct::kafka, .check = keys});
        s.advertises_address = false;
        s.runs(40s);
        s.members["east"].silent = s.now();
        s.members["west"] = {.silent = s.now(), .fenced = true};
        s.runs(30s);
        const auto endpoints = s.report("ns1").services.front().endpoints;
        CHECK(endpoints[0].fit);
        CHECK(endpoints[1].fit == !keys.empty());
    }
}
