#include "daemon/teams/document_text.hpp"
#include "policies/teams/allowance.hpp"
#include "policies/teams/change.hpp"
#include "policies/teams/dead_addresses.hpp"
#include "policies/teams/replication.hpp"
#include "policies/zones/standing.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using namespace fairway::policies;

namespace {

const Name www = Name::parse("www.shop.example.com").value_or(Name());
const IpAddress first_server{.bytes = {10, 0, 0, 1}}, second_server{.bytes = {10, 0, 0, 2}};

TeamVersion after_writes(TeamVersion version, std::initializer_list<std::uint64_t> writers) {
    for (const std::uint64_t writer : writers) version = next_version(version, writer);
    return version;
}

PeerCopy peer_with(const TeamVersion& version) { return {"ns2", true, version.stamp}; }

} // namespace

TEST_CASE("teams: ancestry is exact in a random tree of versions") {
    std::mt19937 random(1);
    struct Version {
        TeamVersion is;
        std::set<std::size_t> ancestors;
    };
    std::vector<Version> all{{{}, {0}}};
    std::map<std::uint64_t, TeamStamp> last;
    std::array<std::uint64_t, 3> writers{1, 2, 3};
    for (std::uint64_t fresh = 4; fresh < 30;) {
        Version next =
            all.at(random() % 10 == 0 ? random() % all.size() : all.size() - 1); // sometimes a restore
        std::uint64_t& writer = writers.at(random() % writers.size());
        if (!descends_from(next.is, last[writer])) writer = fresh++;
        next.is = next_version(next.is, writer);
        next.ancestors.insert(all.size());
        last[writer] = next.is.stamp;
        all.push_back(next);
    }
    std::size_t wrong = 0;
    for (const Version& version : all)
        for (std::size_t i = 0; i < all.size(); ++i)
            wrong += descends_from(version.is, all[i].is.stamp) != version.ancestors.contains(i) ? 1U : 0U;
    CHECK(wrong == 0);
}

TEST_CASE("teams: a copy from before hundreds of restarts is still an ancestor") {
    const TeamVersion old = after_writes({}, {1});
    TeamVersion version = old;
    for (std::uint64_t writer = 2; writer < 300; ++writer) version = next_version(version, writer);
    CHECK(version.writers.size() == 32);
    CHECK(next_sync_step({old}, version) == SyncStep::adopt);
    CHECK(next_sync_step({version}, old) == SyncStep::write_back);
}

TEST_CASE("teams: a restored etcd is written back, and neither adopted nor written to") {
    using enum WriteObstacle::Kind;
    const TeamVersion restored = after_writes({}, {1, 2}), newest = after_writes(restored, {1, 1});
    CHECK(next_sync_step({newest}, restored) == SyncStep::write_back);
    CHECK(next_sync_step({newest}, {}) == SyncStep::write_back);
    CHECK(next_sync_step({newest}, after_writes(restored, {7, 7, 7})) == SyncStep::set_aside);
    // A node without a copy waits for the others, and for what they have.
    CHECK(next_sync_step({{}, {peer_with(restored)}, 3, true}, restored) == SyncStep::wait);
    CHECK(next_sync_step({{}, {peer_with(newest)}, 3}, restored) == SyncStep::wait);
    CHECK(next_sync_step({{}, {}, 3}, {}) == SyncStep::wait);
    CHECK(next_sync_step({{}, {peer_with(newest)}, 3}, newest) == SyncStep::adopt);
    CHECK(write_obstacle({restored, {peer_with(newest)}, 3}).kind == peer_differs);
    CHECK(write_obstacle({restored, {peer_with(restored)}, 3, true}).kind == few_nodes);
    CHECK(write_obstacle({restored, {}, 3}).kind == few_nodes);
    CHECK(write_obstacle({restored, {{"ns2"}}, 3}).kind == peer_lacks_team);
    CHECK(write_obstacle({newest, {peer_with(restored)}, 3}).kind == none);
}

TEST_CASE("teams: a node denies names only with a copy that it could confirm") {
    using enum TeamStanding;
    const TeamVersion old = after_writes({}, {1}), newest = after_writes(old, {1});
    CHECK(standing_of({old}, false, false) == current); // It is the only name server.
    CHECK(standing_of({old, {peer_with(old)}, 3}, false, false) == current);
    CHECK(standing_of({old, {}, 3}, true, false) == current);
    CHECK(standing_of({old, {}, 3, true}, true, false) == uncompared);
    CHECK(standing_of({newest, {peer_with(after_writes(old, {2}))}, 3, true}, false, false) == uncompared);
    CHECK(standing_of({old, {}, 3}, false, false) == unconfirmed);
    CHECK(standing_of({old, {{"ns2", true}}, 3}, false, false) == unconfirmed);
    CHECK(standing_of({newest, {peer_with(after_writes(old, {2}))}, 3}, false, false) == unconfirmed);
    CHECK(standing_of({old, {peer_with(newest)}, 3}, true, false) == behind);
    CHECK(standing_of({{}, {}, 3}, false, false) == missing);
    CHECK(standing_of({{}, {}, 3}, false, true) == unconfirmed); // A new team withholds no zone.
}

TEST_CASE("teams: a document is read as it was written, and a damaged one not at all") {
    const TeamDocument document{after_writes({}, {7}),
                                {"ci", "192.0.2.1", "release"},
                                {{www, {"{}", {first_server}, {{"abc", WallTime(5s)}}, "ci"}}}};
    const std::string text = daemon::document_text(document).whole();
    CHECK(text == "fairway-team\t1\nversion\t1\t7\t0\nwriter\t7\t1\norigin\tci\t192.0.2."
                  "1\trelease\ndigest\t1245553187639477858\n"
                  "name\twww.shop.example.com\tci\t{}\naddress\twww.shop.example.com\t10.0.0.1\n"
                  "challenge\twww.shop.example.com\tabc\t5000\n");
    REQUIRE(daemon::parse_team_document(text));
    CHECK(*daemon::parse_team_document(text) == document);
    for (std::size_t size = 0; size < text.size(); ++size)
        CHECK_FALSE(daemon::parse_team_document(text.substr(0, size)));
    TeamDocument odd = document;
    odd.origin.reason = "a\nname\tb.example.com\tx\t{}";
    CHECK(daemon::parse_team_document(daemon::document_text(odd).whole())->entries == document.entries);
}

TEST_CASE("teams: a challenge expires after an hour, with any change") {
    const WallTime now(1000h);
    const TeamEntries entries = apply_change({}, {SetChallenge{www, "abc"}}, "ci", now).entries;
    CHECK(apply_change(entries, {RemoveDead{}}, "fairwayd", now + 59min).entries == entries);
    CHECK(apply_change(entries, {RemoveDead{}}, "fairwayd", now + 60min).entries.empty());
}

TEST_CASE("teams: an allowance refills, and a large use makes later ones wait") {
    Allowance allowance(10, 10s);
    const Instant now{};
    allowance.spend(15, now);
    CHECK_FALSE(allowance.is_open(now + 4s));
    CHECK(allowance.is_open(now + 6s));
}

TEST_CASE("teams: a registered address is dead after an hour beside a healthy one, without an override") {
    Model model;
    Service& service = model.services.emplace_back();
    service.name = www;
    service.from_api = true;
    service.endpoints.emplace_back().addresses = {first_server, second_server};
    Report report;
    EndpointReport& endpoint = report.services.emplace_back().endpoints.emplace_back();
    endpoint.datacenter = "east";
    endpoint.application = Readiness::ready;
    endpoint.addresses = {first_server};
    std::vector<Override> overrides;
    DeadAddresses dead;
    const auto at = [&](Duration time) {
        return dead.review({{www, {first_server, second_server}}}, model, report, overrides,
                           Instant{} + time);
    };
    CHECK(at(0s).empty());
    CHECK(at(59min).empty());
    CHECK(at(60min) == DeadAddresses::ByName{{www, {second_server}}});
    Duration time = 2h;
    for (const auto kind : {Override::Kind::drain, Override::Kind::maintenance, Override::Kind::freeze}) {
        overrides.emplace_back().kind = kind;
        CHECK(at(time += 2h).empty());
        overrides.clear();
        CHECK(at(time += 2h).empty()); // The hour begins again.
    }
    endpoint.application = Readiness::unready;
    CHECK(at(time + 2h).empty());
}

TEST_CASE("teams: an unresolved alias withholds no zone") {
    Model model;
    model.datacenters.emplace_back().name = "east";
    model.zones.push_back({www.parent(), {}});
    Service& service = model.services.emplace_back();
    service.name = www;
    service.policy = All{};
    service.endpoints.emplace_back().alias = Name::parse("lb.example.net");
    CHECK_FALSE(standing_answers(model, model.zones[0], {}, {www}).unknown.empty());
    service.from_api = true;
    CHECK(standing_answers(model, model.zones[0], {}, {www}).unknown.empty());
}
