#include "policies/service/database/first_check.hpp"

#include "policies/service/database/database.hpp"
#include "policies/service/database/followers.hpp"

#include <algorithm>
#include <cctype>

namespace fairway::policies {

namespace {

/// Calls `f` with the name of each name server whose latest probe has failed, and whether it got no response.
template<class F> void each_failed_probe(const MemberState& m, const ServiceContext& c, F f) {
    if (m.health.last.outcome == Outcome::fail)
        f(c.model.node.name.empty() ? "Fairway" : c.model.node.name, is_silence(m.health.last.reason));
    if (!c.votes) return;
    const std::vector<Cast>& casts = c.votes->polls[&m - c.members.data()].casts;
    for (std::size_t i = 0; i < casts.size(); ++i) {
        const auto n = static_cast<NodeIndex>(i);
        if (n == c.votes->self() || !c.votes->hears(n) || !casts[n].failing) continue;
        const Reason reason = casts[n].evidence->failure.reason;
        f(c.votes->cluster.nodes[n].name,
          reason == Reason::ok ? casts[n].vote != Vote::refused : is_silence(reason));
    }
}

/// A refusal of the database shows that it has stopped, whatever the application does.
bool has_unseen_application(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto is_silent = [&](const MemberState& m) {
        return !m.spec.stateful && !unreachable_from(m, c).empty();
    };
    const auto has_stopped = [](const MemberState& m) {
        return m.spec.stateful && m.health.last.reason == Reason::refused;
    };
    return s.endpoints[e].observed.application == Readiness::unready && c.any_needed_member(e, is_silent) &&
           !c.any_needed_member(e, has_stopped);
}

/// It needs no quotes in a shell, and has no query that might hold a secret.
bool is_plain_url_part(std::string_view text) {
    return std::ranges::all_of(text, [](unsigned char k) {
        return std::isalnum(k) != 0 || k == '/' || k == '.' || k == '-' || k == '_';
    });
}

/// Repeats the probe, if that goes to the address and port of the clients. Any other may fail from outside
/// while they are served. So may a certificate of a private CA, which is why it is not verified.
std::string curl_command(const ProbeSpec& probe, const Endpoint& endpoint) {
    const auto* http = std::get_if<HttpCheck>(&probe.check->kind);
    const auto* address = std::get_if<IpAddress>(&probe.target);
    if (!http || !address || address->family != Family::v4 || probe.stateful) return {};
    if (std::ranges::count(endpoint.addresses, *address) == 0 || probe.port != (http->tls ? 443 : 80))
        return {};
    if (probe.host.empty() || !http->headers.empty() || !is_plain_url_part(probe.host + http->path))
        return {};
    return std::string("curl --include --max-time 5 ") + (http->tls ? "--insecure " : "") + "--resolve " +
           probe.host + ":" + std::to_string(probe.port) + ":" + address->to_string() +
           (http->tls ? " https://" : " http://") + probe.host + http->path;
}

std::string address_for_clients(const ServiceContext& c, EndpointIndex e) {
    const Endpoint& endpoint = c.service.endpoints[e];
    if (endpoint.cname) return endpoint.cname->to_string();
    return endpoint.addresses.empty() ? "its address" : endpoint.addresses.front().to_string();
}

} // namespace

bool responds_badly(const MemberState& m, const ServiceContext& c) {
    bool responds = false;
    each_failed_probe(m, c, [&](const std::string&, bool silent) { responds = responds || !silent; });
    return responds;
}

std::vector<std::string> unreachable_from(const MemberState& m, const ServiceContext& c) {
    std::vector<std::string> nodes;
    if (!responds_badly(m, c))
        each_failed_probe(m, c, [&](const std::string& node, bool) { nodes.push_back(node); });
    return nodes;
}

bool has_unseen_primary(const ServiceContext& c, EndpointIndex e) {
    return c.any_needed_member(e, [&](const MemberState& m) {
        if (!m.spec.stateful || m.health.claim.known == Role::standby || responds_badly(m, c)) return false;
        return !m.health.passed() || !unreachable_from(m, c).empty();
    });
}

FirstCheck first_check(const ServiceState& s, const ServiceContext& c) {
    if (!c.service.follows_primary() && c.service.hooks.empty()) return {};
    const auto from = seat(s, c);
    if (!from || (c.drill && c.drill->datacenter == c.datacenter(*from))) return {};
    if (!has_unseen_primary(c, *from) && !has_unseen_application(s, c, *from)) return {};
    const Switch* w = moving_switch(s, c);
    if (w ? w->fence.done() || !w->has_to_move() : !c.service.follows_primary() || s.pair.abstains_since)
        return {};
    FirstCheck check{"First check from another network whether " + c.datacenter(*from) +
                     " still serves clients, and " + (w && w->waits() ? "approve" : "fail over") +
                     " only if it does not. To check, send a client's request to " +
                     address_for_clients(c, *from) + "."};
    c.each_member(*from, [&](const MemberState& m) {
        if (check.command.empty()) check.command = curl_command(m.spec, c.service.endpoints[*from]);
    });
    return check;
}

} // namespace fairway::policies
