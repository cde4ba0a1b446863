// The reasons of a probe's result, as people read them.
#include "config/message.hpp"
#include "config/text.hpp"
#include "policies/observation.hpp"

namespace fairway {

std::string_view in_words(Reason r) {
    switch (r) {
    case Reason::ok: return "ok";
    case Reason::expiring_certificate: return "certificate expires soon";
    case Reason::timeout_connect: return "connection timed out";
    case Reason::timeout_tls: return "TLS handshake timed out";
    case Reason::timeout_first_byte: return "response timed out";
    case Reason::timeout_body: return "response body timed out";
    case Reason::unreachable: return "host unreachable";
    case Reason::refused: return "connection refused";
    case Reason::reset: return "connection reset";
    case Reason::closed: return "connection closed";
    case Reason::bad_certificate: return "certificate not trusted";
    case Reason::expired_certificate: return "certificate expired";
    case Reason::wrong_name: return "certificate for another name";
    case Reason::tls_failure: return "TLS failure";
    case Reason::wrong_status: return "unexpected status";
    case Reason::body_mismatch: return "unexpected content";
    case Reason::oversize_body: return "response too large";
    case Reason::redirect: return "unexpected redirect";
    case Reason::bad_response: return "invalid response";
    case Reason::auth_failure: return "authentication failed";
    case Reason::not_admitted: return "connection not admitted";
    case Reason::starting: return "still starting";
    case Reason::role: return "wrong role";
    case Reason::lag: return "replication lag";
    case Reason::no_quorum: return "no quorum";
    case Reason::read_only: return "read-only";
    case Reason::reported_down: return "problem reported";
    case Reason::resolve_failure: return "name resolution failed";
    case Reason::no_route: return "no route to host";
    case Reason::local_limit: return "local resources exhausted";
    case Reason::no_data: return "no data from the source";
    case Reason::internal: break;
    }
    return "internal error";
}

std::optional<Reason> parse_reason(std::string_view id) {
    for (int r = 0; r <= static_cast<int>(Reason::internal); ++r)
        if (to_string(static_cast<Reason>(r)) == id) return static_cast<Reason>(r);
    return std::nullopt;
}

/// Version 0.2 hides a detail from unauthenticated readers only after " ID: ". It may show this text, as
/// another node of the cluster or after a downgrade.
std::string reason_with_id(Reason r, const std::string& detail) {
    const std::string words(in_words(r)), id(to_string(r));
    if (detail.empty() || lower_case(unmarked(detail)) == lower_case(words)) return words + " (" + id + ")";
    return words + " (reason " + id + ": " + detail + ")";
}

} // namespace fairway
