// The state store: what outlives the process. A seam: SQLite on a thread of its own in the daemon
// (daemon/store/storage), memory in tests/sim (SimStore).
#pragma once

#include "policies/command.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace fairway::daemon {

/// The writer keeps it until it is on disk, to repeat a write that fails.
using ServiceRecordPtr = std::shared_ptr<const policies::StoredService>;

/// One durable change, written as one transaction.
struct StateWrite {
    std::vector<ServiceRecordPtr> services;                    ///< replaced by name
    std::vector<policies::MemberRecord> members;               ///< replaced by key
    std::optional<std::vector<policies::Override>> overrides;  ///< replaced whole
    std::optional<std::vector<policies::AliasRecord>> aliases; ///< replaced whole
    std::vector<policies::LearnedRecord> learned; ///< replaced by network; without sites: deleted
    std::optional<std::uint64_t> generation;
    std::optional<WallTime> alive;
    std::optional<std::uint64_t> token;                ///< policies::Restored::token
    std::optional<std::vector<std::string>> incidents; ///< the open ones as JSON; replaced whole
    std::vector<std::string> forgotten_services,
        forgotten_members; ///< deleted, before the others are written
};

class StateStore {
  public:
    /// How long others wait for a write before they go on without it.
    static constexpr Duration write_patience = 500ms;

    /// Called once per write, in the control loop: an empty text, or what went wrong.
    using Done = std::function<void(const std::string& error)>;

    virtual ~StateStore() = default;
    virtual void write(StateWrite write, Done done) = 0; ///< in order; never blocks the caller
};

} // namespace fairway::daemon
