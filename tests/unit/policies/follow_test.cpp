// L13: whose claim to be primary is followed. Every combination of three sites against the law read aloud.
#include "policies/service/database/follow.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

constexpr std::uint64_t followed_epoch = 5;
const Followed followed_east{0, followed_epoch, "sys"};

/// When a site's claim was seen: `early` and `late` are not at once, `both` spans them.
enum class When { early, late, both };

SiteClaim fresh(EndpointIndex e, std::optional<std::uint64_t> epoch, std::string system, bool confirmed,
                When when) {
    SiteClaim c{.endpoint = e,
                .fresh = true,
                .confirmed = confirmed,
                .known = true,
                .answers = true,
                .judged = true,
                .serves = true,
                .epoch = epoch,
                .system = std::move(system),
                .databases = 1};
    c.first_seen = when == When::late ? dawn + 5s : dawn;
    c.latest_begun = when == When::early ? dawn : dawn + 5s;
    c.since = c.first_seen;
    return c;
}
/// It was primary and cannot be read, or it is known not to be one.
SiteClaim not_fresh(EndpointIndex e, bool ended) {
    return {.endpoint = e, .unconfirmed = !ended, .known = true, .judged = true, .databases = 1};
}

std::vector<SiteClaim> every_claim(EndpointIndex e) {
    std::vector<SiteClaim> list{not_fresh(e, false), not_fresh(e, true)};
    for (std::optional<std::uint64_t> epoch :
         {std::optional<std::uint64_t>{}, std::optional{followed_epoch - 1}, std::optional{followed_epoch},
          std::optional{followed_epoch + 1}})
        for (const char* system : {"sys", "other"})
            for (bool confirmed : {false, true})
                for (When when : {When::early, When::late, When::both})
                    list.push_back(fresh(e, epoch, system, confirmed, when));
    return list;
}

const FollowTerms soon{.now = dawn + 10s, .hold = 60s}, late{.now = dawn + 65s, .hold = 60s};

/// L13, sentence by sentence, where east is followed.
struct Law {
    std::span<const SiteClaim> claims;
    const FollowTerms& terms;

    static bool continues(const SiteClaim& c) {
        const bool below = c.epoch && *c.epoch < followed_epoch; // without an epoch: equal
        return !below && c.system == "sys";
    }
    /// "A fresh claim of another site that does not continue the followed one is stale."
    std::vector<EndpointIndex> stale() const {
        std::vector<EndpointIndex> list;
        for (const SiteClaim& c : claims)
            if (c.endpoint != 0 && c.fresh && !continues(c)) list.push_back(c.endpoint);
        return list;
    }
    std::vector<EndpointIndex> count() const {
        std::vector<EndpointIndex> list;
        for (const SiteClaim& c : claims)
            if (c.fresh && continues(c)) list.push_back(c.endpoint);
        return list;
    }
    /// "each seen after the other"
    bool both_primary(EndpointIndex a, EndpointIndex b) const {
        return claims[a].latest_begun >= claims[b].first_seen &&
               claims[b].latest_begun >= claims[a].first_seen;
    }
    std::vector<EndpointIndex> primaries() const {
        std::vector<EndpointIndex> list;
        const auto fresh = count();
        for (EndpointIndex a : fresh)
            if (std::ranges::any_of(fresh, [&](EndpointIndex b) { return a != b && both_primary(a, b); }))
                list.push_back(a);
        return list;
    }
    EndpointIndex answer() const {
        const SiteClaim& own = claims[0];
        const auto fresh = count();
        if (own.fresh || fresh.size() != 1) return 0; // it claims, in whatever history, or two others do
        const SiteClaim& other = claims[fresh[0]];
        if (!other.confirmed) return 0;
        if (!own.unconfirmed) return other.endpoint; // its claim has ended
        const bool promoted = other.epoch && *other.epoch > followed_epoch;
        return promoted && terms.now - other.since >= terms.hold ? other.endpoint : 0;
    }
};

} // namespace

TEST_CASE("L13: three sites in every state: followed is what the law says, and nothing else is") {
    const auto east = every_claim(0), west = every_claim(1), eu = every_claim(2);
    std::size_t wrong = 0, moves = 0;
    for (const FollowTerms& terms : {soon, late})
        for (auto& a : east)
            for (auto& b : west)
                for (auto& c : eu) {
                    const SiteClaim claims[] = {a, b, c};
                    const FollowDecision d = follow(followed_east, claims, terms);
                    const Law law{claims, terms};
                    const bool another = a.fresh && a.confirmed && !Law::continues(a);
                    bool right = d.followed->endpoint == law.answer() && d.moved == (law.answer() != 0) &&
                                 d.refused == law.stale() && d.another_history == another;
                    if (!a.fresh || Law::continues(a)) right &= d.primaries == law.primaries();
                    // Never below the followed epoch, never another system, and nothing without a new claim.
                    right &= d.followed->epoch >= followed_epoch && d.followed->system == "sys";
                    if (d.moved) right &= claims[d.followed->endpoint].confirmed;
                    wrong += !right;
                    moves += d.moved;
                }
    CHECK(wrong == 0);
    CHECK(moves > 1000);
}

TEST_CASE(
    "L13: where nothing was followed, every site is heard first, at most 10 s, and the highest epoch wins") {
    SiteClaim open = not_fresh(2, true);
    open.judged = open.known = false;
    const SiteClaim claims[] = {fresh(0, 3, "sys", true, When::both), fresh(1, 4, "sys", true, When::both),
                                open};
    CHECK_FALSE(follow({}, claims, soon).followed);
    FollowTerms overdue = soon;
    overdue.overdue = true;
    REQUIRE(follow({}, claims, overdue).followed);
    CHECK(follow({}, claims, overdue).followed->endpoint == 1);
    open.judged = true;
    const SiteClaim heard[] = {claims[0], claims[1], open};
    CHECK(follow({}, heard, soon).followed->endpoint == 1);
}

TEST_CASE("L13: epochs are compared only within one count") {
    SiteClaim own = fresh(0, 0, "sys", true, When::both);
    own.counted_by = "new sentinels";
    Followed before = followed_east;
    before.counted_by = "old sentinels";
    const SiteClaim claims[] = {own, not_fresh(1, true)};
    const FollowDecision d = follow(before, claims, soon);
    CHECK_FALSE(d.another_history);
    CHECK(d.followed->epoch == 0);
    CHECK(d.followed->counted_by == "new sentinels");
}

TEST_CASE("L13: a primary that refuses writes does not stand against one that takes them") {
    SiteClaim old = fresh(0, followed_epoch, "sys", true, When::both);
    old.read_only = true;
    const SiteClaim claims[] = {old, fresh(1, followed_epoch, "sys", true, When::both)};
    CHECK(follow(followed_east, claims, soon).primaries.empty());
}

TEST_CASE("L18a: where a person has accepted two primaries, the target is followed as soon as it claims") {
    FollowTerms accepted = soon;
    accepted.accepted = 1;
    const SiteClaim claims[] = {fresh(0, followed_epoch, "sys", true, When::both),
                                fresh(1, followed_epoch + 1, "sys", true, When::both)};
    CHECK(follow(followed_east, claims, accepted).followed->endpoint == 1);
}

TEST_CASE("L13: another history of the followed site is accepted where there is no other database") {
    SiteClaim nobody{.endpoint = 1, .known = true, .judged = true};
    const SiteClaim claims[] = {fresh(0, 1, "other", true, When::both), nobody};
    const FollowDecision d = follow(followed_east, claims, soon);
    CHECK_FALSE(d.another_history);
    CHECK(d.followed->system == "other");
    CHECK(d.followed->epoch == 1);
}

TEST_CASE("L13: Sentinels that begin a new count are believed once those of another site count the same") {
    const Followed east{0, 7, "", ""};
    SiteClaim anew = fresh(0, 0, "", true, When::both), west = not_fresh(1, true);
    CHECK(follow(east, std::vector{anew, west}, soon).another_history);
    west.copies.push_back({"", 0});
    const FollowDecision d = follow(east, std::vector{anew, west}, soon);
    CHECK_FALSE(d.another_history);
    REQUIRE(d.followed);
    CHECK(d.followed->epoch == 0);
}

TEST_CASE(
    "L13: a higher epoch of the same Sentinels is a promotion, though they have no name for the system") {
    const Followed east{0, 7, "", "3 Sentinels"};
    SiteClaim west = fresh(1, 8, "", true, When::both);
    west.counted_by = "3 Sentinels";
    const SiteClaim silent = not_fresh(0, false);
    CHECK(follow(east, std::vector{silent, west}, soon).followed->endpoint == 0);
    CHECK(follow(east, std::vector{silent, west}, late).followed->endpoint == 1);
    west.counted_by = "others";
    CHECK(follow(east, std::vector{silent, west}, late).followed->endpoint == 0);
}

TEST_CASE("a claim without an epoch or a system counts as equal, and takes neither from what was followed") {
    const SiteClaim claims[] = {not_fresh(0, true), fresh(1, {}, "", true, When::both)};
    FollowDecision d = follow(followed_east, claims, soon);
    REQUIRE(d.moved);
    CHECK(d.followed->endpoint == 1);
    CHECK(d.followed->epoch == followed_epoch);
    CHECK(d.followed->system == "sys");
}

TEST_CASE("the followed site's own epoch may rise without a move") {
    const SiteClaim claims[] = {fresh(0, followed_epoch + 3, "sys", true, When::both), not_fresh(1, true)};
    FollowDecision d = follow(followed_east, claims, soon);
    CHECK_FALSE(d.moved);
    CHECK(d.followed->epoch == followed_epoch + 3);
}

namespace {

/// One site with some database members, each told what it has seen.
struct Site {
    explicit Site(std::size_t targets) {
        Service& s = follow_service(model);
        for (std::size_t i = 0; i < targets; ++i)
            s.endpoints[0].targets[db].push_back({"pg" + std::to_string(i), {}});
        binding = bind(model);
        for (const ProbeSpec& spec : binding.probes) members.push_back({.spec = spec});
    }
    MemberState& pg(std::size_t i) { return members[binding.services[0][0].stateful[0].members[i]]; }
    void says(std::size_t i, Observation o, Facts f = {}) {
        o.facts = std::move(f);
        auto& m = pg(i);
        auto step = m.health.observe(o, *m.spec.check, false, {});
        if (step.judge) m.health.works.condemn(o.ended);
    }
    SiteClaim claim(Instant now) { return claim_of(0, binding.services[0][0], members, now); }
    Model model = world(1);
    Binding binding;
    std::vector<MemberState> members;
};

} // namespace

TEST_CASE(
    "L13: a claim is fresh for 2 intervals and a timeout, confirmed by a re-test, and then unconfirmed") {
    Site site(1);
    CHECK_FALSE(site.claim(dawn).fresh);
    CHECK_FALSE(site.claim(dawn).known); // nobody has looked yet
    site.says(0, passed(dawn), primary(3));
    CHECK(site.claim(dawn).fresh);
    CHECK_FALSE(site.claim(dawn).confirmed);
    site.says(0, passed(dawn + 250ms), primary(3));
    SiteClaim c = site.claim(dawn + 250ms);
    CHECK(c.confirmed);
    CHECK(c.epoch == 3);
    CHECK(c.first_seen == dawn);
    CHECK(c.stale_at == dawn + 250ms + 6s);
    CHECK(site.claim(dawn + 250ms + 6s).fresh);
    CHECK_FALSE(site.claim(dawn + 250ms + 6s + 1ns).fresh);
    CHECK(site.claim(dawn + 250ms + 6s + 1ns).unconfirmed); // nothing has said otherwise
}

TEST_CASE("L13: a claim ends when `fall` looks name another role, find nobody served, or get no answer") {
    Site site(1);
    site.says(0, passed(dawn), primary(3));
    site.says(0, passed(dawn + 250ms), primary(3));
    Instant when = dawn + 2s;
    const auto starting = seen(Outcome::fail, Reason::starting, when);
    SUBCASE("a standby now") {
        site.says(0, passed(when), standby(3));
        CHECK_FALSE(site.claim(when).fresh);
        CHECK_FALSE(site.claim(when).ended());
        site.says(0, passed(when), standby(3));
        site.says(0, passed(when), standby(3));
        CHECK(site.claim(when).ended());
        CHECK(site.claim(when).answers);
    }
    SUBCASE("refused") {
        for (int i = 0; i < 3; ++i) {
            CHECK_FALSE(site.claim(when).ended());
            site.says(0, refused(when));
        }
        CHECK(site.claim(when).ended());
    }
    SUBCASE("serves nobody") {
        for (int i = 0; i < 3; ++i) {
            CHECK_FALSE(site.claim(when).ended());
            site.says(0, starting);
        }
        CHECK(site.claim(when).ended());
    }
    SUBCASE("silent: it stays fresh until it is down") {
        site.says(0, silent(when));
        site.says(0, silent(when));
        CHECK(site.claim(when).fresh);
        site.says(0, silent(when));
        CHECK(site.claim(when).ended());
    }
    SUBCASE("an answer about us ends such a row, and nothing else") {
        for (int i = 0; i < 20; ++i)
            site.says(0, i % 3 == 2 ? seen(Outcome::unknown, Reason::auth_failure, when) : refused(when));
        CHECK_FALSE(site.claim(when).ended());
        CHECK(site.claim(when).unreadable == when);
    }
}

TEST_CASE("L6: several targets of one site: it holds the role if any has it") {
    Site site(3);
    for (Duration d : {0ms, 250ms, 500ms}) {
        site.says(0, passed(dawn + d), standby(4));
        site.says(1, passed(dawn + d), primary(4));
        site.says(2, passed(dawn + d), standby(4));
    }
    CHECK(site.claim(dawn + 500ms).confirmed);
    for (int i = 0; i < 3; ++i) site.says(1, refused(dawn + 2s));
    CHECK(site.claim(dawn + 2s).ended());
    CHECK(site.claim(dawn + 2s).answers); // two standbys still answer
}

TEST_CASE("of two claims within one site the newer epoch speaks for it") {
    for (bool newer_first : {true, false}) {
        Site site(2);
        site.says(newer_first ? 0 : 1, passed(dawn), primary(9));
        site.says(newer_first ? 1 : 0, passed(dawn), primary(8));
        CHECK(site.claim(dawn).epoch == 9);
    }
}
