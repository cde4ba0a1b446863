#include "policies/permissions.hpp"

#include "config/title.hpp"
#include "policies/commands.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

struct PermissionRow {
    std::string_view route, name;
    bool of_services = false;
};

/// The commands, and the routes that do not reach the engine.
const std::vector<PermissionRow>& permission_rows() {
    static const std::vector<PermissionRow> rows = [] {
        std::vector<PermissionRow> all;
        for (const CommandKind& kind : command_kinds())
            all.push_back({kind.route, kind.permission, kind.of_services});
        all.insert(all.end(), {{"latency", "latency"},
                               {"reload", "reload"},
                               {"upgrade", "upgrade"},
                               {"compare", "check-config"},
                               {"test-page", "test-page"},
                               {"kubernetes-accept", "kubernetes"},
                               {"external-dns", "kubernetes"},
                               {"names", "names"},
                               {"addresses", "addresses"},
                               {"acme", "acme"}});
        return all;
    }();
    return rows;
}

std::string limit_text(const Permissions::Names& names) {
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return "this token is limited to " + (text.empty() ? "reading" : text);
}

/// Whether the command would also apply to services that are configured later.
bool has_open_scope(const Command& command) {
    const auto* set = std::get_if<SetOverride>(&command.what);
    const auto* end = std::get_if<EndOverride>(&command.what);
    return (set && set->scope.service.empty()) || (end && end->scope.service.empty());
}

} // namespace

std::vector<std::string_view> permission_names() {
    std::vector<std::string_view> names;
    for (const PermissionRow& row : permission_rows())
        if (std::ranges::count(names, row.name) == 0) names.push_back(row.name);
    return names;
}

Permissions::Names team_permissions() { return {"names", "addresses", "acme", "drain", "weight"}; }

Permissions with_team_services(Permissions permissions, const Model& model) {
    if (permissions.team.empty()) return permissions;
    permissions.services.emplace();
    for (const Service& s : model.services)
        if (s.team == permissions.team && !s.stateful && s.hooks.empty() && !s.group)
            permissions.services->insert(s.name.to_string());
    return permissions;
}

bool is_of_services(std::string_view permission) {
    const auto row = std::ranges::find(permission_rows(), permission, &PermissionRow::name);
    return row != permission_rows().end() && row->of_services;
}

std::string route_denial(const Permissions& permissions, std::string_view route) {
    route = route.substr(0, route.find('/'));
    const auto row = std::ranges::find(permission_rows(), route, &PermissionRow::route);
    const std::string_view name = row == permission_rows().end() ? "" : row->name;
    if (permissions.commands && !permissions.commands->contains(name))
        return limit_text(*permissions.commands);
    if (permissions.services && !is_of_services(name))
        return limit_text(*permissions.services) + ", and the command affects all services";
    return {};
}

std::string command_denial(const Permissions& permissions, const Command& command,
                           std::span<const std::string> affected) {
    if (command.while_frozen && permissions.commands && !permissions.commands->contains("freeze"))
        return limit_text(*permissions.commands) + ", and --while-frozen needs the permission freeze";
    if (!permissions.services) return {};
    const std::string limit = permissions.team.empty()
                                  ? limit_text(*permissions.services)
                                  : "this token is limited to the services of the team " + permissions.team +
                                        " that have no database, hooks or group";
    if (has_open_scope(command) || affected.empty())
        return limit + ", and the command is not about one of them";
    for (const std::string& title : affected)
        if (std::ranges::none_of(*permissions.services,
                                 [&](const std::string& own) { return means(own, title); }))
            return limit + ", and the command affects " + title;
    return {};
}

} // namespace fairway::policies
