#include "tests/sim/store_story.hpp"

#include <array>

namespace fairway::sim {

namespace {

const std::map<std::string, std::uint32_t> store_site_numbers{{"east", 1}, {"west", 2}, {"eu", 3}};

std::vector<Stands> store_name_servers(NameServers servers) {
    if (servers == NameServers::lone) return {{"ns1", "outside"}};
    if (servers == NameServers::pair) return {{"ns1", "east"}, {"ns2", "west"}};
    return {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
}

std::string store_cluster_keys(NameServers servers) {
    if (servers == NameServers::lone) return no_cluster;
    return servers == NameServers::pair ? as_pair : "";
}

} // namespace

std::string StoreSetup::yaml() const {
    constexpr std::array kinds{"mysql, user: fairway", "cassandra", "kafka"};
    const bool is_ordered = product == StoreProduct::galera && service.find("active_passive") != service.npos;
    return top + with_references + R"(datacenters: {east: {region: r1}, west: {region: r2}, eu: {region: r3}}
clients: {networks: {198.19.1.0/24: {region: r1}, 198.19.2.0/24: {region: r2}, 198.19.3.0/24: {region: r3}}}
checks:
  web: {type: http, port: 8080, rise: 2, hold_down: 0s}
  store: {port: 7000, rise: 2, hold_down: 0s, type: )" +
           kinds.at(static_cast<std::size_t>(product)) + check + (is_ordered ? ", role: any" : "") + R"(}
services:
  api.gtm.example.com: {)" +
           service + R"(, application: web, stateful: store,
    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}, eu: {addresses: [10.3.0.1]}}}
)";
}

StoreStory::StoreStory(StoreSetup wanted)
    : ClusterStory(wanted.yaml(), store_name_servers(wanted.servers), store_cluster_keys(wanted.servers),
                   wanted.seed),
      setup(std::move(wanted)) {
    allow_outages();
    for (const auto& entry : store_site_numbers) {
        members[entry.first] = {};
        world().target(member_in(entry.first)).script = [this, site = entry.first] { return probe(site); };
    }
}

std::string StoreStory::member_in(const std::string& site) {
    return "10." + std::to_string(store_site_numbers.at(site)) + ".0.1:7000";
}

void StoreStory::block(const std::string& site) {
    for (auto& [name, member] : members) member.stalled = member.stalled.value_or(now());
    members.at(site).blocks = true;
}

void StoreStory::repair() {
    for (auto& [name, member] : members) member = {};
}

void StoreStory::restart(const std::string& node, Duration away) {
    stop_node(node);
    runs(away);
    start_node(node);
}

void StoreStory::change_check(const std::string& node) {
    StoreSetup changed = setup;
    changed.check += ", source: 192.0.2.53";
    reload(node, changed.yaml());
}

std::string StoreStory::in_rotation() const {
    std::set<std::string> views;
    for (const std::string& name : running()) {
        std::string view;
        const policies::Report all = report(name);
        for (const policies::EndpointReport& e : all.services.front().endpoints)
            if (e.in_plan) view += (view.empty() ? "" : " ") + e.datacenter;
        views.insert(view);
    }
    std::string text;
    for (const std::string& view : views) text += (text.empty() ? "" : " / ") + view;
    return text;
}

Sight StoreStory::probe(const std::string& site) const {
    if (members.at(site).down) return saying::refused();
    Sight sight = setup.product == StoreProduct::galera      ? galera_member(members.at(site))
                  : setup.product == StoreProduct::cassandra ? cassandra_node(site)
                                                             : kafka_broker(site);
    if (!reports_facts) sight.facts.store = {};
    return sight;
}

Sight StoreStory::galera_member(const Member& member) const {
    Sight sight{.facts = {.quorum = true, .read_only = member.read_only, .synchronous = true}};
    if (!member.read_only) sight.facts.role = Role::primary;
    const Moment reached = std::min(member.stalled.value_or(now()), idle.value_or(now()));
    CommitProgress progress{
        .cluster = "one", .position = static_cast<std::uint64_t>(reached / 1ms), .blocks = member.blocks};
    if (member.stalled) progress.waited = now() - *member.stalled;
    else if (!idle) progress.waited = 0s; // A busy member has a queue.
    if (progress.is_stalled()) sight.facts.cannot_commit = "writes wait";
    sight.facts.store.edit().commits = progress;
    return sight;
}

Sight StoreStory::cassandra_node(const std::string& site) const {
    HintBacklog backlog{.datacenter = "dc-" + site};
    for (const auto& [name, other] : members) {
        if (name == site || other.down) continue;
        if (now() < other.listed_until) backlog.owed_to.push_back("dc-" + name);
        backlog.delivers |= now() < other.delivered_until;
    }
    Sight sight{.facts = {.quorum = true}};
    sight.facts.store.edit().hints = backlog;
    return sight;
}

Sight StoreStory::kafka_broker(const std::string& site) const {
    const Member& own = members.at(site);
    BrokerRoster roster{.cluster = "one", .has_controller = !own.silent};
    if (advertises_address) roster.self = store_site_numbers.at(site);
    for (const auto& [name, other] : members) {
        const bool is_omitted = other.fenced && other.silent < now() - 9s && !own.fenced;
        if (!is_omitted) roster.brokers.push_back(store_site_numbers.at(name));
    }
    Sight sight{.facts = {.quorum = true}};
    if (own.silent) sight = {.outcome = Outcome::degraded, .reason = Reason::no_quorum};
    if (partition_needs_all && roster.brokers.size() < members.size())
        sight = {.outcome = Outcome::fail, .reason = Reason::no_quorum, .facts = {.quorum = false}};
    sight.facts.system = roster.cluster;
    sight.facts.store.edit().roster = roster;
    return sight;
}

} // namespace fairway::sim
