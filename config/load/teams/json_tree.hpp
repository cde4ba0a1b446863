// JSON as the tree that the readers of the configuration take, and the way back. Pure.
#pragma once

#include "config/load/node.hpp"
#include "config/team.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::load {

struct JsonLimits {
    std::size_t bytes = 0, values = 0, depth = 0;
    bool pointers = false; ///< The `file` of each node is its JSON pointer, so that diagnostics have it.
};
inline constexpr JsonLimits limits_of_name{.bytes = 16 << 10, .values = 2000, .depth = 12, .pointers = true};
inline constexpr JsonLimits limits_of_list{.bytes = 1 << 20, .values = 100'000, .depth = 14};

/// Keeps the order of the keys. Returns nullopt, and adds one problem, if the text is malformed, exceeds a
/// limit, repeats a key or has a control character in a string. A leading BOM is ignored.
std::optional<Node> read_json_tree(std::string_view text, const JsonLimits& limits, TeamProblems& problems);

/// JSON on one line. An unquoted scalar is a string unless it is a number, true or false.
std::string json_of_tree(const Node& node);

/// Whether JSON reads the text as a number, true or false.
bool is_json_literal(std::string_view text);

/// "/KEY", escaped as in RFC 6901.
std::string pointer_step(std::string_view key);

} // namespace fairway::load
