#include "config/load/teams/section.hpp"

#include "config/load/draft.hpp"
#include "config/load/idna.hpp"
#include "config/load/kubernetes/joined.hpp"
#include "config/url.hpp"

#include <algorithm>
#include <array>

namespace fairway::load {
namespace {

/// Keys that would tie a team's service to a database, a program or a cluster, or would split it in two.
constexpr std::array<std::string_view, 7> keys_no_team_inherits{"hooks", "stateful",   "database", "standby",
                                                                "load",  "kubernetes", "families"};

bool domains_overlap(const Name& a, const Name& b) { return a.is_under(b) || b.is_under(a); }

void read_team_names(const Mapping& m, Team& team, Binding& b) {
    for (const Node& item : m.items("names")) {
        std::string why;
        const auto name = item.is_scalar() ? parse_host(item.text, why) : std::nullopt;
        if (!name || name->is_root() || item.text.find('*') != std::string::npos) {
            wrong(item, *find_key("teams.*.names.[]"), b.problems);
            continue;
        }
        if (!closest_zone(*name, b.zone_names))
            b.problems.error(item.place(), name->to_string() + " lies in none of the zones");
        for (const Team& other : b.model.teams)
            if (std::ranges::any_of(other.names, [&](const Name& n) { return domains_overlap(n, *name); }))
                b.problems.error(item.place(),
                                 name->to_string() + " overlaps the names of the team " + other.name);
        team.names.push_back(*name);
    }
    if (const Node* names = m.get("names"); names && names->is_sequence() && names->items.empty())
        m.refuse("names", "at least one name");
}

void read_team(const Mapping::Entry& entry, Binding& b) {
    Team team{.name = std::string(entry.name), .names = {}};
    plain_name({.kind = Node::Kind::scalar,
                .line = entry.place.line,
                .column = entry.place.column,
                .file = entry.value->file,
                .text = team.name},
               b.problems);
    const Mapping m(*entry.value, "teams.*", b.problems);
    read_team_names(m, team, b);
    if (const auto networks = m.section("networks"))
        for (const auto& e : networks->entries())
            if (const auto datacenter = b.datacenter(e.name, e.place))
                read_value(*e.value, *find_key("teams.*.networks.*"), team.networks[*datacenter], b.problems);
    m.read("templates", team.templates);
    m.read("max_targets", team.max_targets);
    b.model.teams.push_back(std::move(team));
}

std::set<IpAddress> addresses_of_name_servers(const Binding& b) {
    const Model& model = b.model;
    std::set<IpAddress> all;
    const auto add = [&](const std::string& host) {
        if (const auto address = IpAddress::parse(host)) all.insert(*address);
    };
    for (const ZoneNotes& zone : b.zones)
        all.insert(zone.name_server_addresses.begin(), zone.name_server_addresses.end());
    for (const ClusterNode& node : model.cluster.nodes) add(node.host);
    for (const std::string& url : model.cluster.etcd.endpoints) add(Url::parse(url).value_or(Url()).host);
    for (const auto* sockets :
         {&model.dns.listen, &model.http.listen, &model.control.listen, &model.cluster.listen})
        for (const SocketAddress& socket : *sockets) all.insert(socket.ip);
    return all;
}

std::set<Name> names_of_name_servers(const Model& model) {
    std::set<Name> all;
    for (const Zone& zone : model.zones)
        for (std::size_t i = 0; i < zone.records.size(); ++i)
            if (const RecordView r = zone.records[i];
                r.type == rrtype::ns && std::ranges::equal(r.owner, zone.name.wire()))
                all.insert(Name::from_wire(r.rdata).value_or(Name()));
    return all;
}

/// Without a shared store, each name server would get only the writes that were sent to it.
void review_team_storage(const Team& team, const Place& place, Binding& b) {
    if (b.model.cluster && !b.model.cluster.etcd)
        return b.problems.error(place, "the nodes of a cluster store the names of teams in etcd. Add "
                                       "`cluster.etcd`, or remove `teams`");
    if (b.has_cluster_section || b.model.node.runbook) return;
    for (std::size_t z = 0; z < b.zones.size(); ++z) {
        const Zone& zone = b.model.zones[z];
        const auto is_in_zone = [&](const Name& n) { return b.zone_of(n) == z || zone.name.is_under(n); };
        if (b.zones[z].name_servers > 1 && !zone.transfer.on() && std::ranges::any_of(team.names, is_in_zone))
            b.problems.error(place, "the zone " + zone.name.to_string() +
                                        " has several name servers, and only one would get a team's write. "
                                        "Link them with `cluster` and `cluster.etcd`. If this is the only "
                                        "Fairway that serves the zone, add `node: {runbook: true}`");
    }
}

void review_team_names(const Team& team, const Place& place, const std::set<Name>& servers,
                       const JoinRules& rules, Binding& b) {
    for (const Name& server : servers)
        if (team.owns(server))
            b.problems.error(place,
                             "the names of a team must not cover the name server " + server.to_string());
    for (const JoinRules::Rule& rule : rules.all())
        for (const std::string& text : rule.names) {
            const bool below = text.starts_with("*.");
            const Name name = Name::parse(below ? text.substr(2) : text).value_or(Name());
            const auto collides = [&](const Name& n) {
                return name.is_under(n) || (below && n.is_under(name));
            };
            if (std::ranges::any_of(team.names, collides))
                b.problems.error(place, "the names of a team must not overlap `" + text +
                                            "` of `kubernetes.services`");
        }
}

void review_team_templates(const Team& team, const Place& place, Binding& b) {
    for (const std::string& name : team.templates) {
        const auto found = b.templates.find(name);
        if (found == b.templates.end()) {
            b.problems.error(place, "there is no template " + with_nearest(name, names_of(b.templates)));
            continue;
        }
        for (const std::string_view key : keys_no_team_inherits)
            if (found->second->find(key))
                b.problems.error(place, "the template `" + name + "` has `" + std::string(key) +
                                            "`, so a team cannot use it");
    }
}

} // namespace

void read_teams(const Mapping& file, Binding& b) {
    if (const auto teams = file.section("teams"))
        for (const Mapping::Entry& entry : teams->entries()) read_team(entry, b);
}

void note_team_policies(Binding& b) {
    if (b.model.teams.empty()) return;
    b.team_policies.emplace_back(Geo{}); // without branches it asks for all that `latency` does
    for (const auto& [name, node] : b.templates) {
        const auto is_granted = [&, &name = name](const Team& t) {
            return std::ranges::count(t.templates, name) > 0;
        };
        const Node* policy = node->find("policy");
        if (!policy || std::ranges::none_of(b.model.teams, is_granted)) continue;
        Draft draft;
        draft.notes.usable = false;
        for (std::size_t i = 0; i < b.model.datacenters.size(); ++i) {
            draft.service.endpoints.emplace_back().datacenter = static_cast<DatacenterIndex>(i);
            draft.notes.endpoints.emplace_back();
        }
        read_policy(Mapping({}, {{"policy", {}, policy}}, "services.*", b.problems, Mapping::Extent::part),
                    draft, b);
        b.team_policies.push_back(std::move(draft.service.policy));
    }
}

void review_teams(const Mapping& file, const JoinRules& rules, Binding& b) {
    if (b.model.teams.empty()) return;
    const std::set<Name> servers = names_of_name_servers(b.model);
    const std::set<IpAddress> addresses = addresses_of_name_servers(b);
    for (Team& team : b.model.teams) {
        const Node& node = *file.get("teams")->find(team.name);
        const auto place_of = [&](const char* key) {
            return (node.find(key) ? *node.find(key) : node).place();
        };
        team.own_addresses = addresses;
        review_team_storage(team, b.model.cluster ? file.place_of("teams") : place_of("names"), b);
        review_team_names(team, place_of("names"), servers, rules, b);
        review_team_templates(team, place_of("templates"), b);
    }
}

} // namespace fairway::load
