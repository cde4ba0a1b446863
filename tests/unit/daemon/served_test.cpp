// Which configuration a start is served with, and what is kept of those that were good.
#include "config/load/zones/key_file.hpp"
#include "daemon/files/served.hpp"
#include "daemon/files/signed_zones.hpp"
#include "daemon/lifecycle/first_configuration.hpp"
#include "policies/service/overrides/rules.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <fstream>
#include <random>
#include <sstream>
#include <thread>

using namespace fairway;
using namespace fairway::daemon;
namespace fs = std::filesystem;

namespace {

void write(const fs::path& file, const std::string& text) {
    fs::create_directories(file.parent_path());
    std::ofstream(file) << text;
}

std::string read(const fs::path& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
}

/// A configuration in several files, and its state directory.
struct Home {
    Scratch scratch;
    fs::path file = scratch.path / "etc" / "fairway.yaml", state = scratch.path / "state";
    Home() {
        fs::create_directories(state);
        write(file, "state: {directory: ../state}\ninclude: [conf.d/*.yaml]\ncontrol: {tokens: tokens}\n"
                    "zones: {example.com: {file: example.com.zone}}\n");
        write(file.parent_path() / "conf.d" / "more.yaml",
              "datacenters: {east: {}}\nservices:\n  www.example.com: {policy: weighted, unchecked: true, "
              "hooks: "
              "{promote: {exec: [/bin/true]}}, endpoints: {east: {addresses: [192.0.2.1]}}}\n");
        write(file.parent_path() / "example.com.zone",
              "@ 60 SOA ns1 hostmaster 1 2 3 4 5\n@ 60 NS ns1\nns1 60 A 192.0.2.53\n");
        write(file.parent_path() / "tokens", "ann 0123456789abcdef0123456789abcdef\n");
        fs::permissions(file.parent_path() / "tokens", fs::perms::owner_read);
    }
    Loaded load() const {
        Diagnostics problems;
        Loaded loaded = load_all(file, problems);
        INFO(problems.to_string());
        REQUIRE(loaded.model);
        return loaded;
    }
    void keep() const { ServedCopies(state).keep(*load().files); }
};

}

TEST_CASE("a copy has every file but those with secrets, and is served when the configuration is refused") {
    Home home;
    home.keep();
    const auto copies = ServedCopies(home.state).of(home.file);
    REQUIRE(copies.size() == 1);
    const auto in_copy = [&](const fs::path& file) { return fs::path(copies[0].string() + file.string()); };
    CHECK(read(in_copy(home.file)) == read(home.file));
    CHECK(fs::exists(in_copy(home.file.parent_path() / "example.com.zone")));
    CHECK_FALSE(fs::exists(in_copy(home.file.parent_path() / "tokens")));

    SUBCASE("the file has a typo") { write(home.file, read(home.file) + "nonsense: true\n"); }
    SUBCASE("an included file is gone") {
        fs::remove(home.file.parent_path() / "conf.d" / "more.yaml");
        write(home.file, read(home.file) + "x: 1\n");
    }
    SUBCASE("a zone's file is gone") { fs::remove(home.file.parent_path() / "example.com.zone"); }
    SUBCASE("it is no YAML any more") { write(home.file, "state: {directory: ../state}\n\t{{{"); }
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK(first.model->file == home.file.string());
    CHECK(first.model->control.tokens_file == (home.file.parent_path() / "tokens").string());
    REQUIRE(first.model->services.size() == 1);
    CHECK(first.model->services[0].failover == Service::Failover::approval);
    CHECK(first.other.find("no switch starts automatically") != std::string::npos);
    CHECK_FALSE(first.files); // what is older is not kept as the newest
}

TEST_CASE("a configuration that came through a pipe is served, and not kept: nobody can read it again") {
    const Home home;
    const fs::path pipe = home.scratch.path / "pipe";
    REQUIRE(mkfifo(pipe.c_str(), 0600) == 0);
    const std::string text = "state: {directory: " + home.state.string() + "}\n";
    std::jthread writer([&] { write(pipe, text); });
    const Loaded first = first_configuration(pipe);
    REQUIRE(first.model);
    REQUIRE(first.files);
    CHECK(first.files->empty());
}

TEST_CASE("three different configurations are kept, the newest first") {
    Home home;
    const std::string text = read(home.file);
    for (const char* change : {"# a\n", "# b\n", "# b\n", "# c\n", "# d\n"}) {
        write(home.file, text + change);
        home.keep();
    }
    const auto copies = ServedCopies(home.state).of(home.file);
    REQUIRE(copies.size() == 3);
    CHECK(read(copies[0].string() + home.file.string()).ends_with("# d\n"));
    CHECK(read(copies[1].string() + home.file.string()).ends_with("# c\n"));
    CHECK(read(copies[2].string() + home.file.string()).ends_with("# b\n"));
}

TEST_CASE("three starts within a minute that did not end in order go back one further") {
    Scratch scratch;
    const Starts starts(scratch.path);
    WallTime now(std::chrono::milliseconds(1'760'000'000'000));
    for (unsigned expected : {0U, 0U, 0U, 1U, 1U, 1U, 2U}) CHECK(starts.begin(now += 5s) == expected);
    CHECK(starts.begin(now += 61s) == 0);
    starts.end();
    for (unsigned expected : {0U, 0U, 0U, 1U}) CHECK(starts.begin(now += 5s) == expected);
}

TEST_CASE("a time zone that went with an upgrade costs its window, not the start") {
    Home home;
    write(home.file,
          read(home.file) + "rules: {hold_windows: [{when: \"Fri 18:00-Mon 06:00 US/Nowhere\"}]}\n");
    Diagnostics problems;
    CHECK_FALSE(load_all(home.file, problems).model);
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK(first.other.find("US/Nowhere") != std::string::npos);
    REQUIRE(first.model->rules.hold_windows.size() == 1);
    const HoldWindow& window = first.model->rules.hold_windows[0];
    const WallTime monday(std::chrono::sys_days(std::chrono::year(2026) / 12 / 14));
    for (const auto day : {0, 1, 2, 3, 4, 5, 6}) CHECK(window.around(monday + std::chrono::days(day)));
    CHECK(policies::hold_window(first.model->rules, monday));
    CHECK_FALSE(policies::hold_window(first.model->rules, monday, policies::Held::commanded)); // by a person
}

namespace {

/// A key file, as `fairwayctl key new` writes it.
void write_key(const fs::path& file, const char* zone = "example.com") {
    write(file, load::to_text({.keys = {load::make_zone_key(13)}}, Name::parse(zone).value()));
    fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
}

const Zone& zone_of(const Loaded& loaded, const char* name) {
    for (const Zone& z : loaded.model->zones)
        if (z.name == Name::parse(name).value()) return z;
    FAIL("no such zone");
    std::abort();
}

}

TEST_CASE(
    "a key that cannot be used refuses a reload, and at a start costs the signatures of its zone alone") {
    Home home;
    const fs::path key = home.file.parent_path() / "example.com.key";
    write_key(home.file.parent_path() / "safe.test.key", "safe.test");
    write(home.file, "state: {directory: ../state}\nzones:\n"
                     "  example.com: {file: example.com.zone, dnssec: {key: example.com.key}}\n"
                     "  safe.test: {nameservers: {ns1: [192.0.2.53]}, dnssec: {key: safe.test.key}}\n");
    SUBCASE("there is none") {}
    SUBCASE("it is empty") { write(key, ""); }
    SUBCASE("half of it was copied") {
        write_key(key);
        fs::resize_file(key, fs::file_size(key) - 60);
    }
    SUBCASE("it is a directory") { fs::create_directory(key); }
    Diagnostics problems;
    CHECK_FALSE(load_all(home.file, problems).model);
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK(zone_of(first, "example.com").keys.empty());
    CHECK(zone_of(first, "safe.test").keys.size() == 1);
    INFO(first.other);
    for (const char* told :
         {"example.com.key`", "served without signatures", "Copy the key file", "fairwayctl reload"})
        CHECK(first.other.find(told) != std::string::npos);
}

TEST_CASE("a key that everybody may read refuses a reload, and signs at a start") {
    Home home;
    const fs::path key = home.file.parent_path() / "example.com.key";
    write_key(key);
    fs::permissions(key, fs::perms::others_read, fs::perm_options::add);
    write(home.file, "state: {directory: ../state}\n"
                     "zones: {example.com: {file: example.com.zone, dnssec: {key: example.com.key}}}\n");
    Diagnostics problems;
    CHECK_FALSE(load_all(home.file, problems).model);
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK(zone_of(first, "example.com").keys.size() == 1);
    CHECK(first.other.find("chmod o= on it. Then: fairwayctl reload") != std::string::npos);
}

TEST_CASE("another key file that cannot be read: the last configuration that can sign the zone is served") {
    Home home;
    write_key(home.file.parent_path() / "old.key");
    const std::string zone = "state: {directory: ../state}\nzones: {example.com: {file: example.com.zone";
    write(home.file, zone + "}}\n"); // before it was signed
    home.keep();
    write(home.file, zone + ", dnssec: {key: old.key}}}\n");
    home.keep();
    write(home.file, zone + ", dnssec: {key: new.key}}}\n");
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK(zone_of(first, "example.com").keys.size() == 1);
    CHECK(first.other.find("new.key` cannot be read") != std::string::npos);
    CHECK(first.other.find("uses the configuration of") != std::string::npos);
    fs::remove(home.file.parent_path() / "old.key"); // and if none can: what the file says, unsigned
    const Loaded second = first_configuration(home.file);
    REQUIRE(second.model);
    CHECK(second.files);
    CHECK(second.other.find("served without signatures") != std::string::npos);
}

namespace {

constexpr const char* zone_head =
    "state: {directory: ../state}\nzones: {example.com: {file: example.com.zone";

/// Serves the configuration for a moment, which is too short for a copy of it.
void serve_briefly(const Home& home) {
    Loader loader(home.load(), {}, {});
    loader.between([] { return policies::CommandResult{true, {}, {}}; }).get();
}

} // namespace

TEST_CASE("no start unsigns a zone whose last key file is usable") {
    Home home;
    write_key(home.file.parent_path() / "old.key");
    write_key(home.file.parent_path() / "new key");
    const std::string zone = zone_head;
    std::string broken = "zones: {{{\nstate: {directory: ../state}\n";
    SUBCASE("the copy is from before the zone was signed") {
        write(home.file, zone + "}}\n");
        home.keep();
    }
    SUBCASE("the copy names an older key") {
        write(home.file, zone + ", dnssec: {key: old.key}}}\n");
        home.keep();
    }
    SUBCASE("there is no copy, and the path has a typo") { broken = zone + ", dnssec: {key: nwe key}}}\n"; }
    write(home.file, zone + ", dnssec: {key: new key}}}\n");
    serve_briefly(home);
    const std::vector<ZoneKey> keys = zone_of(home.load(), "example.com").keys;
    write(home.file, broken);
    const Loaded first = first_configuration(home.file);
    REQUIRE(first.model);
    CHECK((zone_of(first, "example.com").keys == keys));
    CHECK(first.keys.losses.empty());
    CHECK_FALSE(first.other.empty());

    fs::remove(home.file.parent_path() / "old.key");
    fs::remove(home.file.parent_path() / "new key");
    CHECK(first_configuration(home.file).other.find("served without signatures") != std::string::npos);
}

TEST_CASE("only the steps of `key roll` and `key remove` may drop a key") {
    using enum ZoneKey::State;
    using Keys = std::vector<ZoneKey>;
    const auto key = [](std::uint8_t number, ZoneKey::State state) {
        return ZoneKey{.state = state, .algorithm = 13, .record = {1, 1, 3, 13, number}, .secret = {}};
    };
    const auto losses = [](const std::vector<Keys>& steps) {
        policies::KeyReview review;
        for (const Keys& keys : steps) {
            Model model;
            model.zones.push_back({.name = *Name::parse("example.com"), .records = {}, .keys = keys});
            review = policies::review_keys(parse_signed_zones(signed_zones_text(review.known)), model);
        }
        return review.losses.size();
    };
    const Keys first{key(1, active)}, second{key(2, active)}, announced{key(1, active), key(2, published)};
    const Keys rolling{key(1, retired), key(2, active)}, removing{key(1, leaving)};
    Keys rolled = second, removed = removing;
    rolled[0].released = removed[0].released = {first[0].tag()};
    CHECK(losses({{}, first, announced, rolling, rolled}) == 0);
    CHECK(losses({announced, rolled}) == 0); // a restored state
    CHECK(losses({announced, rolling, second}) == 1);
    CHECK(losses({first, announced, first}) == 0);
    CHECK(losses({first, removing, removed, {}, second}) == 0);
    CHECK(losses({first, removing, {}}) == 1);
    CHECK(losses({first, removed, removing, {}}) == 1);
    CHECK(losses({first, {}}) == 1);
    CHECK(losses({first, second, second}) == 1);
    CHECK(losses({first, announced, second}) == 1);
    CHECK(losses({first, {key(1, leaving)}, second}) == 1);
    CHECK(losses({first, second, {}, first}) == 0);
}

TEST_CASE("a damaged list of signed zones yields only entries that can be stored again") {
    policies::SignedZones zones;
    zones[*Name::parse("example.com")] = {"/etc/a key\n",
                                          {{.algorithm = 13, .record = {1, 1, 3, 13, 7}, .secret = {}}}};
    const std::string text = signed_zones_text(zones);
    CHECK((parse_signed_zones(text) == zones));
    std::mt19937 random(1);
    for (int round = 0; round < 500; ++round) {
        std::string damaged = text;
        for (int i = 0; i < 3; ++i) damaged[random() % damaged.size()] = static_cast<char>(random());
        damaged.resize(damaged.size() - random() % 8);
        const auto read = parse_signed_zones(damaged);
        CHECK((parse_signed_zones(signed_zones_text(read)) == read));
    }
}
