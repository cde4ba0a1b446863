#include "daemon/store/storage.hpp"

#include "config/counted.hpp"
#include "daemon/base/replace_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

namespace fairway::daemon {

namespace fs = std::filesystem;

namespace {

/// An SQLite file has a header of 100 bytes; one that is shorter was cut off (SQLite would take it for a new
/// one).
constexpr std::uintmax_t shortest = 100;

/// A machine that has just started may have a clock that is a year ahead: by that the whole journal is too old.
constexpr auto clock_is_set_within = std::chrono::minutes(10);

/// "20261120T071300Z", with a number behind it if that name is taken.
fs::path free_name(const fs::path& file, WallTime now) {
    std::string stamp;
    for (char c : to_string(now).substr(0, 19))
        if (c != '-' && c != ':') stamp += c;
    fs::path name = file.string() + ".corrupt-" + stamp + "Z";
    for (int n = 2; fs::exists(name); ++n)
        name = file.string() + ".corrupt-" + stamp + "Z-" + std::to_string(n);
    return name;
}

/// Moves the file and its companions out of the way; they may be what a person can still save something from.
std::string set_aside(const fs::path& file, WallTime now, const std::string& why) {
    const fs::path to = free_name(file, now);
    for (const char* companion : {"", "-wal", "-shm"})
        if (fs::exists(file.string() + companion))
            fs::rename(file.string() + companion, to.string() + companion);
    return why + ". Set aside as " + to.string() +
           ". What it knew (latches, overrides, switches) is forgotten: look before you act";
}

void refuse_cut_off(const fs::path& file) {
    if (fs::exists(file) && fs::file_size(file) < shortest)
        throw SqliteError(file.string() + ": cut off", true);
}

/// Opens with `open`; a damaged file is set aside and a new one opened in its place.
template<class Open>
void open_or_renew(const fs::path& file, WallTime now, std::vector<std::string>& said, Open open) {
    try {
        refuse_cut_off(file);
        open();
    } catch (const SqliteError& e) {
        if (!e.damaged) throw;
        said.push_back(set_aside(file, now, e.what()));
        open();
    }
}

/// For its life, new files are for the owner and its group: they name operators, reasons and targets. The
/// databases' companions take the mode of their database (SQLite), whenever they are made.
struct NotForTheWorld {
    mode_t before = umask(0027);
    NotForTheWorld() = default;
    NotForTheWorld(const NotForTheWorld&) = delete;
    ~NotForTheWorld() { umask(before); }
};

[[noreturn]] void cannot(const std::string& deed, const fs::path& what, const std::string& why) {
    throw std::runtime_error("state directory: cannot " + deed + " " + what.string() + ": " + why);
}

/// Where no file can be made or written, the directory itself is locked.
int lock_directory(const fs::path& directory) {
    const fs::path file = directory / "lock";
    int fd = open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0) fd = open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) fd = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return fd; // it cannot even be looked into: nobody else can use it either
    if (flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
    close(fd);
    throw std::runtime_error("state directory " + directory.string() + " is in use by another fairwayd");
}

void make_directory(const fs::path& directory) {
    std::error_code error;
    fs::create_directories(directory, error);
    if (error) cannot("make", directory, error.message());
}

OpenedState places(const fs::path& directory, JournalBounds bounds) {
    OpenedState o;
    o.state_file = directory / "state.db";
    o.journal_file = directory / "journal.db";
    o.bounds = bounds;
    return o;
}

void take(OpenedState& o, Remembered remembered) {
    o.restored = std::move(remembered.restored);
    o.unknown = std::move(remembered.unknown);
    o.unknown_until = remembered.unknown_until;
    o.incidents = std::move(remembered.incidents);
}

/// What can be read of a database that cannot be opened for writing, with the alarm that Storage will raise.
template<class Read> void read_at_least(OpenedState& o, const fs::path& file, const Read& read) {
    try {
        read();
    } catch (const SqliteError& e) {
        o.set_aside.push_back(file.string() + " can neither be written nor read (" + e.what() +
                              "). What it knows does not count: look before you act");
    }
}

void open_state_db(OpenedState& o, WallTime now) {
    try {
        open_or_renew(o.state_file, now, o.set_aside, [&] {
            o.state = nullptr;
            o.state = std::make_unique<StateDb>(o.state_file, now);
            take(o, o.state->read());
        });
    } catch (const std::runtime_error&) { // as is one of std::filesystem
        o.state = nullptr;
        read_at_least(o, o.state_file, [&] { take(o, StateDb::read_as_it_lies(o.state_file, now)); });
    }
}

void open_journal_db(OpenedState& o, WallTime now) {
    try {
        open_or_renew(o.journal_file, now, o.set_aside, [&] {
            o.journal = nullptr;
            o.journal = std::make_unique<JournalDb>(o.journal_file, o.bounds);
            o.last_id = o.journal->last_id();
        });
    } catch (const std::runtime_error&) {
        o.journal = nullptr;
        read_at_least(o, o.journal_file, [&] {
            Database db = Database::as_it_lies(o.journal_file);
            o.last_id = JournalDb::last_id(db);
        });
    }
}

/// The entries of JournalRank::routine and JournalRank::move, which are also the first to go from a queue.
bool is_single_transition(const JournalEntry& e) {
    if (e.kind != JournalEntry::Kind::transition) return false;
    return !e.what.starts_with("switch-") && !e.what.starts_with("rejoin-") && !e.what.starts_with("override-");
}

/// Reduces the entries of a failed write to those that are retried. The newest is always among them, so that a
/// quiet server notices the recovery with its next heartbeat.
void retain_for_retry(std::vector<JournalEntry>& entries) {
    if (entries.empty()) return;
    JournalEntry newest = std::move(entries.back());
    entries.pop_back();
    std::erase_if(entries, is_single_transition);
    for (const bool spares_commands : {true, false}) {
        std::size_t excess = entries.size() - std::min(entries.size(), Storage::most_retained - 1);
        std::erase_if(entries, [&](const JournalEntry& e) {
            const bool goes = excess > 0 && !(spares_commands && e.kind == JournalEntry::Kind::command);
            excess -= goes ? 1 : 0;
            return goes;
        });
    }
    entries.push_back(std::move(newest));
}

}

OpenedState open_state(const fs::path& directory, WallTime now, JournalBounds bounds) {
    const NotForTheWorld narrow;
    make_directory(directory);
    OpenedState o = places(directory, bounds);
    o.lock = Descriptor(lock_directory(directory));
    open_state_db(o, now);
    open_journal_db(o, now);
    return o;
}

OpenedState open_shared_state(const fs::path& directory, WallTime now, JournalBounds bounds, int lock) {
    const NotForTheWorld narrow;
    OpenedState o = places(directory, bounds);
    o.lock = Descriptor(lock);
    o.state = std::make_unique<StateDb>(o.state_file, now);
    o.journal = std::make_unique<JournalDb>(o.journal_file, o.bounds);
    return o;
}

void read_again(OpenedState& opened) {
    take(opened, opened.state->read());
    opened.last_id = opened.journal->last_id();
}

Storage::Storage(OpenedState opened, Post post, Clock clock, std::function<void(std::string)> journal_state)
    : opened_(std::move(opened)),
      post_(std::move(post)),
      clock_(std::move(clock)),
      journal_state_(std::move(journal_state)) {}

void Storage::write(StateWrite write, Done done) { enqueue({std::move(write), std::move(done)}); }

void Storage::replace(std::string path, std::function<std::string()> text, Done done) {
    enqueue({{}, std::move(done), std::move(path), std::move(text)});
}

void Storage::enqueue(Pending pending) {
    std::unique_lock hold(mutex_);
    if (writes_.size() < most_writes) {
        writes_.push_back(std::move(pending));
        return schedule();
    }
    hold.unlock();
    post_([done = pending.done] { done(std::to_string(most_writes) + " writes wait for the disk"); });
}

void Storage::append(JournalEntry entry) {
    const std::lock_guard hold(mutex_);
    const std::size_t room = most_lines + (is_single_transition(entry) ? 0 : most_retained);
    entries_.size() < room ? entries_.push_back(std::move(entry)) : static_cast<void>(++lost_);
    schedule();
}

void Storage::answered(JournalAnswer answer) {
    const std::lock_guard hold(mutex_);
    if (answers_.size() < most_lines) answers_.push_back(answer);
    schedule();
}

void Storage::record(TrafficSample sample, Done done) {
    constexpr unsigned most_samples = 16;
    const bool has_room = waiting_samples_ < most_samples;
    if (std::exchange(dropped_sample_, !has_room)) sample.after_gap = true;
    if (!has_room) return;
    ++waiting_samples_;
    queue_.post([this, sample = std::move(sample), done = std::move(done)] {
        std::string error;
        try {
            if (!traffic_) traffic_ = std::make_unique<TrafficDb>(traffic_file_beside(opened_.journal_file));
            traffic_->add(sample, proved_time());
        } catch (const std::exception& e) {
            traffic_.reset();
            error = e.what();
        }
        --waiting_samples_;
        post_([done, error] { done(error); });
    });
}

std::optional<WallTime> Storage::proved_time() const {
    const bool is_proved = std::chrono::steady_clock::now() - begun_ >= clock_is_set_within;
    return is_proved ? std::optional(clock_()) : std::nullopt;
}

void Storage::schedule() {
    if (!std::exchange(scheduled_, true)) queue_.post([this] { turn(); });
}

/// State and history take turns. Answers wait for the state, so the history's turn is bounded.
void Storage::turn() {
    std::unique_lock hold(mutex_);
    scheduled_ = false;
    auto batch = std::exchange(writes_, {});
    const auto end = entries_.begin() + static_cast<std::ptrdiff_t>(std::min(entries_.size(), lines_a_turn));
    std::vector entries(std::make_move_iterator(entries_.begin()), std::make_move_iterator(end));
    entries_.erase(entries_.begin(), end);
    std::vector<JournalAnswer> answers;
    if (entries_.empty()) answers.swap(answers_); // they refer to lines, which have to be written first
    else schedule();
    const auto lost = std::exchange(lost_, 0);
    hold.unlock();
    for (auto next = batch.begin(); next != batch.end();) {
        const auto file = std::find_if(next, batch.end(), [](const Pending& p) { return bool(p.text); });
        if (file == next) write_file(*next++);
        else write_all({std::exchange(next, file), file});
    }
    if (!entries.empty() || !answers.empty() || !unwritten_.empty())
        journal_all(std::move(entries), answers, lost);
}

void Storage::write_file(const Pending& file) {
    std::string error;
    try {
        error = replace_file(file.path, file.text());
    } catch (const std::exception& e) { error = file.path + ": " + e.what(); }
    post_([done = file.done, error] { done(error); });
}

void Storage::write_all(std::span<Pending> batch) {
    std::vector<StateWrite> writes;
    std::vector<Done> dones;
    for (auto& p : batch) {
        writes.push_back(std::move(p.write));
        dones.push_back(std::move(p.done));
    }
    std::string error;
    try {
        if (!opened_.state) opened_.state = std::make_unique<StateDb>(opened_.state_file, clock_());
        opened_.state->apply(writes, clock_());
    } catch (const std::exception& e) { error = e.what(); }
    post_([dones = std::move(dones), error] {
        for (const auto& done : dones) done(error);
    });
    try { // whoever copies state.db alone has all of it
        if (error.empty()) opened_.state->settle();
    } catch (const std::exception&) {} // what was committed is safe all the same
}

void Storage::journal_all(std::vector<JournalEntry> fresh, const std::vector<JournalAnswer>& answers,
                          std::size_t lost) {
    std::vector<JournalEntry> entries = std::exchange(unwritten_, {});
    std::ranges::move(fresh, std::back_inserter(entries));
    try {
        if (!opened_.journal)
            opened_.journal = std::make_unique<JournalDb>(opened_.journal_file, opened_.bounds);
        opened_.journal->append(entries, answers, proved_time());
        if (entries.empty()) return; // moments of answers to lost lines write nothing, and prove nothing
        tell_journal(lost ? counted(lost, "line") + " lost: the queue had no room" : "");
    } catch (const std::exception& e) {
        tell_journal(e.what());
        retain_for_retry(entries);
        unwritten_ = std::move(entries);
    }
}

void Storage::tell_journal(const std::string& error) {
    if (error.empty() == journal_error_.empty()) return;
    journal_error_ = error;
    post_([tell = journal_state_, error] { tell(error); });
}

} // namespace fairway::daemon
