// What a switch would cost in data (L16): how far each standby is behind the primary, and whether that is
// known.
#include "policies/service/database/data_risk.hpp"

#include "config/sentence.hpp"
#include "config/stateless.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/systems.hpp"
#include "policies/service/database/unobserved.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

std::optional<Duration> current_lag(const MemberState& m, const ServiceState& s, const ServiceContext& c) {
    if (!m.lag) return std::nullopt;
    if (m.lag->basis == Lag::Basis::hearsay) return m.lag->time; // The gate does not judge its age.
    const CheckTiming& timing = m.spec.check->timing;
    const auto from = seat(s, c);
    const auto fault = from ? primary_lost(c, *from) : std::nullopt;
    // Fresh: the primary was sampled at most 2 intervals before its first failed probe (L16).
    const Duration unseen = fault.value_or(c.now.mono - timing.timeout) - m.lag->sampled;
    return unseen > 2 * timing.interval ? std::nullopt : std::optional(m.lag->time);
}

std::optional<Duration> lag_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::optional<Duration> worst;
    bool unknown = false;
    site_data(s, c, e).each_counted([&](const MemberState& m, const SiteDatabase& database) {
        auto lag = m.lag ? current_lag(m, s, c) : m.health.last.facts->lag;
        if (m.lag && m.lag->at_least && lag <= database.max_lag.value_or(0s)) lag.reset();
        unknown |= !lag && database.max_lag && m.health.claim.known != Role::primary && !m.synchronous;
        worst = std::max(worst, lag);
    });
    return unknown && worst < 1s ? std::nullopt : worst;
}

bool lag_exceeds(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    bool measured = false, limited = false, exceeds = false;
    site_data(s, c, to).each_counted([&](const MemberState& m, const SiteDatabase& database) {
        measured |= m.lag.has_value();
        limited |= database.max_lag.has_value();
        exceeds |= m.lag && database.max_lag && m.lag->time > *database.max_lag;
    });
    return limited ? exceeds : measured;
}

namespace {

bool reports_lag(const ServiceContext& c) {
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        for (const SiteDatabase& database : databases_in(c, e))
            if (std::ranges::any_of(database.members,
                                    [](auto* m) { return reports_of(m->spec.check->kind).lag; }))
                return true;
    return false;
}

/// What the switch would lose: in the present while the primary lives, else as of when that was seen last
/// (L18a).
std::string loss_text(const std::string& name, const MemberState& m, bool lives, Now now) {
    const char* unit = m.replication->in_transactions ? " transactions)" : " bytes)";
    const std::string bytes = // a product that reckons its lag itself tells none
        m.lag->bytes > 0 ? " (" + std::to_string(m.lag->bytes) + unit : "";
    return name + (lives ? " is " : " was ") + (m.lag->at_least ? "at least " : "") + brief(m.lag->time) +
           bytes + " behind" + (lives ? "" : " at " + when(now.wall_at(m.lag->sampled), now.wall)) +
           ". A failover would lose these writes";
}

/// With its address, if the datacenter has several.
std::string standby_name(const MemberState& m, const ServiceContext& c) {
    std::size_t members = 0;
    if (const auto e = m.datacenter ? c.service.endpoint_in(*m.datacenter) : std::nullopt)
        c.each_stateful(*e, [&](const MemberState&) { ++members; });
    return "the database " + (members > 1 ? m.spec.target_text() + " " : "") + "in " + m.spec.datacenter;
}

/// Since when a standby has received nothing: it has no connection, or its position stood still while that of
/// the primary advanced in two probes. A standby does not notice a link that drops packets.
std::optional<Instant> receives_nothing_since(const MemberState& m) {
    const Duration interval = m.spec.check->timing.interval;
    const auto& moved = m.replication->moved;
    const bool stalled = m.lag->basis == Lag::Basis::positions && m.lag->time > interval * 3 / 2 && moved &&
                         m.lag->sampled - *moved > interval / 2;
    return stalled ? std::min(*moved, m.replication->cut.value_or(*moved)) : m.replication->cut;
}

/// Whether the failed primary may have acknowledged more than `max_lag` of writes that no probe has seen, and
/// that a standby with broken replication has not received.
bool may_have_missed_writes(const MemberState& m, Duration max_lag, EndpointIndex from,
                            const ServiceContext& c) {
    const auto cut = receives_nothing_since(m);
    const auto fault = primary_lost(c, from);
    return cut && fault && c.any_member(from, [&](const MemberState& primary) {
        if (!primary.health.claim.was_primary) return false;
        const Replication& seen = *primary.replication;
        // A stopping primary responds, so the replication has not ended with it.
        if (seen.stopping >= *fault && seen.stopping - *cut > max_lag) return true;
        const Instant until = seen.unsampled == primary.health.last.ended ? c.now.mono : seen.unsampled;
        return seen.unsampled >= *fault && *cut < m.lag->sampled && until - m.lag->reached() > max_lag;
    });
}

/// The end of the standby's data, if the primary is unreachable and its application has passed for longer
/// than `limit` since. That primary may have been cut off from the name server and the standby alone.
std::optional<Instant> outlived_by_application(const MemberState& m, Duration limit, EndpointIndex from,
                                               const ServiceContext& c) {
    const auto& testimony = m.replication->testimony;
    const Instant data_ends =
        std::max(m.lag->sampled, testimony ? testimony->after : Instant{}) - m.lag->time;
    const bool silent = c.any_member(from, [](const MemberState& primary) {
        return primary.health.claim.was_primary && !primary.health.last.heard();
    });
    if (!silent || confirms_every_commit(m, from, c)) return std::nullopt;
    for (const BoundCheck& check : c.bound[from].application)
        for (const MemberSlot slot : check.members)
            if (const MemberState& page = c.members[slot];
                looked_at(page) &&
                page.health.passes.covered(data_ends, c.now.mono, *page.spec.check) > limit)
                return data_ends;
    return std::nullopt;
}

} // namespace

std::string at_risk(const MemberState& m, const SiteDatabase& database, const ServiceState& s,
                    const ServiceContext& c) {
    if (m.synchronous) return {}; // what was acknowledged is there (L12)
    if (!database.max_lag) return "the data loss is unknown, because no max_lag is configured";
    std::string unknown = "the replication lag of " + m.spec.target_text() + " is unknown";
    if (!m.lag || m.lag->basis == Lag::Basis::hearsay) return unknown;
    if (!follows_present_primary(s, m))
        return m.spec.target_text() + " has not been seen replicating from the current primary";
    const auto from = seat(s, c);
    const auto fault = from ? primary_lost(c, *from) : std::nullopt;
    if (!current_lag(m, s, c)) {
        const std::string lost = from ? partial_loss(c, *from) : "";
        return "the replication lag of " + standby_name(m, c) + " has been unknown since " +
               when(c.now.wall_at(m.lag->sampled), c.now.wall) + (lost.empty() ? "" : ", and " + lost);
    }
    const std::string limit = " (max_lag is " + brief(*database.max_lag) + ")";
    const Duration bound = *database.max_lag + believed_for(m.spec.check->timing); // G2
    if (m.lag->time > *database.max_lag) return loss_text(standby_name(m, c), m, !fault, c.now) + limit;
    const std::string or_earlier = m.lag->at_least ? " or earlier" : "";
    // Fairway's own wait does not make the lag unknown.
    const Duration waited = from && site_gone(c, *from) ? failover_delay(s, c) : 0s;
    if (from && may_have_missed_writes(m, *database.max_lag + waited, *from, c))
        return standby_name(m, c) + " has received nothing since " +
               when(c.now.wall_at(*receives_nothing_since(m)), c.now.wall) + or_earlier +
               ", and the primary may have written since" + limit;
    if (const auto seen = fault ? outlived_by_application(m, bound, *from, c) : std::nullopt)
        return "the application in " + c.datacenter(*from) +
               " passed while its database was unreachable. Any writes since " +
               when(c.now.wall_at(*seen), c.now.wall) + or_earlier + " would be lost" + limit;
    return m.lag->at_least ? unknown : "";
}

bool follows_present_primary(const ServiceState& s, const MemberState& m) {
    // Each database of a datacenter counts its own epochs. That of another one is compared with its lag.
    const std::string& system = m.health.claim.system;
    const bool counted =
        s.followed && (system.empty() || s.followed->system.empty() || system == s.followed->system);
    const bool older =
        counted && s.followed->epoch && m.follows_epoch && *m.follows_epoch < *s.followed->epoch;
    return m.lag && m.lag->basis != Lag::Basis::hearsay && m.lag->sampled >= s.reign.since && !older;
}

std::optional<std::string> rpo_guard(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (c.service.standby == Service::Standby::backup) return restore_loss(c, to);
    if (is_replaced(s, c, to))
        return "the database in " + c.datacenter(to) +
               " is a primary that was replaced and has not rejoined. All writes since then would be lost";
    if (s.endpoints[to].group.risk) return s.endpoints[to].group.risk;
    if (is_cold(s, c, to) && !copy_is_seen(c, to))
        return "the data loss is unknown, because no check reports on the copy in " + c.datacenter(to);
    if (!reports_lag(c) || only_reads(c.service, c.model)) return std::nullopt;
    const SiteData data = site_data(s, c, to);
    if (data.databases.empty()) return "no standby database responds in " + c.datacenter(to);
    // Beside a database that has a limit, one without it is not meant to hold a failover back.
    const bool limited = std::ranges::any_of(data.databases, [](const SiteDatabase& d) {
        return d.max_lag || std::ranges::all_of(d.counted, &MemberState::synchronous);
    });
    std::optional<std::string> risk;
    std::optional<Duration> worst;
    data.each_counted([&](const MemberState& m, const SiteDatabase& database) {
        const auto lag = m.lag ? std::optional(m.lag->time) : std::nullopt;
        if ((limited && !database.max_lag) || (risk && lag <= worst)) return;
        if (std::string why = at_risk(m, database, s, c); !why.empty()) risk = std::move(why), worst = lag;
    });
    return risk;
}

std::string loss_of(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (const auto risk = rpo_guard(s, c, to)) return *risk;
    const MemberState* worst = nullptr;
    site_data(s, c, to).each_counted([&](const MemberState& m, const SiteDatabase&) {
        if (m.lag && !m.synchronous && (!worst || m.lag->time > worst->lag->time)) worst = &m;
    });
    const auto from = seat(s, c);
    const bool worth_a_word = worst && worst->lag->time >= 1s;
    return worth_a_word ? loss_text(standby_name(*worst, c), *worst, from && !primary_lost(c, *from), c.now)
                        : "";
}

DataLoss data_loss(const ServiceState& s, const ServiceContext& c, EndpointIndex to, bool two_primaries) {
    using enum DataLoss::Kind;
    const auto loss = [&](DataLoss::Kind kind, std::string text) {
        return DataLoss{two_primaries ? split_brain : kind, std::move(text)};
    };
    if (std::string missing = missing_copies(s, c, to); !missing.empty())
        return loss(unknown, std::move(missing));
    const std::string database = "the database in " + c.datacenter(to);
    const auto lag = lag_of(s, c, to);
    if (const std::string unobserved = unobserved_writes(s, c, to); !unobserved.empty()) {
        std::string text;
        add_sentence(text, loss_of(s, c, to));
        add_sentence(text, unobserved);
        return loss(unknown, std::move(text));
    }
    if (const auto risk = c.service.stateful ? rpo_guard(s, c, to) : std::nullopt)
        return loss(lag ? bounded : unknown, *risk);
    if (two_primaries) return {split_brain}; // The lag of the standby is no measure of that loss.
    if (lag && *lag < 1ms) return {none, "no data loss is expected: " + database + " had caught up"};
    if (lag)
        return {bounded, database + " was " + brief(*lag) + " behind. A failover would lose these writes"};
    return {unknown, c.service.stateful ? "the replication lag of " + database + " is unknown" : ""};
}

} // namespace fairway::policies
