// The right to run a hook of the runbook, where several name servers could (L28). Pure.
#pragma once

#include "config/model.hpp"
#include "policies/records.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// For how long a lock that is not released excludes other hooks, if its hook has this timeout.
Duration lock_lasts(Duration timeout);

/// How long the hook of the record may still be at work for all that `process` knows, which has seen the
/// record stand unchanged for `stood`, by its own clock. Zero: nobody is at work.
Duration may_run_for(const std::optional<RunbookRecord>& record, std::string_view process, Duration stood);

/// The service whose hook has taken the lock, if it is still configured.
std::optional<ServiceIndex> service_of(const RunbookRecord& record, const Model& model);

/// A process of fairwayd, as the locks know it.
struct LockOwner {
    std::string_view process;       ///< "PROCESS@MACHINE"
    std::uint64_t stored_token = 0; ///< the highest one on its disk when it started
    Duration uptime{};
};
/// Whether an earlier process of this node has left the record, and its hook has been killed by now.
bool ended_with_predecessor(const RunbookRecord& record, const LockOwner& self, const Model& model);

struct ServiceState;
struct ServiceContext;
/// Describes a lock of another process on the service's database. Empty: there is none.
std::string held_lock(const ServiceState& s, const ServiceContext& c);
/// The same, only for a lock that an operator may override: its node is gone, and its timeout is long.
std::string abandoned_lock(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
