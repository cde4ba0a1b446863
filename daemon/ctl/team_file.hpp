// The file of `fairwayctl apply` and `fairwayctl names`: YAML with the sections `services` and `records`.
#pragma once

#include "config/load/node.hpp"

#include <optional>
#include <string>

namespace fairway::ctl {

/// The mapping `names` of /v1/names, with the places of the file. Nullopt: `problems` says why.
std::optional<load::Node> read_team_file(const std::string& file, Diagnostics& problems);

/// The place of a JSON pointer into the request, or of the nearest value above it.
Place place_in_team_file(const load::Node& names, std::string_view pointer);

/// The file that stores these names again.
std::string team_file_text(const load::Node& names);

} // namespace fairway::ctl
