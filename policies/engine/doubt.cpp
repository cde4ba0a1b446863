// The engine's part in self-doubt (L4): who is a witness, when to judge, what doubt holds and when it ends.
#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A name server that starts without its uplink has seen nothing pass.
bool is_presumed(const MemberState& m) {
    return m.presumed_alive && !m.health.last_pass && !m.health.last.about_us() &&
           m.health.works.verdict == Readiness::undecided;
}

Witness witness_of(const MemberState& m, MemberSlot slot, bool reference) {
    const Observation& last = m.health.last;
    return {.index = slot,
            .datacenter = m.datacenter.value_or(0),
            .reference = reference,
            .begun = last.begun,
            .silent = !last.heard(),
            .presumed = !m.health.last_pass && !last.about_us() && m.presumed_alive};
}

std::string world_text(const World& w) {
    return std::to_string(w.dark) + " of " + std::to_string(w.counting) +
           " other datacenters are unreachable" + (w.references_silent ? ", and so are all references" : "");
}

} // namespace

std::vector<Witness> Engine::State::witnesses(Now now) const {
    std::vector<Witness> list;
    auto looked = [](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool awaited = last.begun == Instant{} && looked_at(m); // its first probe, after a start
        return last.outcome != Outcome::unknown || last.about_us() || awaited;
    };
    for (MemberSlot slot = 0; slot < members.size(); ++slot) {
        const MemberState& m = members[slot];
        // An answer about us proves as well that the server is there (L1a).
        bool young = (m.health.last_pass && now.mono - *m.health.last_pass <= witness_memory) || m.health.last.about_us();
        // A restart forgets the last pass, and keeps when the target went down.
        young |= !m.health.last_pass && m.health.proved && m.health.works.verdict == Readiness::unready &&
                 now.mono - m.health.works.since <= witness_memory;
        // What Prometheus knows of a site is no answer of the site's.
        const bool hearsay = std::holds_alternative<PrometheusCheck>(m.spec.check->kind);
        if (m.datacenter && (young || is_presumed(m)) && looked(m) && !hearsay) list.push_back(witness_of(m, slot, false));
    }
    for (MemberSlot slot : binding->references) // one may be a service's target too: it is a witness twice
        if (looked(members[slot])) list.push_back(witness_of(members[slot], slot, true));
    return list;
}

void Engine::State::judge_silence(Effects& out, Now now) {
    if (doubt.active || about_to_fall.empty()) return;
    std::erase_if(about_to_fall, [&](const AboutToFall& b) {
        const MemberState& m = members[b.slot];
        return !m.health.silent_since || !m.health.works.at_the_brink(m.spec.check->timing);
    });
    if (about_to_fall.empty()) return;
    std::optional<std::vector<Witness>> all;
    for (AboutToFall& b : about_to_fall) {
        MemberState& m = members[b.slot];
        const CheckTiming& timing = m.spec.check->timing;
        if (b.suspects_uplink && now.mono < b.postponed) continue;
        const Instant in_turn = m.health.first_failed.value_or(*m.health.silent_since) + timing.time_to_fall();
        b.postponed = m.health.is_below_bar(timing, now.mono) ? std::optional(in_turn) : std::nullopt;
        if (b.postponed) continue;
        if (!all) all = witnesses(now);
        bool settle = b.deadline && *b.deadline <= now.mono;
        World world = judge(*all, model->node.datacenter, *m.health.silent_since, settle);
        if (!settle && waits_for_others(b, world, out, now)) continue;
        if (world.doubt && !votes.acts()) {
            b.suspects_uplink = m.spec.detection == Detection::overlapping && now.mono < in_turn;
            if (!b.suspects_uplink) return enter_doubt(world, out, now);
            b.postponed = in_turn;
            continue;
        }
        m.health.works.condemn(now.mono);
        m.health.count.note_outage(timing.rise);
        if (votes) cast(b.slot, out, now); // it is told when it is agreed on
        else
            out.transitions.push_back(member_transition(m, Change::member_down, Severity::warning,
                                                        "the check fails: " + m.health.recent_failures->back(),
                                                        now));
        mark(m);
        out.members.push_back(record_of(m, now));
    }
    std::erase_if(about_to_fall,
                  [&](const AboutToFall& b) { return members[b.slot].health.works.verdict == Readiness::unready; });
    judge_references(out, now);
}

/// Others are asked first, and all that were asked are waited for, at most one timeout long.
bool Engine::State::waits_for_others(AboutToFall& b, const World& world, Effects& out, Now now) {
    const MemberState& m = members[b.slot];
    if (!b.deadline && !world.look.empty()) {
        b.deadline = now.mono + m.spec.check->timing.timeout;
        b.asked.assign(world.look.begin(), world.look.end());
        for (MemberSlot slot : b.asked) out.look.push_back(members[slot].id);
    }
    return std::ranges::any_of(
        b.asked, [&](MemberSlot slot) { return members[slot].health.last.begun < *m.health.silent_since; });
}

/// All references silent while the world is not dark: an alarm, no doubt.
void Engine::State::judge_references(Effects& out, Now now) {
    if (binding->references.empty()) return;
    bool silent = std::ranges::all_of(binding->references, [&](MemberSlot slot) {
        return members[slot].health.works.verdict == Readiness::unready && members[slot].health.silent_since;
    });
    if (silent == doubt.references_silent) return;
    doubt.references_silent = silent;
    doubt.references_since = now.mono;
    if (votes.cluster.pair) mark_all(); // The peer's readiness depends on this node's references.
    out.transitions.push_back({.change = silent ? Change::references_silent : Change::references_answer,
                               .severity = silent ? Severity::warning : Severity::info,
                               .reason = silent ? "none of the references in self_doubt responds, although "
                                                  "datacenters do. Correct self_doubt.references"
                                                : "a reference responds again",
                               .decided = now.mono});
}

void Engine::State::enter_doubt(const World& world, Effects& out, Now now) {
    doubt.active = true;
    doubt.since = now.mono;
    votes.online_since_loss.reset();
    doubt.clear_since.reset();
    doubt.witnesses.clear();
    for (const Witness& w : witnesses(now))
        if (!w.reference) doubt.witnesses.push_back(w.index);
    for (const AboutToFall& b : about_to_fall) members[b.slot].health.held = true;
    about_to_fall.clear();
    out.transitions.push_back(
        {.change = Change::self_doubt,
         .severity = Severity::critical,
         .reason = world_text(world) +
                   ". This name server may be isolated, so timeouts take no site out of rotation",
         .decided = now.mono});
    recount_all(out, now);
    mark_all();
}

void Engine::State::review_doubt(Effects& out, Now now) {
    if (!doubt.active) return judge_references(out, now);
    std::vector<Witness> fixed;
    for (MemberSlot slot : doubt.witnesses) fixed.push_back(witness_of(members[slot], slot, false));
    for (MemberSlot slot : binding->references) fixed.push_back(witness_of(members[slot], slot, true));
    World world = judge(fixed, model->node.datacenter, Instant{}, true);
    if (world.doubt) {
        doubt.clear_since.reset();
        return;
    }
    if (!doubt.clear_since) doubt.clear_since = now.mono;
    if (doubt_due() <= now.mono) leave_doubt(out, now);
}

void Engine::State::leave_doubt(Effects& out, Now now) {
    doubt.active = false;
    doubt.witnesses.clear();
    doubt.clear_since.reset();
    for (MemberState& m : members) { // `fall` begins anew for those that are still silent
        m.health.held = false;
        m.health.claim.roleless = 0;
        if (m.health.works.verdict == Readiness::unready || !m.health.silent_since) continue;
        m.health.works.fails = 0;
        m.health.silent_since.reset();
        m.health.first_failed.reset();
    }
    out.transitions.push_back(
        {.change = Change::self_doubt_over,
         .severity = Severity::info,
         .reason = "probes get responses again. Unreachable sites are taken out of rotation again",
         .decided = now.mono});
    recount_all(out, now);
    mark_all();
}

Instant Engine::State::doubt_due() const {
    Instant due = Instant::max();
    for (const AboutToFall& b : about_to_fall)
        if (const auto when = b.postponed ? b.postponed : b.deadline) due = std::min(due, *when);
    if (!doubt.active || !doubt.clear_since) return due;
    Duration interval =
        CheckTiming{}.interval; // the longest there is among the witnesses: each has been looked at once
    for (MemberSlot slot : doubt.witnesses)
        interval = std::max(interval, members[slot].spec.check->timing.interval);
    return std::min(due, *doubt.clear_since + interval);
}

} // namespace fairway::policies
