// L20: queries for a service that is not decided yet wait for a moment; everybody else is answered as ever.
#include "dns/server/server.hpp"
#include "tests/unit/dns/clients.hpp"

#include <set>

using namespace fairway;
using namespace fairway::dns;
using namespace fairway::dns::testing;
using namespace std::chrono_literals;

namespace {

/// shop.example.com is a service; www.example.com and to-shop.example.com are records.
struct Front {
    Front() {
        model.dns.listen = {*SocketAddress::parse("127.0.0.1:0")};
        model.dns.threads = 1;
        model.zones = {zone_of("example.com",
                               {"@ 3600 SOA ns1 host 1 3600 600 86400 60", "@ 3600 NS ns1",
                                "www 300 A 192.0.2.1", "to-shop 300 CNAME shop", "shop 300 TXT \"a text\""})};
        model.datacenters = {{.name = "east"}};
        Service service{.name = *Name::parse("shop.example.com."), .policy = Weighted{}};
        service.endpoints = {{.datacenter = 0, .addresses = {*IpAddress::parse("192.0.2.40")}}};
        model.services.push_back(std::move(service));
        server = Server::start(model.dns, compile(model, std::vector{plan("192.0.2.99", true)}, 1)).server;
        REQUIRE(server);
    }
    static AnswerPlan plan(const char* address, bool undecided) {
        return {.kind = AnswerPlan::Kind::draw,
                .undecided = undecided,
                .ttl = 5,
                .choices = {{0, {*IpAddress::parse(address)}, 1}}};
    }
    void decide(const char* address = "192.0.2.40", std::uint64_t generation = 2) const {
        REQUIRE(server->publish(compile(model, std::vector{plan(address, false)}, generation)));
    }
    Descriptor client(int type) const { return connected(server->addresses()[0], type); }

    Model model;
    std::unique_ptr<Server> server;
};

Packet ask(const char* name, std::uint16_t id = 1, std::uint16_t type = rrtype::a) {
    return make_query(name, type, id);
}

void put(const Descriptor& s, const Packet& query) {
    REQUIRE(send(s.fd(), query.data(), query.size(), 0) == static_cast<ssize_t>(query.size()));
}
Packet get(const Descriptor& s) {
    REQUIRE(readable(s));
    Packet reply(max_message);
    reply.resize(static_cast<std::size_t>(recv(s.fd(), reply.data(), reply.size(), 0)));
    return reply;
}
std::string last_answer(const Packet& reply) {
    const auto d = decode(reply);
    return d && !d->answer.empty() ? d->answer.back() : "none";
}

const std::string east = "shop.example.com. 5 A 192.0.2.40";

} // namespace

TEST_CASE("L20: who asks for an undecided service is answered once it is decided; others are at once") {
    const Front front;
    const Descriptor udp = front.client(SOCK_DGRAM), alias = front.client(SOCK_DGRAM),
                     other = front.client(SOCK_DGRAM);
    const Descriptor tcp = front.client(SOCK_STREAM), half_closed = front.client(SOCK_STREAM);
    put(udp, ask("shop.example.com.", 7));
    put(alias, ask("to-shop.example.com.", 8));
    Packet two = framed(ask("shop.example.com.", 9)), second = framed(ask("www.example.com.", 10));
    two.insert(two.end(), second.begin(), second.end());
    send_all(tcp, two);
    send_all(half_closed, framed(ask("shop.example.com.", 11)));
    shutdown(half_closed.fd(), SHUT_WR);
    // what rests on no service does not wait, over either transport, and of the service's own name neither do
    // records
    CHECK(last_answer(over_udp(other, ask("www.example.com."))) == "www.example.com. 300 A 192.0.2.1");
    CHECK(last_answer(over_udp(other, ask("shop.example.com.", 1, rrtype::txt)))
              .starts_with("shop.example.com. 300 TXT"));
    CHECK(get16(receive_message(tcp).data()) == 10);
    CHECK_FALSE(readable(udp, 0));

    front.decide();
    const Packet reply = get(udp);
    CHECK(get16(reply.data()) == 7);
    CHECK(last_answer(reply) == east);
    const auto chased = decode(get(alias));
    REQUIRE(chased);
    CHECK(std::ranges::count(chased->answer, east) == 1);
    const Packet over_tcp = receive_message(tcp);
    CHECK(get16(over_tcp.data()) == 9);
    CHECK(last_answer(over_tcp) == east);
    CHECK(last_answer(receive_message(half_closed)) == east);
    CHECK(ended(half_closed));
    CHECK(last_answer(over_udp(udp, ask("shop.example.com."))) == east);
}

TEST_CASE("L20: nobody waits for longer than two seconds, whatever is decided") {
    const Front front;
    const Descriptor udp = front.client(SOCK_DGRAM), tcp = front.client(SOCK_STREAM);
    const auto begun = std::chrono::steady_clock::now();
    put(udp, ask("shop.example.com."));
    send_all(tcp, framed(ask("shop.example.com.")));
    CHECK(last_answer(get(udp)) == "shop.example.com. 5 A 192.0.2.99");
    CHECK(std::chrono::steady_clock::now() - begun >= 1990ms);
    CHECK(last_answer(receive_message(tcp)) == "shop.example.com. 5 A 192.0.2.99");
}

TEST_CASE("L20: who waits and goes away is forgotten") {
    const Front front;
    for (int i = 0; i < 50; ++i) send_all(front.client(SOCK_STREAM), framed(ask("shop.example.com.")));
    const Descriptor stays = front.client(SOCK_STREAM);
    send_all(stays, framed(ask("shop.example.com.")));
    front.decide();
    CHECK(last_answer(receive_message(stays)) == east);
}

TEST_CASE("L20: a flood of queries that wait costs nobody an answer, and nobody gets a SERVFAIL") {
    const Front front;
    const Descriptor other = front.client(SOCK_DGRAM), late = front.client(SOCK_DGRAM);
    constexpr unsigned clients = 50, each = 60; // more than there are seats
    std::vector<Descriptor> many;
    for (unsigned c = 0; c < clients; ++c) {
        many.push_back(front.client(SOCK_DGRAM));
        for (std::uint16_t id = 0; id < each; ++id) put(many.back(), ask("shop.example.com.", id));
        CHECK(last_answer(over_udp(other, ask("www.example.com."))) == "www.example.com. 300 A 192.0.2.1");
    }
    // who finds no seat gets at once what there is to say
    CHECK(last_answer(over_udp(late, ask("shop.example.com."))) == "shop.example.com. 5 A 192.0.2.99");
    front.decide();
    for (const Descriptor& client : many) {
        std::set<unsigned> ids;
        for (unsigned i = 0; i < each; ++i) ids.insert(get16(get(client).data()));
        CHECK(ids.size() == each);
    }
    const auto counts = front.server->counts().udp;
    CHECK(counts.by_rcode[0] == counts.queries);
}
