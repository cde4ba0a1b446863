#include "daemon/store/journal_db.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

namespace {

/// `seq` orders everything; the clock may step. The newest transition is never trimmed: the next is numbered
/// on from it. `evidence` is a table apart, so that it is read quickly and earlier versions do not list it.
constexpr std::string_view journal_schema = R"(
CREATE TABLE IF NOT EXISTS entries(seq INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL,
  transition INTEGER, at INTEGER NOT NULL, what TEXT NOT NULL, service TEXT NOT NULL, datacenter TEXT NOT NULL,
  who TEXT NOT NULL, origin TEXT NOT NULL, record TEXT NOT NULL, result TEXT NOT NULL, answered INTEGER);
CREATE UNIQUE INDEX IF NOT EXISTS by_transition ON entries(transition) WHERE transition IS NOT NULL;
CREATE INDEX IF NOT EXISTS by_time ON entries(at);
CREATE INDEX IF NOT EXISTS by_service ON entries(service);
CREATE TABLE IF NOT EXISTS evidence(seq INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER NOT NULL,
  transition INTEGER, at INTEGER NOT NULL, what TEXT NOT NULL, service TEXT NOT NULL, datacenter TEXT NOT NULL,
  who TEXT NOT NULL, origin TEXT NOT NULL, record TEXT NOT NULL, result TEXT NOT NULL, answered INTEGER);
CREATE INDEX IF NOT EXISTS evidence_by_time ON evidence(at);
CREATE INDEX IF NOT EXISTS evidence_by_subject ON evidence(what, service);
CREATE UNIQUE INDEX IF NOT EXISTS peer_commands ON evidence(origin, record) WHERE what = 'peer-command';
)";

/// How many more go than came: what is far above its bounds shrinks, and a write of state waits for a moment.
constexpr std::size_t trimmed_besides = 100;

/// For so many bytes of the limit, one of the newest entries is kept whatever its rank. That is about a fifth
/// of the space, so the history has the details of the last events even if commands have filled the journal.
constexpr std::int64_t bytes_per_recent_entry = 4096;

constexpr std::string_view not_newest_transition =
    "seq <> coalesce((SELECT seq FROM entries WHERE transition IS NOT NULL"
    " ORDER BY transition DESC LIMIT 1), 0)";

constexpr std::array<std::string_view, 6> kinds{"transition", "command",  "hook",
                                                "reload",     "incident", "evidence"};

std::int64_t ms(WallTime t) { return t.time_since_epoch().count(); }

}

std::string_view word(JournalEntry::Kind kind) {
    const auto index = static_cast<std::size_t>(kind);
    return index < kinds.size() ? kinds[index] : "unknown"; // a newer version wrote it
}

std::optional<JournalEntry::Kind> journal_kind(std::string_view word) {
    const auto found = std::ranges::find(kinds, word);
    if (found == kinds.end()) return std::nullopt;
    return static_cast<JournalEntry::Kind>(found - kinds.begin());
}

JournalDb::JournalDb(const std::filesystem::path& file, JournalBounds bounds)
    : db_(file, "NORMAL"), bounds_(bounds) {
    db_.run(std::string(journal_schema));
    db_.run("CREATE INDEX IF NOT EXISTS by_rank ON entries(" + std::string(journal_rank_sql) + ", at)");
    db_.has_format(format);
}

std::uint64_t JournalDb::last_id(Database& db) {
    return static_cast<std::uint64_t>(
        db.number("SELECT coalesce(max(transition), 0) FROM entries WHERE transition IS NOT NULL"));
}

void JournalDb::append(std::span<const JournalEntry> entries, std::span<const JournalAnswer> answers,
                       std::optional<WallTime> now) {
    Transaction t(db_);
    const auto insert = [](const std::string& how) {
        return "INSERT OR " + how +
               "(kind,transition,at,what,service,datacenter,who,origin,record,result)"
               " VALUES(?,nullif(?,0),?,?,?,?,?,?,?,?)";
    };
    Statement history(db_, insert("REPLACE INTO entries")), evidence(db_, insert("IGNORE INTO evidence"));
    for (const auto& e : entries)
        (is_evidence(e.kind) ? evidence : history)
            .bind(1, static_cast<std::int64_t>(e.kind))
            .bind(2, static_cast<std::int64_t>(e.transition))
            .bind(3, ms(e.at))
            .bind(4, e.what)
            .bind(5, e.service)
            .bind(6, e.datacenter)
            .bind(7, e.who)
            .bind(8, e.from)
            .bind(9, e.record)
            .bind(10, e.result)
            .run();
    Statement answered(db_, "UPDATE entries SET answered=? WHERE transition=?");
    for (const auto& a : answers)
        answered.bind(1, ms(a.at)).bind(2, static_cast<std::int64_t>(a.transition)).run();
    trim(entries.size(), now);
    t.commit();
}

/// Freed pages are used again: the file stops growing. Each statement reads only the rows that it deletes.
void JournalDb::trim(std::size_t added, std::optional<WallTime> now) {
    const auto most = static_cast<std::int64_t>(added + trimmed_besides);
    const auto is_full = [&] {
        const auto pages = db_.number("PRAGMA page_count") - db_.number("PRAGMA freelist_count");
        return pages * db_.number("PRAGMA page_size") > bounds_.bytes;
    };
    if (now) remove_before(ms(*now - std::chrono::duration_cast<WallTime::duration>(bounds_.age)), most);
    for (const JournalRank rank : {JournalRank::routine, JournalRank::move})
        if (!is_full() || remove_rank(rank, most)) return;
    if (!is_full()) return;
    Statement oldest(db_, "SELECT max(at) FROM"
                          " (SELECT at FROM entries UNION ALL SELECT at FROM evidence ORDER BY at LIMIT ?1)");
    oldest.bind(1, most).step();
    const std::int64_t last = oldest.number(0);
    oldest.run();
    remove_before(last + 1, most);
}

void JournalDb::remove_before(std::int64_t time, std::int64_t most) {
    Statement(db_, "DELETE FROM entries WHERE seq IN (SELECT seq FROM entries WHERE at < ?1 AND " +
                       std::string(not_newest_transition) + " ORDER BY at LIMIT ?2)")
        .bind(1, time)
        .bind(2, most)
        .run();
    // The newest entry about the daemon tells the next process whether this one has crashed.
    Statement(db_, "DELETE FROM evidence WHERE seq IN (SELECT seq FROM evidence WHERE at < ?1 AND seq <>"
                   " (SELECT coalesce(max(seq), 0) FROM evidence WHERE what = 'daemon' AND service = '')"
                   " ORDER BY at LIMIT ?2)")
        .bind(1, time)
        .bind(2, most)
        .run();
}

/// Returns whether the rank had as many entries to spare.
bool JournalDb::remove_rank(JournalRank rank, std::int64_t most) {
    Statement(db_, "DELETE FROM entries WHERE seq IN (SELECT seq FROM (SELECT seq FROM entries WHERE " +
                       std::string(journal_rank_sql) + " = ?1 AND " + std::string(not_newest_transition) +
                       " ORDER BY at LIMIT ?2) WHERE seq <= (SELECT max(seq) FROM entries) - ?3)")
        .bind(1, static_cast<std::int64_t>(rank))
        .bind(2, most)
        .bind(3, bounds_.bytes / bytes_per_recent_entry)
        .run();
    return db_.number("SELECT changes()") == most;
}

} // namespace fairway::daemon
