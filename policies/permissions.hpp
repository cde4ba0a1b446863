// What the holder of a limited token may do. Reading is always permitted.
#pragma once

#include "config/model.hpp"
#include "policies/command.hpp"

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::policies {

struct Permissions {
    using Names = std::set<std::string, std::less<>>;
    std::optional<Names> commands{}; ///< of permission_names(); unset: all, including those of later versions
    std::optional<Names> services{}; ///< domain names; unset: all
    std::string team{}; ///< not empty: `commands` is set, and applies only to the names of this team
};

/// The commands of fairwayctl that a token can be limited to. Each includes the command that undoes it.
std::vector<std::string_view> permission_names();

/// All that the token of a team may have.
Permissions::Names team_permissions();

/// With a team's token limited to those of its services whose answers move no database and no other service.
Permissions with_team_services(Permissions permissions, const Model& model);

/// Whether the command can be limited to services. The others affect the whole name server.
bool is_of_services(std::string_view permission);

/// Why a POST to /v1/ROUTE is not permitted, or an empty string.
std::string route_denial(const Permissions& permissions, std::string_view route);

/// Why the command is not permitted, or an empty string. `affected` are the titles of the services that it
/// would affect, including the other members of a group.
std::string command_denial(const Permissions& permissions, const Command& command,
                           std::span<const std::string> affected);

} // namespace fairway::policies
