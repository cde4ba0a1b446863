#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

Engine::Engine(ModelPtr model, const Restored& restored, Now now)
    : state_(std::make_unique<State>(now.mono)) {
    state_->adopt(std::move(model), restored, now, nullptr);
    state_->restore(restored, now);
}

Engine Engine::copy() const {
    auto state = std::make_unique<State>(*state_);
    state->services().forget_outlook();
    state->services().omit_records();
    if (state->votes()) state->voting().go_alone();
    return Engine(std::move(state));
}
Engine::Engine(std::unique_ptr<State> state) : state_(std::move(state)) {}
Engine::~Engine() = default;
Engine::Engine(Engine&&) noexcept = default;
Engine& Engine::operator=(Engine&&) noexcept = default;

Effects Engine::start(Now now, bool accepted) {
    State& st = *state_;
    st.voting().begin_connecting(now);
    Effects all = st.step(now, [&](Effects& out) {
        st.record_sync().join_cluster(out, now);
        st.overrides().review_freezes(now);
        if (accepted) st.removed().forget_removed(out, now);
        st.services().mark_all();
    });
    st.services().publish_all(all); // every plan is new to the world, whatever it is
    return all;
}

Effects Engine::observe(std::span<const Observation> batch, Now now) {
    State& st = *state_;
    return st.step(now, [&](Effects& out) {
        for (const Observation& seen : batch) st.targets().take_own(seen, out, now);
        st.doubt().weigh_silence(out, now);
        st.voting().hear_witnesses(out, now);
    });
}

Effects Engine::tick(Now now) {
    State& st = *state_;
    return st.step(now, [&](Effects& out) {
        st.doubt().weigh_silence(out, now);
        st.voting().review_contact(out, now);
    });
}

Effects Engine::hook_ended(const HookResult& result, Now now) {
    return state_->step(now, [&](Effects& out) { state_->switches().take_hook_result(result, out, now); });
}

Effects Engine::hook_reported(const HookProgress& progress, Now now) {
    return state_->step(now, [&](Effects& out) {
        const auto index =
            state_->services().awaiting_hook(progress.service, progress.switch_id, progress.step);
        if (!index) return;
        ServiceState& s = state_->services().edit(*index);
        if (progress.step == Hook::Step::rejoin) s.rejoin_hook.progress = progress.text;
        if (s.running.hook_reported(progress)) state_->peer_switches().share_switch(*index, out, now);
    });
}

Effects Engine::store(bool writes, Now now) {
    return state_->step(now, [&](Effects&) { state_->services().note_storage(writes); });
}

Effects Engine::space(bool is_short, Now now) {
    return state_->step(now, [&](Effects&) {
        state_->services().note_space(is_short);
        state_->voting().owe_announcement();
    });
}

Instant Engine::next_due() const {
    const State& st = *state_;
    return std::min({st.doubt().next_due(), st.aliases().next_due(), st.voting().next_due(),
                     st.overrides().next_due(), st.services().next_due(), st.drill().next_due()});
}

StoredService Engine::record(ServiceIndex s, Now now) const {
    return stored(state_->services()[s], state_->model(), now);
}
const Model& Engine::model() const { return state_->model(); }
std::span<const Member> Engine::members() const { return state_->targets().to_probe(); }
const AnswerPlan& Engine::plan(ServiceIndex s) const { return state_->services()[s].plan; }

Effects Engine::resolved(std::span<const NameObservation> seen, Now now) {
    return state_->step(now, [&](Effects& out) { state_->aliases().take_names(seen, out, now); });
}

Effects Engine::truth(const Observation& seen, Now now) {
    return state_->step(now, [&](Effects& out) {
        if (lost_in_drill(seen)) state_->drill().take_truth(seen, out, now);
    });
}

Effects Engine::peer(NodeIndex node, const PeerState& is, Now now, std::span<const NodeMessage> first) {
    return state_->step(now, [&](Effects& out) {
        if (node >= state_->votes().peers.size()) return;
        for (const NodeMessage& message : first) state_->voting().take_message(node, message, out, now);
        state_->voting().take_peer(node, is, out, now);
    });
}

Effects Engine::told(NodeIndex from, const NodeMessage& message, Now now) {
    return state_->step(now, [&](Effects& out) {
        if (from < state_->votes().peers.size()) state_->voting().take_message(from, message, out, now);
    });
}

Effects Engine::records_answer(bool answers, Now now) {
    return state_->step(now, [&](Effects&) { state_->voting().note_etcd(answers); });
}

bool Engine::records_answer() const { return state_->votes().records_answer; }

Effects Engine::etcd_members(const std::map<std::string, std::string>& failing, Now now) {
    return state_->step(now, [&](Effects&) { state_->voting().note_etcd_members(failing, now); });
}

RecordSet Engine::records() const { return state_->record_sync().all_records(); }

Effects Engine::hand_over(Now now) const { return state_->positions().hand_over(now); }
void Engine::review_readiness(Now now) { state_->services().review_readiness(now); }
bool Engine::has_other_names(NodeIndex node) const {
    return state_->datacenter_names().has_other_names(node);
}
bool Engine::is_removed_everywhere(const std::string& service) const {
    return state_->removed().is_removed_everywhere(service);
}

std::vector<IpAddress> Engine::last_addresses(const ProbeSpec& spec) const {
    return state_->aliases().cnames().last_addresses(spec);
}
std::vector<std::string> Engine::names() const { return state_->aliases().names(); }
std::vector<std::string> Engine::sources() const { return state_->aliases().sources(); }
std::vector<AliasRecord> Engine::aliases() const { return state_->aliases().records(); }
std::vector<Deletion> Engine::deletions(const std::string& datacenter) const {
    return state_->aliases().deletions(datacenter);
}

std::span<const Override> Engine::overrides() const { return state_->overrides().with_stored_expiry(); }
std::vector<Override> Engine::stored_overrides() const { return state_->overrides().stored_overrides(); }

bool Engine::in_drill() const { return state_->drill().is_running(); }
const DrillReport* Engine::drill() const { return state_->drill().report(); }
std::optional<Observation> Engine::lost_in_drill(const Observation& truth) const {
    return state_->drill().lost_in_drill(truth);
}

Report Engine::report(Now now) const { return report(now, {}); }
Report Engine::report(Now now, Report earlier) const {
    return state_->reporter().report(now, std::move(earlier));
}

} // namespace fairway::policies
