// Reads the journal while storage writes it: over a connection of its own that can write nothing.
//
// In WAL mode a reader stops no writer, so a query waits for nobody and keeps nobody waiting but the next
// query. Any thread may ask; one query at a time, each with a deadline, so that a filter that finds nothing
// in a large journal holds neither a thread nor the log of the database for long.
#pragma once

#include "daemon/base/journal_entry.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <semaphore>
#include <vector>

namespace fairway::daemon {

class Database;

struct JournalQuery {
    std::optional<WallTime> since, until;
    std::string service, datacenter;        ///< empty: every one
    std::optional<JournalEntry::Kind> kind; ///< unset: every one but incidents and evidence
    std::string what;                       ///< a change, a command, a step; empty: every one
    std::int64_t before = 0;                ///< only older than the entry of this number; 0: from the newest
    std::int64_t limit = 100;
    bool newest_per_service = false; ///< only the newest entry of `what` for each service
    bool notable = false;            ///< not routine entries (JournalRank), which are then not even read
};

struct JournalLine {
    std::int64_t number = 0; ///< orders all kinds
    JournalEntry entry;
    std::optional<WallTime> answered; ///< of transitions that changed an answer: when it was out
};

class JournalReader {
  public:
    /// Long enough to look through a quarter of a million entries on a cold disk.
    static constexpr std::chrono::milliseconds patience{3000};

    /// With `snapshot` all queries see the journal as the first one did, so that their results agree. The
    /// log of the database cannot be reset meanwhile, so such a reader serves only one request.
    enum class View : std::uint8_t { latest, snapshot };

    explicit JournalReader(std::filesystem::path file, View view = View::latest);
    ~JournalReader();

    /// Newest first. Throws std::runtime_error: the database cannot be read, or it takes too long.
    std::vector<JournalLine> read(const JournalQuery& query);
    /// Visits all matching entries, the oldest first and whatever `before` and `limit` are. Other queries get
    /// their turns in between. Throws as read() does.
    void scan(const JournalQuery& query, const std::function<void(JournalLine&&)>& visit);
    /// Visits the entries behind the number `after`, the oldest first, and advances it. For a reader that
    /// follows the journal. Only `kind`, `what` and `notable` of the query count. Throws as read() does.
    void follow(const JournalQuery& query, std::int64_t& after,
                const std::function<void(JournalLine&&)>& visit);
    /// The first `limit` entries of the history from `since` until `until` that are `wanted`, which sees only
    /// their kind, service and datacenter. With `service`, those of other services are left out.
    std::vector<JournalLine> oldest(const JournalQuery& query,
                                    const std::function<bool(const JournalEntry&)>& wanted);
    /// The time of the oldest entry that the journal still has.
    std::optional<WallTime> begins();
    /// The time from which the history is complete, if entries have been deleted. Throws as read() does.
    std::optional<WallTime> pruned_before();
    const std::filesystem::path& file() const { return file_; }

  private:
    void visit_pages(JournalQuery page, std::int64_t& after, const std::function<void(JournalLine&&)>& visit);
    void with_database(const std::function<void(Database&)>& use);

    std::filesystem::path file_;
    View view_;
    std::binary_semaphore free_{1}; ///< one query at a time
    std::unique_ptr<Database> db_;  ///< whose turn it is; opened by the first query, closed by a failing one
};

} // namespace fairway::daemon
