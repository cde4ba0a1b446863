// Spells a command as an operator types it.
#pragma once

#include "policies/command.hpp"

#include <span>
#include <string>

namespace fairway::policies {

/// Returns a line such as "fairwayctl failover shop.gtm.example.com --to west --while-frozen". Of the
/// commands that set an override, only `weight` is supported.
std::string to_string(const Command& command);

/// Returns the command that ends the override. It passes the freezes among `all`.
std::string end_command(const Override& o, std::span<const Override> all);

} // namespace fairway::policies
