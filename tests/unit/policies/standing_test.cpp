// What secondary name servers answer for services, and which decisions they follow.
#include "tests/unit/policies/builders.hpp"

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

Model transferred(std::size_t sites) {
    Model m = world(sites);
    m.zones.push_back({.name = *Name::parse("test"), .records = {}});
    m.zones[0].transfer.allow = {*Prefix::parse("192.0.2.0/24")};
    return m;
}

/// The records of all services, or "unknown".
std::string copied(const Model& m, const StandingDecisions& decisions = {},
                   const std::set<Name>& occupied = {}) {
    const StandingAnswers all = standing_answers(m, m.zones[0], decisions, occupied);
    std::string text;
    for (const StandingAnswer& s : all.services) {
        if (s.cname) text += " " + s.cname->to_string();
        for (const IpAddress& a : s.addresses) text += " " + a.to_string();
    }
    return !all.unknown.empty() ? "unknown" : text.empty() ? text : text.substr(1);
}

std::string copied(const Desk& d) { return copied(*d.model, d.engine.standing_decisions({}, d.now)); }

} // namespace

TEST_CASE("a secondary gets what a healthy service gives a client of whom nothing is known") {
    Model m = transferred(3);
    Service& s = serve(m, "www", All{});
    const auto with = [&](Policy policy) { return s.policy = std::move(policy), copied(m); };
    CHECK(with(All{}) == "10.1.0.1 10.2.0.1 10.3.0.1");
    CHECK(with(ActivePassive{{1, 0}}) == "10.2.0.1");
    CHECK(with(Latency{}) == "10.1.0.1");
    CHECK(with(Sticky{}) == "10.1.0.1");
    CHECK(with(Geo{{{{.countries = {"DE"}}, ActivePassive{{0}}}, {{}, Weighted{{0, 1, 1}}}}}) ==
          "10.2.0.1 10.3.0.1");
    CHECK(with(Geo{{{{.countries = {"DE"}}, ActivePassive{{2}}}}}) == "10.3.0.1");
    s.endpoints[0].weight = 0;
    s.endpoints[2].backup = true;
    CHECK(with(RoundRobin{}) == "10.2.0.1");
    CHECK(with(ActivePassive{{0, 1}}) == "10.2.0.1");
}

TEST_CASE("a secondary gets neither an internal address nor the standby's in its place") {
    Model m = transferred(2);
    Service& s = serve(m, "www", in_order(2));
    s.endpoints[0].addresses.push_back(ip("fd00::25"));
    s.endpoints[0].only_for[ip("fd00::25")] = 0;
    s.endpoints[1].addresses.push_back(ip("2001:db8::2"));
    m.zones[0].keys.emplace_back();
    CHECK(copied(m) == "10.1.0.1");
    s.endpoints[0].only_for[ip("10.1.0.1")] = 0;
    CHECK(copied(m).empty());
}

TEST_CASE("an alias is a CNAME where that is legal, and else has its addresses") {
    Model m = transferred(2);
    Service& s = serve(m, "www", in_order(2));
    s.endpoints[0].addresses.clear();
    s.endpoints[0].alias = Name::parse("lb.example");
    const std::set<Name> occupied{s.name};
    StandingDecisions resolved;
    resolved["www.test"].sites["east"] = {.source = "lb.example",
                                          .resolved = {ip("192.0.2.7"), ip("2001:db8::7")}};
    CHECK(copied(m) == "lb.example");
    CHECK(copied(m, resolved) == "lb.example");
    CHECK(copied(m, {}, occupied) == "unknown");
    CHECK(copied(m, resolved, occupied) == "192.0.2.7 2001:db8::7");

    SUBCASE("a reload names another alias") {
        s.endpoints[0].alias = Name::parse("other.example");
        CHECK(copied(m, resolved, occupied) == "unknown");
    }
    SUBCASE("one of its addresses is drained") {
        resolved["www.test"].sites["east"].drained = {ip("192.0.2.7")};
        CHECK(copied(m, resolved) == "2001:db8::7");
    }
    SUBCASE("its families are in different datacenters") {
        s.family = Family::v4;
        m.services.push_back(m.services[0]);
        m.services[1].family = Family::v6;
        m.services[1].endpoints[1].addresses = {ip("2001:db8::2")};
        CHECK(copied(m) == "lb.example");
        StandingDecisions apart;
        apart[m.services[0].title()].sites["east"] = {.source = "lb.example", .resolved = {ip("192.0.2.7")}};
        apart[m.services[1].title()].place = "west";
        CHECK(copied(m, apart) == "192.0.2.7 2001:db8::2");
    }
}

TEST_CASE("a secondary follows a latched failover, over a restart, and the failback") {
    Model m = transferred(2);
    serve(m, "www", in_order(2)).failback = Service::Failback::manual;
    Desk d(m);
    d.everywhere(Sight::pass);
    d.beats(3);
    CHECK(copied(d) == "10.1.0.1");
    d.now_sees("east", Sight::refuse);
    d.beats(4);
    d.now_sees("east", Sight::pass);
    d.beats(100);
    CHECK(copied(d) == "10.2.0.1");
    CHECK(copied(Desk(m, d.stored(), 2h)) == "10.2.0.1");
    CHECK(d.command(Failback{"www.test"}).accepted);
    CHECK(copied(d) == "10.1.0.1");
}

TEST_CASE("a secondary gets no guess of the primary, and never a standby") {
    Model m = transferred(2);
    follow_service(m);
    Desk d(m);
    CHECK(copied(d) == "unknown");
    d.everywhere(Sight::pass);
    d.now_sees("east", "db", Sight::pass, standby(1));
    d.now_sees("west", "db", Sight::pass, primary(1));
    d.beats(5);
    CHECK(copied(d) == "10.2.0.1");
    CHECK(d.command(SetOverride{{"", "west"}, "works", 24h, true}).accepted);
    CHECK(copied(d) == "10.2.0.1");
}

TEST_CASE("a secondary follows drains, and no health check of a weighted service") {
    Model m = transferred(3);
    serve(m, "www", Weighted{});
    Desk d(m);
    d.everywhere(Sight::pass);
    d.beats(3);
    d.now_sees("eu", Sight::refuse);
    d.beats(4);
    CHECK(copied(d) == "10.1.0.1 10.2.0.1 10.3.0.1");
    CHECK(d.command(SetOverride{{"", "east"}, "works", 1h}).accepted);
    CHECK(copied(d) == "10.2.0.1 10.3.0.1");
    d.beats(1801);
    CHECK(copied(d) == "10.1.0.1 10.2.0.1 10.3.0.1");
}

TEST_CASE("a secondary gets a new address of an object once it has passed, and then keeps it") {
    Model m = transferred(2);
    Endpoint& east = serve(m, "www", Weighted{}).endpoints[0];
    east.addresses.clear();
    east.object = {KubernetesObject::Kind::ingress, "shop", "web", "east"};
    Desk d(m);
    d.everywhere(Sight::pass);
    StandingDecisions decisions;
    const auto after = [&](std::vector<IpAddress> addresses, const char* failing) {
        const NameObservation seen{
            .name = east.source(), .addresses = std::move(addresses), .v4 = true, .v6 = true};
        d.engine.resolved(std::span(&seen, 1), d.now);
        for (int i = 0; i < 60; ++i) {
            decisions = d.engine.standing_decisions(decisions, d.now);
            d.pass_time(1s);
            for (const Member& member : std::vector(d.engine.members().begin(), d.engine.members().end())) {
                const bool fails = member.spec.target_text().starts_with(failing);
                Observation o = fails ? refused(d.now.mono) : passed(d.now.mono);
                o.member = member.id;
                d.observe(o);
            }
        }
        return copied(m, decisions);
    };
    const IpAddress one = ip("192.0.2.1"), two = ip("192.0.2.2"), three = ip("192.0.2.3");
    CHECK(after({}, "none") == "10.2.0.1");
    CHECK(after({one}, "192.0.2.1") == "10.2.0.1");
    CHECK(after({one}, "none") == "192.0.2.1 10.2.0.1");
    CHECK(after({two}, "192.0.2.2") == "192.0.2.1 10.2.0.1");
    CHECK(after({two}, "none") == "192.0.2.2 10.2.0.1");
    CHECK(after({two, three}, "192.0.2.3") == "192.0.2.2 10.2.0.1");
    CHECK(after({two, three}, "none") == "192.0.2.2 192.0.2.3 10.2.0.1");
    CHECK(after({two, three}, "192.0.2.3") == "192.0.2.2 192.0.2.3 10.2.0.1");
}

TEST_CASE("a freeze holds the answer of secondaries over a reload") {
    Model m = transferred(2);
    serve(m, "www", in_order(2));
    Desk d(m);
    d.everywhere(Sight::pass);
    d.beats(3);
    CHECK(d.command(SetOverride{.scope = {}, .reason = "sale", .kind = Override::Kind::freeze}).accepted);
    m.services[0].endpoints[0].addresses = {ip("10.1.0.9")};
    d.reload(m);
    d.beats(5);
    CHECK(copied(d) == "10.1.0.1");
    CHECK(d.command(EndOverride{{}, Override::Kind::freeze}).accepted);
    d.beats(5);
    CHECK(copied(d) == "10.1.0.9");
}

TEST_CASE("a service whose answer is unknown withholds its zone, but not the failover of another") {
    const auto answer = [](const char* name, const char* address) {
        return StandingAnswer{*Name::parse(name), 5, std::nullopt, {*IpAddress::parse(address)}};
    };
    const StandingAnswer east = answer("www.test", "192.0.2.1"), west = answer("www.test", "192.0.2.2");
    const StandingAnswer api = answer("api.test", "192.0.2.3"), fresh = answer("new.test", "192.0.2.4");
    const auto with = [&](const StandingAnswer& www) {
        return StandingAnswers{{www, {api.name}, {fresh.name}}, "waits", {api.name, fresh.name}};
    };
    const OfferedAnswers before{{east, api}};
    CHECK_FALSE(offer_answers(with(west), nullptr).has_value());
    CHECK_FALSE(offer_answers(with(east), &before).has_value());
    const auto moved = offer_answers(with(west), &before);
    REQUIRE(moved.has_value());
    CHECK((moved->services == std::vector{west, api}));
    CHECK(offer_answers(with(west), &*moved).has_value());
    CHECK_FALSE(offer_answers({{west, api, fresh}, ""}, &*moved).value().partial);
}
