// A change of keys: each step waits for every name server, and for what resolvers may still hold.
#include "config/encoding.hpp"
#include "daemon/ctl/key_steps.hpp"
#include "policies/zones/keys.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace fairway;
using namespace fairway::ctl;
using load::KeyFile;

namespace {

constexpr std::uint8_t p256 = 13, ed25519 = 15;
constexpr std::time_t start = 1'800'000'000, hour = 3600, day = 86400;

struct World {
    KeyFile file;
    Surroundings around{.zone = *Name::parse("example"), .now = start};

    World() {
        file.keys.push_back(load::make_zone_key(p256));
        around.own = {{.server = "ns1", .answers = true, .ttl = hour},
                      {.server = "ns2", .answers = true, .ttl = hour}};
        around.above = {{.server = "a.nic", .answers = true, .ttl = day}};
        copy();
        take_over();
    }
    /// All name servers have the file.
    void copy() {
        for (std::size_t i = 0; i < around.own.size(); ++i) copy_to(i);
    }
    void copy_to(std::size_t server) {
        Shown& s = around.own[server];
        s.ds.clear(), s.cds.clear(), s.signers.clear();
        for (const ZoneKey& k : file.keys) {
            s.ds.insert(ds_text(around.zone, k));
            if (k.signs()) s.signers.insert(ds_text(around.zone, k));
            if (k.state == ZoneKey::State::active) s.cds.insert(ds_text(around.zone, k));
            if (k.state == ZoneKey::State::leaving) s.cds.insert("0 0 0 00");
        }
    }
    /// The zone above does as it is asked.
    void take_over() {
        for (Shown& s : around.above)
            s.ds = around.own[0].cds == std::set<std::string>{"0 0 0 00"} ? std::set<std::string>()
                                                                          : around.own[0].cds;
    }
    std::string states() const {
        std::string all;
        for (const ZoneKey& k : file.keys)
            all += (all.empty() ? "" : " ") + std::string(load::word_of(k.state));
        return all;
    }
    Step::Kind roll() {
        const Step s = ctl::roll(file, around, ed25519);
        said = s.next;
        return s.kind;
    }
    Step::Kind remove() {
        const Step s = ctl::remove(file, around);
        said = s.next;
        return s.kind;
    }
    /// Rolls until the new key signs at all name servers, and the parent still has the old DS record.
    void roll_to_parent() {
        roll();
        copy();
        roll();
        around.now += hour;
        REQUIRE(roll() == Step::Kind::changed);
        copy();
    }
    std::string ds(std::size_t key) const { return ds_text(around.zone, file.keys.at(key)); }
    /// A DS record of the key with a SHA-384 digest.
    std::string other_ds(std::size_t key) const {
        return std::to_string(file.keys.at(key).tag()) + " " + std::to_string(file.keys[key].algorithm) +
               " 4 ab";
    }
    std::string said;
};

using enum Step::Kind;

} // namespace

TEST_CASE("another key takes over in steps, each after all have seen the one before for a whole TTL") {
    World w;
    const ZoneKey old = w.file.keys[0];
    CHECK(w.roll() == changed);
    CHECK(w.states() == "active published");
    CHECK(w.roll() == waits);
    CHECK(w.said.starts_with("ns1 does not serve the keys of this file yet"));
    w.copy_to(0);
    CHECK(w.roll() == waits);
    CHECK(w.said.starts_with("ns2 does not serve"));
    w.copy_to(1);
    CHECK(w.roll() == waits);
    CHECK(w.said.find("until 2027-01-15T09:00:00Z") != std::string::npos);
    w.around.now += hour - 1;
    CHECK(w.roll() == waits);
    w.around.now += 1;
    CHECK(w.roll() == changed);
    CHECK(w.states() == "retired active");

    w.around.now += day; // nobody has the new file yet, nor the zone above the new record
    CHECK(w.roll() == waits);
    w.copy();
    CHECK(w.roll() == waits);
    CHECK(w.said.starts_with("a.nic has the DS record " + ds_text(w.around.zone, old)));
    w.take_over();
    CHECK(w.roll() == waits);
    w.around.now += day - 1;
    CHECK(w.roll() == waits);
    w.around.now += 1;
    const std::vector old_tags{w.file.keys.at(0).tag()};
    CHECK(w.roll() == done);
    CHECK((w.file.keys.at(0).released == old_tags));
    CHECK(w.states() == "active");
    CHECK_FALSE(w.file.keys[0] == old);
}

TEST_CASE("whoever is silent or goes back is waited for anew") {
    World w;
    w.roll();
    w.copy();
    w.roll();
    w.around.now += 2 * hour;
    w.around.own[1].answers = false;
    CHECK(w.roll() == waits);
    CHECK(w.said.starts_with("ns2 does not respond"));
    w.around.own[1].answers = true;
    CHECK(w.roll() == waits); // from the beginning: it may have told the old records meanwhile
    w.around.now += hour;
    CHECK(w.roll() == changed);
    w.copy();
    w.take_over();
    w.around.above.push_back({.server = "b.nic"}); // slow, or down
    CHECK(w.roll() == waits);
    w.around.now += 10 * day;
    CHECK(w.roll() == waits);
    CHECK(w.states() == "retired active");
}

TEST_CASE("the way to an unsigned zone waits until nobody expects signatures") {
    World w;
    CHECK(w.remove() == changed);
    CHECK(w.states() == "leaving");
    w.copy();
    CHECK(w.remove() == waits);
    CHECK(w.said.find("Remove it.") != std::string::npos);
    w.take_over();
    CHECK(w.remove() == waits);
    w.around.now += day;
    CHECK(w.file.keys.at(0).released.empty());
    CHECK(w.remove() == done);
    CHECK((load::parse_key_file(to_text(w.file, w.around.zone)).keys.at(0).released ==
           std::vector{w.file.keys[0].tag()}));
    CHECK(w.roll() == waits); // no new key on the way out
    CHECK(w.states() == "leaving");
}

TEST_CASE("a file of keys is read as it was written") {
    World w;
    w.roll();
    w.file.seen = start;
    w.file.ds_ttl = 172800;
    const std::string text = to_text(w.file, w.around.zone);
    const KeyFile read = load::parse_key_file(text);
    CHECK(read.error.empty());
    CHECK(read.keys == w.file.keys);
    CHECK(read.seen == start);
    CHECK(read.ds_ttl == 172800);
    CHECK(text.find("\n# ds-ttl: ") != std::string::npos); // earlier versions refuse any other new line
}

TEST_CASE("the last step waits for the longest TTL that the old DS record was seen with") {
    for (const bool removing : {false, true}) {
        World w;
        const auto step = [&] { return removing ? w.remove() : w.roll(); };
        w.around.longest_ttl = hour;
        w.around.above[0].ttl = 2 * day;
        if (removing) w.remove(), w.copy();
        else w.roll_to_parent();
        w.around.above[0].ttl = hour;
        CHECK(step() == waits);
        w.take_over();
        CHECK(step() == waits);
        w.around.now += 2 * day - 1;
        CHECK(step() == waits);
        w.around.now += 1;
        CHECK(step() == done);
        CHECK(w.file.ds_ttl == (removing ? 2 * day : 0));
    }
}

TEST_CASE("a longer DS TTL is stored while a step waits, and one that was never seen counts as a day") {
    World w;
    w.remove();
    w.around.above[0].ttl = 2 * day;
    CHECK(ctl::remove(w.file, w.around).write);
    CHECK_FALSE(ctl::remove(w.file, w.around).write);

    World late; // the record was removed at the registrar first
    late.around.longest_ttl = hour;
    late.around.above[0] = {.server = "a.nic", .answers = true};
    late.remove();
    late.remove();
    late.around.now += day - 1;
    CHECK(late.remove() == waits);
    late.around.now += 1;
    CHECK(late.remove() == done);
}

TEST_CASE("a rollover keeps the algorithm unless it is given one") {
    for (const std::uint8_t algorithm : {p256, ed25519}) {
        World w;
        w.file.keys = {load::make_zone_key(algorithm)};
        ctl::roll(w.file, w.around, std::nullopt);
        CHECK(w.file.keys.at(1).algorithm == algorithm);
    }
}

TEST_CASE("the parent may have several digests of the new key, and the DS record of a second signer") {
    World w;
    w.roll_to_parent();
    const std::string foreign = "1 13 2 cd";
    const auto accepts = [&](std::set<std::string> ds) {
        w.around.above[0].ds = std::move(ds);
        w.roll();
        return w.file.seen != 0;
    };
    CHECK_FALSE(accepts({w.ds(1), w.other_ds(1)})); // a digest that matches no key
    CHECK_FALSE(accepts({w.ds(1), foreign}));
    for (Shown& s : w.around.own) s.ds.insert({w.other_ds(0), w.other_ds(1), foreign});
    CHECK(accepts({w.ds(1), w.other_ds(1)}));
    CHECK(accepts({w.other_ds(1)}));
    CHECK(accepts({w.ds(1), foreign}));
    CHECK_FALSE(accepts({w.ds(1), w.other_ds(0)}));
    CHECK_FALSE(accepts({foreign}));
    CHECK(w.said.find("Set it to " + foreign + "; " + w.ds(1)) != std::string::npos);
}

TEST_CASE("without CDS records a rollover goes by the signatures, and a second signer only serves the keys") {
    World w;
    w.roll_to_parent();
    w.take_over();
    for (Shown& s : w.around.own) s.cds.clear();
    w.around.own[1].signers = {w.ds(0)};
    CHECK(w.roll() == waits);
    CHECK(w.said.starts_with("ns2 does not serve"));
    w.around.own[1].signers = {"1 13 2 cd"};
    w.roll();
    CHECK(w.file.seen != 0);
    w.around.own[1].ds.erase(w.ds(1));
    w.roll();
    CHECK(w.said.starts_with("ns2 has another signer"));
}

TEST_CASE("a private key of BIND is converted, and no damage makes a message show it") {
    // The example keys of RFC 6605 section 6.1 and RFC 8080 section 6.1.
    const std::string secret = "GU6SnQ/Ou+xC5RumuIUIuJZteXT2z0O/ok1s38Et6mQ=";
    const std::string head = "Private-key-format: v1.2\r\nAlgorithm: ";
    const std::string text = head + "13 (ECDSAP256SHA256)\r\nPrivateKey: " + secret + "\r\n";
    CHECK(load::parse_bind_key(text).keys.at(0).tag() == 55648);
    const std::string other = head + "15 (ED25519)\nPrivateKey: ODIyNjAzODQ2MjgwODAxMjI2NDUxOTAyMDQxNDIyNjI=";
    CHECK(load::parse_bind_key(other).keys.at(0).tag() == 3613);
    CHECK(load::parse_key_file(text).error.find("key new ZONE --from") != std::string::npos);
    CHECK(load::parse_key_file("example. IN DNSKEY 257 3 13 AAAA").error.find("public key") !=
          std::string::npos);
    CHECK(load::parse_bind_key(head + "8 (RSASHA256)\n").error.starts_with("the key has algorithm 8"));

    const auto with = [&](const std::string& raw) {
        return load::parse_bind_key(head + "13\nPrivateKey: " + base64_encode(raw)).keys;
    };
    CHECK(with(std::string(31, 'a')).at(0).record == with('\0' + std::string(31, 'a')).at(0).record);
    for (const std::string& raw : {std::string(32, '\0'), std::string(32, '\xff'), std::string(33, 'a')})
        CHECK(with(raw).empty());

    std::mt19937 random(1);
    for (int i = 0; i < 200; ++i) {
        std::string damaged = text;
        damaged.replace(random() % text.size(), random() % 4, random() % 4, static_cast<char>(random()));
        const KeyFile file = load::parse_bind_key(damaged);
        CHECK(file.keys.empty() != file.error.empty());
        CHECK(file.error.find(secret.substr(10, 8)) == std::string::npos);
        if (file.error.empty())
            CHECK(load::parse_key_file(to_text(file, Name())).keys.at(0).record == file.keys[0].record);
    }
}

TEST_CASE("a rollover reports its beginning and its end, and can be reversed after the new key signs") {
    World w;
    const std::string first = w.ds(0);
    w.roll();
    CHECK(w.said.starts_with("A new rollover has begun"));
    w.copy();
    w.roll();
    w.around.now += hour;
    REQUIRE(w.roll() == changed);
    std::swap(w.file.keys[0].state, w.file.keys[1].state);
    w.copy();
    CHECK(w.roll() == waits);
    w.around.now += day;
    CHECK(w.roll() == done);
    CHECK(w.said.find("it would begin another rollover") != std::string::npos);
    CHECK(w.states() == "active");
    CHECK(w.ds(0) == first);
}

TEST_CASE("a key file may be replaced only after the last step of its removal") {
    World w;
    const auto complete = [&] { return policies::is_removal_complete(w.file.keys); };
    CHECK_FALSE(complete());
    w.remove();
    w.copy();
    w.take_over();
    CHECK(w.remove() == waits);
    CHECK_FALSE(complete());
    w.around.now += day;
    CHECK(w.remove() == done);
    CHECK(complete());
    CHECK_FALSE(policies::is_removal_complete({}));
}
