#include "policies/service/database/unobserved.hpp"

#include "policies/service/database/database.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// The member in `from` that was the standby's primary last. Null: none has been a primary.
const MemberState* former_primary(const MemberState& standby, EndpointIndex from, const ServiceContext& c) {
    const auto rank = [&](const MemberState& m) {
        return std::pair(m.health.claim.system == standby.health.claim.system, m.health.claim.claimed);
    };
    const MemberState* found = nullptr;
    c.each_stateful(from, [&](const MemberState& m) {
        if (m.health.claim.was_primary && (!found || rank(m) > rank(*found))) found = &m;
    });
    return found;
}

/// The latest time for which the lag of the standby is known.
Instant last_observed(const MemberState& standby, const MemberState& primary, const ServiceState& s,
                      const ServiceContext& c) {
    Instant observed = primary.health.claim.claimed;
    // A restart forgets the time of a claim that has ended.
    if (observed == Instant{})
        observed = s.fault && s.fault->datacenter == primary.spec.datacenter ? c.now.at(s.fault->at) : s.born;
    if (standby.lag) observed = std::min(observed, standby.lag->sampled);
    const auto& received = standby.replication->testimony;
    return received ? std::max(observed, received->after) : observed;
}

/// Whether the primary can never commit without this standby.
bool confirms_every_commit(const MemberState& standby, const MemberState& primary) {
    const auto& awaited = standby.replication->awaited;
    const Instant lately = primary.health.claim.claimed - believed_for(standby.spec.check->timing);
    return standby.synchronous || (primary.replication->awaits_all && awaited && *awaited >= lately);
}

/// For how long none of the service's targets in the datacenter has responded.
Duration silence(const ServiceContext& c, EndpointIndex e, Instant since) {
    Gaps common{{since, c.now.mono}};
    c.each_member(e, [&](const MemberState& m) {
        common = intersection(common, m.health.responses.gaps(since, c.now.mono, *m.spec.check));
    });
    Duration total{};
    for (const Gap& gap : common) total += gap.end - gap.begin;
    return total;
}

/// The longest time from the loss of the datacenter until its failover begins (L15). A program that fails
/// does not show that a datacenter is lost, so the failover then waits for `no_primary_hold`.
Duration detection_time(const ServiceContext& c, EndpointIndex e) {
    Duration longest{}, hold{};
    c.each_member(e, [&](const MemberState& m) {
        const Check& check = *m.spec.check;
        const CheckTiming& t = check.timing;
        const auto* push = std::get_if<PushCheck>(&check.kind);
        const Duration probes = t.interval + static_cast<int>(t.fall) * (t.timeout + t.retest);
        longest = std::max(longest, push ? push->ttl : probes);
        if (std::holds_alternative<ExecCheck>(check.kind)) hold = c.service.no_primary_hold;
    });
    return longest + hold;
}

/// A hook without a result counts as running for as long as its lock would last.
Instant end_of_hooks(const Switch& w, const ServiceContext& c) {
    const bool open = w.last_hook && w.last_hook->result == HookRun::Result::none;
    const auto hook = open ? c.service.hooks.find(*hook_step(w.last_hook->step)) : c.service.hooks.end();
    if (hook != c.service.hooks.end())
        return c.now.at(w.last_hook->requested) + lock_lasts(hook->second.timeout);
    return w.stepped ? c.now.at(*w.stepped) : Instant::min();
}

/// Calls `f` for each standby in `to` that may lack writes, with its database and the time until which its
/// lag is known.
template<class F>
void each_exposed(const ServiceState& s, const ServiceContext& c, EndpointIndex from, EndpointIndex to, F f) {
    if (from == to || (c.drill && c.drill->datacenter == c.datacenter(from))) return;
    site_data(s, c, to).each_counted([&](const MemberState& standby, const SiteDatabase& database) {
        const MemberState* primary = former_primary(standby, from, c);
        if (primary && !confirms_every_commit(standby, *primary))
            f(standby, database, last_observed(standby, *primary, s, c));
    });
}

} // namespace

bool confirms_every_commit(const MemberState& standby, EndpointIndex from, const ServiceContext& c) {
    const MemberState* primary = former_primary(standby, from, c);
    return primary && confirms_every_commit(standby, *primary);
}

std::string unobserved_writes(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const auto from = seat(s, c);
    if (!from) return {};
    std::optional<Instant> since;
    bool lag_unknown = false;
    each_exposed(s, c, *from, to, [&](const MemberState& standby, const SiteDatabase&, Instant observed) {
        if (silence(c, *from, observed) <= believed_for(standby.spec.check->timing)) return;
        // A page shows this text without the lag, so the time has to include it.
        const auto& lag = standby.lag;
        const Instant data_ends = lag ? observed - lag->time : observed;
        since = std::min(since.value_or(data_ends), data_ends);
        lag_unknown |= !lag || lag->at_least || lag->basis == Lag::Basis::hearsay;
    });
    if (!since) return {};
    return "the primary in " + c.datacenter(*from) +
           " may have accepted writes while it was unreachable, so any writes since " +
           when(c.now.wall_at(*since), c.now.wall) + " would be lost" +
           (lag_unknown ? ". Earlier writes may be missing too" : "");
}

bool is_unobserved_too_long(const Switch& w, const ServiceState& s, const ServiceContext& c,
                            EndpointIndex to) {
    const auto from = seat(s, c);
    if (!from) return false;
    bool too_long = false;
    each_exposed(
        s, c, *from, to, [&](const MemberState& standby, const SiteDatabase& database, Instant observed) {
            if (!database.max_lag) return;
            const Duration allowed_loss = *database.max_lag + believed_for(standby.spec.check->timing);
            const Instant since = std::max(observed, end_of_hooks(w, c));
            too_long |=
                silence(c, *from, since) > allowed_loss + detection_time(c, *from) + failover_delay(s, c);
        });
    return too_long;
}

} // namespace fairway::policies
