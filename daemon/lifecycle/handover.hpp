// Handing over to another process without a lost query (an upgrade): a new process, of the program that lies
// at our path now, takes our sockets, our state and our counters, and then we end. daemon/upgrade/takeover is
// the new process' side.
//
// The new process prepares while we go on as before. Then nobody decides for a moment: we have stopped, and
// it reads the state that we wrote last. Once it answers on our sockets we leave them to it: it reads the
// queries that wait in them, and we answer those that we have read. A failure before that ends the new
// process, and we go on.
#pragma once

#include "daemon/alerts/alerts.hpp"
#include "daemon/base/asker.hpp"
#include "daemon/base/control_thread.hpp"
#include "daemon/base/web_server.hpp"
#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/controller/recorder.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/log/log.hpp"
#include "daemon/metrics/metrics.hpp"
#include "daemon/serving/dns_front.hpp"
#include "daemon/store/carried_counters.hpp"
#include "daemon/store/learner.hpp"
#include "daemon/store/storage.hpp"
#include "daemon/upgrade/successor.hpp"
#include "probes/uv_loop.hpp"

#include <atomic>
#include <memory>

namespace fairway::daemon {

/// The parts of the daemon that an upgrade stops, or gives to the new process.
struct HandedOver {
    probes::UvLoop& loop;
    ControlThread& control_thread;
    Controller& controller;
    DnsFront& front;
    WebServer& listeners;
    Neighbours& neighbours;
    Storage& storage;
    Learner& learner;
    Loader& loader;
    Metrics& metrics;
    Alerts& alerts;
    CarriedCounters& carried;
    Recorder& recorder;
    Log& log;
    const std::string state_directory, control_path;
    const bool control_stays; ///< the file of the control socket belongs to the service manager
};

class Handover {
  public:
    Handover(Program program, HandedOver parts) : program_(std::move(program)), parts_(std::move(parts)) {}

    policies::CommandResult run(const Asker& asker); ///< waits for its end; any thread
    void start(const Asker& asker);                  ///< does not wait; any thread
    bool done() const { return done_; }              ///< any thread
    void cancel() { stop_ = true; }                  ///< any thread

  private:
    /// To execute the program, to link it and to send a first message: a tenth of a second on a busy machine.
    static constexpr std::chrono::seconds to_start{10};
    /// To read the largest configuration and to check the databases.
    static constexpr std::chrono::seconds to_prepare{60};
    /// To compile the answers. Nobody decides meanwhile: as long as a silence takes to be believed.
    static constexpr std::chrono::seconds to_serve{9};

    // The loader's thread: no reload comes between.
    policies::CommandResult run_now(const Asker& asker);
    policies::CommandResult replace_us(const Asker& asker);
    std::string prepare(Successor& next);
    std::string hand_over(Successor& next, const Asker& asker);
    std::vector<Descriptor> sockets();
    std::string hold_still();
    void go_on();
    void leave_sockets();
    bool send_counters(Successor& next);
    void send_unsent(Successor& next);

    void end_when_quiet(Instant since); ///< control thread

    const Program program_;
    const HandedOver parts_;
    std::unique_ptr<Successor> next_;
    Loop::HandlePtr leaving_;
    std::atomic<bool> done_ = false, stop_ = false;
};

} // namespace fairway::daemon
