// Follower: polling, the watch, failures and restores of the shared store.
#include "daemon/cluster/follower.hpp"
#include "tests/sim/timeline.hpp"

#include <doctest/doctest.h>

#include <optional>

using namespace fairway;
using daemon::Follower;

namespace {

/// A follower of "a/", and a store that responds after 10 ms with its content at the time of the request.
struct Rig : daemon::SharedStore {
    sim::Timeline time;
    sim::SimLoop loop{time, WallTime{}, Instant{}};
    std::map<std::string, Entry> content;
    std::uint64_t revision = 0;
    std::string history = "1", problem, updates;
    std::function<void()> notify;
    std::optional<Follower> follower;

    Rig() {
        put("a/x"), put("b/x");
        follower.emplace(loop, *this, "a/", 10, [this](const Follower::Update& u) {
            updates += "[" + u.problem + (u.first ? "first " : "") + (u.restored ? "restored " : "");
            if (u.full) updates += "full ";
            for (const Entry& e : u.changed) updates += e.key;
            updates += "]";
        });
        follower->start();
        REQUIRE(after(1s) == "[first full a/x]");
    }
    void put(const std::string& key) { content[key] = {key, "value", ++revision}; }
    /// Returns the updates of that time.
    std::string after(Duration d) {
        time.run_until(time.now() + d);
        return std::exchange(updates, {});
    }

    void read(std::string prefix, std::uint64_t since, Done done) override {
        Answer answer{.problem = problem, .revision = revision, .history = history, .entries = {}};
        for (const auto& [key, entry] : content)
            if (key.starts_with(prefix) && entry.changed > since) answer.entries.push_back(entry);
        time.at(time.now() + 10ms, [done = std::move(done), answer] { done(answer); });
    }
    void write(std::vector<Write>, Done) override { FAIL("a follower does not write"); }
    void watch(std::string, std::function<void()> changed) override { notify = std::move(changed); }
};

} // namespace

TEST_CASE("a follower reports each change once, also one that it missed during an outage") {
    Rig rig;
    rig.put("a/y");
    CHECK(rig.after(4s) == "[a/y][]");
    rig.problem = "down";
    rig.put("a/z");
    CHECK(rig.after(2s) == "[down]");
    rig.problem.clear();
    CHECK(rig.after(2s) == "[a/z]");
    CHECK(rig.follower->entries().size() == 3);
}

TEST_CASE("a follower notices a deleted entry at its next full read") {
    Rig rig;
    rig.content.erase("a/x");
    CHECK(rig.after(20s).ends_with("[][full ]"));
    CHECK(rig.follower->find("a/x") == nullptr);
}

TEST_CASE("a follower reads again after a change that the watch reports during a poll") {
    Rig rig;
    CHECK(rig.after(1005ms).empty());
    rig.put("a/y");
    rig.notify(), rig.notify();
    CHECK(rig.after(500ms) == "[][a/y]");
}

TEST_CASE("a follower reads everything again after a restore") {
    Rig rig;
    rig.content.clear();
    SUBCASE("with a lower revision") { rig.revision = 0; }
    SUBCASE("with another history") { rig.history = "2"; }
    rig.put("a/old");
    std::string result;
    rig.follower->refresh([&](const std::string& problem) { result = problem; });
    CHECK(rig.after(500ms) == "[restored full a/old]");
    CHECK_FALSE(result.empty());
    CHECK(rig.follower->find("a/x") == nullptr);
    rig.follower->refresh([&](const std::string& problem) { result = problem; });
    CHECK(rig.after(500ms) == "[]");
    CHECK(result.empty());
}

TEST_CASE("a destroyed follower ignores late responses and its watch") {
    Rig rig;
    rig.follower->refresh([](const std::string&) { FAIL("called after the destruction"); });
    rig.follower.reset();
    rig.notify();
    CHECK(rig.after(5s).empty());
}
