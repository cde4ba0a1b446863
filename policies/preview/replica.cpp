#include "policies/preview/replica.hpp"

#include "config/fingerprint.hpp"

#include <algorithm>
#include <map>

namespace fairway::policies {

namespace {

constexpr Duration horizon = 2min;
constexpr Duration beat = 2s, steady_beat = 30s;
constexpr unsigned most_fall = 10; // of the quick looks: who asks for more failures gets them from the beats

bool is_down(std::span<const WhatIfQuestion::Down> down, const std::string& datacenter, const Service& s) {
    return std::ranges::any_of(
        down, [&](auto& d) { return d.datacenter == datacenter && means(d.service, s.title()); });
}

/// The titles of the services whose rules read only verdicts, and never the time of a result.
std::set<std::string> plain_services(const Model& model) {
    std::set<std::string> titles;
    for (const Service& s : model.services)
        if (!s.stateful && s.hooks.empty() && !s.group && !s.load) titles.insert(s.title());
    return titles;
}

using MembersByService = std::map<std::string_view, std::vector<const MemberReport*>>;

/// The replica repeats the last results, so nothing is written in it. A standby that keeps up then reaches
/// its primary's position. At its own last one it would seem to have stalled.
Observation caught_up(const MemberReport& standby, const MembersByService& with_position) {
    Observation seen = *standby.last;
    if (seen.facts->role != Role::standby || !seen.facts->position || seen.facts->receives == false ||
        standby.requirements == Readiness::unready)
        return seen;
    Facts& facts = seen.facts.edit();
    for (const std::string& service : standby.services)
        for (const MemberReport* m : with_position.at(service)) {
            const Facts& other = *m->last->facts;
            if (m->check == standby.check && other.system == facts.system && other.log == facts.log)
                facts.position = std::max({facts.position, other.position, other.told_position});
        }
    if (facts.applied) facts.applied = facts.position;
    return seen;
}

} // namespace

std::string probe_id(const ProbeSpec& spec) { return TextHash().add(spec.key()).hex(); }

std::set<MemberSlot> members_down(const Model& model, const Binding& binding,
                                  std::span<const WhatIfQuestion::Down> down) {
    std::set<MemberSlot> all;
    for (ServiceIndex s = 0; s < model.services.size(); ++s)
        for (EndpointIndex e = 0; e < binding.services[s].size(); ++e) {
            if (!is_down(down, model.datacenter_of(model.services[s], e).name, model.services[s])) continue;
            for (auto* tier : {&binding.services[s][e].application, &binding.services[s][e].stateful})
                for (const BoundCheck& b : *tier) all.insert(b.members.begin(), b.members.end());
        }
    return all;
}

Observation well(const Member& m, bool primary, Now now) {
    Observation o{
        .member = m.id, .outcome = Outcome::pass, .reason = Reason::ok, .begun = now.mono, .ended = now.mono};
    const Reports reports = reports_of(m.spec.check->kind);
    if (reports.role) {
        const Role wanted = m.spec.check->requirements.role.value_or(Role::standby);
        o.facts.edit().role = primary ? Role::primary : wanted;
        o.facts.edit().system = "assumed";
        o.facts.edit().epoch = 1;
    }
    if (reports.quorum) o.facts.edit().quorum = true;
    if (reports.lag && o.facts->role != Role::primary) o.facts.edit().lag = 0s;
    return o;
}

std::set<MemberSlot> first_primaries(const Model& model, const Binding& binding,
                                     std::span<const WhatIfQuestion::Down> down) {
    std::set<MemberSlot> primaries;
    for (ServiceIndex s = 0; s < model.services.size(); ++s) {
        const Service& service = model.services[s];
        if (!service.follows_primary()) continue;
        const auto& order = std::get<ActivePassive>(service.policy).order;
        const auto first = std::ranges::find_if(order, [&](EndpointIndex e) {
            return !is_down(down, model.datacenter_of(service, e).name, service);
        });
        if (first == order.end()) continue;
        for (const BoundCheck& b : binding.services[s][*first].stateful)
            if (!b.members.empty()) primaries.insert(b.members.front());
    }
    return primaries;
}

void resolve_assumed(Engine& engine, std::span<const std::string> names, Now now) {
    for (const std::string& name : names) {
        const NameObservation seen{.name = name,
                                   .addresses = {*IpAddress::parse("192.0.2.1")},
                                   .v4 = true,
                                   .v6 = true,
                                   .ttl = 60s,
                                   .at = now.mono};
        engine.resolved({&seen, 1}, now);
    }
}

Replica::Replica(const Engine& engine, Now now)
    : engine_(engine.copy()), now_(now), report_(engine_.report(now)) {
    const Report& report = report_;
    MembersByService with_position;
    for (const MemberReport& m : report.members)
        if (m.last && (m.last->facts->position || m.last->facts->told_position))
            for (const std::string& service : m.services) with_position[service].push_back(&m);
    const std::set<std::string> plain = plain_services(engine_.model());
    seen_.reserve(report.members.size());
    for (const MemberReport& m : report.members)
        if (m.last) seen_.push_back(seen(caught_up(m, with_position), m, plain));
}

Replica::Replica(const Replica& other)
    : engine_(other.engine_.copy()), seen_(other.seen_), now_(other.now_), report_(other.report_) {}

Replica::Seen Replica::seen(Observation last, const MemberReport& m, const std::set<std::string>& plain) {
    const auto is_plain = [&](const std::string& title) { return plain.contains(title); };
    const bool passes = last.outcome == Outcome::pass && m.verdict == Readiness::ready &&
                        m.requirements != Readiness::unready && m.fails == 0;
    const bool is_falling = last.outcome == Outcome::fail && m.verdict != Readiness::unready;
    const bool is_steady = passes && !m.services.empty() && std::ranges::all_of(m.services, is_plain);
    return {.last = std::move(last),
            .datacenter = m.datacenter,
            .is_steady = is_steady,
            .is_falling = is_falling};
}

void Replica::lose(const std::set<std::string>& datacenters) {
    for (Seen& s : seen_) s.lost |= datacenters.contains(s.datacenter);
}

void Replica::take_down(std::span<const WhatIfQuestion::Down> down) {
    if (down.empty()) return;
    const Model& model = engine_.model();
    const auto members = engine_.members();
    std::set<MemberId> ids;
    for (MemberSlot slot : members_down(model, bind(model), down)) ids.insert(members[slot].id);
    for (Seen& s : seen_) s.lost |= ids.contains(s.last.member);
}

std::vector<std::string> Replica::reload(const ModelPtr& next, const ProbeResults& probed) {
    using Target = std::pair<std::string, std::string>; // kind, target
    std::map<Target, Observation> known;
    for (const MemberReport& m : report_.members)
        if (m.last) known[{m.kind, m.target}] = *m.last;
    std::vector<std::string> names = engine_.sources(), new_names;
    engine_.reload(next, now_);
    std::ranges::sort(names);
    for (const std::string& name : engine_.sources())
        if (!std::ranges::binary_search(names, name)) new_names.push_back(name);
    resolve_assumed(engine_, new_names, now_);

    const auto primaries = first_primaries(engine_.model(), bind(engine_.model()), {});
    const auto members = engine_.members();
    const Report& report = report_ = engine_.report(now_);
    std::vector<std::optional<Observation>> results;
    std::set<std::string> with_primary;
    for (MemberSlot i = 0; i < members.size(); ++i) {
        const MemberReport& m = report.members[i];
        std::optional<Observation>& result = results.emplace_back(m.last);
        if (const auto same = known.find({m.kind, m.target}); !result && same != known.end())
            result = same->second;
        if (const auto own = probed.empty() ? probed.end() : probed.find(probe_id(members[i].spec));
            own != probed.end())
            result = own->second;
        if (result && result->facts->role == Role::primary)
            with_primary.insert(m.services.begin(), m.services.end());
    }
    std::vector<std::string> assumed;
    const std::set<std::string> plain = plain_services(engine_.model());
    seen_.clear();
    for (MemberSlot i = 0; i < members.size(); ++i) {
        const MemberReport& m = report.members[i];
        const bool has_primary =
            std::ranges::any_of(m.services, [&](const std::string& s) { return with_primary.contains(s); });
        Observation last =
            results[i] ? *results[i] : well(members[i], primaries.contains(i) && !has_primary, now_);
        last.member = members[i].id;
        if (!results[i]) assumed.push_back(m.check + " " + m.target);
        seen_.push_back(seen(std::move(last), m, plain));
    }
    return assumed;
}

Report Replica::runs() {
    const Instant end = now_.mono + horizon;
    // Witnesses have to be probed as often as the target whose timeouts they judge.
    const bool has_timeouts =
        std::ranges::any_of(seen_, [](const Seen& s) { return s.is_falling && is_silence(s.last.reason); });
    std::vector<Observation> batch, steady; // Each is made once, because it takes megabytes.
    for (const Seen& s : seen_) {
        const Observation refusal{.member = s.last.member,
                                  .outcome = Outcome::fail,
                                  .reason = Reason::refused,
                                  .detail = "simulated by what-if"};
        (s.is_steady && !s.lost && !has_timeouts ? steady : batch).push_back(s.lost ? refusal : s.last);
    }
    Instant steady_due = now_.mono;
    for (unsigned round = 0; now_.mono < end; ++round) {
        if (now_.mono >= steady_due) {
            look(steady, 0s);
            steady_due += steady_beat;
        }
        look(batch, round < most_fall ? 250ms : beat); // What fails is probed again at once.
    }
    return engine_.report(now_, std::move(report_));
}

void Replica::look(std::span<Observation> batch, Duration later) {
    now_.mono += later;
    now_.wall += std::chrono::duration_cast<std::chrono::milliseconds>(later);
    if (engine_.next_due() <= now_.mono) engine_.tick(now_);
    for (Observation& o : batch) o.begun = o.ended = now_.mono;
    engine_.observe(batch, now_);
}

} // namespace fairway::policies
