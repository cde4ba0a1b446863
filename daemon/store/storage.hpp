// Storage: the thread that owns state.db, journal.db and traffic.db, and replaces other files of the state directory.
//
// Control hands it writes and lines and goes on; every write is answered in the control loop. State comes
// before the journal, and whatever waits goes into one transaction. A full queue or a failing disk is an
// answer, never a wait.
#pragma once

#include "config/system/descriptor.hpp"
#include "daemon/base/work_queue.hpp"
#include "daemon/store/journal_db.hpp"
#include "daemon/store/state_db.hpp"
#include "daemon/store/traffic_db.hpp"

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>
#include <span>

namespace fairway::daemon {

/// Both databases, opened, with what they remember; what is made is not readable for the world. Throws
/// std::runtime_error with a sentence if there is no such directory, or another daemon has it. One that is full,
/// read-only or not ours any more is no reason not to answer: what can be read counts, and each write tries anew.
/// Before there are threads: it sets the umask for a moment.
struct OpenedState {
    Descriptor lock;                            ///< of the directory: one daemon each
    std::unique_ptr<StateDb> state;     ///< null: it cannot be written yet
    std::unique_ptr<JournalDb> journal; ///< likewise
    policies::Restored restored;
    std::uint64_t last_id = 0; ///< of the journal's newest transition
    std::filesystem::path state_file;
    std::filesystem::path journal_file; ///< for those who read it, too
    JournalBounds bounds;
    std::vector<std::string> set_aside; ///< sentences: what was damaged, and where it lies now
    std::vector<std::string> unknown;   ///< as in Remembered
    WallTime unknown_until{};
    std::vector<std::string> incidents; ///< as in StateWrite
};
OpenedState open_state(const std::filesystem::path& directory, WallTime now, JournalBounds bounds = {});

/// The same beside the process whose directory it still is, and whose `lock` we were given. Nothing is set
/// aside: what is damaged is an error. Once that process writes no more, read_again() has what it wrote last.
OpenedState open_shared_state(const std::filesystem::path& directory, WallTime now, JournalBounds bounds,
                              int lock);
void read_again(OpenedState& opened);

class Storage : public StateStore {
  public:
    /// Writes that may wait: each is a decision; a disk that is so far behind is a failed disk.
    static constexpr std::size_t most_writes = 16384;
    static constexpr std::size_t most_lines = 131072; // a first start has 11 for a service in 4 datacenters
    static constexpr std::size_t lines_a_turn = 2048;
    /// The room for entries other than single transitions, while the journal fails or its queue is full.
    static constexpr std::size_t most_retained = 8192;

    using Post = std::function<void(std::function<void()>)>; ///< into the control loop
    using Clock = std::function<WallTime()>;                 ///< called in the storage thread

    /// `journal_state` is told in the control loop when the journal begins to fail (its error) or writes
    /// again ("").
    Storage(OpenedState opened, Post post, Clock clock, std::function<void(std::string)> journal_state);

    void write(StateWrite write, Done done) override;
    /// Replaces the file at `path` atomically, in order with the other writes. `text` is called in the
    /// storage thread. `done` receives the error, or "", in the control loop.
    void replace(std::string path, std::function<std::string()> text, Done done);
    void append(JournalEntry entry);
    void answered(JournalAnswer answer);
    /// A sample that cannot be stored is dropped, and its time counts as not observed. Control thread.
    void record(TrafficSample sample, Done done);

    /// Writes what waits, then nothing more: another process is about to. False: that takes longer than
    /// `patience`, and it writes on. Any thread but control, as resume().
    bool pause(std::chrono::milliseconds patience) { return queue_.pause(patience); }
    void resume() { queue_.resume(); }
    int lock() const { return opened_.lock.fd(); }

  private:
    struct Pending {
        StateWrite write;
        Done done;
        std::string path{};
        std::function<std::string()> text{}; ///< set: the file at `path` is replaced, and `write` is unused
    };
    void enqueue(Pending pending);
    void schedule(); ///< posts a turn unless one is waiting; the caller holds the mutex
    void turn();
    void write_all(std::span<Pending> batch);
    void write_file(const Pending& file);
    void journal_all(std::vector<JournalEntry> fresh, const std::vector<JournalAnswer>& answers,
                     std::size_t lost);
    void tell_journal(const std::string& error);
    std::optional<WallTime> proved_time() const;

    const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
    OpenedState opened_;
    Post post_;
    Clock clock_;
    std::function<void(std::string)> journal_state_;
    std::string journal_error_;           ///< storage thread's
    std::vector<JournalEntry> unwritten_; ///< storage thread's: the next turn retries them
    std::unique_ptr<TrafficDb> traffic_;  ///< storage thread's: opened by the next sample
    std::atomic<unsigned> waiting_samples_ = 0;
    bool dropped_sample_ = false; ///< control thread's

    std::mutex mutex_;
    std::vector<Pending> writes_;
    std::deque<JournalEntry> entries_;
    std::vector<JournalAnswer> answers_;
    std::size_t lost_ = 0; ///< lines that found no room
    bool scheduled_ = false;
    WorkQueue queue_{"storage"}; ///< writes what waits before it ends
};

} // namespace fairway::daemon
