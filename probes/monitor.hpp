// Monitor: the rhythm of looking at one member. It knows when to look, not what the results mean.
//
// Intervals run start to start, shortened at random by up to a tenth so that members drift apart. Probes
// overlap only when one is late (L2b). A look that comes an interval late is passed over as unknown. After a
// result that policies want confirmed the next look comes a re-test after its end (L2).
#pragma once

#include "policies/observation.hpp"
#include "probes/async/group.hpp"
#include "probes/async/slots.hpp"
#include "probes/async/task.hpp"
#include "probes/async/wait.hpp"
#include "probes/checks/check.hpp"
#include "probes/pace.hpp"
#include "probes/start_queue.hpp"

#include <functional>
#include <random>

namespace fairway::probes {

/// However long the interval: a first look comes within this, even where its turn does not come before (L20).
inline constexpr Duration longest_start = 5s;

/// What a probe waits for before it starts. The wait is not part of its timeout.
struct Admission {
    Pace* pace = nullptr;
    Slots* slots = nullptr; ///< one is held until the probe ends
    StartQueue* queue = nullptr;
    StartQueue::Priority priority = StartQueue::Priority::routine; ///< at least
    const Duration* stalled = nullptr;                             ///< as in ProbeTimeout
    /// Whether the thread can afford a probe beside a late one. Null: it always can.
    const std::function<bool()>* has_room = nullptr;
};

/// Belongs to its loop's thread; destroying it ends the look under way. Must not be destroyed by its own
/// report.
class Monitor {
  public:
    /// Looks once. `silence` is to be kept at what a timeout would mean.
    using LookOnce = std::function<Task<Finding>(Reason& silence)>;
    using Report = std::function<void(Observation)>;

    /// The first look comes after `first`. Where look_now() has it come before, another one comes then: many
    /// members that begin together do not go on together.
    Monitor(Loop& loop, MemberId member, CheckPtr check, LookOnce look, Report report, Duration first,
            Admission admission = {});

    /// Looks at once, or right after the look under way, unless that began at this very moment.
    void look_now(StartQueue::Priority priority = StartQueue::Priority::confirming);
    void set_detection(Detection detection) { detection_ = detection; }

  private:
    Task<void> run(Duration first);
    Task<Instant> probe_once(); ///< returns when the next probe is due
    Task<Observation> probe(std::optional<Lateness> lateness);
    void on_late(Lateness lateness);
    Task<void> probe_beside(Lateness lateness);
    Instant pass_over(Duration late);
    Instant next_start(const Observation& seen);
    double random_share(); ///< 0 to 1

    Loop& loop_;
    MemberId member_;
    const CheckPtr check_;
    LookOnce look_;
    Report report_;
    const Admission admission_;
    Cadence cadence_;
    std::minstd_rand random_;
    bool looking_ = false;
    bool requested_ = false; ///< the next probe
    bool delayed_ = false;   ///< the latest probe
    bool abandoned_ = false; ///< likewise, as in Finding
    Detection detection_ = Detection::fixed;
    std::uint8_t running_ = 0;
    Instant begun_{};
    StartQueue::Priority priority_; ///< of the next probe
    std::optional<StartQueue::Ticket> ticket_;
    Alarm alarm_;
    std::unique_ptr<TaskGroup> beside_; ///< the probes that have started beside a late one
    Task<void> task_;                   ///< last: ends before what it uses
};

} // namespace fairway::probes
