#include "daemon/json/serialize.hpp"

#include "config/sentence.hpp"
#include "daemon/json/explained.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/writer.hpp"
#include "policies/commands.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/service/overrides/steering.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

using namespace policies;
using namespace parts;

namespace {

Json lag_ms(const std::optional<Duration>& lag) {
    return lag ? Json(std::chrono::duration<double, std::milli>(*lag).count()) : Json(nullptr);
}

Json offers_json(const std::vector<Offer>& offers) {
    Json list = Json::array();
    for (const Offer& o : offers)
        list.push_back({{"condition", with_capital(o.condition)}, {"command", o.command}});
    return list;
}

void write(JsonWriter& out, const Alarm& a, Now now) {
    out.open('{')
        .field("id", a.id)
        .field("severity", to_string(a.severity))
        .field("service", a.service)
        .field("datacenter", a.datacenter)
        .field("text", a.text)
        .field("since", now.wall_at(a.since))
        .field("drill", a.drill)
        .field("incident", a.incident)
        .field("planned", a.planned)
        .field("offers", offers_json(a.offers))
        .close('}');
}

Json json(const Incident& i, Now now) {
    return {{"id", i.id},
            {"uid", i.uid},
            {"severity", to_string(i.severity)},
            {"planned", i.planned},
            {"text", i.text},
            {"outcome", i.outcome},
            {"since", to_string(now.wall_at(i.since))},
            {"datacenter", i.datacenter},
            {"services", i.services},
            {"next", i.next},
            {"offers", offers_json(i.offers)}};
}

Json role_word(const std::optional<Role>& role) {
    if (!role) return nullptr;
    return *role == Role::primary ? "primary" : "standby";
}

void write(JsonWriter& out, const EndpointReport& e, Now now) {
    out.open('{')
        .field("datacenter", e.datacenter)
        .field("application", to_string(e.application))
        .field("stateful", to_string(e.stateful))
        .field("fit", e.fit)
        .field("excluded", e.excluded)
        .field("braked", e.braked)
        .field("suppressed", e.suppressed)
        .field("degraded", e.degraded)
        .field("cold", e.cold)
        .field("in_plan", e.in_plan)
        .field("share", e.share)
        .field("observed_share", e.observed_share)
        .field("observed_answers", e.answers)
        .field("role", role_word(e.role))
        .field("epoch", e.epoch)
        .field("lag_ms", lag_ms(e.lag))
        .field("load", e.load)
        .field("capacity", e.capacity)
        .field("use", e.use)
        .field("limit", e.limit)
        .field("cap", to_string(e.cap))
        .field("addresses", e.addresses)
        .field("source", e.source)
        .field("reason", e.reason)
        .field("since", now.wall_at(e.since))
        .close('}');
}

/// A switch with times for people.
Json shown(const std::optional<Switch>& running) {
    if (!running) return nullptr;
    const Switch& s = *running;
    return {{"id", s.id},
            {"cause", to_string(s.origin.cause)},
            {"step", step_text(s)},
            {"from", s.from},
            {"to", s.to},
            {"reason", s.origin.reason},
            {"operator", s.origin.operator_name},
            {"started", to_string(s.started)},
            {"step_since", to_string(s.step_since)},
            {"resume", resume_text(s)},
            {"fence_begun", s.fence.begun()},
            {"approved", s.origin.approved},
            {"while_frozen", s.while_frozen},
            {"blind", s.accepts_unknown()},
            {"by_window", false},
            {"by_primary", s.waits_for(Wait::Cause::old_primary)},
            {"data_judged", s.loss.judged},
            {"announced", std::chrono::floor<std::chrono::milliseconds>(s.announced).count()},
            {"failure", s.wait_text()},
            {"no_loss", s.no_loss()},
            {"warnings", s.warnings},
            {"progress_text", s.progress_text},
            {"fence_warning", fence_text(s)}};
}

Json claim(const std::optional<ClaimRecord>& c) {
    if (!c) return nullptr;
    Json j{{"datacenter", c->datacenter}, {"system", c->system}, {"epoch", maybe(c->epoch)}};
    if (!c->counted_by.empty()) j["counted_by"] = c->counted_by;
    return j;
}

Json json(const Override& o) {
    Json j{{"id", o.id},
           {"kind", to_string(o.kind)},
           {"service", o.scope.service},
           {"datacenter", o.scope.datacenter},
           {"tag", o.scope.tag},
           {"reason", o.reason},
           {"operator", o.operator_name},
           {"since", to_string(o.since)},
           {"expires", to_string(o.expires)},
           {"open_ended", o.open_ended},
           {"with_hooks", o.with_hooks},
           {"this_node", o.this_node}};
    if (!o.steers()) return j;
    j["detail"] = steering_text(o);
    if (o.kind == Override::Kind::address_drain) j["address"] = o.scope.address;
    if (o.kind == Override::Kind::partial_drain) j["share"] = static_cast<double>(o.permille) / 1000;
    if (o.kind == Override::Kind::weight)
        j.update({{"weights", o.weights}, {"step", o.step}, {"steps", steps_of(o)}, {"paused", o.paused}});
    return j;
}

Json fault(const std::optional<FaultRecord>& f) {
    if (!f) return nullptr;
    return {{"datacenter", f->datacenter}, {"at", to_string(f->at)}, {"lag_ms", lag_ms(f->lag)}};
}

/// Would the failover complete without an operator if the followed site were lost now?
Json automatic(const ServiceReport& s, Now now) {
    if (!s.runs_runbook) return nullptr;
    Json fields{{"ready", s.automatic_off.empty()},
                {"why_not", s.automatic_off},
                {"approval_required", s.approval_required}};
    if (!s.fails_over_on.empty()) fields["node"] = s.fails_over_on;
    if (const auto& coming = s.coming_failover)
        fields["pending"] = {{"to", coming->to}, {"starts", to_string(now.wall_at(coming->starts))}};
    return fields;
}

Json last_switch(const std::optional<SwitchEnd>& s) {
    if (!s) return nullptr;
    return {{"id", s->id},     {"cause", to_string(s->cause)}, {"to", s->to},
            {"done", s->done}, {"reason", s->reason},          {"promote_error", s->promote_error}};
}

Json preflights(const std::vector<PreflightReport>& all, Now now) {
    Json list = Json::array();
    for (const PreflightReport& p : all)
        list.push_back({{"datacenter", p.datacenter},
                        {"pending", p.pending},
                        {"ended", p.ended ? Json(to_string(now.wall_at(*p.ended))) : Json(nullptr)},
                        {"failure", p.failure},
                        {"warnings", p.warnings}});
    return list;
}

void write(JsonWriter& out, const ServiceReport& s, Now now) {
    out.open('{')
        .field("name", s.name)
        .field("policy", s.policy)
        .field("state", s.state_text())
        .field("active", s.active)
        .field("preferred", s.preferred)
        .field("reason", s.reason)
        .field("since", now.wall_at(s.since))
        .field("ttl", s.ttl);
    out.key("endpoints").open('[');
    for (const auto& e : s.endpoints) write(out, e, now);
    out.close(']')
        .field("switch", shown(s.running))
        .field("rejoin_progress", s.rejoin_progress)
        .field("untested_commits", s.untested_commits)
        .field("switch_node", s.running_on)
        .field("last_switch", last_switch(s.last_switch))
        .field("answer_pending", s.answer_pending)
        .field("preflights", preflights(s.preflights, now))
        .field("followed", claim(s.followed))
        .field("survives", s.survives)
        .field("designed_to_survive", s.designed)
        .field("group", s.group)
        .field("team", s.team)
        .field("has_database", s.has_database)
        .field("diverging_since", s.diverging_since ? Json(to_string(*s.diverging_since)) : Json(nullptr))
        .field("last_fault", fault(s.fault))
        .field("automatic_failover", automatic(s, now))
        .field("objectives_missed", s.missed)
        .field("failing", s.failing)
        .field("trouble", to_string(s.trouble))
        .field("incident", s.incident)
        .field("state_since", s.state_since ? Json(to_string(now.wall_at(*s.state_since))) : Json(nullptr))
        .close('}');
}

/// What the table of `fairwayctl status` shows. Fields without content are left out.
void write_summary(JsonWriter& out, const ServiceReport& s, Now now) {
    out.open('{').field("name", s.name).field("state", s.state_text()).field("trouble", to_string(s.trouble));
    if (s.state_since) out.field("state_since", now.wall_at(*s.state_since));
    out.key("endpoints").open('[');
    for (const auto& e : s.endpoints)
        if (e.in_plan) out.open('{').field("datacenter", e.datacenter).field("in_plan", true).close('}');
    out.close(']');
    if (s.running) out.field("switch", shown(s.running));
    if (!s.rejoin_progress.empty()) out.field("rejoin_progress", s.rejoin_progress);
    if (!s.untested_commits.empty()) out.field("untested_commits", s.untested_commits);
    if (!s.preflights.empty()) out.field("preflights", preflights(s.preflights, now));
    if (s.runs_runbook) out.field("automatic_failover", automatic(s, now));
    out.close('}');
}

Json json(const DatacenterReport& d) {
    return {{"name", d.name},      {"capacity", maybe(d.capacity)}, {"load", maybe(d.load)},
            {"use", maybe(d.use)}, {"services", d.services},        {"answers", d.answers}};
}

Json json(const std::optional<DrillReport>& d) {
    if (!d) return nullptr;
    return {{"datacenter", d->datacenter},
            {"running", d->running},
            {"reason", d->reason},
            {"operator", d->operator_name},
            {"with_hooks", d->with_hooks},
            {"since", to_string(d->since)},
            {"until", to_string(d->until)},
            {"ended", d->ended},
            {"seen_ms", lag_ms(d->seen)},
            {"decided_ms", lag_ms(d->decided)},
            {"published_ms", lag_ms(d->published)},
            {"held", d->held}};
}

void write(JsonWriter& out, const std::optional<Observation>& o, Now now) {
    if (!o) return void(out.value(nullptr));
    out.open('{')
        .field("outcome", to_string(o->outcome))
        .field("reason", to_string(o->reason))
        .field("detail", o->detail)
        .field("facts", o->facts->to_string())
        .field("begun", now.wall_at(o->begun))
        .field("ended", now.wall_at(o->ended))
        .close('}');
}

void write(JsonWriter& out, const DisputeReport& dispute) {
    out.open('{').field("passing", dispute.passing).key("failing").open('[');
    for (const auto& [node, failure] : dispute.failures) {
        const std::string error =
            failure.reason == Reason::ok ? "" : reason_with_id(failure.reason, failure.detail);
        out.open('{').field("node", node).field("error", error).close('}');
    }
    out.close(']').close('}');
}

void write(JsonWriter& out, const MemberReport& m, Now now, const std::optional<ClusterReport>& cluster) {
    out.open('{')
        .field("id", m.id)
        .field("check", m.check)
        .field("kind", m.kind)
        .field("target", m.target)
        .field("datacenter", m.datacenter)
        .field("services", m.services)
        .field("verdict", to_string(m.verdict))
        .field("requirements", to_string(m.requirements))
        .field("held", m.held)
        .field("cold", m.cold);
    write(out.key("last"), m.last, now);
    out.field("lag_ms", lag_ms(m.lag))
        .field("passes", m.passes)
        .field("fails", m.fails)
        .field("since", now.wall_at(m.since));
    if (!m.dispute->failures.empty()) write(out.key("dispute"), *m.dispute);
    // Where all nodes pass it nothing is said: there may be many thousands.
    if (cluster && !m.votes.empty()) {
        out.key("votes").open('{');
        for (std::size_t n = 0; n < m.votes.size(); ++n)
            out.field(cluster->nodes[n].name, to_string(m.votes[n]));
        out.close('}');
    }
    out.close('}');
}

const char* configuration_word(const ClusterReport::Node& n) {
    if (!n.differs) return "unknown";
    return n.differs->empty() && n.other_records.empty() && n.other_keys.empty() ? "same" : "differs";
}

Json json(const std::optional<ClusterReport>& c, Now now) {
    if (!c) return nullptr;
    Json nodes = Json::array();
    for (const auto& n : c->nodes)
        nodes.push_back({{"name", n.name},
                         {"datacenter", n.datacenter},
                         {"role", n.witness ? "witness" : "full"},
                         {"heard", n.heard},
                         {"since", to_string(now.wall_at(n.since))},
                         {"why", n.why},
                         {"stopped", n.stopped},
                         {"version", n.version},
                         {"configuration", configuration_word(n)},
                         {"differing_sections", n.differs.value_or(std::vector<std::string>())},
                         {"differing_records", n.other_records},
                         {"differing_keys", n.other_keys},
                         {"etcd", n.etcd                      ? (*n.etcd ? "ok" : "no_access")
                                  : n.differs || !c->has_etcd ? "none"
                                                              : "unknown"},
                         {"clock_offset_ms", n.clock ? Json(whole_ms(*n.clock)) : Json(nullptr)}});
    Json hooks = Json::array();
    for (const auto& r : c->runners)
        hooks.push_back({{"datacenter", r.datacenter},
                         {"node", r.node.empty() ? Json(nullptr) : Json(r.node)},
                         {"why", r.why},
                         {"services", r.services},
                         {"example", r.example}});
    return {{"name", c->name},
            {"node", c->self},
            {"pair", c->pair},
            {"cut_off_since", c->cut_off ? Json(to_string(now.wall_at(*c->cut_off))) : Json(nullptr)},
            {"nodes", std::move(nodes)},
            {"hooks", std::move(hooks)}};
}

Json json(const ClientsReport& c, Now now) {
    Json files = Json::array();
    for (const DataFile& f : c.files)
        files.push_back({{"file", f.path},
                         {"kind", f.geoip ? "geoip" : "latency"},
                         {"made", to_string(f.made)},
                         {"age_seconds", (now.wall - f.made) / 1s}});
    return {{"files", std::move(files)},
            {"queries", c.queries},
            {"unlocated", c.unlocated},
            {"unlocated_share", c.unlocated_share()}};
}

Json json(const Explanation& e) {
    Json lines = Json::array(), answer = Json::array();
    for (const auto& l : e.lines)
        lines.push_back(
            {{"stage", l.stage}, {"subject", l.subject}, {"verdict", l.verdict}, {"reason", l.reason}});
    for (const auto& o : e.answer)
        answer.push_back({{"datacenter", o.datacenter},
                          {"addresses", addresses(o.addresses)},
                          {"cname", o.cname ? o.cname->to_string() : ""},
                          {"probability", o.probability}});
    return {{"name", e.name},
            {"client", e.client},
            {"ttl", e.ttl},
            {"lines", std::move(lines)},
            {"answer", std::move(answer)}};
}

/// Completes an open object with the fields of the transition.
std::string with_transition(JsonWriter& out, const Transition& t, Now now) {
    return out.field("change", to_string(t.change))
        .field("severity", to_string(t.severity))
        .field("service", t.service)
        .field("datacenter", t.datacenter)
        .field("subject", t.subject)
        .field("from", t.from)
        .field("to", t.to)
        .field("reason", t.reason)
        .field("evidence", t.evidence)
        .field("fault", t.fault ? std::optional(now.wall_at(*t.fault)) : std::nullopt)
        .field("decided", now.wall_at(t.decided))
        .field("drill", t.drill)
        .close('}')
        .take();
}

/// A command as the history has it: every option under its name in a request.
struct CommandRecord : OptionVisitor<CommandRecord> {
    Json json;
    std::string of_service{}, of_datacenter{};

    void option(const char* name, const auto& value) { json[name] = value; }
    void service(const char* name, const std::string& value, Need) { option(name, of_service = value); }
    void datacenter(const char* name, const std::string& value, Need) { option(name, of_datacenter = value); }
    void duration(const char* name, Duration value) {
        option(name, value < until_ended ? to_string(value) : "");
    }
    void share(const char* name, double value) {
        if (value < 1) option(name, value);
    }
    /// The parts of a scope become one text. The record of every override has `force`.
    void scope(const Scope& value, Need) {
        for (const char* part : {"service", "datacenter", "tag", "address"}) json.erase(part);
        json.update({{"scope", value.to_string()}, {"force", false}});
    }
};

CommandRecord command_record(const Command& c) {
    CommandRecord record{{}, Json{{"command", kind_of(c).recorded}}};
    describe_command(record, c);
    record.json["operator"] = c.operator_name;
    return record;
}

/// A list is written element by element: of 2,000 services the whole would take ten times its text as Json.
template<class T, class... More>
void write_list(JsonWriter& out, std::string_view key, const std::vector<T>& all, const More&... more) {
    out.key(key).open('[');
    for (const T& one : all) {
        if constexpr (requires { write(out, one, more...); }) write(out, one, more...);
        else out.value(json(one, more...));
    }
    out.close(']');
}
}

std::string to_json(const Report& r, const StatusView& view) {
    constexpr std::size_t of_service = 2048, of_member = 1024; // octets, rounded up
    const bool whole = !view.summary && view.service.empty();
    const auto is_wanted = [&](const std::string& service) {
        return view.service.empty() || service == view.service;
    };
    JsonWriter out(of_service + (whole ? of_service * r.services.size() + of_member * r.members.size() : 0));
    out.open('{')
        .field("at", r.at.wall)
        .field("generation", r.generation)
        .field("doubt", r.doubt)
        .field("headline", headline(r));
    write_list(out, "incidents", r.incidents, r.at);
    out.key("alarms").open('[');
    for (const auto* alarms : {&r.alarms, &r.muted})
        for (const Alarm& a : *alarms)
            if (a.service.empty() || is_wanted(a.service)) write(out, a, r.at);
    out.close(']');
    write_list(out, "datacenters", r.datacenters);
    out.field("drill", json(r.drill));
    out.key("services").open('[');
    for (const ServiceReport& s : r.services)
        if (is_wanted(s.name)) view.summary ? write_summary(out, s, r.at) : write(out, s, r.at);
    out.close(']').key("members").open('[');
    for (const MemberReport& m : r.members)
        if (whole || (!view.summary && std::ranges::any_of(m.services, is_wanted)))
            write(out, m, r.at, r.cluster);
    out.close(']');
    if (r.cluster) out.field("cluster", json(r.cluster, r.at));
    out.field("clients", json(r.clients, r.at));
    write_list(out, "overrides", r.overrides);
    Json ignored = Json::array();
    for (const IgnoredObject& o : r.ignored) ignored.push_back({{"object", o.object}, {"why", o.why}});
    if (!ignored.empty()) out.field("ignored", ignored);
    return out.close('}').take();
}

std::string to_json(const std::vector<Incident>& incidents, std::size_t most, Now now) {
    Json all = Json::array();
    for (std::size_t i = 0; i < std::min(most, incidents.size()); ++i) all.push_back(json(incidents[i], now));
    return dump(all);
}

std::string to_json(const Explanation& e) { return dump(json(e)); }

std::string to_json(const Explained& e) {
    Json j = json(e.decision);
    j["type"] = e.type;
    j["wire"] = {{"rcode", e.wire.rcode},
                 {"authoritative", e.wire.authoritative},
                 {"answer", e.wire.answer},
                 {"authority", e.wire.authority},
                 {"additional", e.wire.additional}};
    return dump(j);
}

std::string to_json(const CommandResult& r, const std::optional<std::string>& not_stored) {
    Json j = {{"accepted", r.accepted}, {"message", r.message}, {"details", r.details}};
    if (not_stored) j["not_stored"] = *not_stored;
    return dump(j);
}

std::string to_json(const LoggedTransition& h, Now now) {
    return with_transition(JsonWriter().open('{').field("id", h.id), h.transition, now);
}

JournalEntry command_entry(const Command& c) {
    const CommandRecord record = command_record(c);
    return {.kind = JournalEntry::Kind::command,
            .what = std::string(kind_of(c).recorded),
            .service = record.of_service,
            .datacenter = record.of_datacenter,
            .record = dump(record.json)};
}

std::string hook_json(const Service& service, const HookRequest& r) {
    Json told{{"id", r.switch_id},
              {"service", service.name.to_string()},
              {"step", step_name(r.step)},
              {"from", r.from},
              {"to", r.to},
              {"reason", r.reason},
              {"lag_ms", lag_ms(r.lag)}};
    if (r.token != 0) told["token"] = r.token;
    if (r.no_loss) told["no_loss"] = true;
    if (r.superseded) told["superseded"] = true;
    return dump(told);
}

std::string hook_result_json(const HookResult& r, Duration took) {
    return dump({{"ok", r.ok}, {"detail", r.detail}, {"took_ms", lag_ms(took)}});
}

std::string to_json(const About& a) {
    return dump({{"version", a.version},
                 {"pid", a.pid},
                 {"started", to_string(a.started)},
                 {"configuration", a.configuration}});
}

std::string error_json(std::string_view error) { return dump({{"error", error}}); }

} // namespace fairway::daemon
