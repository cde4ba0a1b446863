// Random clusters that share an etcd and a runbook, with up to two troubles at once (L27, L28). Beside the
// invariants of every story, no hook may run while the primary is well, and all nodes agree in the end.
//
// FAIRWAY_CLUSTER_SEEDS says how many worlds, FAIRWAY_CLUSTER_FIRST the first of them.
#include "tests/sim/cluster.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::uint64_t number_of(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

const std::vector<Stands> places{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

const std::string prepare = "hooks: {prepare: {exec: [/srv/prepare], timeout: 12s}}\n";

class RandomRunbook {
  public:
    explicit RandomRunbook(std::uint64_t seed)
        : random_(seed),
          story_(
              sites(3,
                    {{"shop", automatic}, {"all", weighted}, {"web", ordered("east, west, eu") + prepare}}),
              places, with_etcd, seed) {}

    std::string live(int troubles) {
        story_.runs(1min);
        for (int i = 0; i < troubles && wrong_.empty(); ++i) {
            for (auto step :
                 {fairway::Hook::Step::fence, fairway::Hook::Step::promote, fairway::Hook::Step::prepare})
                story_.runbook().programs[step].takes = random_.between(500ms, 9s);
            const std::size_t before = story_.runbook().runs().size();
            const std::string primary = story_.answers("ns1", "shop");
            std::vector<std::function<void()>> mend;
            bool harms = strike(mend);
            if (random_.chance(0.5))
                story_.runs(random_.between(0s, 15s)), harms |= strike(mend); // a second one on top
            story_.runs(random_.between(10s, 4min));
            if (!harms && story_.runbook().runs().size() != before)
                fail("hooks ran, and the database in " + primary + " was well: " + story_.runbook().text());
            for (const auto& end : mend) end();
            revive();
            story_.runs(13min); // damping forgets in that time
            judge();
        }
        return wrong_.empty() ? "" : wrong_ + told_;
    }
    std::string journal() const { return story_.journal(); }

  private:
    /// True: it takes the primary, or what could tell that it lives.
    bool strike(std::vector<std::function<void()>>& mend) {
        const std::string site = random_.pick(names_), node = random_.pick(nodes_);
        const auto tell = [&](const std::string& what) {
            told_ += "  " + std::to_string(seconds(story_.now())) + " " + what + "\n";
        };
        switch (random_.below(14)) {
        case 0:
            tell("kill " + site);
            story_.kill(site);
            mend.push_back([=, this] { story_.revive(site); });
            return true;
        case 1:
            tell("kill node " + node);
            story_.kill_node(node);
            mend.push_back([=, this] { story_.start_node(node); });
            return false;
        case 2:
            tell("restart " + node);
            story_.kill_node(node);
            story_.runs(random_.between(1s, 8s));
            story_.start_node(node);
            return false;
        case 3:
            tell("stop etcd");
            story_.etcd().stopped = true;
            mend.push_back([this] { story_.etcd().stopped = false; });
            return false;
        case 4:
            tell("restore an old etcd");
            story_.etcd().restore(random_.chance(0.5) ? SimEtcd::Past{} : backup_);
            return false;
        case 5:
            tell("cut " + node + " from etcd");
            story_.cut_from_etcd(node);
            mend.push_back([=, this] { story_.cut_from_etcd(node, false); });
            return false;
        case 6:
            tell("cut streams");
            story_.cut_streams();
            mend.push_back([this] { story_.mend_streams(); });
            return false;
        case 7:
            tell("etcd is full");
            story_.etcd().full = true;
            mend.push_back([this] { story_.etcd().full = false; });
            return false;
        case 8:
            tell("the etcd elects a leader");
            story_.etcd().elects_until = story_.now() + random_.between(1s, 9s);
            return false;
        case 9:
            tell(node + " stands still");
            story_.stall_node(node, random_.between(1s, 3min));
            return false;
        case 10:
            tell("the clock of " + node + " is set");
            story_.step_clock(node, std::chrono::days(random_.chance(0.5) ? 3653 : -3653));
            return false;
        case 11: {
            const std::string database = site == "east" ? db_east : site == "west" ? db_west : db_eu;
            tell("the database in " + site + " refuses " + node);
            story_.target_for(node, database, saying::refused());
            mend.push_back([=, this] { story_.target_works(database); });
            return false;
        }
        case 12:
            tell("the database in " + site + " crashes");
            story_.world().database(site).crash();
            return true;
        default:
            tell("isolate " + site);
            story_.isolate(site);
            mend.push_back([=, this] { story_.heal(site); });
            return true;
        }
    }

    bool switches() const {
        return std::ranges::any_of(story_.running(), [&](const std::string& n) {
            const auto running = story_.report(n).services.front().running;
            return running && running->fence_begun;
        });
    }

    /// What has stopped is started again by hand: as a standby, unless nothing has taken its place.
    void revive() {
        backup_ = story_.etcd().backup();
        for (const std::string& site : names_) {
            Database& d = story_.world().database(site);
            if (d.state() == Database::State::running) continue;
            if (d.role() == fairway::Role::primary && !d.cluster().primary() && !switches()) d.recover();
            else d.rejoin();
        }
    }

    void fail(const std::string& text) { wrong_ += text + "\n"; }

    void judge() {
        for (const char* service : {"shop", "all", "web"})
            if (!story_.equal(service)) {
                std::string all;
                for (const std::string& n : nodes_) all += " " + n + ": " + story_.answers(n, service);
                fail(std::string(service) + " is answered in two ways:" + all);
            }
        if (const std::string is = story_.answers("ns1", "all"); is != "east+eu+west")
            fail("all is answered by " + is);
        wrong_ += story_.take_problems();
    }

    Random random_;
    std::vector<std::string> names_{"east", "west", "eu"}, nodes_{"ns1", "ns2", "ns3"};
    ClusterStory story_;
    SimEtcd::Past backup_;
    std::string wrong_, told_;
};

} // namespace

TEST_CASE("random clusters with a runbook: one hook at a time, whatever fails") {
    const std::uint64_t first = number_of("FAIRWAY_CLUSTER_FIRST", 1),
                        worlds = number_of("FAIRWAY_CLUSTER_SEEDS", 3);
    for (std::uint64_t seed = first; seed < first + worlds; ++seed) {
        RandomRunbook c(seed);
        const std::string wrong = c.live(4);
        CHECK_MESSAGE(wrong.empty(), "seed ", seed, ": ", wrong);
        if (!wrong.empty() && worlds == 1) MESSAGE(c.journal());
    }
}
