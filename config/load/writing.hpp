// What the files of a configuration say, in forms that can be compared: as lines (config/difference.hpp), and
// as hashes of its sections, by which the nodes of a cluster compare their files.
#pragma once

#include "config/difference.hpp"
#include "config/load/node.hpp"

#include <cstdint>
#include <map>

namespace fairway::load {

/// `include` itself is left out: where a key is written makes no difference.
Written written_in(const Node& root);

/// Comments, layout and the order of keys do not count, nor do the settings that belong to one machine.
std::map<std::string, std::uint64_t> section_hashes(const Node& document);

} // namespace fairway::load
