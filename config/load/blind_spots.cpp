#include "config/load/blind_spots.hpp"

#include "config/load/draft.hpp"
#include "config/probe_spec.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace fairway::load {
namespace {

bool has_internet_addresses(const Prefix& prefix) {
    // Private and local networks, and those for documentation (RFC 5737, RFC 3849), which examples use.
    constexpr std::array reserved{"10.0.0.0/8",    "100.64.0.0/10",  "127.0.0.0/8",     "169.254.0.0/16",
                                  "172.16.0.0/12", "192.168.0.0/16", "::1/128",         "fc00::/7",
                                  "fe80::/10",     "192.0.2.0/24",   "198.51.100.0/24", "203.0.113.0/24",
                                  "2001:db8::/32"};
    static const std::vector<Prefix> networks = [&] {
        std::vector<Prefix> parsed;
        for (const char* text : reserved)
            if (const auto network = Prefix::parse(text)) parsed.push_back(*network);
        return parsed;
    }();
    return std::ranges::none_of(networks, [&](const Prefix& network) { return network.encloses(prefix); });
}

bool locates_internet_clients(const Clients& clients) {
    // A database without locations and an unusable file have their own warnings.
    if (std::ranges::any_of(clients.files, &DataFile::geoip) || !clients.faults.empty()) return true;
    return std::ranges::any_of(clients.networks, [&](const Clients::Network& network) {
        if (!has_internet_addresses(network.prefix)) return false;
        const ClientClass known = clients.classes[network.client_class];
        return known.coordinates || !known.rtt_ms.empty();
    });
}

/// Loopback addresses stand for public ones in a trial.
bool is_intranet_service(const Service& service) {
    const auto is_private = [](const IpAddress& a) { return is_unroutable(a) && a.bytes[0] != 127; };
    return std::ranges::all_of(service.endpoints, [&](const Endpoint& e) {
        return !e.addresses.empty() && std::ranges::all_of(e.addresses, is_private);
    });
}

/// Only a pod has this name for the API server, or this token.
bool is_seen_from_pod(const KubernetesCluster& cluster) {
    return cluster.server.starts_with("https://kubernetes.default") ||
           cluster.token_file.ends_with("/run/secrets/kubernetes.io/serviceaccount/token");
}

} // namespace

void review_internet_clients(const Binding& b) {
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& service = b.model.services[i];
        if (!b.services[i].usable || !std::holds_alternative<Latency>(service.policy) ||
            is_intranet_service(service))
            continue;
        if (!locates_internet_clients(*b.model.clients))
            b.problems.warning(b.services[i].policy,
                               "the policy latency of " + service.title() +
                                   " can locate no client on the Internet, so all of them get the first "
                                   "eligible endpoint. Add `clients.geoip`");
        return;
    }
}

void review_equal_coordinates(const Binding& b) {
    std::set<DatacenterIndex> reported;
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& service = b.model.services[i];
        if (!b.services[i].usable || !std::holds_alternative<Latency>(service.policy)) continue;
        std::map<std::pair<double, double>, const Datacenter*> places;
        for (const Endpoint& e : service.endpoints) {
            const Datacenter& site = b.model.datacenters[e.datacenter];
            if (!site.coordinates || e.backup || e.weight == 0) continue;
            const auto [first, is_new] =
                places.try_emplace({site.coordinates->latitude, site.coordinates->longitude}, &site);
            if (is_new || !reported.insert(e.datacenter).second) continue;
            b.problems.warning(b.services[i].policy,
                               first->second->name + " and " + site.name +
                                   " have the same coordinates, so the policy latency of " + service.title() +
                                   " sends no client to " + site.name +
                                   " by distance. Correct them, or use `weighted`");
        }
    }
}

void review_failure_rates(const Binding& b) {
    std::set<CheckIndex> reported;
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& service = b.model.services[i];
        if (!b.services[i].usable) continue;
        bool is_application = true;
        const auto review = [&](CheckIndex c, bool) {
            const Check& check = *b.model.checks[c];
            const bool applies = is_application && service.moves_freely && probes_network(check.kind);
            if (applies || check.max_failure_rate.value_or(1) == 1 || !reported.insert(c).second) return;
            b.problems.warning(
                b.services[i].name,
                "`max_failure_rate` of the check `" + check.name + "` has no effect on " + service.title() +
                    ". It applies to an application that is probed over the network, unless a "
                    "service of the group or of the same targets follows a primary or has hooks");
        };
        if (service.application) each_check(*service.application, review);
        is_application = false;
        if (service.stateful) each_check(*service.stateful, review);
    }
}

void review_lone_pod(const Binding& b) {
    const auto own = std::ranges::find_if(b.model.kubernetes, is_seen_from_pod);
    if (b.model.cluster || own == b.model.kubernetes.end()) return;
    const auto is_checked_there = [&](const Service& service) {
        const auto e = b.model.endpoint_in(service, own->name);
        return e && is_checked(service, service.endpoints[*e]);
    };
    if (std::ranges::none_of(b.model.services, is_checked_there) &&
        std::ranges::none_of(b.patterns, is_checked_there))
        return;
    b.problems.warning(
        {b.file},
        "this name server runs in a pod in " + own->name +
            " and has no `cluster`, so it cannot see that a load balancer there is dead: kube-proxy sends "
            "its probes directly to the application's pods. Add a `cluster` with name servers outside " +
            own->name);
}

} // namespace fairway::load
