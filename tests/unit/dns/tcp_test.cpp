// TCP clients and what they may hold: pipelining, half-closed ones, limits, slow readers, junk.
#include "dns/server/server.hpp"
#include "tests/unit/dns/clients.hpp"

#include <sys/resource.h>

#include <array>

using namespace fairway;
using namespace fairway::dns;
using namespace fairway::dns::testing;
using namespace std::chrono_literals;

namespace {

// A server on loopback whose answers to `big` take 43 KB.
struct Front {
    explicit Front(TcpSettings tcp = {}) {
        Model m;
        m.dns.listen = {*SocketAddress::parse("127.0.0.1:0")};
        m.dns.threads = 1;
        m.dns.tcp = tcp;
        std::vector<std::string> lines{"@ 3600 SOA ns1 host 1 3600 600 86400 60", "@ 3600 NS ns1",
                                       "www 300 A 192.0.2.1"};
        for (int i = 0; i < 200; ++i)
            lines.push_back("big 300 TXT \"" + std::to_string(i) + std::string(200, 'x') + "\"");
        m.zones = {zone_of("example.com", lines)};
        server = Server::start(m.dns, compile(m, {}, 1)).server;
        REQUIRE(server);
    }
    SocketAddress address() const { return server->addresses()[0]; }
    Descriptor client(const char* from = "127.0.0.1") const {
        return connected(address(), SOCK_STREAM, from);
    }
    Descriptor slow_client() const { return connected(address(), SOCK_STREAM, "127.0.0.1", 4096); }
    std::uint64_t closed(TcpEnd by) const {
        return server->counts().tcp.closed[static_cast<std::size_t>(by)];
    }
    /// Waits until so many have been closed by it.
    bool closes(TcpEnd by, std::uint64_t count) const {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(patience_ms);
        while (closed(by) < count)
            if (std::chrono::steady_clock::now() > deadline) return false;
            else std::this_thread::yield();
        return true;
    }

    std::unique_ptr<Server> server;
};

Packet www(std::uint16_t id = 1) { return framed(make_query("www.example.com.", rrtype::a, id)); }
Packet big(std::uint16_t id = 1) { return framed(make_query("big.example.com.", rrtype::txt, id)); }

bool answered(const Descriptor& client, std::uint16_t id = 1) {
    send_all(client, www(id));
    const auto reply = receive_message(client);
    return reply.size() > header_size && get16(reply.data()) == id;
}

Packet operator+(Packet a, const Packet& b) {
    a.insert(a.end(), b.begin(), b.end());
    return a;
}

void allow_descriptors() {
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

} // namespace

TEST_CASE("one client may hold so many connections, and others still come in") {
    TcpSettings tcp;
    tcp.per_client = 3;
    const Front front(tcp);
    std::vector<Descriptor> held;
    for (int i = 0; i < 3; ++i) {
        held.push_back(front.client());
        CHECK(answered(held.back()));
    }
    CHECK(ended(front.client()));
    CHECK(front.closed(TcpEnd::client) == 1);
    CHECK(answered(front.client("127.0.0.2")));
    for (auto& c : held) CHECK(answered(c));
    held.pop_back(); // what is given back may be had again
    CHECK(front.server->counts().tcp.ended >= 1);
    for (bool again = false; !again;) {
        const Descriptor c = front.client();
        send_all(c, www());
        again = !receive_message(c).empty();
    }
}

TEST_CASE("who has all it may have pushes nobody out, though the front is full") {
    TcpSettings tcp;
    tcp.connections = 10;
    tcp.per_client = 5;
    const Front front(tcp);
    std::vector<Descriptor> others, own;
    for (int i = 0; i < 5; ++i) {
        others.push_back(front.client("127.0.0.3"));
        REQUIRE(answered(others.back()));
        own.push_back(front.client("127.0.0.2"));
        REQUIRE(answered(own.back()));
    }
    for (int i = 0; i < 20; ++i) CHECK(ended(front.client("127.0.0.2")));
    for (const auto& c : others) CHECK(answered(c));
    CHECK(front.closed(TcpEnd::client) == 20);
    CHECK(front.closed(TcpEnd::crowd) == 0);
}

TEST_CASE("the quietest connection makes room, one that is used does not") {
    TcpSettings tcp;
    tcp.connections = 10;
    const Front front(tcp);
    const Descriptor used = front.client("127.0.0.2");
    std::vector<Descriptor> many;
    for (std::uint16_t i = 0; i < 50; ++i) {
        REQUIRE(answered(used, i));
        many.push_back(front.client());
        REQUIRE(answered(many.back(), i));
    }
    CHECK(front.closed(TcpEnd::crowd) == 41);
    const auto counts = front.server->counts().tcp;
    CHECK(counts.connections - counts.ended == 10);
}

TEST_CASE("who sends what is no query gets the answers it has asked for, and the end") {
    const Front front;
    const Packet response = framed([] {
        auto q = make_query("www.example.com.", rrtype::a);
        q[2] = 0x80;
        return q;
    }());
    const std::pair<const char*, Packet> rows[] = {
        {"a length beyond any query", {0xff, 0xff}},
        {"HTTP", {'G', 'E', 'T', ' ', '/', ' ', 'H', 'T', 'T', 'P'}},
        {"an empty message", {0, 0}},
        {"a response", response},
    };
    std::uint64_t junk = 0;
    for (const auto& [what, bytes] : rows) {
        CAPTURE(what);
        const Descriptor c = front.client();
        send_all(c, www(1) + big(2) + bytes);
        CHECK(get16(receive_message(c).data()) == 1);
        CHECK(get16(receive_message(c).data()) == 2);
        CHECK(ended(c));
        CHECK(front.closes(TcpEnd::junk, ++junk));
    }
    CHECK(answered(front.client()));
}

TEST_CASE("how long a connection may be idle is told over TCP to who asks (RFC 7828)") {
    TcpSettings tcp;
    tcp.idle = 4500ms;
    const Front front(tcp);
    const auto asking = with_opt(make_query("www.example.com.", rrtype::a), {1232, 0, 0, option(11, {})});
    const Packet expected = option(11, {0, 45});
    const auto ends_with = [](const Packet& reply, const Packet& end) {
        return reply.size() > end.size() && std::equal(end.begin(), end.end(), reply.end() - end.size());
    };
    const Descriptor c = front.client();
    send_all(c, framed(asking));
    CHECK(ends_with(receive_message(c), expected));
    send_all(c, framed(with_opt(make_query("www.example.com.", rrtype::a), {})));
    CHECK_FALSE(ends_with(receive_message(c), expected));
    const Descriptor udp = connected(front.address(), SOCK_DGRAM);
    const auto reply = over_udp(udp, asking);
    CHECK(get16(&reply[reply.size() - 2]) == 0); // an OPT record without options
}

TEST_CASE("however busy, a connection ends when it is old") {
    TcpSettings tcp;
    tcp.total = 1s;
    const Front front(tcp);
    const Descriptor c = front.client();
    const auto begin = std::chrono::steady_clock::now();
    while (true) {
        const auto q = www();
        if (send(c.fd(), q.data(), q.size(), MSG_NOSIGNAL) <= 0 || receive_message(c).empty()) break;
        REQUIRE(std::chrono::steady_clock::now() - begin < std::chrono::milliseconds(patience_ms));
    }
    CHECK(std::chrono::steady_clock::now() - begin >= 750ms); // limits are exact to a sweep
    CHECK(front.closed(TcpEnd::total) == 1);
}

TEST_CASE("a client that takes no answers is not read from, then dropped; the others do not notice") {
    TcpSettings tcp;
    tcp.idle = 1s;
    const Front front(tcp);
    const Descriptor slow = front.slow_client();
    Packet queries;
    for (int i = 0; i < 200; ++i) queries = queries + big(); // 8 MB of answers
    send_all(slow, queries);
    for (int i = 0; i < 50; ++i) CHECK(answered(front.client()));
    CHECK(front.closes(TcpEnd::idle, 1));
    CHECK(front.server->counts().tcp.queries < 50 + 50); // what it did not take was not even made
}

TEST_CASE("slow readers together hold no more than so much") {
    allow_descriptors();
    TcpSettings tcp;
    tcp.per_client = 1000;
    const Front front(tcp);
    std::vector<Descriptor> slow;
    Packet queries;
    for (int i = 0; i < 30; ++i) queries = queries + big(); // 1.3 MB of answers
    for (int i = 0; i < 700; ++i) {
        slow.push_back(front.slow_client());
        send_all(slow.back(), queries);
    }
    CHECK(front.closes(TcpEnd::slow, 1));
    CHECK(answered(front.client("127.0.0.2")));
}

namespace {

/// The header of a proxy (PROXY protocol, version 2) for a client at 198.51.100.`last`, with something more
/// to tell.
Packet introduction(std::uint8_t last, std::uint8_t command = 0x21) {
    return {0x0d, 0x0a, 0x0d, 0x0a, 0,   0x0d, 0x0a, 'Q', 'U', 'I', 'T', 0x0a, command, 0x11, 0, 16,
            198,  51,   100,  last, 192, 0,    2,    53,  4,   0,   0,   53,   4,       0,    1, 7};
}

TcpSettings behind_proxy(const char* proxy) {
    TcpSettings tcp;
    tcp.per_client = 2;
    tcp.proxy_from = {*Prefix::parse(proxy)};
    return tcp;
}

} // namespace

TEST_CASE("a proxy says for whom it asks, and the limits of a client are that client's") {
    const Front front(behind_proxy("127.0.0.1/32"));
    std::vector<Descriptor> clients;
    for (const std::uint8_t last : std::to_array<std::uint8_t>({1, 1, 2, 2})) {
        clients.push_back(front.client());
        send_all(clients.back(), introduction(last) + www());
        CHECK(receive_message(clients.back()).size() > header_size);
        CHECK(answered(clients.back(), 7)); // it says so once
    }
    clients.push_back(front.client());
    send_all(clients.back(), introduction(1) + www()); // the third of one client
    CHECK(front.closes(TcpEnd::client, 1));
    const Descriptor looks = front.client();
    send_all(looks, introduction(0, 0x20)); // for itself
    CHECK(answered(looks));
}

TEST_CASE("a proxy's header may come in pieces") {
    const Front front(behind_proxy("127.0.0.1/32"));
    const Descriptor client = front.client();
    const Packet all = introduction(1) + www();
    for (const std::uint8_t octet : all) {
        send_all(client, {octet});
        std::this_thread::sleep_for(1ms); // so that most of them are read alone
    }
    CHECK(receive_message(client).size() > header_size);
}

TEST_CASE("who has to say for whom it asks must, and nobody else may") {
    const Front proxied(behind_proxy("127.0.0.1/32")), plain(behind_proxy("127.0.0.2/32"));
    const Descriptor silent = proxied.client(), stranger = plain.client();
    send_all(silent, www());
    CHECK(proxied.closes(TcpEnd::junk, 1));
    send_all(stranger, introduction(1) + www());
    CHECK(plain.closes(TcpEnd::junk, 1));
    CHECK(answered(plain.client()));
}
