// How soon clients leave a site that fails wholly or in part, and that they leave no other (L2a, L2b).
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/web_pair.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string east_target = "10.1.0.1:8080", west_target = "10.2.0.1:8080";
const std::vector<Stands> pair_nodes{{"ns1", "east"}, {"ns2", "west"}},
    cluster_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

void fail_at_random(World& world, const std::string& target, double share, std::uint64_t seed,
                    const Sight& failure = saying::status(503)) {
    world.target(target).script = [random = Random(seed), share, failure]() mutable {
        return random.chance(share) ? failure : Sight{};
    };
}

/// No `fall` failures come in a row.
void fail_one_in_three(World& world, const std::string& target) {
    world.target(target).script = [n = 0]() mutable { return ++n % 3 == 0 ? saying::status(503) : Sight{}; };
}

/// Two sites with a pair or a cluster of three, and a pager.
struct Estate : ClusterStory {
    explicit Estate(bool is_pair, std::uint64_t seed = 1)
        : ClusterStory(WebPair::file(weighted), is_pair ? pair_nodes : cluster_nodes, is_pair ? as_pair : "",
                       seed) {
        allow_outages();
        compare_answers(false);
        pager.runs(1min);
    }
    Pager pager{*this};
};

} // namespace

TEST_CASE("L2b: a silent site leaves within 5.1 s, unless the file sets a tolerance or lacks references") {
    const std::string tolerant = with_references + "defaults: {check: {fall: 3}}\n";
    for (const std::string& top : {with_references, tolerant, std::string()})
        for (std::uint64_t seed = 1; seed <= 10; ++seed) {
            Drill s{sites(2, {{"www", weighted}}, top), seed};
            s.runs(1min);
            const Moment fault = s.kill("east");
            s.runs(20s);
            CHECK(s.named("www", "east", fault + 5100ms) == (top != with_references));
            CHECK_FALSE(s.named("www", "east", fault + 9s));
        }
}

TEST_CASE("L2b: how often a short silence moves clients") {
    const auto moves_after = [](Duration silence) {
        int moved = 0;
        for (int phase = 0; phase < 100; ++phase) {
            Drill s{sites(2, {{"www", weighted}}, with_references), static_cast<std::uint64_t>(phase + 1)};
            s.runs(15s + phase * 20ms);
            const Moment fault = s.target(east_target, saying::nothing());
            s.runs(silence);
            s.target_works(east_target);
            s.runs(8s);
            moved += s.moves("www", fault) > 0 ? 1 : 0;
        }
        MESSAGE("a silence of ", seconds(silence), " s moved clients ", moved, " times in 100");
        return moved;
    };
    CHECK(moves_after(2s) == 0);
    CHECK(moves_after(3s) < 60);
    CHECK(moves_after(4s) > 50);
    CHECK(moves_after(5s) == 100);
}

TEST_CASE("L2b: a target that responds within its timeout is never unhealthy") {
    Drill s{sites(2, {{"www", weighted}}, with_references)};
    s.runs(1min);
    Random random(1);
    for (int n = 0; n < 1000; ++n) {
        s.world().target(east_target).slow = random.between(0ms, 1900ms);
        s.runs(random.between(100ms, 3s));
    }
    CHECK(s.count(Change::member_down) == 0);
}

TEST_CASE("L2b: a target that is always slow gets no further probes") {
    Drill s{sites(2, {{"www", weighted}}, with_references)};
    s.world().target(east_target).slow = 1200ms;
    s.runs(10min);
    CHECK(s.world().target(east_target).looks <= s.world().target(west_target).looks + 5);
    CHECK(s.ttl("www") == 10);
}

TEST_CASE("L2b: a short break of a node's uplink takes no other site out") {
    for (int phase = 0; phase < 100; ++phase) {
        Drill s{sites(2, {{"www", weighted}}, with_references + "node: {datacenter: east}\n"),
                static_cast<std::uint64_t>(phase + 1)};
        s.runs(15s + phase * 20ms);
        const Moment cut = s.cut_uplink();
        s.runs(2s + phase % 4 * 1s);
        s.mend_uplink();
        s.runs(10s);
        CHECK(s.moves("www", cut) == 0);
        CHECK(s.count(Change::self_doubt) == 0);
    }
}

TEST_CASE("L2b: a failover with hooks keeps its timing beside a service that moves freely") {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Drill s{sites(2, {{"shop", automatic}, {"www", weighted}}, with_references), seed};
        s.runs(1min);
        const Moment lost = s.kill("east");
        s.runs(30s);
        CHECK(s.first(Change::switch_started, lost).value() >= lost + 6500ms - 100ms);
        CHECK(s.ttl("shop") == 10);
    }
}

TEST_CASE("the default TTL falls while a target in the answer is in doubt, or one is recovering") {
    Drill s{sites(2, {{"www", ordered("east, west")}, {"set", ordered("east, west") + "ttl: 10s\n"}})};
    s.runs(1min);
    s.target(west_target, saying::refused());
    s.runs(10s);
    CHECK(s.ttl("www") == 10);
    s.target_works(west_target);
    s.runs(20s);
    CHECK(s.ttl("www") == 2);
    s.runs(40s);
    CHECK(s.ttl("www") == 10);
    s.target(east_target, saying::nothing());
    s.runs(2600ms);
    CHECK(s.answers("www") == "east");
    CHECK(s.ttl("www") == 2);
    CHECK(s.ttl("set") == 10);
    s.runs(20s);
    CHECK(s.answers("www") == "west");
    CHECK(s.ttl("www") == 10);
}

TEST_CASE("L2a: a site with errors leaves, stays out, pages once, and returns when they end") {
    for (const bool is_pair : {true, false})
        for (std::uint64_t seed = 1; seed <= 6; ++seed) {
            Estate s(is_pair, seed);
            fail_at_random(s.world(), east_target, 0.3, seed);
            s.pager.runs(90s);
            const Moment settled = s.now();
            s.pager.runs(5min);
            INFO(is_pair, " ", seed, "\n", s.pager.log());
            CHECK(s.answers("ns1", "www") == "west");
            CHECK(s.moves("www", settled) == 0);
            CHECK(s.pager.take() == "warning site-east");
            s.world().target(east_target).script = nullptr;
            s.pager.runs(is_pair ? 2min : 12min); // The first votes of three may waver, which is damped.
            CHECK(s.answers("ns1", "www") == "east+west");
            CHECK(s.pager.take() == "resolved site-east");
        }
}

TEST_CASE("L2a: the reason has the count and the error, and `100%` keeps the site") {
    for (const std::string rate : {"20%", "100%"}) {
        Drill s{sites(
            2, {{"www", "policy: weighted\napplication: {type: http, port: 8080, max_failure_rate: " + rate +
                            "}\n"}})};
        s.runs(1min);
        fail_one_in_three(s.world(), east_target);
        s.runs(2min);
        CHECK((s.answers("www") == "west") == (rate == "20%"));
        const std::string text = alarm_text(s, rate == "20%" ? "endpoint_unfit" : "flaky_target");
        CHECK(mentions(text, "has failed 10 of its last 30 probes"));
        CHECK(mentions(text, "503"));
    }
}

TEST_CASE("L2a: the probe that reaches the limit removes a target, and no later pass does") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    int probes = 0;
    s.world().target(east_target).script = [&] { return ++probes % 3 == 0 ? saying::status(503) : Sight{}; };
    for (int step = 0; step < 12000 && s.count(Change::member_down) == 0; ++step) s.runs(10ms);
    CHECK(s.count(Change::member_down) == 1);
    CHECK(probes == 6 * 3);
}

TEST_CASE("L2a: a target recovers from an outage as usual, also if it was close to the limit") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    s.world().target(east_target).script = [n = 0]() mutable {
        ++n;
        if (n <= 15) return n % 3 == 1 ? saying::status(503) : Sight{};
        return n <= 22 ? saying::refused() : Sight{};
    };
    s.runs(55s);
    REQUIRE(s.answers("www") == "west");
    CHECK(mentions(s.report().services[0].endpoints[0].reason, "recovering"));
}

TEST_CASE("L2a: outages are no rate of failures") {
    Drill s{sites(2, {{"www", weighted}}, "defaults: {check: {fall: 10}}\n")};
    s.runs(1min);
    for (int restart = 0; restart < 2; ++restart) {
        s.target(east_target, saying::refused());
        s.runs(2200ms);
        s.target_works(east_target);
        s.runs(5s);
    }
    CHECK(s.count(Change::member_down) == 0);
}

TEST_CASE("L2a: with 15 % errors everywhere, each site is out for under 5 % of the time") {
    Drill s{sites(2, {{"www", weighted}})};
    fail_at_random(s.world(), east_target, 0.15, 1);
    fail_at_random(s.world(), west_target, 0.15, 2);
    std::map<std::string, int> alone;
    const auto minutes = static_cast<int>(3 * a_quiet_day() / 1min);
    for (int minute = 0; minute < minutes; ++minute) {
        s.runs(1min);
        ++alone[s.answers("www")];
    }
    CHECK(alone["east"] < minutes / 20);
    CHECK(alone["west"] < minutes / 20);
}

TEST_CASE("L2a: errors in all sites page once as critical, until five minutes after their end") {
    for (const bool is_pair : {true, false}) {
        Estate s(is_pair);
        const Moment began = s.now();
        for (const std::string& target : {east_target, west_target})
            fail_at_random(s.world(), target, 0.3, target == east_target ? 1 : 2);
        s.pager.runs(20min);
        INFO(is_pair, "\n", s.pager.log());
        CHECK(s.answers("ns1", "www") == "east+west");
        CHECK(mentions(s.pager.take(), "critical"));
        CHECK(mentions(s.pager.log(), "failing"));
        CHECK(s.report("ns1").incidents.at(0).outcome == "1 service has errors.");
        CHECK(s.count("ns1", Change::all_down, began + 2min) == 0);
        for (const std::string& target : {east_target, west_target})
            s.world().target(target).script = nullptr;
        s.pager.runs(4min);
        CHECK(mentions(s.alarm("ns1", "high_error_rate"), "recovering"));
        CHECK(s.pager.take() == "");
        s.pager.runs(3min);
        CHECK(s.report("ns1").alarms.empty());
    }
}

TEST_CASE("L2a: the alarm about errors outlasts a short outage of one server") {
    Drill s{sites_with(1, {"www", weighted}, "east: {addresses: [10.1.0.1, 10.1.0.2]}\n")};
    s.runs(1min);
    for (const char* target : {"10.1.0.1:8080", "10.1.0.2:8080"}) fail_one_in_three(s.world(), target);
    s.runs(2min);
    REQUIRE(s.alarm("high_error_rate"));
    s.world().target(east_target).script = [] { return saying::refused(); };
    s.runs(10s);
    REQUIRE(s.addresses("www", "east").size() == 1);
    fail_one_in_three(s.world(), east_target);
    for (int second = 0; second < 90; ++second) {
        s.runs(1s);
        REQUIRE(s.alarm("high_error_rate"));
    }
    CHECK(s.addresses("www", "east").size() == 2);
}

TEST_CASE("L2a: a node whose uplink loses packets does not remove the other site") {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Drill s{sites(2, {{"www", weighted}}, with_references + "node: {datacenter: east}\n"), seed};
        s.runs(1min);
        fail_at_random(s.world(), west_target, 0.25, seed, saying::nothing());
        fail_at_random(s.world(), "198.51.100.1:53", 0.25, seed + 100, saying::nothing());
        s.runs(5min);
        CHECK(s.count(Change::plan_changed, 1min) == 0);
    }
}

TEST_CASE("L2a: errors that follow the clients remove neither site for ten minutes") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    fail_one_in_three(s.world(), east_target);
    s.runs(1min);
    REQUIRE(s.answers("www") == "west");
    fail_one_in_three(s.world(), west_target);
    s.runs(1min);
    CHECK(s.answers("www") == "east+west");
    s.world().target(west_target).script = nullptr;
    s.runs(8min);
    CHECK(s.answers("www") == "east+west");
    s.runs(3min);
    CHECK(s.answers("www") == "west");
}

TEST_CASE("L2a: a site that struggles returns in the moment in which its replacement dies") {
    Drill s{sites(2, {{"www", weighted + "on_all_down: nodata\n"}})};
    s.runs(1min);
    fail_one_in_three(s.world(), east_target);
    s.runs(1min);
    REQUIRE(s.answers("www") == "west");
    s.target(west_target, saying::refused());
    s.runs(3s);
    CHECK(s.answers("www") == "east");
    CHECK(s.count(Change::all_down) == 0);
}

TEST_CASE("L2a: a target is removed only for a replacement that is checked and can serve") {
    const std::string east = "east: {addresses: [10.1.0.1]}\n";
    for (const std::string& file :
         {sites_with(2, {"www", weighted}, east + "west: {addresses: [10.2.0.1], unchecked: true}"),
          sites_with(2, {"www", weighted}, east + "west: {addresses: [10.2.0.1], weight: 0}"),
          sites_with(1, {"www", weighted + "min_healthy: 2\n"}, "east: {addresses: [10.1.0.1, 10.1.0.2]}"),
          sites(2, {{"www", by_approval}})}) {
        Drill s{file};
        s.runs(1min);
        fail_one_in_three(s.world(), east_target);
        s.runs(3min);
        CHECK(s.count(Change::member_down) == 0);
    }
    Drill s{sites_with(1, {"www", weighted}, "east: {addresses: [10.1.0.1, 10.1.0.2]}")};
    s.runs(1min);
    fail_one_in_three(s.world(), east_target);
    s.runs(1min);
    CHECK(s.addresses("www", "east") == std::vector<std::string>{"10.1.0.2"});
}

TEST_CASE("L19: a name server that is stopped during the maintenance of its datacenter pages nobody") {
    Estate s(false);
    const policies::SetOverride work{
        .scope = {"", "east"}, .reason = "power", .lasts = 1h, .kind = policies::Override::Kind::maintenance};
    REQUIRE(s.command("ns2", work).accepted);
    s.pager.runs(10s);
    s.power_off("ns1");
    s.pager.runs(15min);
    CHECK_MESSAGE(s.pager.take() == "", s.pager.log());
}
