#include "tests/sim/swarm/store_worlds.hpp"

#include "tests/sim/store_story.hpp"

namespace fairway::sim::swarm {

namespace {

/// A broker is omitted after 9 s. That is seen, confirmed for 5 s and counted in up to six probes.
constexpr Duration store_fault_shows_within = 40s;
/// This covers the 30 s without hints, a ramp and a failback.
constexpr Duration store_recovers_within = 70s;

StoreSetup draw_store_setup(Random& r) {
    using enum StoreProduct;
    StoreSetup setup{.product = one_of(r, {galera, galera, cassandra, cassandra, kafka}),
                     .servers = one_of(r, {NameServers::lone, NameServers::pair, NameServers::cluster}),
                     .seed = r.next()};
    setup.service = one_of(
        r, {"policy: weighted", "policy: geo", "policy: sticky", "policy: all", "policy: round_robin",
            "policy: weighted, ramp: {steps: [10%], hold: 5s}",
            "policy: {type: active_passive, order: [east, west, eu]}, failover: auto, failback: auto"});
    setup.service += one_of(r, {"", ", consistency: strong", ", consistency: eventual"});
    setup.check = one_of(r, {"", ", interval: 3s", ", interval: 5s, timeout: 2s"});
    if (setup.product == galera && r.chance(0.3)) setup.top = "rules: {min_datacenters: 3}\n";
    return setup;
}

class StoreTrial {
  public:
    StoreTrial(std::uint64_t seed, Counts& counts)
        : r_(Random(seed).fork()),
          story_(draw_store_setup(r_)),
          site_(one_of(r_, {"east", "west", "eu"})),
          counts_(counts) {}

    StoreVerdict run() {
        story_.runs(r_.between(30s, 40s));
        before_ = story_.in_rotation();
        strike();
        for (auto n = 1 + r_.below(3); n > 0; --n) {
            watch(r_.between(1s, 15s));
            disturb(story_.stands()[r_.below(story_.stands().size())].node);
            watch(12s); // A new check needs three probes for its verdict.
        }
        for (const std::string& node : story_.running())
            require(!story_.alarm(node, alarm_).empty(), "the fault raises its alarm");
        story_.repair();
        story_.runs(store_recovers_within);
        require(story_.in_rotation() == before_, "the clients return");
        for (const std::string& node : story_.running())
            require(story_.alarm(node, alarm_).empty(), "the alarm ends");
        const std::string broken = story_.take_problems();
        return {violation_ + broken.substr(0, broken.find('\n')), story_.journal() + events_};
    }

  private:
    void strike() {
        StoreStory::Member& member = story_.members[site_];
        switch (story_.setup.product) {
        case StoreProduct::galera: strike_galera(member); break;
        case StoreProduct::cassandra:
            member.down = true;
            story_.runs(r_.between(15s, 90s));
            member.down = false;
            (r_.chance(0.5) ? member.listed_until : member.delivered_until) = Moment::max();
            alarm_ = "catching_up";
            break;
        case StoreProduct::kafka:
            story_.advertises_address = r_.chance(0.5);
            member = {.silent = story_.now(), .fenced = true};
            break;
        }
        note("a fault in " + site_ + " that raises " + alarm_);
        story_.runs(store_fault_shows_within);
    }

    void strike_galera(StoreStory::Member& member) {
        answers_stay_ = r_.chance(0.5);
        member.read_only = answers_stay_ && r_.chance(0.3);
        if (member.read_only) {
            alarm_ = "read_only_member";
            return;
        }
        member.stalled = story_.now();
        if (!answers_stay_) return;
        story_.runs(r_.between(0s, 4s));
        story_.block(site_);
        alarm_ = "cannot_commit";
    }

    void disturb(const std::string& node) {
        switch (r_.below(4)) {
        case 0:
            note(node + " restarts");
            story_.restart(node, one_of<Duration>(r_, {100ms, 10s, 90s}));
            return story_.runs(2s); // It holds its queries meanwhile.
        case 1:
            note(node + " reloads");
            story_.reload(node, story_.setup.yaml());
            return;
        case 2:
            note("the check changes");
            for (const std::string& each : story_.running()) story_.change_check(each);
            return;
        default: return reject_probes(node, StoreStory::member_in(one_of(r_, {"east", "west", "eu"})));
        }
    }

    void reject_probes(const std::string& node, const std::string& member) {
        note(member + " rejects " + node);
        story_.target_for(node, member, saying::about_us(Reason::not_admitted));
        watch(r_.between(1s, 50s));
        story_.target_works_for(node, member);
    }

    void watch(Duration time) {
        for (const Moment end = story_.now() + time; story_.now() < end;) {
            story_.runs(1s);
            const std::string sites = story_.in_rotation();
            if (answers_stay_) require(sites == before_, "the answers stay");
            else
                require(!sites.empty() && sites.find(site_) == sites.npos,
                        "only the other sites get clients");
        }
    }

    void require(bool holds, const std::string& what) {
        ++counts_["Store: " + what];
        if (holds || !violation_.empty()) return;
        violation_ = "it is not true that " + what + "; the nodes answer " + story_.in_rotation();
        note("VIOLATION: " + violation_);
    }

    void note(const std::string& what) {
        events_ += std::to_string(seconds(story_.now())) + "s " + what + "\n";
    }

    Random r_;
    StoreStory story_;
    std::string site_;
    Counts& counts_;
    std::string before_, violation_, events_;
    std::string alarm_ = "endpoint_unfit";
    bool answers_stay_ = false;
};

} // namespace

StoreVerdict judge_store_world(std::uint64_t seed, Counts& counts) { return StoreTrial(seed, counts).run(); }

} // namespace fairway::sim::swarm
