// Products that are asked by their own HTTP interface, and the facts that any answer in JSON can hold.
#include "config/load/kind_readers.hpp"

namespace fairway::load {
namespace {

using Fact = FactRule::Fact;

bool read_pointer(const Mapping& m, std::string_view key, FactRule& rule) {
    if (!m.read(key, rule.at)) return false;
    if (is_json_pointer(rule.at)) return true;
    m.problems().error(m.get(key)->place(), "`" + rule.at + "` is no JSON pointer such as /role");
    return false;
}

void read_plain(const Mapping& facts, std::string_view key, Fact fact, std::vector<FactRule>& out) {
    FactRule rule{.fact = fact};
    if (read_pointer(facts, key, rule)) out.push_back(std::move(rule));
}

void read_role(const Mapping& facts, std::vector<FactRule>& out) {
    const auto m = facts.section("role", "at");
    if (!m) return;
    FactRule rule{.fact = Fact::role, .primary = {"primary"}, .standby = {"standby"}};
    m->read("primary", rule.primary);
    m->read("standby", rule.standby);
    if (read_pointer(*m, "at", rule)) out.push_back(std::move(rule));
}

void read_flag(const Mapping& facts, std::string_view key, Fact fact, std::vector<FactRule>& out) {
    const Node* n = facts.get(key);
    if (!n) return;
    const std::string path = "checks.*.facts." + std::string(key);
    const Mapping m(*n, path, facts.problems(), "at");
    FactRule rule{.fact = fact};
    if (const Node* is = m.get("is")) read_comparison(*is, path + ".is", rule.is.emplace(), m.problems());
    if (read_pointer(m, "at", rule)) out.push_back(std::move(rule));
}

void read_lag(const Mapping& facts, std::vector<FactRule>& out) {
    const auto m = facts.section("lag", "at");
    if (!m) return;
    FactRule rule{.fact = Fact::lag};
    Duration unit = 1s;
    m->read("unit", unit);
    rule.unit = std::chrono::duration<double>(unit).count();
    if (read_pointer(*m, "at", rule)) out.push_back(std::move(rule));
}

} // namespace

std::vector<FactRule> read_facts(const Mapping& m) {
    std::vector<FactRule> out;
    const auto facts = m.section("facts");
    if (!facts) return out;
    read_role(*facts, out);
    read_flag(*facts, "quorum", Fact::quorum, out);
    read_flag(*facts, "read_only", Fact::read_only, out);
    read_lag(*facts, out);
    read_plain(*facts, "epoch", Fact::epoch, out);
    read_plain(*facts, "position", Fact::position, out);
    read_plain(*facts, "system", Fact::system, out);
    read_plain(*facts, "weight", Fact::weight, out);
    read_plain(*facts, "load", Fact::load, out);
    return out;
}

ApiAccess read_api(const Mapping& m) {
    ApiAccess api;
    api.tls = read_optional_tls(m, api.tls_settings);
    read_asked_name(m, "sni", api.sni);
    if (!api.tls && m.has("sni")) m.problems().error(m.place_of("sni"), "`sni` only makes sense with `tls`");
    return api;
}

ApiAccess read_api_login(const Mapping& m) {
    ApiAccess api = read_api(m);
    m.read("user", api.user);
    read_secret_file(m, "password_file", api.password_file);
    if (api.user.empty() != api.password_file.empty())
        m.problems().error(m.place(), "`user` and `password_file` only make sense together");
    return api;
}

} // namespace fairway::load
