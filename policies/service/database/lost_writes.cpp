#include "policies/service/database/lost_writes.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/report/alarms.hpp"

namespace fairway::policies {

namespace {

bool is_alarming(const LostWrites& lost, WallTime now) {
    return lost.possible() && now - lost.at < std::chrono::hours(24);
}

} // namespace

std::optional<LostWrites> lost_writes_in(const HookResult& result, const ServiceState& s, WallTime now) {
    if (!result.lost_writes) return std::nullopt;
    // A hook that cannot count does not know that a switchover has compared the final positions.
    const bool after_switchover = s.history.last && s.history.last->id == result.switch_id &&
                                  s.history.last->no_loss && !s.history.last->unfenced;
    if (after_switchover && !result.lost_writes->commits) return std::nullopt;
    return LostWrites{result.lost_writes->commits, result.lost_writes->path, s.rejoin->datacenter, now};
}

void note_lost_writes(ServiceState& s, const LostWrites& lost) {
    const auto& known = s.lost_writes;
    if (known && (known->at > lost.at || (!lost.possible() && is_alarming(*known, lost.at)))) return;
    s.lost_writes = lost;
}

std::optional<Alarm> lost_writes_alarm(const ServiceState& s, const ServiceContext& c) {
    if (!s.lost_writes || !is_alarming(*s.lost_writes, c.now.wall)) return std::nullopt;
    const LostWrites& lost = *s.lost_writes;
    std::string text = lost.commits ? "The failover has lost " + counted(*lost.commits, "commit") +
                                          " of the old primary in " + lost.datacenter + "."
                                    : "The failover may have lost writes of the old primary in " +
                                          lost.datacenter + ". The rejoin hook cannot count them.";
    // The path is the output of a hook, which not every reader gets.
    if (!lost.path.empty())
        text += " The only copy is on that machine" + foreign_text(", in " + unmarked(lost.path)) + ".";
    Alarm alarm =
        make_alarm(AlarmId::lost_writes, text, c.now.at(lost.at), c.service.title(), lost.datacenter);
    alarm.subject = fairway::to_string(lost.at);
    return alarm;
}

} // namespace fairway::policies
