// kafka: the wire format, SCRAM, and every way for a broker to fail. The conversation itself is held against
// servers that speak the versions of six releases strictly: tests/integration/stores/wire_stores.py.
#include "probes/checks/big_endian.hpp"
#include "probes/checks/kafka_wire.hpp"
#include "probes/glue/scram.hpp"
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
std::string text(const std::string& s) { return counted(s, 2); }
std::string ids(const std::vector<int>& nodes) {
    std::string out = big_endian(nodes.size(), 4);
    for (const int n : nodes) out += big_endian(static_cast<std::uint64_t>(n), 4);
    return out;
}

/// MetadataResponse.json: one broker, one topic of one partition.
std::string metadata(int version) {
    std::string out =
        big_endian(0, 4) + ids({1}) + text("kafka1") + big_endian(9092, 4) + octets({0xff, 0xff});
    out += text("cluster") + big_endian(1, 4) + big_endian(1, 4);
    out += octets({0, 0}) + text("orders") + octets({0}) + big_endian(1, 4);
    out += octets({0, 0}) + big_endian(5, 4) + big_endian(1, 4);
    if (version >= 7) out += big_endian(3, 4);
    out += ids({1, 2, 3}) + ids({1, 2});
    return version >= 5 ? out + ids({3}) : out;
}

std::string minima(int version) { // DescribeConfigsResponse.json
    std::string out = big_endian(0, 4) + big_endian(1, 4) + octets({0, 0, 0xff, 0xff, 2}) + text("orders");
    out += big_endian(1, 4) + text("min.insync.replicas") + text("2") + octets({0, 5, 0});
    return version >= 1 ? out + big_endian(1, 4) + text("min.insync.replicas") + text("2") + octets({4})
                        : out;
}

std::string quorum(int version = 1) { // DescribeQuorumResponse.json, as far as it is read
    const std::string times = version >= 1 ? big_endian(1700, 8) + big_endian(1600, 8) : "";
    return octets({0, 0, 2, 19}) + "__cluster_metadata" + octets({2, 0, 0, 0, 0, 0, 0}) + big_endian(3, 4) +
           big_endian(12, 4) + std::string(8, 'x') + octets({2}) + big_endian(5, 4) + std::string(8, 'x') +
           times + octets({0});
}

} // namespace

TEST_CASE("kafka: a request has its length, API, version, number and our name in front") {
    const std::string head = octets({0, 3, 0, 7, 0, 0, 0, 9, 0, 7}) + "fairway";
    CHECK(kafka_request(KafkaApi::metadata, 7, 9, "body") == octets({0, 0, 0, 21}) + head + "body");
    CHECK(kafka_metadata(nullptr) == octets({0xff, 0xff, 0xff, 0xff, 0})); // all, and none is made
    const std::vector<std::string> none, one{"orders"};
    CHECK(kafka_metadata(&none) == octets({0, 0, 0, 0, 0}));
    CHECK(kafka_metadata(&one) == octets({0, 0, 0, 1, 0, 6}) + "orders" + octets({0}));
    // Flexible: an empty list of tagged fields ends the header, each structure and the request.
    CHECK(kafka_request(KafkaApi::describe_quorum, 0, 9, kafka_quorum()).substr(21) ==
          octets({0, 2, 19}) + "__cluster_metadata" + octets({2, 0, 0, 0, 0, 0, 0, 0}));
}

TEST_CASE("kafka: answers are read in each version that is spoken") {
    for (std::int16_t version = 4; version <= 7; ++version) {
        INFO("version " << version);
        const auto m = kafka_metadata_in(version, metadata(version));
        REQUIRE(m);
        CHECK(m->brokers == std::vector{1});
        CHECK(m->cluster == "cluster");
        REQUIRE(m->topics.size() == 1);
        REQUIRE(m->topics[0].partitions.size() == 1);
        const KafkaPartition& p = m->topics[0].partitions[0];
        CHECK(p.index == 5);
        CHECK(p.leader == 1);
        CHECK(p.replicas == std::vector{1, 2, 3});
        CHECK(p.in_sync == std::vector{1, 2});
    }
    for (std::int16_t version = 0; version <= 2; ++version) {
        const auto m = kafka_minima_in(version, minima(version));
        REQUIRE(m);
        REQUIRE(m->size() == 1);
        CHECK(m->front().topic == "orders");
        CHECK(m->front().replicas == 2);
    }
    for (std::int16_t version = 0; version <= 1; ++version) {
        const auto q = kafka_quorum_in(version, quorum(version));
        REQUIRE(q);
        CHECK(q->leader == 3);
        CHECK(q->epoch == 12);
        REQUIRE(q->voters.size() == 1);
        CHECK(q->voters[0].id == 5);
        CHECK(q->voters[0].fetched == (version == 1 ? 1700 : -1));
        CHECK(q->voters[0].caught_up == (version == 1 ? 1600 : -1));
    }
}

TEST_CASE("kafka: the highest version that both speak") {
    KafkaOffer offer;
    const auto with = [&](std::int16_t lowest, std::int16_t highest) {
        offer.apis[static_cast<std::int16_t>(KafkaApi::metadata)] = {lowest, highest};
        return offer.version(KafkaApi::metadata).value_or(-1);
    };
    CHECK(offer.version(KafkaApi::metadata) == std::nullopt);
    CHECK(with(0, 13) == 7);
    CHECK(with(0, 5) == 5);
    CHECK(with(7, 13) == 7);
    CHECK(with(8, 13) == -1);
    CHECK(with(0, 3) == -1); // such a broker makes a topic that is asked for
}

TEST_CASE("kafka: answers come out as they were put in, however they are cut") {
    for (unsigned seed = 1; seed <= 60; ++seed) {
        INFO("seed " << seed);
        std::mt19937 random(seed);
        std::vector<std::string> answers(1 + random() % 5), out;
        std::string bytes;
        for (std::string& a : answers) {
            a.resize(random() % 500);
            for (char& c : a) c = static_cast<char>(random());
            bytes += counted(a, 4);
        }
        KafkaReader reader;
        for (std::string_view rest = bytes; !rest.empty();) {
            const std::size_t n = std::min<std::size_t>(rest.size(), 1 + random() % 100);
            reader.feed(rest.substr(0, n));
            rest.remove_prefix(n);
            while (auto one = reader.next()) out.push_back(std::move(*one));
        }
        CHECK(out == answers);
    }
}

TEST_CASE("kafka: whatever octets come, nothing outside of them is read") {
    const auto touch = [](const std::string& bytes) {
        const std::string exact(bytes); // on the heap, to its very size: the sanitizer watches its ends
        (void)kafka_offer_in(exact), (void)kafka_handshake_in(exact), (void)kafka_login_in(exact);
        (void)kafka_metadata_in(4, exact), (void)kafka_metadata_in(7, exact), (void)kafka_quorum_in(1, exact);
        (void)kafka_minima_in(0, exact), (void)kafka_minima_in(2, exact);
        (void)kafka_body(KafkaApi::describe_quorum, 0, exact);
    };
    for (const std::string& good : {metadata(7), minima(2), quorum()})
        for (std::size_t n = 0; n < good.size(); ++n) {
            touch(good.substr(0, n));
            for (const int value : {0, 1, 0x7f, 0x80, 0xff}) {
                std::string changed = good;
                changed[n] = static_cast<char>(value);
                touch(changed);
            }
        }
    for (std::size_t n = 0; n < metadata(7).size(); ++n)
        CHECK_FALSE(kafka_metadata_in(7, metadata(7).substr(0, n)));
    std::mt19937 random(7);
    for (int i = 0; i < 3000; ++i) {
        std::string any(random() % 80, '\0');
        for (char& c : any) c = static_cast<char>(random());
        touch(any);
    }
}

TEST_CASE("scram: the exchange of RFC 7677, and what is no such exchange") {
    const std::string nonce = "rOprNGfwEbeRWgbNEkqO", whole = nonce + "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    const std::string salt = ",s=W22ZaJ0SNY7soEsUEjb6gQ==";
    Scram s(Scram::Hash::sha256, "user", "pencil", nonce);
    CHECK(s.first() == "n,,n=user,r=" + nonce);
    CHECK(s.proof("r=" + whole + salt + ",i=4096") ==
          "c=biws,r=" + whole + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
    CHECK(s.proven("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
    CHECK_FALSE(s.proven("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G5="));
    CHECK_FALSE(s.proven("e=invalid-proof"));
    Scram fresh(Scram::Hash::sha512, "a,b=c", "pencil", nonce);
    CHECK(fresh.first() == "n,,n=a=2Cb=3Dc,r=" + nonce);
    CHECK_FALSE(fresh.proven("v="));
    for (const std::string& no : {"r=" + nonce + salt + ",i=4096",       // nothing of the server's in it
                                  "r=other" + salt + ",i=4096",          // an answer to somebody else
                                  "r=" + whole + salt + ",i=1000000000", // work for minutes
                                  "r=" + whole + salt + ",i=0", "r=" + whole + salt + ",i=-1",
                                  "r=" + whole + ",s=*,i=4096", std::string(), std::string("e=other-error")})
        CHECK_FALSE(fresh.proof(no));
    CHECK(fresh_nonce() != fresh_nonce());
}

TEST_CASE("peer faults: kafka: the fault matrix") {
    const DeadPort refusing(DeadPort::Kind::refusing), silent(DeadPort::Kind::silent);
    const KafkaCheck plain;
    const auto says = [](std::string answer) {
        return [answer = std::move(answer)](Peer& p) { p.read_some(), p.write(answer), p.ended(); };
    };
    CHECK_SEEN(once(plain, refusing.port()), fail, refused);
    CHECK_SEEN(once(plain, silent.port(), soon), fail, timeout_connect);
    CHECK_SEEN(against(plain, [](Peer& p) { p.reset(); }), fail, reset);
    CHECK_SEEN(against(plain, [](Peer& p) { p.read_some(), p.half_close(); }), fail, closed);
    CHECK_SEEN(against(
                   plain, [](Peer&) {}, soon),
               fail, timeout_first_byte);
    const auto cut = [](Peer& p) { p.read_some(), p.write(octets({0, 0})); };
    CHECK_SEEN(against(plain, cut, soon), fail, timeout_body);
    CHECK_SEEN(against(plain, says("SSH-2.0-OpenSSH_9.2\r\n")), unknown, bad_response);
    CHECK_SEEN(against(plain, says(counted(octets({0, 0, 0, 2, 0, 0}), 4))), unknown,
               bad_response); // not ours
    CHECK_SEEN(against(plain, says(counted(octets({0, 0, 0, 1}), 4))), unknown, bad_response);
    CHECK_SEEN(against(plain, says(counted(octets({0, 0, 0, 1, 0, 35, 0, 0, 0, 0}), 4))), unknown,
               bad_response);
    Authority authority;
    KafkaCheck tls;
    tls.tls = true;
    tls.sni = "shop.test";
    tls.tls_settings.ca_file = authority.file();
    CHECK_SEEN(against(
                   tls, [](Peer&) {}, soon),
               fail, timeout_tls);
    CHECK_SEEN(against(tls, [&](Peer& p) { p.start_tls(authority.issue("other.test", 3600)); }), unknown,
               wrong_name);
}
