// How the state of a service passes from one model to the next.
#pragma once

#include "policies/engine/renamed.hpp"
#include "policies/service/service.hpp"

#include <map>

namespace fairway::policies {

/// From one model to the next.
struct Handover {
    const Model &before, &after;
    std::vector<ClientClassIndex>
        heirs;          ///< by class of `after`: the one of `before` that it goes on from; empty: the same
    Renamed names{};    ///< of datacenters
    bool reload = true; ///< false: both models are of one configuration
    /// By hash: tables of `before` with what they became. Many services have the same one.
    mutable std::map<std::uint64_t, std::pair<ClassTable, ClassTable>> tables{};
};
/// What each class of the old model had, for those of the new one.
ClassTable inherited(const ClassTable& had, const Handover& models);
/// Carries the latch, the followed claim, the running switch and the rest over to the same service of a new
/// model.
void carry_over(ServiceState& s, ServiceIndex index, const Handover& models, Now now);

} // namespace fairway::policies
