// What a trial has done to the world and told the cluster, and what the judges have found.
#pragma once

#include "tests/sim/schedules/configuration.hpp"

#include <set>

namespace fairway::sim::schedules {

struct Violation {
    std::string guarantee; ///< "G1" to "G8", "recovery", or "invariant"
    std::string text;
};

/// How often each rule of the judges had something to judge, by "G6: writes resume in time".
using Counts = std::map<std::string, std::size_t>;

struct Ledger {
    Ledger(ClusterStory& s, const Setup& first)
        : story(s), setup(first), primary(&s.world().database("east")) {}

    ClusterStory& story;
    const Setup& setup;

    /// The first primary, or the one that a hook has promoted last. It may be down.
    Database* primary;
    /// A site, a database or an application has failed at some time.
    bool world_failed = false;
    /// Most places may have taken a site for down, so services without a database may have moved.
    bool votes_failed = false;
    bool mail_failed = false, disk_lost = false, etcd_restored = false;
    /// The latest begin or end of anything that G6 counts as a second fault.
    Moment disturbed = -1h;
    std::map<std::string, int> cuts;      ///< by node: how many faults keep it from seeing the world as it is
    std::map<std::string, Moment> mended; ///< by node: when the last of them ended
    std::set<std::string> retired;        ///< nodes that clients and operators do not use any more

    Moment now() const { return story.now(); }
    bool is_cut(const std::string& node, Duration lately = {}) const;
    std::vector<std::string> members() const; ///< the running nodes that are not retired

    void note(const std::string& what);
    void violated(const std::string& guarantee, const std::string& text); ///< only the first of each is kept
    std::string timeline;
    std::vector<Violation> violations;
    Counts counts;
};

} // namespace fairway::sim::schedules
