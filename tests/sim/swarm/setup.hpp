// A random installation: its name servers, and the configuration that an operator could have written.
#pragma once

#include "tests/sim/cluster.hpp"

#include <array>

namespace fairway::sim::swarm {

inline const std::array<std::string, 4> site_names{"east", "west", "north", "south"};
inline constexpr Duration max_lag = 10s; ///< of every check that has one
inline const std::string zone_suffix = ".gtm.example.com";
inline const std::string client_networks[] = {"203.0.113.0/24", "192.0.2.0/24", "198.18.0.0/15"};

template<class T> T one_of(Random& random, std::initializer_list<T> all) {
    return all.begin()[random.below(all.size())];
}

/// A service in one site.
struct Place {
    enum class Source { addresses, alias, cname, object };
    Source source = Source::addresses;
    std::string name; ///< of the alias, the cname or the Kubernetes object
    std::vector<std::string> addresses;
    std::vector<std::string> targets;          ///< of the application's checks
    std::vector<std::string> agents, inverted; ///< targets of the agent check, and of the check under `not`
    std::vector<std::string> servers;          ///< of its databases
    bool checked = true;                       ///< false: it has an address that no check probes
    bool late = false;                         ///< its name has no address when the world begins
};

struct DrawnService {
    std::string label; ///< the first one of its name
    bool follows = false, ordered = false;
    bool needs_primary = false, limits_lag = false; ///< by `role: primary`, and by `max_lag`
    bool reports_load = false;
    bool cold = false;                ///< its application runs only beside a primary
    std::optional<unsigned> database; ///< services with the same number share it
    std::vector<Place> places;        ///< by site
    std::string yaml;

    std::string name() const { return label + zone_suffix; }
};

/// What a rollout has changed in the file of one node.
struct Edition {
    bool other_web_check = false, other_database_check = false;
    bool has_extra = false;             ///< the last of Setup::services
    std::string removed{};              ///< the label of another service that is missing
    std::optional<std::size_t> renamed; ///< this site is called `new_name`
    std::string new_name;
    std::vector<Stands> nodes;

    const std::string& name_of(std::size_t site) const {
        return renamed == site ? new_name : site_names[site];
    }
    std::vector<Stands> listed() const; ///< `nodes`, with the new name
};

struct Setup {
    bool cluster = false;
    std::size_t sites = 2;
    std::vector<Stands> nodes;
    bool pair = false, etcd = false, acts_without_quorum = false;
    CheckTiming timing;
    Duration no_primary_hold{}, hooks_take{};
    Duration failover_after{}; ///< of the first service; others of its database may have less
    Duration fence_timeout = 8s;
    std::optional<ShippedFence> shipped_fence{}; ///< unset: the fence is a custom one
    bool nodes_use_vpn = false;
    bool reads_primary = false; ///< the health page of the first service needs a primary, in any site
    bool synchronous = false;
    bool strict = false;    ///< as in Cluster
    bool joins = false;     ///< Kubernetes objects may join services
    bool renamable = false; ///< no other file or system has the names of the sites
    std::vector<DrawnService> services;
    std::string sections; ///< all but `node`, `cluster`, `checks` and `services`
    std::string checks;

    std::string yaml(const Edition& edition) const;
    std::string cluster_keys() const;
    const DrawnService* find(const std::string& title) const; ///< null: a Kubernetes object has created it
    bool has_late() const;                                    ///< an address comes late

    /// The longest time from a failure to its verdict, and from a recovery to `rise` passes.
    Duration detection() const { return timing.interval + timing.fall * (timing.timeout + timing.retest); }
    Duration rise() const { return timing.timeout + timing.rise * timing.interval; }
};

struct SetupWishes {
    bool cluster = false;
    bool same_view = false;        ///< three nodes outside the sites, which see what one node would see
    bool runbook = false;          ///< the first service follows a primary
    std::set<std::string> without; ///< labels of services, "groups", "rules", "joins"
    bool pair = false;             ///< the cluster is one
    bool shared = false;           ///< at least two services follow a primary
    bool as_printed = false; ///< its fence is the shipped one, with a timeout that outlasts an interruption
};

/// What `without` leaves out changes nothing of the rest.
Setup draw_setup(Random random, const SetupWishes& wishes);

} // namespace fairway::sim::swarm
