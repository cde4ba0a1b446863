// `transfer` of a zone, and files of TSIG keys.
#include "config/load/zones/transfer.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string good =
    "key \"ns2.example.com\" {\n\talgorithm hmac-sha256;\n\tsecret \"AAECAwQFBgc=\";\n};\n";
const std::string zone = "zones:\n  gtm.example.com:\n    nameservers: {ns1: [192.0.2.53]}\n    transfer: ";

} // namespace

TEST_CASE("a file of keys is read as tsig-keygen writes it, with comments, and several keys") {
    const auto file = parse_transfer_keys(
        "# one\n" + good + "/* and\n another */ key other { secret AAEC; algorithm hmac-sha512; }; // end");
    REQUIRE(file.error.empty());
    REQUIRE(file.keys.size() == 2);
    CHECK(file.keys[0].name == *Name::parse("ns2.example.com"));
    CHECK(file.keys[0].secret == std::vector<std::uint8_t>{0, 1, 2, 3, 4, 5, 6, 7});
    CHECK(file.keys[1].algorithm == TransferKey::Algorithm::sha512);
}

TEST_CASE("a file of keys is also read as keymgr -t writes it, and as dig -y takes it") {
    const auto expected = parse_transfer_keys(good).keys;
    for (const char* text : {"# hmac-sha256:ns2.example.com:AAECAwQFBgc=\nkey:\n  - id: ns2.example.com\n"
                             "    algorithm: hmac-sha256\n    secret: AAECAwQFBgc=\n",
                             "hmac-sha256:ns2.example.com:AAECAwQFBgc=\r\n", "ns2.example.com.:AAECAwQFBgc="})
        CHECK_MESSAGE(parse_transfer_keys(text).keys == expected, text);
    CHECK(parse_transfer_keys("hmac-sha512:a:AAEC\nb:AAEC\n").keys.at(0).algorithm ==
          TransferKey::Algorithm::sha512);
}

TEST_CASE("the joined outputs of keymgr -t are read in their order") {
    const auto expected = parse_transfer_keys("new:AAEC\nold:AwQF\n").keys;
    REQUIRE(expected.size() == 2);
    const std::string first = "key:\n  - id: new\n    secret: AAEC\n";
    const std::string second = "key:\r\n  - id: old\r\n    secret: AwQF\r\n";
    CHECK(parse_transfer_keys(first + second).keys == expected);
    CHECK(parse_transfer_keys("# new:AAEC\n" + first + "# old:AwQF\n" + second).keys == expected);
}

TEST_CASE("what is wrong with a file of keys is said with its line, and without a word of a secret") {
    for (const auto& [text, error, line] : std::vector<std::tuple<std::string, std::string, int>>{
             {"", "no key in it", 1},
             {"AAECAwQFBgc=", "is no key", 1},
             {"key a {\n algorithm hmac-md5;", "`algorithm` must be", 2},
             {"key a {\n secret \"AAECAwQFBg\";", "no base64", 2},
             {"key a {\n secret AAEC\n};", "no semicolon", 3},
             {"key a {\n algorithm hmac-sha256; };", "has no secret", 2},
             {"key a { secret AAEC; }", "no semicolon after", 1},
             {"hmac-md5:a:AAEC", "`algorithm` must be", 1},
             {"a:AAEC\nb:AAECAw", "no base64", 2},
             {"key:\n  - id: a\n    algorithm: hmac-sha256\n", "secret", 2},
             {"key:\n  - {id: a, secret: AAEC", "is no key", 2},
             {"key { secret AAEC; };", "no `{`", 1}}) {
        const auto file = parse_transfer_keys(text);
        CHECK(file.keys.empty());
        CHECK_MESSAGE(file.error.find(error) != std::string::npos, file.error);
        CHECK(file.error.find("AAEC") == std::string::npos);
        CHECK(file.line == line);
    }
    std::mt19937 random(20261223);
    for (int i = 0; i < 20'000; ++i) { // whatever it is, it ends
        std::string text =
            i % 10 ? good + good + "hmac-sha256:a:AAEC" : "key:\n  - id: a\n    secret: AAEC\n";
        for (std::size_t n = 1 + random() % 4; n; --n)
            text[random() % text.size()] = "{};\"#/* \n\\a:"[random() % 12];
        text.resize(text.size() - random() % 20);
        const auto file = parse_transfer_keys(text);
        CHECK(file.keys.empty() == !file.error.empty());
    }
}

TEST_CASE("who may take a zone is said by address, with a port where it is not 53") {
    const Loaded loaded(
        zone + "{secondaries: [192.0.2.7, \"[2001:db8::7]:5353\"], allow: [198.51.100.0/24], key: keys}\n",
        {{"keys", good}});
    INFO(loaded.told());
    REQUIRE(loaded.model);
    const TransferSettings& t = loaded.model->zones[0].transfer;
    REQUIRE(t.secondaries.size() == 2);
    CHECK(t.secondaries[0].to_string() == "192.0.2.7:53");
    CHECK(t.secondaries[1].to_string() == "[2001:db8::7]:5353");
    CHECK(t.allow.size() == 1);
    CHECK(t.keys.size() == 1);
}

TEST_CASE("at a start without its key nobody may take the zone, and it is served") {
    const Folder files;
    const std::string file = files.write("fairway.yaml", zone + "{allow: [198.51.100.0/24], key: keys}\n");
    Diagnostics problems(Diagnostics::Faults::leave_out);
    const auto model = load::load(file, problems);
    REQUIRE(model);
    CHECK_FALSE(model->zones[0].transfer.on());
    CHECK(problems.to_string().find("left out: ") != std::string::npos);
}
