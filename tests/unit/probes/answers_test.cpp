// L1a: every row of every table of answers, held against what follows in the policies.
#include "probes/checks/answers.hpp"
#include "tests/unit/policies/builders.hpp"

#include <array>
#include <set>

using namespace fairway;
using namespace fairway::probes;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

constexpr int beats_of_hold = 30; // no_primary_hold is 60 s, a beat 2 s

/// A database whose primary is in east, and a runbook that may start by itself. All is well, until the
/// primary answers this.
Desk told(const Finding& found, int beats) {
    Model m = world(2);
    Service& s = follow_service(m);
    s.failover = Service::Failover::automatic;
    add_hooks(s, {Hook::Step::fence, Hook::Step::promote});
    Desk d(std::move(m));
    d.everywhere(Sight::pass);
    d.now_sees("east", "db", Sight::pass, primary(3, 1000));
    d.now_sees("west", "db", Sight::pass, standby(3, 1000));
    d.beats(4);
    REQUIRE(d.answer() == "east");
    d.forget();

    d.now_sees("east", "db", Sight::nothing);
    for (int i = 0; i < beats; ++i) {
        d.beats(1);
        Observation o = seen(found.outcome, found.reason, d.now.mono);
        o.member = d.member("db", "east");
        o.detail = found.detail;
        o.facts = found.facts;
        o.cause_open = found.cause_open;
        d.observe(o);
    }
    return d;
}

/// What was said where this row counts: its code without the star.
std::string said_by(const KnownAnswer& a) {
    std::string code(a.code);
    if (code.ends_with('*')) code.pop_back();
    return code;
}

} // namespace

TEST_CASE("L1a: each answer of each table is what its kind says") {
    std::set<std::string_view> checks;
    std::size_t rows = 0;
    for (const AnswerTable* table : answer_tables()) {
        INFO(table->check);
        CHECK(checks.insert(table->check).second);
        CHECK_FALSE(table->answers.empty());
        for (const KnownAnswer& a : table->answers) {
            INFO(a.code);
            ++rows;
            CHECK(find_answer(*table, said_by(a)) == &a); // no row above it takes its answers
            CHECK_FALSE(a.meaning.empty());

            const Finding found = by_table(*table, said_by(a), "what it said");
            const Observation seen{.outcome = found.outcome, .reason = found.reason};
            CHECK(found.detail == "what it said");
            CHECK(found.cause_open == (a.speaks == Speaks::of_open_cause));
            const bool of_us = a.speaks == Speaks::of_us || found.cause_open;
            CHECK(seen.about_us() == of_us);
            const Outcome outcome = a.speaks == Speaks::of_its_role ? Outcome::pass
                                    : of_us                         ? Outcome::unknown
                                                                    : Outcome::fail;
            CHECK(to_string(found.outcome) == to_string(outcome));
            CHECK((is_silence(a.reason) || a.reason == Reason::refused) ==
                  (a.speaks == Speaks::of_no_answer));
        }
    }
    CHECK(rows > 30);
}

TEST_CASE("L1a, L15: what follows each answer of each table: a move, waiting, an alarm, or nothing") {
    for (const AnswerTable* table : answer_tables()) {
        INFO(table->check);
        for (const KnownAnswer& a : table->answers) {
            INFO(a.code);
            Facts facts;
            if (a.speaks == Speaks::of_its_role) facts = primary(3, 1000);
            const Finding found = by_table(*table, said_by(a), "what it said", facts);

            const Desk soon = told(found, beats_of_hold - 5), late = told(found, beats_of_hold + 10);
            CHECK(soon.hooks.empty()); // whatever can come back by itself has the time to
            CHECK(soon.answer() == "east");
            const bool alarmed = !late.engine.report(late.now).alarms.empty();
            const bool is_primary = found.facts.role == Role::primary;
            // Silence of the database alone may be a firewall's: its application answers.
            const bool leaves =
                (a.speaks == Speaks::of_no_service || a.reason == Reason::refused) && !is_primary;
            CHECK(late.hooks.empty() == !leaves);
            CHECK(late.answer() == "east"); // nobody has been promoted
            CHECK(alarmed == !(is_primary && found.outcome == Outcome::pass));
        }
    }
}

TEST_CASE("L1a: an answer that no table has speaks about us, and is quoted") {
    for (const AnswerTable* table : answer_tables()) {
        const Finding found = by_table(*table, "~ never heard of", "~ never heard of");
        CHECK(found.outcome == Outcome::unknown);
        CHECK(found.detail == "~ never heard of");
        CHECK(Observation{.outcome = found.outcome, .reason = found.reason}.about_us());
    }
}

TEST_CASE("answers: a code is a whole word, or the begin of one where a star says so") {
    static constexpr std::array rows{KnownAnswer{"ERR max", "a", Speaks::of_us},
                                     KnownAnswer{"28*", "b", Speaks::of_us}};
    const AnswerTable table{"test", rows};
    CHECK(find_answer(table, "ERR max number of clients reached") == &rows[0]);
    CHECK(find_answer(table, "ERR maximum") == nullptr);
    CHECK(find_answer(table, "28P01: password") == &rows[1]);
    CHECK(find_answer(table, "ERR") == nullptr);
}
