// L20: when a service begins to answer, and what a restart leaves as it was.
#include "policies/service/service.hpp"
#include "tests/unit/policies/builders.hpp"

#include <functional>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

Model ordered(std::size_t sites) {
    Model m = world(sites);
    serve(m, "www", in_order(sites));
    return m;
}
Model spread(std::size_t sites) {
    Model m = world(sites);
    serve(m, "www", Weighted{});
    return m;
}
Model following() {
    Model m = world(2);
    follow_service(m);
    return m;
}

} // namespace

TEST_CASE("L20: an ordered service answers as soon as its preferred endpoint is fit") {
    Desk d(ordered(2));
    CHECK(d.answer() == "undecided");
    d.now_sees("east", Sight::pass);
    d.look_at_all();
    CHECK(d.answer() == "east");
    CHECK(d.said(Change::served) == 1);
}

TEST_CASE("L20: it waits 1 s for the preferred endpoint, no longer, while another is fit") {
    Desk d(ordered(2));
    d.now_sees("west", Sight::pass);
    d.look_at_all();
    CHECK(d.answer() == "undecided");
    d.pass_time(1s - 1ns);
    CHECK(d.answer() == "undecided");
    d.pass_time(1ns);
    CHECK(d.answer() == "west");
    CHECK(d.said(Change::served) == 0);
    SUBCASE("which is taken back when the preferred one first passes") {
        d.now_sees("east", Sight::pass);
        d.pass_time(29s);
        d.look_at_all();
        CHECK(d.answer() == "east");
        CHECK(d.said(Change::failover) + d.said(Change::failback) == 0);
    }
    SUBCASE("but not after 30 s") {
        d.pass_time(30s);
        CHECK(d.said(Change::served) == 1);
        CHECK(d.stored().services.at(0).fields().text("active").empty()); // no place is durable that was not chosen among all
        d.now_sees("east", Sight::pass);
        d.look_at_all();
        CHECK(d.answer() == "west");
        CHECK(d.stored().services.at(0).fields().text("active") == "west"); // now it is
    }
    SUBCASE("nor once it has been judged") {
        d.now_sees("east", Sight::refuse);
        for (int i = 0; i < 3; ++i) d.look_at_all(), d.pass_time(250ms);
        CHECK(d.stored().services.at(0).fields().text("active") == "west");
        d.now_sees("east", Sight::pass);
        d.beats(20);
        CHECK(d.answer() == "west");
    }
}

TEST_CASE("L20: a spreading service answers once all are decided, or after 1 s if any is fit") {
    SUBCASE("all decided") {
        Desk d(spread(2));
        d.everywhere(Sight::pass);
        d.look_at_all();
        CHECK(d.answer() == "east+west");
    }
    SUBCASE("one is late") {
        Desk d(spread(2));
        d.now_sees("west", Sight::pass);
        d.look_at_all();
        CHECK(d.answer() == "undecided");
        d.pass_time(1s);
        CHECK(d.answer() == "west");
    }
    SUBCASE("most are late: one alone does not get everything") {
        Desk d(spread(3));
        d.now_sees("west", Sight::pass);
        d.look_at_all();
        d.pass_time(1s);
        CHECK(d.answer() == "east+west+eu");
        d.now_sees("eu", Sight::pass);
        d.look_at_all();
        CHECK(d.answer() == "west+eu");
    }
    SUBCASE("one is down") {
        Desk d(spread(2));
        d.now_sees("west", Sight::pass);
        d.now_sees("east", Sight::refuse);
        for (int i = 0; i < 3; ++i) {
            d.look_at_all();
            d.pass_time(250ms);
        }
        CHECK(d.answer() == "west");
    }
}

TEST_CASE("L20: while nothing is judged all count as fit; on_all_down is not asked, and 10 s are told") {
    Model m = spread(2);
    m.services[0].on_all_down.mode = OnAllDown::Mode::nodata;
    Desk d(std::move(m));
    SUBCASE("nobody was looked at") {}
    SUBCASE("every look was in vain") {
        d.everywhere(Sight::unknown);
        d.look_at_all();
    }
    CHECK(d.answer() == "undecided");
    d.pass_time(1s);
    CHECK(d.answer() == "east+west");
    d.pass_time(9s - 1ns);
    CHECK(d.said(Change::undecided_over) == 0);
    d.pass_time(1ns);
    CHECK(d.said(Change::undecided_over) == 1);
    d.pass_time(1h);
    CHECK(d.answer() == "east+west");
    CHECK(d.said(Change::all_down) == 0);
    d.everywhere(Sight::refuse);
    for (int i = 0; i < 3; ++i) d.look_at_all(), d.pass_time(250ms);
    CHECK(d.answer() == "NODATA");
}

TEST_CASE("L20: with a stateful tier, or in a group, no choice is provisional") {
    Model m = world(2);
    serve(m, "www", in_order(2)).stateful = on(db);
    Desk d(std::move(m));
    d.now_sees("west", Sight::pass);
    d.look_at_all();
    d.pass_time(5s);
    CHECK(d.answer() == "west"); // its stateful check has passed
    d.now_sees("east", Sight::pass);
    d.look_at_all();
    CHECK(d.answer() == "east"); // west had not become its place
}

TEST_CASE("L20: a following service answers once a claim is confirmed") {
    Desk d(following());
    d.everywhere(Sight::pass);
    d.now_sees("east", "db", Sight::pass, primary(3));
    d.now_sees("west", "db", Sight::pass, standby(3));
    d.look_at_all();
    CHECK(d.answer() == "undecided");
    d.pass_time(250ms);
    d.look_at_all();
    CHECK(d.answer() == "east");
    CHECK(d.said(Change::primary_followed) == 1);
}

TEST_CASE("L14: without any claim a following service asks on_all_down after the 10 s of a first start") {
    Desk d(following());
    d.everywhere(Sight::pass);
    d.now_sees("east", "db", Sight::pass, standby(3));
    d.now_sees("west", "db", Sight::pass, standby(3));
    d.beats(4);
    CHECK(d.said(Change::all_down) == 0);
    d.beats(1);
    CHECK(d.said(Change::all_down) == 1);
    CHECK(d.answer() == "east"); // last_good, of which there is none: as if all were up
}

TEST_CASE("static and unchecked names answer at once") {
    Model m = spread(2);
    m.services[0].unchecked = true;
    CHECK(Desk(std::move(m)).answer() == "east+west");
}

TEST_CASE("L20: a restart within 60 s changes no answer") {
    auto story = [](Model m, const std::function<void(Desk&)>& before, int quiet) {
        Desk first(m);
        first.everywhere(Sight::pass);
        first.beats(3);
        before(first);
        first.beats(quiet);
        Restored kept = first.stored();
        Desk second(m, kept, first.now.mono - dawn + 1s);
        CHECK(second.answer() == first.answer());
        return second.answer();
    };
    SUBCASE("all fit") {
        CHECK(story(
                  spread(3), [](Desk&) {}, 0) == "east+west+eu");
    }
    SUBCASE("one down") {
        CHECK(story(
                  spread(3), [](Desk& d) { d.now_sees("west", Sight::refuse); }, 5) == "east+eu");
    }
    SUBCASE("failed over") {
        CHECK(story(
                  ordered(2), [](Desk& d) { d.now_sees("east", Sight::refuse); }, 5) == "west");
    }
    SUBCASE("failed over, the preferred site fit again and latched away") {
        CHECK(story(
                  ordered(2),
                  [](Desk& d) {
                      d.now_sees("east", Sight::refuse);
                      d.beats(4);
                      d.now_sees("east", Sight::pass);
                  },
                  20) == "west");
    }
    SUBCASE("all down") {
        CHECK(story(
                  spread(2), [](Desk& d) { d.everywhere(Sight::refuse); }, 5) == "east+west");
    }
    SUBCASE("one braked") {
        CHECK(story(
                  spread(3),
                  [](Desk& d) {
                      d.now_sees("west", Sight::refuse);
                      d.now_sees("eu", Sight::refuse);
                  },
                  5) == "east+eu");
    }
    SUBCASE("drained") {
        CHECK(story(
                  spread(2),
                  [](Desk& d) {
                      d.command(SetOverride{{"", "east"}, "works"});
                  },
                  1) == "west");
    }
}

TEST_CASE("L20: a following service goes on with what it followed, before the first look") {
    Desk first(following());
    first.everywhere(Sight::pass);
    first.now_sees("east", "db", Sight::pass, standby(3));
    first.now_sees("west", "db", Sight::pass, primary(3));
    first.beats(3);
    REQUIRE(first.answer() == "west");
    Desk second(following(), first.stored(), first.now.mono - dawn + 1s);
    CHECK(second.answer() == "west");
}

TEST_CASE("L13: after a start the followed site is asked before another's claim is believed") {
    Desk first(following());
    first.everywhere(Sight::pass);
    first.now_sees("east", "db", Sight::pass, primary(3));
    first.now_sees("west", "db", Sight::pass, standby(3));
    first.beats(3);
    Desk second(following(), first.stored(), first.now.mono - dawn + 1s);
    second.now_sees("west", "db", Sight::pass, primary(4));
    second.beats(3);
    CHECK(second.answer() == "east");
    second.now_sees("east", "db", Sight::refuse);
    second.beats(4);
    CHECK(second.answer() == "west");
}

TEST_CASE("L20: health older than 60 s is a hint: a member is up after its first pass") {
    Desk first(spread(2));
    first.everywhere(Sight::refuse);
    first.beats(5);
    Restored kept = first.stored();
    auto down_at = first.now.mono - dawn;
    SUBCASE("within 60 s it is down, and rise and hold-down apply") {
        Desk d(spread(2), kept, down_at + 59s);
        d.everywhere(Sight::pass);
        d.beats(1);
        CHECK(d.engine.report(d.now).members[0].verdict == Readiness::unready);
    }
    SUBCASE("later it is not") {
        Desk d(spread(2), kept, down_at + 60s);
        CHECK(d.answer() == "undecided");
        d.everywhere(Sight::pass);
        d.beats(1);
        CHECK(d.answer() == "east+west");
    }
}

TEST_CASE("L20: a member that had no verdict yet has none after a restart either") {
    Desk first(spread(2));
    first.now_sees("west", Sight::pass);
    first.now_sees("east", Sight::refuse);
    first.beats(1); // one failure: undecided
    Desk d(spread(2), first.stored(), 5s);
    d.everywhere(Sight::pass);
    d.beats(1);
    CHECK(d.answer() == "east+west");
}

TEST_CASE("latches, followed claims, switches and overrides are durable for good") {
    Desk first(ordered(2));
    first.everywhere(Sight::pass);
    first.beats(1);
    first.now_sees("east", Sight::refuse);
    first.beats(4);
    REQUIRE(first.answer() == "west");
    first.command(SetOverride{{"", "east"}, "works", 24h * 30});
    Desk d(ordered(2), first.stored(), 24h * 7); // a week later
    CHECK(d.engine.overrides().size() == 1);
    d.everywhere(Sight::pass);
    d.beats(1);
    CHECK(d.answer() == "west");
}

TEST_CASE("L19: the clock of a machine that has just started ends nothing, until it can have been set right") {
    Desk first(ordered(2));
    first.everywhere(Sight::pass);
    first.beats(1);
    REQUIRE(first.command(SetOverride{{}, "migration", 2h, false, Override::Kind::freeze}).accepted);
    const WallTime said = first.engine.overrides()[0].expires;
    const Duration away = first.now.mono - dawn;
    const auto freezes = [](Desk& d, Now now) {
        d.engine.tick(now);
        return d.engine.overrides().size() == 1;
    };
    const auto by = [](Now now, std::chrono::milliseconds clock) { return Now{now.mono, now.wall + clock}; };

    SUBCASE("a year ahead, and set right") {
        Desk d(ordered(2), first.stored(), 24h * 365);
        const Now begun = d.now;
        CHECK(freezes(d, begun));
        CHECK(d.engine.overrides()[0].expires == said); // as the store has it for the next start
        const auto right = std::chrono::duration_cast<std::chrono::milliseconds>(away + 1h - 24h * 365);
        CHECK(freezes(d, by({begun.mono + 1min, begun.wall + 1min}, right)));
        CHECK(freezes(d, by({begun.mono + 50min, begun.wall + 50min}, right)));
        CHECK_FALSE(freezes(d, by({begun.mono + 61min, begun.wall + 61min}, right)));
    }
    SUBCASE("a year behind, and set right") {
        Desk d(ordered(2), first.stored(), away + 1h);
        Engine engine(d.model, first.stored(), by(d.now, -24h * 365));
        engine.start(by(d.now, -24h * 365));
        engine.tick({d.now.mono + 1min, d.now.wall + 1min});
        REQUIRE(engine.overrides().size() == 1);
        CHECK(engine.overrides()[0].expires == said);
        engine.tick({d.now.mono + 61min, d.now.wall + 61min});
        CHECK(engine.overrides().empty());
    }
    SUBCASE("right: the absence was long") {
        Desk d(ordered(2), first.stored(), 24h * 365);
        const Now begun = d.now;
        CHECK(freezes(d, {begun.mono + 9min, begun.wall + 9min}));
        CHECK_FALSE(freezes(d, {begun.mono + 10min, begun.wall + 10min}));
    }
    SUBCASE("an absence of minutes is believed") {
        Desk d(ordered(2), first.stored(), away + 2h);
        Restored r = first.stored();
        r.alive = d.now.wall - 30min;
        Engine engine(d.model, r, d.now);
        engine.start(d.now);
        CHECK(engine.overrides().empty());
    }
}

TEST_CASE("L20: a client of a latency service has the same site after an outage and after a restart") {
    Model m = world(2);
    m.clients.edit().classes.edit(0).rtt_ms = {20.0, 25.0};
    serve(m, "www", Latency{});
    Desk first(m);
    first.everywhere(Sight::pass);
    first.beats(2);
    first.now_sees("east", Sight::refuse);
    first.beats(4);
    first.now_sees("east", Sight::pass);
    first.beats(20);
    REQUIRE(first.answer() == "east");
    Desk second(m, first.stored(), first.now.mono - dawn + 1s);
    CHECK(second.answer() == "east");
}

TEST_CASE("L19: a frozen plan with a city database has a small record, and the same answers after a restart") {
    Model m = world(3);
    for (int k = 0; k < 1000; ++k) m.clients.edit().classes.push_back({.rtt_ms = {k % 7 + 0.5, k % 5 + 0.2, 0.1}});
    Service& service = serve(m, "www", Latency{});
    std::vector<Candidate> list;
    for (EndpointIndex e = 0; e < 3; ++e) list.push_back({e, e < 2, e < 2, service.endpoints[e].addresses});
    ServiceState before = fresh_state(0, m, dawn), after = before;
    before.frozen = select({m, service, list}, {});
    const StoredService record = stored(before, m, at(0s));
    CHECK(std::get<Stored::List>(record.fields().find("frozen")->find("by_client")->value).size() == 1);
    restore(after, record.fields(), m, at(1s));
    CHECK(after.frozen == before.frozen);
}

TEST_CASE("L19: a frozen plan whose freeze is no more is not held") {
    Model m = world(2);
    serve(m, "www", Weighted{});
    ServiceState before = fresh_state(0, m, dawn);
    before.frozen = AnswerPlan{.kind = AnswerPlan::Kind::draw, .choices = {{0, {ip("10.1.0.1")}}}};
    Restored restored;
    restored.services = {stored(before, m, at(0s))};
    Desk d(std::move(m), restored);
    CHECK(d.answer() == "east"); // until it is decided
    d.everywhere(Desk::Sight::pass);
    d.beats(3);
    CHECK(d.answer() == "east+west");
    CHECK(d.engine.report(d.now).services[0].state == ServiceStatus::serving);
}

TEST_CASE("G4: a starting node does not serve its stored primary while it waits for the other nodes") {
    Model m = following();
    Desk first(m);
    first.everywhere(Sight::pass);
    first.now_sees("east", "db", Sight::pass, primary(1));
    first.now_sees("west", "db", Sight::pass, standby(1));
    first.beats(5);
    REQUIRE(first.answer() == "east");
    m.cluster.nodes = {{"ns1", "east", "", 0}, {"ns2", "west", "", 0}};
    for (const Duration downtime : {40s, 400s}) {
        Desk d(m, first.stored(), downtime);
        d.pass_time(1900ms);
        CHECK(d.answer() == "undecided");
        d.pass_time(100ms);
        CHECK(d.answer() == "east");
    }
}
