#include "config/load/unsafe_settings.hpp"

#include "config/load/draft.hpp"
#include "config/load/standbys.hpp"
#include "config/probe_spec.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

struct Hazard {
    Place place;
    std::string message;
};
using Hazards = std::vector<Hazard>;

bool is_active_passive(const Service& s) { return std::holds_alternative<ActivePassive>(s.policy); }
bool has_promotion(const Service& s) { return is_active_passive(s) && s.hooks.contains(Hook::Step::promote); }

std::vector<const Check*> required_checks(const std::optional<Expression>& tier, const Model& model) {
    std::vector<const Check*> checks;
    if (tier)
        each_check(*tier, [&](CheckIndex c, bool required) {
            if (required) checks.push_back(model.checks[c].get());
        });
    return checks;
}

/// The check that should have `max_lag`. Null: one has it, or none reports a lag.
const Check* check_without_lag_limit(const Service& s, const Model& model) {
    if (!s.stateful || s.has_cold_standbys() || limits_lag(s, model)) return nullptr;
    const Check* found = nullptr;
    each_check(*s.stateful, [&](CheckIndex c, bool required) {
        if (reports_of(model.checks[c]->kind).lag && (required || !found)) found = model.checks[c].get();
    });
    return found;
}

void add_failover_hazards(const Service& s, const ServiceNotes& notes, const Model& model, Hazards& out) {
    if (!has_promotion(s) || s.failover != Service::Failover::automatic) return;
    const auto add = [&](const std::string& text) {
        out.push_back({notes.failover, "automatic failover needs " + text + ", or set `failover: approval`"});
    };
    if (const auto fence = s.hooks.find(Hook::Step::fence); fence == s.hooks.end() || !fence->second.required)
        add(std::string("a required `fence` hook. A primary that is only unreachable would accept writes "
                        "beside the promoted standby. ") +
            (fence == s.hooks.end() ? "Add `fence: {exec: [PROGRAM]}` to `hooks`"
                                    : "Remove `required: false` from `fence`"));
    if (!s.follows_primary()) return;
    if (!s.application)
        add("an `application` check. A firewall that blocks only the probes of the database would get a "
            "healthy primary fenced. Add `application: CHECK` to the service");
    if (const Check* check = check_without_lag_limit(s, model))
        add("a limit for the data loss. Add `max_lag: 10s`, or the loss that you accept, to the check " +
            check->name);
}

void add_failback_hazard(const Service& s, const ServiceNotes& notes, Hazards& out) {
    if (has_promotion(s) && !s.follows_primary() && s.failback != Service::Failback::manual)
        out.push_back({notes.failback,
                       "an automatic failback runs no hook, so it would return clients to a datacenter that "
                       "was fenced and not promoted again. Set `failback: manual`"});
}

/// Programs and reports may have no role at all. Under the other policies every site serves, which is right
/// for stores whose members all accept or forward writes.
bool has_read_only_standbys(const Check& check, const Service& s) {
    if (!needs_primary(check)) return false;
    if (is_active_passive(s))
        return !std::holds_alternative<ExecCheck>(check.kind) &&
               !std::holds_alternative<PushCheck>(check.kind);
    return std::holds_alternative<PostgresCheck>(check.kind) ||
           std::holds_alternative<PatroniCheck>(check.kind);
}

void add_role_hazard(const Service& s, const ServiceNotes& notes, const Model& model, Hazards& out) {
    if (s.follows_primary() || (is_active_passive(s) && s.group)) return;
    auto checks = required_checks(s.stateful, model);
    if (!is_active_passive(s))
        std::ranges::copy(required_checks(s.application, model), std::back_inserter(checks));
    if (std::ranges::any_of(checks, [](const Check* c) { return c->requirements.role.has_value(); })) return;
    const auto check = std::ranges::find_if(checks, [&](auto* c) { return has_read_only_standbys(*c, s); });
    if (check == checks.end()) return;
    const std::string& name = (*check)->name;
    out.push_back(
        {notes.policy, "the answer does not follow the role of the database, so clients can be sent to a "
                       "read-only standby. " +
                           (is_active_passive(s) ? "Add `follow: primary` to the policy"
                                                 : "Add `role: primary` to the check " + name) +
                           ". If the service works beside a standby, set `role: any` in the check " + name});
}

/// Sentinel and MongoDB demote a replaced primary themselves, so every name server finds the same one.
bool store_elects_primary(const Service& s, const Model& model) {
    bool elects = false;
    for (const Check* check : required_checks(s.stateful, model)) {
        const auto* redis = std::get_if<RedisCheck>(&check->kind);
        const bool is_mongodb = std::holds_alternative<MongodbCheck>(check->kind);
        if (needs_primary(*check) && !redis && !is_mongodb) return false;
        elects |= is_mongodb || (redis && redis->mode == RedisCheck::Mode::sentinel);
    }
    return elects;
}

void add_unlinked_hazard(const Service& s, const Binding& b, Hazards& out) {
    if (!s.has_unlinked_servers || !(s.follows_primary() || has_promotion(s))) return;
    if (s.hooks.empty() && store_elects_primary(s, b.model)) return;
    const std::size_t zone = b.zone_of(s.name).value_or(0);
    out.push_back({b.zones[zone].place,
                   "the zone " + b.model.zones[zone].name.to_string() +
                       " has a service with `follow: primary` or a `promote` hook, and its name servers are "
                       "not linked. One that returns from an outage would send clients to the replaced "
                       "primary. Link them with a `cluster` section. If this is the only Fairway that serves "
                       "the zone, add `node: {runbook: true}`"});
}

std::set<std::string> probed_databases(const Service& s, const Model& model) {
    std::set<std::string> targets;
    each_check(*s.stateful, [&](CheckIndex c, bool) {
        for (const Endpoint& e : s.endpoints)
            for (const ProbeSpec& p : probe_specs(model, s, e, c))
                if (p.port != 0) targets.insert(p.target_text());
    });
    return targets;
}

bool probe_different_databases(const Service& a, const Service& b, const Model& model) {
    if (!a.database.empty() && a.database == b.database) return false;
    const auto own = probed_databases(a, model), theirs = probed_databases(b, model);
    return !own.empty() && std::ranges::none_of(own, [&](const auto& t) { return theirs.contains(t); });
}

/// The reader of the check has reported this hazard.
bool has_withheld_password(const Service& s, const Model& model) {
    bool withheld = false;
    for (const auto* tier : {&s.application, &s.stateful})
        if (*tier)
            each_check(**tier, [&](CheckIndex c, bool) { withheld |= model.checks[c]->withholds_password; });
    return withheld;
}

void restrict_service(Service& s) {
    if (!s.hooks.empty()) s.failover = Service::Failover::approval;
    s.failback = Service::Failback::manual;
}

/// An object of Kubernetes must not get a configuration refused. Its template is reviewed without it.
void report_hazard(const Hazard& hazard, bool has_joined, Binding& b) {
    if (has_joined) b.problems.warning(hazard.place, hazard.message);
    else b.problems.unsafe(hazard.place, hazard.message);
}

void review_settings_files(Binding& b) {
    std::map<std::string, std::vector<std::size_t>> users;
    for (std::size_t i = 0; i < b.services.size(); ++i) {
        const Service& s = b.model.services[i];
        if (b.services[i].usable && s.stateful && has_promotion(s) && !b.services[i].settings_file.empty())
            users[b.services[i].settings_file].push_back(i);
    }
    for (const auto& [file, services] : users) {
        const Service& first = b.model.services[services.front()];
        bool is_shared = false;
        for (const std::size_t i : services) {
            const Service& s = b.model.services[i];
            if (!probe_different_databases(s, first, b.model)) continue;
            is_shared = true;
            report_hazard({b.services[i].name,
                           s.title() + " and " + first.title() +
                               " probe different databases, but their hooks both read " + file +
                               " and would fence the same servers. Add `sites: FILE` to the `hooks` of one. "
                               "If it is one database, give both the same `database: NAME`"},
                          s.revision != 0 || first.revision != 0, b);
        }
        if (is_shared)
            for (const std::size_t i : services) restrict_service(b.model.services[i]);
    }
}

} // namespace

void review_unsafe_services(Binding& b) {
    for (std::size_t i = 0; i < b.services.size(); ++i) {
        Service& s = b.model.services[i];
        const ServiceNotes& notes = b.services[i];
        if (!notes.usable || !notes.checks_usable) continue;
        Hazards hazards;
        add_failover_hazards(s, notes, b.model, hazards);
        add_failback_hazard(s, notes, hazards);
        add_role_hazard(s, notes, b.model, hazards);
        add_unlinked_hazard(s, b, hazards);
        for (const Hazard& hazard : hazards) report_hazard(hazard, s.revision != 0, b);
        if (!hazards.empty() || has_withheld_password(s, b.model)) restrict_service(s);
    }
    review_settings_files(b);
}

void review_missing_references(Binding& b) {
    const Model& m = b.model;
    if (!m.node.datacenter || !m.self_doubt.references.empty() || m.cluster.locations() >= 3) return;
    b.problems.unsafe(
        b.node_datacenter.line != 0 ? b.node_datacenter : b.cluster_section,
        "this name server is in " + m.datacenters[*m.node.datacenter].name +
            " and has no references, so it cannot distinguish its own isolation from the loss of "
            "other datacenters. Name a server outside your datacenters: "
            "`self_doubt: {references: [\"tcp://ADDRESS:PORT\"]}`");
}

} // namespace fairway::load
