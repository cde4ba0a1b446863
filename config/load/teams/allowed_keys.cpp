#include "config/load/teams/allowed_keys.hpp"

#include "config/load/schema.hpp"
#include "config/sentence.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace fairway::load {
namespace {

// A key belongs here only if it cannot name a file, a program, a secret or a host to connect to, and cannot
// tie the service to another one. docs/teams.md lists them.
constexpr auto team_keys = std::to_array<std::string_view>({
    "services.*.use",
    "services.*.policy",
    "services.*.policy.type",
    "services.*.policy.order",
    "services.*.policy.order.[]",
    "services.*.policy.margin",
    "services.*.policy.margin.absolute",
    "services.*.policy.margin.relative",
    "services.*.policy.datacenters",
    "services.*.policy.datacenters.[]",
    "services.*.policy.sticky",
    "services.*.policy.weights",
    "services.*.policy.weights.*",
    "services.*.ttl",
    "services.*.ttl.min",
    "services.*.ttl.max",
    "services.*.application",
    "services.*.application.all",
    "services.*.application.any",
    "services.*.application.at_least",
    "services.*.application.of",
    "services.*.unchecked",
    "services.*.on_all_down",
    "services.*.on_all_down.static",
    "services.*.on_all_down.static.[]",
    "services.*.failback",
    "services.*.failback.mode",
    "services.*.failback.after",
    "services.*.min_healthy",
    "services.*.ramp",
    "services.*.ramp.steps",
    "services.*.ramp.steps.[]",
    "services.*.ramp.hold",
    "services.*.endpoints",
    "services.*.endpoints.*",
    "services.*.endpoints.*.addresses",
    "services.*.endpoints.*.addresses.[]",
    "services.*.endpoints.*.addresses.[].address",
    "services.*.endpoints.*.addresses.[].unchecked",
    "services.*.endpoints.*.addresses.[].weight",
    "services.*.endpoints.*.alias",
    "services.*.endpoints.*.cname",
    "services.*.endpoints.*.select",
    "services.*.endpoints.*.backup",
    "services.*.endpoints.*.weight",
    "services.*.endpoints.*.unchecked",
    "services.*.endpoints.*.host",
    "checks.*.type",
    "checks.*.port",
    "checks.*.interval",
    "checks.*.timeout",
    "checks.*.retest",
    "checks.*.hold_down",
    "checks.*.fall",
    "checks.*.rise",
    "checks.*.path",
    "checks.*.status",
    "checks.*.status.[]",
    "checks.*.body",
    "checks.*.host",
    "checks.*.tls",
    "checks.*.tls.mode",
});

constexpr auto team_check_types = std::to_array<std::string_view>({"http", "https", "tcp", "tls", "grpc"});
constexpr std::string_view application_path = "services.*.application";

bool is_team_key(std::string_view path) { return std::ranges::count(team_keys, path) > 0; }

class KeyFilter {
  public:
    explicit KeyFilter(TeamProblems& problems) : problems_(problems) {}

    void filter(Node& node, const std::string& path) {
        if (path == application_path) filter_expression(node);
        else filter_children(node, path);
    }

  private:
    void report(TeamProblem::Kind kind, const Node& at, std::string message) {
        problems_.push_back({kind, at.place().file, std::move(message)});
    }

    void filter_children(Node& node, const std::string& path) {
        for (Node::Member& member : std::exchange(node.members, {})) {
            const std::string any = path + ".*", own = path + "." + member.key.text;
            if (!find_key(any) && !is_allowed(member.key, path)) continue;
            filter(member.value, find_key(any) ? any : own);
            node.members.push_back(std::move(member));
        }
        const bool has_expressions = path.starts_with(application_path);
        for (Node& item : node.items)
            filter(item, has_expressions ? std::string(application_path) : path + ".[]");
    }

    /// Compares names, not paths: a key may have a dot.
    bool is_allowed(const Node& key, const std::string& parent) {
        std::vector<std::string_view> allowed;
        bool exists = false;
        for (const Key* k : children(parent)) {
            exists |= k->name() == key.text;
            if (is_team_key(k->path) && k->name() != "[]") allowed.push_back(k->name());
        }
        if (std::ranges::count(allowed, key.text) > 0) return true;
        if (exists) report(TeamProblem::Kind::denied, key, "a team may not set `" + key.text + "`");
        else report(TeamProblem::Kind::invalid, key, "there is no key " + with_nearest(key.text, allowed));
        return false;
    }

    void filter_expression(Node& node) {
        const Node* type = node.find("type");
        if (node.is_scalar()) {
            report(TeamProblem::Kind::denied, node,
                   "a team may not use a check by its name. Write the check here, or `use` a template");
            replace_check(node);
        } else if (type && !(type->is_scalar() && is_check_type_for_teams(type->text))) {
            report(TeamProblem::Kind::denied, *type,
                   "the `type` of a team's check must be " +
                       listed({team_check_types.begin(), team_check_types.end()}, "or"));
            replace_check(node);
        } else {
            const bool had_keys = !node.members.empty();
            filter_children(node, type ? "checks.*" : std::string(application_path));
            if (had_keys && node.members.empty()) replace_check(node);
        }
    }

    /// A harmless check stands in, so that the rest of the service is read and its problems are reported.
    static void replace_check(Node& node) {
        const auto word = [&](const char* text) {
            return Node{.kind = Node::Kind::scalar, .file = node.file, .text = text};
        };
        node = {.kind = Node::Kind::mapping, .file = node.file, .members = {{word("type"), word("http")}}};
    }

    TeamProblems& problems_;
};

} // namespace

std::span<const std::string_view> keys_for_teams() { return team_keys; }

bool is_check_type_for_teams(std::string_view type) { return std::ranges::count(team_check_types, type) > 0; }

void remove_denied_keys(Node& service, TeamProblems& problems) {
    KeyFilter(problems).filter(service, "services.*");
}

} // namespace fairway::load
