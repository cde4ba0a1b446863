// state.db: the decisions that outlive the process, one row a record, each record a line of JSON.
//
// Every commit is synced (synchronous FULL). Blocking: belongs to the storage thread, and to the start before
// it.
#pragma once

#include "daemon/store/sqlite.hpp"
#include "daemon/store/state_store.hpp"

#include <span>

namespace fairway::daemon {

/// What was remembered, and what of it this version does not know: one that went back after an upgrade.
struct Remembered {
    policies::Restored restored;
    std::vector<std::string> unknown;     ///< sentences
    WallTime unknown_until{};             ///< the expiry of the last unknown override
    std::vector<std::string> incidents{}; ///< as in StateWrite
};

class StateDb {
  public:
    /// Of this version; docs/internals/formats.md lists what each number means.
    static constexpr std::int64_t format = 1;

    StateDb(const std::filesystem::path& file, WallTime now); ///< throws SqliteError
    /// What is not known is kept aside in the database, and counts again for a version that knows it. Throws
    /// SqliteError.
    Remembered read();
    /// The same of one that cannot be written.
    static Remembered read_as_it_lies(const std::filesystem::path& file, WallTime now);
    void apply(std::span<const StateWrite> writes, WallTime now); ///< all of them or, on SqliteError, none
    void settle() { db_.settle(); } ///< after that a copy of the file alone has it all

  private:
    Database db_;
    WallTime opened_;
};

} // namespace fairway::daemon
