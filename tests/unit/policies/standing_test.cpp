// What secondary name servers answer for services, and which decisions they follow.
#include "tests/unit/policies/builders.hpp"

#include <algorithm>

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

/// A weighted service that an object has joined in each of two datacenters.
Model joined(KubernetesObject::Kind kind) {
    Model m = transferred(2);
    Service& s = serve(m, "www", Weighted{});
    for (EndpointIndex e = 0; e < 2; ++e) {
        s.endpoints[e].addresses.clear();
        s.endpoints[e].object = {kind, "shop", "web", m.datacenters[e].name};
        s.endpoints[e].requested_weight = 1;
    }
    return m;
}

struct JoinedDesk : Desk {
    using Desk::Desk;

    void tell(EndpointIndex e, NameObservation seen) {
        seen.name = model->services[0].endpoints[e].source();
        seen.at = now.mono;
        seen.v4 = seen.v6 = true;
        engine.resolved(std::span(&seen, 1), now);
    }
    void has(EndpointIndex e, const char* address) { tell(e, {.addresses = {ip(address)}}); }
    void loses(EndpointIndex e) { tell(e, {.deleted = true}); }

    void runs(int seconds) {
        for (int i = 0; i < seconds; ++i) {
            decisions = engine.standing_decisions(decisions, now);
            pass_time(1s);
            for (const Member& m : std::vector(engine.members().begin(), engine.members().end())) {
                const bool fails = !failing.empty() && m.spec.target_text().starts_with(failing);
                Observation o = fails ? refused(now.mono) : passed(now.mono);
                o.member = m.id;
                observe(o);
            }
        }
    }

    Restored kept() const {
        Restored all = stored();
        all.aliases = engine.aliases();
        return all;
    }

    std::string failing; ///< the address whose checks fail
    StandingDecisions decisions;
};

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

TEST_CASE("a secondary keeps the addresses of a deleted object as long as they are answered") {
    Model m = joined(KubernetesObject::Kind::ingress);
    SUBCASE("weighted") {}
    SUBCASE("active/passive") { m.services[0].policy = in_order(2); }
    JoinedDesk d(m);
    d.has(0, "192.0.2.1");
    d.has(1, "192.0.2.2");
    d.runs(60);
    d.failing = "192.0.2.2";
    d.runs(20);
    const std::string before = copied(m, d.decisions);
    REQUIRE(before.starts_with("192.0.2.1"));
    d.loses(0);
    d.runs(20);
    CHECK(copied(m, d.decisions) == before);
    d.failing.clear();
    d.runs(120);
    CHECK(copied(m, d.decisions) == "192.0.2.2");
}

TEST_CASE("a restart during a deferred drain gives a secondary no address that has never passed") {
    Model m = joined(KubernetesObject::Kind::ingress);
    m.services[0].endpoints[1].requested_weight = 0;
    m.services[0].weigh_joined(false);
    JoinedDesk d(m);
    d.failing = "192.0.2.1";
    d.has(1, "192.0.2.2");
    d.runs(20);
    d.has(0, "192.0.2.1");
    d.runs(20);
    REQUIRE(copied(m, d.decisions) == "192.0.2.2");
    JoinedDesk again(m, d.kept());
    again.failing = d.failing;
    again.decisions = d.decisions;
    for (int i = 0; i < 20; ++i) {
        again.runs(1);
        CHECK(copied(m, again.decisions) == "192.0.2.2");
    }
}

TEST_CASE("a name of ExternalDNS that loses its last address keeps a critical alarm") {
    const Model m = joined(KubernetesObject::Kind::record);
    JoinedDesk first(m);
    first.has(0, "192.0.2.1");
    first.runs(60);
    first.failing = "192.0.2.1";
    first.runs(20);
    first.loses(0);
    first.runs(20);
    const auto is_held = [](const JoinedDesk& d) {
        const auto records = d.engine.aliases();
        return records.size() == 1 && records[0].deleted && records[0].addresses.empty() &&
               d.engine.deletions("east").size() == 1 &&
               std::ranges::any_of(d.engine.report(d.now).alarms, [](const auto& a) {
                   return a.id == "kubernetes" && a.datacenter == "east" && a.severity == Severity::critical;
               });
    };
    CHECK(is_held(first));
    JoinedDesk d(m, first.kept());
    d.runs(20);
    CHECK(is_held(d));
    SUBCASE("until it returns") { d.has(0, "192.0.2.1"); }
    SUBCASE("until another datacenter provides it") { d.has(1, "192.0.2.2"); }
    SUBCASE("until an operator confirms it") { d.tell(0, {.service = "www.test", .confirmed = true}); }
    d.runs(20);
    CHECK(d.engine.deletions("east").empty());
    CHECK(std::ranges::none_of(d.engine.aliases(), &AliasRecord::deleted));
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
