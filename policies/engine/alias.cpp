// Aliases in the engine, and objects of clusters: whose addresses they are, and when the model takes them
// over.
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"
#include "policies/health/joins.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/answer/frozen_addresses.hpp"
#include "policies/service/database/objects.hpp"
#include "policies/service/database/shared_database.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

namespace fairway::policies {

namespace {

/// Members are bound anew at most so often, however many names change: it is work for all members.
constexpr Duration rebind_every = 1s;
/// The old load balancer may still answer for so long after an object has been replaced.
constexpr Duration recreation_settles = 60s;

/// A service whose clients get no address waits less long for one.
Duration rebind_pause(std::span<const ServiceIndex> waiting, std::span<const ServiceState> services) {
    const auto fails = [&](ServiceIndex s) {
        return services[s].plan.kind == AnswerPlan::Kind::servfail && !services[s].plan.undecided;
    };
    return std::ranges::any_of(waiting, fails) ? rebind_every / 4 : rebind_every;
}

std::string text_of(const std::vector<IpAddress>& addresses) {
    std::string text;
    for (const IpAddress& a : addresses) text += (text.empty() ? "" : ", ") + a.to_string();
    return text.empty() ? "nothing" : text;
}

/// Of a half those of its family; a name that has none of them is nothing that it could answer.
void put_addresses(Endpoint& e, std::vector<IpAddress> addresses, std::optional<Family> family) {
    const bool resolved = !addresses.empty();
    if (family) std::erase_if(addresses, [&](const IpAddress& a) { return a.family != *family; });
    e.addresses = std::move(addresses);
    if (!resolved || !e.addresses.empty()) return;
    e.alias.reset();
    e.object.reset();
}

bool requests_another_weight(const Model& model, const AliasState& a) {
    const auto& has = model.services[a.service].endpoints[a.endpoint].requested_weight;
    return has && a.weight && has != a.weight;
}

void put_weight(Model& model, const AliasState& a) {
    auto& requested = model.services[a.service].endpoints[a.endpoint].requested_weight;
    if (!requested) return;
    requested = a.weight.value_or(*requested);
    model.services[a.service].weigh_joined(true);
}

/// Copy on write: only a model that nobody else holds may change. with_addresses() has made it, not as a
/// constant.
Model& unshared(ModelPtr& model) {
    if (model.use_count() > 1) model = std::make_shared<Model>(*model);
    return *std::const_pointer_cast<Model>(model);
}

/// Removes what the team of the service may not answer or probe.
std::vector<IpAddress> permitted(std::vector<IpAddress> addresses, const Model& model, const Service& service,
                                 EndpointIndex e) {
    if (!service.from_api) return addresses;
    const Team* team = model.find_team(service.team);
    std::erase_if(addresses, [&](const IpAddress& a) {
        return !team || !team->permits(service.endpoints[e].datacenter, a);
    });
    return addresses;
}

/// The configuration with what its aliases have; itself where there are none.
ModelPtr with_addresses(const ModelPtr& configured, const std::map<AliasKey, AliasState>& aliases) {
    if (aliases.empty()) return configured;
    auto model = std::make_shared<Model>(*configured);
    for (const auto& [key, a] : aliases) {
        Endpoint& e = model->services[a.service].endpoints[a.endpoint];
        e.deleted = a.alias.deleted;
        e.recreated = a.recreated.has_value();
        e.routed_host = e.requested_weight ? a.routed_host : "";
        put_addresses(e, a.alias.addresses(), model->services[a.service].family);
    }
    for (const auto& [key, a] : aliases) put_weight(*model, a);
    return model;
}

Transition about(const AliasKey& key, Change change, Severity severity, std::string reason, Now now) {
    return {.change = change,
            .severity = severity,
            .service = key.service,
            .datacenter = key.datacenter,
            .subject = key.name,
            .reason = std::move(reason),
            .decided = now.mono};
}

using AliasStates = std::map<AliasKey, AliasState>;

/// The state of this endpoint before a reload. An object that takes the place of another one inherits its
/// addresses, which are answered until one of its own has passed.
AliasState* state_before(AliasStates& before, const AliasKey& key, bool object, const Model& model) {
    auto at = before.lower_bound({key.service, key.datacenter, {}});
    if (at == before.end() || at->first.service != key.service || at->first.datacenter != key.datacenter) {
        for (at = before.lower_bound({key.service, {}, {}});
             at != before.end() && at->first.service == key.service; ++at)
            if (at->first.name == key.name && !model.find_datacenter(at->first.datacenter))
                return &at->second; // Its datacenter has been renamed.
        return nullptr;
    }
    if (at->first.name == key.name) return &at->second;
    at->second.weight.reset();
    return object && at->second.alias.object ? &at->second : nullptr;
}

/// The endpoint of a stored record, also if its datacenter has been renamed since.
AliasStates::iterator alias_of(AliasStates& aliases, const AliasRecord& r, const Model& model) {
    if (model.find_datacenter(r.datacenter)) return aliases.find({r.service, r.datacenter, r.name});
    auto at = aliases.lower_bound({r.service, {}, {}});
    while (at != aliases.end() && at->first.service == r.service && at->first.name != r.name) ++at;
    return at != aliases.end() && at->first.service == r.service ? at : aliases.end();
}

/// What the host names have that are followed already. They are told again only after their TTL, and many
/// objects share the name of one load balancer.
std::map<std::string, std::vector<IpAddress>> known_hosts(const AliasStates& aliases) {
    std::map<std::string, std::vector<IpAddress>> known;
    for (const auto& [key, a] : aliases) {
        if (!a.alias.object && !a.alias.found.empty()) known.try_emplace(key.name, a.alias.found);
        for (const auto& [host, has] : a.hosts)
            if (!has.empty()) known.try_emplace(host, has);
    }
    return known;
}

/// The filter of a cluster also applies to the addresses of the host names in a status.
void select_addresses(NameObservation& seen, const Model& model, const std::string& datacenter) {
    using enum KubernetesCluster::Addresses;
    const auto cluster = std::ranges::find(model.kubernetes, datacenter, &KubernetesCluster::name);
    if (cluster == model.kubernetes.end() || cluster->addresses == all) return;
    std::erase_if(seen.addresses, [&](const IpAddress& a) { return !cluster->selects(a); });
    if (seen.addresses.empty() && seen.error.empty())
        seen.error =
            cluster->addresses == only_public ? "it has no public address" : "it has no private address";
}

/// An object that no longer requests the service is as good as deleted, where the endpoint outlives it.
bool has_left(const Service& service, const Endpoint& e, const NameObservation& seen) {
    return service.outlives_objects() && e.requested_weight && seen.service &&
           *seen.service != service.name.to_string();
}

bool is_joined_record(const Endpoint& e) {
    return e.requested_weight && e.object && e.object->kind == KubernetesObject::Kind::record;
}

/// ExternalDNS also deletes the records of an object that has only lost its address, so the end of a name
/// that has worked may be an outage. Its endpoint stays without addresses, and keeps the alarm raised.
bool holds_lost_name(const AliasState& a, const Service& service, const ServiceState& s) {
    if (!a.needs_confirmation || !a.alias.deleted || !a.alias.addresses().empty()) return false;
    const auto is_left = [](const Endpoint& e) { return !e.deleted && (e.cname || !e.addresses.empty()); };
    const bool has_worked =
        !s.answer.last_good.empty() || std::ranges::any_of(s.endpoints, &EndpointState::was_fit);
    return has_worked && std::ranges::none_of(service.endpoints, is_left) &&
           std::ranges::none_of(s.endpoints, usable_here);
}

/// Its own addresses have taken over, and nothing has failed since the old ones could have gone.
bool has_settled(const AliasState& a, const ServiceState& s, const ServiceContext& c) {
    return c.now.mono >= *a.recreated + recreation_settles && !a.missing && !a.alias.deleted &&
           a.alias.error.empty() && a.alias.vanished.empty() &&
           s.endpoints[a.endpoint].assessment.application == Readiness::ready &&
           !c.any_member(a.endpoint,
                         [](const MemberState& m) { return !m.spec.stateful && m.health.failing(); });
}

/// Of a family that failed, what was known still holds.
void renew(std::vector<IpAddress>& known, const NameObservation& seen) {
    if (seen.addresses.empty()) return;
    std::erase_if(known, [&](const IpAddress& a) {
        return (a.family == Family::v4 ? seen.v4 : seen.v6) || std::ranges::count(seen.addresses, a) > 0;
    });
    known.insert(known.end(), seen.addresses.begin(), seen.addresses.end());
}

} // namespace

void Aliases::adopt(ModelPtr next, const Restored& restored, Now now) {
    configured_ = std::move(next);
    cnames_.adopt(*configured_, restored.aliases);
    auto before = std::exchange(aliases_, {});
    for (ServiceIndex s = 0; s < configured_->services.size(); ++s) {
        const Service& service = configured_->services[s];
        for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
            const Endpoint& endpoint = service.endpoints[e];
            if (!endpoint.borrows() || endpoint.vacant) continue;
            AliasKey key{service.title(), configured_->datacenter_of(service, e).name, endpoint.source()};
            AliasState a{{.resolved = now.mono, .object = endpoint.object.has_value()}};
            if (AliasState* known = state_before(before, key, a.alias.object, *configured_)) {
                a = std::move(*known);
                if (!before.contains(key) && a.alias.object && service.outlives_objects())
                    a.recreated = now.mono;
            }
            a.service = s;
            a.endpoint = e;
            aliases_.emplace(std::move(key), std::move(a));
        }
    }
    for (const AliasRecord& r : restored.aliases)
        if (const auto a = alias_of(aliases_, r, *configured_); a != aliases_.end()) {
            NameObservation known{.name = r.name, .addresses = r.addresses, .v4 = true, .v6 = true};
            known.at = now.mono;
            known.deleted = r.deleted;
            a->second.own = r.hosts.empty() ? r.addresses : r.own;
            a->second.hosts = r.hosts;
            a->second.routed_host = r.routed_host;
            a->second.uid = r.uid;
            a->second.needs_confirmation =
                is_joined_record(configured_->services[a->second.service].endpoints[a->second.endpoint]);
            if (r.recreated) a->second.recreated = now.mono;
            resolve(a->second.alias, known);
        }
    for (auto& [key, a] : aliases_) // A reload may have narrowed the networks of a team.
        for (auto* known : {&a.alias.found, &a.alias.vanished})
            *known = permitted(std::move(*known), *configured_, configured_->services[a.service], a.endpoint);
    realiased_.clear();
    model_ = with_addresses(configured_, aliases_);
}

std::optional<NameObservation> AliasState::all(const std::string& name, const NameObservation& seen) {
    if (name != seen.name && !hosts.contains(seen.name)) return std::nullopt;
    NameObservation whole = seen;
    if (!alias.object) return whole;
    if (name == seen.name) {
        own = seen.addresses;
        if (seen.weight) weight = seen.weight;
        std::map<std::string, std::vector<IpAddress>> named;
        for (const std::string& host : seen.hosts) named[host] = hosts[host];
        hosts = std::move(named);
    } else {
        renew(hosts[seen.name], seen);
        whole.addresses = own;
    }
    for (const auto& [host, has] : hosts) {
        whole.addresses.insert(whole.addresses.end(), has.begin(), has.end());
        if (has.empty() && whole.error.empty()) whole.error = host + " has no address";
    }
    return whole;
}

bool AliasState::take_identity(const NameObservation& seen, Effects& out) {
    const bool replaced = !uid.empty() && !seen.uid.empty() && uid != seen.uid;
    const bool was_missing = std::exchange(missing, seen.missing);
    if (!seen.uid.empty()) out.aliases |= std::exchange(uid, seen.uid) != seen.uid;
    out.aliases |= missing != was_missing;
    return replaced || missing || was_missing;
}

void Aliases::take_name(const AliasKey& key, AliasState& a, const NameObservation& seen, Effects& out,
                        Now now) {
    const Service& service = configured_->services[a.service];
    if (seen.confirmed) {
        if (!a.alias.deleted || seen.service != service.name.to_string()) return;
        const bool awaited = std::exchange(a.needs_confirmation, false);
        if (forget(a.alias) || awaited) realiased_.push_back(a.service);
        return;
    }
    // An object that was missing is deleted only by an operator's confirmation.
    if (seen.name == key.name && !seen.deleted)
        a.needs_confirmation = is_joined_record(service.endpoints[a.endpoint]) && !seen.missing;
    const auto hosts = a.hosts.size();
    auto whole = has_left(service, service.endpoints[a.endpoint], seen)
                     ? a.all(key.name, {.name = seen.name, .at = seen.at, .deleted = true})
                     : a.all(key.name, seen);
    if (!whole) return;
    if (whole->service && !whole->deleted) {
        const std::string host = host_to_check(service.name.to_string(), whole->routed);
        if (std::exchange(a.routed_host, host) != host) realiased_.push_back(a.service);
    }
    if (service.outlives_objects() && a.alias.deleted != whole->deleted) {
        if (!whole->deleted && !a.alias.addresses().empty()) a.recreated = now.mono;
        // The gate has to know at once, and not only after rebind().
        if (whole->deleted) unshared(model_).services[a.service].endpoints[a.endpoint].deleted = true;
    }
    if (service.outlives_objects() && seen.name == key.name && a.take_identity(seen, out)) {
        a.recreated = now.mono;
        unshared(model_).services[a.service].endpoints[a.endpoint].recreated = true;
    }
    if (a.alias.object) select_addresses(*whole, *configured_, key.datacenter);
    if (!whole->addresses.empty()) {
        whole->addresses = permitted(std::move(whole->addresses), *configured_, service, a.endpoint);
        if (whole->addresses.empty()) whole->error = "it has no address in the team's networks";
    }
    out.names_changed |= hosts != a.hosts.size() || !seen.hosts.empty();
    out.aliases |= hosts != a.hosts.size() || !seen.hosts.empty(); // host names are stored, too
    const auto before = a.alias.found;
    if (resolve(a.alias, *whole)) realiased_.push_back(a.service);
    if (a.alias.found != before) {
        out.transitions.push_back(
            about(key, Change::alias_changed, Severity::info, key.name + " has other addresses", now));
        out.transitions.back().from = text_of(before);
        out.transitions.back().to = text_of(a.alias.found);
    }
    if (!whole->addresses.empty() && !a.alias.deleted && std::exchange(a.alias.failing, false))
        out.transitions.push_back(
            about(key, Change::alias_resolves, Severity::info,
                  key.name + (a.alias.object ? " has an address again" : " is resolved again"), now));
}

/// A cluster may tell of thousands of objects at once: they are not compared each with all.
void Aliases::take_names(std::span<const NameObservation> seen, Effects& out, Now now) {
    out.aliases |= cnames_.note(seen);
    std::multimap<std::string_view, const NameObservation*> named;
    for (const NameObservation& n : seen) named.emplace(n.name, &n);
    std::map<std::string, std::vector<IpAddress>> known;
    if (std::ranges::any_of(seen, [](const NameObservation& n) { return !n.hosts.empty(); }))
        known = known_hosts(aliases_);
    for (auto& [key, a] : aliases_) {
        const auto tell = [&, &key = key, &a = a](const std::string& name) {
            for (auto [n, end] = named.equal_range(name); n != end; ++n) {
                for (const std::string& host : n->second->hosts) a.hosts.try_emplace(host, known[host]);
                take_name(key, a, *n->second, out, now);
            }
        };
        tell(key.name);
        std::vector<std::string> hosts; // which what is told of the object may change
        for (const auto& [host, has] : a.hosts) hosts.push_back(host);
        for (const std::string& host : hosts) tell(host);
        if (!requests_another_weight(*model_, a)) continue;
        put_weight(unshared(model_), a); // a weight needs no new members, so it does not wait for rebind()
        services().mark(a.service);
    }
}

/// What is left of a deleted object is answered only where nobody can take over, and as long as its checks
/// pass. The deletion has to be in the model first: only then has a turn left the site that can be left.
bool Aliases::let_go_of_deleted(AliasState& a) {
    const ServiceState& s = services()[a.service];
    const Service& service = model_->services[a.service];
    if (service.outlives_objects()) return false; // until an operator confirms it
    if (!a.alias.deleted || !model_->services[a.service].endpoints[a.endpoint].deleted || !s.start.served())
        return false;
    const bool answered = std::ranges::any_of(s.plan.choices, [&](const Choice& k) {
        return k.endpoint == a.endpoint || k.endpoint == no_endpoint;
    });
    const bool fails = s.endpoints[a.endpoint].assessment.application == Readiness::unready;
    return ((!answered && !service.keeps_deleted()) || fails) && forget(a.alias);
}

OperatorMessage Aliases::trouble_text(const AliasKey& key, const AliasState& a) const {
    const bool has = !a.alias.addresses().empty();
    const Service& service = model_->services[a.service];
    const Offer confirm{"to confirm the deletion", "fairwayctl kubernetes accept " + key.datacenter, true};
    if (a.alias.deleted && has && service.keeps_deleted())
        return {"there is no " + key.name +
                    " for this service any more. Its addresses are kept, and are "
                    "answered only while their checks pass. They may soon be reassigned",
                {confirm}};
    if (a.alias.deleted && has)
        return {"there is no " + key.name +
                    " any more. No other site can take over, so DNS answers its addresses as long as their "
                    "checks pass. They may soon be reassigned",
                {confirm}};
    if (holds_lost_name(a, service, services()[a.service]))
        return {"there is no " + key.name +
                    " any more, and the service has no address left. ExternalDNS also deletes the record of "
                    "an object that has lost its address",
                {confirm}};
    if (a.alias.deleted)
        return "there is no " + key.name + " any more. " + key.datacenter +
               " gets no traffic until there is another one";
    return key.name + (a.alias.object ? ": " : " cannot be resolved: ") + a.alias.error +
           (has ? ". DNS keeps answering with the addresses that it had" : "");
}

void Aliases::report_aliases(Report& r) const {
    std::ranges::move(cnames_.alarms(), std::back_inserter(r.alarms));
    for (const auto& [key, a] : aliases_) {
        const ServiceState& s = services()[a.service];
        const EndpointState& state = s.endpoints[a.endpoint];
        if (!a.alias.failing && state.drain_waits)
            r.alarms.push_back(make_alarm(AlarmId::kubernetes, state.drain_waits->text,
                                          state.drain_waits->since, key.service, key.datacenter));
        if (!a.alias.failing) continue;
        const auto place = s.followed ? std::optional(s.followed->endpoint) : s.latch.active;
        const bool standby = model_->services[a.service].outlives_objects() && place && place != a.endpoint;
        const bool risky = a.alias.deleted && !a.alias.addresses().empty() && !standby;
        r.alarms.push_back(make_alarm(a.alias.object ? AlarmId::kubernetes : AlarmId::alias,
                                      trouble_text(key, a), a.alias.resolved, key.service, key.datacenter));
        const bool unanswered = s.plan.kind == AnswerPlan::Kind::servfail && a.alias.addresses().empty();
        const bool lost = holds_lost_name(a, model_->services[a.service], s);
        if (risky || unanswered || lost) r.alarms.back().severity = Severity::critical;
    }
}

bool Aliases::address_passes(const AliasState& a, const IpAddress& address) const {
    const auto& checks = binding().services[a.service][a.endpoint].application;
    if (std::ranges::none_of(checks, [](const BoundCheck& b) { return b.per_address; })) return true;
    const auto& addresses = model_->services[a.service].endpoints[a.endpoint].addresses;
    const auto& healthy = services()[a.service].endpoints[a.endpoint].assessment.healthy;
    const auto i = static_cast<std::size_t>(std::ranges::find(addresses, address) - addresses.begin());
    return i < healthy.size() && healthy[i];
}

bool Aliases::review(Effects& out, Now now) {
    for (auto& [key, a] : aliases_) {
        const auto family = model_->services[a.service].family;
        const auto passing = [&](const IpAddress& address) {
            if (family && address.family != *family) return true; // the other half looks at it
            return address_passes(a, address);
        };
        if (let_go(a.alias, passing) || let_go_of_deleted(a)) realiased_.push_back(a.service);
        if (a.recreated && has_settled(a, services()[a.service], context(a.service, now))) {
            a.recreated.reset();
            realiased_.push_back(a.service);
        }
        if (a.alias.failing || now.mono < fails_at(a.alias)) continue;
        a.alias.failing = true;
        out.transitions.push_back(about(
            key, Change::alias_failing, Severity::warning,
            a.alias.deleted ? "there is no " + key.name + " any more" : trouble_text(key, a).text(), now));
    }
    // This runs after each probe, and the search reads all services.
    const bool has_freeze = std::ranges::count(overrides(), Override::Kind::freeze, &Override::kind) > 0;
    if (realiased_.empty() && (has_freeze || !binding().retired.empty())) {
        std::set<RetiredAddress> unbound = retired_addresses(*model_, services());
        for (const auto& [address, checks] : binding().retired)
            if (unbound.erase(address) == 0) realiased_.push_back(address.service);
        for (const RetiredAddress& address : unbound) realiased_.push_back(address.service);
    }
    if (realiased_.empty() || now.mono < rebound_ + rebind_pause(realiased_, services())) return false;
    rebound_ = now.mono;
    rebind(now);
    out.aliases = out.members_changed = true;
    return true;
}

/// The same services, endpoints and checks; other addresses, and so other members.
void Aliases::rebind(Now now) {
    const ModelPtr old = std::exchange(model_, with_addresses(configured_, aliases_));
    services().store_adapted(*old);
    targets().bind(now);
    voting().convene(now);
    services().follow_new_targets(now);
    for (ServiceIndex s : std::exchange(realiased_, {})) services().mark(s);
}

Instant Aliases::next_due() const {
    Instant due = realiased_.empty() ? Instant::max() : rebound_ + rebind_pause(realiased_, services());
    for (const auto& [key, a] : aliases_)
        if (!a.alias.failing) due = std::min(due, fails_at(a.alias));
    return due;
}

std::vector<std::string> Aliases::names() const {
    std::set<std::string> all;
    std::ranges::move(cnames_.names(), std::inserter(all, all.end()));
    for (const auto& [key, a] : aliases_) {
        if (!a.alias.object) all.insert(key.name);
        for (const auto& [host, has] : a.hosts) all.insert(host);
    }
    return {all.begin(), all.end()};
}

std::vector<std::string> Aliases::sources() const {
    std::set<std::string> all;
    for (const auto& [key, a] : aliases_) all.insert(key.name);
    return {all.begin(), all.end()};
}

std::vector<AliasRecord> Aliases::records() const {
    std::vector<AliasRecord> all = cnames_.records();
    for (const auto& [key, a] : aliases_)
        if (auto addresses = a.alias.addresses();
            !addresses.empty() || !a.hosts.empty() ||
            holds_lost_name(a, model_->services[a.service], services()[a.service]))
            all.push_back({key.service, key.datacenter, key.name, std::move(addresses), a.alias.deleted,
                           a.hosts, a.hosts.empty() ? std::vector<IpAddress>() : a.own, a.routed_host,
                           a.recreated.has_value(), model_->services[a.service].outlives_objects(), a.uid});
    return all;
}

/// Releasing the place of a service would move its clients. If no other endpoint has an object either, all
/// go together, because the standby must not be left as the only one.
std::vector<Deletion> Aliases::deletions(const std::string& datacenter) const {
    std::map<ServiceIndex, std::vector<const AliasState*>> kept;
    for (const auto& [key, a] : aliases_)
        if ((a.alias.deleted && !a.alias.addresses().empty()) ||
            holds_lost_name(a, model_->services[a.service], services()[a.service]))
            kept[a.service].push_back(&a);
    std::vector<Deletion> all;
    for (const auto& [index, deleted] : kept) {
        const Service& service = configured_->services[index];
        const ServiceState& s = services()[index];
        const auto here = configured_->endpoint_in(service, datacenter);
        if (std::ranges::none_of(deleted, [&](const AliasState* a) { return a->endpoint == here; })) continue;
        const auto place = s.followed ? std::optional(s.followed->endpoint) : s.latch.active;
        const bool in_use = service.outlives_objects() &&
                            (!place || place == here || (s.running && s.running->to == datacenter));
        const bool others = std::ranges::any_of(model_->services[index].endpoints,
                                                [](const Endpoint& e) { return !e.deleted && !e.vacant; });
        const std::string refusal = in_use && others ? move_first_text(service, datacenter) : "";
        for (const AliasState* a : deleted)
            if (a->endpoint == here || (in_use && !others))
                all.push_back({service.name.to_string(), *service.endpoints[a->endpoint].object, refusal});
    }
    return all;
}

} // namespace fairway::policies
