#include "config/load/teams/endpoints.hpp"

#include "config/load/kubernetes/joined_services.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/teams/records.hpp"

#include <algorithm>
#include <utility>

namespace fairway::load {
namespace {

Node scalar_at(const Node& place, std::string text) {
    return {.kind = Node::Kind::scalar, .line = place.line, .file = place.file, .text = std::move(text)};
}

Node* editable_value(Node& mapping, std::string_view key) {
    const auto found = std::ranges::find_if(mapping.members, [&](auto& m) { return m.key.text == key; });
    return found == mapping.members.end() ? nullptr : &found->value;
}

void add_endpoint_address(Node& endpoint, const IpAddress& address) {
    endpoint.kind = Node::Kind::mapping;
    if (!endpoint.find("addresses"))
        endpoint.members.push_back({scalar_at(endpoint, "addresses"), {.file = endpoint.file}});
    Node& list = *editable_value(endpoint, "addresses");
    if (list.is_scalar()) list = {.file = list.file, .items = {list}};
    if (list.kind == Node::Kind::null) list.kind = Node::Kind::sequence;
    const auto is_it = [&](const Node& item) {
        return IpAddress::parse((item.find("address") ? *item.find("address") : item).text) == address;
    };
    if (std::ranges::none_of(list.items, is_it)) list.items.push_back(scalar_at(list, address.to_string()));
}

bool is_set_true(const Node* value) { return value && value->text == "true"; }

} // namespace

void prepare_endpoints(const Node& document, const Team& team, const Model& model, Node& service,
                       std::set<IpAddress>& registered, TeamProblems& problems) {
    if (const Node* inherited = service_key(document, service, "endpoints");
        inherited && !service.find("endpoints"))
        service.members.push_back({scalar_at(service, "endpoints"), *inherited});
    Node* endpoints = editable_value(service, "endpoints");
    if (!endpoints) return;
    for (auto& [key, endpoint] : endpoints->members) {
        const std::string pointer = "/service/endpoints" + pointer_step(key.text);
        const auto datacenter = model.find_datacenter(key.text);
        if (!datacenter || !endpoint.is_mapping()) continue;
        std::erase_if(endpoint.members, [](const Node::Member& m) {
            return m.key.text == "addresses" && m.value.is_sequence() && m.value.items.empty();
        });
        if (endpoint.find("cname")) {
            // A probe of the name would connect to wherever that points.
            if (is_set_true(endpoint.find("unchecked")) ||
                is_set_true(service_key(document, service, "unchecked")))
                continue;
            problems.push_back({TeamProblem::Kind::denied, pointer + "/cname",
                                "a team's `cname` is not probed. Add `unchecked: true` to the endpoint"});
            std::erase_if(endpoint.members, [](const Node::Member& m) { return m.key.text == "unchecked"; });
            endpoint.members.push_back({scalar_at(endpoint, "unchecked"), scalar_at(endpoint, "true")});
        } else if (!team.networks.contains(*datacenter)) {
            problems.push_back({TeamProblem::Kind::denied, pointer,
                                "the team " + team.name + " has no `networks` in " + key.text});
        } else if (!endpoint.find("alias")) {
            for (const IpAddress& address : std::exchange(registered, {})) {
                if (team.permits(*datacenter, address)) add_endpoint_address(endpoint, address);
                else registered.insert(address);
            }
        }
    }
}

bool fill_vacant_endpoints(Node& service) {
    Node* endpoints = editable_value(service, "endpoints");
    if (!endpoints) return false;
    bool any = false;
    for (Node::Member& endpoint : endpoints->members) {
        if (has_source(endpoint.value)) continue;
        add_endpoint_address(endpoint.value, {.bytes = {192, 0, 2, 1}});
        any = true;
    }
    return any;
}

void review_team_addresses(const Team& team, const Model& model, const Service& service,
                           TeamProblems& problems) {
    using enum TeamProblem::Kind;
    std::size_t count = 0;
    for (const Endpoint& e : service.endpoints) {
        const std::string& datacenter = model.datacenters[e.datacenter].name;
        count += e.addresses.size();
        for (const IpAddress& address : e.addresses)
            if (!team.permits(e.datacenter, address))
                problems.push_back({denied, "/service/endpoints" + pointer_step(datacenter) + "/addresses",
                                    address.to_string() + " is outside the `networks` of the team " +
                                        team.name + " in " + datacenter});
    }
    for (const IpAddress& address : service.on_all_down.addresses)
        if (!team.permits_anywhere(address))
            problems.push_back({denied, "/service/on_all_down/static",
                                address.to_string() + " is outside the `networks` of the team " + team.name});
    if (std::max(count, service.on_all_down.addresses.size()) > most_records_of_team_name)
        problems.push_back({conflict, "/service/endpoints",
                            "a team's service may have at most " + std::to_string(most_records_of_team_name) +
                                " addresses"});
}

} // namespace fairway::load
