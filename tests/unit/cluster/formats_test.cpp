// The released bytes of node messages and shared records. Nodes of different versions share a cluster and its
// etcd, so the expected values never change.
#include "daemon/cluster/messages.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

const Now now{Instant(1000s), WallTime(500000s)};

std::string hex(std::string_view bytes) {
    std::string text;
    for (const unsigned char c : bytes) text += {"0123456789abcdef"[c >> 4], "0123456789abcdef"[c & 15]};
    return text;
}

/// The message is written as `expected`, and reading those bytes loses nothing.
void check_bytes(const PeerMessage& message, const std::string& expected) {
    const std::string bytes = encode(message, now);
    CHECK(hex(bytes) == expected);
    const auto read = decode(bytes, now);
    REQUIRE(read);
    CHECK(hex(encode(*read, now)) == expected);
}

/// 0.6.0 writes `released`, without the empty sections at the end. Both forms are read alike.
void check_votes(const Votes& message, const std::string& released, const std::string& empty_sections) {
    check_bytes(message, released + empty_sections);
    const auto read = decode(encode(message, now).substr(0, released.size() / 2), now);
    REQUIRE(read);
    CHECK(hex(encode(*read, now)) == released + empty_sections);
}

Override full_override() {
    return {.id = "id",
            .kind = Override::Kind::freeze,
            .scope = {"shop", "east", "tag"},
            .reason = "why",
            .operator_name = "ana",
            .since = now.wall - 10s,
            .expires = now.wall + 1h,
            .with_hooks = true,
            .instance = "1a",
            .beside = {"0f", "2b"},
            .forced = true,
            .this_node = true,
            .ended = true,
            .unsure = true,
            .rests = true,
            .ended_by = "bo"};
}

SharedLatch full_latch() { return {"shop", "west", 300, SharedLatch::Provisional{"eu", 301}, true, "ns1"}; }
SharedClaim full_claim() { return {"shop", "west", "70", "timeline", 9, 33, {"east"}, {"eu", "us"}, "ns1"}; }
SharedDocument document() { return {"ends/shop", "7f", 2, {Stored::Fields{{"n", {std::int64_t{-1}}}}}}; }

/// Each flag is set in a different subset of the variants 0 to 4, so that two swapped flags change the bytes.
bool flag(unsigned number, unsigned variant) { return (number >> variant & 1) != 0; }

Observation observation(unsigned v) {
    Observation o{.member = 300, .outcome = Outcome::fail, .reason = Reason::internal, .detail = "d"};
    o.begun = now.mono - 30ms, o.ended = now.mono - 10ms;
    Facts& f = o.facts.edit();
    if (flag(3, v)) f.role = flag(1, v) ? Role::primary : Role::standby;
    if (flag(6, v)) f.quorum = flag(2, v);
    if (flag(12, v)) f.read_only = flag(4, v);
    if (flag(24, v)) f.replicates = flag(8, v);
    if (flag(17, v)) f.receives = flag(16, v);
    if (flag(5, v)) f.epoch = 7;
    if (flag(7, v)) f.position = 1ULL << 60;
    if (flag(9, v)) f.told_position = 8, f.told_ago = 1ms;
    if (flag(11, v)) f.lag = 250ms;
    if (flag(13, v)) f.weight = 0.5;
    if (flag(15, v)) f.load = 3;
    if (flag(19, v)) f.behind = 2s;
    f.agreed = flag(20, v), f.synchronous = flag(21, v);
    f.awaits_standby = flag(22, v), f.paused = flag(23, v), f.counts_transactions = flag(25, v);
    f.counted_by = "c", f.system = "y", f.log = "l", f.server = "s", f.upstream = "u", f.cannot_commit = "n";
    return o;
}

Votes records() {
    Votes m;
    m.said.records.overrides = {full_override()};
    for (unsigned v = 0; v < 3; ++v)
        m.said.records.overrides.push_back(
            {.since = now.wall, .with_hooks = v == 0, .forced = v == 1, .ended = v == 2});
    m.said.records.latches = {full_latch(), {"api", "east", 1}};
    m.said.records.claims = {full_claim(), {"api", "east", "", ""}};
    m.said.records.documents = {document()};
    return m;
}

} // namespace

TEST_CASE("votes have their released bytes") {
    Votes m;
    m.said.whole = true;
    for (unsigned v = 0; v < 5; ++v) {
        m.said.votes.ballots.push_back({70000 * v, static_cast<Vote>(v % 4), v == 0, v == 1, v == 2, v == 3,
                                        0x1234, v == 4 ? 0x80000001 : 0});
        m.said.votes.seen.push_back(observation(v));
    }
    m.said.votes.objections = {{200, 15, 0x0109}};
    check_votes(m,
                "03010500043412f0a204093412e0c508123412d0e80c233412c08b114034120100008001c8010f090105ac02"
                "021f0164b0ea01904ec3fe04016301790780808080808080801008e80790a10f000000000000e03f00000000"
                "0000084080897aac02021f0164b0ea01904e8dd4040163017980808080808080801090a10f00000000000008"
                "4080897aac02021f0164b0ea01904ef4670163017907808080808080808010000000000000e03f0000000000"
                "000840ac02021f0164b0ea01904e90f8030163017908e80790a10f000000000000e03f0000000000000840ac"
                "02021f0164b0ea01904e8083050163017980897a00000000000000016c01730175016e19016c01730175016e"
                "0c016c01730175016e0c016c01730175016e10016c01730175016e1f",
                "0000000000000000000000");
}

TEST_CASE("shared records have their released bytes in node messages") {
    check_votes(records(),
                "030000000004040269640473686f700465617374037461670377687903616e6102316180ade20480c8ceb40d"
                "0f02023066023262020000000000000000000400020000000000000000000100020000000000000000000200"
                "020473686f700477657374ac0203617069046561737401020473686f7004776573740237300874696d656c69"
                "6e65010921036170690465617374000000000000000001387b226b6579223a22656e64732f73686f70222c22"
                "746167223a223766222c226f72646572223a322c22626f6479223a7b226e223a2d317d7d02626f0000000102"
                "6575ad02000000010465617374020265750275730000",
                "00");
}

TEST_CASE("overrides that steer follow the other records") {
    Votes m = records();
    std::string others = encode(m, now);
    others.pop_back(); // the number of overrides that steer
    policies::Override shift{
        .id = "weight:shop", .kind = policies::Override::Kind::weight, .scope = {.service = "shop"}};
    shift.since = shift.expires = now.wall;
    shift.weights = {{"east", 90}, {"west", 10}};
    shift.step = 3;
    m.said.records.overrides.insert(m.said.records.overrides.begin(), shift);
    const std::string bytes = encode(m, now);
    CHECK(bytes.starts_with(others));
    const auto read = decode(bytes, now);
    REQUIRE(read);
    const auto& got = std::get<Votes>(*read).said.records.overrides.back();
    CHECK((got.weights == shift.weights && got.step == 3));
}

TEST_CASE("an open-ended drain is sent in the list that has that field") {
    Votes m;
    m.said.records.overrides = {
        {.id = "drain:east", .since = now.wall, .expires = now.wall, .open_ended = true}};
    const auto read = decode(encode(m, now), now);
    REQUIRE(read);
    CHECK(std::get<Votes>(*read).said.records.overrides.at(0).open_ended);
}

TEST_CASE("holds, switches and announcements have their released bytes") {
    Votes m;
    m.said.holds = {{"shop", "east", 90s}};
    m.said.switches = {{{"shop", Stored{Stored::Fields{{"service", {std::string("shop")}}}}}, now.wall}};
    m.said.announcement = {{{"shop", {Ability::asks, true}}}, false, {{"checks", 0x0102030405060708}}};
    check_votes(m,
                "0300000000000000010473686f7004656173748095f52a01127b2273657276696365223a2273686f70227d00"
                "65cd1d0000000001010106636865636b730807060504030201010473686f70030100",
                "0000000000000000");
}

TEST_CASE("the announcement of a pair has its released bytes") {
    Votes m;
    m.said.announcement = {.hooks = {{"shop", {.ability = Ability::able, .automatic = true}}}};
    m.said.announcement->pair = m.said.announcement->hooks["shop"].alone = true;
    check_votes(m, "03000000000000000000010000010473686f7005010000000101", "00000000");
    const Announcement read = *std::get<Votes>(*decode(encode(m, now), now)).said.announcement;
    CHECK(read.pair);
    CHECK(read.hooks.at("shop").alone);
}

TEST_CASE("the other node messages have their released bytes") {
    check_bytes(Hello{2, "prod", "ns1", "1.2", {"ns1", "ns2"}, 5, 900, true},
                "01020470726f64036e733103312e3202036e7331036e73320500000000000000840701");
    check_bytes(CheckNames{{1, ~0ULL}}, "02020100000000000000ffffffffffffffff");
    check_bytes(Heartbeat{5, 77, now.wall, 300}, "04050000004d000000000000000065cd1d00000000ac02");
    check_bytes(Goodbye{}, "05");
    check_bytes(ServiceAnswers{{{1, 2}}}, "0601010000000000000002000000");
    const policies::ZoneStatus zone{policies::ZoneDigest{5, 6, {7}}, true, false, true, {8, 9}};
    check_bytes(ZoneNumbers{{{"gtm", {3, 4}}}, {{"gtm", zone}}},
                "09010367746d0300000004000000010367746d05000000000000000600000000000000"
                "01070000000000000005080000000000000009000000");
    policies::ZoneStatus outdated = zone;
    outdated.unread = 2;
    check_bytes(ZoneNumbers{{{"gtm", {3, 4}}}, {{"gtm", outdated}}},
                "09010367746d0300000004000000010367746d05000000000000000600000000000000"
                "0107000000000000000d08000000000000000900000002");
    check_bytes(OrderEnd{7, {true, "ok", {"a", "b"}}}, "080701026f6b0201610162");
    const auto order = [](decltype(Command::what) what, bool while_frozen = false) {
        return Order{7, {std::move(what), "ana", while_frozen}};
    };
    check_bytes(order(Failover{"shop", "eu", false, true, false}), "07070003616e610473686f7002657504");
    check_bytes(order(Failover{"shop", "eu", false, false, true}), "07070003616e610473686f7002657508");
    check_bytes(order(Failback{"shop"}, true), "07070103616e610473686f700001");
    check_bytes(order(Approve{"id", true, true, false, false}), "07070203616e610269640006");
    check_bytes(order(Approve{"id", false, true, true, false}), "07070203616e61026964000c");
    check_bytes(order(Approve{"id", false, false, false, true}), "07070203616e610269640010");
    check_bytes(order(Move{"shop", "eu", true}), "07070303616e610473686f7002657502");
    check_bytes(order(Abort{"shop", true}), "07070403616e610473686f700020");
}

TEST_CASE("shared records have their released JSON in etcd and in the state file") {
    const auto check = [](const auto& record, auto read, const std::string& expected) {
        CHECK(shared_json(record, "") == expected);
        const auto back = read(expected);
        REQUIRE(back);
        CHECK(shared_json(*back, "") == expected);
    };
    check(full_override(), override_record,
          R"({"id":"id","kind":"freeze","service":"shop","datacenter":"east","tag":"tag",)"
          R"("reason":"why","operator":"ana","since":499990000,"expires":503600000,"with_hooks":true,)"
          R"("this_node":true,"instance":"1a","ended_by":"bo","beside":["0f","2b"],"forced":true,)"
          R"("ended":true,"unsure":true})");
    check(Override{}, override_record,
          R"({"id":"","kind":"drain","service":"","datacenter":"","tag":"","reason":"","operator":"",)"
          R"("since":0,"expires":0,"with_hooks":false,"this_node":false})");
    CHECK(to_json(full_override()) == shared_json(full_override(), ""));
    check(full_latch(), shared_latch, R"({"service":"shop","datacenter":"west","moves":300,"author":"ns1"})");
    check(full_claim(), shared_claim,
          R"({"service":"shop","datacenter":"west","system":"70","counted_by":"timeline","epoch":9,)"
          R"("term":33,"superseded":["east"],"rejoined":["eu","us"],"author":"ns1",)"
          R"("marks_of":"west 33 9"})");
    check(SharedClaim{}, shared_claim,
          R"({"service":"","datacenter":"","system":"","counted_by":"","epoch":null,"term":0,)"
          R"("superseded":[],"rejoined":[],"author":"","marks_of":" 0 0"})");
    check(document(), shared_document, R"({"key":"ends/shop","tag":"7f","order":2,"body":{"n":-1}})");
    CHECK(shared_json(RunbookRecord{"ns1", "p", "id", "promote", 12, 30s, true}) ==
          R"({"node":"ns1","process":"p","switch":"id","step":"promote","token":12,"limit_ms":30000,)"
          R"("runs":true})");
}

TEST_CASE("a claim that an older node has rewritten loses the fields that the older node left as they were") {
    std::string text = shared_json(full_claim(), "");
    text.replace(text.find("\"term\":33"), 9, "\"term\":65");
    const auto claim = shared_claim(text);
    REQUIRE(claim);
    CHECK(claim->term == 65);
    CHECK((claim->superseded.empty() && claim->rejoined.empty() && claim->author.empty()));
}

TEST_CASE("a claim with current marks is invalid without its superseded primaries") {
    std::string text = shared_json(full_claim(), "");
    text[text.find("superseded")] = 'x';
    CHECK_FALSE(shared_claim(text));
}

TEST_CASE("a record needs the fields of its first version and no others") {
    CHECK(shared_latch(R"({"service":"shop","datacenter":"west","moves":3})"));
    CHECK(shared_claim(
        R"({"service":"s","datacenter":"d","system":"","counted_by":"","epoch":null,"term":0})"));
    CHECK(
        override_record(R"({"id":"i","kind":"drain","service":"","datacenter":"d","reason":"","operator":"",)"
                        R"("since":1,"expires":2})"));
    for (const char* text : {"", "[]", "3", R"({"service":"shop","datacenter":"west"})",
                             R"({"service":"shop","datacenter":"west","moves":"3"})"})
        CHECK_FALSE(shared_latch(text));
}

TEST_CASE("an unreadable document or switch is skipped, and the rest of its message counts") {
    Votes m = records();
    m.said.records.documents.push_back(document());
    m.said.switches = {{{"shop", Stored{Stored::Fields{}}}, now.wall}};
    std::string bytes = encode(m, now);
    bytes[bytes.find("{\"key\"")] = '?';
    const auto read = decode(bytes, now);
    REQUIRE(read);
    const auto& said = std::get<Votes>(*read).said;
    CHECK(said.switches.empty());
    CHECK(said.records.documents.size() == 1);
    CHECK(said.records.latches.at(0).refutes);
}

TEST_CASE("the bytes of the reports about teams") {
    check_bytes(TeamReports{{{"a", {true, 300, 7, 299, 2}}}}, "0c01016101ac020700000000000000ab0202");
}
