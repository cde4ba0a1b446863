// Whether moving a service's clients has no further consequence.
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

} // namespace fairway
