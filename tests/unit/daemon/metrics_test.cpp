// The metrics page: what promtool thinks of it, and that undecided is neither up nor down.
#include "daemon/metrics/metrics.hpp"
#include "tests/unit/daemon/a_report.hpp"
#include "tests/unit/daemon/scratch.hpp"
#include "tests/unit/policies/builders.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <ctime>
#include <fstream>
#include <set>
#include <sstream>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

bool has(const std::string& page, const std::string& line) {
    return page.find(line + "\n") != std::string::npos;
}

std::string page_of(const Report& report) {
    Metrics m;
    LoggedTransition h{
        1, {.change = Change::plan_changed, .fault = Instant(1h), .decided = Instant(1h + 700ms)}};
    m.happened(h);
    m.answered(AnswerCause(h), h.transition.decided + 4ms);
    Vitals vitals{.probe_lag = 30ms};
    vitals.dns.udp.queries = 12;
    vitals.dns.udp.by_rcode[0] = 11;
    return m.text(report, vitals, 20ms);
}

}

TEST_CASE("the page passes promtool check metrics") {
    Scratch scratch;
    std::ofstream(scratch.path / "page") << page_of(a_report());
    const std::string command = "promtool check metrics < " + (scratch.path / "page").string() + " >&2";
    CHECK(std::system(command.c_str()) == 0);
}

TEST_CASE("no two families have one name in OpenMetrics, where a counter's has no _total") {
    const auto names = [](const std::string& page) {
        std::multiset<std::string> all;
        std::istringstream lines(page);
        for (std::string line; std::getline(lines, line);) {
            std::istringstream words(line);
            std::string mark, type, name, kind;
            if (!(words >> mark >> type >> name >> kind) || type != "TYPE") continue;
            if (kind == "counter" && name.ends_with("_total")) name.resize(name.size() - 6);
            all.insert(name);
        }
        return all;
    };
    auto all = names(page_of(a_report()));
    REQUIRE(all.count("fairway_dns_tcp_connections") == 2); // the one exception: both names are released
    all.erase("fairway_dns_tcp_connections");
    CHECK(all.size() > 10);
    CHECK(std::set(all.begin(), all.end()).size() == all.size());
}

TEST_CASE("a family of hundreds of series has them all, and its HELP and TYPE once") {
    Report report = a_report();
    report.members.clear();
    constexpr unsigned many = 300;
    for (unsigned i = 1; i <= many; ++i) report.members.push_back({.id = i, .check = "web", .kind = "http"});
    const std::string page = page_of(report);
    const auto count = [&](const std::string& text) {
        unsigned n = 0;
        for (std::size_t at = page.find(text); at != page.npos; at = page.find(text, at + 1)) ++n;
        return n;
    };
    CHECK(count("\nfairway_member_state{") == many);
    CHECK(count("# HELP fairway_member_state ") == 1);
    CHECK(count("# TYPE fairway_member_state gauge\n") == 1);
}

TEST_CASE("undecided and held are states of their own, never up or down") {
    const std::string page = page_of(a_report());
    CHECK(has(
        page,
        R"(fairway_member_state{check="web",datacenter="east",kind="http",member="1",target="10.1.0.1:80",state="up"} 1)"));
    CHECK(has(
        page,
        R"(fairway_member_state{check="web",datacenter="west",kind="http",member="2",target="10.2.0.1:80",state="undecided"} 1)"));
    CHECK(has(
        page,
        R"(fairway_member_state{check="web",datacenter="eu",kind="http",member="3",target="10.3.0.1:80",state="held"} 1)"));
    CHECK(page.find(R"(member="2",target="10.2.0.1:80",state="up")") == page.npos);
    CHECK(page.find(R"(member="2",target="10.2.0.1:80",state="down")") == page.npos);
    CHECK(has(page, R"(fairway_endpoint_state{service="shop.test",datacenter="west",state="undecided"} 1)"));
}

TEST_CASE("a service whose clients fail is on the page") {
    Report report;
    report.services = {{.name = "shop.test", .failing = true}, {.name = "www.test"}};
    CHECK(has(page_of(report), R"(fairway_service_failing{service="shop.test"} 1)"));
    CHECK(has(page_of(report), R"(fairway_service_failing{service="www.test"} 0)"));
}

TEST_CASE("the age of a freeze is on the page") {
    auto report = a_report();
    CHECK_FALSE(has(page_of(report), "fairway_freeze_age_seconds{"));
    report.alarms.push_back(
        {"frozen", Severity::warning, "www.test", "", "frozen by ann", report.at.mono - 90s});
    CHECK(has(page_of(report), R"(fairway_freeze_age_seconds{service="www.test"} 90)"));
}

TEST_CASE("a node identifies itself, and lists the nodes whose whole datacenter is under maintenance") {
    Report report;
    report.cluster = ClusterReport{.self = "ns2", .nodes = {{"ns1", "east"}, {"ns2", "west"}}};
    const auto set = [&](Override::Kind kind, const Scope& scope, std::chrono::seconds age) -> Override& {
        return report.overrides.emplace_back(
            Override{.kind = kind, .scope = scope, .since = report.at.wall - age});
    };
    set(Override::Kind::maintenance, {"", "east", ""}, 90s);
    set(Override::Kind::maintenance, {"", "east", ""}, 200s);
    set(Override::Kind::maintenance, {"www.test", "west", ""}, 10s);
    set(Override::Kind::maintenance, {"", "west", "shops"}, 10s);
    set(Override::Kind::maintenance, {"", "west", ""}, 10s).rests = true;
    set(Override::Kind::drain, {"", "west", ""}, 10s);
    const std::string page = page_of(report);
    CHECK(has(page, R"(fairway_node_info{node="ns2",datacenter="west"} 1)"));
    CHECK(page.find(R"(fairway_node_info{node="ns1")") == page.npos);
    CHECK(has(page, R"(fairway_node_maintenance_age_seconds{node="ns1",datacenter="east"} 90)"));
    CHECK(page.find(R"(fairway_node_maintenance_age_seconds{node="ns2")") == page.npos);
}

TEST_CASE("active, preferred, switch, mode, alarms and counts are on the page") {
    const std::string page = page_of(a_report());
    CHECK(has(page, R"(fairway_service_active{service="shop.test",datacenter="east"} 1)"));
    CHECK(has(page, R"(fairway_service_preferred{service="shop.test",datacenter="west"} 1)"));
    CHECK(has(page, R"(fairway_service_state{service="shop.test",state="held"} 1)"));
    CHECK(has(page, R"(fairway_service_state{service="www.test",state="all_down"} 1)"));
    CHECK(has(page, R"(fairway_service_on_all_down{service="www.test",mode="last_good"} 1)"));
    CHECK(has(page, R"(fairway_service_switch_step{service="shop.test",step="awaiting_approval"} 1)"));
    CHECK(has(page,
              R"(fairway_alarm{id="no_primary",severity="critical",service="shop.test",datacenter=""} 1)"));
    CHECK(has(page, R"(fairway_transitions_total{change="plan_changed"} 1)"));
    CHECK(has(page, R"(fairway_transitions_total{change="member_down"} 0)"));
    CHECK(has(page, R"(fairway_decision_seconds_bucket{le="0.5"} 0)"));
    CHECK(has(page, R"(fairway_decision_seconds_bucket{le="1"} 1)"));
    CHECK(has(page, R"(fairway_publish_seconds_bucket{le="0.005"} 1)"));
    CHECK(has(page, R"(fairway_dns_queries_total{transport="udp"} 12)"));
    CHECK(has(page, R"(fairway_dns_responses_total{transport="udp",rcode="NOERROR"} 11)"));
    CHECK(has(page, R"(fairway_generation 7)"));
    CHECK(has(page, R"(fairway_endpoint_lag_seconds{service="shop.test",datacenter="east"} 0.12)"));
}

TEST_CASE("the process is on the page as every exporter tells of itself, and so are overrides") {
    auto report = a_report();
    report.overrides.push_back(
        {.kind = Override::Kind::drain, .scope = {.datacenter = "east"}, .since = report.at.wall - 90s});
    const std::string page = page_of(report);
    CHECK(has(page, R"(fairway_override_age_seconds{kind="drain",service="",datacenter="east",tag=""} 90)"));
    for (const char* name :
         {"cpu_seconds_total", "resident_memory_bytes", "virtual_memory_bytes", "open_fds", "max_fds"}) {
        CAPTURE(name);
        const std::string line = std::string("\nprocess_") + name + " ";
        REQUIRE(page.find(line) != page.npos);
        CHECK(std::stod(page.substr(page.find(line) + line.size())) >= 0);
    }
    const std::string start = "\nprocess_start_time_seconds ";
    REQUIRE(page.find(start) != page.npos);
    const double age =
        static_cast<double>(std::time(nullptr)) - std::stod(page.substr(page.find(start) + start.size()));
    CHECK(age >= -2);
    CHECK(age < 3600);
}

TEST_CASE("every kind of change is counted, and touches nothing else") {
    Metrics metrics;
    for (std::size_t i = 0; i < number_of_changes; ++i)
        metrics.happened({i + 1, {.change = static_cast<Change>(i)}});
    const std::string page = metrics.text(a_report(), {}, {});
    for (std::size_t i = 0; i < number_of_changes; ++i) {
        std::string name(to_string(static_cast<Change>(i)));
        std::ranges::replace(name, '-', '_');
        CHECK(has(page, "fairway_transitions_total{change=\"" + name + "\"} 1"));
    }
    CHECK(has(page, "fairway_detection_seconds_count 0"));
}

TEST_CASE("how long probes took is told by kind and datacenter, however many targets there are") {
    Model m = test::world(2);
    test::serve(m, "www", Weighted{}).endpoints[0].addresses.push_back(test::ip("10.1.0.9"));
    Engine engine(std::make_shared<const Model>(std::move(m)), {}, test::at(0s));
    Metrics metrics;
    std::vector<Observation> batch;
    for (const Member& member : engine.members()) {
        batch.push_back(test::passed(test::dawn + 1s)); // in 10 ms
        batch.back().member = member.id;
    }
    batch.push_back(batch.back());
    batch.back().outcome = Outcome::unknown; // not the target's
    batch.push_back(batch.front());
    batch.back().member = 4711; // of a configuration that is gone
    metrics.seen(batch, engine);
    const std::string page = metrics.text(a_report(), {}, {});
    CHECK(has(page, R"(fairway_probe_seconds_count{datacenter="east",kind="http"} 2)"));
    CHECK(has(page, R"(fairway_probe_seconds_count{datacenter="west",kind="http"} 1)"));
    CHECK(has(page, R"(fairway_probe_seconds_bucket{datacenter="east",kind="http",le="0.005"} 0)"));
    CHECK(has(page, R"(fairway_probe_seconds_bucket{datacenter="east",kind="http",le="0.025"} 2)"));
}
