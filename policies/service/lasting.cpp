#include "policies/service/lasting.hpp"

#include "policies/choose/all_down.hpp"
#include "policies/service/archive.hpp"
#include "policies/service/database/switch_record.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

namespace fairway::policies {

std::optional<EndpointIndex> ArchiveContext::site_in(std::string_view datacenter) const {
    if (!model) return 0;
    const std::string name(datacenter);
    return model->endpoint_in(model->services[service], names ? name_now(*names, name) : name);
}

// ---- the parts of a service's state that have fields of their own

template<class A, Is<HookRun> S> void describe(A& a, S& s) {
    a("step", s.step);
    a("requested", s.requested);
    a("result", s.result);
    a("follows_unended", s.follows_unended);
}

template<class A, Is<SwitchRecord> S> void describe(A& a, S& s) {
    a("id", s.id);
    a("cause", s.cause);
    a("step", s.step);
    a("from", s.from);
    a("to", s.to);
    a("reason", s.reason);
    a("operator", s.operator_name);
    a("started", s.started);
    a("step_since", s.step_since);
    a("resume", s.resume);
    a("fence_begun", s.fence_begun);
    a("approved", s.approved);
    a("while_frozen", s.while_frozen);
    a("blind", s.blind);
    a("data_judged", s.data_judged);
    a("alone", s.alone);
    a("insisted", s.insisted);
    a("stepped", s.stepped);
    a("fenced", s.fenced);
    a("shown_lag_ms", s.shown_lag);
    a("announced", s.announced);
    a("failure", s.failure);
    a("no_loss", s.no_loss);
    a("by_positions", s.by_positions);
    a("promotion_begun", s.promotion_begun);
    a("fence_failure", s.fence_failure);
    a("fence_skipped", s.fence_skipped);
    a("given_up", s.given_up);
    a("unfenced", s.unfenced);
    a("accepted", s.accepted);
    a("instance", s.instance);
    a("term", s.term);
    a("progress", s.progress);
    a("overtaken", s.overtaken);
    a("trail", s.trail);
    a("warnings", s.warnings);
    // It is for the other nodes. A restart ends the hook, so a change is not worth a write.
    if constexpr (!std::is_same_v<A, Digester>) a("progress_text", s.progress_text);
    a("last_hook", s.last_hook);
    a("service", s.service);
    a("epoch", s.epoch);
    a("wait_cause", s.wait_cause);
    a("wait_blocker", s.wait_blocker);
    a("wait_node", s.wait_node);
    a("powered_off", s.powered_off);
    a("promote_error", s.promote_error);
    a("voided_fence", s.voided_fence);
    a("delivered", s.delivered);
    a("site_lost", s.site_lost);
    a("site_returned", s.site_returned);
    a("automatic_rollback", s.automatic_rollback);
    a("stopped_primary", s.stopped_primary);
    a("other_target", s.other_target);
    a("target_unhealthy", s.target_unhealthy);
}

template<class A, Is<Switch> S> void describe(A& a, S& s) {
    if constexpr (A::reads) {
        SwitchRecord record;
        describe(a, record);
        auto read = switch_of(record);
        if (!read) throw UnknownValue{};
        s = std::move(*read);
    } else if constexpr (!A::renumbers) {
        const SwitchRecord record = record_of(s);
        describe(a, record);
    }
}

template<class A, Is<LostWrites> S> void describe(A& a, S& s) {
    a("commits", s.commits);
    a("path", s.path);
    a("datacenter", s.datacenter);
    a("at", s.at);
}

template<class A, Is<SwitchEnd> S> void describe(A& a, S& s) {
    a("id", s.id);
    a("instance", s.instance);
    a("cause", s.cause);
    a("from", s.from);
    a("to", s.to);
    a("began_for", s.began_for);
    a("done", s.done);
    a("aborted", s.aborted);
    a("of_rejoin", s.of_rejoin);
    a("reason", s.reason);
    a("fence_begun", s.fence_begun);
    a("promotion_begun", s.promotion_begun);
    a("started", s.started);
    a("progress", s.progress);
    a("at", s.at);
    a("trail", s.trail);
    a("node", s.node);
    a("serial", s.serial);
    a("unfenced", s.unfenced);
    a("powered_off", s.powered_off);
    a("no_loss", s.no_loss);
    a("lost_writes", s.lost_writes);
    a("promote_error", s.promote_error);
    a("automatic", s.automatic);
    a("undone", s.undone);
    a("target_unhealthy", s.target_unhealthy);
}

template<class A, Is<FailedPromotion> S> void describe(A& a, S& s) {
    a("switch", s.switch_id);
    a("started", s.started);
    a("from", SiteIfAny{s.from}, [&](auto at) { s.from = at.endpoint; });
    a("to", Site{s.to}, [&](auto at) { s.to = at.endpoint; });
    a("error", s.error);
    a("since", s.since);
    a("awaited_until", s.awaited_until);
}

template<class A, Is<ProvisionalMove> S> void describe(A& a, S& s) {
    a("datacenter", Site{s.agreed}, [&](auto at) { s.agreed = at.endpoint; });
    a("moves", s.moves);
    a("refuted", s.refuted);
}

template<class A, Is<Rejoin> S> void describe(A& a, S& s) {
    a("switch", s.switch_id);
    a("datacenter", s.datacenter);
    a("to", s.to);
    a("since", s.since);
    a("failure", s.failure);
    a("superseded", s.superseded);
    a("instance", s.instance);
    a("alone", s.alone);
}

template<class A, Is<FaultRecord> S> void describe(A& a, S& s) {
    a("datacenter", s.datacenter);
    a("at", s.at);
    a("lag_ms", s.lag);
}

template<class A, Is<Followed> S> void describe(A& a, S& s) {
    a("datacenter", Site{s.endpoint}, [&](auto at) { s.endpoint = at.endpoint; });
    a("system", s.system);
    a("epoch", s.epoch);
    a("counted_by", s.counted_by);
}

template<class A, Is<Choice> S> void describe(A& a, S& s) {
    a("datacenter", SiteIfAny{s.endpoint}, [&](auto at) { s.endpoint = at.endpoint; });
    a("weight", s.weight);
    a("addresses", s.addresses);
    a("cname", s.cname ? s.cname->to_string() + "." : "",
      [&](const auto& text) { s.cname = Name::parse(text); });
}

template<class A, Is<Pool::Member> S> void describe(A& a, S& s) {
    a("choice", s.choice);
    a("weight", s.weight);
    a("key", s.key);
}

template<class A, Is<Pool> S> void describe(A& a, S& s) {
    a("how", s.how);
    a("members", s.members);
}

template<class A, Is<AnswerPlan> S> void describe(A& a, S& s) {
    a("kind", s.kind);
    a("ttl", s.ttl);
    a("choices", s.choices);
    // The table of a city database would make each record 50 kB. Of a large one only the first entry is
    // stored, and a restart assigns the classes to the stored choices again.
    const ClassTable::Values& table = s.by_client.values();
    a("by_client", table.size() > 256 ? ClassTable::Values{table[0]} : table,
      [&](auto read) { s.by_client = std::move(read); });
    a("pools", s.pools);
}

namespace {

/// The answer as it was told last.
struct Answer {
    std::string text, reason;
    std::uint64_t fingerprint = 0;
    Instant since{};
};
template<class A, Is<Answer> S> void describe(A& a, S& s) {
    a("text", s.text);
    a("reason", s.reason);
    a("fingerprint", s.fingerprint);
    a("since", s.since);
}

struct Left {
    Redundancy redundancy;
    Instant since{};
};
template<class A, Is<Left> S> void describe(A& a, S& s) {
    a("survives", s.redundancy.survives);
    a("designed", s.redundancy.designed);
    a("since", s.since);
}

std::vector<EndpointIndex> where(const std::vector<EndpointState>& endpoints,
                                 bool (*is)(const EndpointState&)) {
    std::vector<EndpointIndex> those;
    for (EndpointIndex e = 0; e < endpoints.size(); ++e)
        if (is(endpoints[e])) those.push_back(e);
    return those;
}

/// By automation, who had been in; who went first is first.
std::vector<EndpointIndex> taken_out(const std::vector<EndpointState>& endpoints) {
    auto out = where(endpoints, [](auto& e) { return e.was_fit && e.out_since.has_value(); });
    std::ranges::stable_sort(out, {}, [&](EndpointIndex e) { return *endpoints[e].out_since; });
    return out;
}

std::optional<Instant> since_if(bool so, Instant since) { return so ? std::optional(since) : std::nullopt; }

std::vector<Site> sites(const std::vector<EndpointIndex>& endpoints) {
    std::vector<Site> all;
    for (const EndpointIndex e : endpoints) all.push_back({e});
    return all;
}

std::vector<EndpointIndex> endpoints(const std::vector<Site>& sites) {
    std::vector<EndpointIndex> all;
    for (const Site& at : sites) all.push_back(at.endpoint);
    return all;
}

void describe_finding(auto& a, std::string_view name, std::string_view since, auto& finding) {
    a(name, text_of(finding), [&](auto text) { update_finding(finding, std::move(text), {}); });
    a(since, finding ? std::optional(finding->since) : std::nullopt, [&](auto t) {
        if (finding) finding->since = t.value_or(Instant{});
    });
}

/// What people were told last: a restart within 60 s does not say it again, a later one does.
template<class A, Is<ServiceState> S> void describe_told(A& a, S& s) {
    const auto judged = where(s.endpoints, [](auto& e) { return e.since != Instant{} || e.before; });
    a.each("endpoints", s.endpoints, judged, [](auto& one, auto& e) {
        auto told = e.before.value_or(EndpointState::Before{e.fit, e.since});
        one("fit", told.fit);
        one("degraded", e.degraded);
        one("braked", e.brake.keeps);
        one("pressed", e.delays.last_resort_told);
        one("share", e.share);
        one("since", told.since);
        if constexpr (A::reads) e.before = told;
    });
    a("answer",
      s.answer.text.empty()
          ? std::nullopt
          : std::optional(Answer{s.answer.text, s.answer.reason, s.answer.fingerprint, s.answer.since}),
      [&](auto told) {
          if (!told) return;
          s.answer.text = told->text;
          s.answer.reason = told->reason;
          s.answer.fingerprint = told->fingerprint;
          s.answer.since = told->since;
          if constexpr (A::reads) s.start.recall_answer();
      });
    a("redundancy",
      s.resilience.redundancy ? std::optional(Left{*s.resilience.redundancy, s.resilience.since})
                              : std::nullopt,
      [&](auto left) {
          if (!left) return;
          s.resilience.redundancy = left->redundancy;
          s.resilience.since = left->since;
      });
    describe_finding(a, "missed", "missed_since", s.resilience.missed);
    a("all_down_since", s.outage.all_down);
    a("excluded_since", s.outage.all_excluded);
    a("awaiting_failback", s.latch.awaiting_failback);
}

/// Everything that lasts of a service. The names are released, so they stay, and new ones are added.
template<class A, Is<ServiceState> S> void describe(A& a, S& s) {
    const bool placed =
        s.latch.active && (!s.first_place.unsure || A::renumbers); // else it is only a guess so far
    a("served", s.start.ever_served(), [&](auto served) { s.start.recall_served(served); });
    a("active", placed ? std::optional(Site{*s.latch.active}) : std::nullopt,
      [&](auto at) { s.latch.active = at ? std::optional(at->endpoint) : std::nullopt; });
    a("active_since", since_if(placed && s.latch.since != Instant{}, s.latch.since),
      [&](auto t) { s.latch.since = t.value_or(Instant{}); });
    a("moves", s.latch.moves);
    a("provisional", s.latch.provisional);
    a("followed", s.followed);
    a("clones", s.clones);
    a("term", s.reign.term);
    a("primary_losses", s.site.losses, [&](auto losses) {
        s.site = {.endpoint = s.followed ? s.followed->endpoint : EndpointIndex{},
                  .losses = std::move(losses)};
    });
    a("no_primary_since", s.absence.no_primary ? s.absence.unclaimed_since : std::nullopt, [&](auto t) {
        s.absence.no_primary = t.has_value();
        s.absence.unclaimed_since = t;
    });
    a("no_primary_critical", s.absence.critical);
    a("last_good", sites(s.answer.last_good),
      [&](const auto& good) { s.answer.last_good = endpoints(good); });
    a.each("returns", s.endpoints,
           where(s.endpoints, [](auto& e) { return e.delays.damping.returned || e.ramp.step; }),
           [](auto& one, auto& e) {
               one("at", e.delays.damping.returned);
               one("suppressed", e.delays.damping.suppressed);
               one("brief", e.delays.damping.brief);
               one("lone", e.delays.is_lone);
               one("ramp_step", e.ramp.step);
               one("ramp_since", e.ramp.since);
               if constexpr (A::reads) e.was_fit = true;
           });
    [[maybe_unused]] Instant one_before =
        Instant::min(); // of two that are stored with one time the first is first
    a.each("outs", s.endpoints, taken_out(s.endpoints), [&](auto& one, auto& e) {
        one("since", e.out_since);
        if constexpr (A::reads) {
            e.was_fit |= s.start.warm();
            if (e.out_since) e.out_since = one_before = std::max(*e.out_since, one_before + 1ns);
        }
    });
    if constexpr (A::reads) s.shedding.limits.assign(s.endpoints.size(), 1);
    std::vector<EndpointIndex> limited;
    for (EndpointIndex e = 0; e < s.shedding.limits.size(); ++e)
        if (s.shedding.limits[e] < 1) limited.push_back(e);
    a.each("limits", s.shedding.limits, limited, [](auto& one, auto& limit) { one("limit", limit); });
    a("load_lag", s.shedding.lag);
    a("frozen", s.frozen);
    a("frozen_order", s.freeze.order);
    a("outage_began_frozen", s.freeze.outage_began_frozen);
    a("kept", s.answer.kept);
    a("running", s.running.get(), [&](auto read) { s.running.advance(std::move(read), false); });
    a("ends", s.history.ends);
    a("failed_over", s.history.failed_over);
    a("unproven", s.history.unproven);
    a("turned_back", s.history.turned_back);
    a("target_unhealthy", s.history.target_unhealthy);
    a("diverging_since", s.diverging_since);
    a("rejoin", s.rejoin);
    a.each("replaced", s.endpoints,
           where(s.endpoints,
                 [](auto& e) {
                     return e.succession.superseded || e.succession.rejoined || e.succession.promoted ||
                            e.owes_rejoin;
                 }),
           [](auto& one, auto& e) {
               one("superseded", e.succession.superseded);
               one("rejoined", e.succession.rejoined);
               one("promoted", e.succession.promoted);
               one("unfenced", e.succession.unfenced);
               one("owes_rejoin", e.owes_rejoin);
           });
    a.each("had_primary", s.endpoints, where(s.endpoints, [](auto& e) { return e.had_primary; }),
           [](auto&, [[maybe_unused]] auto& e) {
               if constexpr (A::reads) e.had_primary = true;
           });
    a.each("stalls", s.endpoints, where(s.endpoints, [](auto& e) { return e.stall.left_behind; }),
           [](auto& one, auto& e) { one("left_behind", e.stall.left_behind); });
    a.each("catch_ups", s.endpoints, where(s.endpoints, [](auto& e) { return e.catch_up.away; }),
           [](auto& one, auto& e) {
               one("away", e.catch_up.away);
               one("waits", e.catch_up.waits);
               one("since", e.catch_up.since);
           });
    a.each("cold", s.endpoints, where(s.endpoints, [](auto& e) { return e.cold_start.pending; }),
           [](auto& one, auto& e) {
               one("starting_since", e.cold_start.since);
               one("start_due", e.cold_start.due);
               if constexpr (A::reads) e.cold_start.pending = true;
           });
    a.each("preflights", s.endpoints,
           where(s.endpoints, [](auto& e) { return e.preflight.ended.has_value(); }), [](auto& one, auto& e) {
               one("ended", e.preflight.ended);
               one("failure", e.preflight.failure);
               one("warnings", e.preflight.warnings);
               one("cannot_fence", e.preflight.cannot_fence);
               one("promotes", e.preflight.promotes);
           });
    a("lost_writes", s.lost_writes);
    a("failed_promotion", s.failed_promotion);
    describe_finding(a, "relaxed", "relaxed_since", s.relaxed);
    a("fault", s.fault);
    using Basis = PairStanding::Basis;
    a("pair_unbroken", s.pair.basis == Basis::unbroken,
      [&](auto unbroken) { s.pair.basis = unbroken ? Basis::unbroken : s.pair.basis; });
    a("pair_sole", s.pair.basis == Basis::sole,
      [&](auto sole) { s.pair.basis = sole ? Basis::sole : s.pair.basis; });
    a("doubts_standby", s.pair.doubts_standby);
    a("doubts_break", s.pair.doubts_break);
    if (!A::reads || s.start.warm()) describe_told(a, s);
}

/// What follows from it for a process that has just started.
void resume(ServiceState& s, const Model& model, Now now, PlanCache* cache) {
    for (const EndpointIndex e : s.answer.last_good) s.endpoints[e].was_fit = true;
    if (!s.start.warm())
        for (EndpointState& e : s.endpoints) e.out_since.reset();
    const bool limited = std::ranges::any_of(s.shedding.limits, [](double limit) { return limit < 1; });
    if (!limited) s.shedding.limits.clear();
    else s.shedding.acted = now.mono; // what it has come to is seen one lag from now at the earliest
    s.absence.critical &= s.absence.no_primary;
    if (s.running && !ArchiveContext{&model, s.index}.site_in(s.running->to)) s.running.end();
    if (!s.start.warm()) s.answer.kept.reset();
    const std::size_t classes = model.clients->classes.size();
    for (auto* plan : {&s.frozen, &s.answer.kept}) {
        if (!*plan || (*plan)->by_client.empty()) continue;
        // The classes may be others, even if there are as many. Only the weights of pools cannot be made
        // again.
        const bool fits = (*plan)->by_client.size() == classes;
        if (fits && !(*plan)->pools.empty()) continue;
        if (auto assigned = reassigned(**plan, model, model.services[s.index], {}, cache))
            *plan = std::move(assigned);
        else if (!fits) (*plan)->by_client = ClassTable::Values(classes, 0); // they get the first choice
    }
    if (s.answer.kept) {
        s.plan = *s.answer.kept;
        s.start.keep_plan();
    }
    if (!s.frozen) return;
    s.plan = *s.frozen;
    if (!model.cluster) s.start.decide(); // the other name servers may know that the freeze has ended
    if (s.answer.reason.empty()) s.answer.reason = "as before the restart";
}

} // namespace

StoredService stored(const ServiceState& s, const Model& model, Now now) {
    const std::string title = model.services[s.index].title();
    const ArchiveContext at{&model, s.index, now};
    Writer writer(at, 1280 + 192 * s.endpoints.size()); // enough without a switch
    writer("service", title);
    describe(writer, s);
    writer("layout", stored_layout(layout_of(model, model.services[s.index])));
    return {title, std::move(writer).all()};
}

RecordDigest digest_of(const ServiceState& s, const Model& model) {
    const ArchiveContext at{&model, s.index};
    Digester digester(at);
    digester("service", model.services[s.index].title());
    describe(digester, s);
    return std::move(digester).all().value | 1; // NOLINT(performance-move-const-arg): all() needs an rvalue
}

StoredService stored_switch(const ServiceState& s, const Model& model) {
    const std::string title = model.services[s.index].title();
    const ArchiveContext nowhere; // a switch names its sites
    Writer writer(nowhere);
    writer("service", title);
    writer("running", s.running.get());
    writer("rejoin", s.rejoin);
    return {title, std::move(writer).all()};
}

std::optional<Switch> switch_in(const Stored& from) { return field_in<Switch>(from, "running"); }
std::optional<Rejoin> rejoin_in(const Stored& from) { return field_in<Rejoin>(from, "rejoin"); }

Stored only_database(const Stored& service) {
    Stored::Fields kept;
    for (const char* name : {"service", "followed", "term", "replaced"})
        if (const Stored* field = service.find(name)) kept.push_back({name, *field});
    return {std::move(kept)};
}

bool is_only_database(const Stored& service) { return !service.find("served"); }

std::optional<SharedClaim> claim_in(const Stored& service) {
    const Stored* followed = service.find("followed");
    if (!followed || followed->is_null()) return std::nullopt;
    SharedClaim claim{.service = service.text("service"),
                      .datacenter = followed->text("datacenter"),
                      .system = followed->text("system"),
                      .counted_by = followed->text("counted_by"),
                      .epoch = field_in<std::uint64_t>(*followed, "epoch")};
    const Stored* replaced = service.find("replaced");
    if (const auto* sites = replaced ? std::get_if<Stored::List>(&replaced->value) : nullptr)
        for (const Stored& site : *sites)
            if (const Stored* since = site.find("superseded"); since && !since->is_null())
                claim.superseded.push_back(site.text("datacenter"));
    return claim;
}

Stored stored_ends(const std::vector<SwitchEnd>& ends) { return stored_field("ends", ends).unpacked(); }

std::vector<SwitchEnd> ends_in(const Stored& from) {
    return field_in<std::vector<SwitchEnd>>(from, "ends").value_or(std::vector<SwitchEnd>{});
}

Stored stored_plan(const AnswerPlan& plan, const Model& model, ServiceIndex s) {
    return stored_field("plan", plan, {&model, s}).unpacked();
}

std::optional<AnswerPlan> plan_in(const Stored& from, const Model& model, ServiceIndex s,
                                  const Renamed& names) {
    return field_in<AnswerPlan>(from, "plan", {.model = &model, .service = s, .names = &names});
}

void restore(ServiceState& s, const Stored& from, const Model& model, Now now, const Renamed& names,
             PlanCache* cache) {
    const ArchiveContext at{&model, s.index, now, &names};
    bool whole = true; // who has read it from the disk has told people if it is not
    Reader reader(at, from, &whole);
    describe(reader, s);
    const auto rename = [&](std::string& datacenter) { datacenter = name_now(names, datacenter); };
    if (s.running) s.running.rename(name_now(names, s.running->from), name_now(names, s.running->to));
    if (s.rejoin) rename(s.rejoin->datacenter), rename(s.rejoin->to);
    resume(s, model, now, cache);
}

bool knows(const Stored& service) {
    ServiceState scratch;
    scratch.start = Start(true);
    scratch.endpoints.resize(1);
    const ArchiveContext nowhere;
    bool whole = true;
    Reader reader(nowhere, service, &whole);
    describe(reader, scratch);
    return whole;
}

void renumber(ServiceState& s, const std::vector<std::optional<EndpointIndex>>& number) {
    Renumberer renumberer(number);
    describe(renumberer, s);
}

} // namespace fairway::policies
