// What only the whole configuration shows: errors between groups, and the warnings of check-config.
#include "config/load/blind_spots.hpp"
#include "config/load/draft.hpp"
#include "config/load/groups.hpp"
#include "config/load/probe_demand.hpp"
#include "config/load/standbys.hpp"
#include "config/load/unsafe_settings.hpp"
#include "config/probe_spec.hpp"
#include "config/secondary_limits.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace fairway::load {
namespace {

std::string domain_of(const Datacenter& d) {
    if (d.region.empty() && d.zone.empty()) return d.name;
    return d.region + '/' + d.zone;
}

std::size_t failure_domains(const Service& s, const Model& m) {
    std::set<std::string> domains;
    for (const Endpoint& e : s.endpoints) domains.insert(domain_of(m.datacenters[e.datacenter]));
    return domains.size();
}

/// With two domains a strongly consistent store stops when the wrong one is lost.
void strong_needs_three(const Service& s, const ServiceNotes& notes, Binding& b) {
    const bool moves_by_itself =
        !std::holds_alternative<ActivePassive>(s.policy) || s.failover == Service::Failover::automatic;
    const std::size_t domains = failure_domains(s, b.model);
    if (s.consistency != Service::Consistency::strong || !moves_by_itself || domains >= 3) return;
    b.problems.warning(
        notes.name,
        "a service that is strongly consistent and always available needs a third failure domain, and this one has " +
            std::to_string(domains) + ". When the databases lose contact, one of them has to stop, or the data drift apart");
}

bool reports_lag(const Service& s, const Model& m) {
    bool any = false;
    each_check(*s.stateful, [&](CheckIndex c, bool) { any |= reports_of(m.checks[c]->kind).lag; });
    return any;
}

/// What no state of the world could keep to. Detection of a silence, and the answers that are kept.
void objectives_are_possible(const Service& s, const ServiceNotes& notes, Binding& b) {
    const bool person =
        std::holds_alternative<ActivePassive>(s.policy) && s.failover == Service::Failover::approval;
    if (s.objectives.rpo && !s.stateful)
        b.problems.warning(notes.name, "there is an `rpo`, but no `stateful` check. So nothing reports a lag");
    else if (s.objectives.rpo && s.consistency != Service::Consistency::strong && !reports_lag(s, b.model))
        b.problems.warning(notes.name, "there is an `rpo`, but no `stateful` check reports a lag");
    if (!s.objectives.rto) return;
    if (person)
        b.problems.warning(
            notes.name,
            "there is an `rto`, but `failover: approval` waits for an operator, which has no time limit");
    Duration detection{};
    for (const auto* tier : {&s.application, &s.stateful})
        if (*tier)
            each_check(**tier, [&](CheckIndex c, bool) {
                const CheckTiming& t = b.model.checks[c]->timing;
                detection = std::max(detection, t.interval + t.fall * t.timeout + (t.fall - 1) * t.retest);
            });
    const Duration after = s.failover_after.value_or(s.default_failover_delay());
    if (std::max(detection, after) + s.ttl.max > *s.objectives.rto)
        b.problems.warning(notes.name, "an `rto` of " + to_string(*s.objectives.rto) +
                                           " is less than " +
                                           (after > detection ? "`failover.after` ("
                                                                         : "the time to detect an unreachable site (") +
                                           to_string(std::max(detection, after)) + ") plus the TTL (" + to_string(s.ttl.max) +
                                           ")");
    if (failure_domains(s, b.model) < 2)
        b.problems.warning(notes.name,
                           "there is an `rto`, but only one failure domain. So nothing could take over");
}

/// The services that follow a primary, by each database that they probe.
std::map<std::string, std::vector<std::size_t>> users_by_database(const Model& model) {
    std::map<std::string, std::vector<std::size_t>> users;
    for (std::size_t i = 0; i < model.services.size(); ++i) {
        const Service& s = model.services[i];
        if (!s.stateful || !s.follows_primary()) continue;
        each_check(*s.stateful, [&](CheckIndex c, bool) {
            for (const Endpoint& e : s.endpoints)
                for (const ProbeSpec& p : probe_specs(model, s, e, c)) {
                    if (p.port == 0) continue; // a report or a program: its target says nothing of the database
                    auto& those = users[p.target_text()];
                    if (those.empty() || those.back() != i) those.push_back(i);
                }
        });
    }
    return users;
}

/// What to change about a service that shares the leader's database. Empty: nothing, or nothing that would load.
std::string_view sharing_advice(const Service& leader, const Service& s, bool several_have_hooks) {
    if (!s.hooks.empty() && s.hooks != leader.hooks)
        return "Their hooks differ, and either may run the failover. Give them the same `hooks`";
    if (several_have_hooks || s.group || !may_be_grouped(leader, s)) return "";
    return "Put them into a group, so that they move together";
}

/// L15: a database has one switch at a time, whichever service began it; a group moves all that use it.
void databases_are_shared(Binding& b) {
    const auto has_hooks = [&](std::size_t i) { return !b.model.services[i].hooks.empty(); };
    std::set<std::pair<std::size_t, std::size_t>> told;
    for (const auto& [target, users] : users_by_database(b.model)) {
        const auto with_hooks = std::ranges::count_if(users, has_hooks);
        const std::size_t first = with_hooks > 0 ? *std::ranges::find_if(users, has_hooks) : users.front();
        const Service& leader = b.model.services[first];
        for (const std::size_t i : users) {
            if (i == first || !told.insert({first, i}).second) continue;
            const Service& s = b.model.services[i];
            if (const auto advice = sharing_advice(leader, s, with_hooks > 1); !advice.empty())
                b.problems.warning(b.services[i].name, s.title() + " and " + leader.title() +
                                                           " use the same database (" + target + "). " +
                                                           std::string(advice));
        }
    }
}

void negative_ttl(const Service& s, const ServiceNotes& notes, Binding& b) {
    const auto zone = b.zone_of(s.name);
    if (!zone || b.zones[*zone].negative_ttl <= s.ttl.min) return;
    const Place& at = b.zones[*zone].soa_minimum.line ? b.zones[*zone].soa_minimum : notes.name;
    b.problems.warning(at, "negative answers of " + b.model.zones[*zone].name.to_string() + " are kept for " +
                               to_string(b.zones[*zone].negative_ttl) + ", which is longer than answers of " +
                               s.name.to_string() + " (" + to_string(s.ttl.min) + "). Lower the SOA minimum");
}

/// Nothing else may stand at a name that is answered with a CNAME (RFC 1034 section 3.6.2).
void cname_stands_alone(Binding& b) {
    std::map<std::string, std::size_t> answered; // names in wire form that may be a CNAME, and their services
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& s = b.model.services[i];
        const auto is_cname = [](const Endpoint& e) { return e.cname.has_value(); };
        if (std::any_of(s.endpoints.begin(), s.endpoints.end(), is_cname))
            answered.emplace(std::string(s.name.wire().begin(), s.name.wire().end()), i);
    }
    if (answered.empty()) return;
    for (const Zone& zone : b.model.zones)
        for (std::size_t r = 0; r < zone.records.size(); ++r) {
            const auto owner = zone.records[r].owner;
            const auto found = answered.find(std::string(owner.begin(), owner.end()));
            if (found == answered.end()) continue;
            b.problems.error(b.services[found->second].name,
                             b.model.services[found->second].name.to_string() +
                                 " has other records in the zone " + zone.name.to_string() +
                                 ": none of its endpoints can be a `cname`; an `alias` answers the "
                                 "addresses of that name instead");
            answered.erase(found);
        }
}

/// A policy that asks where its clients are and knows nothing of them gives all the same. Said once, of the
/// first.
void clients_are_known(Binding& b) {
    if (!b.model.clients->networks.empty()) return review_internet_clients(b);
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Policy& p = b.model.services[i].policy;
        const bool asks = std::holds_alternative<Latency>(p) || std::holds_alternative<Geo>(p);
        if (asks && b.services[i].usable)
            return b.problems.warning(b.services[i].policy,
                                      std::string("the policy ") +
                                          (std::holds_alternative<Geo>(p) ? "geo" : "latency") +
                                          " knows nothing of clients. Add `clients.latency`, "
                                          "`clients.networks` or `clients.geoip`");
    }
}

/// L4: a reference that fails with a datacenter makes its loss look like a fault of this name server.
void references_are_outside(Binding& b) {
    for (const SocketAddress& reference : b.model.self_doubt.references) {
        const auto is_reference = [&](const Target& t) {
            const auto* ip = std::get_if<IpAddress>(&t.host);
            return ip && *ip == reference.ip;
        };
        const auto has_it = [&](const Endpoint& e) {
            return std::ranges::count(e.addresses, reference.ip) > 0 ||
                   std::ranges::any_of(e.targets, [&](auto& of) { return std::ranges::any_of(of.second, is_reference); });
        };
        for (std::size_t i = 0; i < b.model.services.size(); ++i) {
            const auto& endpoints = b.model.services[i].endpoints;
            const auto e = std::ranges::find_if(endpoints, has_it);
            if (e == endpoints.end()) continue;
            b.problems.warning(b.services[i].name,
                               "the reference " + reference.ip.to_string() + " is also a target in " +
                                   b.model.datacenters[e->datacenter].name +
                                   ", and fails with it. Give `self_doubt.references` addresses outside the datacenters");
            break;
        }
    }
}

/// L4: when both sites time out, this name server may be the one that is cut off. Reported for the first service.
void all_down_needs_references(Binding& b) {
    const Model& m = b.model;
    if (!m.self_doubt.references.empty() || m.cluster || m.node.datacenter || m.datacenters.size() != 2) return;
    for (std::size_t i = 0; i < m.services.size(); ++i)
        if (m.services[i].on_all_down.mode != OnAllDown::Mode::as_if_all_up && !m.services[i].unchecked &&
            m.services[i].endpoints.size() == 2)
            return b.problems.warning(b.services[i].name,
                                      "`on_all_down` cannot apply when both datacenters time out: this name server "
                                      "then suspects its own network and keeps the answer. Add "
                                      "`self_doubt.references`");
}

/// The datacenter in whose network an address lies: a /24, a /48, or further than the answers' networks tell.
std::optional<DatacenterIndex> located(const IpAddress& a, const Model& m) {
    const std::size_t octets = a.family == Family::v4 ? 3 : 6;
    std::set<DatacenterIndex> found;
    for (const Service& s : m.services)
        for (const Endpoint& e : s.endpoints)
            for (const IpAddress& other : e.addresses)
                if (other.family == a.family &&
                    std::equal(a.bytes.begin(), a.bytes.begin() + octets, other.bytes.begin()))
                    found.insert(e.datacenter);
    return found.size() == 1 ? std::optional(*found.begin()) : std::nullopt;
}

/// Outside a cluster, `node.runbook` says whether this is the only Fairway. Without that key, the other name
/// servers of a zone with `transfer` are taken for its secondaries.
void note_unlinked_servers(Service& s, const ServiceNotes& notes, Binding& b) {
    const auto zone = b.zone_of(s.name);
    if (!zone || b.zones[*zone].name_servers < 2 || b.has_cluster_section || b.model.node.runbook) return;
    s.has_unlinked_servers = !b.model.zones[*zone].transfer.on();
    if (s.has_unlinked_servers || !b.runbook_said || s.hooks.empty()) return;
    if (std::exchange(s.failover, Service::Failover::approval) != Service::Failover::approval)
        b.problems.warning(notes.failover, "`failover` has no effect: with `node.runbook: false`, hooks need approval");
}

void spread_of_name_servers(std::size_t z, Binding& b) {
    const auto& addresses = b.zones[z].name_server_addresses;
    if (addresses.empty() || b.model.datacenters.size() < 2 ||
        std::all_of(addresses.begin(), addresses.end(), is_loopback))
        return;
    std::set<std::optional<DatacenterIndex>> where;
    for (const IpAddress& a : addresses) where.insert(located(a, b.model));
    const bool one_server = b.zones[z].name_servers == 1;
    if (!one_server && (where.size() != 1 || !*where.begin())) return;
    b.problems.warning(b.zones[z].place,
                       one_server ? "there is only one name server. If it fails, no client gets an answer"
                                  : "all name servers are in the datacenter " +
                                        b.model.datacenters[**where.begin()].name +
                                        ". If that fails, no client gets an answer");
}

/// What is said and can mean nothing.
void is_heeded(const Service& s, const ServiceNotes& notes, Binding& b) {
    auto* order = std::get_if<ActivePassive>(&s.policy);
    if (!s.ramp.steps.empty() && (order || std::holds_alternative<All>(s.policy)))
        b.problems.warning(notes.policy, std::string("`ramp` has no effect under the policy ") +
                                             (order ? "active_passive: one site has all clients"
                                                    : "all: every client has all sites"));
    if (order && !order->follow_primary && !order->order.empty() &&
        s.endpoints[order->order.front()].weight == 0)
        b.problems.warning(notes.endpoints[order->order.front()],
                           "a weight of 0 excludes the endpoint that `order` names first");
    for (std::size_t e = 0; e < s.endpoints.size(); ++e)
        for (const Family family : {Family::v4, Family::v6}) {
            const auto all = static_cast<std::size_t>(
                std::count_if(s.endpoints[e].addresses.begin(), s.endpoints[e].addresses.end(),
                              [&](const IpAddress& a) { return a.family == family; }));
            if (all == 0 || s.min_healthy.count <= all) continue;
            b.problems.warning(notes.endpoints[e],
                               "`min_healthy` asks for " + std::to_string(s.min_healthy.count) + " of " +
                                   std::to_string(all) + (family == Family::v4 ? " IPv4" : " IPv6") +
                                   (all == 1 ? " address" : " addresses") + ". Here that means all of them");
        }
}

/// The TTL does not limit how long a resolver caches a failure (RFC 9520 section 3.2).
void servfail_is_cached(const Service& s, const ServiceNotes& notes, Binding& b) {
    if (s.on_all_down.mode != OnAllDown::Mode::servfail) return;
    b.problems.warning(notes.name, "with `on_all_down: servfail` clients may fail for a minute after the service has "
                                   "recovered: resolvers cache SERVFAIL regardless of the TTL. `nodata` is cached "
                                   "only for the SOA minimum");
}

/// L11: resolvers keep an empty answer for all their clients, so the next site gives the family instead.
void families_are_everywhere(const Service& s, const ServiceNotes& notes, Binding& b) {
    const bool by_client = std::holds_alternative<Latency>(s.policy) ||
                           std::holds_alternative<Geo>(s.policy) || std::holds_alternative<Sticky>(s.policy);
    if (!by_client || notes.families) return;
    for (const Family family : {Family::v4, Family::v6}) {
        if (family == Family::v6 && std::holds_alternative<Sticky>(s.policy)) continue; // It borrows no AAAA.
        const auto has = [&](const Endpoint& e) {
            return e.borrows() || e.cname ||
                   std::ranges::any_of(e.addresses, [&](auto& a) { return a.family == family; });
        };
        const auto lacks = std::ranges::find_if_not(s.endpoints, has);
        if (lacks == s.endpoints.end() || std::ranges::none_of(s.endpoints, has)) continue;
        const std::string name = family == Family::v4 ? "IPv4" : "IPv6";
        b.problems.warning(
            notes.endpoints[static_cast<std::size_t>(lacks - s.endpoints.begin())],
            b.model.datacenter_of(s, static_cast<EndpointIndex>(lacks - s.endpoints.begin())).name +
                " has no " + name + " address, but others have one. So its clients get " + name +
                " from the next datacenter in their order, unless that is a backup or outside their strict "
                "branch");
    }
}

/// Mostly a line that was copied: what stands for two sites fails as one, and L21 would count it twice.
void sites_are_apart(const Service& s, const ServiceNotes& notes, Binding& b) {
    std::map<std::string, EndpointIndex> first;
    const auto warn_of_second = [&](const std::string& what, const std::string& address, EndpointIndex e) {
        const auto [known, fresh] = first.emplace(what + address, e);
        if (fresh || known->second == e) return;
        const std::string &one = b.model.datacenter_of(s, known->second).name,
                          &other = b.model.datacenter_of(s, e).name;
        b.problems.warning(notes.endpoints[e], one + " and " + other + " have the same " + what + " " +
                                                   address +
                                                   ". If it fails, neither can take over for the other");
    };
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        for (const IpAddress& a : s.endpoints[e].addresses) warn_of_second("address", a.to_string(), e);
        if (!s.stateful || !s.follows_primary()) continue;
        each_check(*s.stateful, [&](CheckIndex c, bool) {
            if (!s.endpoints[e].targets.contains(c)) return; // the addresses are told already
            for (const ProbeSpec& p : probe_specs(b.model, s, s.endpoints[e], c))
                if (p.port != 0) warn_of_second("database", p.target_text(), e);
        });
    }
}

/// Signatures are renewed so that a secondary's copy always has this much left.
constexpr std::chrono::days signatures_left_at_secondary{9};

void review_secondaries(std::size_t z, const std::string& limits, Binding& b) {
    const Zone& zone = b.model.zones[z];
    if (!zone.transfer.on()) return;
    if (b.problems.ok() && !limits.empty()) b.problems.warning(b.zones[z].place, limits);
    for (std::size_t i = 0; !zone.keys.empty() && i < zone.records.size(); ++i) {
        const RecordView r = zone.records[i];
        if (r.type != rrtype::soa || r.rdata.size() < 8) continue;
        std::chrono::seconds expire{};
        for (const std::uint8_t octet : r.rdata.last(8).first(4)) expire = expire * 256 + 1s * octet;
        if (expire > signatures_left_at_secondary)
            b.problems.warning(b.zones[z].place,
                               "the SOA expire of " + zone.name.to_string() + " is " + to_string(Duration(expire)) +
                                   ", but the signatures at a secondary may expire after 9 days. A secondary "
                                   "that cannot reach Fairway would then serve expired signatures. Set it to 7d");
    }
}

/// Sets Service::moves_freely. A group is visited once, because it may have thousands of services.
void note_free_services(Model& model) {
    const auto has_runbook = [](const Service& s) { return s.follows_primary() || !s.hooks.empty(); };
    std::vector<bool> bound_groups(model.groups.size());
    for (const Service& s : model.services)
        if (s.group && has_runbook(s)) bound_groups[*s.group] = true;
    for (Service& s : model.services) {
        bool is_probed = false;
        if (s.application && !s.unchecked)
            each_check(*s.application,
                       [&](CheckIndex c, bool) { is_probed |= probes_network(model.checks[c]->kind); });
        s.moves_freely = is_probed && !has_runbook(s) && !(s.group && bound_groups[*s.group]);
    }
}

} // namespace

void settle_services(Binding& b) {
    settle_standbys(b);
    for (std::size_t i = 0; i < b.services.size(); ++i) note_unlinked_servers(b.model.services[i], b.services[i], b);
    review_unsafe_services(b);
    note_free_services(b.model);
}

void review_services(Binding& b) {
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& s = b.model.services[i];
        negative_ttl(s, b.services[i], b);
        if (!b.services[i].usable) continue;
        strong_needs_three(s, b.services[i], b);
        objectives_are_possible(s, b.services[i], b);
        is_heeded(s, b.services[i], b);
        servfail_is_cached(s, b.services[i], b);
        families_are_everywhere(s, b.services[i], b);
        sites_are_apart(s, b.services[i], b);
        review_cluster(b, s, b.services[i].name);
    }
}

void review(Binding& b) {
    b.dotted.report(b.model, b.problems);
    settle_services(b);
    review_services(b);
    if (b.node_witness && !b.model.cluster)
        b.problems.error(b.node_role, "a witness only votes, so it needs a `cluster`");
    cname_stands_alone(b);
    clients_are_known(b);
    review_locations(b);
    review_missing_references(b);
    references_are_outside(b);
    all_down_needs_references(b);
    review_answer_limits(b);
    databases_are_shared(b);
    review_probe_demand(b);
    review_external_dns(b);
    review_lone_pod(b);
    review_failure_rates(b);
    review_equal_coordinates(b);
    for (std::size_t z = 0; z < b.zones.size(); ++z) spread_of_name_servers(z, b);
    const auto limits = b.problems.ok() ? secondary_limits(b.model, b.patterns) : std::vector<std::string>(b.zones.size());
    for (std::size_t z = 0; z < b.zones.size(); ++z) review_secondaries(z, limits[z], b);
    if (b.model.zones.empty() && b.problems.ok())
        b.problems.warning({b.file}, "there are no `zones`, so nothing will be answered");
}

} // namespace fairway::load
