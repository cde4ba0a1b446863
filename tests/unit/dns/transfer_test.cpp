// Zones that other name servers take: what is in them, who gets them, and what is signed with a TSIG key.
#include "dns/transfer/plain_zone.hpp"
#include "dns/transfer/zone_question.hpp"
#include "tests/fuzz/query_world.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <set>

using namespace fairway;
using namespace fairway::dns;
using namespace fairway::dns::testing;

namespace {

constexpr std::uint64_t now = 1'800'000'000;

TransferKey key(const char* name = "key.test", std::uint8_t octet = 7) {
    return {*Name::parse(name), TransferKey::Algorithm::sha256, std::vector<std::uint8_t>(32, octet)};
}

TsigKeys keys(std::initializer_list<TransferKey> all = {key()}) {
    TsigKeys out;
    for (const auto& k : all) out.add(k);
    return out;
}

Packet sign(Packet query, const TransferKey& with, const TsigKeys& known) {
    TsigExchange exchange(with, known);
    const std::size_t size = query.size();
    query.resize(size + exchange.size());
    query.resize(exchange.sign(query, size, now));
    return query;
}

/// Where the last record begins, of a question with nothing else behind it.
std::size_t signature_at(const Packet& query) {
    return header_size + name_length(Bytes(query).subspan(header_size)) + 4;
}

std::vector<std::string> addresses_of(const Zone& zone, const char* name) {
    std::vector<std::string> found;
    for (std::size_t i = 0; i < zone.records.size(); ++i) {
        const RecordView r = zone.records[i];
        if (*Name::from_wire(r.owner) != *Name::parse(name)) continue;
        if (r.type == rrtype::cname) found.push_back(Name::from_wire(r.rdata)->to_string());
        if (r.type != rrtype::a && r.type != rrtype::aaaa) continue;
        IpAddress a{r.type == rrtype::a ? Family::v4 : Family::v6, {}};
        std::ranges::copy(r.rdata, a.bytes.begin());
        found.push_back(a.to_string());
    }
    return found;
}

} // namespace

TEST_CASE("a changed bit anywhere in a signed question is noticed") {
    const TsigKeys known = keys();
    const Packet query = sign(make_query("www.example.", rrtype::soa), key(), known);
    const auto judged = [&](const Packet& q, std::uint64_t at = now) {
        const TsigExchange e(q, signature_at(q), known, at);
        return e.is_whole() ? static_cast<int>(e.error()) : -1;
    };
    CHECK(judged(query) == 0);
    CHECK(judged(query, now + 299) == 0);
    CHECK(judged(query, now + 301) == static_cast<int>(TsigExchange::Error::bad_time));
    for (std::size_t i = 2; i < query.size(); ++i) { // a forwarder may change the id
        Packet changed = query;
        changed[i] ^= 1;
        INFO(i);
        if (signature_at(changed) == signature_at(query)) CHECK(judged(changed) != 0);
    }
    const Packet other =
        sign(make_query("www.example.", rrtype::soa), key("other.test"), keys({key("other.test")}));
    CHECK(judged(other) == static_cast<int>(TsigExchange::Error::bad_key));
}

TEST_CASE("an answer is signed over its question, and the messages after it over the one before") {
    const TsigKeys known = keys();
    const Packet asked = make_query("example.", rrtype::soa);
    TsigExchange client(key(), known);
    Packet query = asked;
    query.resize(asked.size() + client.size());
    query.resize(client.sign(query, asked.size(), now));
    TsigExchange server(query, signature_at(query), known, now);
    Packet answer = asked;
    answer[2] |= 0x80;
    answer.resize(asked.size() + server.size());
    answer.resize(server.sign(answer, asked.size(), now + 1));
    CHECK(client.accept(answer, signature_at(answer), now + 2));
    Packet other = answer;
    other[3] ^= 1;
    CHECK_FALSE(client.accept(other, signature_at(other), now + 2));
    CHECK_FALSE(TsigExchange(key("key.test", 8), keys({key("key.test", 8)}))
                    .accept(answer, signature_at(answer), now));
}

TEST_CASE("a plain zone has the records of its services, and delegates the zones inside it") {
    Model m;
    m.zones = {zone_of("example", {"@ 3600 SOA ns1 host 1 3600 600 86400 5", "@ 3600 NS ns1"}),
               zone_of("in.example",
                       {"@ 3600 SOA ns1 host 1 3600 600 86400 5", "@ 3600 NS ns1", "ns1 60 A 192.0.2.9"})};
    m.zones[0].transfer.services = {{*Name::parse("both.example"),
                                     10,
                                     {},
                                     {*IpAddress::parse("192.0.2.2"), *IpAddress::parse("2001:db8::2")}},
                                    {*Name::parse("named.example"), 10, Name::parse("elsewhere.test")}};
    const auto of = [&](const char* name) { return addresses_of(plain_zone(m, 0), name); };
    using Texts = std::vector<std::string>;
    CHECK(of("both.example") == Texts{"192.0.2.2", "2001:db8::2"});
    CHECK(of("named.example") == Texts{"elsewhere.test"});
    CHECK(of("ns1.in.example") == Texts{"192.0.2.9"}); // glue: the zone inside is delegated
}

TEST_CASE("the messages of a copy hold every record of the zone once, as it is answered, and begin and end "
          "with its SOA") {
    std::vector<std::string> lines{"@ 3600 SOA ns1 host 4711 3600 600 86400 60",
                                   "@ 3600 NS ns1",
                                   "ns1 3600 A 192.0.2.53",
                                   "*.wild 60 MX 10 ns1",
                                   "old 60 DNAME new",
                                   "sub 60 NS ns.sub",
                                   "ns.sub 60 A 192.0.2.54"};
    for (int i = 0; i < 3000; ++i)
        lines.push_back("n" + std::to_string(i) + " 60 " +
                        (i % 2 ? "CNAME n" + std::to_string(i - 1) : "A 192.0.2.5"));
    Model m;
    m.zones = {zone_of("example", lines)};
    m.zones[0].transfer.allow = {*Prefix::parse("192.0.2.0/24")};
    const auto snapshot = compile(m, {}, 1);
    const auto& copy = snapshot->fixed->transfers->zones.at(0).copy;
    CHECK(copy.serial() == 4711);
    CHECK(copy.messages() > 3);
    CHECK(copy.records() == lines.size() + 1);
    std::multiset<std::string> found;
    std::vector<std::string> soa;
    for (std::size_t i = 0; i < copy.messages(); ++i) {
        const Bytes message = copy.message(i);
        CHECK(message.size() < ZoneCopy::message_size + 600);
        const auto decoded = decode(message);
        REQUIRE(decoded);
        found.insert(decoded->answer.begin(), decoded->answer.end());
    }
    CHECK(found.size() == lines.size() + 1);
    CHECK(std::set<std::string>(found.begin(), found.end()).size() == lines.size());
    for (const std::string& line : found) {
        if (line.find("sub.example.") != line.npos) continue; // others answer there
        const std::size_t space = line.find(' '), type = line.find(' ', space + 1) + 1;
        const auto answer =
            decode(ask(*snapshot, make_query(line.substr(0, space),
                                             type_number(line.substr(type, line.find(' ', type) - type)))));
        REQUIRE(answer);
        CHECK_MESSAGE(std::ranges::find(answer->answer, line) != answer->answer.end(), line);
    }
}

TEST_CASE("a zone goes to listed addresses that sign with one of its keys, and to nobody else") {
    Transfers::Taken taken{{}, ZoneCopy(zone_of("example", {"@ 3600 SOA ns1 host 1 2 3 4 5"}), {})};
    taken.settings.secondaries = {*SocketAddress::parse("192.0.2.1:53")};
    taken.settings.allow = {*Prefix::parse("198.51.100.0/24")};
    const IpAddress secondary = *IpAddress::parse("192.0.2.1"), stranger = *IpAddress::parse("192.0.2.2");
    CHECK(taken.may(secondary, nullptr));
    CHECK(taken.may(*IpAddress::parse("198.51.100.9"), nullptr));
    CHECK_FALSE(taken.may(stranger, nullptr));
    taken.settings.keys = {key()};
    const TsigKeys known = keys({key(), key("other.test")});
    const auto signed_with = [&](const TransferKey& k) {
        const Packet query = sign(make_query("example.", rrtype::axfr), k, known);
        return TsigExchange(query, signature_at(query), known, now);
    };
    const TsigExchange good = signed_with(key()), other = signed_with(key("other.test"));
    CHECK(taken.may(secondary, &good));
    CHECK_FALSE(taken.may(secondary, nullptr));
    CHECK_FALSE(taken.may(secondary, &other));
    CHECK_FALSE(taken.may(stranger, &good));
}

TEST_CASE("only an answer to the question that was asked counts, whatever else arrives") {
    const ZoneQuestion asked{ZoneQuestion::Kind::which_version, 0x1234, *Name::parse("example")};
    std::optional<TsigExchange> none;
    const auto snapshot = [] {
        Model m;
        m.zones = {zone_of("example", {"@ 3600 SOA ns1 host 4711 3600 600 86400 60", "@ 3600 NS ns1"})};
        return compile(m, {}, 1);
    }();
    const Packet reply = ask(*snapshot, asked.write(none, now));
    REQUIRE(read_reply(asked, reply, none, now));
    CHECK(read_reply(asked, reply, none, now)->serial == 4711);
    CHECK_FALSE(read_reply(asked, asked.write(none, now), none, now)); // a question
    CHECK_FALSE(read_reply({ZoneQuestion::Kind::which_version, 0x1235, asked.zone}, reply, none, now));
    CHECK_FALSE(read_reply({ZoneQuestion::Kind::changed, 0x1234, asked.zone}, reply, none, now));
    CHECK_FALSE(
        read_reply({ZoneQuestion::Kind::which_version, 0x1234, *Name::parse("other")}, reply, none, now));
    const TsigKeys known = keys();
    std::optional<TsigExchange> signature(std::in_place, key(), known);
    static_cast<void>(asked.write(signature, now));
    CHECK_FALSE(read_reply(asked, reply, signature, now)); // it should be signed

    std::mt19937 random(20261223);
    for (int i = 0; i < 100'000; ++i) {
        Packet p = reply;
        for (std::size_t n = random() % 5; n; --n)
            p[2 + random() % (p.size() - 2)] = static_cast<std::uint8_t>(random());
        p.resize(p.size() - random() % p.size() * (random() % 2));
        const Packet copy(p.begin(), p.end()); // exactly as long, so that a sanitizer sees any step beyond it
        read_reply(asked, copy, none, now);
        read_reply(asked, copy, signature, now);
    }
}

TEST_CASE("the ACME challenge of a name that waits for its object hides no wildcard from a secondary") {
    const auto name = [](const std::string& text) { return *Name::parse(text); };
    Model m;
    Zone& zone = m.zones.emplace_back();
    zone.name = name("test");
    zone.acme_zone = name("acme.example");
    for (const std::string host : {"blog.apps.test", "shop.apps.test", "other.test"}) {
        Service& s = m.services.emplace_back();
        s.name = name(host);
        s.endpoints.emplace_back().object.emplace();
        zone.records.append(name("_acme-challenge." + host), rrtype::cname, 300,
                            name(host + ".acme.example").wire());
    }
    const std::vector address{*IpAddress::parse("192.0.2.1")};
    zone.transfer.services = {{name("*.apps.test"), 5, {}, address},
                              {name("shop.apps.test"), 5, {}, address}};
    const Zone plain = plain_zone(m, 0);
    CHECK(addresses_of(plain, "_acme-challenge.blog.apps.test").empty());
    CHECK(addresses_of(plain, "_acme-challenge.shop.apps.test").size() == 1);
    CHECK(addresses_of(plain, "_acme-challenge.other.test").size() == 1);
}
