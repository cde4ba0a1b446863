// Random clusters with one fault at a time. No node may leave a site that the others reach, or keep a dead
// one (invariant 1). Pairs of such worlds show that wall clocks, the etcd and chance decide nothing (10 to
// 12).
//
// FAIRWAY_CLUSTER_SEEDS says how many worlds, FAIRWAY_CLUSTER_FIRST the first of them.
#include "tests/sim/cluster.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::uint64_t number(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

struct Layout {
    int sites;
    std::vector<Stands> nodes;
};

const std::vector<Layout> layouts{
    {2, {{"eye", "cloud", true}, {"ns1", "east"}, {"ns2", "west"}}},
    {3, {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}},
    {3, {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}, {"ns4", "west"}}},
    {4, {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}, {"ns4", "asia"}}},
    {3, {{"a", "cloud", true}, {"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}, {"ns4", "east"}}},
};

const char* const site_names[] = {"east", "west", "eu", "asia"};

/// One fault: what it does, how it ends, and what it means for a site.
struct Fault {
    std::string what, dead, isolated; ///< sites
    std::function<void()> mend;
    bool restarts = false;
};

/// How a world differs from another one with the same seed.
struct Variant {
    bool wrong_clocks = false, etcd_is_away = false;
};

class RandomCluster {
  public:
    explicit RandomCluster(std::uint64_t seed, Variant variant = {})
        : random_(seed),
          clocks_(seed),
          variant_(variant),
          layout_(layouts[random_.below(layouts.size())]),
          story_(yaml(), layout_.nodes, seed % 2 == 0 ? with_etcd : "", seed) {
        story_.etcd().stopped = variant.etcd_is_away;
    }

    /// What was wrong, or nothing.
    std::string live(int faults) {
        story_.runs(1min + random_.between(0s, 3s));
        for (int i = 0; i < faults && wrong_.empty(); ++i) {
            drain_or_not();
            const auto begin = story_.now();
            const Fault f = strike();
            told_ += "  " + std::to_string(seconds(begin)) + " " + f.what + "\n";
            shift_a_clock();
            story_.runs(12s);
            judge(f, "12 s after it");
            story_.runs(random_.between(0s, 3min));
            judge(f, "before its end");
            f.mend();
            story_.runs(random_.between(12min, 15min)); // damping forgets in that time
            judge({.what = "nothing"}, "long after " + f.what);
            const bool harmless = f.dead.empty() && f.isolated.empty() && !f.restarts;
            if (harmless && story_.moves("all", begin) + story_.moves("first", begin) > 0)
                wrong_ += "an answer has changed (" + f.what + ")\n";
            wrong_ += story_.take_problems();
        }
        return wrong_.empty() ? "" : wrong_ + told_;
    }
    std::string journal() const { return story_.journal(); }
    /// Returns what each node answered whenever it was judged.
    const std::string& answers() const { return answers_; }

  private:
    /// Each edition has another check.
    std::string yaml() const {
        std::string text = sites(
            layout_.sites,
            {{"all", weighted}, {"first", ordered(order()) + "failback: auto\n"}, {"drained", weighted}});
        return text.insert(text.find("healthz"), std::to_string(edition_));
    }
    /// The drain expires during the fault or after it, and before the next one.
    void drain_or_not() {
        if (!random_.chance(0.5)) return;
        const std::string on = node();
        const fairway::policies::SetOverride drain{.scope = {"drained.gtm.example.com", site()},
                                                   .reason = "work",
                                                   .lasts = random_.between(30s, 11min)};
        story_.command(on, drain);
        story_.runs(2s);
    }
    void shift_a_clock() {
        constexpr std::chrono::days decade{3653};
        if (!variant_.wrong_clocks) return;
        const std::string n = clocks_.pick(layout_.nodes).node;
        story_.step_clock(n, clocks_.chance(0.5) ? decade : -decade);
    }
    Fault reload_one_by_one() {
        ++edition_;
        for (const Stands& n : layout_.nodes) {
            story_.reload(n.node, yaml());
            story_.runs(random_.between(0s, 5s));
        }
        return {"reload", "", "", [] {}};
    }
    std::string order() const {
        std::string text;
        for (int i = 0; i < layout_.sites; ++i) text += (i ? ", " : "") + std::string(site_names[i]);
        return text;
    }
    std::string site() { return site_names[random_.below(static_cast<std::uint64_t>(layout_.sites))]; }
    std::string address(const std::string& of) const {
        for (int i = 0; i < layout_.sites; ++i)
            if (of == site_names[i]) return "10." + std::to_string(i + 1) + ".0.1:8080";
        return "";
    }
    std::string node() { return random_.pick(layout_.nodes).node; }

    Fault strike() {
        const std::string s = site();
        const std::string target = address(s);
        switch (random_.below(13)) {
        case 0: return story_.kill(s), Fault{"kill " + s, s, "", [=, this] { story_.revive(s); }};
        case 1: return story_.isolate(s), Fault{"isolate " + s, "", s, [=, this] { story_.heal(s); }};
        case 2: {
            std::string other = site();
            if (other == s) other = s == "east" ? "west" : "east";
            return story_.cut(s, other),
                   Fault{"cut " + s + " " + other, "", "", [=, this] { story_.mend(s, other); }};
        }
        case 3: {
            const std::string n = node();
            return story_.kill_node(n),
                   Fault{"kill node " + n, "", "", [=, this] { story_.start_node(n); }, true};
        }
        case 4: {
            const std::string n = node();
            return story_.stop_node(n),
                   Fault{"stop node " + n, "", "", [=, this] { story_.start_node(n); }, true};
        }
        case 5:
            return story_.cut_streams(), Fault{"cut streams", "", "", [=, this] { story_.mend_streams(); }};
        case 6: { // one way only
            const auto a = static_cast<fairway::NodeIndex>(random_.below(layout_.nodes.size()));
            const auto b = static_cast<fairway::NodeIndex>((a + 1) % layout_.nodes.size());
            story_.net().cut.insert({a, b});
            return {"cut a stream one way", "", "", [=, this] { story_.mend_streams(); }};
        }
        case 7: {
            const std::string n = node();
            const Sight says = random_.chance(0.5)   ? saying::refused()
                               : random_.chance(0.5) ? saying::nothing()
                                                     : saying::status(503);
            story_.target_for(n, target, says);
            return {n + " does not reach " + s, "", "", [=, this] { story_.target_works(target); }};
        }
        case 8: return reload_one_by_one();
        case 9: {
            const std::string n = node();
            story_.stall_node(n, random_.between(1s, 5min));
            return {n + " stands still", "", "", [] {}};
        }
        case 10:
            story_.net().delay = 300ms, story_.net().loss = 0.2;
            return {"slow streams", "", "", [this] { story_.net().delay = {}, story_.net().loss = 0; }};
        case 11: {
            const std::string n = node();
            story_.kill_node(n), story_.lose_disk(n);
            return {n + " loses its disk", "", "", [=, this] { story_.start_node(n); }, true};
        }
        default:
            story_.target(target, saying::refused());
            return {"refuses " + s, s, "", [=, this] { story_.target_works(target); }};
        }
    }

    void judge(const Fault& f, const std::string& when) {
        if (!wrong_.empty()) return;
        const auto fail = [&](const std::string& text) {
            wrong_ += text + ", " + when + " (" + f.what + ")\n";
        };
        for (const std::string& n : story_.running()) {
            const bool witness =
                std::ranges::any_of(layout_.nodes, [&](auto& s) { return s.node == n && s.witness; });
            const std::string stands = std::ranges::find(layout_.nodes, n, &Stands::node)->datacenter;
            const std::string text = story_.answers(n, "all");
            if (witness) continue;
            answers_ +=
                n + " " + text + " " + story_.answers(n, "first") + " " + story_.answers(n, "drained") + "\n";
            const bool alone = stands == f.isolated; // it holds what it had
            for (int i = 0; i < layout_.sites; ++i) {
                const std::string s = site_names[i];
                const bool named = text.find(s) != text.npos;
                if (s == f.dead && named) fail(n + " still answers " + s + " (" + text + ")");
                if (s == f.isolated && named && !alone) fail(n + " still answers " + s + " (" + text + ")");
                if (s != f.dead && (s != f.isolated || alone) && !named)
                    fail(n + " has left " + s + " (" + text + ")");
            }
            const std::string first = story_.answers(n, "first");
            if (!f.dead.empty() && first == f.dead) fail(n + " sends everybody to " + f.dead);
        }
    }

    Random random_, clocks_;
    Variant variant_;
    int edition_ = 0;
    Layout layout_;
    ClusterStory story_;
    std::string wrong_, told_, answers_;
};

} // namespace

TEST_CASE("random clusters with one fault at a time") {
    const std::uint64_t first = number("FAIRWAY_CLUSTER_FIRST", 1),
                        worlds = number("FAIRWAY_CLUSTER_SEEDS", 3);
    for (std::uint64_t seed = first; seed < first + worlds; ++seed) {
        RandomCluster c(seed);
        const std::string wrong = c.live(4);
        CHECK_MESSAGE(wrong.empty(), "seed ", seed, ": ", wrong);
        if (!wrong.empty() && worlds == 1) MESSAGE(c.journal());
    }
}

TEST_CASE("random clusters answer the same with wrong clocks, without their etcd, and a second time") {
    const std::uint64_t first = number("FAIRWAY_CLUSTER_FIRST", 1),
                        worlds = number("FAIRWAY_CLUSTER_SEEDS", 1);
    for (std::uint64_t n = first; n < first + worlds; n += 10) {
        CAPTURE(n);
        const std::uint64_t seed = 2 * n; // Worlds with an even seed have an etcd.
        RandomCluster plain(seed), again(seed), shifted(seed, {.wrong_clocks = true}),
            alone(seed, {.etcd_is_away = true});
        for (RandomCluster* c : {&plain, &again, &shifted, &alone}) CHECK(c->live(1) == "");
        CHECK(shifted.answers() == plain.answers());
        CHECK(alone.answers() == plain.answers());
        CHECK(again.journal() == plain.journal());
    }
}
