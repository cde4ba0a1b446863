// traffic.db on a real disk: what the graphs and reports read of the samples.
#include "daemon/store/traffic_db.hpp"
#include "daemon/store/traffic_reader.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>

#include <fstream>

using namespace fairway;
using namespace fairway::daemon;
using enum SiteHealth;

namespace {

const WallTime midnight{std::chrono::days(20'800)};

using Keys = std::vector<TrafficKey>;

struct Past {
    Scratch scratch;
    std::filesystem::path file = scratch.path / "traffic.db";
    std::optional<TrafficDb> db{file};
    std::shared_ptr<const Keys> keys =
        std::make_shared<Keys>(Keys{{"", "east"}, {"", "west"}, {"shop", "east"}, {"www", "east"}});

    void sample(std::chrono::milliseconds at, SiteHealth east, NewAnswers answers = {},
                bool after_gap = false) {
        std::vector<SiteHealth> health(keys->size(), east);
        health[1] = healthy;
        db->add({midnight + at, after_gap, std::move(answers), keys, health}, midnight + at);
    }
    Traffic read(std::chrono::milliseconds since, std::chrono::milliseconds now,
                 std::string service = {}) const {
        return read_traffic(file, {midnight + since, midnight + now, midnight + now, std::move(service)});
    }
};

Duration time_in(const Traffic& t, SiteHealth health) {
    return t.sites.at(0).time.at(static_cast<std::size_t>(health));
}

} // namespace

TEST_CASE("answers are summed by datacenter and by service, at the finest step that is kept") {
    Past p;
    p.sample(0s, healthy);
    p.sample(1min, healthy, {{{"shop", "east"}, 300}, {{"www", "east"}, 1}, {{"www", "west"}, 99}});
    p.sample(75s, healthy, {{{"shop", "east"}, 5'000'000'000}});
    p.sample(2min, healthy, {{{"shop", "east"}, 7}, {{"shop", "east"}, 3}});
    const Traffic all = p.read(0s, 2min);
    CHECK(all.sites.at(0).answers == std::vector<std::uint64_t>{301, 5'000'000'010});
    CHECK(all.sites.at(1).answers == std::vector<std::uint64_t>{99, 0});
    CHECK(p.read(0s, 2min, "www").total == 100);
    CHECK(p.read(0s, 2min, "nothing").sites.empty());
    for (const auto& [age, step] : {std::pair(3h, 15min), std::pair(72h, 120min)}) {
        p.sample(age, healthy);
        CHECK(p.read(0s, age).step == step);
        CHECK(p.read(0s, age).total == all.total);
    }
}

TEST_CASE("health has exact durations, and time that was not observed is unknown") {
    Past p;
    p.sample(10s, healthy);
    p.sample(20s, down);
    p.sample(50s, taken_out);
    p.sample(60s, taken_out);
    SUBCASE("the daemon was restarted") {
        p.db.emplace(p.file);
        p.sample(160s, taken_out);
    }
    SUBCASE("the daemon hung") { p.sample(160s, taken_out, {}, true); }
    p.sample(165s, degraded);
    p.sample(167s, degraded);
    for (const char* service : {"", "shop"}) {
        const Traffic t = p.read(0s, 170s, service);
        CHECK(t.until == midnight + 167s);
        CHECK(t.sites.at(0).time == std::array<Duration, site_health_states>{110s, 10s, 2s, 30s, 15s});
    }
    CHECK(time_in(p.read(30s, 170s), down) == 20s);
    CHECK(time_in(p.read(0s, 1167s), unknown) == 1110s);
}

TEST_CASE("a service is unknown before it is added and after it is removed") {
    Past p;
    p.sample(0s, healthy);
    p.keys = std::make_shared<Keys>(Keys{{"", "east"}, {"", "west"}, {"new", "east"}, {"www", "east"}});
    p.sample(10s, healthy);
    p.sample(15s, healthy);
    CHECK(time_in(p.read(0s, 15s, "shop"), healthy) == 10s);
    CHECK(time_in(p.read(0s, 15s, "new"), healthy) == 5s);
    CHECK(time_in(p.read(0s, 15s, "www"), healthy) == 15s);
}

TEST_CASE("after the clock is set back, the durations still add up to the period") {
    Past p;
    p.sample(0s, healthy);
    p.sample(100s, healthy);
    p.sample(50s, down, {}, true);
    p.sample(120s, down);
    const Traffic t = p.read(0s, 120s);
    CHECK(time_in(t, healthy) + time_in(t, down) == 120s);
}

TEST_CASE("a damaged traffic.db is replaced") {
    Past p;
    p.db.reset();
    std::ofstream(p.file) << std::string(5000, 'x');
    CHECK_THROWS_AS(p.read(0s, 10s), std::runtime_error);
    p.db.emplace(p.file);
    p.sample(0s, healthy);
    p.sample(10s, healthy);
    CHECK(time_in(p.read(0s, 10s), healthy) == 10s);
}

TEST_CASE("old steps, spans and services expire") {
    Past p;
    p.sample(0s, down, {{{"shop", "east"}, 1}});
    p.keys = std::make_shared<Keys>(Keys{{"", "east"}, {"", "west"}, {"www", "east"}});
    for (auto at = 1h; at <= 36 * 24h; at += 1h) p.sample(at, healthy, {{{"www", "east"}, 1}});
    Database db = Database::read_only(p.file);
    CHECK(db.number("SELECT count(*) FROM answers") <= 2 + 48 + 35 * 12);
    CHECK(db.number("SELECT count(*) FROM spans") == 3);
    CHECK(db.number("SELECT count(*) FROM series WHERE service = 'shop'") == 0);
    CHECK(p.read(6 * 24h, 36 * 24h, "www").total == 30 * 24);
}

TEST_CASE("flapping services fill only their own room, and their oldest time becomes unknown") {
    Past p;
    auto keys = std::make_shared<Keys>(*p.keys);
    for (int i = 0; i < 2000; ++i) keys->push_back({"service-" + std::to_string(i), "east"});
    p.keys = keys;
    for (auto at = 0s; at <= 110s; ++at) p.sample(at, at % 2s == 0s ? healthy : down);
    CHECK(Database::read_only(p.file).number("SELECT count(*) FROM spans") <
          TrafficDb::most_service_spans + 5000);
    CHECK(time_in(p.read(0s, 110s), down) == 55s);
    CHECK(time_in(p.read(0s, 110s, "shop"), unknown) > 5s);
}
