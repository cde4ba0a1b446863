#include "config/json/prune.hpp"

#include <vector>

namespace fairway {

namespace {

/// The position after the string that begins at `at`.
std::size_t after_json_string(std::string_view text, std::size_t at) {
    for (++at; at < text.size(); ++at) {
        if (text[at] == '"') return at + 1;
        if (text[at] == '\\') ++at;
    }
    return text.size();
}

/// The position of the comma or bracket that ends the field in which `at` lies.
std::size_t end_of_json_field(std::string_view text, std::size_t at) {
    for (std::size_t depth = 0; at < text.size();) {
        const char c = text[at];
        const bool closes = c == '}' || c == ']';
        if (depth == 0 && (closes || c == ',')) break;
        if (closes) --depth;
        else if (c == '{' || c == '[') ++depth;
        at = c == '"' ? after_json_string(text, at) : at + 1;
    }
    return at;
}

} // namespace

std::string pruned_json(std::string_view text, JsonFieldFilter keep) {
    struct Level {
        bool object = false;
        std::string_view parent{}, name{};
    };
    std::vector<Level> open(1);
    std::string out;
    for (std::size_t at = 0; at < text.size();) {
        const char c = text[at];
        Level& level = open.back();
        if (c != '"') {
            if (c == '{' || c == '[') open.push_back({c == '{', level.name, level.name});
            else if ((c == '}' || c == ']') && open.size() > 1) open.pop_back();
            if (c != ' ' && c != '\n' && c != '\r' && c != '\t') out += c;
            ++at;
            continue;
        }
        const std::string_view quoted = text.substr(at, after_json_string(text, at) - at);
        at += quoted.size();
        const bool is_name = level.object && out.back() != ':';
        if (is_name) level.name = quoted.substr(1, quoted.size() - 2);
        if (!is_name || keep(level.parent, level.name)) {
            out += quoted;
            continue;
        }
        at = end_of_json_field(text, at);
        if (out.back() == ',') out.pop_back();
        else if (at < text.size() && text[at] == ',') ++at;
    }
    return out;
}

} // namespace fairway
