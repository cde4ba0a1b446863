#include "policies/service/database/lock.hpp"

#include "policies/service/database/database.hpp"
#include "policies/service/service.hpp"
#include "policies/service/when.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::string_view machine_of(std::string_view process) {
    return process.substr(std::min(process.find('@'), process.size()));
}

const HeldLock* current_lock(const ServiceState& s, const ServiceContext& c) {
    const bool applies = c.votes && c.votes->cluster.etcd && !c.service.hooks.empty();
    const HeldLock* lock = applies ? lock_of(s, c) : nullptr;
    return lock && lock->expires > c.now.mono ? lock : nullptr;
}

std::string lock_text(const HeldLock& lock, const ServiceContext& c) {
    return "the " + lock.holder.step + " hook on " + lock.holder.node + " holds the database's lock until " +
           when(c.now.wall_at(lock.expires), c.now.wall) + " at the latest";
}
} // namespace

Duration lock_lasts(Duration timeout) { return timeout + timeout / 100 + lock_margin; }

Duration may_run_for(const std::optional<RunbookRecord>& record, std::string_view process, Duration stood) {
    // Hooks on one database follow each other in a process, so its own has ended.
    if (!record || !record->runs || record->process == process) return {};
    return std::max(lock_lasts(record->limit) - stood, Duration{});
}

bool ended_with_predecessor(const RunbookRecord& record, const LockOwner& self, const Model& model) {
    // A replacement may have the name of a node that still runs, but not its machine and its disk.
    if (record.node != model.node.name || record.process == self.process ||
        machine_of(record.process) != machine_of(self.process) || record.token > self.stored_token)
        return false;
    // The receiver of an HTTP hook continues without its caller.
    const auto is_program = [](const auto& hook) { return hook.second.http.empty(); };
    const auto service = service_of(record, model);
    return self.uptime >= lock_margin && service &&
           std::ranges::all_of(model.services[*service].hooks, is_program);
}

std::optional<ServiceIndex> service_of(const RunbookRecord& record, const Model& model) {
    // A record of an earlier format names the service only in the id of the switch.
    const bool earlier = record.service.empty();
    return model.find_titled(earlier ? record.switch_id.substr(0, record.switch_id.find(':'))
                                     : record.service);
}

std::string held_lock(const ServiceState& s, const ServiceContext& c) {
    const HeldLock* lock = current_lock(s, c);
    return lock ? lock_text(*lock, c) : "";
}

std::string abandoned_lock(const ServiceState& s, const ServiceContext& c) {
    const HeldLock* lock = current_lock(s, c);
    if (!lock || lock->holder.limit <= short_lock) return {};
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if (c.votes->cluster.nodes[n].name == lock->holder.node &&
            (c.votes->is_present(n) || c.now.mono < c.votes->peers[n].since + holder_returns_within))
            return {};
    return lock_text(*lock, c) + ". That name server is unreachable, and may still be running the hook";
}

} // namespace fairway::policies
