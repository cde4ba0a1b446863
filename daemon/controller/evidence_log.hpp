// Stores what reports are made of: the outages of each service, the result of each drill, and whether the
// previous process crashed.
//
// Belongs to the control thread. It works after the answers are published, so it delays none.
#pragma once

#include "daemon/json/evidence.hpp"
#include "daemon/log/log.hpp"
#include "daemon/store/storage.hpp"
#include "policies/engine/engine.hpp"
#include "policies/incidents/outages.hpp"
#include "probes/async/loop.hpp"

namespace fairway::daemon {

class JournalReader;

class EvidenceLog {
  public:
    struct Parts {
        Loop& loop;
        Log& log;
        Storage& storage;
        const policies::Engine& engine;
        /// Tells the other nodes of a cluster of an outage that has ended.
        std::function<void(const policies::ServiceOutage&)> share{};
    };
    /// What is known of the previous process besides its journal.
    struct Predecessor {
        bool handed_over = false;
        std::optional<WallTime> alive; ///< its last heartbeat; unset: there was none
    };

    /// Continues what the previous process left open in `journal`. Call it before the engine starts.
    EvidenceLog(const Parts& parts, const std::filesystem::path& journal, const Predecessor& predecessor);

    void started(); ///< this is the main process now
    void stopped(); ///< in order, and without a successor

    void happened(const policies::Transition& transition);
    void published(std::span<const ServiceIndex> services);
    void heard(const policies::ServiceOutage& outage); ///< from another node
    JournalEntry marked(JournalEntry hook) const;      ///< as part of a drill, if its switch is

  private:
    void judge_predecessor(JournalReader& journal, const Predecessor& predecessor);
    void resume(JournalReader& journal);
    void begin_drill();
    void close_drill();
    void end_drill(bool interrupted);
    void review();
    void watch();
    void note_drill_outage(const policies::ServiceOutage& outage);
    void store(const policies::OutageTracker::Changes& changes);

    const Parts parts_;
    DaemonEvent start_{.started = true, .previous = "unknown"};
    policies::OutageTracker tracker_;
    bool has_published_ = false;
    std::set<std::string> changed_; ///< services with a transition since the last review
    Loop::HandlePtr soon_, periodic_;

    std::string drill_id_;                                         ///< of the running drill or the last
    std::map<std::string, policies::ServiceOutage> drill_outages_; ///< those that have ended, by service
    std::set<std::string> drill_switches_;
    std::vector<std::string> drill_unmoved_;
    bool drill_open_ = false, drill_observed_ = false;
};

} // namespace fairway::daemon
