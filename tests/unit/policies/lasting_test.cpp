// What lasts of a service: stored and read back, field by field, and carried to other numbers of its sites.
#include "policies/service/service.hpp"
#include "tests/unit/policies/builders.hpp"

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

const Now now = at(2h);

/// Every field that lasts has a value that no fresh state has.
ServiceState eventful(const Model& m) {
    ServiceState s = fresh_state(0, m, dawn);
    s.start = Start(true);
    s.start.decide();
    s.latch.active = 1;
    s.latch.since = now.mono - 7min;
    s.latch.moves = 3;
    s.reign.term = 33;
    s.latch.awaiting_failback = true;
    s.followed = Followed{1, 7, "sys", "sentinels"};
    s.site = {.endpoint = 1, .losses = {now.mono - 5min, now.mono - 1min}};
    s.absence.unclaimed_since = now.mono - 30s;
    s.absence.no_primary = s.absence.critical = true;
    s.answer.last_good = {0, 1};
    s.frozen =
        AnswerPlan{.kind = AnswerPlan::Kind::pooled,
                   .ttl = 30,
                   .choices = {{1, {ip("192.0.2.1"), ip("2001:db8::1")}, 7, Name::parse("lb.example.net")},
                               {no_endpoint, {ip("192.0.2.9")}}},
                   .by_client = {0},
                   .pools = {{Pool::How::stick, {{1, 5, 0xfedcba9876543210}}}}};
    s.answer.kept = s.frozen;
    s.freeze.order = 3;
    s.freeze.outage_began_frozen = true;
    s.latch.provisional = ProvisionalMove{2, 1, true};
    s.history.ends = {
        {.id = "shop/1/west", .to = "west", .done = true, .trail = {"a step"}, .node = "ns2", .serial = 4}};
    s.running.begin(Switch{
        .id = "shop/3/west",
        .origin = {SwitchCause::requested_move, "the primary is gone", "ann", true},
        .from = "east",
        .to = "west",
        .loss = {Proof::positions, 1500ms, true},
        .waivers = {{BlockerId::old_primary}, {BlockerId::unknown_site}, {BlockerId::unknown_site, "eu"}},
        .phase = phase::Undoing{"it refused", true, true},
        .fence = {.state = Fence::State::done, .ended = now.wall - 40s, .other_target = true},
        .wait = Wait{Wait::Cause::blocker, "exit status 1", {BlockerId::less_advanced, "eu"}, "ns2"},
        .while_frozen = true,
        .started = now.wall - 2min,
        .step_since = now.wall - 1min,
        .stepped = now.wall - 50s,
        .announced = 60s,
        .last_hook = HookRun{SwitchStep::fence, now.wall - 55s, HookRun::Result::lost},
        .service = "www.test",
        .epoch = 7,
        .term = 33,
        .instance = "1f",
        .progress = 2,
        .overtaken = true,
        .trail = {"a step"}});
    s.rejoin = Rejoin{"shop/2/east", "west", "east", now.wall - 2h, "exit status 2", true};
    s.lost_writes = LostWrites{3, "/saved", "east", now.wall - 1h};
    s.failed_promotion = FailedPromotion{"shop:e1:west",  now.wall - 5min, 0, 1, "exit status 1",
                                         now.mono - 4min, now.mono + 6min};
    s.relaxed = Finding{"no standby confirms", now.mono - 4min};
    s.endpoints[0].succession.superseded = now.mono - 5min;
    s.endpoints[0].succession.promoted = s.endpoints[0].succession.unfenced = s.endpoints[0].owes_rejoin =
        true;
    s.endpoints[0].cold_start.pending = s.endpoints[0].had_primary = true;
    s.endpoints[0].stall.left_behind = true;
    s.endpoints[0].catch_up = {.away = true, .waits = true, .since = now.mono - 8min};
    s.endpoints[0].cold_start.since = s.endpoints[0].cold_start.due = s.endpoints[0].succession.superseded;
    s.endpoints[0].preflight.ended = now.mono - 6min;
    s.endpoints[0].preflight.failure = "exit status 4";
    s.diverging_since = now.wall - 3min;
    s.fault = FaultRecord{"west", now.wall - 2h, 250ms};
    s.shedding.limits = {0.5, 1, 0.25};
    s.shedding.lag = 45s;
    s.answer.since = now.mono - 9min;
    s.answer.reason = "west is fit";
    s.answer.text = "west";
    s.answer.fingerprint = 0xfedcba9876543210;
    s.outage.all_down = now.mono - 11s;
    s.outage.all_excluded = now.mono - 12s;
    s.resilience.redundancy = Redundancy{1, 2};
    s.resilience.since = now.mono - 13s;
    s.resilience.missed = Finding{"rpo 1s", now.mono - 14s};
    EndpointState& west = s.endpoints[1];
    west.fit = west.degraded = west.brake.keeps = west.delays.last_resort_told = west.was_fit = true;
    west.share = 0.5;
    west.since = now.mono - 15s;
    west.out_since = now.mono - 16s;
    west.delays.damping = {now.mono - 17s, true};
    west.ramp.step = 2;
    west.ramp.since = now.mono - 18s;
    s.endpoints[2].was_fit = true;
    s.endpoints[2].out_since = now.mono - 19s; // went before west
    return s;
}

ServiceState restarted(const ServiceState& s, const Model& m, bool warm = true) {
    ServiceState next = fresh_state(0, m, now.mono);
    next.start = Start(warm);
    restore(next, stored(s, m, now).fields(), m, now);
    return next;
}

/// As text, to be compared: what is stored of a state that was read back.
std::string text(const Stored& s) {
    return std::visit(
        [](const auto& v) -> std::string {
            using T = std::decay_t<decltype(v)>;
            std::string all;
            if constexpr (std::is_same_v<T, Stored::List>) {
                for (const Stored& one : v) all += text(one) + ",";
                return "[" + all + "]";
            } else if constexpr (std::is_same_v<T, Stored::Fields>) {
                for (const auto& f : v) all += f.name + "=" + text(f.value) + "\n";
                return "{" + all + "}";
            } else if constexpr (std::is_same_v<T, std::string>) return v;
            else if constexpr (std::is_same_v<T, std::nullptr_t>) return "null";
            else return std::to_string(v);
        },
        s.value);
}

} // namespace

TEST_CASE("every field that lasts is stored and read back") {
    Model m = world(3);
    serve(m, "www", in_order(3));
    ServiceState s = eventful(m);
    s.pair.doubts_standby = s.pair.doubts_break = s.history.unproven = true;
    s.history.failed_over = at(1s).mono;
    s.history.turned_back = "west is unhealthy", s.history.target_unhealthy = true;
    s.clones = {"10.1.0.2:5432"};
    std::string unset; // The two fields of a pair exclude each other.
    SUBCASE("unbroken") { s.pair.basis = PairStanding::Basis::unbroken, unset = "pair_sole"; }
    SUBCASE("sole") { s.pair.basis = PairStanding::Basis::sole, unset = "pair_unbroken"; }
    const Stored written = stored(s, m, now).fields();
    CHECK(stored(s, m, now).service == "www.test");
    CHECK(knows(written));
    CHECK(text(stored(restarted(s, m), m, now).fields()) == text(written));
    // No field has the value that a fresh state has: one that is not read back would show.
    const Stored fresh = stored(fresh_state(0, m, dawn), m, now).fields();
    for (const auto& f : std::get<Stored::Fields>(written.value)) {
        CAPTURE(f.name);
        REQUIRE(fresh.find(f.name));
        if (f.name != "service" && f.name != "layout" && f.name != unset)
            CHECK(text(*fresh.find(f.name)) != text(f.value));
    }
}

TEST_CASE("L20: after more than a minute what people were told is said again, and nobody counts as just "
          "taken out") {
    Model m = world(3);
    serve(m, "www", in_order(3));
    const ServiceState cold = restarted(eventful(m), m, false);
    CHECK(cold.latch.active == 1);
    CHECK(cold.followed->epoch == 7);
    CHECK(cold.running);
    CHECK(cold.answer.text.empty());
    CHECK_FALSE(cold.resilience.redundancy);
    CHECK_FALSE(cold.endpoints[1].out_since);
    CHECK_FALSE(cold.endpoints[1].before);
}

TEST_CASE("sites are stored by name: one that is gone takes with it what was about it, and nothing else") {
    Model m = world(3);
    serve(m, "www", in_order(3));
    const Stored written = stored(eventful(m), m, now).fields();
    Model next = world(3);
    next.datacenters[1].name = "north"; // west is gone
    serve(next, "www", in_order(3));
    ServiceState s = fresh_state(0, next, now.mono);
    s.start = Start(true);
    restore(s, written, next, now);
    CHECK_FALSE(s.latch.active);
    CHECK_FALSE(s.followed);
    CHECK_FALSE(s.running);
    CHECK(s.answer.last_good == std::vector<EndpointIndex>{0});
    CHECK(s.frozen->choices[0].endpoint == no_endpoint);
    CHECK(s.frozen->choices[0].addresses.size() == 2);
    CHECK(s.endpoints[2].out_since);
    CHECK(s.latch.moves == 3);
}

TEST_CASE("a word of a newer version costs its field alone, and it is known that something is missing") {
    Model m = world(3);
    serve(m, "www", in_order(3));
    Stored written = stored(eventful(m), m, now).fields();
    for (auto& f : std::get<Stored::Fields>(written.value))
        if (f.name == "running") std::get<Stored::Fields>(f.value.value)[2].value.value = std::string("melt");
    CHECK_FALSE(knows(written));
    ServiceState s = fresh_state(0, m, now.mono);
    s.start = Start(true);
    restore(s, written, m, now);
    CHECK_FALSE(s.running);
    CHECK(s.latch.active == 1);
    CHECK(s.rejoin);
}

TEST_CASE("a reload gives sites other numbers, and everything else stays") {
    Model m = world(3);
    serve(m, "www", in_order(3));
    ServiceState s = eventful(m);
    s.first_place.unsure = true; // the place is not stored, but a reload keeps it
    renumber(s, {std::nullopt, 0, 1});
    CHECK(s.latch.active == 0);
    CHECK(s.followed->endpoint == 0);
    CHECK(s.answer.last_good == std::vector<EndpointIndex>{0});
    CHECK(s.frozen->choices[0].endpoint == 0);
    CHECK(s.frozen->choices[1].endpoint == no_endpoint);
    CHECK(s.absence.unclaimed_since == now.mono - 30s);
    CHECK(s.running->step() == SwitchStep::unfence);
}
