// The review of the incidents renews its previous report instead of making a new one.
#include "daemon/json/serialize.hpp"
#include "policies/incidents/incidents.hpp"
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("a renewed report equals a new one through drains, failures and a reload") {
    Drill s(sites(3, {{"www", weighted}, {"api", weighted}, {"shop", weighted}}));
    policies::Report kept;
    const auto compare_for = [&](Duration time) {
        for (const Moment end = s.now() + time; s.now() < end;) {
            s.runs(2s);
            kept = s.engine().report(s.clock(), std::move(kept));
            policies::Report made = s.engine().report(s.clock());
            policies::group_incidents(kept);
            policies::group_incidents(made);
            REQUIRE(daemon::to_json(kept) == daemon::to_json(made));
        }
    };
    compare_for(20s);
    REQUIRE(s.drain("www", "west").accepted);
    compare_for(10s);
    REQUIRE(s.undrain("www", "west").accepted);
    compare_for(10s);
    s.application("east", saying::refused());
    compare_for(20s);
    s.application_works("east");
    compare_for(1min);
    s.reload(sites(2, {{"shop", weighted}, {"www", weighted}}));
    compare_for(20s);
}

TEST_CASE("a renewed report makes no new entry for a service that has not changed") {
    Drill s(sites(2, {{"api", weighted}, {"www", weighted}}));
    s.runs(20s);
    policies::Report kept = s.engine().report(s.clock());
    for (policies::ServiceReport& entry : kept.services) entry.reason = "kept";
    REQUIRE(s.drain("www", "west").accepted);
    s.runs(2s);
    kept = s.engine().report(s.clock(), std::move(kept));
    for (const policies::ServiceReport& entry : kept.services)
        CHECK((entry.reason == "kept") == entry.name.starts_with("api"));
}

TEST_CASE("the reason forgets the drain of a standby when it ends") {
    Drill s(sites(2, {{"www", ordered("east, west")}}));
    s.runs(20s);
    const auto reason = [&] { return s.engine().report(s.clock()).services.front().reason; };
    REQUIRE(s.drain("www", "west").accepted);
    CHECK(reason().find("drained") != std::string::npos);
    REQUIRE(s.undrain("www", "west").accepted);
    CHECK(reason().find("drained") == std::string::npos);
}
