#include "config/json/value.hpp"

#include "config/json/parse.hpp"

namespace fairway {

namespace {

using Json = nlohmann::ordered_json;
constexpr auto replace = Json::error_handler_t::replace; ///< bytes that are no UTF-8 never throw

const Json* node(const std::shared_ptr<const void>& p) { return static_cast<const Json*>(p.get()); }

} // namespace

bool json_too_deep(std::string_view text) {
    constexpr int deepest = 100;
    int depth = 0;
    bool quoted = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (quoted && c == '\\') ++i;
        else if (c == '"') quoted = !quoted;
        else if (quoted) continue;
        else if (c == '[' || c == '{') {
            if (++depth > deepest) return true;
        } else if (c == ']' || c == '}') --depth;
    }
    return false;
}

std::size_t count_json_values(std::string_view text) {
    std::size_t values = 1;
    bool quoted = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (quoted && c == '\\') ++i;
        else if (c == '"') quoted = !quoted;
        else if (!quoted && (c == ',' || c == '[' || c == '{')) ++values;
    }
    return values;
}

std::optional<JsonValue> JsonValue::parse(std::string_view text) {
    const auto root = std::make_shared<Json>(parse_json(text));
    return root->is_discarded() ? std::nullopt : std::optional(JsonValue(root));
}

std::optional<JsonValue> JsonValue::parse_sorted(std::string_view text) {
    const auto root = std::make_shared<Json>(parse_json<nlohmann::json>(text));
    return root->is_discarded() ? std::nullopt : std::optional(JsonValue(root));
}

bool JsonValue::is_null() const { return !node_ || node(node_)->is_null(); }
bool JsonValue::is_object() const { return node_ && node(node_)->is_object(); }
bool JsonValue::is_text() const { return node_ && node(node_)->is_string(); }
bool JsonValue::is_flag() const { return node_ && node(node_)->is_boolean(); }

JsonValue JsonValue::at(std::string_view key) const {
    if (!is_object()) return {};
    const auto found = node(node_)->find(key);
    return found == node(node_)->end() ? JsonValue() : child(&*found);
}

std::vector<JsonValue> JsonValue::items() const {
    std::vector<JsonValue> all;
    if (!node_ || !node(node_)->is_array()) return all;
    for (const auto& item : *node(node_)) all.push_back(child(&item));
    return all;
}

std::vector<std::string> JsonValue::keys() const {
    std::vector<std::string> all;
    if (is_object())
        for (const auto& [key, value] : node(node_)->items()) all.push_back(key);
    return all;
}

std::string JsonValue::text() const {
    if (is_null()) return {};
    return is_text() ? node(node_)->get<std::string>() : node(node_)->dump(-1, ' ', false, replace);
}

bool JsonValue::flag(std::string_view key) const {
    const JsonValue v = at(key);
    return v.is_flag() && node(v.node_)->get<bool>();
}

std::optional<double> JsonValue::number(std::string_view key) const {
    const JsonValue v = at(key);
    if (!v.node_ || !node(v.node_)->is_number()) return std::nullopt;
    return node(v.node_)->get<double>();
}

std::string JsonValue::pretty() const { return node_ ? node(node_)->dump(2, ' ', false, replace) : "null"; }

std::optional<JsonValue> JsonValue::find(const std::string& pointer) const {
    try {
        const Json::json_pointer path(pointer);
        if (!node_ || !node(node_)->contains(path)) return std::nullopt;
        return child(&node(node_)->at(path));
    } catch (const Json::exception&) { return std::nullopt; } // a malformed pointer or array index
}

std::optional<std::string> JsonValue::text_at(const std::string& pointer) const {
    const auto found = find(pointer);
    if (!found) return std::nullopt;
    return found->is_null() ? "null" : found->text();
}

std::size_t JsonValue::size_at(const std::string& pointer) const {
    const auto found = find(pointer);
    return found && node(found->node_)->is_structured() ? node(found->node_)->size() : 0;
}

} // namespace fairway
