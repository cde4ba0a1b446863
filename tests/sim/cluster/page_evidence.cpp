// A page reports what the probes have seen, and asks for a check where they cannot see the primary.
#include "tests/sim/cluster/three_locations.hpp"

#include "policies/incidents/page_text.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string asks_for_check = "First check from another network whether east still serves clients";

/// The clients and the pager still reach east.
void set_routes_of_east(ThreeLocations& s, bool work) {
    for (const char* site : {"west", "eu"}) work ? s.mend("east", site) : s.cut("east", site);
}

/// The critical notifications that contain the command.
std::vector<Pager::Notification> pages_offering(const ThreeLocations& s, const std::string& command) {
    std::vector<Pager::Notification> found = s.pager.notifications();
    std::erase_if(found, [&](const Pager::Notification& n) {
        return n.state != "critical" || !mentions(n.description + "\n" + n.command, command);
    });
    return found;
}

void check_asks_first(const Pager::Notification& page, const std::string& command) {
    INFO(page.summary, "\n", page.description, "\n", page.command);
    CHECK(mentions(page.summary, asks_for_check));
    CHECK(mentions(page.summary, "send a client's request to 10.1.0.1"));
    CHECK(page.description.find(asks_for_check) < page.description.find(command));
    CHECK(page.command == "fairwayctl status shop.gtm.example.com");
}

} // namespace

TEST_CASE("pages: silence is critical, and is reported as who cannot reach what") {
    ThreeLocations s("approval");
    set_routes_of_east(s, false);
    s.pager.runs(1min);
    INFO(s.pager.log());
    CHECK(s.has_paged("critical", "ns2 and ns3 cannot reach the application and the database in east"));
    for (const char* claim : {"are failing", "been down", "No database accepts"})
        CHECK_FALSE(s.has_paged("critical", claim));
    CHECK(s.report("ns2").services.back().failing);
}

TEST_CASE("pages: a bad response or a stopped database shows that clients are failing") {
    ThreeLocations s("approval");
    SUBCASE("the application") { s.target("10.1.0.1:8080", saying::status(503)); }
    SUBCASE("the database") { s.east().crash(); }
    s.pager.runs(2min);
    INFO(s.pager.log());
    CHECK(s.has_paged("critical", "Clients of shop.gtm.example.com are failing."));
    CHECK_FALSE(s.has_paged("critical", asks_for_check));
    CHECK(s.pager.notifications().back().command.starts_with("fairwayctl approve"));
}

TEST_CASE("pages: a command that replaces an unreachable primary follows a check") {
    std::string mode = "approval", command = "fairwayctl approve";
    SUBCASE("an approval") {}
    SUBCASE("a failover before its time") { mode = after_30s, command = "fairwayctl failover"; }
    ThreeLocations s(mode);
    set_routes_of_east(s, false);
    s.pager.runs(28s);
    INFO(s.pager.log());
    const auto pages = pages_offering(s, command);
    REQUIRE_FALSE(pages.empty());
    for (const Pager::Notification& page : pages) check_asks_first(page, command);
}

TEST_CASE("pages: the check is a command only if a probe uses the address and port of the clients") {
    for (const std::string port : {"80", "8080"}) {
        std::string yaml = sites(2, {{"shop", shipped_service("approval")}}, with_references);
        yaml.replace(yaml.find("8080"), 4, port);
        ThreeLocations s({}, yaml);
        set_routes_of_east(s, false);
        s.pager.runs(30s);
        const std::string& text = s.pager.last_description();
        INFO(text);
        const std::string curl =
            "\ncurl --include --max-time 5 --resolve " + s.shop + ":80:10.1.0.1 http://" + s.shop;
        CHECK(mentions(text, "curl") == (port == "80"));
        CHECK((text.find(curl) < text.find("fairwayctl approve")) == (port == "80"));
    }
}

TEST_CASE("pages: a bad response of the application does not show that an unreachable primary has stopped") {
    ThreeLocations s("approval");
    s.east_links(true, false);
    s.target("10.1.0.1:8080", saying::status(503));
    s.pager.runs(2min);
    INFO(s.pager.log());
    CHECK(s.has_paged("critical", "are failing"));
    const auto pages = pages_offering(s, "fairwayctl approve");
    REQUIRE_FALSE(pages.empty());
    check_asks_first(pages.back(), "fairwayctl approve");
}

TEST_CASE("pages: an application that only waits for its hold-down is not reported as failing") {
    ThreeLocations s("approval");
    s.east_links(false, false);
    s.pager.runs(10s);
    s.east_links(true, false);
    std::string texts;
    for (int second = 0; second < 90; ++second) {
        if (second == 45) s.east_links(true, true);
        s.pager.runs(1s);
        for (const std::string& node : s.running())
            for (const auto& [uid, text] : policies::page_texts(s.report(node))) texts += text.summary + "\n";
    }
    INFO(s.pager.log());
    CHECK(mentions(texts, "ns2 and ns3 cannot reach the database in east"));
    CHECK_FALSE(mentions(texts, "are failing"));
}

TEST_CASE("pages: a node that has rejoined resolves what it sent alone, while the incident continues") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::rejoin].failure = "exit status 113: the machine is off";
    set_routes_of_east(s, false);
    s.pager.runs(2min);
    REQUIRE(mentions(s.pager.take(), "site-west"));
    set_routes_of_east(s, true);
    s.pager.runs(1min);
    INFO(s.pager.log());
    CHECK(mentions(s.pager.take(), "resolved site-west"));
    const auto pages = s.report("ns1").pages;
    REQUIRE_FALSE(pages.empty());
    for (const policies::IncidentPage& page : pages) {
        CHECK(page.group == "site-east");
        CHECK(page.severity == s.report("ns2").pages.at(0).severity);
    }
}

TEST_CASE("pages: the failure of one private gateway is one incident") {
    for (const std::string site : {"east", "west", "eu"}) {
        ThreeLocations s("approval");
        for (const bool works : {false, true}) {
            s.world().site(site).vpn = works;
            s.world().settle();
            s.pager.runs(3min);
        }
        INFO(site, "\n", s.pager.log());
        const std::string severity = site == "east" ? "critical" : "warning", group = " site-" + site;
        CHECK(s.has_paged(severity, "Check the private network of " + site));
        CHECK(s.pager.take() == std::string(severity).append(group).append(", resolved").append(group));
    }
}
