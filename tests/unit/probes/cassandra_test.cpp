// cassandra: the wire format, and every way for a node to fail. The conversation itself is held against
// servers that speak versions 3 to 5 strictly: tests/integration/stores/wire_stores.py.
#include "probes/checks/big_endian.hpp"
#include "probes/checks/cassandra_wire.hpp"
#include "tests/unit/probes/kinds.hpp"
#include "tests/unit/probes/once.hpp"

#include <random>

using namespace fairway;
using namespace fairway::probes;
using namespace fairway::testing;

namespace {

std::string octets(std::initializer_list<int> values) {
    std::string s;
    for (const int v : values) s += static_cast<char>(v);
    return s;
}

std::string any_octets(std::mt19937& random, std::size_t size) {
    std::string s(size, '\0');
    for (char& c : s) c = static_cast<char>(random());
    return s;
}

/// An answer of a node, as a node frames it.
std::string answer(std::uint8_t version, CqlOpcode opcode, std::string_view body) {
    return cql_envelope(version | 0x80, opcode, body);
}

/// Fed in pieces of any size; what came out, and whether a fault was told.
std::pair<std::vector<CqlMessage>, bool> read_in_pieces(std::mt19937& random, std::string_view bytes,
                                                        bool framed) {
    CqlReader reader;
    if (framed) reader.expect_frames();
    std::vector<CqlMessage> messages;
    while (!bytes.empty()) {
        const std::size_t n = std::min<std::size_t>(bytes.size(), 1 + random() % 200);
        reader.feed(bytes.substr(0, n));
        bytes.remove_prefix(n);
        while (auto m = reader.next()) messages.push_back(std::move(*m));
    }
    return {std::move(messages), !reader.fault().empty()};
}

} // namespace

TEST_CASE("cassandra: a frame of version 5, as Cassandra's own driver writes it") {
    // cassandra.connection.segment_codec_no_compression.encode of python3-cassandra 3.25
    CHECK(cql_framed("bbbbb") ==
          octets({0x5, 0x0, 0x2, 0x19, 0x99, 0x9a, 0x62, 0x62, 0x62, 0x62, 0x62, 0x55, 0xdc, 0xc5, 0x8b}));
    const std::string two = cql_framed(std::string(1 << 17, 'b')); // one octet more than a frame holds
    CHECK(two.size() == (1 << 17) + 2 * 10);
    CHECK(two.substr(0, 3) == octets({0xff, 0xff, 0x01})); // not self-contained
}

TEST_CASE("cassandra: a question has flags of one octet in version 4, and of four in version 5") {
    const std::string text = octets({0, 0, 0, 3}) + "abc" + octets({0, 6});
    const std::string page = octets({0, 0, 0x13, 0x88});
    CHECK(cql_query(4, "abc", CqlConsistency::local_quorum) == text + octets({4}) + page);
    CHECK(cql_query(5, "abc", CqlConsistency::local_quorum) == text + octets({0, 0, 0, 4}) + page);
    CHECK(cql_envelope(4, CqlOpcode::query, "xy") == octets({4, 0, 0, 0, 7, 0, 0, 0, 2}) + "xy");
}

TEST_CASE("cassandra: messages come out as they were put in, however they are cut, and never changed") {
    for (unsigned seed = 1; seed <= 60; ++seed) {
        INFO("seed " << seed);
        std::mt19937 random(seed);
        const bool framed = random() % 2;
        std::vector<std::string> bodies(1 + random() % 5);
        std::string bytes;
        for (std::string& body : bodies) {
            body = any_octets(random, random() % 600);
            const std::string one = answer(framed ? 5 : 4, CqlOpcode::result, body);
            bytes += framed ? cql_framed(one) : one;
        }
        const auto [messages, fault] = read_in_pieces(random, bytes, framed);
        CHECK_FALSE(fault);
        REQUIRE(messages.size() == bodies.size());
        for (std::size_t i = 0; i < bodies.size(); ++i) CHECK(messages[i].body == bodies[i]);

        if (!framed) continue; // only frames tell
        std::string damaged = bytes;
        damaged[random() % damaged.size()] ^= static_cast<char>(1 << random() % 8);
        const auto rest = read_in_pieces(random, damaged, true).first;
        CHECK(rest.size() < bodies.size());
        for (std::size_t i = 0; i < rest.size(); ++i) CHECK(rest[i].body == bodies[i]);
    }
}

TEST_CASE("cassandra: whatever octets come, nothing outside of them is read") {
    const std::string column = octets({0, 1}) + "c" + octets({0, 13});
    const std::string rows = octets({0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 1, 0, 1}) + "k" + octets({0, 1}) + "t" +
                             column + octets({0, 0, 0, 1, 0, 0, 0, 1}) + "v";
    REQUIRE(cql_rows_in(rows));
    CHECK(cql_rows_in(rows)->rows == std::vector<std::vector<std::string>>{{"v"}});
    const auto touch = [](const std::string& bytes) {
        const std::string exact(bytes); // on the heap, to its very size: the sanitizer watches its ends
        (void)cql_rows_in(exact), (void)cql_error_in(exact), (void)cql_offers_v5(exact);
        CqlReader reader;
        reader.feed(exact);
        while (reader.next()) {}
    };
    for (std::size_t n = 0; n < rows.size(); ++n) {
        CHECK_FALSE(cql_rows_in(rows.substr(0, n)));
        for (const int value : {0, 1, 0x7f, 0x80, 0xff}) {
            std::string changed = rows;
            changed[n] = static_cast<char>(value);
            touch(changed);
            touch(answer(4, CqlOpcode::result, changed));
        }
    }
    std::mt19937 random(7);
    for (int i = 0; i < 3000; ++i) touch(any_octets(random, random() % 80));
}

TEST_CASE("cassandra: warnings, tracing and a payload in front of a message are passed over") {
    std::string body = std::string(16, 't') + octets({0, 1, 0, 2}) + "wa" + octets({0, 1, 0, 1}) + "k" +
                       octets({0, 0, 0, 1}) + "v" + "message";
    std::string envelope = answer(4, CqlOpcode::result, body);
    envelope[1] = 0x02 | 0x04 | 0x08;
    CqlReader reader;
    reader.feed(envelope);
    const auto message = reader.next();
    REQUIRE(message);
    CHECK(message->body == "message");
}

TEST_CASE("L1a: cassandra: a login that fails for lack of replicas is a failure of the database") {
    const auto refuses = [](std::uint32_t code, const std::string& text) {
        return against(CassandraCheck{}, [&](Peer& p) {
            p.read_some();
            p.write(answer(4, CqlOpcode::error, big_endian(code, 4) + counted(text, 2)));
            p.ended();
        });
    };
    const Observation absent =
        refuses(0x0100, "Unable to perform authentication: Cannot achieve consistency level LOCAL_QUORUM");
    CHECK_SEEN(absent, fail, no_quorum);
    CHECK(absent.facts->quorum == false);
    CHECK_SEEN(refuses(0x2100, "Unable to perform authorization of permissions: Operation timed out"), fail,
               no_quorum);
    const Observation open = refuses(0x0100, "Unable to perform authentication: Operation failed");
    CHECK_SEEN(open, unknown, auth_failure);
    CHECK(open.cause_open);
    const Observation wrong = refuses(0x0100, "Provided username fairway and/or password are incorrect");
    CHECK_SEEN(wrong, unknown, auth_failure);
    CHECK_FALSE(wrong.cause_open);
}

TEST_CASE("peer faults: cassandra: the fault matrix") {
    const DeadPort refusing(DeadPort::Kind::refusing), silent(DeadPort::Kind::silent);
    const CassandraCheck plain;
    const auto says = [](std::string text) {
        return [text = std::move(text)](Peer& p) { p.read_some(), p.write(text), p.ended(); };
    };
    CHECK_SEEN(once(plain, refusing.port()), fail, refused);
    CHECK_SEEN(once(plain, silent.port(), soon), fail, timeout_connect);
    CHECK_SEEN(against(plain, [](Peer& p) { p.reset(); }), fail, reset);
    CHECK_SEEN(against(plain, [](Peer& p) { p.read_some(), p.half_close(); }), fail, closed);
    CHECK_SEEN(against(
                   plain, [](Peer&) {}, soon),
               fail, timeout_first_byte);
    CHECK_SEEN(against(
                   plain, [](Peer& p) { p.read_some(), p.write("\x84"); }, soon),
               fail, timeout_body);
    CHECK_SEEN(against(plain, says("SSH-2.0-OpenSSH_9.2\r\n")), unknown, bad_response);
    CHECK_SEEN(against(plain, says(octets({0x84, 0, 0, 0, 6, 0x7f, 0xff, 0xff, 0xff}))), unknown,
               bad_response);
    CHECK_SEEN(against(plain, says(answer(4, CqlOpcode::ready, ""))), unknown, bad_response);
    CHECK_SEEN(against(plain, says(answer(4, CqlOpcode::error, "x"))), unknown, bad_response);
    Authority authority;
    CassandraCheck tls;
    tls.tls = true;
    tls.sni = "shop.test";
    tls.tls_settings.ca_file = authority.file();
    CHECK_SEEN(against(
                   tls, [](Peer&) {}, soon),
               fail, timeout_tls);
    CHECK_SEEN(against(tls, [&](Peer& p) { p.start_tls(authority.issue("other.test", 3600)); }), unknown,
               wrong_name);
    CassandraCheck lost = plain;
    lost.user = "fairway";
    lost.password_file = "/nowhere";
    CHECK_SEEN(once(lost, refusing.port()), unknown, internal);
}
