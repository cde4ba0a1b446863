#include "config/load/check_keys.hpp"
#include "config/load/kind_readers.hpp"

#include <algorithm>
#include <limits>

namespace fairway::load {
namespace {

void refuse_foreign_keys(const Mapping& m, std::string_view kind) {
    for (const Mapping::Entry& e : m.entries()) {
        if (applies_to(e.name, kind)) continue;
        std::string text =
            "`" + std::string(e.name) + "` has no meaning for a check of type " + std::string(kind);
        if (kind.starts_with("http") && e.name == "url")
            text += ". Use `path`, as in `path: /healthz`; the endpoints give the addresses";
        if (kind.starts_with("http") && e.name == "expect")
            text += ". Use `status`, as in `status: 200`, or `body` for a text";
        m.problems().error(e.place, text);
    }
}

/// A look at a target of a family that is not given goes out as it is routed.
void read_source(const Mapping& m, std::vector<IpAddress>& source) {
    if (!m.read("source", source)) return;
    if (source.size() > 2 || (source.size() == 2 && source[0].family == source[1].family))
        m.problems().error(m.place_of("source"), "`source` may have one address of each family");
}

/// Reports come when they come: their time to live stands for interval and timeout. Until it is over a claim
/// is believed (L14).
void read_reporting(const Mapping& m, Check& check, Binding& b) {
    const auto* push = std::get_if<PushCheck>(&check.kind);
    if (!push) return;
    for (const std::string_view key : {"interval", "timeout", "retest"})
        if (m.has(key))
            b.problems.error(m.place_of(key),
                             "`" + std::string(key) +
                                 "` has no meaning for a check of type push, which only receives reports");
    for (const auto& [datacenter, file] : push->tokens) b.datacenter(datacenter, m.place_of("tokens"));
    check.timing.interval = check.timing.timeout = push->ttl / 3;
}

void read_requirements(const Mapping& m, Requirements& r) {
    m.choose("role", r.role, {{"primary", Role::primary}, {"standby", Role::standby}, {"any", std::nullopt}});
    m.read("max_lag", r.max_lag);
    m.read("quorum", r.quorum);
    using Of = Requirements::Of;
    m.choose("require", r.of, {{"any", Of::any}, {"majority", Of::majority}, {"all", Of::all}});
}

/// Whatever listens at the address of a target would receive the password.
void review_password(const Mapping& m, Check& check) {
    check.withholds_password = !m.has("tls") && sends_readable_password(check.kind);
    if (!check.withholds_password) return;
    m.problems().unsafe(
        m.place_of("password_file"),
        "this " + std::string(kind_name(check.kind)) +
            " check would send its password in clear text. If the server has TLS, add `tls: verify-full` or "
            "`tls: {ca: FILE}`. To accept clear text, add `tls: off`");
}

/// For a check in place that has no name: "http/1", "http:8080", and "http:8080/2" for another with that
/// port. No name that a user gives has such a sign. One that says the same is the same check.
std::string name_for(Check check, Binding& b) {
    auto [host, sni] = asked_of(check.kind, {});
    const ProbeSpec probe{.check = std::make_shared<const Check>(check),
                          .port = check.port.value_or(0),
                          .host = std::move(host),
                          .sni = std::move(sni)};
    auto& alike = b.unnamed_checks[probe.key()];
    for (const CheckIndex known : alike) {
        check.name = b.model.checks[known]->name;
        if (*b.model.checks[known] == check) return check.name;
    }
    std::string base(kind_name(check.kind));
    if (check.port) base += ':' + std::to_string(*check.port);
    const int n = ++b.unnamed_count[base];
    check.name = base + (n > 1 || !check.port ? '/' + std::to_string(n) : std::string());
    if (!b.checks.contains(check.name)) alike.push_back(static_cast<CheckIndex>(b.model.checks.size()));
    return check.name;
}

} // namespace

NamedCheck& add_check(const Mapping& m, const std::string& said, const Place& place, bool in_place,
                      Binding& b) {
    const std::size_t before = b.problems.errors();
    auto check = std::make_shared<Check>();
    check->name = said;
    check->kind = TcpCheck{}; // stands in for one that cannot be read
    check->timing = b.default_timing;
    const bool readable = read_kind(m, check->kind);
    if (readable) {
        refuse_foreign_keys(m, kind_name(check->kind));
        read_source(m, check->source);
        m.read("proxy", check->proxy);
        m.read("proxy_protocol", check->proxy_protocol);
        m.choose("addresses", check->all_addresses, {{"one", false}, {"all", true}});
        m.read("port", check->port);
        m.read("watch", check->watch);
        m.read("max_failure_rate", check->max_failure_rate);
        read_timing(m, check->timing);
        read_reporting(m, *check, b);
        read_requirements(m, check->requirements);
        check->any_role = m.has("role") && !check->requirements.role;
        if (b.problems.errors() == before) review_conflicts(m, *check);
        if (b.problems.errors() == before) review_password(m, *check);
        bool untested = false;
        if (m.read("untested", untested) && untested)
            b.problems.warning(place, "the check `" + said +
                                          "` has not been tested against a real server. See it work and see "
                                          "it fail before you rely on it");
    }
    if (said.empty()) check->name = name_for(*check, b);
    const std::string name = check->name;
    NamedCheck named{static_cast<CheckIndex>(b.model.checks.size()), place,
                     readable && b.problems.errors() == before, in_place};
    auto [it, fresh] = b.checks.try_emplace(name, named);
    if (fresh) {
        b.model.checks.push_back(std::move(check));
    } else if (!in_place || !it->second.in_place ||
               (it->second.usable && *b.model.checks[it->second.index] != *check)) {
        b.problems.error(place, "a different check `" + name + "` exists already at " +
                                    it->second.place.to_string());
    }
    return it->second;
}

void read_checks(const Mapping& file, Binding& b) {
    const Node* n = file.get("checks");
    if (!n) return;
    if (!n->is_mapping()) return wrong(*n, *find_key("checks"), b.problems);
    for (const Node::Member& member : n->members) {
        plain_name(member.key, b.problems);
        const Mapping m(member.value, "checks.*", b.problems);
        if (m.has("name"))
            b.problems.error(m.place_of("name"),
                             "`name` has no meaning here, because the key is the check's name");
        add_check(m, member.key.text, member.key.place(), false, b);
    }
    if (b.model.checks.size() > std::numeric_limits<CheckIndex>::max())
        b.problems.error(n->place(), "there are more than 65535 checks");
}

} // namespace fairway::load
