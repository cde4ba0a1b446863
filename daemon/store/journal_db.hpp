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

/// What is kept of it; the oldest goes first.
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
    Database db_;
    JournalBounds bounds_;
};

} // namespace fairway::daemon
