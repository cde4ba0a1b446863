// Whether moving a service's clients can leave data behind.
#pragma once

#include "config/model.hpp"

#include <algorithm>

namespace fairway {

/// Neither the service nor any other of its group has a stateful tier or hooks.
inline bool is_stateless(const Service& service, const Model& model) {
    const auto has_state = [](const Service& s) { return s.stateful || !s.hooks.empty(); };
    if (!service.group) return !has_state(service);
    return std::ranges::none_of(model.groups[*service.group].services,
                                [&](ServiceIndex s) { return has_state(model.services[s]); });
}

/// Every check of its stateful tier asks for a standby, so its clients write nothing that a move could lose.
inline bool only_reads(const Service& service, const Model& model) {
    const auto asks_for_standby = [&](const auto& self, const Expression& e) -> bool {
        if (e.op == Expression::Op::check) return model.checks[e.check]->requirements.role == Role::standby;
        return e.op != Expression::Op::negate &&
               std::ranges::all_of(e.operands, [&](const Expression& o) { return self(self, o); });
    };
    return service.stateful && !service.follows_primary() && service.hooks.empty() &&
           asks_for_standby(asks_for_standby, *service.stateful);
}

} // namespace fairway
