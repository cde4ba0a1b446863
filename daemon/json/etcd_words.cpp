#include "daemon/json/etcd_words.hpp"

#include "config/encoding.hpp"
#include "daemon/json/parts.hpp"

#include <charconv>

namespace fairway::daemon::etcd {

namespace {

using parts::at, parts::Json, parts::text;

std::uint64_t number(const Json& j, const char* field) {
    if (const Json& found = at(j, field); found.is_number()) return found.get<std::uint64_t>();
    const std::string digits = text(j, field);
    std::uint64_t n = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), n);
    return n;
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
        if (p.compares)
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
    return parts::dump({{"name", user}, {"password", password}});
}

Reply reply(std::string_view json) {
    const Json j = parse_json(json);
    const Json& header = at(j, "header");
    if (!header.is_object()) return {};
    Reply r{.understood = true,
            .succeeded = at(j, "succeeded") == true,
            .revision = number(header, "revision"),
            .cluster = text(header, "cluster_id"),
            .all = {}};
    if (const Json& all = at(j, "kvs"); all.is_array())
        for (const Json& one : all)
            r.all.push_back({base64_decode(text(one, "key")).value_or(""),
                             base64_decode(text(one, "value")).value_or(""), number(one, "mod_revision")});
    return r;
}

std::string token(std::string_view json) { return text(parse_json(json), "token"); }

std::string problem(std::string_view json) {
    const Json j = parse_json(json);
    const std::string error = text(j, "error");
    return error.empty() ? text(j, "message") : error;
}

} // namespace fairway::daemon::etcd
