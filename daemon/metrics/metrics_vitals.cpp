// These metrics come from the counters of the daemon's parts.
#include "daemon/metrics/metrics_family.hpp"

#include <array>

namespace fairway::daemon::exposition {

using namespace policies;

namespace {

/// The rcodes' names, as the IANA registry has them.
std::string rcode_name(std::size_t rcode) {
    static constexpr std::array<std::string_view, 6> first{"NOERROR",  "FORMERR", "SERVFAIL",
                                                           "NXDOMAIN", "NOTIMP",  "REFUSED"};
    if (rcode < first.size()) return std::string(first[rcode]);
    if (rcode == 16) return "BADVERS";
    return rcode == 23 ? "BADCOOKIE" : std::to_string(rcode);
}

} // namespace

void service_answers(Page& page, const AnswerCounts::Totals& totals) {
    Family answers(page, counter, "service_answers_total",
                   "DNS answers for the service that contained this datacenter.");
    for (const auto& [of, count] : totals)
        answers.add({{"service", of.first}, {"datacenter", of.second}}, static_cast<double>(count));
}

void secondary_copies(Page& page, const std::vector<SecondaryVitals>& all) {
    Family lag(
        page, gauge, "secondary_lag_seconds",
        "Age of the oldest version of the zone that the secondary has not confirmed; 0 if it is current.");
    Family reachable(page, gauge, "secondary_reachable",
                     "1 if the secondary answers queries for its serial.");
    for (const SecondaryVitals& s : all) {
        lag.add({{"zone", s.zone}, {"secondary", s.secondary}}, seconds(s.lag));
        reachable.add({{"zone", s.zone}, {"secondary", s.secondary}}, s.reachable ? 1 : 0);
    }
}

void kubernetes(Page& page, const std::vector<KubernetesVitals>& clusters) {
    Family watched(page, gauge, "kubernetes_watched",
                   "1 while the watch of the datacenter's Kubernetes cluster works.");
    Family objects(page, gauge, "kubernetes_objects", "Number of known objects in the Kubernetes cluster.");
    Family missing(page, gauge, "kubernetes_missing",
                   "Objects that disappeared together, and whose deletion an operator has not confirmed.");
    for (const KubernetesVitals& c : clusters) {
        watched.add({{"datacenter", c.cluster}}, c.heard);
        objects.add({{"datacenter", c.cluster}}, static_cast<double>(c.objects));
        missing.add({{"datacenter", c.cluster}}, static_cast<double>(c.missing));
    }
}

void dns_work(Page& page, const DnsCounts& dns) {
    Family queries(page, counter, "dns_queries_total", "DNS messages received.");
    Family responses(page, counter, "dns_responses_total", "DNS responses, by response code.");
    Family silent(page, counter, "dns_silent_total",
                  "Messages that got no response because they were not queries.");
    Family truncated(page, counter, "dns_truncated_total", "Truncated responses (TC flag).");
    Family errors(page, counter, "dns_send_errors_total",
                  "Responses that the operating system refused to send.");
    for (const auto& [transport, c] : {std::pair("udp", &dns.udp), std::pair("tcp", &dns.tcp)}) {
        queries.add({{"transport", transport}}, static_cast<double>(c->queries));
        silent.add({{"transport", transport}}, static_cast<double>(c->silent));
        truncated.add({{"transport", transport}}, static_cast<double>(c->truncated));
        errors.add({{"transport", transport}}, static_cast<double>(c->send_errors));
        for (std::size_t r = 0; r < c->by_rcode.size(); ++r)
            if (c->by_rcode[r] || r < 4)
                responses.add({{"transport", transport}, {"rcode", rcode_name(r)}},
                              static_cast<double>(c->by_rcode[r]));
    }
    Family(page, counter, "dns_tcp_connections_total", "TCP connections accepted.")
        .add({}, static_cast<double>(dns.tcp.connections));
    // Both names are released. In OpenMetrics the second is also the family name of the counter above.
    const auto open = static_cast<double>(dns.tcp.connections - dns.tcp.ended);
    Family(page, gauge, "dns_tcp_open_connections", "Open TCP connections.").add({}, open);
    Family(page, gauge, "dns_tcp_connections", "Same as fairway_dns_tcp_open_connections.").add({}, open);
    Family closed(page, counter, "dns_tcp_closed_total",
                  "TCP connections closed by a limit: idle (timeout), total (lifetime), slow (unread "
                  "responses), crowd (all connections), client (connections per client) or junk (not DNS).");
    constexpr std::array<std::string_view, dns::tcp_ends> ends{"idle",  "total",  "slow",
                                                               "crowd", "client", "junk"};
    for (std::size_t i = 0; i < ends.size(); ++i)
        closed.add({{"limit", std::string(ends[i])}}, static_cast<double>(dns.tcp.closed[i]));
    Family(page, counter, "dns_signatures_total", "DNSSEC signatures created.")
        .add({}, static_cast<double>(dns.signatures));
    Family expiry(page, gauge, "dns_signature_expiry_timestamp_seconds",
                  "Earliest expiry of the served signatures of a signed zone, in Unix time.");
    for (const auto& [zone, time] : dns.expiries) expiry.add({{"zone", zone}}, time);
    Family cookies(page, counter, "dns_cookies_total",
                   "Queries with a DNS cookie: client (no server cookie), bad or good.");
    for (const auto& [name, state] :
         {std::pair("client", dns::CookieState::client), std::pair("bad", dns::CookieState::bad),
          std::pair("good", dns::CookieState::good)}) {
        const auto i = static_cast<std::size_t>(state);
        cookies.add({{"cookie", name}}, static_cast<double>(dns.udp.by_cookie[i] + dns.tcp.by_cookie[i]));
    }
    Family limited(page, counter, "dns_rate_limited_total",
                   "UDP responses above dns.rate_limit, by response class and action: dropped or slipped "
                   "(truncated).");
    constexpr std::array<std::string_view, RateLimitSettings::classes> classes{"answer", "nodata", "nxdomain",
                                                                               "referral", "error"};
    for (std::size_t i = 0; i < classes.size(); ++i) {
        const std::string name(classes[i]);
        limited.add({{"class", name}, {"action", "dropped"}}, static_cast<double>(dns.udp.dropped[i]));
        limited.add({{"class", name}, {"action", "slipped"}}, static_cast<double>(dns.udp.slipped[i]));
    }
}

void locating(Page& page, const Report& r, const DnsCounts& dns) {
    Family age(page, gauge, "data_file_age_seconds",
               "Age of the latency map and of each GeoIP database in use.");
    for (const DataFile& f : r.clients.files)
        age.add({{"file", f.path}, {"kind", f.geoip ? "geoip" : "latency"}}, seconds(r.at.wall - f.made));
    Family queries(page, counter, "dns_location_queries_total",
                   "Answers that depend on the client's location, by whether it was known.");
    const ClientsReport now{.queries = dns.by_location(dns::Location::located) +
                                       dns.by_location(dns::Location::unlocated),
                            .unlocated = dns.by_location(dns::Location::unlocated)};
    queries.add({{"result", "located"}}, static_cast<double>(now.queries - now.unlocated));
    queries.add({{"result", "unlocated"}}, static_cast<double>(now.unlocated));
    Family(page, gauge, "dns_unlocated_share",
           "Share of location-dependent answers with an unknown location, since the process started.")
        .add({}, now.unlocated_share());
}

void notifications(Page& page, const std::vector<NotificationCounts>& all) {
    std::map<std::pair<std::string, std::string>, NotificationCounts> by_host; // a label set occurs once
    for (const auto& n : all) {
        auto& sum = by_host[{n.via, n.host}];
        sum.sent += n.sent, sum.failed += n.failed, sum.dropped += n.dropped;
    }
    Family sent(page, counter, "notifications_sent_total",
                "Notifications that an Alertmanager or a webhook accepted.");
    Family failed(page, counter, "notifications_failed_total", "Failed attempts to send a notification.");
    Family dropped(page, counter, "notifications_dropped_total",
                   "Transitions that were discarded before a webhook accepted them.");
    for (const auto& [who, n] : by_host) {
        const std::vector<ClientMetric::Label> labels{{"via", who.first}, {"host", who.second}};
        sent.add(labels, static_cast<double>(n.sent));
        failed.add(labels, static_cast<double>(n.failed));
        dropped.add(labels, static_cast<double>(n.dropped));
    }
}

} // namespace fairway::daemon::exposition
