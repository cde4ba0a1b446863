#include "policies/service/database/unreadable.hpp"

#include "config/sentence.hpp"
#include "policies/health/hidden_role.hpp"

#include <algorithm>

namespace fairway::policies {

const MemberState* unreadable_member(const ServiceContext& c, EndpointIndex e) {
    const MemberState* first = nullptr;
    c.each_stateful(e, [&](const MemberState& m) {
        const auto& since = m.health.claim.unreadable;
        const bool mute = m.health.last.about_us() || hides_role(m.health.last, m.spec.check->kind);
        if (since && mute && (!first || *since < *first->health.claim.unreadable)) first = &m;
    });
    return first;
}

namespace {

struct Refusal {
    std::string_view cause, cure;
};

Refusal refusal_of(Reason r) {
    switch (r) {
    case Reason::not_admitted:
        return {
            "it has no free connection for Fairway, has blocked its host, or is a pooler that cannot log in",
            "free connections, reserve some for monitors, unblock the host, or check the pooler's server"};
    case Reason::auth_failure:
        return {"it refuses Fairway's account or password",
                "fix the account, its password or its permissions"};
    case Reason::bad_certificate:
    case Reason::expired_certificate:
    case Reason::wrong_name:
    case Reason::tls_failure:
        return {"Fairway does not trust its certificate, or it does not trust Fairway's",
                "renew the certificate, or fix `tls` of the check"};
    case Reason::no_quorum:
        return {"it reports a primary, but has no quorum to confirm it", "restore the other voting members"};
    default: return {"Fairway cannot parse its response", "compare the check with the server's version"};
    }
}

} // namespace

std::optional<Instant> unreadable_since(const ServiceContext& c, EndpointIndex e) {
    const MemberState* m = unreadable_member(c, e);
    return m ? m->health.claim.unreadable : std::nullopt;
}

bool stays_unreadable(const ServiceContext& c, EndpointIndex e) {
    const auto since = unreadable_since(c, e);
    return since && c.now.mono - *since >= unreadable_patience;
}

std::string refusal_cause(const MemberState& m) {
    return std::string(refusal_of(m.health.last.reason).cause);
}

std::string refusal_text(const MemberState& m) {
    const Observation& last = m.health.last;
    const Refusal refusal = refusal_of(last.reason);
    return std::string(refusal.cause) + (last.detail.empty() ? "" : " (" + last.detail + ")") + ": " +
           std::string(refusal.cure) + " (check " + m.spec.check->name + ", " + m.spec.target_text() + ")";
}

} // namespace fairway::policies
