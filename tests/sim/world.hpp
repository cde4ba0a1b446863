// The simulated world: sites with their targets, the lines between them, and what a probe would see of it
// all.
//
// It knows nothing of Fairway but the check kinds. A story breaks and mends it; the simulated prober asks it.
#pragma once

#include "config/model.hpp"
#include "policies/observation.hpp"
#include "tests/sim/database.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace fairway::sim {

/// What a target says to a probe.
struct Sight {
    Outcome outcome = Outcome::pass;
    Reason reason = Reason::ok;
    std::string detail;
    Facts facts;
    bool silent = false; ///< it takes as long as the prober has patience
    bool perhaps_ours = false;
    bool cause_open = false;
    void into(Observation& seen) const;
};

/// A datacenter, seen from this node and from its peers.
struct Site {
    std::string name;
    bool alive = true;                ///< false: everything in it is off, and stays as it was
    bool reachable = true;            ///< false: it lives, but no packet of ours comes back
    bool unreachable_at_once = false; ///< a router says EHOSTUNREACH instead of nothing
    bool uplink = true;               ///< false: only the private link reaches it
    bool vpn = true;                  ///< false: only the public link reaches it
    Duration rtt = 10ms;
    std::set<std::string> cut_from; ///< sites its line to which is cut
};

/// A name server's view: where it stands, and what is between it and the world.
struct Eye {
    Site* home = nullptr;  ///< null: it stands outside all
    bool uplink = true;    ///< its line to everything but its own datacenter
    bool interface = true; ///< its own network interface
    bool by_lines = false; ///< it sees a site only where the line between the two stands, as in a cluster
    std::map<std::string, struct Sight> says{}; ///< what single targets say to it alone
};

/// Something that a probe is aimed at. Works until the story says otherwise.
struct Target {
    std::string name;     ///< "192.0.2.10:8080"
    Site* site = nullptr; ///< null: outside (a reference)
    Database* database = nullptr;
    std::optional<Sight>
        says; ///< what it answers instead of working (an application), or beside it (a database)
    std::function<Sight()> script; ///< asked at each look, before `says`
    std::uint64_t looks = 0;       ///< how often somebody looked
    Duration slow{};               ///< beyond the round trips
    bool stopped = false;          ///< the application of a cold standby
    bool lacks_database = false;   ///< its health page reads from a primary, and reaches none
};

/// What name servers of others say of a name that an endpoint has for its `alias`.
struct ForeignName {
    std::vector<IpAddress> addresses;
    Duration ttl = 30s;
    bool v4_fails = false, v6_fails = false; ///< no answer of this family
};

class World {
  public:
    World(const Timeline& timeline, ModelPtr model);

    // ---- what stories change; call settle() after touching a Site by hand
    Site& site(const std::string& name);
    std::map<std::string, Site>& sites() { return sites_; }
    Target& target(const std::string& name); ///< by "address:port"
    std::vector<Target*> applications(const std::string& site);
    std::vector<Target*> targets(const std::string& site); ///< empty: outside
    Database& database(const std::string& site, std::size_t which = 0);
    std::deque<Cluster>& clusters() { return clusters_; }
    bool has_cluster(const Service& s) const { return cluster_by_service_.contains(s.name.to_string()); }
    Cluster& cluster_of(const Service& service);
    Cluster* shard_of(const Service& service); ///< its second database; null: it has one
    void cut(const std::string& a, const std::string& b);
    void mend(const std::string& a, const std::string& b);
    void settle();
    /// Between all sites. Databases and hooks use the private one, applications and name servers the public
    /// one.
    bool public_link = true, private_link = true;
    std::map<std::string, ForeignName> names; ///< others do not exist
    Eye own;                                  ///< of the story's only name server
    Site& add_site(const std::string& name);  ///< a place without services
    /// Configurations may call the site `name` from now on. The world keeps its first name.
    void rename(const std::string& site, const std::string& name) { first_names_[name] = site; }
    const std::string& first_name(const std::string& name) const;
    /// Adds the targets and databases of a later configuration.
    void build(const Model& model);
    Target& add(const std::string& name, const std::string& site); ///< unless it exists

    // ---- what probers see
    Target& aim(const ProbeSpec& spec); ///< stable for the life of the world
    /// What a probe sees, into a fresh `seen`, and how long that takes; Duration::max() is silence.
    Duration see(const Target& target, Moment when, Observation& seen, const Eye& eye) const;
    Duration latency(const Target& target) const; ///< how long an answer takes, if one comes

    // ---- what is true, for asserts
    bool connected(const std::string& a, const std::string& b) const; ///< by the private link
    bool connected_publicly(const std::string& a, const std::string& b) const;
    bool works(const Target& target, Moment when) const; ///< for a client that is nowhere near us

  private:
    bool has_line(const std::string& a, const std::string& b) const;
    bool reaches(const Site& from, const Target& target) const;
    void serve(Target& target, Cluster*& cluster);

    const Timeline& time_;
    ModelPtr model_;
    std::map<std::string, Site> sites_;
    std::map<std::string, std::string> first_names_;
    std::map<std::string, Target> targets_;
    std::deque<Cluster> clusters_;
    std::map<std::string, Cluster*> cluster_by_service_, shard_by_service_;
};

/// Ready-made sights.
namespace saying {
Sight nothing(); ///< silence
Sight refused();
Sight status(int code); ///< an HTTP status that is not wanted
Sight bad_certificate();
Sight about_us(Reason why = Reason::auth_failure); ///< a database that only speaks about our account or host
}

} // namespace fairway::sim
