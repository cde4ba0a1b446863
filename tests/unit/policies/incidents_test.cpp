// What has one cause is told as one thing, and of each service how it stands.
#include "config/sentence.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/incidents/moments.hpp"
#include "policies/report/alarms.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

Report reported(const Desk& d) {
    Report r = d.engine.report(d.now);
    group_incidents(r);
    return r;
}

const Incident* find(const Report& r, const std::string& id) {
    const auto found = std::ranges::find(r.incidents, id, &Incident::id);
    return found == r.incidents.end() ? nullptr : &*found;
}

std::string incident_of(const Report& r, const std::string& service, const std::string& alarm) {
    for (const Alarm& a : r.alarms)
        if (a.service == service && a.id == alarm) return a.incident;
    return "no such alarm";
}

} // namespace

TEST_CASE("a drain by tag is the cause for services that have the tag, and for nobody else") {
    Model m = world(3);
    serve(m, "plain", Weighted{}).endpoints[0].weight = 0;
    serve(m, "tagged", Weighted{}).tags = {"payments"};
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.beats(30);
    REQUIRE(d.command(SetOverride{.scope = {"", site_name(0), "payments"}, .reason = "works"}).accepted);
    d.beats(5);
    Report r = d.engine.report(d.now);
    const std::string plain = r.services[0].name, tagged = r.services[1].name;
    for (const std::string& name : {plain, tagged})
        r.alarms.push_back({"objectives", Severity::warning, name, "", "too few sites", d.now.mono});
    group_incidents(r);
    CHECK(incident_of(r, tagged, "objectives") == "override-" + r.overrides.front().id);
    CHECK(incident_of(r, plain, "objectives") == "service-" + plain + "-objectives");
}

TEST_CASE("a datacenter that answers again stays one incident until its services are back") {
    Model m = world(2);
    serve(m, "api", in_order(2));
    serve(m, "www", Weighted{});
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.beats(60);
    d.now_sees(site_name(0), Sight::refuse);
    d.beats(10);
    const std::string id = "datacenter-" + site_name(0);
    const Report dead = reported(d);
    REQUIRE(find(dead, id));
    CHECK_FALSE(find(dead, id)->ending);
    d.now_sees(site_name(0), Sight::pass);
    d.beats(3);
    const Report back = reported(d);
    for (const Incident& i : back.incidents) CAPTURE(i.text);
    REQUIRE(find(back, id));
    CHECK(find(back, id)->ending);
    CHECK(find(back, id)->since == find(dead, id)->since);
}

TEST_CASE("a service says how it stands: its worst alarm, and since when it is in its state") {
    Model m = world(2);
    serve(m, "api", in_order(2));
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.beats(30);
    CHECK(reported(d).services.front().trouble == Severity::info);
    CHECK_FALSE(reported(d).services.front().state_since);
    const Instant fault = d.now.mono;
    d.now_sees(site_name(0), Sight::refuse);
    d.beats(30);
    const ServiceReport moved = reported(d).services.front();
    CHECK(moved.trouble == Severity::warning);
    CHECK(moved.incident == "datacenter-" + site_name(0));
    CHECK_FALSE(moved.state_since); // It has not been serving only since the outage began.
    d.now_sees(site_name(1), Sight::refuse);
    d.beats(30);
    const ServiceReport down = reported(d).services.front();
    CHECK(down.impact == Impact::failing);
    CHECK(down.trouble == Severity::critical);
    CHECK(*down.state_since - fault >= 50s); // not when the first site failed
}

TEST_CASE("before a primary is known, an outage is due to the site that has the clients") {
    Model m = world(2);
    serve(m, "api", in_order(2));
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.beats(30);
    for (const int site : {0, 1}) {
        d.now_sees(site_name(site), Sight::refuse);
        d.beats(30);
    }
    Report r = d.engine.report(d.now);
    ServiceReport& api = r.services.front();
    api.endpoints[0].in_plan = true;
    api.endpoints[1].in_plan = false;
    SUBCASE("with a runbook") { api.runs_runbook = true; }
    SUBCASE("without one it is due to the last failure") {}
    group_incidents(r);
    CHECK(incident_of(r, api.name, "all_down") == "datacenter-" + site_name(api.runs_runbook ? 0 : 1));
}

TEST_CASE("an approval that would make two primaries is not the next step: to stop the old one is") {
    Report r{.at = at(1h)};
    ServiceReport shop{.name = "shop.test", .state = ServiceStatus::switching};
    shop.running = Switch{.id = "shop.test:e1:west", .from = "east", .to = "west", .wait = Wait{}};
    shop.stake =
        Stake{.first = "stop the database in east", .command = "fairwayctl approve shop.test:e1:west"};
    r.services.push_back(shop);
    r.alarms = {{"approval", Severity::critical, "shop.test", "west", "It waits for you.", dawn}};
    group_incidents(r);
    REQUIRE(r.incidents.size() == 1);
    CHECK(r.incidents.front().next.empty());
    CHECK(r.incidents.front().outcome == "1 service needs approval. First stop the database in east.");
    r.services.front().stake->first.clear();
    group_incidents(r);
    CHECK(r.incidents.front().next == std::vector<std::string>{"fairwayctl approve shop.test:e1:west"});
}

TEST_CASE("a reason becomes a sentence; what is typed stays as it is typed") {
    CHECK(as_sentence("the primary is in west") == "The primary is in west.");
    for (const std::string name : {"iad", "www", "backup", "a", "no"})
        CHECK(as_sentence(name + " is down") == name + " is down.");
    CHECK(as_sentence("127.0.0.1:80 refuses") == "127.0.0.1:80 refuses.");
    CHECK(as_sentence("web 127.0.0.1:80: refused") == "web 127.0.0.1:80: refused.");
    CHECK(as_sentence("to go on: fairwayctl approve x") == "To go on: fairwayctl approve x");
    CHECK(as_sentence("see fairwayctl status. It goes on") == "See fairwayctl status. It goes on.");
    CHECK(as_sentence("ann has drained it (works).") == "ann has drained it (works).");
    CHECK(as_sentence("") == "");
}

TEST_CASE("what happened together is told together, a few changes and what people did by themselves") {
    const WallTime t = dawn_wall;
    std::vector<HistoryEntry> all;
    for (int i = 0; i < 6; ++i) all.push_back({t + i * 1s, "member-down", "", "east"});
    for (int i = 0; i < 4; ++i) all.push_back({t + 6s, "plan-changed", "s" + std::to_string(i % 3), ""});
    all.push_back({t + 7s});
    all.push_back({t + 8s, "redundancy-lost", "s1", "", Severity::warning});
    all.push_back({t + 60s, "served", "s1", ""});
    const auto moments = moments_of(all);
    REQUIRE(moments.size() == 4);
    CHECK(moments[0].count == 10);
    CHECK(moments[0].text == "6 checks fail in east, 3 services have a new answer");
    for (std::size_t i = 1; i < moments.size(); ++i) CHECK(moments[i].text.empty());
    CHECK(moments.back().first == 12);
}

TEST_CASE("a site of a pair that has just returned is no broken private link") {
    const auto blames_link = [](int connected_seconds, Vote east_on_west) {
        Report r;
        r.at.mono += std::chrono::seconds(connected_seconds);
        r.cluster.emplace();
        r.cluster->pair = true;
        r.cluster->self = "ns2";
        r.cluster->nodes = {{"ns1", "east", false, true}, {"ns2", "west", false, true}};
        r.members = {{.datacenter = "east", .votes = {Vote::pass, Vote::silent}, .stateful = true},
                     {.datacenter = "west", .votes = {east_on_west, Vote::pass}, .stateful = true}};
        r.alarms = {make_alarm(AlarmId::notifications, "An Alertmanager does not respond.", {})};
        group_incidents(r);
        return r.alarms[0].incident == "database-link";
    };
    CHECK_FALSE(blames_link(6, Vote::pass));
    CHECK(blames_link(6, Vote::silent));
    CHECK(blames_link(60, Vote::pass));
}
