#include "tests/sim/prober.hpp"

#include <algorithm>

namespace fairway::sim {

SimProber::SimProber(SimLoop& loop, World& world, const Eye& eye, Random random, Sink sink, NameSink names)
    : loop_(loop),
      world_(world),
      eye_(eye),
      random_(random),
      sink_(std::move(sink)),
      name_sink_(std::move(names)) {}

void SimProber::resolve(std::vector<std::string> names) {
    std::erase_if(names_, [&](auto& n) { return std::ranges::find(names, n.first) == names.end(); });
    for (const auto& name : names)
        if (auto& due = names_[name]; !due) due = loop_.after(20ms, [this, name] { ask(name); });
}

void SimProber::ask(const std::string& name) {
    auto spent = std::move(names_[name]); // alive until we are done: it is what called us
    NameObservation seen{.name = name, .v4 = true, .v6 = true, .at = loop_.now().mono};
    Duration again = 5s;
    if (auto found = world_.names.find(name); found != world_.names.end()) {
        const ForeignName& n = found->second;
        seen.v4 = !n.v4_fails && eye_.uplink;
        seen.v6 = !n.v6_fails && eye_.uplink;
        for (const IpAddress& a : n.addresses)
            if (a.family == Family::v4 ? seen.v4 : seen.v6) seen.addresses.push_back(a);
        seen.ttl = n.ttl;
        if (!seen.v4 || !seen.v6) seen.error = "timeout";
        else again = std::max(n.ttl, again);
    }
    names_[name] = loop_.after(again, [this, name] { ask(name); });
    name_sink_(seen);
}

void SimProber::assign(std::vector<probes::Assignment> members) {
    std::map<MemberId, std::unique_ptr<Look>> kept;
    std::vector<Look*> fresh;
    for (auto& m : members) {
        auto& look = kept[m.member];
        if (auto known = by_id_.find(m.member); known != by_id_.end()) {
            look = std::move(known->second);
            look->spec.detection = m.spec.detection;
            continue;
        }
        look = std::make_unique<Look>();
        look->member = m.member;
        look->target = &world_.aim(m.spec);
        look->spec = std::move(m.spec);
        look->regular = {.look = look.get(), .place = line_.insert(line_.begin(), {now(), &look->regular})};
        fresh.push_back(look.get());
    }
    for (const auto& [id, gone] : by_id_) {
        if (!gone) continue;
        line_.erase(gone->regular.place);
        for (const Probe& probe : gone->beside) line_.erase(probe.place);
    }
    by_id_ = std::move(kept);
    for (auto* look : fresh) begin(*look, now());
    arm();
}

void SimProber::begin(Look& look, Moment when, bool requested) {
    Probe& probe = look.regular;
    probe.begun = when;
    probe.silence = false;
    probe.lateness = lateness_of(look.cadence, look.spec.check->timing, look.spec.detection, requested);
    look.again = false;
    schedule(probe, when + world_.latency(*look.target));
}

void SimProber::look(std::span<const MemberId> members) {
    for (auto id : members)
        if (auto found = by_id_.find(id); found != by_id_.end()) at_once(*found->second);
    arm();
}

void SimProber::watched_end(const Target& target) {
    for (auto& [id, look] : by_id_)
        if (look->target == &target && look->spec.check->watch) at_once(*look);
    arm();
}

void SimProber::stall(Duration d) {
    auto end = now() + d;
    for (auto& [id, look] : by_id_) {
        const auto time_out = [&](Probe& probe) {
            probe.silence = true;
            probe.lateness.reset();
            schedule(probe, end);
        };
        if (under_way(*look)) time_out(look->regular);
        else if (look->regular.begun < end) begin(*look, end);
        std::ranges::for_each(look->beside, time_out);
    }
    arm();
}

void SimProber::at_once(Look& look) {
    if (look.regular.begun == now()) return;
    if (under_way(look)) {
        look.again = true;
        return;
    }
    begin(look, now(), true);
}

// The moment an answer would arrive, or the timeout.
void SimProber::attend(Probe& probe) {
    if (now() < probe.due) return report_late(probe);
    Observation seen;
    if (probe.silence) {
        saying::nothing().into(seen);
        return result(probe, seen);
    }
    auto timeout = probe.look->spec.check->timing.timeout;
    auto takes = world_.see(*probe.look->target, now(), seen, eye_);
    if (takes > timeout) {
        probe.silence = true;
        return schedule(probe, std::max(probe.begun + timeout, now()));
    }
    if (probe.begun + takes > now()) return schedule(probe, probe.begun + takes);
    result(probe, seen);
}

void SimProber::report_late(Probe& probe) {
    Look& look = *probe.look;
    const Lateness lateness = std::exchange(probe.lateness, std::nullopt).value();
    schedule(probe, probe.due);
    if (lateness.followers > 0 && look.beside.size() + (under_way(look) ? 1 : 0) < most_overlapping_probes) {
        Probe& next = look.beside.emplace_back(Probe{.look = &look, .begun = now()});
        if (lateness.followers > 1) next.lateness = {lateness.after, lateness.followers - 1};
        next.place = line_.insert({now(), &next});
        schedule(next, now() + world_.latency(*look.target));
    }
    const Observation notice{.member = look.member,
                             .begun = loop_.instant(probe.begun),
                             .ended = loop_.instant(now()),
                             .late = true};
    sink_({&notice, 1});
}

void SimProber::result(Probe& probe, Observation& seen) {
    Look& look = *probe.look;
    ++looks_;
    ++look.target->looks;
    const auto& check = *look.spec.check;
    seen.member = look.member;
    seen.begun = loop_.instant(probe.begun);
    seen.ended = loop_.instant(now());
    seen.overtaken = look.cadence.has_overtaken(seen);
    const auto quick = next_look(look.cadence, seen, check);
    if (&probe != &look.regular) {
        line_.erase(probe.place);
        look.beside.remove_if([&](const Probe& other) { return &other == &probe; });
        if (quick && look.beside.empty() && !under_way(look)) begin(look, now());
        return sink_({&seen, 1});
    }

    auto shortened = 1.0 - 0.1 * random_.unit(); // jitter shortens only: every look within one interval
    auto period = std::chrono::duration_cast<Duration>(check.timing.interval * shortened);
    if (!std::exchange(look.looked, true)) // many that begin together do not go on together
        period = std::chrono::duration_cast<Duration>(check.timing.interval * random_.unit());
    auto next = std::max(probe.begun + period, now());
    if (quick) next = now() + *quick;
    if (look.again) next = now();
    begin(look, next, look.again);
    sink_({&seen, 1});
}

void SimProber::schedule(Probe& probe, Moment due) {
    probe.due = due;
    auto entry = line_.extract(probe.place);
    entry.key() = probe.lateness ? std::min(due, probe.begun + probe.lateness->after) : due;
    probe.place = line_.insert(std::move(entry));
}

void SimProber::arm() {
    if (line_.empty()) return timer_.reset();
    auto due = line_.begin()->first;
    if (timer_ && armed_for_ == due) return;
    armed_for_ = due;
    timer_ = loop_.at(loop_.instant(due), [this] { run(); });
}

void SimProber::run() {
    auto spent = std::move(timer_); // alive until we are done: it is what called us
    while (!line_.empty()) {
        auto [when, probe] = *line_.begin();
        if (when > now() && !loop_.leap(when)) break;
        attend(*probe);
    }
    arm();
}

} // namespace fairway::sim
