// The engine's part in self-doubt (L4): who is a witness, when to judge, what doubt holds and when it ends.
#include "policies/engine/parts.hpp"
#include "policies/health/offline_sites.hpp"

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

std::vector<Witness> SelfDoubt::witnesses(Now now) const {
    std::vector<Witness> list;
    auto looked = [](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool awaited = last.begun == Instant{} && looked_at(m); // its first probe, after a start
        return last.outcome != Outcome::unknown || last.about_us() || awaited;
    };
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        const MemberState& m = targets()[slot];
        // An answer about us proves as well that the server is there (L1a).
        bool young = (m.health.last_pass && now.mono - *m.health.last_pass <= witness_memory) ||
                     m.health.last.about_us();
        // A restart forgets the last pass, and keeps when the target went down.
        young |= !m.health.last_pass && m.health.proved && m.health.works.verdict == Readiness::unready &&
                 now.mono - m.health.works.since <= witness_memory;
        // What Prometheus knows of a site is no answer of the site's.
        const bool hearsay = std::holds_alternative<PrometheusCheck>(m.spec.check->kind);
        if (is_of_team(m)) continue;
        if (m.datacenter && (young || is_presumed(m)) && looked(m) && !hearsay)
            list.push_back(witness_of(m, slot, false));
    }
    for (MemberSlot slot : binding().references) // one may be a service's target too: it is a witness twice
        if (looked(targets()[slot])) list.push_back(witness_of(targets()[slot], slot, true));
    return list;
}

void SelfDoubt::judge_silence(Effects& out, Now now) {
    if (doubt_.active || about_to_fall_.empty()) return;
    std::erase_if(about_to_fall_, [&](const AboutToFall& b) {
        const MemberState& m = targets()[b.slot];
        return !m.health.silent_since || !m.health.works.at_the_brink(m.spec.check->timing);
    });
    if (about_to_fall_.empty()) return;
    std::optional<std::vector<Witness>> all;
    for (AboutToFall& b : about_to_fall_) {
        MemberState& m = targets().edit(b.slot);
        const CheckTiming& timing = m.spec.check->timing;
        if (b.suspects_uplink && now.mono < b.postponed) continue;
        const Instant in_turn =
            m.health.first_failed.value_or(*m.health.silent_since) + timing.time_to_fall();
        b.postponed = m.health.is_below_bar(timing, now.mono) ? std::optional(in_turn) : std::nullopt;
        if (b.postponed) continue;
        if (!all) all = witnesses(now);
        // A team chooses its timing, so its target neither has others probed nor starts self-doubt. It waits
        // while the targets of the files look like this node's isolation.
        const bool settle = is_of_team(m) || (b.deadline && *b.deadline <= now.mono);
        World world = judge(*all, model().node.datacenter, *m.health.silent_since, settle);
        if (!settle && waits_for_others(b, world, out, now)) continue;
        if (world.doubt && !votes().acts() && is_of_team(m)) {
            b.suspects_uplink = true;
            b.postponed = now.mono + 1s;
            continue;
        }
        if (world.doubt && !votes().acts()) {
            b.suspects_uplink = m.spec.detection == Detection::overlapping && now.mono < in_turn;
            if (!b.suspects_uplink) return enter_doubt(world, out, now);
            b.postponed = in_turn;
            continue;
        }
        m.health.works.condemn(now.mono);
        m.health.count.note_outage(timing.rise);
        if (votes()) voting().cast(b.slot, out, now); // it is told when it is agreed on
        else
            out.transitions.push_back(
                member_transition(m, Change::member_down, Severity::warning,
                                  "the check fails: " + m.health.recent_failures->back(), now));
        services().mark(m);
        out.members.push_back(record_of(m, now));
    }
    std::erase_if(about_to_fall_, [&](const AboutToFall& b) {
        return targets()[b.slot].health.works.verdict == Readiness::unready;
    });
    judge_references(out, now);
}

/// Others are asked first, and all that were asked are waited for, at most one timeout long.
bool SelfDoubt::waits_for_others(AboutToFall& b, const World& world, Effects& out, Now now) {
    const MemberState& m = targets()[b.slot];
    if (!b.deadline && !world.look.empty()) {
        b.deadline = now.mono + m.spec.check->timing.timeout;
        b.asked.assign(world.look.begin(), world.look.end());
        for (MemberSlot slot : b.asked) out.look.push_back(targets()[slot].id);
    }
    return std::ranges::any_of(
        b.asked, [&](MemberSlot slot) { return targets()[slot].health.last.begun < *m.health.silent_since; });
}

/// All references silent while the world is not dark: an alarm, no doubt.
void SelfDoubt::judge_references(Effects& out, Now now) {
    if (binding().references.empty()) return;
    bool silent = std::ranges::all_of(binding().references, [&](MemberSlot slot) {
        return targets()[slot].health.works.verdict == Readiness::unready &&
               targets()[slot].health.silent_since;
    });
    if (silent == doubt_.references_silent) return;
    doubt_.references_silent = silent;
    doubt_.references_since = now.mono;
    if (votes().cluster.pair)
        services().mark_all(); // The peer's readiness depends on this node's references.
    out.transitions.push_back({.change = silent ? Change::references_silent : Change::references_answer,
                               .severity = silent ? Severity::warning : Severity::info,
                               .reason = silent ? "none of the references in self_doubt responds, although "
                                                  "datacenters do. Correct self_doubt.references"
                                                : "a reference responds again",
                               .decided = now.mono});
}

void SelfDoubt::enter_doubt(const World& world, Effects& out, Now now) {
    doubt_.active = true;
    doubt_.since = now.mono;
    voting().note_isolation();
    doubt_.clear_since.reset();
    doubt_.witnesses.clear();
    for (const Witness& w : witnesses(now))
        if (!w.reference) doubt_.witnesses.push_back(w.index);
    for (const AboutToFall& b : about_to_fall_) targets().edit(b.slot).health.held = true;
    about_to_fall_.clear();
    out.transitions.push_back(
        {.change = Change::self_doubt,
         .severity = Severity::critical,
         .reason = world_text(world) +
                   ". This name server may be isolated, so timeouts take no site out of rotation",
         .decided = now.mono});
    voting().recount_all(out, now);
    services().mark_all();
}

void SelfDoubt::review(Effects& out, Now now) {
    if (!doubt_.active) return judge_references(out, now);
    std::vector<Witness> fixed;
    for (MemberSlot slot : doubt_.witnesses) fixed.push_back(witness_of(targets()[slot], slot, false));
    for (MemberSlot slot : binding().references) fixed.push_back(witness_of(targets()[slot], slot, true));
    World world = judge(fixed, model().node.datacenter, Instant{}, true);
    if (world.doubt) {
        doubt_.clear_since.reset();
        return;
    }
    if (!doubt_.clear_since) doubt_.clear_since = now.mono;
    if (next_due() <= now.mono) leave_doubt(out, now);
}

void SelfDoubt::leave_doubt(Effects& out, Now now) {
    doubt_.active = false;
    doubt_.witnesses.clear();
    doubt_.clear_since.reset();
    for (MemberState& m : targets().edit_all()) { // `fall` begins anew for those that are still silent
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
    voting().recount_all(out, now);
    services().mark_all();
}

Instant SelfDoubt::next_due() const {
    Instant due = Instant::max();
    for (const AboutToFall& b : about_to_fall_)
        if (const auto when = b.postponed ? b.postponed : b.deadline) due = std::min(due, *when);
    if (!doubt_.active || !doubt_.clear_since) return due;
    Duration interval =
        CheckTiming{}.interval; // the longest there is among the witnesses: each has been looked at once
    for (MemberSlot slot : doubt_.witnesses)
        interval = std::max(interval, targets()[slot].spec.check->timing.interval);
    return std::min(due, *doubt_.clear_since + interval);
}

void SelfDoubt::suspect(MemberSlot slot) {
    if (std::ranges::count(about_to_fall_, slot, &AboutToFall::slot) == 0)
        about_to_fall_.push_back({.slot = slot});
}

void SelfDoubt::forget_suspects_in(const std::string& datacenter) {
    std::erase_if(about_to_fall_,
                  [&](const AboutToFall& b) { return targets()[b.slot].spec.datacenter == datacenter; });
}

void SelfDoubt::renumber_targets(const std::function<std::optional<MemberSlot>(MemberSlot)>& new_slot) {
    const auto renumber_all = [&](std::vector<MemberSlot>& slots) {
        for (const MemberSlot slot : std::exchange(slots, {}))
            if (const auto next = new_slot(slot)) slots.push_back(*next);
    };
    for (AboutToFall& b : std::exchange(about_to_fall_, {})) {
        const auto next = new_slot(b.slot);
        if (!next) continue;
        b.slot = *next;
        renumber_all(b.asked);
        about_to_fall_.push_back(std::move(b));
    }
    renumber_all(doubt_.witnesses); // Doubt lasts, with the witnesses that are left.
}

void SelfDoubt::weigh_silence(Effects& out, Now now) {
    if (about_to_fall_.empty() && !doubt_.active && binding().references.empty()) return;
    judge_silence(out, now);
    review(out, now);
}

void SelfDoubt::report_doubt(Report& r) const {
    if (doubt_.active)
        r.alarms.push_back(
            make_alarm(AlarmId::self_doubt,
                       "Nearly all probes time out, so this name server may be isolated. Timeouts cause no "
                       "failover.",
                       doubt_.since));
    if (doubt_.references_silent) {
        r.alarms.push_back(make_alarm(AlarmId::references_silent,
                                      "None of the references responds (self_doubt.references).",
                                      doubt_.references_since));
        // A node that has the Internet pages of it as `site_offline`.
        r.alarms.back().quiet = votes() && offline_since(votes().places.names[votes().places.own], votes(),
                                                         model(), binding().references);
    }
}

} // namespace fairway::policies
