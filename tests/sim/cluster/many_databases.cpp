// Databases do not wait for each other (L28), and clones stay apart (L15a).
#include "tests/sim/fleet.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// The hooks take 4 s of the 20 s that G6 allows them, and the locks get half of the rest.
void check_site_loss(Fleet& s, std::size_t databases) {
    s.runs(40s);
    REQUIRE(s.not_ready() == 0);
    const Moment loss = s.kill("east");
    s.all_move_to("west", loss + Fleet::resumes_within + 12s);
    CHECK(s.served_from("west") == databases);
    CHECK(s.runbook().runs().size() == 2 * databases);
    CHECK(s.runbook().collisions() == "");
    MESSAGE(databases << " databases: " << seconds(s.now() - loss) << " s");
}

std::size_t held_locks(Fleet& s) {
    return static_cast<std::size_t>(std::ranges::count_if(s.etcd().backup().all, [](const auto& entry) {
        return entry.first.starts_with("runbook/") &&
               entry.second.text.find("\"runs\":true") != std::string::npos;
    }));
}

} // namespace

TEST_CASE("G6: 15 databases fail over together, with 60 ms between the sites") {
    Fleet s({.databases = 15});
    check_site_loss(s, 15);
    s.runs(5s);
    CHECK(held_locks(s) == 0);
}

TEST_CASE("G6: 200 databases fail over together, with 60 ms between the sites") {
    Fleet s({.databases = 200});
    s.without_invariants(); // They make a report of all services for each hook.
    check_site_loss(s, 200);
}

TEST_CASE("L28: a hook holds the locks of its own database, and no other key") {
    Fleet s({.databases = 2, .automatic = false});
    s.runs(40s);
    s.kill("east");
    s.runs(30s);
    REQUIRE(s.requests().size() == 2);
    REQUIRE(s.approve("ns2", *s.requests().begin()).accepted);
    s.runs(1500ms);
    CHECK(held_locks(s) == 3); // its service and its two servers
    s.runs(10s);
    CHECK(s.served_from("west") == 1);
    CHECK(held_locks(s) == 0);
    CHECK(s.etcd().value("runbook/.token") == "");
}

TEST_CASE("L15a: clones stay apart after a restart during the outage, and each approval promotes one") {
    Fleet s({.databases = 3, .clones = 3, .automatic = false});
    s.runs(40s);
    s.kill("east");
    SUBCASE("the name servers have seen the failure") { s.runs(30s); }
    SUBCASE("the name servers stop at the same time") {}
    for (const char* node : {"ns2", "ns3"}) s.kill_node(node);
    s.runs(2s);
    for (const char* node : {"ns2", "ns3"}) s.start_node(node);
    s.runs(45s);
    const std::set<std::string> requests = s.requests();
    REQUIRE(requests.size() == 3);
    for (const std::string& id : requests) {
        const policies::CommandResult result = s.approve("ns2", id);
        CHECK_MESSAGE(result.accepted, result.message);
        s.runs(10s);
    }
    CHECK(s.served_from("west") == 3);
}

TEST_CASE("L15a: a clone whose primary has stopped stays apart when another passes its last position") {
    Fleet s({.databases = 2, .clones = 2, .automatic = false});
    s.runs(40s);
    s.world().clusters()[1].primary()->crash();
    s.runs(90s);
    REQUIRE(s.requests().size() == 1);
    const policies::CommandResult result = s.approve("ns2", *s.requests().begin());
    REQUIRE_MESSAGE(result.accepted, result.message);
    s.runs(15s);
    CHECK(s.served_from("west") == 1);
    CHECK(s.served_from("east") == 1);
}
