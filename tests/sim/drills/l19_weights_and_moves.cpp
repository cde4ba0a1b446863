// What commands about weights, partial drains and moves refuse and announce (L19, L27).
#include "tests/sim/cluster.hpp"

#include <algorithm>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

using fairway::policies::CommandResult;
using fairway::policies::EndOverride;
using fairway::policies::Override;
using fairway::policies::SetOverride;

const std::string www_name = "www.gtm.example.com";
const std::string west_is_idle =
    "east: {addresses: [10.1.0.1], weight: 100}\nwest: {addresses: [10.2.0.1], weight: 0}\n";
const std::string west_is_backup =
    "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1], backup: true}\n";
const std::vector<Stands> node_in_each{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

SetOverride set_weights(unsigned east, unsigned west,
                        fairway::Duration lasts = fairway::policies::until_ended) {
    return {.scope = {.service = www_name},
            .reason = "release",
            .lasts = lasts,
            .kind = Override::Kind::weight,
            .weights = {{"east", east}, {"west", west}}};
}

bool mentions(const CommandResult& r, const std::string& text) {
    const auto has = [&](const std::string& line) { return line.find(text) != std::string::npos; };
    return has(r.message) || std::ranges::any_of(r.details, has);
}

} // namespace

TEST_CASE(
    "L19: expired weights stay while the configured ones lead to no healthy site, also after a restart") {
    Drill s{sites_with(2, {"www", weighted}, west_is_idle)};
    s.runs(1min);
    CHECK(mentions(s.command(set_weights(0, 100, 5min)), "the configured weights apply: east 100%, west 0%"));
    const Moment set = s.application("east", saying::refused());
    s.runs(10min);
    CHECK(s.alarm("weights_overdue"));
    for (const auto away : {2s, 600s}) {
        s.restart(away);
        s.runs(1min);
        CHECK(s.alarm("weights_overdue"));
    }
    CHECK_FALSE(s.named("www", "east", set + 1s));
    s.application_works("east");
    s.runs(1min);
    CHECK(s.answers("www") == "east");
    CHECK(s.report().overrides.empty());
    CHECK_FALSE(s.alarm("weights_overdue"));
}

TEST_CASE("L19, L27: expired weights stay on all nodes, reach a new one, and end on all") {
    ClusterStory s{sites_with(3, {"www", weighted}, west_is_idle), node_in_each};
    s.runs(1min);
    REQUIRE(s.command("ns1", set_weights(0, 100, 1min)).accepted);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(2min);
    s.kill_node("ns3");
    s.lose_disk("ns3");
    s.start_node("ns3");
    s.runs(1min);
    for (const Stands& n : node_in_each) CHECK(s.answers(n.node, "www") == "west");
    REQUIRE(s.command("ns2", EndOverride{{.service = www_name}, Override::Kind::weight, true}).accepted);
    s.runs(5s);
    for (const Stands& n : node_in_each) CHECK(s.report(n.node).overrides.empty());
}

TEST_CASE("L27: of conflicting weights those of the majority count, or else the later ones") {
    for (const bool has_majority : {true, false})
        for (std::uint64_t seed = 1; seed <= 3; ++seed) {
            ClusterStory s{sites(3, {{"www", weighted}}), node_in_each, "", seed};
            s.runs(1min);
            has_majority ? s.cut_streams_of("ns3") : s.cut_streams();
            s.runs(20s);
            REQUIRE(s.command("ns1", set_weights(100, 0)).accepted);
            s.runs(5s);
            REQUIRE(s.command("ns3", set_weights(0, 100)).accepted);
            has_majority ? s.cut_streams_of("ns3", false) : s.mend_streams();
            s.runs(30s);
            for (const Stands& n : node_in_each) {
                CHECK(s.answers(n.node, "www") == (has_majority ? "east+eu" : "eu+west"));
                CHECK_FALSE(s.alarm(n.node, "weights_conflict").empty());
            }
            const EndOverride reset{{.service = www_name}, Override::Kind::weight};
            REQUIRE((seed == 1 ? s.command("ns2", reset) : s.command("ns2", set_weights(1, 1))).accepted);
            s.runs(5s);
            for (const Stands& n : node_in_each) CHECK(s.alarm(n.node, "weights_conflict").empty());
        }
}

TEST_CASE("L27: a reset names the nodes that it has not reached") {
    ClusterStory s{sites(3, {{"www", weighted}}), node_in_each};
    s.runs(1min);
    REQUIRE(s.command("ns1", set_weights(100, 0)).accepted);
    s.runs(5s);
    s.cut_streams_of("ns3");
    s.runs(20s);
    const auto result = s.command("ns1", EndOverride{{.service = www_name}, Override::Kind::weight});
    CHECK(result.message.find("ns3 is unreachable") != std::string::npos);
}

TEST_CASE("L27: a reset by the majority outlasts weights that a minority has set meanwhile") {
    ClusterStory s{sites_with(3, {"www", weighted}, west_is_idle), node_in_each};
    s.runs(1min);
    REQUIRE(s.command("ns3", set_weights(90, 10)).accepted);
    s.runs(5s);
    s.cut_streams_of("ns3");
    s.runs(20s);
    REQUIRE(s.command("ns1", EndOverride{{.service = www_name}, Override::Kind::weight}).accepted);
    s.runs(5s);
    REQUIRE(s.command("ns3", set_weights(0, 100)).accepted);
    s.cut_streams_of("ns3", false);
    s.runs(30s);
    for (const Stands& n : node_in_each) CHECK(s.answers(n.node, "www") == "east");
    CHECK_FALSE(s.alarm("ns3", "weights_conflict").empty());
}

TEST_CASE("L19: a reload names the services whose configured weights an override hides") {
    Drill s{sites_with(2, {"www", weighted}, west_is_idle)};
    s.runs(1min);
    CHECK(s.engine().withheld(s.clock()).empty());
    REQUIRE(s.command(set_weights(50, 50)).accepted);
    CHECK(s.engine().withheld(s.clock()).ends_with("fairwayctl weight " + www_name + " --reset"));
}

TEST_CASE("L19: a partial drain or a shift beside a backup is refused, and other services are drained") {
    Drill s{sites_with(2, {"www", weighted}, west_is_backup) +
            "  api.gtm.example.com: {policy: weighted, application: web, endpoints: {east: {addresses: "
            "[10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n"};
    s.runs(1min);
    CHECK_FALSE(s.command(SetOverride{.scope = {www_name, "east"}, .reason = "heat", .share = 0.3}).accepted);
    for (SetOverride shift : {set_weights(70, 30), set_weights(0, 100)}) {
        shift.over = 10min;
        CHECK_FALSE(s.command(shift).accepted);
    }
    const auto all = s.command(SetOverride{.scope = {.datacenter = "east"}, .reason = "heat", .share = 0.3});
    CHECK(all.accepted);
    CHECK(mentions(all, www_name));
    CHECK(mentions(all, "The answers for api.gtm.example.com go from"));
    CHECK_FALSE(mentions(all, "(api.gtm.example.com"));
    CHECK(s.endpoint("api", "east").share == doctest::Approx(0.35));
}

TEST_CASE("L11: sticky borrows no IPv6 address while the client's own site has IPv4") {
    Drill s{sites_with(2, {"www", "policy: sticky\napplication: web\n"},
                       "east: {addresses: [10.1.0.1, \"fd00:1::1\"], weight: 95}\n"
                       "west: {addresses: [10.2.0.1, \"fd00:2::1\"], weight: 5}\n")};
    s.runs(1min);
    s.target("[fd00:1::1]:8080", saying::refused());
    s.runs(1min);
    CHECK(s.addresses("www", "east") == std::vector<std::string>{"10.1.0.1"});
}

TEST_CASE("L12: a move that a failback will undo says when, and its drain keeps the service away") {
    for (const bool planned : {false, true}) {
        Drill s{sites(2, {{"www", ordered("east, west") + "failback: {after: 2m}\n"}})};
        s.runs(1min);
        const CommandResult moved = planned ? s.move("www", "west") : s.failover("www", "west");
        REQUIRE(moved.accepted);
        CHECK(mentions(moved, "will fail back to east 2m after the move"));
        CHECK(mentions(moved, "fairwayctl drain --service " + www_name + " --datacenter east"));
        s.runs(100s);
        CHECK(s.answers("www") == "west");
        if (planned) REQUIRE(s.drain("www", "east").accepted);
        s.runs(5min);
        CHECK(s.answers("www") == (planned ? "west" : "east"));
    }
}

TEST_CASE("L27: a drill ends on a node that learns of a real failure from the votes of the others") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        ClusterStory s{sites(3, {{"www", weighted}}, with_references), node_in_each, "", seed};
        s.net().delay = 150ms;
        s.runs(1min);
        REQUIRE(s.lose("ns1", "east").accepted);
        s.runs(20s);
        s.target("10.2.0.1:8080", saying::nothing());
        s.runs(15s);
        for (const Stands& n : node_in_each) CHECK_FALSE(s.report(n.node).drill->running);
    }
}

TEST_CASE("L19: the receiver of a shift takes over in its first step if the other site fails") {
    Drill s{sites_with(2, {"www", weighted}, west_is_idle)};
    s.runs(1min);
    SetOverride shift = set_weights(0, 100);
    shift.over = 1h;
    REQUIRE(s.command(shift).accepted);
    s.application("east", saying::refused());
    s.runs(10s);
    CHECK(s.answers("www") == "west");
}

TEST_CASE("L19: weights whose datacenter a reload has removed raise an alarm") {
    Drill s{sites_with(3, {"www", weighted}, west_is_idle)};
    s.runs(1min);
    REQUIRE(s.command(set_weights(0, 100)).accepted);
    s.reload(
        sites_with(3, {"www", weighted},
                   "east: {addresses: [10.1.0.1], weight: 100}\neu: {addresses: [10.3.0.1], weight: 0}\n"));
    s.runs(10s);
    CHECK(alarm_text(s, "weights_conflict").find("east 100%, eu 0%") != std::string::npos);
    REQUIRE(s.command(EndOverride{{.service = www_name}, Override::Kind::weight}).accepted);
    s.runs(1s);
    CHECK_FALSE(s.alarm("weights_conflict"));
}

TEST_CASE("L19, L27: weights that were made permanent are reset only after every node has reloaded") {
    ClusterStory s{sites_with(3, {"www", weighted}, west_is_idle), node_in_each};
    s.runs(1min);
    REQUIRE(s.command("ns1", set_weights(0, 100)).accepted);
    const std::string released = sites_with(
        3, {"www", weighted}, "east: {addresses: [10.1.0.1], weight: 0}\nwest: {addresses: [10.2.0.1]}\n");
    const EndOverride reset{{.service = www_name}, Override::Kind::weight};
    for (const Stands& n : node_in_each) {
        s.reload(n.node, released);
        s.runs(5s);
        const CommandResult result = s.command("ns1", reset);
        CHECK(result.accepted == (n.node == "ns3"));
        CHECK(mentions(result, "ns3") == (n.node != "ns3"));
    }
}

TEST_CASE("L19: expired weights stay until the configured site has completed its hold-down") {
    Drill s{sites_with(2, {"www", weighted}, west_is_idle)};
    s.runs(1min);
    REQUIRE(s.command(set_weights(0, 100, 1min)).accepted);
    const Moment failed = s.application("east", saying::refused());
    s.runs(2min);
    s.application_works("east");
    s.runs(20s);
    s.application("east", saying::refused());
    s.runs(1min);
    CHECK_FALSE(s.named("www", "east", failed + 1s));
    CHECK(s.alarm("weights_overdue"));
}

TEST_CASE("L19: weights beside a partial drain are announced with its effect") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    REQUIRE(s.command(SetOverride{.scope = {www_name, "east"}, .reason = "cooling", .share = 0.5}).accepted);
    s.runs(1s);
    CHECK(mentions(s.command(set_weights(80, 20)), "these weights: east 40%, west 60%"));
}

TEST_CASE("L27: weights are discarded if the other side of a partition has drained their only site") {
    ClusterStory s{sites(3, {{"www", weighted}}), node_in_each};
    s.compare_answers(false);
    s.runs(1min);
    s.cut_streams_of("ns1");
    s.runs(10s);
    REQUIRE(s.drain("ns2", "www", "west").accepted);
    SetOverride release = set_weights(0, 100);
    release.weights["eu"] = 0;
    REQUIRE(s.command("ns1", release).accepted);
    s.cut_streams_of("ns1", false);
    s.runs(20s);
    for (const Stands& n : node_in_each) {
        CHECK(s.answers(n.node, "www") == "east+eu");
        CHECK_FALSE(s.alarm(n.node, "weights_conflict").empty());
    }
}

TEST_CASE("L19: a reload to a policy that ignores an operator's weights says so, and raises an alarm") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    REQUIRE(s.command(set_weights(0, 100)).accepted);
    for (const std::string policy :
         {"round_robin", "{type: geo, branches: [{policy: {type: sticky, weights: {east: 9, west: 1}}}]}"}) {
        s.reload(sites(2, {{"www", "application: web\npolicy: " + policy + "\n"}}));
        CHECK(s.engine().withheld(s.clock()).find("no longer apply") != std::string::npos);
        s.runs(10s);
        CHECK(s.alarm("weights_conflict"));
        s.reload(sites(2, {{"www", weighted}}));
        s.runs(10s);
        CHECK(s.answers("www") == "west");
        CHECK_FALSE(s.alarm("weights_conflict"));
    }
}

TEST_CASE("L19: a reload that gives all weight to a drained site says so") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    REQUIRE(s.drain("www", "east").accepted);
    CHECK(s.engine().withheld(s.clock()).empty());
    s.reload(sites_with(2, {"www", weighted}, west_is_idle));
    CHECK(s.engine().withheld(s.clock()).find("out of rotation in " + www_name) != std::string::npos);
}

TEST_CASE("L27: the weights of a minority are discarded if their site has died before they arrive") {
    for (const bool dies_first : {true, false}) {
        ClusterStory s{sites_with(3, {"www", weighted}, west_is_idle), node_in_each};
        s.runs(1min);
        s.cut_streams_of("ns3");
        s.runs(20s);
        REQUIRE(s.command("ns3", set_weights(0, 100)).accepted);
        if (dies_first) s.target("10.2.0.1:8080", saying::refused());
        s.runs(20s);
        s.cut_streams_of("ns3", false);
        s.runs(30s);
        s.target("10.2.0.1:8080", saying::refused());
        s.runs(20s);
        for (const Stands& n : node_in_each) {
            CHECK(s.answers(n.node, "www") == (dies_first ? "east" : "west"));
            CHECK(s.alarm(n.node, "weights_conflict").empty() != dies_first);
        }
    }
}
