#include "config/probe_spec.hpp"

#include <algorithm>

namespace fairway {

namespace {

bool names_check(const Expression& e, CheckIndex c) {
    if (e.op == Expression::Op::check) return e.check == c;
    return std::ranges::any_of(e.operands, [&](const Expression& o) { return names_check(o, c); });
}

/// A database with targets of its own is not behind the endpoint's addresses, so it has none of their names.
bool is_database(const Service& s, const Endpoint& e, CheckIndex c) {
    return e.targets.contains(c) && s.stateful && names_check(*s.stateful, c);
}

Asked asked_at(const Service& s, const Endpoint& e, CheckIndex c, const CheckKind& kind) {
    const bool has_own_name = (!e.host.empty() || !e.routed_host.empty()) && !is_database(s, e, c);
    if (has_own_name && !e.host.empty() && sends_host_name(kind))
        return {std::holds_alternative<TlsCheck>(kind) ? "" : e.host, e.host.substr(0, e.host.find(':'))};
    return asked_of(kind, has_own_name && !e.routed_host.empty() ? e.routed_host : s.name.to_string());
}

ProbeSpec spec(const Model& model, const Service& s, const Endpoint& e, CheckIndex c, const Target& target) {
    const CheckPtr& check = model.checks[c];
    ProbeSpec p{.check = check, .target = target.host, .datacenter = model.datacenters[e.datacenter].name};
    p.port = target.port.value_or(check->port.value_or(default_port(check->kind).value_or(0)));
    if (std::holds_alternative<PushCheck>(check->kind)) p.target = p.datacenter; // it speaks for itself
    auto [host, sni] = asked_at(s, e, c, check->kind);
    p.host = std::move(host);
    p.sni = std::move(sni);
    p.followed = s.follows_primary() && s.stateful && names_check(*s.stateful, c);
    return p;
}

} // namespace

std::vector<ProbeSpec> probe_specs(const Model& model, const Service& s, const Endpoint& e, CheckIndex c) {
    std::vector<ProbeSpec> specs;
    const auto named = e.targets.find(c);
    if (named != e.targets.end())
        for (const Target& t : named->second) specs.push_back(spec(model, s, e, c, t));
    else
        for (std::size_t i = 0; i < e.checked(); ++i)
            specs.push_back(spec(model, s, e, c, {e.addresses[i], std::nullopt}));
    return specs;
}

bool is_checked(const Service& s, const Endpoint& e) { return !e.unchecked && !s.unchecked; }

} // namespace fairway
