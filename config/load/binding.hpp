// What the readers share while a Model is being made: the model so far, the names that can be referred to,
// and the places that later checks want to point at. Lives for one load().
#pragma once

#include "config/load/clients/geoip.hpp"
#include "config/load/mapping.hpp"
#include "config/load/zones/dotted_names.hpp"
#include "config/model.hpp"
#include "config/web_settings.hpp"

#include <map>
#include <set>

namespace fairway::load {

struct NamedCheck {
    CheckIndex index = 0;
    Place place;
    bool usable = true;    ///< false: already refused, so nothing more is said about what refers to it
    bool in_place = false; ///< written inside an expression
};

struct ServiceNotes {
    Place name, policy, ttl;
    Place failover, failback;                    ///< of the key, or else of the service
    std::optional<Place> standby, start_timeout; ///< where `standby.mode` and `standby.start_timeout` are set
    Service::Standby shipped_standby{};          ///< what the product in `hooks.use` has
    std::string settings_file;                   ///< what a shipped `promote` reads; empty: there is none
    bool checks_usable = true;                   ///< false: one of its checks was refused
    std::optional<Place> families;               ///< where it is said that they are independent
    std::vector<Place> endpoints;
    bool usable = true; ///< false: part of it was refused, and checks that need the whole are left out
};

struct ZoneNotes {
    Place place, soa_minimum;
    Duration negative_ttl{};
    std::size_t name_servers = 0;
    std::size_t records_before_acme = 0; ///< without the records of keys, which the loader may replace
    std::vector<IpAddress> name_server_addresses;
};

struct Binding {
    explicit Binding(Diagnostics& p) : problems(p) {}

    Diagnostics& problems;
    std::string file; ///< as it was named
    Model model;
    Ttl default_ttl;
    CheckTiming default_timing;
    std::map<std::string, NamedCheck, std::less<>> checks;
    std::map<std::string, std::vector<CheckIndex>> unnamed_checks; ///< by probe key
    std::map<std::string, int> unnamed_count;                      ///< by type and port
    std::map<std::string, const Node*, std::less<>> templates;
    std::map<std::string, std::string> checks_by_place; ///< names of those written inside an expression
    /// Services as they would be if every cluster joined. Zones and clients are prepared for them.
    std::vector<Service> patterns;
    std::vector<Policy> team_policies;  ///< that teams can choose; clients are prepared for them, too
    std::vector<ServiceNotes> services; ///< as in model.services
    std::vector<ZoneNotes> zones;       ///< as in model.zones
    Place node_name, node_datacenter, node_role, cluster_section;
    bool node_witness = false;        ///< as `node.role` says, if it has a place
    bool has_cluster_section = false; ///< even one with errors
    bool runbook_said = false;        ///< node.runbook
    std::vector<Name> zone_names;     ///< all there will be, known before the services are read
    mutable ZoneIndex zone_index,
        zone_name_index;                     ///< of model.zones and zone_names; their readers extend them
    std::set<std::string> private_countries; ///< words of `clients.networks` that are not in ISO 3166-1
    std::set<std::string> data_files;        ///< the latency map and the GeoIP databases
    GeoipCache geoip;                        ///< the databases as they were read last
    std::set<std::string> geoip_gaps;        ///< the warnings about what they lack
    DottedNames dotted;                      ///< that may have been meant otherwise

    std::optional<DatacenterIndex> datacenter(std::string_view name,
                                              const Place& place); ///< reports an unknown one
    NamedCheck* check(std::string_view name, const Place& place);  ///< likewise
    std::uint16_t list_of(std::vector<Prefix> networks); ///< index into Clients::lists; equal lists share one
    /// A suggestion compares a word with all names. Only the first errors get one, which bounds that cost.
    bool suggests() const { return problems.errors() < 20; }
    /// The longest zone that holds the name.
    std::optional<std::size_t> zone_of(const Name& name) const;
    /// A domain name in a service's key: without a final dot it is relative to the service's zone, and is
    /// noted where it has others.
    std::optional<Name> name_in_zone(const Node& n, const Name& service);
};

// One reader for each group of keys.
void read_settings(const Mapping& file, Binding& b);    // settings.cpp: node, dns, http, control, state, ...
void read_datacenters(const Mapping& file, Binding& b); // datacenters.cpp
void read_clients(const Mapping& file, Binding& b);     // clients.cpp
void review_locations(Binding& b);                      // there
void read_checks(const Mapping& file, Binding& b);      // checks.cpp
void read_services(const Mapping& file, Binding& b);    // services.cpp
void read_rules(const Mapping& file, Binding& b);       // rules.cpp
void read_groups(const Mapping& file, Binding& b);      // groups.cpp
void note_zone_names(const Mapping& file, Binding& b);  // zones.cpp
void note_private_countries(const Mapping& file, Binding& b); // whom.cpp
void read_zones(const Mapping& file, Binding& b);             // zones.cpp
void review(Binding& b);                                      // review.cpp: what only the whole shows
void review_answer_limits(Binding& b);                        // answer_limits.cpp
void review_conflicts(const Mapping& m, const Check& check);  // check_conflicts.cpp
void split_families(Binding& b);                              // families.cpp: at last, when all is known

/// Appends one service to the model. Returns false if it uses a check that was refused earlier.
bool read_service(const Name& name, const Node::Member& member, Binding& b); // services.cpp
/// Sets what depends on the zones and on other services. It follows each change of the list of services.
void settle_services(Binding& b); // review.cpp
void review_services(Binding& b); // review.cpp: the part of review() that concerns single services

void read_dns(const Mapping& m, Binding& b);        // name_server.cpp
void read_alerts(const Mapping& m, Binding& b);     // alerts.cpp
void read_kubernetes(const Mapping& m, Binding& b); // kubernetes.cpp
void review_external_dns(const Binding& b);         // there
void set_dns_defaults(DnsSettings& dns); // likewise: where there is no `dns`, or for what it leaves out

/// What is wrong with `http` and `control` themselves is reported by read_settings(), and once is enough.
WebSettings read_web(const Node& root, Diagnostics& problems); // settings.cpp

// cluster.cpp
void read_cluster(const Mapping& m, Binding& b); ///< after the node, the datacenters and the references
/// `by_target` says how often a second one name server probes each target.
void review_probes_of_cluster(const Binding& b, const std::map<std::string, double>& by_target);
/// What a cluster means for a service.
void review_cluster(const Binding& b, const Service& s, const Place& place);

// Parts that several groups or services have.
void read_ttl(const Node& n, std::string_view path, Ttl& out, Diagnostics& problems);
void read_timing(const Mapping& m, CheckTiming& out);
/// A name for a datacenter or a check: it becomes a word in commands, metrics and logs.
bool plain_name(const Node& key, Diagnostics& problems);
void readable_file(const Node* n, const std::string& file, Diagnostics& problems);
/// Makes a check of a mapping and gives it a name to be found by, its own if `said` is empty; reports what is
/// wrong with it.
NamedCheck& add_check(const Mapping& m, const std::string& said, const Place& place, bool in_place,
                      Binding& b);

/// Keys of a map, for the nearest word.
template<class M> std::vector<std::string_view> names_of(const M& map) {
    std::vector<std::string_view> out;
    for (const auto& entry : map) out.push_back(entry.first);
    return out;
}

} // namespace fairway::load
