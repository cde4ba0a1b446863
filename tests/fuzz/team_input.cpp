// The input is the body of a team's name, or a stored document.
#include "config/load/source.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/yaml.hpp"
#include "config/probe_spec.hpp"
#include "daemon/teams/document_text.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

constexpr const char* team_configuration = R"(
zones: {example.com: {nameservers: {ns1: [192.0.2.53]}}}
datacenters: {east: {}, west: {}, eu: {}}
checks: {db: {type: postgres}, program: {type: exec, command: [/bin/true]}}
templates: {web: {policy: weighted, application: {type: http}}, other: {policy: all, application: program}}
teams: {shop: {names: [shop.example.com], networks: {east: [10.1.0.0/24], west: [10.2.0.0/24]}, templates: [web]}}
)";

load::TeamBinder& fuzzed_binder() {
    static const auto binder = [] {
        Diagnostics problems;
        load::Source source(
            load::parse_yaml(team_configuration, "fairway.yaml", problems).value_or(load::Node()),
            "fairway.yaml", Diagnostics());
        require(source.bind({}, problems) != nullptr, "the configuration is valid");
        return source.teams();
    }();
    return *binder;
}

void check_bound_service(const load::BoundName& bound, const Team& team) {
    Model model = fuzzed_binder().settings();
    std::map<const Check*, CheckIndex> indexes;
    load::append_team_service(model, bound, indexes);
    for (const Service& s : model.services) {
        require(!s.stateful && s.hooks.empty() && !s.load && !s.follows_primary(),
                "a service has no database");
        for (const Endpoint& e : s.endpoints)
            for (std::size_t c = 0; c < model.checks.size(); ++c)
                for (const ProbeSpec& probe : probe_specs(model, s, e, static_cast<CheckIndex>(c))) {
                    const auto* address = std::get_if<IpAddress>(&probe.target);
                    require(address && team.permits(e.datacenter, *address),
                            "a probe stays inside the networks");
                    require(probes_network(probe.check->kind) && !probe.check->proxy &&
                                probe.check->team == team.name,
                            "a check is the team's own, and connects directly");
                }
    }
}

} // namespace

std::size_t check_team(std::string_view input) {
    if (const TeamDocumentPtr document = daemon::parse_team_document(input)) {
        require(daemon::parse_team_document(daemon::document_text(*document).whole()) != nullptr,
                "a document can be written again");
        return 1;
    }
    TeamProblems problems;
    const auto tree = load::read_json_tree(input, load::limits_of_name, problems);
    if (!tree) return 0;
    const std::string body = load::json_of_tree(*tree);
    require(body.find_first_of("\t\n") == std::string::npos, "a body fits into a field of the document");
    const Team& team = fuzzed_binder().settings().teams.front();
    const Name name = team.names.front();
    const auto bound = fuzzed_binder().bind(team, name, {body, {{.bytes = {10, 2, 0, 9}}}});
    if (!bound->problems.empty()) return 0;
    for (std::size_t i = 0; i < bound->records.size(); ++i)
        require(std::ranges::equal(bound->records[i].owner, name.wire()) &&
                    bound->records[i].type != rrtype::ns,
                "a record is at the name, and delegates nothing");
    check_bound_service(*bound, team);
    return 1;
}

} // namespace fairway::fuzz
