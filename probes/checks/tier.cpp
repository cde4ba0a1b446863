// What the kinds of check that serve both tiers come to when a store is asked with them (L1a).
//
// Of an application any failure is one: its users get the same answer. Of a store an answer about our
// account, certificate or question says nothing about whether it serves, and is unknown.
#include "probes/checks/tier.hpp"

#include "probes/checks/answers.hpp"

#include <array>

namespace fairway::probes {

namespace {

// RFC 9110 section 15.5; grpc/doc/statuscodes.md; RFC 1035 section 4.1.1, RFC 2136 section 2.2. All other
// failures are those of what the configuration expects: a store that answers otherwise serves nobody.
constexpr std::array tier_known{
    KnownAnswer{"HTTP 400", "the request is malformed, or lacks a client certificate", Speaks::of_us,
                Reason::wrong_status},
    KnownAnswer{"HTTP 401", "credentials are missing or wrong", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 403", "this account or host is rejected", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 405", "the `method` is not allowed", Speaks::of_us, Reason::wrong_status},
    KnownAnswer{"HTTP 407", "a proxy requires credentials", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 421", "the `host` is not served here", Speaks::of_us, Reason::wrong_status},
    KnownAnswer{"HTTP 426", "another protocol is required", Speaks::of_us, Reason::wrong_status},
    KnownAnswer{"HTTP 429", "a rate limit is exceeded", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"HTTP 431", "the `headers` are too long", Speaks::of_us, Reason::wrong_status},
    KnownAnswer{"gRPC status 5", "the `service` is not known to the server", Speaks::of_us,
                Reason::wrong_status},
    KnownAnswer{"gRPC status 7", "this account or host is rejected", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"gRPC status 8", "a quota is exhausted", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"gRPC status 12", "the server does not implement the health protocol", Speaks::of_us,
                Reason::bad_response},
    KnownAnswer{"gRPC status 16", "credentials are missing or wrong", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"FORMERR", "the name server cannot parse the query", Speaks::of_us, Reason::wrong_status},
    KnownAnswer{"NOTIMP", "the name server does not support this kind of query", Speaks::of_us,
                Reason::wrong_status},
    KnownAnswer{"REFUSED", "the name server refuses this host, or does not serve the zone", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"NOTAUTH", "the name server does not serve the zone, or refuses this host", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"no JSON", "the response is not JSON, so it comes from another program", Speaks::of_us,
                Reason::bad_response},
};

/// A program that does not run has not asked the store (POSIX, Shell Command Language, section 2.8.2: not
/// found, and not executable).
bool has_not_run(std::string_view detail) {
    const std::string_view end = detail.substr(0, detail.find(':'));
    return end == "exit status 126" || end == "exit status 127";
}

/// A failure that makes the target ineligible, and proves nothing about its role.
Finding inconclusive(Finding found) {
    found.outcome = Outcome::fail;
    found.perhaps_ours = true;
    return found;
}

Finding of_store(Finding found, const CheckKind& kind) {
    if (found.outcome != Outcome::fail) return found;
    if (has_not_run(found.detail)) return because(Reason::no_data, found.detail);
    if (found.detail.starts_with("ended by signal ")) return inconclusive(std::move(found));
    const auto* http = std::get_if<HttpCheck>(&kind);
    const bool no_json = found.detail.ends_with("no JSON");
    const bool accepted_status = http && found.reason != Reason::wrong_status;
    const KnownAnswer* known = no_json           ? find_answer(both_tiers_answers, "no JSON")
                               : accepted_status ? nullptr
                                                 : find_answer(both_tiers_answers, found.detail);
    if (known && http && http->names_status && !no_json)
        return inconclusive(finding_of(*known, found.detail));
    if (!known) known = find_answer(connection_answers, to_string(found.reason));
    return known && known->speaks == Speaks::of_us ? finding_of(*known, found.detail) : found;
}

Task<Finding> of_store(Task<Finding> looking, const CheckKind& kind) {
    Finding found = co_await looking;
    co_return of_store(std::move(found), kind);
}

Task<Finding> look_without_login(Look at) {
    const CheckKind kind = without_login(at.spec.check->kind);
    Task<Finding> looking = std::visit([&](const auto& k) { return look(k, at); }, kind);
    Finding found = co_await looking;
    if (found.reason == Reason::auth_failure)
        found.detail = printable("the password is not sent until the check has `tls`; " + found.detail);
    co_return found;
}

} // namespace

constinit const AnswerTable both_tiers_answers{"http, https, tls, dns, grpc and exec", tier_known};

Task<Finding> look(Look at) {
    if (at.spec.check->withholds_password) return look_without_login(at);
    const CheckKind& kind = at.spec.check->kind;
    Task<Finding> looking = std::visit([&](const auto& k) { return look(k, at); }, kind);
    if (at.spec.stateful && depends_on_tier(kind)) return of_store(std::move(looking), kind);
    return looking;
}

} // namespace fairway::probes
