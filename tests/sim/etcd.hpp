// The store that the simulated name servers share: one value that a majority of its members holds.
//
// It has a member in each of some sites, and answers whoever reaches one that reaches a majority. It can lose
// its past, as after a restore from a backup, and refuse writes, as when it is full.
#pragma once

#include "daemon/cluster/shared_store.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/world.hpp"

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace fairway::sim {

class SimEtcd {
  public:
    SimEtcd(World& world, std::vector<std::string> sites, std::uint64_t seed)
        : world_(world), sites_(std::move(sites)), random_(seed) {}

    struct Value {
        std::string text;
        std::uint64_t changed = 0;
    };
    struct Past {
        std::map<std::string, Value> all;
        std::uint64_t revision = 0;
    };
    bool stopped = false, full = false;
    /// Between its members. If it is set, each call needs two of them, from a follower to the leader and from
    /// there to a majority, and a node's calls queue as they do in the daemon.
    Duration round_trip{};
    std::set<std::string> crashed; ///< the sites whose member does not run
    /// It has no leader until then: no call is answered, and a write may be carried out all the same.
    Moment elects_until{};
    void move_to(std::vector<std::string> sites) { sites_ = std::move(sites); } ///< a member in each
    Past backup() const { return now_; }
    void restore(Past past) { now_ = std::move(past), ++history_; }
    std::string value(const std::string& key) const; ///< empty: there is none

    /// From a node in this site.
    bool answers(const std::string& site) const;
    bool member_answers(const std::string& member, const std::string& site) const;

  private:
    friend class SimSharedStore;
    World& world_;
    std::vector<std::string> sites_;
    Random random_;
    Past now_;
    std::uint64_t history_ = 1;
};

/// One node's way to it.
class SimSharedStore : public daemon::SharedStore {
  public:
    SimSharedStore(SimEtcd& etcd, SimLoop& loop, std::string site, std::vector<std::string> endpoints = {})
        : etcd_(etcd), loop_(loop), site_(std::move(site)), endpoints_(std::move(endpoints)) {}
    void read(std::string prefix, std::uint64_t after, Done done) override;
    void write(std::vector<Write> all, Done done) override;
    /// It misses every change, which is the worst that a watch may do.
    void watch(std::string, std::function<void()>) override {}
    void check_members(std::function<void(Failing)> done) override;
    bool cut = false; ///< this node alone does not reach it
    /// This is when the latest write of this node was carried out.
    Moment written = -1h;

  private:
    /// `act` is carried out on the way, if anybody is there.
    void call(std::function<void(Answer&)> act, Done done);
    /// Takes a connection for a call that lasts so long, and returns the wait for it.
    Duration queue_for(Duration lasts);
    SimEtcd& etcd_;
    SimLoop& loop_;
    const std::string site_;
    const std::vector<std::string> endpoints_; ///< in the order of the members' sites
    Loop::HandlePtr check_;
    std::map<std::uint64_t, Loop::HandlePtr> calls_;
    std::uint64_t last_ = 0;
    std::array<Moment, concurrent_calls> busy_until_{};
};

} // namespace fairway::sim
