// Who is paged, how often, and with which text.
#include "policies/incidents/alarm_book.hpp"
#include "policies/incidents/incident_tracker.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/incidents/page_text.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

/// Gives a tracker a report every second, and notes what a pager would get.
struct OnCall {
    IncidentTracker tracker{{}, dawn};
    Duration elapsed{};
    std::vector<Incident> causes;
    std::vector<IncidentPage> pages; ///< each revision once
    std::vector<StoredIncident> ended;
    Report last;

    void wait(Duration time) {
        for (const Duration end = elapsed + time; elapsed < end;) {
            elapsed += 1s;
            last = {.at = at(elapsed), .incidents = causes};
            for (const auto& event : tracker.update(last).events)
                if (event.incident.ended) ended.push_back(event.incident);
            for (const IncidentPage& p : last.pages)
                if (std::ranges::none_of(
                        pages, [&](const auto& q) { return q.uid == p.uid && q.revision == p.revision; }))
                    pages.push_back(p);
        }
    }
    Incident& fail(const std::string& id, const std::string& service, bool unreachable = true) {
        return causes.emplace_back(Incident{.id = id,
                                            .severity = Severity::warning,
                                            .since = at(elapsed).mono,
                                            .datacenter = "east",
                                            .services = {service},
                                            .group = "site-east",
                                            .unreachable = unreachable,
                                            .kind = parse_incident_kind(id),
                                            .in_site = true});
    }
    void restart() { tracker = IncidentTracker(tracker.stored(), at(elapsed).mono); }
};

Report grouped(const Desk& d) {
    Report r = d.engine.report(d.now);
    group_incidents(r);
    return r;
}

Desk two_healthy_sites() {
    Model m = world(2);
    serve(m, "shop", in_order(2));
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.beats(60);
    return d;
}

/// The highest severity that reaches the pager.
Severity paged_severity(const Report& r) {
    Severity worst = Severity::info;
    for (const Incident& i : r.incidents)
        if (!i.planned) worst = std::max(worst, i.severity);
    return worst;
}

} // namespace

TEST_CASE("paging: the checks of a dying site are one incident, with one page and one end") {
    OnCall o;
    for (int n = 0; n < 6; ++n) {
        o.fail("check-web-" + std::to_string(n), "s" + std::to_string(n));
        o.wait(5s);
    }
    const std::string uid = o.last.incidents.front().uid;
    CHECK(o.last.incidents.back().uid == uid);
    o.causes.clear();
    o.fail("datacenter-east", "s0");
    o.wait(10min);
    o.causes.front().services.emplace_back("slow");
    o.wait(1min);
    REQUIRE(o.pages.size() == 1);
    CHECK(o.pages.front().id == "datacenter-east");
    CHECK(o.pages.front().uid == uid);
    o.causes.clear();
    o.wait(10s);
    REQUIRE(o.ended.size() == 1);
    CHECK(o.ended.front().services.size() == 7);
    CHECK(o.last.pages.empty());
    CHECK(o.tracker.empty());
}

TEST_CASE("paging: a rise in severity, each new approval and a later outage page again; a fall does not") {
    OnCall o;
    Incident& east = o.fail("datacenter-east", "shop");
    o.wait(30s);
    std::size_t expected = 1;
    for (const char* key : {"shop approval 1", "shop approval 2", "billing failing"}) {
        east.severity = Severity::critical;
        east.urgent = {key};
        o.wait(6s);
        CHECK(o.pages.size() == ++expected);
        CHECK(o.pages.back().severity == Severity::critical);
    }
    east.severity = Severity::warning;
    east.urgent.clear();
    o.wait(30min);
    CHECK(o.pages.size() == expected);
    o.wait(31min);
    CHECK(o.pages.back().severity == Severity::warning);
    CHECK(o.ended.empty());
}

TEST_CASE("paging: a later failure of another service is a new page, with the same target or another") {
    OnCall o;
    o.fail("check-web-a", "shop", false);
    o.wait(20s);
    o.causes.front().services.emplace_back("billing");
    o.wait(20s);
    CHECK(o.pages.size() == 2);
    o.fail("check-web-b", "wiki", false);
    o.wait(20s);
    REQUIRE(o.pages.size() == 3);
    CHECK(o.pages[2].uid != o.pages[0].uid);
}

TEST_CASE("paging: changes that never stop do not hold back a critical page") {
    OnCall o;
    Incident& east = o.fail("datacenter-east", "shop");
    east.severity = Severity::critical;
    for (int n = 0; n < 11; ++n) {
        east.urgent.push_back(std::to_string(n) + " failing");
        o.wait(1s);
    }
    CHECK(o.pages.size() == 1);
}

TEST_CASE("paging: a restart neither ends a page nor repeats it") {
    OnCall o;
    o.fail("datacenter-east", "shop").urgent = {"shop failing"};
    o.wait(10min);
    const auto causes = std::exchange(o.causes, {});
    o.restart();
    o.wait(8s);
    CHECK(o.last.pages.size() == 1);
    o.fail("check-web-a", "shop", false);
    o.wait(2s);
    o.causes = causes;
    o.wait(5min);
    CHECK(o.pages.size() == 1);
    CHECK(o.ended.empty());
    o.causes.clear();
    o.restart();
    o.wait(20s);
    CHECK(o.ended.size() == 1);
}

TEST_CASE("paging: planned work and a failure of two seconds page nobody") {
    OnCall o;
    o.fail("check-web-a", "shop", false);
    o.wait(2s);
    o.causes.clear();
    o.wait(10s);
    CHECK(o.tracker.empty());
    o.fail("override-drain", "shop").planned = true;
    o.wait(5min);
    CHECK(o.pages.empty());
    CHECK(o.ended.empty());
}

TEST_CASE("paging: failing clients are critical and not planned, whatever override is in force") {
    using enum Override::Kind;
    for (const auto kind : {drain, maintenance, freeze, force_up}) {
        CAPTURE(to_string(kind));
        Desk d = two_healthy_sites();
        const bool takes_out = kind == drain || kind == maintenance;
        const Scope scope{"", kind == freeze ? "" : site_name(0)};
        REQUIRE(d.command(SetOverride{.scope = scope, .reason = "work", .kind = kind}).accepted);
        d.beats(5);
        if (kind != force_up) CHECK(paged_severity(grouped(d)) == Severity::info);
        d.now_sees(site_name(takes_out ? 1 : 0), Sight::refuse);
        d.beats(6);
        const Report r = grouped(d);
        CHECK(r.services.front().failing);
        CHECK(paged_severity(r) == Severity::critical);
        CHECK(r.incidents.front().failing == std::vector{r.services.front().name});
    }
}

TEST_CASE("paging: a site that is switched off after it was taken out pages nobody") {
    for (const auto kind : {Override::Kind::drain, Override::Kind::maintenance}) {
        Desk d = two_healthy_sites();
        REQUIRE(d.command(SetOverride{.scope = {"", site_name(0)}, .reason = "work", .kind = kind}).accepted);
        d.beats(5);
        d.now_sees(site_name(0), Sight::refuse);
        d.beats(30);
        CHECK(paged_severity(grouped(d)) == Severity::info);
        d.now_sees(site_name(1), Sight::refuse);
        d.beats(6);
        CHECK(paged_severity(grouped(d)) == Severity::critical);
    }
}

TEST_CASE(
    "paging: a page names the service, the database to stop and the failed step, and approves nothing") {
    Report r{.at = at(1h), .status_url = "http://ns1/"};
    ServiceReport shop{.name = "shop.test", .state = ServiceStatus::switching};
    shop.running = Switch{.id = "shop.test:e1:west", .from = "east", .to = "west", .wait = Wait{}};
    shop.stake =
        Stake{.first = "stop 10.1.0.7:5432 (east)", .command = "fairwayctl approve shop.test:e1:west"};
    r.services.push_back(shop);
    r.alarms = {make_alarm(AlarmId::approval,
                           {"The fence hook failed", {{"to continue", shop.stake->command}}}, dawn,
                           "shop.test", "west")};
    group_incidents(r);
    IncidentTracker tracker({}, r.at.mono);
    tracker.update(r);
    r.at = at(1h + 5s);
    tracker.update(r);
    REQUIRE(r.pages.size() == 1);
    const PageText text = page_texts(r).at(r.pages.front().uid);
    CHECK(text.summary == "shop.test: The fence hook failed. A failover to west needs approval. First stop "
                          "10.1.0.7:5432 (east).");
    CHECK(text.description.ends_with("To continue:\nfairwayctl approve shop.test:e1:west"));
    CHECK(text.command == "fairwayctl status shop.test");
    CHECK(text.status_url == "http://ns1/?find=shop.test");
    CHECK(text.runbook_url == "http://ns1/docs/alarms.md#approval");
}

TEST_CASE("paging: the fenced primary of a switchover and its pooler are planned for five minutes") {
    const auto severity = [](SwitchCause cause, Duration age, Duration rejected_after = 1s) {
        const Now began = at(1h), now = at(1h + age);
        Report r{.at = now};
        ServiceReport& shop =
            r.services.emplace_back(ServiceReport{.name = "shop.test", .state = ServiceStatus::serving});
        shop.has_database = true;
        shop.endpoints = {{.datacenter = "east"}};
        shop.last_switch = SwitchEnd{.cause = cause, .done = true, .from = "east"};
        shop.last_switch->started = shop.last_switch->at = began.wall;
        r.members = {{.datacenter = "east", .services = {shop.name}, .verdict = Readiness::unready}};
        r.members.front().since = began.mono + 1s;
        r.members.push_back({.datacenter = "east", .services = {shop.name}, .verdict = Readiness::ready});
        r.members.back().last = Observation{.outcome = Outcome::unknown, .reason = Reason::not_admitted};
        r.alarms = {make_alarm(AlarmId::endpoint_unfit, "refused", began.mono + 1s, shop.name, "east"),
                    make_alarm(AlarmId::unreadable, "login", began.mono + rejected_after, "", "east"),
                    make_alarm(AlarmId::replication_relaxed, "relaxed", began.mono + 1s, shop.name)};
        group_incidents(r);
        return paged_severity(r);
    };
    CHECK(severity(SwitchCause::requested_move, 1min) == Severity::info);
    CHECK(severity(SwitchCause::requested_move, 6min) == Severity::warning);
    CHECK(severity(SwitchCause::primary_gone, 1min) == Severity::warning);
    CHECK(severity(SwitchCause::requested_move, 1min, -1min) == Severity::warning);
}

TEST_CASE("paging: causes of one service that begin together, and their consequences, are one page") {
    OnCall o;
    o.fail("check-web-a", "shop", false);
    o.fail("database-1-cannot_commit", "shop", false).group = "alarm-cannot_commit";
    o.wait(20s);
    o.fail("service-shop-replication_relaxed", "shop", false).group = "alarm-replication_relaxed";
    o.causes.back().follows = Incident::Follows::service;
    o.wait(20s);
    CHECK(o.pages.size() == 1);
}

TEST_CASE("paging: the key of a page does not depend on which cause a name server saw first") {
    const Incident site = OnCall().fail("check-db-a", "shop");
    Incident consequence = site;
    consequence.id = "service-shop-redundancy_lost";
    consequence.group = "alarm-redundancy_lost";
    consequence.in_site = false;
    for (const Incident& first : {site, consequence}) {
        OnCall o;
        o.causes = {first};
        o.wait(1s);
        o.causes = {consequence, site};
        o.wait(20s);
        REQUIRE(o.pages.size() == 1);
        CHECK(o.pages.front().group == "site-east");
    }
}

TEST_CASE("paging: a name server that has lost its network has one page, with the key that the others use") {
    const auto pages = [](bool hears_one) {
        Report r{.at = at(0s)};
        r.cluster = {
            .self = "ns2",
            .nodes = {{"ns1", "east"}, {"ns2", "west", false, true}, {"ns3", "north", false, hears_one}}};
        r.alarms = {make_alarm(AlarmId::node_lost, "lost"), make_alarm(AlarmId::shared_records, "no etcd"),
                    make_alarm(AlarmId::notifications, "no Alertmanager")};
        r.alarms.front().subject = "ns1";
        group_incidents(r);
        OnCall o;
        o.causes = r.incidents;
        o.wait(20s);
        return o.pages;
    };
    REQUIRE(pages(false).size() == 1);
    CHECK(pages(false).front().group == "site-west");
    CHECK(pages(true).size() == 3);
}

TEST_CASE("paging: two lost nodes are both named, and are not reported again after a restart") {
    Report r{.at = at(1h)};
    for (const std::string node : {"ns2", "ns3"}) {
        r.alarms.push_back(make_alarm(AlarmId::node_lost, node + " is unreachable"));
        r.alarms.back().subject = node;
    }
    group_incidents(r);
    CHECK(r.incidents.front().text == "ns2 is unreachable. ns3 is unreachable.");
    AlarmBook before, after;
    const Transition lost{.change = Change::node_lost, .severity = Severity::warning, .subject = "ns2"};
    before.note(lost);
    after.inherit(lost, dawn);
    for (const Transition& t : before.review(r.alarms, dawn)) after.inherit(t, dawn);
    CHECK(after.review(r.alarms, dawn + 20s).empty());
}

TEST_CASE("paging: a failure to deliver is never the headline of an outage") {
    Desk d = two_healthy_sites();
    d.now_sees(site_name(0), Sight::refuse);
    d.beats(10);
    Report r = d.engine.report(d.now);
    r.alarms.push_back(make_alarm(AlarmId::notifications, "no Alertmanager accepts"));
    r.alarms.back().severity = Severity::critical;
    group_incidents(r);
    CHECK(headline(r).starts_with("All checks in " + site_name(0) + " have been failing since"));
}

TEST_CASE("paging: only a service that has left the datacenter has failed over") {
    for (const unsigned lost : {0U, 1U}) {
        Desk d = two_healthy_sites();
        d.now_sees(site_name(lost), Sight::refuse);
        d.beats(10);
        Report r = d.engine.report(d.now);
        r.services.front().since = d.now.mono; // as after any other change of its answer
        group_incidents(r);
        CHECK(r.incidents.front().outcome ==
              (lost == 0 ? "1 service failed over." : "1 service is served elsewhere."));
    }
}
