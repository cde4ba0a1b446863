// journal.db: every transition, command, hook and reload with its evidence, in order, for people to query.
//
// Losing the last moments of it in a power cut is bearable (synchronous NORMAL). Blocking: belongs to the
// storage thread, and to the start before it. Others read it through journal_reader.
#pragma once

#include "daemon/base/journal_entry.hpp"
#include "daemon/store/sqlite.hpp"

#include <optional>
#include <span>

namespace fairway::daemon {

/// A full journal deletes its entries in this order, and within a rank the oldest first.
enum class JournalRank : std::uint8_t {
    routine, ///< single transitions, runs of the preflight hook, and the writes of teams
    move,    ///< the failover or failback of one service without a switch
    lasting, ///< switches, hooks, commands, overrides, and what explains a gap in a report
};
/// The rank of a row of `entries`. A query finds the index `by_rank` only with exactly this expression, so
/// another expression needs an index of another name.
inline constexpr std::string_view journal_rank_sql =
    "(CASE WHEN what = 'preflight' AND kind = 2 THEN 0"
    " WHEN what IN ('names', 'addresses', 'acme') THEN 0"
    " WHEN kind <> 0 OR what GLOB 'switch-*' OR what GLOB 'rejoin-*' OR what GLOB 'override-*'"
    " OR what IN ('cut-off', 'cut-off-over', 'store-recovered') THEN 2"
    " WHEN what IN ('failover', 'failback', 'primary-followed') THEN 1 ELSE 0 END)";

/// What is kept of it.
struct JournalBounds {
    Duration age = 90 * 24h;
    std::int64_t bytes = 256 << 20;
};

class JournalDb {
  public:
    /// Of this version; docs/internals/formats.md lists what each number means.
    static constexpr std::int64_t format = 1;

    JournalDb(const std::filesystem::path& file, JournalBounds bounds);
    std::uint64_t last_id() { return last_id(db_); } ///< of the newest transition; 0 if none
    static std::uint64_t last_id(Database& db);
    /// Without a `now` nothing is too old: nobody knows how late it is.
    void append(std::span<const JournalEntry> entries, std::span<const JournalAnswer> answers,
                std::optional<WallTime> now);

  private:
    void trim(std::size_t added, std::optional<WallTime> now);
    void remove_before(std::int64_t time, std::int64_t most);
    bool remove_rank(JournalRank rank, std::int64_t most);
    Database db_;
    JournalBounds bounds_;
};

} // namespace fairway::daemon
