// The recorder: writes what happened to every place where people look for it: the log, the journal, the event
// streams, the metrics, the graphs and the receivers of alerts.
#pragma once

#include "daemon/alerts/alerts.hpp"
#include "daemon/base/asker.hpp"
#include "daemon/base/shared_commands.hpp"
#include "daemon/base/web_server.hpp"
#include "daemon/log/log.hpp"
#include "daemon/metrics/metrics.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/store/storage.hpp"
#include "daemon/store/traffic_log.hpp"
#include "probes/async/loop.hpp"

namespace fairway::daemon {

class Recorder {
  public:
    struct Places {
        Loop& loop;
        Log& log;
        Metrics& metrics;
        NewestReport& reports;
        Alerts& alerts;
        WebServer& events;
        Storage& storage;
        std::function<NewAnswers()> new_answers = [] { return NewAnswers(); };
        std::filesystem::path journal{}; ///< The commands of earlier processes are read there.
    };
    explicit Recorder(Places places);

    /// A transition, when it is decided. Control thread.
    void decided(const LoggedTransition& transition);
    /// New answers are served from now on. Control thread.
    void serving();
    /// The same transition again, when its answer is published. Control thread.
    void published(const AnswerCause& cause);
    /// The events of a step, and the report that it was taken on.
    void incidents(std::span<const policies::IncidentTracker::Event> events, const policies::Report& report);
    /// A hook that has run. Control thread.
    void hook(JournalEntry entry);
    /// What an operator commanded, and its result. Any thread.
    void command(const Asker& asker, JournalEntry entry, const policies::CommandResult& result);
    /// A command that was given to another node, whose clock is `ahead`. Control thread.
    void peer_command(const std::string& node, const JournalEntry& command, WallTime::duration ahead);
    const SharedCommands& shared_commands() const { return shared_; }
    /// Stores the answers that have been counted so far, before another process takes over. Control thread.
    void flush() { traffic_.flush(); }

  private:
    void share(const JournalEntry& command);
    void store(JournalEntry entry);
    const Places to_;
    Instant served_{};
    SharedCommands shared_;
    TrafficLog traffic_;
};

} // namespace fairway::daemon
