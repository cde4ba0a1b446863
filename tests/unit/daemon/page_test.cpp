// The status page in the worst moment: 2,000 services, and a datacenter dies.
#include "daemon/json/evidence.hpp"
#include "daemon/page/service_groups.hpp"
#include "daemon/page/status.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/report/alarms.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

constexpr std::size_t services = 2000;
const std::vector<std::string> sites{"east", "eu", "west"};

std::string name_of(std::size_t i) { return "service-" + std::to_string(i) + ".gtm.example.com"; }

/// Of each service the endpoint in east has failed; every tenth waits for approval, every tenth is down.
Report worst_moment() {
    Report r;
    r.at = {Instant(10h), WallTime(std::chrono::milliseconds(1'760'000'000'000))};
    const Instant fault = r.at.mono - 5min;
    for (const std::string& site : sites) r.datacenters.push_back({.name = site, .services = 700});
    for (std::size_t i = 0; i < services; ++i) {
        ServiceReport s{.name = name_of(i),
                        .policy = i % 2 ? "weighted" : "latency",
                        .state = policies::ServiceStatus::serving,
                        .reason = "east is not fit"};
        s.tags = {i % 100 == 0 ? "payments" : "others"};
        for (const std::string& site : sites) {
            EndpointReport e{.datacenter = site, .fit = site != "east", .share = site == "east" ? 0 : 0.5};
            e.application = e.fit ? Readiness::ready : Readiness::unready;
            e.in_plan = e.fit;
            if (!e.fit && i % 10 > 3) e.left_answer = fault;
            s.endpoints.push_back(std::move(e));
            MemberReport m{.id = static_cast<MemberId>(r.members.size()), .check = "web", .kind = "http"};
            m.target = "192.0.2.1:" + std::to_string(r.members.size());
            m.datacenter = site;
            m.services = {s.name};
            m.verdict = site == "east" ? Readiness::unready : Readiness::ready;
            m.last = Observation{.outcome = site == "east" ? Outcome::fail : Outcome::pass,
                                 .reason = site == "east" ? Reason::refused : Reason::ok};
            m.since = fault;
            r.members.push_back(std::move(m));
        }
        r.alarms.push_back({"endpoint_unfit", Severity::warning, s.name, "east", "web: refused", fault});
        r.alarms.push_back({"redundancy_lost", Severity::warning, s.name, "", "survives one more", fault});
        if (i % 10 == 1) {
            s.running = Switch{.id = s.name + ":e1:west",
                               .origin = {.reason = "nothing in east answers any more"},
                               .from = "east",
                               .to = "west",
                               .wait = Wait{}};
            s.stake = Stake{.known = "Nothing in east answers any more.",
                            .loss = "The database in west was <3s> behind.",
                            .first = {},
                            .command = "fairwayctl approve " + s.running->id};
            r.alarms.push_back(
                {"approval", Severity::critical, s.name, "west", "nothing in east answers any more", fault});
        } else if (i % 10 == 2) {
            s.state = policies::ServiceStatus::all_down;
            r.alarms.push_back(make_alarm(AlarmId::all_down, "all sites are down", fault, s.name));
        }
        r.services.push_back(std::move(s));
    }
    group_incidents(r);
    return r;
}

std::size_t times(std::string_view text, std::string_view word) {
    std::size_t n = 0;
    for (std::size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) ++n;
    return n;
}

/// The journal at its worst: as much as a page reads.
std::vector<JournalLine> history() {
    std::vector<JournalLine> lines;
    for (int i = 0; i < 200; ++i) {
        JournalLine l{.number = i};
        l.entry.kind = i % 2 ? JournalEntry::Kind::command : JournalEntry::Kind::transition;
        l.entry.what = "plan-changed";
        l.entry.service = name_of(static_cast<std::size_t>(i));
        l.entry.record = R"({"reason":"east is not fit: refused","from":"east 50, west 50","to":"west 100"})";
        lines.push_back(std::move(l));
    }
    return lines;
}

} // namespace

TEST_CASE("every page stays below 300 kB when a datacenter of 2,000 services dies") {
    const Report r = worst_moment();
    page::Facts facts{r, "ns1", {}, history(), {}};
    for (const std::string& id : page::decisions_shown(r))
        facts.if_approved[id] = {"The database in west was <3s> behind.",
                                 "The promote hook runs, for <60s> at most.",
                                 "To go on: fairwayctl approve " + id};
    constexpr std::size_t most = 300'000;
    const std::string overview = page::overview(facts, {});
    CHECK(overview.size() < most);
    CHECK(page::datacenter(facts, "east").size() < most);
    CHECK(page::service(facts, r.services[1], {}, {}).size() < most);
    CHECK(overview.find("All checks in east have been failing since ") != overview.npos);
    CHECK(overview.find("200 pending approvals") != overview.npos);
    CHECK(times(overview, "class=\"decision\"") == 5);
    CHECK(times(overview, "<li>The promote hook runs, for &lt;60s&gt; at most.</li>") == 5);
    CHECK(times(overview, "The database in west was &lt;3s&gt; behind.") == 5); // the loss is told once
}

TEST_CASE("2,000 services are searched and filtered by the daemon, a hundred a page") {
    const Report r = worst_moment();
    const page::Facts facts{r, "ns1", {}, {}, {}};
    const auto shown = [&](const page::Listing& l) {
        return times(page::services(facts, l), "<tr role") - 1;
    };
    CHECK(shown({}) == 100);
    CHECK(shown({.page = 20}) == 100);
    CHECK(shown({.find = "service-199"}) == 11);
    CHECK(shown({.tag = "payments"}) == 20);
    CHECK(shown({.state = "waiting", .tag = "payments"}) == static_cast<std::size_t>(-1)); // no table
    const std::string down = page::services(facts, {.state = "down", .site = "eu", .policy = "latency"});
    CHECK(down.find("1 to 100 of 200") != down.npos);
    CHECK(down.find("/?state=down&amp;site=eu&amp;policy=latency&amp;page=2#services") != down.npos);
    CHECK(down.find("<option value=\"latency\" selected>") != down.npos);
}

TEST_CASE("services that need an operator are listed first, then those that moved") {
    const Report r = worst_moment();
    const page::Facts facts{r, "ns1", {}, {}, {}};
    const std::string first = page::services(facts, {});
    CHECK(times(first, "Needs an operator <b>400</b>") == 1);
    CHECK(times(first, "Moved <b>1200</b>") == 1);
    CHECK(times(first, "Not moved, with warnings <b>400</b>") == 1);
    const auto moved = [&](const page::Listing& l) {
        return times(page::services(facts, l), "moved from east");
    };
    CHECK(moved({.page = 4}) == 0);
    CHECK(moved({.page = 5}) == 100);
    CHECK(moved({.page = 17}) == 0);
    CHECK(moved({.state = "moved"}) == 100);
    CHECK(times(page::services(facts, {.find = "service-199"}),
                "/?find=service-199&amp;state=moved&amp;page=1#services\">Moved <b>7</b>") == 1);
}

TEST_CASE("a service has moved only while its traffic is away from where it belongs") {
    using page::Attention;
    ServiceReport s{.name = "shop.test", .preferred = "west", .followed = ClaimRecord{"west", "sys", 2}};
    s.endpoints = {{.datacenter = "east", .since = Instant(1h), .left_answer = Instant(1h + 30s)},
                   {.datacenter = "west", .fit = true, .in_plan = true}};
    s.trouble = Severity::warning;
    CHECK(page::attention_of(s) == Attention::moved);
    SUBCASE("the old primary fails again as a standby") {
        s.endpoints[0].since = Instant(5h);
        CHECK(page::attention_of(s) == Attention::warning);
    }
    SUBCASE("the old primary has rejoined") {
        s.endpoints[0].fit = true;
        s.trouble = Severity::info;
        CHECK(page::attention_of(s) == Attention::normal);
        s.preferred = "east";
        CHECK(page::attention_of(s) == Attention::moved);
        s.endpoints[0].left_answer.reset();
        CHECK(page::attention_of(s) == Attention::normal);
    }
    SUBCASE("a switchover needs an operator only if clients fail") {
        s.state = policies::ServiceStatus::no_primary;
        s.running = Switch{.phase = phase::Promoting{}};
        CHECK(page::attention_of(s) == Attention::moved);
        s.failing = true;
        CHECK(page::attention_of(s) == Attention::needs_operator);
    }
}

TEST_CASE("a cell has health, share, role and lag, and load only where it is configured") {
    Report r;
    r.datacenters = {{.name = "<east>"}};
    r.services = {{.name = "shop.test"}};
    r.services[0].endpoints = {{.datacenter = "<east>",
                                .application = Readiness::ready,
                                .stateful = Readiness::ready,
                                .fit = true,
                                .degraded = true,
                                .in_plan = true,
                                .share = 0.25,
                                .role = Role::standby,
                                .lag = 3s}};
    const auto shown = [&](std::string_view text) {
        return times(page::overview({r, "ns1", {}, {}, {}}, {}), text);
    };
    CHECK(shown("degraded</span> <b>25&nbsp;%</b> <small>standby, lag&nbsp;3s</small></div>") == 1);
    CHECK(shown("1 of 1 service degraded") == 1);
    CHECK(shown("<east>") == 0);
    CHECK(shown("Load") == 0);
    r.alarms = {{"load_unknown", Severity::warning, "shop.test", "<east>", "no load", {}}};
    CHECK(shown("Load: not reported") == 1);
    r.services[0].endpoints[0].use = 0.8;
    CHECK(shown("load 80&nbsp;%") == 1);
}

TEST_CASE("two databases that take writes never look well") {
    Report r;
    r.at = {Instant(10h), WallTime(std::chrono::milliseconds(1'760'000'000'000))};
    r.services = {{.name = "shop.test",
                   .state = policies::ServiceStatus::serving,
                   .active = "west",
                   .followed = ClaimRecord{"west", "sys", 2}}};
    r.services.front().endpoints = {{.datacenter = "east", .fit = true, .role = Role::primary},
                                    {.datacenter = "west", .fit = true, .role = Role::primary}};
    r.alarms = {make_alarm(
        policies::AlarmId::stale_claim,
        {"The database in east accepts writes, but users still go to west. Stop the one in east",
         {{"if it is the right one", "fairwayctl failover shop.test --to east --accept-claim", true}}},
        r.at.mono - 1min, "shop.test", "east")};
    group_incidents(r);
    CHECK(headline(r) ==
          "The database in east accepts writes, but users still go to west. Stop the one in east.");
    const page::Facts facts{r, "ns1", {}, {}, {}};
    for (const std::string& html :
         {page::overview(facts, {}), page::service(facts, r.services.front(), {}, {})}) {
        CHECK(html.find("serving, at risk") != html.npos);
        CHECK(html.find("/icon.svg?state=bad") != html.npos);
        CHECK(html.find("Stop the one in east.") != html.npos);
    }
    // A dead primary keeps its last role, so only the engine can tell.
    for (const bool accepts_writes : {false, true}) {
        r.services.front().endpoints.front().second_primary = accepts_writes;
        const std::string shop = page::service(facts, r.services.front(), {}, {});
        CHECK((shop.find("second primary") != shop.npos) == accepts_writes);
    }
}

TEST_CASE("the headline has the colour and the icon of the worst unplanned incident") {
    Report r;
    r.services = {{.name = "shop.test", .state = policies::ServiceStatus::serving}};
    const auto shows = [&](const std::string& mood, const std::string& label) {
        const std::string html = page::incidents({r, "ns1", {}, {}, {}});
        return times(html, "class=\"headline " + mood + "\"") == 1 &&
               times(html, "aria-label=\"" + label + "\"") == 1;
    };
    CHECK(shows("good", "Healthy"));
    r.incidents = {{.id = "override-1", .severity = Severity::warning, .planned = true, .text = "Drained."}};
    CHECK(shows("good", "Healthy"));
    r.incidents.insert(r.incidents.begin(),
                       {.id = "datacenter-east", .severity = Severity::warning, .text = "Down."});
    CHECK(shows("warn", "Warning"));
    r.incidents.front().severity = Severity::critical;
    CHECK(shows("bad", "Critical"));
    r.incidents.clear();
    r.services.front().state = policies::ServiceStatus::undecided;
    CHECK(shows("idle", "No status"));
}

TEST_CASE("the alarm reference has an anchor for each alarm") {
    const Report r;
    const std::string html = page::alarm_reference({r, "ns1", {}, {}, {}});
    CHECK(times(html, "<section") == alarm_kinds().size());
    CHECK(times(html, "id=\"stale_claim\"") == 1);
    CHECK(times(html, "`") == 0);
}

TEST_CASE("the timeline names the site that was fenced") {
    JournalLine fence;
    fence.entry.kind = JournalEntry::Kind::hook;
    fence.entry.what = "fence";
    fence.entry.service = "shop.test";
    fence.entry.datacenter = "west";
    fence.entry.record = R"({"from":"east","to":"west"})";
    const std::string html = page::journal_line(fence);
    CHECK(times(html, "</a> in <a href=\"/datacenter/east\">") == 1);
    CHECK(times(html, "west") == 0);
}

TEST_CASE("the headline begins with the effect on clients") {
    Report r;
    r.services = {{.name = "shop.test"}, {.name = "www.test"}};
    r.incidents = {{.id = "datacenter-east", .severity = Severity::warning, .text = "Down."}};
    const auto begins = [&](const std::string& text) {
        return times(page::incidents({r, "ns1", {}, {}, {}}), "<h1>" + text + " Down.</h1>") == 1;
    };
    CHECK(begins("No clients are failing."));
    r.services[0].trouble = Severity::critical;
    CHECK(begins("No clients are known to be failing."));
    r.services[0].failing = true;
    r.services[0].impact = Impact::unknown;
    CHECK(begins("Clients of shop.test may be failing."));
    r.services[1].failing = true;
    r.services[1].impact = Impact::failing;
    CHECK(begins("Clients of www.test are failing."));
    r.services[0].impact = Impact::failing;
    CHECK(begins("Clients of 2 services are failing."));
}

TEST_CASE("the page tells an automatic failover from an outage that needs an operator") {
    Report r;
    r.at = {Instant(10h), WallTime(1h)};
    r.services = {{.name = "shop.test", .fails_over = true}};
    r.alarms = {make_alarm(AlarmId::no_primary, "No database accepts writes.", {}, "shop.test")};
    group_incidents(r);
    const auto shows = [&](std::string_view text) { return times(page::overview({r, "ns1"}, {}), text) > 0; };
    r.services[0].coming_failover = ComingFailover{"west", r.at.mono + 30s};
    CHECK(
        shows("<h1>Clients of shop.test are failing. An automatic failover to west starts at 01:00:30 UTC"));
    CHECK_FALSE(shows("Needs an operator"));
    r.services[0].coming_failover.reset();
    r.services[0].running = Switch{.from = "east", .to = "west"};
    CHECK(shows("<h1>Clients of shop.test are failing. An automatic failover to west is in progress."));
    CHECK_FALSE(shows("Needs an operator"));
    r.services[0].running->wait = Wait{};
    CHECK_FALSE(shows("An automatic failover"));
    CHECK(shows("Needs an operator"));
}

TEST_CASE("an approved failover is not called automatic") {
    Report r;
    r.services = {{.name = "shop.test", .fails_over = true}};
    r.services[0].running =
        Switch{.origin = {.operator_name = "ann", .approved = true}, .from = "east", .to = "west"};
    r.alarms = {make_alarm(AlarmId::no_primary, "No database accepts writes.", {}, "shop.test")};
    group_incidents(r);
    const std::string html = page::overview({r, "ns1"}, {});
    CHECK(times(html, "The approved failover to west is in progress.") == 1);
    CHECK(times(html, "utomatic") == 0);
}

TEST_CASE(
    "the headline names a lost datacenter before a lagging standby, and a warning does not date `serving`") {
    Report r;
    r.at = {Instant(10h), WallTime(10h)};
    r.datacenters = {{.name = "east"}, {.name = "eu"}, {.name = "west"}};
    r.services = {
        {.name = "shop.test", .endpoints = {{.datacenter = "eu"}, {.datacenter = "west", .fit = true}}},
        {.name = "www.test", .endpoints = {{.datacenter = "east"}, {.datacenter = "west", .fit = true}}}};
    r.members = {{.check = "db",
                  .target = "192.0.2.2:5432",
                  .datacenter = "eu",
                  .services = {"shop.test"},
                  .verdict = Readiness::ready,
                  .requirements = Readiness::unready,
                  .stateful = true,
                  .unmet = "it lags"},
                 {.check = "web",
                  .target = "192.0.2.1:80",
                  .datacenter = "east",
                  .services = {"www.test"},
                  .verdict = Readiness::unready,
                  .last = Observation{.outcome = Outcome::fail, .reason = Reason::refused}}};
    r.alarms = {make_alarm(AlarmId::endpoint_unfit, "it lags", Instant(8h), "shop.test", "eu"),
                make_alarm(AlarmId::endpoint_unfit, "refused", Instant(9h), "www.test", "east")};
    group_incidents(r);
    REQUIRE(r.incidents.size() == 2);
    CHECK(headline(r).starts_with("All checks in east have been failing"));
    CHECK_FALSE(r.services[1].state_since);
}

TEST_CASE("a page that is made of an old report says so, and is not green") {
    Report r;
    r.services = {{.name = "shop.test"}};
    CHECK(times(page::overview({r, "ns1", 1s}, {}), "id=\"lost\"") == 0);
    const std::string html = page::overview({r, "ns1", 6s}, {});
    for (const char* part : {"id=\"lost\"", "class=\"stale\"", "<title>? No contact"})
        CHECK(times(html, part) == 1);
}

namespace {

struct Timeline {
    using enum JournalEntry::Kind;
    page::EventIndex index;
    std::int64_t number = 0;
    WallTime now{100h};

    void add(JournalEntry entry) {
        entry.at = now += 1ms;
        index.add({++number, std::move(entry), {}});
    }
    void step(const std::string& what, const std::string& reason, const std::string& service = "shop.test") {
        add({.what = what,
             .service = service,
             .record = R"({"subject":")" + service + R"(:e1:west","from":"east","to":"west","reason":")" +
                       reason + "\"}"});
    }
    void order(const std::string& what, const std::string& record, const std::string& datacenter = {}) {
        add({.kind = command,
             .what = what,
             .datacenter = datacenter,
             .who = "ann",
             .record = record,
             .result = R"({"accepted":true})"});
    }
    std::string html(const page::EventFilter& filter = {}) const {
        const Report r;
        return page::timeline({.report = r, .events = index.list(filter, 50)}, {});
    }
};

} // namespace

TEST_CASE("each attempt of a switch is one entry, with its cause, duration and operator") {
    Timeline t;
    t.step("switch-started", "The first attempt.");
    t.step("switch-obsolete", "It was aborted.");
    t.now += 1min;
    t.step("switch-waiting", "The primary is down. To continue: fairwayctl approve shop.test:e1:west");
    t.now += 3min + 39s;
    t.order("approve", R"({"id":"shop.test:e1:west","reason":"east has burnt"})");
    for (int step = 0; step < 20; ++step) t.step("switch-step", "No prepare hook is configured.");
    t.step("primary-followed", "The primary is in west.");
    t.step("switch-done", "It has moved.");
    const std::string html = t.html({.kind = "switch"});
    CHECK(times(html, "<li") - times(html, "<link") == 2);
    CHECK(html.find("switch completed") < html.find("switch ended early"));
    for (const char* part :
         {"The first attempt. It was aborted.</span>", "The primary is down. Reason: east has burnt</span>",
          "approved by ann", "took 3 min 39 s"})
        CHECK(times(html, part) == 1);
}

TEST_CASE("an incident keeps the text of its cause, an override has its duration, and a dry run no entry") {
    Timeline t;
    t.order("drain", R"({"scope":"datacenter eu"})", "eu");
    t.order("drain", R"({"scope":"datacenter eu","dry_run":true})", "eu");
    const auto incident = [&](const std::string& fields) {
        t.add({.kind = Timeline::incident, .record = "{" + fields + "}"});
    };
    incident(R"("uid":"1","severity":"warning","text":"East is down.","since":"1970-01-05T04:00:00.000Z")");
    incident(
        R"("uid":"1","severity":"warning","text":"East is recovering.","ended":"1970-01-05T04:05:00.000Z")");
    incident(R"("uid":"2","severity":"info","planned":true,"text":"Drained.")");
    t.now += 2h;
    t.add({.what = "override-expired", .record = R"({"subject":"drain:datacenter eu"})"});
    CHECK(t.index.list({}, 50).events.size() == 2);
    for (const char* part : {"East is down.", "lasted 5 min", "in force for 2 h"})
        CHECK(times(t.html(), part) == 1);
}

TEST_CASE("the failovers of 2,000 services and the switches of 300 leave the drain on the first page") {
    Timeline t;
    t.order("drain", R"({"scope":"datacenter east"})", "east");
    t.now += 1min;
    for (std::size_t i = 300; i < 2300; ++i) t.step("failover", "East is down.", name_of(i));
    for (std::size_t i = 0; i < 300; ++i) t.step("switch-started", "East is down.", name_of(i));
    CHECK(t.index.list({}, 50).events.size() == 3);
    CHECK(times(t.html(), "2000 services") == 1);
    CHECK(times(t.html(), "300 services") == 1);
    std::set<std::string> seen;
    page::EventFilter filter{.kind = "switch"};
    do {
        const page::EventList list = t.index.list(filter, 50);
        for (const page::Event& e : list.events) seen.insert(e.id);
        filter.first = list.next;
    } while (!filter.first.empty());
    CHECK(seen.size() == 301);
}

TEST_CASE("a service has the commands about its datacenters and its tags") {
    Timeline t;
    t.order("drain", R"({"scope":"datacenter east"})", "east");
    t.order("maintenance", R"({"scope":"datacenter eu"})", "eu");
    t.order("freeze", R"({"scope":"services tagged money"})");
    t.order("force-down", R"({"scope":"services tagged other in east"})", "east");
    std::vector<std::string> titles;
    for (const page::Event& e :
         t.index.list({.service = {{"shop.test", {"east", "west"}, {"money"}}}}, 50).events)
        titles.push_back(e.title);
    CHECK(titles == std::vector<std::string>{"freeze", "drain"});
}

TEST_CASE("a command that was forwarded to this node is listed once, whichever entry comes first") {
    const JournalEntry given{.kind = Timeline::command,
                             .at = WallTime(100h),
                             .what = "failback",
                             .service = "shop.test",
                             .who = "ann",
                             .from = "control socket",
                             .record = "{}",
                             .result = R"({"accepted":true})"};
    JournalEntry forwarded = given;
    forwarded.from = forwarded_command;
    std::vector both{forwarded, peer_command_entry("ns2", given, {})};
    SUBCASE("in the usual order") {}
    SUBCASE("reversed") { std::swap(both[0], both[1]); }
    Timeline t;
    for (const JournalEntry& entry : both) t.add(entry);
    CHECK(times(t.html(), "by ann") == 1);
    CHECK(times(t.html(), "(control socket on ns2)") == 1);
}

TEST_CASE("the index forgets its oldest events") {
    Timeline t;
    t.step("switch-started", "The oldest.");
    for (std::size_t i = 0; i < page::EventIndex::most_events; ++i) t.now += 1min, t.order("weight", "{}");
    CHECK(t.index.list({.kind = "switch"}, 50).events.empty());
    t.step("switch-done", "It has moved.");
    CHECK(t.index.list({.kind = "switch"}, 50).events.size() == 1);
}

TEST_CASE("the graph of a month in which a datacenter flaps all the time stays small") {
    Report r;
    r.datacenters = {{.name = "<east>"}};
    Traffic traffic{.since = WallTime(0h), .until = WallTime(720h), .step = 2h, .steps = 360};
    Traffic::Site& site =
        traffic.sites.emplace_back(Traffic::Site{"<east>", std::vector<std::uint64_t>(360, 7200)});
    for (WallTime t = traffic.since; t < traffic.until; t += 2min)
        site.spans.push_back(
            {t, t + 2min, site.spans.size() % 2 == 0 ? SiteHealth::down : SiteHealth::healthy});
    site.time = {0h, 360h, 0h, 360h, 0h};
    const std::string html =
        page::graph({.report = r, .graph = {&page::graph_range("month"), "", traffic}}, "/", {});
    CHECK(html.size() < 120'000);
    CHECK(times(html, "&lt;east&gt;: 1/s") == 120);
    CHECK(times(html, "down 15 d") == 1);
    CHECK(times(html, "<east>") == 0);
}
