// The Model: one configuration, complete, checked and immutable.
//
// config/load/ makes it; everything else only reads it, from any thread. Names of things are resolved to
// indices into the vectors below, so that nothing that decides or answers looks up a string.
#pragma once

#include "config/address.hpp"
#include "config/check.hpp"
#include "config/clients.hpp"
#include "config/cluster.hpp"
#include "config/copy_on_write.hpp"
#include "config/kubernetes.hpp"
#include "config/limits.hpp"
#include "config/name.hpp"
#include "config/policy.hpp"
#include "config/record.hpp"
#include "config/team.hpp"
#include "config/time.hpp"
#include "config/title.hpp"
#include "config/transfer.hpp"
#include "config/unheard.hpp"
#include "config/zone_key.hpp"

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace fairway {

using DatacenterIndex = std::uint16_t;
using ServiceIndex = std::uint32_t;
using CheckIndex = std::uint16_t;

/// Who this node is and where it stands.
struct Node {
    std::string name;                          ///< default: the host's name
    std::optional<DatacenterIndex> datacenter; ///< unset: outside all of them
    bool runbook = false;                      ///< it may run hooks in a cluster, or else is the only Fairway
};

/// DNS cookies (RFC 7873, 9018). Servers that answer for one another share the secrets.
struct CookieSettings {
    using Secret = std::array<std::uint8_t, 16>; ///< a key of SipHash; never shown
    std::vector<Secret> secrets; ///< the first makes cookies, all are believed; empty: no cookies
    bool required = false;       ///< who knows cookies gets its answer by UDP only with a valid one
};

/// What TXT questions of class CH are told (RFC 4892); what is empty is REFUSED.
struct ChaosSettings {
    std::string version;  ///< version.bind, version.server
    std::string identity; ///< id.server, hostname.bind
};

/// Response rate limiting: how many responses of each class one client network gets by UDP.
struct RateLimitSettings {
    enum class Class : std::uint8_t { answer, nodata, nxdomain, referral, error };
    static constexpr std::size_t classes = 5;
    std::array<unsigned, classes> rates{}; ///< a second; 0: as many as there are
    unsigned slip = 2; ///< each so-manieth response beyond is TC instead of nothing; 0: none
    unsigned ipv4_length = 24, ipv6_length = 56; ///< of a client network
    std::vector<Prefix> exempt;

    bool on() const { return rates != decltype(rates){}; }
};

/// What TCP clients may hold (RFC 7766 section 6.2).
struct TcpSettings {
    unsigned connections = 4000; ///< at once; the one that has been quiet longest makes room for the next
    unsigned per_client = 100;   ///< of one address, or of one IPv6 /64
    Duration idle = 10s;         ///< without a whole query, or with answers that are not taken
    Duration total = 300s;       ///< however busy
    std::vector<Prefix> proxy_from{}; ///< who says for whom it asks, with each connection (PROXY protocol)
};

struct DnsSettings {
    std::vector<SocketAddress> listen; ///< UDP and TCP; 0.0.0.0 and [::] stand for each address there is
    unsigned threads = 0;              ///< UDP workers; 0: one a core
    Duration spin{};                   ///< how long an idle UDP worker looks on before it sleeps
    std::string nsid;                  ///< RFC 5001; empty: none
    CookieSettings cookies;
    ChaosSettings chaos;
    RateLimitSettings rate_limit;
    TcpSettings tcp;
};

struct HttpSettings {
    std::vector<SocketAddress> listen; ///< read-only: /metrics, /healthz, /readyz, /status
};

struct ControlSettings {
    std::string socket = "/run/fairway/control.sock";
    std::vector<SocketAddress> listen; ///< remote control, over TLS and with a token; empty: none
    std::string cert_file, key_file;   ///< PEM, of remote control
    std::string tokens_file;           ///< who may: a line each, "NAME TOKEN"
};

struct StateSettings {
    std::string directory = "/var/lib/fairway";
    Duration journal_keep =
        90 * 24h; ///< of what happened: for the review of an incident, and of the last drill
    unsigned journal_megabytes = 256; ///< then the oldest goes first: a quarter of a million entries
};

/// What a line of the log looks like; under the journal of systemd always the first.
struct LogSettings {
    enum class Format { logfmt, json };
    Format format = Format::logfmt;
};

/// Whom alarms and transitions are told, over HTTP.
struct AlertTarget {
    std::string url;        ///< may hold a secret: nothing but its host is ever shown
    std::string token_file; ///< its first line goes with each request; empty: none
    std::string ca_file;    ///< PEM, of whom its certificate is believed; empty: the system's
    /// What a webhook is posted: every transition, or one message for each change of an incident.
    enum class Format { transitions, incidents };
    Format format = Format::transitions;
    bool operator==(const AlertTarget&) const = default;

    std::string host() const; ///< with the port, if the URL names one
};

struct AlertSettings {
    std::vector<AlertTarget> alertmanagers, webhooks;
    Duration repeat = 60s; ///< Alertmanager is told again what goes on, as Prometheus does
    std::string status_url{}; ///< of the status page, for links; empty: derived from http.listen
    bool heartbeat = false;   ///< Alertmanager also gets an alert that always fires
    bool operator==(const AlertSettings&) const = default;
};

struct ProbeSettings {
    unsigned threads = 0; ///< targets are divided among them; 0: as load::probe_threads() estimates
};

/// What should answer whatever happens to the targets: "tcp://198.51.100.1:53", "icmp://198.51.100.1".
struct SelfDoubtSettings {
    std::vector<SocketAddress> references; ///< by TCP connect, a refusal is an answer; port 0: by an echo
};

/// A zone this node is authoritative for. `records` is complete: SOA and NS at the apex included,
/// whether they came from `nameservers`, from `records:` or from the file.
struct Zone {
    Name name;
    Records records;
    std::vector<ZoneKey> keys{}; ///< that sign it; empty: it is not signed
    std::string key_fault{};     ///< what is wrong with the file of its keys; only at a start
    TransferSettings transfer{};
    std::string key_file{};       ///< the path in `dnssec.key`; empty if the zone has no `dnssec`
    bool publishes_cds = true;    ///< false: `records` has no CDS and CDNSKEY records
    bool explicit_expire = false; ///< the SOA expire comes from `soa.expire` or from a SOA record
    /// The zone that `_acme-challenge` of each service is a CNAME into. These CNAMEs end `records`.
    std::optional<Name> acme_zone{};
    std::size_t team_records = 0; ///< how many records of teams follow all others
    std::string awaited_team{};   ///< This node lacks its names, so it must not offer the zone to secondaries.
};

struct Datacenter {
    std::string name;
    std::string region;
    std::string zone; ///< availability zone: with the region, the failure domain (L21)
    std::optional<Coordinates> coordinates;
    std::optional<double> capacity;
};

/// Three-valued combination of checks (Kleene): what makes an endpoint's tier ready.
struct Expression {
    enum class Op { check, all, any, at_least, negate };
    Op op = Op::check;
    CheckIndex check = 0; ///< for Op::check
    unsigned count = 0;   ///< for Op::at_least
    bool required = true; ///< false: looked at and shown, never decides
    std::vector<Expression> operands;
};

/// One program of the operator's runbook (L18).
struct Hook {
    enum class Step { prepare, fence, promote, after_failover, rejoin, failback, unfence, preflight };
    std::vector<std::string> exec; ///< argv, no shell; empty if `http` is given. argv[0] with a slash is a
                                   ///< path relative to the configuration file
    std::string http;              ///< https:// (http:// to loopback only); empty if `exec` is given
    Duration timeout = 60s;
    bool required = true; ///< fence: without its success nothing is promoted
    bool shipped = false; ///< `exec` is one of the programs that come with Fairway
    std::vector<std::string> environment{}; ///< NAME=VALUE, besides the variables of the switch
    bool operator==(const Hook&) const = default;
};

/// What a service answers when nothing is fit (L8).
struct OnAllDown {
    enum class Mode { as_if_all_up, last_good, all, fixed, nodata, servfail };
    Mode mode = Mode::as_if_all_up;
    std::vector<IpAddress> addresses; ///< for `fixed` (YAML: {static: [...]})
    bool is_set = false;              ///< The configuration has the key.
};

struct Ttl {
    Duration min = 10s; ///< from the first failed probe until quiet for `max`
    Duration max = 10s;
    bool is_set = false; ///< The configuration has the key.
};

/// What a service must keep to when a site is lost; unset: nothing is asked.
struct Objectives {
    std::optional<Duration> rto; ///< without an answer that works
    std::optional<Duration> rpo; ///< of writes that may be lost
};

/// How the share of an endpoint that returned grows back: parts of it, each held for so long. Empty: all at
/// once.
struct Ramp {
    std::vector<double> steps; ///< 0 to 1
    Duration hold = 60s;
};

/// What a service does about the load of its sites.
struct LoadSettings {
    CheckIndex from = 0; ///< what reports it; against the capacity, or where there is none, in parts of 1
    std::optional<double> shed_above; ///< part of the capacity; unset: it is only shown
    double max_share = 1;             ///< of the answers that a site may come to by taking over from others
    Duration lag =
        30s; ///< until a change of shares is seen in the load, at least: longer where it is measured so
};

/// A target named for one check: what it looks at instead of the answered address.
struct Target {
    std::variant<IpAddress, std::string> host;
    std::optional<std::uint16_t> port; ///< else the check's, else its kind's (L6)
};

/// A service in one datacenter.
struct Endpoint {
    /// Which of its healthy addresses an answer has, for each family.
    enum class Select : std::uint8_t { all, weighted, order };

    std::size_t checked() const { return addresses.size() - unchecked_addresses.size(); }
    /// Its addresses are found while Fairway runs.
    bool borrows() const { return alias || object || vacant; }
    std::string source() const; ///< where they are found: "ingress shop/web in east"; empty: here

    DatacenterIndex datacenter = 0;
    std::vector<IpAddress> addresses; ///< what is answered
    std::optional<Name> cname;        ///< answered instead of addresses
    std::optional<Name> alias;        ///< a name whose addresses are ours: see policies/health/alias.hpp
    std::optional<KubernetesObject> object; ///< the same of an object of a cluster
    bool deleted = false; ///< `object` is, and `addresses` are its last ones
    unsigned weight = 1;              ///< 0 counts as excluded (L7)
    std::optional<double> capacity;   ///< in the unit of its load; unset: that of the datacenter
    std::map<CheckIndex, std::vector<Target>> targets;
    bool unchecked = false;
    std::vector<IpAddress> unchecked_addresses; ///< the last of `addresses`: these have no check, on purpose
    /// Of `addresses` those that only clients of some networks get, in place of the others: index into
    /// Clients::lists.
    std::map<IpAddress, std::uint16_t> only_for{};
    /// Set if `object` has joined the service: the weight that it requests, or 0 for a drain.
    std::optional<unsigned> requested_weight{};
    std::optional<unsigned> policy_weight{}; ///< replaces a requested weight above 0
    bool backup = false;                     ///< it is answered only while no other endpoint is healthy
    Select select = Select::all;
    std::map<IpAddress, unsigned> address_weights{}; ///< 1 for an address that is not here
    bool vacant = false;       ///< it names a database, and no object has joined to supply addresses
    bool recreated = false;    ///< `object` is back after a deletion, and has not yet proved to work
    std::string host{};        ///< that its HTTP, gRPC and TLS checks ask for, whatever they say
    std::string routed_host{}; ///< that checks ask for; empty: the name of the service

    std::optional<std::uint16_t> networks_of(const IpAddress& a) const { ///< unset: all clients
        const auto found = only_for.find(a);
        return found == only_for.end() ? std::nullopt : std::optional(found->second);
    }
};

/// How many of an endpoint's addresses of a family have to be healthy: a number, or a share of them.
struct MinHealthy {
    unsigned count = 1;
    double share = 0;
    std::size_t of(std::size_t addresses) const; ///< at least 1, at most all
};

/// A name that is balanced. One whose families are decided apart is two of these, next to each other: the
/// first answers A and has the IPv4 addresses, the second AAAA and the IPv6 ones.
struct Service {
    enum class Consistency { unsaid, strong, eventual };
    enum class Failover { automatic, approval };
    enum class Failback { automatic, delayed, manual }; ///< YAML: auto | delayed | manual
    enum class LostShare { spread, next };
    enum class OnNoPrimary { hold, standby, on_all_down };
    enum class Standby { warm, cold, backup }; ///< `backup` is cold, and its promotion restores a backup

    std::string title() const { return Title{name, family}.to_string(); } ///< as it is told and recorded
    std::optional<EndpointIndex> endpoint_in(DatacenterIndex datacenter) const; ///< nullopt: it has none there

    Name name;
    std::optional<Family> family;  ///< the only one that this half answers
    std::vector<std::string> tags; ///< for overrides
    Policy policy;
    Ttl ttl;
    Consistency consistency = Consistency::unsaid;
    std::optional<Expression> application;
    std::optional<Expression> stateful;
    std::string database; ///< the operator's name for it: equal names are one database, different ones are two
    bool unchecked = false;
    std::vector<Endpoint> endpoints;
    OnAllDown on_all_down;
    MinHealthy min_healthy;
    Objectives objectives;
    std::optional<LostShare>
        lost_share; ///< unset: `spread` where it goes by weight, `next` where there is an order
    std::optional<LoadSettings> load;
    Ramp ramp;
    bool reported_weights = false; ///< `latency` and `geo` obey the weights that checks report

    std::optional<std::uint16_t> group; ///< index into Model::groups: they move together

    /// Its application is probed over the network, and no service of its group follows a primary or has hooks.
    bool moves_freely = false;

    Failover failover = Failover::automatic;
    /// It needs approval by its `failover` or its `promote` hook, or moves together with a service that keeps deleted objects.
    bool guarded = false;
    /// Delays the automatic failover from a lost datacenter. The longest value of a database's services counts.
    std::optional<Duration> failover_after{};
    Failback failback = Failback::delayed;
    Duration failback_after = 300s;
    OnNoPrimary on_no_primary = OnNoPrimary::hold;
    Duration no_primary_hold = 60s;
    Standby standby = Standby::warm;
    Duration start_timeout = 300s; ///< for the application of a cold standby, from the end of its promotion
    std::map<Hook::Step, Hook> hooks;
    /// Its zone lists other name servers that decide on their own: there is neither a cluster nor a zone transfer.
    bool has_unlinked_servers = false;
    /// If objects may join it: the datacenters in order of preference, with those that have not joined.
    std::vector<std::string> join_order;
    unsigned revision = 0; ///< within one configuration, it changes when objects join or leave the service
    std::string team{};    ///< that owns its name; empty: none does
    bool from_api = false; ///< Its team has written it, so it is no evidence about other services.

    /// Gives joined endpoints their requested weights. Returns false, and ignores all drains, if they would
    /// leave nothing to answer. `resolved`: the addresses of objects are known, so one without any does not count.
    bool weigh_joined(bool resolved);
    bool follows_primary() const {
        auto* p = std::get_if<ActivePassive>(&policy);
        return p && p->follow_primary;
    }
    /// It has a hook that stops or promotes a database.
    bool has_data_hooks() const {
        return hooks.contains(Hook::Step::fence) || hooks.contains(Hook::Step::promote) ||
               hooks.contains(Hook::Step::failback);
    }
    /// It applies if no service of the database sets `failover.after`, and outlasts the failover of a router.
    Duration default_failover_delay() const {
        return follows_primary() && failover == Failover::automatic ? Duration(30s) : Duration{};
    }
    bool has_cold_standbys() const { return standby != Standby::warm; }
    /// The deletion of an object does not take its endpoint out of rotation.
    bool keeps_deleted() const {
        return guarded || follows_primary() || (stateful && std::holds_alternative<ActivePassive>(policy));
    }
    /// Its endpoints also outlive the failure of a deleted object's addresses, so that the service stays.
    bool outlives_objects() const { return keeps_deleted() && std::holds_alternative<ActivePassive>(policy); }
};

/// How many of a service's endpoints automation may take out at once (L9).
struct Brake {
    double max_share = 0.5;
    Duration within = 60s;
    bool is_set = false; ///< The configuration has `within`.

    /// By default the brake keeps no failing site of a service that moves freely.
    Brake of(const Service& service) const {
        return {max_share, service.moves_freely && !is_set ? Duration{} : within, is_set};
    }
};

struct Model {
    std::string file; ///< the configuration file it came from, absolute
    Node node;
    Cluster cluster;
    DnsSettings dns;
    HttpSettings http;
    ControlSettings control;
    StateSettings state;
    LogSettings log;
    AlertSettings alerts;
    ProbeSettings probes;
    SelfDoubtSettings self_doubt;
    Brake brake;
    Rules rules;
    std::vector<Datacenter> datacenters;
    std::vector<KubernetesCluster> kubernetes; ///< sorted by name
    std::vector<UnheardSource> unheard;        ///< set by the daemon's loader
    std::vector<UnheardSource> object_sources; ///< likewise: all of them, heard or not
    std::vector<Team> teams;
    /// Names of teams that may exist although this model lacks them. They get SERVFAIL instead of NXDOMAIN.
    std::vector<UnheardSource> unknown_names;
    CopyOnWrite<Clients> clients; ///< a city database has millions of networks
    LearnedSettings learned;
    std::vector<CheckPtr> checks;
    std::vector<Service> services; ///< sorted by name
    std::vector<Group> groups;
    std::vector<Zone> zones;
    /// In a cluster: a hash of each top-level section that should be equal on all nodes.
    std::map<std::string, std::uint64_t> sections;

    std::optional<ServiceIndex> find_service(const Name& name) const;   ///< of two halves that for A
    std::optional<ServiceIndex> find_service(const Title& title) const; ///< a bare name finds no half
    std::optional<ServiceIndex> find_titled(std::string_view title) const;
    /// What answers records of a type: `AAAA` or another.
    std::optional<ServiceIndex> find_answering(const Name& name, std::uint16_t type) const;
    /// How a service, or both its halves, are written; nullopt if there is none that is meant.
    std::optional<std::string> known_title(std::string_view said) const;
    std::optional<DatacenterIndex> find_datacenter(std::string_view name) const;
    const Team* find_team(std::string_view name) const; ///< null: there is none
    const Team* team_of(const Name& name) const;        ///< null: no team owns it
    const Datacenter& datacenter_of(const Service& s, EndpointIndex e) const {
        return datacenters[s.endpoints[e].datacenter];
    }
    /// The service's endpoint in the datacenter of this name; nullopt: it has none there.
    std::optional<EndpointIndex> endpoint_in(const Service& s, std::string_view datacenter) const;
};
using ModelPtr = std::shared_ptr<const Model>;

} // namespace fairway
