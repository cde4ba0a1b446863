// Serials over restarts, and the watch over a secondary in virtual time.
#include "config/system/raw_address.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/store/standing_text.hpp"
#include "daemon/zones/secondaries.hpp"
#include "dns/answers/ask.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>
#include <poll.h>

#include <fstream>
#include <random>

using namespace fairway;
using namespace fairway::daemon;

namespace {

/// Time passes only when the test says so. Descriptors are real.
struct CrankedLoop final : Loop {
    struct Watch final : Handle {
        std::shared_ptr<IoCallback> callback;
    };
    Now now() const override { return {time, WallTime(500'000h)}; }
    HandlePtr at(Instant, Callback) override { return nullptr; }
    void post(Callback) override {}
    HandlePtr watch(int fd, unsigned, IoCallback f) override {
        auto handle = std::make_unique<Watch>();
        watched[fd] = handle->callback = std::make_shared<IoCallback>(std::move(f));
        return handle;
    }
    /// Waits for the one datagram that is on its way.
    void deliver() {
        for (const auto& [fd, weak] : watched)
            if (pollfd p{fd, POLLIN, 0}; !weak.expired() && poll(&p, 1, 10'000) == 1)
                (*weak.lock())(readable);
    }
    Instant time{1h};
    std::map<int, std::weak_ptr<IoCallback>> watched;
};

Loaded zone_with_secondary(const Scratch& scratch, const std::string& secondary, int www,
                           const Before& before = {}) {
    std::ofstream(scratch.path / "fairway.yaml")
        << "state: {directory: .}\nzones: {example: {nameservers: {ns1: [192.0.2.53]}, records: [www A "
           "192.0.2."
        << www << "], transfer: {secondaries: ['" << secondary << "']}}}\n";
    Diagnostics problems;
    Loaded loaded = load_all(scratch.path / "fairway.yaml", problems, {}, before);
    REQUIRE_MESSAGE(loaded.model, problems.to_string());
    return loaded;
}

/// A secondary that accepts every NOTIFY, and answers from `copy`; without one it is silent.
struct Watched {
    Watched() {
        RawAddress own = raw({*IpAddress::parse("127.0.0.1"), 0});
        REQUIRE(bind(socket.fd(), own.get(), own.size) == 0);
        getsockname(socket.fd(), own.get(), &own.size);
        address = address_in(own.get())->to_string();
    }
    void serve(int www) {
        served = zone_with_secondary(scratch, address, www, {.serials = served.serials});
        secondaries.configure(served.names->fixed->transfers, {});
    }
    void pass(Duration time) {
        for (const Instant end = loop.time + time; loop.time < end; loop.time += 1s) {
            secondaries.tick();
            while (respond()) {}
        }
    }
    bool respond() {
        std::array<std::uint8_t, 512> query{};
        RawAddress from;
        const ssize_t size = recvfrom(socket.fd(), query.data(), query.size(), 0, from.get(), &from.size);
        if (size < 12 || !copy) return size > 0;
        const bool notify = query[2] >> 3 == 4;
        notifies += notify;
        dns::Random random(0);
        auto reply = notify ? std::vector(query.begin(), query.begin() + size)
                            : dns::ask(*copy, *Name::parse("example"), rrtype::soa, {}, random);
        reply[0] = query[0], reply[1] = query[1], reply[2] |= 0x80;
        if (notify && refuses) reply[3] |= 5;
        sendto(socket.fd(), reply.data(), reply.size(), 0, from.get(), from.size);
        loop.deliver();
        return true;
    }

    Scratch scratch;
    Descriptor socket{::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0)};
    std::string address;
    Loaded served;
    dns::SnapshotPtr copy;
    int notifies = 0;
    bool refuses = false;
    CrankedLoop loop;
    Log log;
    Secondaries secondaries{loop, log, [this](const Secondaries::Reported& r) {
                                return r.serial == served.serials->all().at(r.zone).ours.serial;
                            }};
};

} // namespace

TEST_CASE("a secondary that stays behind or is silent is reported after five minutes, until it recovers") {
    Watched w;
    w.serve(1);
    w.copy = w.served.names;
    w.pass(10min);
    CHECK(w.notifies == 1);
    CHECK(w.secondaries.vitals().at(0).lag == 0s);

    w.serve(2);
    w.pass(4min);
    CHECK(w.secondaries.behind().empty());
    CHECK(w.notifies > 3);
    const dns::SnapshotPtr second = w.served.names;
    w.serve(3);
    w.pass(2min);
    CHECK(w.secondaries.vitals().at(0).lag == 6min);
    CHECK(w.secondaries.behind().contains(w.address));
    w.copy = second;
    w.pass(1min);
    CHECK(w.secondaries.vitals().at(0).lag == 3min);
    CHECK(w.secondaries.behind().empty());

    w.copy = nullptr;
    w.pass(4min);
    CHECK_FALSE(w.secondaries.vitals().at(0).reachable);
    CHECK(w.secondaries.unreachable().empty());
    w.pass(2min);
    CHECK(w.secondaries.unreachable().contains(w.address));
    CHECK(w.secondaries.behind().empty());
    w.copy = w.served.names;
    w.pass(1min);
    CHECK(w.secondaries.unreachable().empty());
    CHECK(w.secondaries.vitals().at(0).lag == 0s);
}

TEST_CASE("a secondary that keeps refusing NOTIFY is reported, until it accepts one") {
    Watched w;
    w.refuses = true;
    w.serve(1);
    w.copy = w.served.names;
    w.pass(20s);
    CHECK(w.secondaries.refusing("ns1").empty());
    w.pass(20s);
    CHECK(w.secondaries.refusing("ns1").contains(w.address));
    w.refuses = false;
    w.pass(35s);
    CHECK(w.secondaries.refusing("ns1").empty());
    const int notifies = w.notifies;
    w.pass(5min);
    CHECK(w.notifies == notifies);
}

TEST_CASE("a signed response is verified after the keys of its query were replaced") {
    const TransferKey key{.name = *Name::parse("key.example"), .secret = {1, 2, 3, 4}};
    dns::TsigKeys ours, theirs;
    ours.add(key), theirs.add(key);
    const dns::ZoneQuestion question{dns::ZoneQuestion::Kind::changed, 7, *Name::parse("example")};
    constexpr std::uint64_t now = 1'800'000'000;
    std::optional<dns::TsigExchange> none, signature(std::in_place, key, ours);
    auto response = question.write(none, now);
    const std::size_t size = response.size();
    dns::TsigExchange secondary(question.write(signature, now), size, theirs, now);
    response[2] |= 0x80;
    response.resize(size + secondary.size());
    response.resize(secondary.sign(response, size, now));

    ours = {};
    ours.add({.name = key.name, .secret = {5, 6, 7, 8}});
    CHECK(dns::read_reply(question, response, signature, now).has_value());
}

TEST_CASE("the lag counts from a decision, also while the rate limit holds it back") {
    Watched w;
    const std::set<Name> zone{*Name::parse("example")};
    w.serve(1);
    w.copy = w.served.names;
    w.pass(1min);
    w.secondaries.set_outdated(zone);
    w.pass(10s);
    w.secondaries.set_outdated({}); // the decision is reverted
    CHECK(w.secondaries.vitals().at(0).lag == 0s);

    for (int i = 0; i < 2; ++i) {
        w.secondaries.set_outdated(zone);
        w.pass(20s);
    }
    CHECK(w.secondaries.vitals().at(0).lag == 40s);
    w.serve(2);
    w.secondaries.set_outdated({});
    w.pass(5s);
    CHECK(w.secondaries.vitals().at(0).lag == 45s);
    w.copy = w.served.names;
    w.pass(1min);
    CHECK(w.secondaries.vitals().at(0).lag == 0s);
}

TEST_CASE("the file of serials keeps decisions, and reads what earlier versions wrote") {
    const Scratch scratch;
    std::ofstream(scratch.path / "serials") << "# Format 1.\nservice 7 100 8 101 0\n";
    Serials serials(scratch.path);
    CHECK(serials.all().at(*Name::parse("service")) == policies::ZoneVersions{{7, 100}, {8, 101}});
    policies::StandingDecisions decisions;
    const IpAddress v4 = *IpAddress::parse("192.0.2.1"), v6 = *IpAddress::parse("2001:db8::1");
    decisions["shop.example AAAA"] = {"west",
                                      {{"east", {false, {v4}, "ingress \"a\"/b", {v4, v6}}}, {"eu", {true}}}};
    decisions["www.example"] = {"", {{"east", {}}}, Name::parse("lb.example"), {v6}};
    serials.follow(decisions);
    REQUIRE(serials.save().empty());
    CHECK((Serials(scratch.path).decisions() == decisions));
    CHECK((Serials(scratch.path).all() == serials.all()));

    std::mt19937 random(20261226);
    for (int i = 0; i < 500; ++i) { // whatever is read from a damaged file is written back unchanged
        std::string text = standing_text(decisions);
        text[random() % text.size()] = " \"\\\nx"[random() % 5];
        const auto read = parse_standing(text);
        REQUIRE((parse_standing(standing_text(read)) == read));
    }
}
