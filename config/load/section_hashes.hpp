// Hashes of the configuration's sections, by which the nodes of a cluster compare their files.
#pragma once

#include "config/load/node.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace fairway::load {

/// Comments, layout and the order of keys do not count, nor do the settings that belong to one machine.
std::map<std::string, std::uint64_t> section_hashes(const Node& document);

} // namespace fairway::load
