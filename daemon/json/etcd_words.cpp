#include "daemon/json/etcd_words.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <charconv>

namespace fairway::daemon::etcd {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string base64(std::string_view octets) { // RFC 4648 section 4
    std::string text;
    for (std::size_t i = 0; i < octets.size(); i += 3) {
        std::uint32_t three = 0;
        const std::size_t have = std::min<std::size_t>(octets.size() - i, 3);
        for (std::size_t k = 0; k < 3; ++k)
            three = three << 8 | (k < have ? static_cast<unsigned char>(octets[i + k]) : 0);
        for (std::size_t k = 0; k < 4; ++k) text += k <= have ? digits[three >> (18 - 6 * k) & 63] : '=';
    }
    return text;
}

std::string octets(std::string_view base64) {
    std::string out;
    std::uint32_t held = 0;
    int bits = 0;
    for (const char c : base64) {
        const auto digit = digits.find(c);
        if (digit == digits.npos) break; // the padding, or what is no base64
        held = held << 6 | static_cast<std::uint32_t>(digit);
        if ((bits += 6) < 8) continue;
        out += static_cast<char>(held >> (bits -= 8));
    }
    return out;
}

std::uint64_t number(const Json& j, const char* field) {
    const auto found = j.find(field);
    if (found == j.end()) return 0;
    if (found->is_number()) return found->get<std::uint64_t>();
    const std::string text = found->is_string() ? found->get<std::string>() : "";
    std::uint64_t n = 0;
    std::from_chars(text.data(), text.data() + text.size(), n);
    return n;
}

std::string text(const Json& j, const char* field) {
    const auto found = j.find(field);
    return found != j.end() && found->is_string() ? found->get<std::string>() : "";
}

/// The first key behind all that begin with `prefix`, which is printable.
std::string behind(std::string_view prefix) {
    std::string end(prefix);
    ++end.back();
    return end;
}

} // namespace

std::string range(std::string_view prefix, std::uint64_t after) {
    Json ask{{"key", base64(prefix)}, {"range_end", base64(behind(prefix))}};
    if (after != 0) ask["min_mod_revision"] = std::to_string(after + 1);
    return ask.dump();
}

std::string transaction(const std::vector<Put>& all) {
    Json compare = Json::array(), success = Json::array();
    for (const Put& p : all) {
        const std::string key = base64(p.key);
        compare.push_back({{"key", key}, {"target", "MOD"}, {"mod_revision", std::to_string(p.stood)}});
        if (p.value.empty()) success.push_back({{"request_delete_range", {{"key", key}}}});
        else success.push_back({{"request_put", {{"key", key}, {"value", base64(p.value)}}}});
    }
    return Json{{"compare", compare}, {"success", success}}.dump();
}

std::string watch(std::string_view prefix) {
    return Json{{"create_request", {{"key", base64(prefix)}, {"range_end", base64(behind(prefix))}}}}.dump();
}

bool watch_goes_on(std::string_view json) {
    const Json line = Json::parse(json, nullptr, false);
    const auto result = line.find("result");
    return result != line.end() && !result->contains("canceled");
}

std::string login(std::string_view user, std::string_view password) {
    return Json{{"name", user}, {"password", password}}.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Reply reply(std::string_view json) {
    const Json j = Json::parse(json, nullptr, false);
    Reply r;
    if (!j.is_object()) return r;
    const auto header = j.find("header");
    if (header == j.end() || !header->is_object()) return r;
    r.understood = true;
    r.revision = number(*header, "revision");
    r.cluster = text(*header, "cluster_id");
    const auto succeeded = j.find("succeeded");
    r.succeeded = succeeded != j.end() && succeeded->is_boolean() && succeeded->get<bool>();
    const auto all = j.find("kvs");
    if (all != j.end() && all->is_array())
        for (const Json& one : *all)
            r.all.push_back(
                {octets(text(one, "key")), octets(text(one, "value")), number(one, "mod_revision")});
    return r;
}

std::string token(std::string_view json) {
    const Json j = Json::parse(json, nullptr, false);
    return j.is_object() ? text(j, "token") : "";
}

std::string problem(std::string_view json) {
    const Json j = Json::parse(json, nullptr, false);
    if (!j.is_object()) return "";
    const std::string error = text(j, "error");
    return error.empty() ? text(j, "message") : error;
}

} // namespace fairway::daemon::etcd
