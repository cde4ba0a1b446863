#include "policies/service/database/site_data.hpp"

#include "policies/service/database/systems.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

void add_required(const Expression& e, std::vector<CheckIndex>& checks) {
    if (!e.required || e.op == Expression::Op::negate) return;
    if (e.op == Expression::Op::check) checks.push_back(e.check);
    for (const Expression& operand : e.operands) add_required(operand, checks);
}

/// A member that has not reported its system yet belongs to that of the others, if they all have the same.
std::string system_of(const MemberState& m, const BoundCheck& b, const ServiceContext& c) {
    if (!m.health.claim.system.empty()) return m.health.claim.system;
    std::string only;
    for (const MemberSlot slot : b.members) {
        const std::string& system = c.members[slot].health.claim.system;
        if (!system.empty() && !only.empty() && system != only) return {};
        if (!system.empty()) only = system;
    }
    return only;
}

/// A member that reports a quorum is one of a group that elects its primary.
bool elects_primary(const MemberState& m) {
    const CheckKind& kind = m.spec.check->kind;
    return std::holds_alternative<PatroniCheck>(kind) || std::holds_alternative<MongodbCheck>(kind) ||
           m.health.last.facts->quorum.has_value();
}

std::string_view without_port(std::string_view target) {
    const auto colon = target.rfind(':');
    return colon == target.npos || target.ends_with(']') ? target : target.substr(0, colon);
}

/// Chooses the members that count, by the expression of the stateful tier.
class SiteFigures {
  public:
    SiteFigures(const ServiceState& s, const ServiceContext& c, EndpointIndex e)
        : s_(s), c_(c), e_(e), databases_(databases_in(c, e)) {}

    SiteData result() && {
        if (databases_.empty()) return {};
        for (const auto& [index, member] : of_expression(*c_.service.stateful))
            if (std::ranges::count(databases_[index].counted, member) == 0)
                databases_[index].counted.push_back(member);
        std::erase_if(databases_, [](const SiteDatabase& d) { return d.counted.empty(); });
        return {std::move(databases_)};
    }

  private:
    using Chosen = std::vector<std::pair<std::size_t, const MemberState*>>; ///< each with its database
    using Rank = std::tuple<bool, bool, bool, Duration>;                    ///< the lower, the better

    Rank rank(const SiteDatabase& database, const MemberState& m) const {
        const auto lag = m.lag ? std::optional(m.lag->time) : m.health.last.facts->lag;
        return {m.health.verdict() != Readiness::ready, !promotion_obstacle(m, s_, c_).empty(),
                !at_risk(m, database, s_, c_).empty(), lag.value_or(Duration::max())};
    }

    Rank worst(const Chosen& chosen) const {
        Rank worst{};
        for (const auto& [index, member] : chosen) worst = std::max(worst, rank(databases_[index], *member));
        return worst;
    }

    Chosen of_expression(const Expression& e) const {
        if (!e.required || e.op == Expression::Op::negate) return {};
        if (e.op == Expression::Op::check) return of_check(e.check);
        std::vector<Chosen> operands;
        for (const Expression& operand : e.operands)
            if (Chosen chosen = of_expression(operand); !chosen.empty())
                operands.push_back(std::move(chosen));
        const std::size_t needed = e.op == Expression::Op::all   ? operands.size()
                                   : e.op == Expression::Op::any ? 1
                                                                 : e.count;
        if (needed < operands.size()) {
            std::ranges::stable_sort(operands, {}, [&](const Chosen& chosen) { return worst(chosen); });
            operands.resize(needed);
        }
        Chosen all;
        for (const Chosen& operand : operands) all.insert(all.end(), operand.begin(), operand.end());
        return all;
    }

    Chosen of_check(CheckIndex check) const {
        const auto bound = std::ranges::find(c_.bound[e_].stateful, check, &BoundCheck::check);
        if (bound == c_.bound[e_].stateful.end()) return {};
        const bool needs_all = c_.model.checks[check]->requirements.of == Requirements::Of::all;
        Chosen chosen;
        for (std::size_t index = 0; index < databases_.size(); ++index) {
            std::vector<const MemberState*> members;
            for (const MemberSlot slot : bound->members)
                if (std::ranges::count(databases_[index].members, &c_.members[slot]) > 0)
                    members.push_back(&c_.members[slot]);
            if (!members.empty() && !needs_all)
                members = to_be_promoted(databases_[index], std::move(members));
            // The database of a cold standby is stopped, and only the check of its copy has `max_lag` (L16a).
            const bool has_copy = c_.service.has_cold_standbys() && databases_[index].max_lag;
            for (const MemberState* m : members)
                if (!has_copy || m->spec.check->requirements.max_lag) chosen.emplace_back(index, m);
        }
        return chosen;
    }

    /// `own` are the members of one check. They all count if nothing shows which one will be promoted.
    std::vector<const MemberState*> to_be_promoted(const SiteDatabase& database,
                                                   std::vector<const MemberState*> own) const {
        if (database.members.size() == 1) return own;
        if (database.elects)
            return {std::ranges::min(database.members, {},
                                     [&](const MemberState* m) { return rank(database, *m); })};
        // A pooler in front of the server has the same host, and another port.
        for (const bool exactly : {true, false}) {
            std::vector<const MemberState*> named;
            for (const MemberState* m : database.members) {
                const std::string target = m->spec.target_text();
                const auto names_it = [&](const std::string& said) {
                    return exactly ? said == target : without_port(said) == without_port(target);
                };
                if (std::ranges::any_of(s_.endpoints[e_].preflight.promotes, names_it)) named.push_back(m);
            }
            if (!named.empty()) return named;
        }
        return own;
    }

    const ServiceState& s_;
    const ServiceContext& c_;
    const EndpointIndex e_;
    std::vector<SiteDatabase> databases_;
};

} // namespace

std::vector<SiteDatabase> databases_in(const ServiceContext& c, EndpointIndex e) {
    std::vector<SiteDatabase> databases;
    std::vector<CheckIndex> required;
    if (c.service.stateful) add_required(*c.service.stateful, required);
    for (const BoundCheck& b : c.bound[e].stateful) {
        const Check& check = *c.model.checks[b.check];
        const Reports reports = reports_of(check.kind);
        if ((!reports.lag && !reports.role) || std::ranges::count(required, b.check) == 0) continue;
        for (const MemberSlot slot : b.members) {
            const MemberState& m = c.members[slot];
            const SiteDatabase its{.system = system_of(m, b, c), .check = b.check};
            auto database =
                std::ranges::find_if(databases, [&](const SiteDatabase& d) { return d.is_same(its); });
            if (database == databases.end()) database = databases.insert(database, its);
            database->members.push_back(&m);
            database->elects |= elects_primary(m);
            database->needs_primary |= needs_primary(check);
            if (const auto& limit = check.requirements.max_lag)
                database->max_lag = std::min(database->max_lag.value_or(*limit), *limit);
        }
    }
    return databases;
}

SiteData site_data(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return SiteFigures(s, c, e).result();
}

std::string promotion_obstacle(const MemberState& standby, const ServiceState& s, const ServiceContext& c) {
    const auto from = seat(s, c);
    if (standby.health.claim.known != Role::standby) return {};
    if (standby.replication->ahead)
        return "it is ahead of the primary and receives nothing, as after a restore of the primary. Rebuild "
               "it";
    if (!standby.replication->cannot_apply.empty())
        return "its applier has stopped: " + standby.replication->cannot_apply;
    std::string why;
    if (!from || !standby.replication->limits) return why;
    c.each_stateful(*from, [&](const MemberState& primary) {
        const RoleTrack& claim = primary.health.claim;
        if (claim.known != Role::primary || claim.system != standby.health.claim.system ||
            !primary.replication->limits)
            return;
        const ReplayLimits &own = *standby.replication->limits, &needed = *primary.replication->limits;
        for (std::size_t i = 0; i < own.size() && why.empty(); ++i)
            if (own[i] < needed[i])
                why = "its " + std::string(replay_limit_names[i]) + " is " + std::to_string(own[i]) +
                      ", and " + std::to_string(needed[i]) +
                      " on the primary. Raise it, and restart the standby";
    });
    return why;
}

std::string cannot_be_promoted(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    std::string text;
    if (!c.service.hooks.contains(Hook::Step::promote) && !c.service.follows_primary()) return text;
    text = missing_copies(s, c, to);
    if (!text.empty()) return text;
    bool any = false; // the alarms ask this of every endpoint, and site_data() is expensive
    c.each_stateful(to, [&](const MemberState& m) { any |= !promotion_obstacle(m, s, c).empty(); });
    if (!any) return text;
    site_data(s, c, to).each_counted([&](const MemberState& m, const SiteDatabase&) {
        if (const std::string why = text.empty() ? promotion_obstacle(m, s, c) : ""; !why.empty())
            text = "the standby " + m.spec.target_text() + " in " + c.datacenter(to) +
                   " cannot be promoted: " + why;
    });
    return text;
}

std::optional<Instant> primary_lost(const ServiceContext& c, EndpointIndex e) {
    std::optional<Instant> last;
    bool claimed = false;
    c.each_stateful(e, [&](const MemberState& m) {
        const RoleTrack& t = m.health.claim;
        claimed |= t.role == Role::primary && !t.unclaimed;
        if (t.was_primary && t.unclaimed) last = std::max(last.value_or(Instant{}), *t.unclaimed);
    });
    return claimed ? std::nullopt : last;
}

} // namespace fairway::policies
