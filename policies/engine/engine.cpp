#include "policies/engine/record_sync.hpp"

#include "policies/engine/stores.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/switch_view.hpp"

#include <algorithm>

namespace fairway::policies {

/// Appends in the larger of the two buffers, because the effects of thousands of turns take megabytes.
template<class T> static void move_all(std::vector<T>& to, std::vector<T>& from) {
    if (from.empty()) return;
    const bool swapped = from.capacity() > to.capacity();
    if (swapped) to.swap(from);
    to.insert(swapped ? to.begin() : to.end(), std::make_move_iterator(from.begin()),
              std::make_move_iterator(from.end()));
}

void NodeMessage::append(NodeMessage other) {
    whole |= other.whole;
    move_all(votes.ballots, other.votes.ballots);
    move_all(votes.objections, other.votes.objections);
    move_all(votes.seen, other.votes.seen);
    move_all(records.overrides, other.records.overrides);
    move_all(records.latches, other.records.latches);
    move_all(records.claims, other.records.claims);
    move_all(records.documents, other.records.documents);
    move_all(holds, other.holds);
    move_all(switches, other.switches);
    if (other.announcement) announcement = std::move(other.announcement);
}

void Effects::append(Effects other) {
    move_all(transitions, other.transitions);
    move_all(plans, other.plans);
    move_all(look, other.look);
    move_all(hooks, other.hooks);
    move_all(services, other.services);
    move_all(members, other.members);
    move_all(forgotten_services, other.forgotten_services);
    move_all(forgotten_members, other.forgotten_members);
    move_all(latched, other.latched);
    move_all(urgent, other.urgent);
    message.append(std::move(other.message));
    overrides |= other.overrides;
    aliases |= other.aliases;
    names_changed |= other.names_changed;
    members_changed |= other.members_changed;
    if (other.discarded) discarded = std::move(other.discarded);
}

bool Effects::empty() const {
    return transitions.empty() && plans.empty() && look.empty() && hooks.empty() && services.empty() &&
           forgotten_services.empty() && forgotten_members.empty() &&
           members.empty() && message.empty() && !overrides && !aliases && !names_changed && !members_changed;
}

Engine::Engine(ModelPtr model, const Restored& restored, Now now) : state_(std::make_unique<State>()) {
    state_->started = now.mono;
    state_->adopt(std::move(model), restored, now, nullptr);
    state_->restore(restored, now);
    state_->adopt_drill(now);
}

Engine Engine::copy() const {
    auto state = std::make_unique<State>(*state_);
    state->users.outlook = {};
    if (state->votes) state->go_alone();
    return Engine(std::move(state));
}
Engine::Engine(std::unique_ptr<State> state) : state_(std::move(state)) {}
Engine::~Engine() = default;
Engine::Engine(Engine&&) noexcept = default;
Engine& Engine::operator=(Engine&&) noexcept = default;

// ---- stepping

MemberRecord record_of(const MemberState& m, Now now) {
    const Run& w = m.health.works;
    MemberRecord r{.key = m.spec.key(),
                   .decided = w.verdict != Readiness::undecided,
                   .up = w.verdict == Readiness::ready,
                   .since = now.wall_at(w.since),
                   .passes = w.passes,
                   .fails = w.fails,
                   .run_since = now.wall_at(w.begin),
                   .degraded = m.health.whole.verdict == Readiness::unready,
                   .weight = m.health.weight};
    const auto held = [](const Run& run) {
        return run.verdict == Readiness::undecided ? std::nullopt
                                                   : std::optional(run.verdict == Readiness::ready);
    };
    r.requirements_hold = held(m.health.meets);
    r.keeps_up = held(m.health.keeps_up);
    r.proved = m.health.proved;
    r.excused = m.health.excused;
    r.reports_missing = m.health.reports_missing();
    r.isolated = m.store->roster.isolated;
    r.standing_error = m.health.standing_error->reason;
    const RoleTrack& t = m.health.claim;
    if (t.known) {
        const auto wall = [&](bool has, Instant at) { return has ? std::optional(now.wall_at(at)) : std::nullopt; };
        const bool primary = t.known == Role::primary, looked = m.health.last.facts->role == Role::primary;
        r.named = MemberRecord::Named{.role = *t.known,
                                      .claims = claim_stands(m.health) == true,
                                      .system = t.system,
                                      .counted_by = t.counted_by,
                                      .epoch = t.epoch,
                                      .until = wall(t.unreadable.has_value(), t.unreadable.value_or(Instant{})),
                                      .reign = wall(primary, t.reign),
                                      .claimed = wall(primary && !looked, t.claimed),
                                      .paused = t.paused};
    }
    return r;
}

Transition member_transition(const MemberState& m, Change change, Severity severity, std::string reason,
                             Now now) {
    Transition t{.change = change,
                 .severity = severity,
                 .datacenter = m.spec.datacenter,
                 .subject = m.spec.check->name + " " + m.spec.target_text(),
                 .reason = std::move(reason),
                 .fault = m.health.first_failed,
                 .decided = now.mono};
    if (change == Change::member_down && m.health.verdict() == Readiness::ready) { // a requirement
        if (is_primary_among_standbys(m)) t.severity = Severity::info;
        return t;
    }
    for (const std::string& f : *m.health.recent_failures)
        if (!f.empty()) t.evidence.push_back(f);
    return t;
}

ServiceContext Engine::State::context(ServiceIndex s, Now now) const {
    const DrillReport* played = drilling() ? &drill->report : nullptr;
    return {.model = *model,
            .service = model->services[s],
            .bound = binding->services[s],
            .members = members,
            .overrides = overrides,
            .doubt = doubt.active,
            .now = now,
            .drill = played,
            .all = services,
            .binding = binding.get(),
            .forgetful = forgetful,
            .votes = votes ? &votes : nullptr,
            .users = &users,
            .tracks = &tracks,
            .databases = &databases,
            .plans = &plans,
            .former_primaries = former_primaries,
            .short_of_space = short_of_space};
}

void Engine::State::mark(ServiceIndex s) {
    if (!std::exchange(dirty[s], 1)) marked.push_back(s);
    if (model->services[s].family == Family::v4 && !std::exchange(dirty[s + 1], 1))
        marked.push_back(s + 1); // the AAAA half may go by this one's checks
}

void Engine::State::mark(const MemberState& m) {
    for (ServiceIndex s : m.services) mark(s);
}

void Engine::State::mark(const Scope& scope) {
    for (const ServiceIndex s : in_scope(scope)) mark(s);
}

void Engine::State::update(const ServiceState& s, Effects& out, Now now) {
    out.services.push_back(stored(s, *model, now));
    mark(s.index);
}

void Engine::State::stir(const MemberState& m, Now now) {
    for (const ServiceIndex s : m.services) {
        const auto group = model->services[s].group;
        if (!group || now.mono >= group_pauses[*group]) {
            mark(s);
            continue;
        }
        note_served(users, s, context(s, now));
        set_due(s, group_pauses[*group]);
    }
}

void Engine::State::set_due(ServiceIndex s, Instant due) {
    if (services[s].due) dues.erase({*services[s].due, s});
    services[s].due = due;
    dues.insert({due, s});
}

/// The start and the end of a switch change the TTLs of the followers, and whether they may begin a switch.
void Engine::State::wake_followers(ServiceState& s, Now now) {
    const std::string id = s.running ? s.running->id : "";
    if (std::exchange(s.followers_woken_for, id) == id) return;
    for (const ServiceIndex other : followers_of(s, context(s.index, now))) set_due(other, now.mono + 1ms);
}

void Engine::State::after_turn(ServiceIndex s, Effects& out, Now now) {
    last_turns[s] = ++turns_taken;
    if (services[s].due) dues.insert({*services[s].due, s});
    note_state(users, services[s], context(s, now));
    databases.note(services[s], context(s, now));
    if (const auto& w = services[s].running; w && w->promotion_begun()) note_promotion(s, w->to, true, out, now);
    wake_followers(services[s], now);
    share_switch(s, out, now);
    RecordSync(*this, out, now).share_frozen(services[s]);
}

/// Every service of the database has to know that it is Fairway that moves the primary there (L13).
void Engine::State::note_promotion(ServiceIndex index, const std::string& datacenter, bool begun, Effects& out,
                                   Now now) {
    const auto note = [&](ServiceIndex s) {
        const auto e = model->endpoint_in(model->services[s], datacenter);
        if (!e || !expect_promotion(services[s], *e, begun)) return false;
        out.services.push_back(stored(services[s], *model, now));
        return true;
    };
    if (note(index))
        for (const ServiceIndex other : sharing_database(services[index], context(index, now))) note(other);
}

void Engine::State::mark_database(ServiceIndex s, Now now) {
    mark(s);
    for (const ServiceIndex other : sharing_database(services[s], context(s, now))) mark(other);
}

void Engine::State::mark_all() {
    for (ServiceIndex s = 0; s < services.size(); ++s) mark(s);
}

Effects Engine::State::turn(ServiceIndex s, Now now) {
    if (model->services[s].group) return turn_together(model->groups[*model->services[s].group], now);
    if (services[s].due) dues.erase({*services[s].due, s});
    Effects out = take_turn(services[s], context(s, now));
    for (MemberId id : out.look) members[static_cast<std::size_t>(slot_of[id])].health.awaited = true;
    after_turn(s, out, now);
    return out;
}

Effects Engine::State::settle(Now now) {
    Effects out;
    expire_overrides(out, now);
    RecordSync(*this, out, now).review_claims();
    end_kept_verdicts(out, now); // A command may have begun a switch to their site.
    for (auto due = dues.begin(); due != dues.end() && due->first <= now.mono; ++due) mark(due->second);
    review_counts(out, now);
    out.append(turns(now));
    if (find_heirs(out, now)) out.append(turns(now));
    if (end_kept_verdicts(out, now)) out.append(turns(now));
    if (advance_shifts(out, now)) out.append(turns(now));
    if (review_aliases(out, now)) {
        out.append(turns(now));
        review_aliases(out, now); // a deleted object's site may have been left by now
    }
    std::ranges::move(std::exchange(outdated, {}), std::back_inserter(out.members));
    return out;
}

/// All see, are joined, and then decide, the leader first.
static Effects take_turns(const Group& group, std::span<const ServiceContext> contexts,
                          std::vector<ServiceState>& services, DatabaseUsers& users) {
    std::vector<Turn> turned;
    for (std::size_t i = 0; i < contexts.size(); ++i)
        turned.push_back(begin_turn(services[group.services[i]], contexts[i]));
    for (const Turn& t : turned) note_state(users, t.s, t.c);
    join(group, turned);
    for (Turn& t : turned) {
        const auto joined_at = t.s.latch.active;
        if (t.led) go_along(t, turned.front());
        decide(t);
        if (t.s.latch.active != joined_at) t.due(t.c.now.mono + 1ms); // join() depends on the active site
    }
    Effects out;
    for (Turn& t : turned) out.append(end_turn(t));
    return out;
}

Effects Engine::State::turn_together(const Group& group, Now now) {
    std::vector<ServiceContext> contexts;
    for (const ServiceIndex s : group.services) {
        contexts.push_back(context(s, now));
        if (services[s].due) dues.erase({*services[s].due, s});
    }
    Effects out;
    try {
        out = take_turns(group, contexts, services, users);
    } catch (const Mistake& mistake) {
        for (std::size_t i = 0; i < contexts.size(); ++i)
            out.append(broken_off(services[group.services[i]], contexts[i], mistake));
    }
    // Each result of a probe would cost a turn of all services. The pause keeps a group's share of this thread
    // constant, and delays a group of 400 by at most 100 ms.
    const Instant paused = now.mono + 4ms * static_cast<int>(group.services.size() / 16);
    group_pauses[static_cast<std::size_t>(&group - model->groups.data())] = paused;
    for (const ServiceIndex s : group.services) {
        dirty[s] = 0;
        if (auto& due = services[s].due) due = std::max(*due, paused);
        after_turn(s, out, now);
    }
    for (MemberId id : out.look) members[static_cast<std::size_t>(slot_of[id])].health.awaited = true;
    return out;
}

Effects Engine::State::turns(Now now) {
    Effects out;
    std::vector<ServiceIndex> todo = std::exchange(marked, {});
    std::ranges::sort(todo); // the order of the configuration, whatever stirred them
    out.transitions.reserve(5 * todo.size()); // A failover has four, and the rest of the step adds some.
    for (const ServiceIndex s : todo) {
        const ServiceContext c = context(s, now);
        note_served(users, s, c);
        note_state(users, services[s], c); // restored, or changed by a command
        databases.note(services[s], c);
    }
    for (ServiceIndex s : todo)
        if (std::exchange(dirty[s], 0)) out.append(turn(s, now)); // else it went with its group
    if (votes && std::exchange(votes.owes_announcement, false)) out.message.announcement = announcement(now);
    return out;
}

/// True: it says another load than before.
bool Engine::State::note_load(MemberState& m, const Observation& seen) {
    const auto said = reported_load(seen, *m.spec.check);
    if (!said) return false;
    m.load_at = seen.ended;
    return std::exchange(m.load, said) != said;
}

/// The applications of all services that depend on the member fail in its datacenter.
bool Engine::State::all_users_fail(const MemberState& m) const {
    return m.datacenter && m.spec.stateful &&
           std::ranges::none_of(m.services, [&](ServiceIndex s) { return users.served[*m.datacenter].contains(s); });
}

/// A switch of the service has fenced the database, which has not been seen working since.
static bool is_stopped_by_fence(const MemberState& m, const ServiceState& s, Now now) {
    if (!m.spec.stateful) return false;
    if (const auto& w = s.running; w && w->from == m.spec.datacenter && w->fence.begun())
        return w->fence.state == Fence::State::begun ||
               (w->fence.done() && m.health.claim.claimed <= now.at(w->fence.ended));
    const auto& end = s.history.last;
    if (!end || !end->fence_begun || end->from != m.spec.datacenter) return false;
    if (m.health.last_pass > now.at(end->at) || m.health.claim.claimed > now.at(end->at)) return false;
    // An abandoned switch does not record the result of its fence. After a failed one the error has not counted.
    return end->done ? !end->unfenced : !m.health.last.about_us();
}

/// The check requires the primary, and another target of the service has become that since this one was last.
bool Engine::State::is_succeeded(const MemberState& m, Now now) const {
    if (m.spec.check->requirements.role != Role::primary || m.services.empty()) return false;
    const auto is_successor = [&](const MemberState& other) {
        return other.health.claim.known == Role::primary && other.health.claim.reign > m.health.claim.claimed;
    };
    const ServiceContext c = context(m.services.front(), now);
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        if (c.any_member(e, is_successor)) return true;
    return false;
}

void Engine::State::take(const Observation& seen, Effects& out, Now now) {
    if (seen.member >= slot_of.size() || slot_of[seen.member] < 0) return; // of a target no longer configured
    auto slot = static_cast<MemberSlot>(slot_of[seen.member]);
    MemberState& m = members[slot];
    if (seen.late) return note_late_probe(m, now);
    if (seen.overtaken) {
        m.health.observe(seen, *m.spec.check, doubt.active, {});
        if (apply_count(slot, out, now)) cast(slot, out, now);
        return;
    }
    if (const auto failure = cnames.failure(m.spec, seen)) return take(*failure, out, now);
    const auto has_fenced = [&](ServiceIndex s) { return is_stopped_by_fence(m, services[s], now); };
    if (seen.cause_open && (all_users_fail(m) || std::ranges::any_of(m.services, has_fenced))) {
        Observation failure = seen;
        failure.outcome = Outcome::fail;
        failure.reason = Reason::reported_down;
        failure.cause_open = false;
        return take(failure, out, now);
    }
    note_store(m, seen, out, now);
    if (const auto failure = isolation_failure(m, seen)) return take(*failure, out, now);
    if (votes && ends_backlog(m.health.last, seen)) out.message.votes.seen.push_back(seen);
    if (played_lost(m) && seen.outcome == Outcome::fail && !drill->report.seen)
        drill->report.seen = seen.ended - drill->report.begun;
    bool passed = seen.outcome == Outcome::pass || seen.outcome == Outcome::degraded;
    const auto applying = [](const Facts& f) { return std::tie(f.replicates, f.cannot_apply, f.limits); };
    const bool applies_otherwise = applying(*seen.facts) != applying(*m.health.last.facts);
    const auto standing = [&] { return std::pair(m.fallen, m.replication->stuck); };
    const auto stood = standing();
    MemberHealth::Facts facts = passed ? judge_facts(m, seen, now) : MemberHealth::Facts{};
    if (seen.about_us() && m.health.verdict() == Readiness::unready) facts.meet = !is_succeeded(m, now);
    if (is_silence(seen.reason) || seen.reason == Reason::starting) m.replication.edit().unsampled = seen.ended;
    if (seen.facts->stopping) m.replication.edit().stopping = seen.ended;
    facts.is_new_address = m.spec.borrowed && !m.health.proved && !m.health.address_proved;
    const CheckTiming& timing = m.spec.check->timing;
    const bool may_fall = seen.outcome == Outcome::fail && m.health.works.verdict == Readiness::ready &&
                          m.health.works.fails + 1 >= timing.fall && m.spec.detection != Detection::fixed;
    m.health.bar = may_fall ? failure_bar(m, background(slot, now), now.mono) : 0;
    const auto step = m.health.observe(seen, *m.spec.check, doubt.active, facts);
    // The monitor retests only until `fall`.
    if (!m.health.held && m.health.is_below_bar(timing, now.mono)) out.look.push_back(m.id);
    if (step.judge && std::ranges::none_of(about_to_fall, [&](auto& b) { return b.slot == slot; }))
        about_to_fall.push_back({.slot = slot});
    const bool loaded = note_load(m, seen);
    if (step.changed || loaded || standing() != stood || applies_otherwise) stir(m, now);
    if (step.changed) tell(m, seen, step, out, now);
    if (step.stored) out.members.push_back(record_of(m, now));
    if (m.health.expects_reports()) review_reports(m, seen, out, now);
    apply_count(slot, out, now);
    if (votes) poll(slot, seen, out, now);
}

/// What a result has changed of a member: for people, and for a restart.
void Engine::State::tell(const MemberState& m, const Observation& seen, const MemberHealth::Step& step,
                         Effects& out, Now now) {
    const bool alone = !m.health.shared; // else it is told when it is agreed on
    if (alone && step.moved(Moved::down)) {
        const auto why = step.works != Moved::down ? "the check does not meet its requirements: " + seen.facts->to_string()
                         : m.health.errors->struggles ? "the check " + errors_text(m)
                                                      : "the check fails: " + m.health.recent_failures->back();
        out.transitions.push_back(member_transition(m, Change::member_down, Severity::warning, why, now));
    } else if (alone && step.moved(Moved::up)) {
        const std::string why = seen.about_us() ? std::string(returned_with_error) : "the check passes";
        out.transitions.push_back(member_transition(m, Change::member_up, Severity::info, why, now));
    } else if (step.held) {
        out.transitions.push_back(member_transition(
            m, Change::member_held, Severity::info,
            "the check gets no response. This name server may be at fault, so the site stays in rotation",
            now));
    }
    const Run& works = m.health.works;
    if (step.named) return out.members.push_back(record_of(m, now)); // where the primary was outlasts any restart
    if (works.verdict == Readiness::undecided) return;               // it starts anew after a restart
    bool risen =
        works.verdict == Readiness::unready && works.passes == m.spec.check->timing.rise; // L10 may use it
    if (step.moved(Moved::up) || step.moved(Moved::down) || step.row || step.ranked || risen)
        out.members.push_back(record_of(m, now));
}

Effects Engine::start(Now now, bool accepted) {
    State& st = *state_;
    // No other node could be reached while the process was still opening its files.
    if (st.votes) st.votes.connecting = st.votes.asks_until = now.mono + asks_at_start;
    Effects all = st.step(now, [&](Effects& out) {
        RecordSync(st, out, now).join_cluster();
        st.review_freezes(out, now);
        if (accepted) st.forget_removed(out, now);
        st.mark_all();
    });
    st.publish_all(all); // every plan is new to the world, whatever it is
    return all;
}

Effects Engine::observe(std::span<const Observation> batch, Now now) {
    State& st = *state_;
    return st.step(now, [&](Effects& out) {
        for (const Observation& seen : batch) st.take_own(seen, out, now);
        st.weigh_silence(out, now);
        st.hear_witnesses(out, now);
    });
}

Effects Engine::tick(Now now) {
    State& st = *state_;
    return st.step(now, [&](Effects& out) {
        st.weigh_silence(out, now);
        st.review_contact(out, now);
    });
}

/// A database rejoins once, for all its services. One that has a further database there still owes that rejoin.
void Engine::State::settle_rejoin(const ServiceState& s, Effects& out, Now now) {
    const ServiceContext c = context(s.index, now);
    const std::string& site = s.rejoin->datacenter;
    const auto own = c.endpoint_in(site);
    for (const ServiceIndex index : sharing_database(s, c)) {
        ServiceState& other = services[index];
        const ServiceContext its = context(index, now);
        const auto e = its.endpoint_in(site);
        if (!own || !e || other.rejoin_hook.running || databases_in(its, *e).size() > databases_in(c, *own).size()) continue;
        const bool planned = other.rejoin && other.rejoin->datacenter == site;
        if (!planned && !other.endpoints[*e].owes_rejoin) continue;
        Transition& event = add_transition(out.transitions, its, Change::rejoin_ended, Severity::info,
                                           "the rejoin hook has finished for " + c.service.title());
        event.datacenter = site;
        event.subject = (planned ? other : s).rejoin->switch_id;
        if (planned) other.rejoin.reset();
        other.endpoints[*e].owes_rejoin = false;
        update(other, out, now);
    }
}

void Engine::State::take_hook_result(const HookResult& result, Effects& out, Now now) {
    const auto has_ended = [&](const DetachedHook& hook) { return hook.switch_id == result.switch_id && hook.step == result.step; };
    if (std::erase_if(databases.hooks, has_ended) > 0) mark_all();
    const auto index = awaiting_hook(result.service, result.switch_id, result.step);
    if (!index) return;
    mark(*index);
    ServiceState& s = services[*index];
    if (result.step == Hook::Step::rejoin && s.rejoin && s.rejoin_hook.running &&
        s.rejoin->switch_id == result.switch_id) {
        if (result.ok) settle_rejoin(s, out, now);
        out.transitions.push_back(rejoin_ended(s, model->services[*index], result, now));
        out.services.push_back(stored(s, *model, now));
        return;
    }
    const ServiceContext c = context(*index, now);
    if (result.step == Hook::Step::preflight && !result.barred)
        for (const ServiceIndex other : preflight_ended(services, s, c, result, out)) mark(other);
    if (!s.running) return;
    const auto claims = claims_of(s, c);
    const bool promoted = s.running->promotion_begun();
    RunbookStep step = s.running.hook_ended(result, runbook_view(s, c, claims));
    std::ranges::move(step.transitions, std::back_inserter(out.transitions));
    if (promoted && !s.running->promotion_begun()) note_promotion(*index, s.running->to, false, out, now);
    if (promoted && result.ok && !result.warnings.empty()) note_relaxed(s, c, result.warnings.back(), out);
    if (result.ok && result.step == Hook::Step::promote && s.running->accepts_unknown()) {
        believe_promotion(*index, s.running->to, out, now);
        for (const ServiceIndex other : followers_of(s, c)) believe_promotion(other, s.running->to, out, now);
        mark_database(*index, now);
    }
    // The answer moves as soon as a probe has seen the new primary.
    if (const auto to = c.endpoint_in(result.to); to && s.running->promotion_begun() && result.step == Hook::Step::promote)
        c.each_stateful(*to, [&](const MemberState& m) { out.look.push_back(m.id); });
    if (step.ended) {
        note_end(s, c, end_of(*s.running, out.transitions.back().reason, now.wall));
        s.running.end();
    }
    if (step.changed) out.services.push_back(stored(s, *model, now));
}

Effects Engine::hook_ended(const HookResult& result, Now now) {
    return state_->step(now, [&](Effects& out) { state_->take_hook_result(result, out, now); });
}

Effects Engine::hook_reported(const HookProgress& progress, Now now) {
    return state_->step(now, [&](Effects& out) {
        const auto index = state_->awaiting_hook(progress.service, progress.switch_id, progress.step);
        if (!index) return;
        ServiceState& s = state_->services[*index];
        if (progress.step == Hook::Step::rejoin) s.rejoin_hook.progress = progress.text;
        if (s.running.hook_reported(progress)) state_->share_switch(*index, out, now);
    });
}

Effects Engine::store(bool writes, Now now) {
    return state_->step(now, [&](Effects&) {
        state_->forgetful = !writes;
        if (writes) state_->mark_all(); // a switch that waited for this alone may begin
    });
}

Effects Engine::space(bool is_short, Now now) {
    return state_->step(now, [&](Effects&) {
        state_->short_of_space = is_short;
        state_->votes.owes_announcement = true;
    });
}

Instant Engine::next_due() const {
    Instant due =
        std::min({state_->doubt_due(), state_->alias_due(), state_->contact_due, state_->steering_due});
    if (!state_->dues.empty()) due = std::min(due, state_->dues.begin()->first);
    if (const auto& d = state_->drill; state_->drilling())
        due = std::min(due, d->report.begun + (d->report.until - d->report.since));
    return due;
}

StoredService Engine::record(ServiceIndex s, Now now) const { return stored(state_->services[s], *state_->model, now); }
const Model& Engine::model() const { return *state_->model; }
std::span<const Member> Engine::members() const { return *state_->told; }
const AnswerPlan& Engine::plan(ServiceIndex s) const { return state_->services[s].plan; }

std::span<const Override> Engine::overrides() const {
    State& st = *state_;
    if (st.said_before.empty()) return st.overrides;
    st.as_said = st.overrides;
    for (Override& o : st.as_said)
        if (const Override* said = st.before_start(o)) o.expires = said->expires;
    return st.as_said;
}

} // namespace fairway::policies
