#include "daemon/json/etcd_words.hpp"

#include "config/encoding.hpp"
#include "config/json/parse.hpp"

#include <array>
#include <charconv>

namespace fairway::daemon::etcd {

namespace {

using Json = nlohmann::ordered_json;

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
    Json ask{{"key", base64_encode(prefix)}, {"range_end", base64_encode(behind(prefix))}};
    if (after != 0) ask["min_mod_revision"] = std::to_string(after + 1);
    return ask.dump();
}

std::string transaction(const std::vector<Put>& all) {
    Json compare = Json::array(), success = Json::array();
    for (const Put& p : all) {
        const std::string key = base64_encode(p.key);
        compare.push_back({{"key", key}, {"target", "MOD"}, {"mod_revision", std::to_string(p.stood)}});
        if (p.value.empty()) success.push_back({{"request_delete_range", {{"key", key}}}});
        else success.push_back({{"request_put", {{"key", key}, {"value", base64_encode(p.value)}}}});
    }
    return Json{{"compare", compare}, {"success", success}}.dump();
}

std::string watch(std::string_view prefix) {
    return Json{
        {"create_request", {{"key", base64_encode(prefix)}, {"range_end", base64_encode(behind(prefix))}}}}
        .dump();
}

bool watch_goes_on(std::string_view json) {
    const Json line = parse_json(json);
    const auto result = line.find("result");
    return result != line.end() && !result->contains("canceled");
}

std::string login(std::string_view user, std::string_view password) {
    return Json{{"name", user}, {"password", password}}.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Reply reply(std::string_view json) {
    const Json j = parse_json(json);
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
            r.all.push_back({base64_decode(text(one, "key")).value_or(""),
                             base64_decode(text(one, "value")).value_or(""), number(one, "mod_revision")});
    return r;
}

std::string token(std::string_view json) {
    const Json j = parse_json(json);
    return j.is_object() ? text(j, "token") : "";
}

std::string problem(std::string_view json) {
    const Json j = parse_json(json);
    if (!j.is_object()) return "";
    const std::string error = text(j, "error");
    return error.empty() ? text(j, "message") : error;
}

} // namespace fairway::daemon::etcd
