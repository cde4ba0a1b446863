// The controller steps the engine, and carries out the effects.
#include "daemon/controller/controller_state.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_set>
#include <utility>

namespace fairway::daemon {

using namespace policies;

bool Controller::State::writes(const Effects& e) {
    return !e.services.empty() || !e.members.empty() || e.overrides || e.aliases ||
           !e.forgotten_services.empty() || !e.forgotten_members.empty();
}
/// Health is a hint, and so is what an alias has: nothing waits for them.
bool Controller::State::durable(const Effects& e) { return !e.services.empty() || e.overrides; }

/// Stores, then lets go of what rests on that; all other plans wait for nothing.
void Controller::State::carry_out(Effects e, const StateStore::Done& stored) {
    if (!writes(e) && stored) stored("");
    if (e.empty() && !publisher.has_new_names()) return arm(); // nearly every look
    std::unordered_set<std::string> latched;
    for (ServiceIndex s : e.latched) latched.insert(engine.model().services[s].title());
    const std::set<ServiceIndex> held(e.latched.begin(), e.latched.end());
    std::erase_if(e.plans, [&](ServiceIndex s) { return held.contains(s); });
    const bool published = publisher.publish(std::move(e.plans), e.urgent, engine);
    const bool holds = !e.latched.empty() || !e.hooks.empty(), is_durable = durable(e);
    // The disk works while the transitions are reported.
    if (writes(e)) write(e, holds ? publisher.next_ticket() : 0, stored);
    std::vector<AnswerCause> now, later;
    now.reserve(e.transitions.size());
    if (holds) later.reserve(e.transitions.size());
    for (auto& t : e.transitions) {
        auto& causes = latched.contains(t.service) ? later : now;
        causes.emplace_back(report(std::move(t)));
    }
    publisher.explain(std::move(now), published);

    if (holds) hold(e, std::move(later), is_durable);
    if (e.members_changed) assign();
    if (e.names_changed) prober.resolve(engine.names());
    if (!e.look.empty()) prober.look(e.look);
    if (e.message.announcement) outlets.nodes_changed();
    if (!e.message.empty() && outlets.votes) outlets.votes(std::move(e.message));
    arm();
}

/// What rests on the records of `e` waits for them, unless the store is known to fail.
void Controller::State::hold(Effects& e, std::vector<AnswerCause> causes, bool is_durable) {
    const Publisher::Ticket ticket = publisher.queue(std::move(e.latched), std::move(causes));
    open_hooks += e.hooks.size();
    hooks_held[ticket] = std::move(e.hooks);
    if (!is_durable || store_fails(state_part)) return let_go(ticket);
    unless_answered(ticket, [ticket](State& self) { self.await_store(ticket); });
}

void Controller::State::run_hook(const HookRequest& request) {
    auto done = [weak = weak_from_this(), to = request.to](HookResult result) {
        const auto self = weak.lock();
        if (!self) return;
        result.to = to;
        --self->open_hooks;
        self->carry_out(self->engine.hook_ended(result, self->loop.now()));
    };
    const auto index = engine.model().find_titled(request.service);
    const Service* service = index ? &engine.model().services[*index] : nullptr;
    if (!service || !service->hooks.contains(request.step)) // a reload came between
        return loop.post([done, request, removed = !service] {
            // The heir of a removed service requests the hook again.
            done({.service = request.service,
                  .switch_id = request.switch_id,
                  .step = request.step,
                  .detail = "no longer configured",
                  .barred = removed,
                  .late = removed,
                  .first_fence = request.first_fence});
        });
    hooks.run(service->hooks.at(request.step), *service, request, done);
}

void Controller::State::arm() {
    const Instant when = engine.next_due();
    if (when == due_at) return;
    due_at = when;
    due.reset();
    if (when == Instant::max()) return;
    due = loop.at(when, [this] {
        due_at = Instant{};
        if (still) return; // go_on() looks
        carry_out(engine.tick(loop.now()));
    });
}

std::string Controller::State::not_stored() const {
    for (const auto& [key, alarm] : own_alarms)
        if (alarm.id == AlarmId::store) return alarm.text;
    const bool owes = !owed.empty() || !members_owed.empty() || overrides_owed || aliases_owed;
    return owes ? "the last change is not saved yet" : "";
}

std::string Controller::State::hold_still() {
    if (open_hooks > 0) return "a hook is running or about to start, and would be interrupted";
    const auto overrides = engine.overrides();
    if (std::ranges::any_of(overrides, [](const Override& o) { return o.kind == Override::Kind::drill; }))
        return "a drill is running. End it first: fairwayctl drill abort";
    if (auto why = not_stored(); !why.empty()) return why;
    carry_out(engine.hand_over(loop.now()));
    still = true;
    return "";
}

void Controller::State::go_on() {
    still = false;
    due_at = Instant{};
    for (auto& f : std::exchange(missed, {})) f();
    arm();
}

/// Services are numbered anew: every plan is handed over, and what still waits becomes all of them.
Discarded Controller::State::take_over(Effects e) {
    Discarded discarded = std::move(e.discarded);
    publisher.renumber(e.plans);
    e.members_changed = e.names_changed = true;
    carry_out(std::move(e));
    return discarded;
}

void Controller::State::assign() {
    const auto known = engine.members();
    if (outlets.members) outlets.members(known);
    const std::vector<unsigned> ranks = engine.ranks();
    std::vector<std::size_t> order(known.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::stable_sort(order, {},
                             [&](std::size_t i) { return ranks[i]; }); // first looks go in this order
    std::vector<probes::Assignment> all;
    all.reserve(order.size());
    for (const std::size_t i : order)
        all.push_back({known[i].id, known[i].spec, engine.last_addresses(known[i].spec)});
    prober.assign(std::move(all));
}

Controller::Controller(Loop& loop, probes::Prober& prober, StateStore& store, HookRunner& hooks,
                       Outlets outlets, ModelPtr model, const Restored& restored,
                       const std::vector<std::string>& incidents)
    : state_(std::make_shared<State>(loop, prober, store, hooks, std::move(outlets), std::move(model),
                                     restored, incidents)) {}

Controller::~Controller() = default;

void Controller::start(bool accepted) {
    state_->hooks.on_progress([weak = std::weak_ptr(state_)](const HookProgress& progress) {
        if (const auto self = weak.lock())
            self->carry_out(self->engine.hook_reported(progress, self->loop.now()));
    });
    state_->assign();
    state_->prober.resolve(state_->engine.names());
    state_->carry_out(state_->engine.start(state_->loop.now(), accepted));
    state_->alarm_book.restore(state_->engine.alarms(state_->loop.now()));
    state_->beat_once();
}

void Controller::observe(std::span<const Observation> batch) { state_->observe(batch); }

void Controller::resolved(std::span<const NameObservation> seen) {
    if (state_->still)
        return state_->missed.push_back(
            [this, all = std::vector(seen.begin(), seen.end())] { resolved(all); });
    state_->carry_out(state_->engine.resolved(seen, state_->loop.now()));
}

CommandResult Controller::command(const Command& command, StateStore::Done stored) {
    if (state_->still) {
        if (stored) stored("");
        return {false, "An upgrade is taking over. Try again in a moment.", {}};
    }
    auto done = state_->engine.command(command, state_->loop.now());
    state_->carry_out(std::move(done.effects), stored);
    return std::move(done.result);
}

Discarded Controller::reload(BoundModel next) {
    state_->configured = state_->loop.now().mono;
    state_->prober.read_again();
    state_->incidents.cluster(next.model->cluster, state_->configured);
    return state_->take_over(state_->engine.reload(std::move(next), state_->loop.now()));
}

Discarded Controller::update(BoundModel next) {
    return state_->take_over(state_->engine.update(std::move(next), state_->loop.now()));
}

void Controller::told(NodeIndex from, const NodeMessage& votes) {
    if (state_->still) return state_->missed.push_back([this, from, votes] { told(from, votes); });
    state_->carry_out(state_->engine.told(from, votes, state_->loop.now()));
    if (votes.whole || votes.announcement) state_->outlets.nodes_changed();
}

void Controller::peer(NodeIndex node, const PeerState& is, const std::vector<NodeMessage>& first) {
    if (state_->still) return state_->missed.push_back([this, node, is, first] { peer(node, is, first); });
    const Cluster& cluster = state_->engine.model().cluster;
    if (node < cluster.nodes.size() && node != cluster.self)
        state_->incidents.connection(cluster.nodes[node].name, is.heard, cluster, state_->loop.now().mono);
    state_->carry_out(state_->engine.peer(node, is, state_->loop.now(), first));
    if (is.left || !first.empty()) state_->outlets.nodes_changed();
}

void Controller::told_incidents(const std::string& node, const IncidentNews& news) {
    if (state_->still) return state_->missed.push_back([this, node, news] { told_incidents(node, news); });
    // Until the step this node would send the page as it was.
    if (state_->incidents.hear(node, news, state_->loop.now().mono))
        state_->incident_step = state_->loop.after(0s, [self = state_.get()] { self->review_incidents(); });
}

IncidentNews Controller::incident_news() const {
    return state_->incidents.tracker().news(true, state_->loop.now().mono);
}

void Controller::records_answer(bool answers) {
    if (state_->still) return state_->missed.push_back([this, answers] { records_answer(answers); });
    state_->carry_out(state_->engine.records_answer(answers, state_->loop.now()));
}

void Controller::etcd_members(const std::map<std::string, std::string>& failing) {
    if (state_->still) return state_->missed.push_back([this, failing] { etcd_members(failing); });
    state_->carry_out(state_->engine.etcd_members(failing, state_->loop.now()));
}

void Controller::keep_token(std::uint64_t token) {
    StateWrite write;
    write.token = token;
    state_->send(std::move(write), [](State&, auto&) {});
}

void Controller::announce(Change change, Severity severity, std::string reason,
                          std::vector<std::string> evidence) {
    state_->report({.change = change,
                    .severity = severity,
                    .reason = std::move(reason),
                    .evidence = std::move(evidence),
                    .decided = state_->loop.now().mono});
}

void Controller::storage(const std::string& part, const std::string& error) {
    error.empty() ? state_->store_recovered(part) : state_->store_failed(part, error);
}

bool Controller::alarm(Alarm alarm, bool announced) { return state_->set_alarm(std::move(alarm), announced); }

void Controller::free_space(std::uint64_t bytes) { state_->heed_space(bytes < policies::least_free_space); }

void Controller::review_alarms() {
    state_->engine.review_readiness(state_->loop.now());
    auto alarms = state_->engine.alarms(state_->loop.now());
    state_->review_alarms(alarms);
}

void Controller::review_incidents() { state_->review_incidents(); }

void Controller::inherit_alarms(std::span<const Transition> history) {
    for (const Transition& t : history) state_->alarm_book.inherit(t, state_->loop.now().mono);
}

std::string Controller::hold_still() { return state_->hold_still(); }
std::string Controller::not_stored() const { return state_->not_stored(); }
void Controller::go_on() { state_->go_on(); }

Report Controller::report(Report earlier) const {
    Report r = state_->make_report(std::move(earlier));
    state_->incidents.tracker().annotate(r);
    return r;
}

Explanation Controller::explain(ServiceIndex s, std::optional<IpAddress> client) const {
    return state_->engine.explain(s, client, state_->loop.now());
}

const Engine& Controller::engine() const { return state_->engine; }

} // namespace fairway::daemon
