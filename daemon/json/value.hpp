// Writes the small JSON objects that fairwayctl and the daemon's processes send.
#pragma once

#include "config/json/value.hpp"

#include <map>
#include <utility>
#include <variant>

namespace fairway::daemon {

using fairway::JsonValue;

/// An object as text: {"service":"a.example.com","force":true}. Empty texts and flags that are not set
/// are left out.
using JsonField = std::pair<const char*, std::variant<std::string, bool, std::map<std::string, unsigned>>>;
std::string json_object(const std::vector<JsonField>& fields);

} // namespace fairway::daemon
