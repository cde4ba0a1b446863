#include "policies/service/start/wrong_checks.hpp"

namespace fairway::policies {

bool has_wrong_checks(const ServiceState& s) { return s.start.opening() && s.start.opening()->never_passed; }

bool is_unreachable(const ServiceContext& c, EndpointIndex e) {
    const auto responds = [](const MemberState& m) {
        return looked_at(m) && !m.health.dead(m.spec.check->timing);
    };
    return c.any_needed_member(e, looked_at) && !c.any_needed_member(e, responds);
}

bool has_failed_under_wrong_checks(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto has_responded = [&](const MemberState& m) {
        return m.health.unanswered_since > *s.start.opening()->never_passed;
    };
    return has_wrong_checks(s) && is_unreachable(c, e) && c.any_needed_member(e, has_responded);
}

} // namespace fairway::policies
