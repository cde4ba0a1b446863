// The order in which the parts take a model, and the records of a restart (L20).
#include "config/enclosing.hpp"
#include "policies/engine/state.hpp"
#include "policies/timeouts.hpp"

namespace fairway::policies {

std::vector<ServiceState> Engine::State::adopt(BoundModel next, const Restored& restored, Now now,
                                               const Model* old_model, bool reload) {
    aliases().adopt(std::move(next.model), restored, now);
    datacenter_names().review_names();
    std::optional<Handover> models;
    if (old_model) models.emplace(Handover{*old_model, model(), {}, renamed(*old_model, model()), reload});
    if (old_model && !old_model->clients.is(model().clients))
        models->heirs = heirs(*old_model->clients, *model().clients);
    std::vector<ServiceState> old_services = services().adopt(models, now);
    targets().bind(now, std::move(next.binding));
    positions().forget_tracks();
    voting().convene(now);
    if (models) removed().note_absent(*old_model, old_services, now);
    services().begin_anew(models, old_services, now);
    return old_services;
}

std::vector<unsigned> Engine::ranks() const { return state_->binding().ranks; }

void Engine::State::restore(const Restored& restored, Now now) {
    // A clock that was set back a little is none the worse; one that starts in the past proves nothing.
    const auto absence = restored.alive ? std::optional(now.wall - *restored.alive) : std::nullopt;
    const bool warm = absence && *absence > -health_is_true_for && *absence < health_is_true_for;
    overrides().restore(restored.overrides, absence, now);
    voting().note_absence(absence);
    datacenter_names().recall_names(restored);
    services().restore(restored, warm, absence, now);
    targets().restore(restored, warm, now);
    voting().restore_verdicts();
    drill().adopt_drill(now);
}

Engine::State& Engine::State::operator=(const State& other) {
    if (this == &other) return *this;
    parts_ = other.parts_;
    wall_at_zero_ = other.wall_at_zero_;
    connect();
    return *this;
}

} // namespace fairway::policies
