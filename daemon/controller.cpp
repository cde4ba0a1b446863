#include "daemon/controller.hpp"

#include "config/sentence.hpp"
#include "daemon/incident_steps.hpp"
#include "daemon/publisher.hpp"
#include "policies/incidents/alarm_book.hpp"
#include "policies/incidents/incidents.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <set>
#include <unordered_set>
#include <utility>

namespace fairway::daemon {

using namespace policies;

namespace {
const std::string state_part = "the state store";

std::string status_page_url(const Model& model) {
    if (!model.alerts.status_url.empty() || model.http.listen.empty()) return model.alerts.status_url;
    const SocketAddress& first = model.http.listen.front();
    return "http://" +
           (first.ip.unspecified() ? model.node.name + ":" + std::to_string(first.port) : first.to_string()) +
           "/";
}
}

struct Controller::State : std::enable_shared_from_this<Controller::State> {
    State(Loop& l, probes::Prober& p, StateStore& s, HookRunner& h, Outlets o, ModelPtr model,
          const Restored& restored, const std::vector<std::string>& open_incidents)
        : loop(l),
          prober(p),
          store(s),
          hooks(h),
          outlets(noting_drills(std::move(o))),
          engine(std::move(model), restored, l.now()),
          publisher(outlets, restored.generation),
          incidents(s, outlets, open_incidents, l.now().mono),
          last_id(outlets.last_id) {
        incidents.cluster(engine.model().cluster, l.now().mono);
    }

    Loop& loop;
    probes::Prober& prober;
    StateStore& store;
    HookRunner& hooks;
    const Outlets outlets;
    Engine engine;
    Publisher publisher;
    IncidentSteps incidents;
    std::uint64_t last_id;
    Instant configured = loop.now().mono; ///< by the start or the last reload

    Loop::HandlePtr due, beat, incident_step;
    std::uint64_t alarm_changes = 0; ///< of `own_alarms`
    Instant due_at{};                ///< what `due` waits for; zero: it waits for nothing
    std::map<Publisher::Ticket, std::vector<HookRequest>> hooks_held; ///< run when their step is on disk
    std::map<Publisher::Ticket, Loop::HandlePtr> patience; ///< one per publication that waits for the store
    std::multiset<std::string> unwritten;                  ///< records that the store has not answered for
    bool beat_unanswered = false;
    std::size_t open_hooks = 0; ///< they run, or wait for the disk or for their lock

    std::map<std::string, ServiceRecordPtr> records; ///< the newest of each service, until it is stored
    std::vector<std::string> owed;               ///< services whose last write failed: in the next one again
    std::map<std::string, MemberRecord> members; ///< likewise, by key
    std::set<std::string> members_owed;          ///< by key
    bool overrides_owed = false, aliases_owed = false;
    /// The daemon's own alarms, by id, datacenter and subject.
    std::map<std::tuple<std::string, std::string, std::string>, Alarm> own_alarms;
    AlarmBook alarm_book;

    struct Played {
        Loop::HandlePtr timer; ///< its silent look ends, or the next begins
        Cadence cadence;
    };
    std::vector<std::function<void()>> missed; ///< what has come while we hold still, in order
    bool still = false;

    std::map<MemberId, Played> played;      ///< members that a drill plays lost
    std::optional<Instant> drill_published; ///< its first answer

    // ---- drills: what is seen of a site that is played lost is replaced here

    Outlets noting_drills(Outlets o) {
        o.answered = [this, tell = std::move(o.answered)](const AnswerCause& cause) {
            if (cause.drill && !drill_published) drill_published = loop.now().mono;
            if (tell) tell(cause);
        };
        return o;
    }

    void observe(std::span<const Observation> batch) {
        if (still)
            return missed.push_back(
                [this, kept = std::vector<Observation>(batch.begin(), batch.end())] { observe(kept); });
        if (!engine.in_drill()) return carry_out(engine.observe(batch, loop.now())); // nearly always
        std::vector<Observation> real;
        for (const Observation& seen : batch) {
            if (!engine.lost_in_drill(seen)) {
                real.push_back(seen);
                continue;
            }
            carry_out(engine.truth(seen, loop.now()));
            if (auto lost = engine.lost_in_drill(seen)) play(std::move(*lost));
            else real.push_back(seen);
        }
        if (!real.empty()) carry_out(engine.observe(real, loop.now()));
    }

    /// A silent look takes as long as it would.
    void play(Observation lost) {
        Played& p = played[lost.member];
        if (p.timer) return;
        p.timer = loop.at(std::max(lost.ended, loop.now().mono), [this, lost] { fell_silent(lost); });
    }

    void fell_silent(Observation lost) {
        Played& p = played[lost.member];
        const auto spent = std::move(p.timer); // alive until we are done: it is what called us
        lost.ended = loop.now().mono;
        if (!engine.lost_in_drill(lost)) return void(played.erase(lost.member));
        const CheckPtr check = check_of(lost.member);
        if (const auto again = check ? next_look(p.cadence, lost, *check) : std::nullopt)
            p.timer = loop.after(*again, [this, id = lost.member] {
                const auto done = std::move(played[id].timer);
                prober.look(std::array{id});
            });
        carry_out(engine.observe({&lost, 1}, loop.now()));
    }

    CheckPtr check_of(MemberId id) const {
        const auto all = engine.members();
        const auto m = std::ranges::find(all, id, &policies::Member::id);
        return m == all.end() ? nullptr : m->spec.check;
    }

    // ---- transitions

    LoggedTransition report(Transition t) {
        if (t.change == Change::drill_started) drill_published.reset(), played.clear();
        t.reason = as_sentence(t.reason);
        alarm_book.note(t);
        LoggedTransition h{++last_id, std::move(t)};
        if (outlets.happened) outlets.happened(h);
        return h;
    }

    // ---- alarms

    bool set_alarm(Alarm alarm, bool announced) {
        const std::tuple key(alarm.id, alarm.datacenter, alarm.subject);
        const auto known = own_alarms.find(key);
        const bool was_raised = known != own_alarms.end(), raised = !alarm.text.empty();
        if (!was_raised && !raised) return false;
        if (raised != was_raised || alarm.severity != known->second.severity) ++alarm_changes;
        alarm.since = was_raised ? known->second.since : loop.now().mono;
        if (raised) own_alarms[key] = alarm;
        else own_alarms.erase(known);
        if (announced || !still)
            if (auto t = alarm_book.update(alarm, loop.now().mono); t && !announced) report(std::move(*t));
        return raised != was_raised;
    }

    /// Completes the engine's alarms with our own. A process that is handing over reports nothing.
    void review_alarms(std::vector<Alarm>& alarms) {
        for (const auto& [key, alarm] : own_alarms) alarms.push_back(alarm);
        if (still) return;
        for (Transition& t : alarm_book.review(alarms, loop.now().mono)) report(std::move(t));
    }

    /// With its incidents grouped.
    Report make_report() {
        Report r = engine.report(loop.now());
        r.generation = publisher.generation();
        r.node = engine.model().node.name;
        r.status_url = status_page_url(engine.model());
        r.configured = configured;
        for (ServiceIndex s = 0; s < r.services.size(); ++s)
            r.services[s].awaited = publisher.awaits_first(s);
        if (r.drill && drill_published) r.drill->published = *drill_published - r.drill->begun;
        review_alarms(r.alarms);
        group_incidents(r);
        return r;
    }

    void review_incidents() {
        const bool quiet = alarm_book.empty() && engine.overrides().empty();
        if (!still && incidents.is_due(last_id + alarm_changes, quiet, loop.now()))
            incidents.take(make_report());
    }

    bool store_fails(const std::string& part) const {
        return own_alarms.contains({alarm_name(AlarmId::store), "", part});
    }

    bool set_store_alarm(const std::string& part, const std::string& text) {
        Alarm alarm = make_alarm(AlarmId::store, text);
        alarm.subject = part;
        return set_alarm(std::move(alarm), true);
    }

    void store_failed(const std::string& part, const std::string& why) {
        if (store_fails(part)) return;
        set_store_alarm(part, part + " fails: " + why);
        report({.change = Change::store_failed,
                .severity = Severity::critical,
                .subject = part,
                .from = "ok",
                .to = "failed",
                .reason = as_sentence(why) +
                          " DNS works. The last change is not saved yet, and a restart would forget it.",
                .decided = loop.now().mono});
        if (part == state_part) heed_store(false);
    }

    void store_recovered(const std::string& part) {
        const auto alarm = own_alarms.find({alarm_name(AlarmId::store), "", part});
        if (alarm == own_alarms.end()) return;
        const Instant since = alarm->second.since;
        set_store_alarm(part, "");
        report({.change = Change::store_recovered,
                .subject = part,
                .from = "failed",
                .to = "ok",
                .reason = part + " writes again",
                .fault = since,
                .decided = loop.now().mono});
        if (part == state_part) heed_store(true);
    }

    void heed_store(bool writes) {
        if (still) return missed.push_back([this, writes] { heed_store(writes); });
        carry_out(engine.store(writes, loop.now()));
    }

    void heed_space(bool is_short) {
        if (still || std::exchange(short_of_space, is_short) == is_short) return;
        carry_out(engine.space(is_short, loop.now()));
    }
    bool short_of_space = false;

    // ---- the store

    /// Adds what earlier writes failed to store, as it is now.
    void add_owed(StateWrite& write) {
        for (const auto& name : std::exchange(owed, {})) {
            if (const auto record = records.find(name); record != records.end())
                write.services.push_back(record->second);
            else write.forgotten_services.push_back(name);
        }
        if (std::exchange(overrides_owed, false)) take_overrides(write);
        if (std::exchange(aliases_owed, false)) write.aliases = engine.aliases();
        for (const auto& r : write.members) members_owed.erase(r.key);
        for (const auto& key : std::exchange(members_owed, {})) {
            if (const auto record = members.find(key); record != members.end())
                write.members.push_back(record->second);
            else write.forgotten_members.push_back(key);
        }
    }

    void take_overrides(StateWrite& write) { write.overrides = engine.stored_overrides(); }

    /// Writes, and calls `after` once that is answered: with the error, or "".
    void send(StateWrite write, std::function<void(State&, const std::string&)> after) {
        add_owed(write);
        write.generation = publisher.generation() + generation_reserve;
        std::vector<std::string> names = write.forgotten_services;
        for (const auto& r : write.services) names.push_back(r->service);
        const bool overrides = write.overrides.has_value(), aliases = write.aliases.has_value();
        std::vector<std::string> keys = write.forgotten_members;
        for (const auto& r : write.members) keys.push_back(r.key);
        unwritten.insert(names.begin(), names.end());
        unwritten.insert(keys.begin(), keys.end());
        auto done = [weak = weak_from_this(), names, keys, overrides, aliases,
                     after = std::move(after)](const std::string& error) {
            auto self = weak.lock();
            if (!self) return;
            if (!error.empty()) {
                self->members_owed.insert(keys.begin(), keys.end());
                self->aliases_owed |= aliases;
            }
            self->written(names, overrides, error);
            after(*self, error);
            self->answered(names, self->records);
            self->answered(keys, self->members);
        };
        store.write(std::move(write), std::move(done));
    }

    /// Frees the records that no later write needs again.
    template<class Records> void answered(const std::vector<std::string>& names, Records& kept) {
        for (const std::string& name : names) {
            unwritten.erase(unwritten.find(name));
            if (owed.empty() && members_owed.empty() && !unwritten.contains(name)) kept.erase(name);
        }
    }

    void written(const std::vector<std::string>& names, bool overrides, const std::string& error) {
        if (error.empty()) return store_recovered(state_part);
        owed.insert(owed.end(), names.begin(), names.end());
        overrides_owed |= overrides;
        store_failed(state_part, error);
    }

    void beat_once() {
        beat = loop.after(heartbeat, [this] { beat_once(); });
        if (still) return;
        if (std::exchange(beat_unanswered, true))
            return store_failed(state_part, "no answer for " + to_string(heartbeat));
        StateWrite write;
        write.alive = loop.now().wall;
        send(std::move(write), [](State& self, auto&) { self.beat_unanswered = false; });
    }

    // ---- publication

    /// The write behind `ticket` is answered, or is waited for no longer.
    void let_go(Publisher::Ticket ticket) {
        patience.erase(patience.begin(), patience.upper_bound(ticket));
        publisher.release(ticket, engine);
        std::vector<HookRequest> ready;
        for (; !hooks_held.empty() && hooks_held.begin()->first <= ticket;
             hooks_held.erase(hooks_held.begin()))
            ready.insert(ready.end(), hooks_held.begin()->second.begin(), hooks_held.begin()->second.end());
        for (const auto& h : ready) run_hook(h);
    }

    /// Runs `f` after what is queued for this thread, unless the write behind `ticket` is answered by then.
    void unless_answered(Publisher::Ticket ticket, std::function<void(State&)> f) {
        loop.post([weak = weak_from_this(), ticket, f = std::move(f)] {
            if (auto self = weak.lock(); self && self->hooks_held.contains(ticket)) f(*self);
        });
    }

    /// The disk is not blamed for the time in which this thread is busy, nor for the size of the job.
    void await_store(Publisher::Ticket ticket) {
        const Duration limit =
            store_patience + 250ms * static_cast<int>(std::min<std::size_t>(unwritten.size() / 1000, 10));
        patience[ticket] = loop.after(limit, [this, ticket, limit] {
            unless_answered(ticket, [ticket, limit](State& self) {
                self.store_failed(state_part, "the disk is slow (no answer within " + to_string(limit) + ")");
                self.let_go(ticket);
            });
        });
    }

    // ---- effects

    static bool writes(const Effects& e) {
        return !e.services.empty() || !e.members.empty() || e.overrides || e.aliases ||
               !e.forgotten_services.empty() || !e.forgotten_members.empty();
    }
    /// Health is a hint, and so is what an alias has: nothing waits for them.
    static bool durable(const Effects& e) { return !e.services.empty() || e.overrides; }

    /// Stores, then lets go of what rests on that; all other plans wait for nothing.
    void carry_out(Effects e, const StateStore::Done& stored = {}) {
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
    void hold(Effects& e, std::vector<AnswerCause> causes, bool is_durable) {
        const Publisher::Ticket ticket = publisher.queue(std::move(e.latched), std::move(causes));
        open_hooks += e.hooks.size();
        hooks_held[ticket] = std::move(e.hooks);
        if (!is_durable || store_fails(state_part)) return let_go(ticket);
        unless_answered(ticket, [ticket](State& self) { self.await_store(ticket); });
    }

    void write(Effects& e, Publisher::Ticket ticket, const StateStore::Done& stored) {
        StateWrite w;
        for (const auto& name : e.forgotten_services) records.erase(name);
        w.forgotten_services = std::move(e.forgotten_services);
        for (const auto& key : e.forgotten_members) members.erase(key);
        w.forgotten_members = std::move(e.forgotten_members);
        for (StoredService& r : e.services) {
            const auto& shared = w.services.emplace_back(std::make_shared<const StoredService>(std::move(r)));
            records[shared->service] = shared;
        }
        for (const auto& r : e.members) members[r.key] = r;
        w.members = std::move(e.members);
        if (e.overrides) take_overrides(w);
        if (e.aliases) w.aliases = engine.aliases();
        send(std::move(w), [ticket, stored](State& self, const std::string& error) {
            self.let_go(ticket);
            if (stored) stored(error);
        });
    }

    void run_hook(const HookRequest& request) {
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

    void arm() {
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

    // ---- another process takes over

    std::string not_stored() const {
        for (const auto& [key, alarm] : own_alarms)
            if (alarm.id == AlarmId::store) return alarm.text;
        const bool owes = !owed.empty() || !members_owed.empty() || overrides_owed || aliases_owed;
        return owes ? "the last change is not saved yet" : "";
    }

    std::string hold_still() {
        if (open_hooks > 0) return "a hook is running or about to start, and would be interrupted";
        const auto overrides = engine.overrides();
        if (std::ranges::any_of(overrides, [](const Override& o) { return o.kind == Override::Kind::drill; }))
            return "a drill is running. End it first: fairwayctl drill abort";
        if (auto why = not_stored(); !why.empty()) return why;
        carry_out(engine.hand_over(loop.now()));
        still = true;
        return "";
    }

    void go_on() {
        still = false;
        due_at = Instant{};
        for (auto& f : std::exchange(missed, {})) f();
        arm();
    }

    /// Services are numbered anew: every plan is handed over, and what still waits becomes all of them.
    Discarded take_over(Effects e) {
        Discarded discarded = std::move(e.discarded);
        publisher.renumber(e.plans);
        e.members_changed = e.names_changed = true;
        carry_out(std::move(e));
        return discarded;
    }

    void assign() {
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
};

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

Report Controller::report() const {
    Report r = state_->make_report();
    state_->incidents.tracker().annotate(r);
    return r;
}

Explanation Controller::explain(ServiceIndex s, std::optional<IpAddress> client) const {
    return state_->engine.explain(s, client, state_->loop.now());
}

const Engine& Controller::engine() const { return state_->engine; }
std::uint64_t Controller::generation() const { return state_->publisher.generation(); }

} // namespace fairway::daemon
