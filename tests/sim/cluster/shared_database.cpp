// L15a: a switch belongs to the database, and so to all its services on all nodes.
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

using policies::Approve;
using policies::Move;
using Step = Hook::Step;

const std::string api = "api.gtm.example.com", shop = "shop.gtm.example.com";
const std::string api_east = "10.1.0.2:8080", api_west = "10.2.0.2:8080";

/// A service with addresses of its own, on the database of sites().
std::string service(const std::string& label, const std::string& keys = pair_service) {
    const std::string host = label == "api" ? "2" : "1";
    const std::string all = sites_with(2, {label, keys},
                                       "east: {addresses: [10.1.0." + host +
                                           "], stateful: [10.1.0.1]}\n"
                                           "west: {addresses: [10.2.0." +
                                           host + "], stateful: [10.2.0.1]}\n");
    return all.substr(all.find("  " + label + ".gtm"));
}

std::string file_with(const std::string& services) { return sites(2, {}, with_references) + services; }
std::string both(const std::string& keys = pair_service) {
    return file_with(service("api", keys) + service("shop", keys));
}

bool all_answer(const PairStory& s, const std::string& site) {
    return std::ranges::all_of(s.running(), [&](const std::string& node) {
        return s.answers(node, "api") == site && s.answers(node, "shop") == site;
    });
}

std::string request_for_approval(const PairStory& s) {
    for (const policies::ServiceReport& r : s.report("ns2").services)
        if (r.running && r.running->waits()) return r.running->id;
    return {};
}

policies::CommandResult freeze(PairStory& s, const std::string& name) {
    return s.command("ns2", policies::SetOverride{.scope = {name},
                                                  .reason = "upgrade",
                                                  .kind = policies::Override::Kind::freeze});
}

/// The label of the service under whose name no hook has run.
std::string bystander(PairStory& s) { return s.runbook().runs().front().service == api ? "shop" : "api"; }

} // namespace

TEST_CASE("L15a: a move that would take another service down is refused") {
    PairStory s(false, both());
    s.target(api_west, saying::status(503));
    s.runs(10s);
    for (const auto& result : {s.command("ns1", Move{shop, "west", true}),
                               s.command("ns1", Move{shop, "west"}), s.failover("ns1", "shop", "west")}) {
        CHECK_FALSE(result.accepted);
        CHECK(mentions(result.message, api));
    }
    SUBCASE("unless the operator accepts that, also on the node that passes the command on") {
        CHECK(s.command("ns1", Move{.service = shop, .to = "west", .accept_unhealthy = true}).accepted);
    }
    SUBCASE("and the failover from a lost primary is not") { s.lose_power(s.home); }
    s.runs(30s);
    CHECK(all_answer(s, "west"));
}

TEST_CASE("L15a: no option moves another service into its drain") {
    Drill s{both()};
    s.runs(20s);
    REQUIRE(s.drain("api", "west").accepted);
    CHECK_FALSE(s.command(Move{.service = shop, .to = "west", .accept_unhealthy = true}).accepted);
}

TEST_CASE(
    "L15a: a standby application that fails during the announcement stops the switchover before its fence") {
    Drill s{both(pair_service + "ttl: {min: 2s, max: 20s}\n")};
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    s.target(api_west, saying::status(503));
    s.runs(40s);
    CHECK(s.runbook().text() == "");
    CHECK(mentions(s.approve(s.waiting_switch("shop")).message, "--accept-unhealthy"));
    CHECK(s.gives_up("api").accepted);
    CHECK_FALSE(s.report("shop").running);
}

TEST_CASE("L15a: the freeze of one service holds the database while its site responds") {
    PairStory s(false, file_with(service("api") + service("cart") + service("shop")));
    const auto reply = freeze(s, shop);
    CHECK(std::ranges::any_of(reply.details,
                              [](const auto& line) { return mentions(line, "needs approval"); }));
    CHECK(mentions(s.command("ns2", Move{api, "west"}).message, "--while-frozen"));
    s.database(s.home).crash();
    s.runs(90s);
    CHECK(s.hooks_run() == "");
    const std::string id = request_for_approval(s);
    CHECK(mentions(s.alarm("ns2", "approval"), id + " --while-frozen"));
    CHECK_FALSE(s.command("ns2", Approve{id}).accepted);
    CHECK(s.command("ns2", Approve{id}, true).accepted);
    s.runs(20s);
    CHECK(all_answer(s, "west"));
}

TEST_CASE("L15a: the reply to a freeze names a switch that it can no longer hold") {
    PairStory s(false, both());
    s.runbook().programs[Step::fence].takes = 5s;
    REQUIRE(s.command("ns2", Move{shop, "west"}).accepted);
    s.run_until_hook(Step::fence);
    CHECK(std::ranges::any_of(freeze(s, api).details,
                              [](const auto& line) { return mentions(line, "so it continues"); }));
}

TEST_CASE("L15a: after the loss of the site, the services that are not frozen fail over") {
    PairStory s(false, both());
    REQUIRE(freeze(s, api).accepted);
    s.runs(5s);
    CHECK(s.not_ready(s.away) == "");
    s.lose_power(s.home);
    s.runs(30s);
    CHECK(s.answers("ns2", "shop") == "west");
    CHECK(s.answers("ns2", "api") == "east");
}

TEST_CASE(
    "L15a: a switchover lowers every TTL on both nodes, waits for the longest, and moves every service") {
    for (const bool frozen : {false, true}) {
        CAPTURE(frozen);
        PairStory s(false, file_with(service("api", pair_service + "ttl: {min: 2s, max: 30s}\n") +
                                     service("shop", pair_service + "ttl: {min: 2s, max: 10s}\n")));
        if (frozen) REQUIRE(freeze(s, "").accepted);
        REQUIRE(s.report("ns1").services.front().ttl == 30);
        REQUIRE(s.command("ns2", Move{shop, "west"}, frozen).accepted);
        s.runs(500ms);
        for (const std::string& node : s.running())
            for (const policies::ServiceReport& r : s.report(node).services) CHECK(r.ttl == 2);
        s.runs(29s);
        CHECK(s.hooks_run() == "");
        s.runs(20s);
        CHECK(all_answer(s, "west"));
    }
}

TEST_CASE("L15a: all services follow a promotion whose fence was skipped") {
    PairStory s(false, both());
    for (const Step step : {Step::fence, Step::rejoin}) s.runbook().programs[step].failure = "exit status 1";
    s.target(api_east, saying::status(503));
    s.runs(20s);
    const std::string id = request_for_approval(s);
    REQUIRE(s.command("ns2", Approve{id}).accepted);
    s.runs(10s);
    REQUIRE(s.command("ns2", Approve{.switch_id = id, .accept_two_primaries = true}).accepted);
    s.runs(20s);
    CHECK(all_answer(s, "west"));
    s.runbook().programs[Step::rejoin].failure.clear();
    CHECK(s.command("ns1", policies::RetryRejoin{shop}).accepted);
    s.runs(10s);
    CHECK(s.database(s.home).role() == Role::standby);
}

TEST_CASE("L15a: no approval is requested for a failover that is due to start automatically") {
    for (const std::string& keys : {pair_service, by_approval}) {
        PairStory s(false, file_with(service("api", keys) + service("shop")));
        s.target(api_east, saying::status(503));
        s.runs(20s);
        REQUIRE(request_for_approval(s) != "");
        s.database(s.home).crash();
        s.runs(20s);
        CHECK(request_for_approval(s) == "");
        const auto services = s.report("ns2").services;
        REQUIRE((services[0].coming_failover && services[1].coming_failover));
        CHECK(services[0].coming_failover->starts == services[1].coming_failover->starts);
        s.runs(1min);
        CHECK(all_answer(s, "west"));
    }
}

TEST_CASE("L15a: a failed preflight withdraws the readiness of every service") {
    for (const bool shipped : {true, false}) {
        CAPTURE(shipped);
        Drill s{both(follow + "failover: {mode: automatic, after: 0s}\nhooks: {use: postgresql" +
                     (shipped ? "" : ", preflight: {exec: [/srv/preflight]}") + "}\n")};
        s.runs(70s);
        CHECK(s.runbook().runs().size() == (shipped ? 1 : 2));
        REQUIRE(s.report("api").automatic_off == "");
        s.program(Step::preflight).failure = "exit status 1: permission denied";
        REQUIRE(s.preflight("shop").accepted);
        s.runs(10s);
        CHECK(mentions(s.report("api").automatic_off, "preflight"));
        CHECK(s.runbook().runs().size() == (shipped ? 2 : 4));
    }
}

TEST_CASE("L15a: a switch outlives the service under whose name its hook runs") {
    for (const bool renamed : {false, true}) {
        CAPTURE(renamed);
        PairStory s(false, both());
        s.runbook().programs[Step::promote].takes = 20s;
        s.lose_power(s.home);
        s.run_until_hook(Step::promote);
        const std::string heir = renamed ? "store" : bystander(s);
        s.reload("ns2", file_with(service(heir)));
        s.runs(40s);
        CHECK(s.hooks_run() == s.failover_hooks());
        const policies::ServiceReport report = s.report("ns2").services.front();
        CHECK(report.active == "west");
        CHECK((report.last_switch && report.last_switch->done));
    }
}

TEST_CASE("L15a: a start without the service of a switchover does not leave its primary fenced") {
    Drill s{both(automatic)};
    s.program(Step::fence).takes = 1s;
    s.runs(20s);
    REQUIRE(s.command(Move{shop, "west"}).accepted);
    const auto is_stopped = [&] { return s.database("east").state() != Database::State::running; };
    REQUIRE(s.runs_until(is_stopped, 1min));
    s.kill_daemon();
    s.reload(file_with(service("api", automatic)));
    s.start();
    s.runs(25s);
    CHECK(s.answers("api") == "west");
    CHECK_FALSE(s.alarm("abandoned"));
}

TEST_CASE("L15a: a rollout renames the service of a switchover, in either order") {
    for (const bool runner_first : {false, true}) {
        CAPTURE(runner_first);
        PairStory s(false, file_with(service("shop")));
        s.runbook().programs[Step::promote].takes = 28s;
        REQUIRE(s.command("ns2", Move{shop, "west"}).accepted);
        s.run_until_hook(Step::promote);
        s.reload(runner_first ? "ns2" : "ns1", file_with(service("store")));
        s.runs(15s);
        CHECK(s.report("ns1").services.front().running_on == "ns2");
        s.reload(runner_first ? "ns1" : "ns2", file_with(service("store")));
        s.runs(1min);
        CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin east");
        for (const std::string& node : s.running()) {
            CHECK(s.report(node).services.front().active == "west");
            CHECK_FALSE(s.report(node).services.front().running);
        }
    }
}

TEST_CASE("L15a: a rejoin outlives its service, through a reload or a start") {
    for (const bool restarts : {false, true})
        for (const bool renamed : {false, true}) {
            CAPTURE(restarts);
            CAPTURE(renamed);
            PairStory s(false, both());
            s.lose_power(s.home);
            s.runs(30s);
            if (restarts) s.stop_node("ns2");
            for (const char* node : {"ns1", "ns2"})
                s.reload(node, file_with(service(renamed ? "store" : bystander(s))));
            if (restarts) s.start_node("ns2");
            s.runs(10s);
            s.regain_power(s.home);
            s.runs(30s);
            CHECK(s.hooks_run() == s.failover_hooks() + ", rejoin east");
        }
}

TEST_CASE("L15a: when its freeze ends, a service follows the failover of one that was removed") {
    PairStory s(false, both());
    REQUIRE(freeze(s, api).accepted);
    s.runs(5s);
    s.lose_power(s.home);
    s.runs(30s);
    s.stop_node("ns2");
    for (const char* node : {"ns1", "ns2"}) s.reload(node, file_with(service("api")));
    s.start_node("ns2");
    s.regain_power(s.home);
    s.runs(30s);
    REQUIRE(s.answers("ns2", "api") == "east");
    REQUIRE(s.command("ns2", policies::EndOverride{.scope = {api}, .kind = policies::Override::Kind::freeze})
                .accepted);
    s.runs(40s);
    for (const std::string& node : s.running()) CHECK(s.answers(node, "api") == "west");
    CHECK(s.database(s.home).role() == Role::standby);
}

TEST_CASE("L15a: without an heir a switch ends with an alarm, and its hook blocks others until it ends") {
    Drill s{file_with(service("shop"))};
    s.program(Step::fence).takes = 9s;
    s.runs(20s);
    s.kill("east");
    REQUIRE(s.runs_until([&] { return !s.runbook().runs().empty(); }, 30s));
    s.reload(file_with(service("store", automatic)));
    s.runs(2s);
    CHECK(mentions(alarm_text(s, "abandoned"), shop));
    CHECK(mentions(s.failover("store", "west").message, "still runs"));
    s.runs(10s);
    CHECK_FALSE(mentions(s.failover("store", "west").message, "still runs"));
}
