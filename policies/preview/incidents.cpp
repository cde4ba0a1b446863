#include "policies/preview/incidents.hpp"

#include "config/sentence.hpp"
#include "policies/alarms.hpp"
#include "policies/service/overrides.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// Targets that failed within this time of the last one failed together with it.
constexpr Duration together = 1min;
/// Work that lasts longer is no longer planned: a forgotten freeze is how a failover does not happen.
constexpr auto planned_for = 24h;

/// What is wrong with a database itself, and would still be wrong if its datacenter were well.
constexpr std::array of_database{AlarmId::two_primaries,       AlarmId::stale_claim, AlarmId::another_history,
                                 AlarmId::database_unreadable, AlarmId::diverging,   AlarmId::rejoin,
                                 AlarmId::cannot_commit};
/// Warnings that stand by themselves, whatever else is wrong with the service.
constexpr std::array of_runbook{AlarmId::preflight, AlarmId::replication_relaxed, AlarmId::unfenced};

/// Without the sentence that ends with a command: that one is for whoever has read the whole alarm.
std::string without_command(const std::string& text) {
    const std::size_t command = text.find("fairwayctl ");
    if (command == text.npos) return text;
    const std::size_t end = std::max(text.rfind(". ", command) + 1, text.rfind("; ", command) + 1);
    return end == 0 ? text : text.substr(0, text[end - 1] == '.' ? end : end - 1);
}

std::string services(std::size_t n) { return std::to_string(n) + (n == 1 ? " service" : " services"); }

/// Nothing answers there: neither the application nor the machine under it.
bool is_gone(const MemberReport& m) {
    return m.verdict == Readiness::unready && m.last && m.last->outcome == Outcome::fail &&
           (m.last->reason == Reason::refused || is_silence(m.last->reason));
}

/// What a third party says of a datacenter is no look at it.
bool looks_itself(const MemberReport& m) {
    return !m.datacenter.empty() && m.kind != "push" && m.kind != "prometheus" && m.kind != "exec";
}

bool is_one_of(const Alarm& a, std::span<const AlarmId> ids) {
    return std::ranges::any_of(ids, [&](AlarmId id) { return a.id == id; });
}

/// Whether the alarm is the one that is raised for as long as a service is in this state.
bool is_of_state(const Alarm& a, std::string_view state) {
    constexpr std::array<std::pair<std::string_view, AlarmId>, 8> alarms{
        {{"all down", AlarmId::all_down},
         {"frozen", AlarmId::frozen},
         {"excluded", AlarmId::all_excluded},
         {"held: two primaries", AlarmId::two_primaries},
         {"held: no primary", AlarmId::no_primary},
         {"partial failure", AlarmId::partial_failure},
         {"diverging", AlarmId::diverging},
         {"awaiting failback", AlarmId::awaiting_failback}}};
    return std::ranges::any_of(
        alarms, [&](const auto& of) { return state.starts_with(of.first) && a.id == of.second; });
}

class Grouping {
  public:
    explicit Grouping(Report& r) : r_(r), acts_(r.overrides.size()) {
        services_.reserve(r.services.size());
        for (ServiceReport& s : r.services) {
            Standing& standing = services_.emplace(s.name, Standing{&s}).first->second;
            standing.state_known = s.running && s.state.starts_with("switching");
            if (standing.state_known) s.state_since = r.at.at(s.running->step_since);
            else if (s.state != "serving") s.state_since = s.since;
        }
        for (const MemberReport& m : r.members)
            if (m.verdict == Readiness::unready || m.requirements == Readiness::unready)
                for (const std::string& name : m.services)
                    if (Standing* s = standing(name)) s->failing.push_back(&m);
        find_dead();
        for (std::size_t o = 0; o < r.overrides.size(); ++o) act(o);
    }

    std::vector<Incident> all() {
        for (Alarm& a : r_.alarms) // first, since the service's other alarms may come of them
            if (is_one_of(a, of_database)) belongs(a, cause_of(a));
        for (Alarm& a : r_.alarms)
            if (!is_one_of(a, of_database)) belongs(a, cause_of(a));
        std::vector<Incident> list;
        list.reserve(found_.size());
        for (auto& [id, i] : found_) {
            std::ranges::sort(i.services);
            i.services.erase(std::ranges::unique(i.services).begin(), i.services.end());
            i.outcome = outcome_of(i);
            list.push_back(std::move(i));
        }
        std::ranges::stable_sort(list, std::greater<>(),
                                 [](const Incident& i) { return std::pair(!i.planned, i.severity); });
        return list;
    }

  private:
    /// A service, and what is known to be wrong with it.
    struct Standing {
        ServiceReport* report;
        std::vector<const MemberReport*> failing{};
        Incident* database = nullptr;              ///< what is wrong with its database
        std::pair<int, Instant::duration> worst{}; ///< of its alarms: how bad, and how old
        bool state_known = false;                  ///< since when it is in its state
    };
    struct Dead {
        Instant since;
        bool returns = false; ///< it answers again
        Incident* incident = nullptr;
    };

    void belongs(Alarm& a, Incident& i) {
        a.incident = i.id;
        a.planned = i.planned;
        if (!i.planned) i.severity = std::max(i.severity, a.severity);
        Standing* s = standing(a.service);
        if (!s) return;
        if (i.services.empty() || i.services.back() != a.service) i.services.push_back(a.service);
        if (a.id == AlarmId::approval && s->report->stake) next_act(i, *s->report->stake);
        if (!a.next.empty()) i.next.push_back(a.next);
        weigh(*s, a);
    }

    /// The approval, or what has to be done before it is safe (policies/service/danger.cpp).
    void next_act(Incident& i, const Stake& stake) {
        if (stake.first.empty()) i.next.push_back(stake.command);
        else first_[&i].insert(stake.first);
    }

    /// The worst alarm tells how a service stands, of several the oldest. The state has an alarm of its own.
    void weigh(Standing& s, const Alarm& a) const {
        ServiceReport& r = *s.report;
        const std::pair is(a.planned ? 1 : 2 + static_cast<int>(a.severity), r_.at.mono - a.since);
        const bool of_state = is_of_state(a, r.state), had = s.state_known;
        s.state_known |= of_state;
        if (of_state || (!had && !a.planned && is > s.worst)) r.state_since = a.since;
        if (is <= s.worst) return;
        s.worst = is;
        r.incident = a.incident;
        if (!a.planned) r.trouble = a.severity;
    }

    // ---- causes

    /// Targets of one datacenter that were down.
    struct Looks {
        std::vector<Instant> gone, back; ///< since when; `back` answers again, and is not believed yet
        bool steady = false;             ///< one works, or at least answers, and has done so for a while
        bool any = false;                ///< one works
    };

    /// Datacenters in which nothing answers that is looked at, or does so only again, and since when.
    void find_dead() {
        std::map<std::string_view, Looks> sites;
        for (const MemberReport& m : r_.members) {
            if (!looks_itself(m) || !m.last || (m.last->outcome == Outcome::unknown && !m.last->about_us()))
                continue;
            Looks& site = sites[m.datacenter];
            const bool up = m.verdict == Readiness::ready;
            if (is_gone(m)) site.gone.push_back(m.since);
            else if (m.verdict == Readiness::unready && m.last->outcome == Outcome::pass)
                site.back.push_back(m.since);
            else site.steady |= !up || r_.at.mono - m.since > together;
            site.any |= up;
        }
        for (const auto& [datacenter, site] : sites) {
            std::vector<Instant> all = site.gone;
            all.insert(all.end(), site.back.begin(), site.back.end());
            const bool dead = !site.gone.empty() && !site.any;
            const bool returns = !site.back.empty() && (all.size() > 1 || site.any);
            if (site.steady || (!dead && !returns)) continue;
            const Instant last = std::ranges::max(all);
            const bool played = r_.drill && r_.drill->running && r_.drill->datacenter == datacenter &&
                                last >= r_.drill->begun;
            if (played) continue;
            Instant since = last;
            for (const Instant t : all)
                if (last - t <= together) since = std::min(since, t);
            dead_.emplace(datacenter, Dead{since, !dead});
        }
    }

    Incident& open(const std::string& id, const std::string& text, Instant since,
                   const std::string& datacenter = {}) {
        auto [at, fresh] = found_.try_emplace(id);
        if (fresh) at->second = {.id = id, .text = text, .since = since, .datacenter = datacenter};
        return at->second;
    }

    /// What an override is about, if the configuration has lost it.
    std::string not_configured(const Scope& scope) const {
        const auto is_meant = [&](const ServiceReport& s) { return means(scope.service, s.name); };
        if (!scope.datacenter.empty() &&
            std::ranges::count(r_.datacenters, scope.datacenter, &DatacenterReport::name) == 0)
            return "datacenter " + scope.datacenter;
        return scope.service.empty() || std::ranges::any_of(r_.services, is_meant) ? "" : scope.service;
    }

    /// An operator's word: planned work, for a day.
    Incident& act(std::size_t index) {
        if (acts_[index]) return *acts_[index];
        const Override& o = r_.overrides[index];
        Incident& i =
            open(o.kind == Override::Kind::drill ? "drill-" + o.scope.datacenter : "override-" + o.id,
                 deed(o, o.scope.to_string(), r_.at.wall), r_.at.at(o.since), o.scope.datacenter);
        const bool forced = o.kind == Override::Kind::force_up || o.kind == Override::Kind::force_down;
        i.planned = !forced && r_.at.wall - o.since < planned_for;
        if (const std::string lost = not_configured(o.scope); !lost.empty())
            i.text += " The configuration does not have " + lost + ", so this does nothing.";
        if (!i.planned) i.severity = Severity::warning;
        acts_[index] = &i;
        return i;
    }

    /// The act that took an endpoint out.
    Incident* act_on(const EndpointReport& e) {
        const auto o = std::ranges::find(r_.overrides, e.ordered, &Override::id);
        return e.ordered.empty() || o == r_.overrides.end()
                   ? nullptr
                   : &act(static_cast<std::size_t>(o - r_.overrides.begin()));
    }

    Incident& site(const std::string& datacenter, Dead& dead) {
        if (dead.incident) return *dead.incident;
        const std::string begun = when(r_.at.wall_at(dead.since), r_.at.wall);
        dead.incident = &open("datacenter-" + datacenter,
                              with_capital(datacenter) +
                                  (dead.returns ? " answers again after its failure at " + begun +
                                                      ". Its services return when its checks have passed for "
                                                      "long enough."
                                                : " is down since " + begun + "."),
                              dead.since, datacenter);
        dead.incident->ending = dead.returns;
        return *dead.incident;
    }

    /// What a target printed is quoted only of a failure, and behind its reason: whoever may not read it is
    /// shown the reason alone (daemon/report/strangers.hpp).
    static std::string state_of(const MemberReport& m, const std::string& since) {
        if (m.verdict != Readiness::unready)
            return " does not find what it requires since " + since +
                   (m.last ? ": " + m.last->facts.to_string() : "") + ".";
        if (!m.last || m.last->outcome != Outcome::fail)
            return " has failed since " + since + ", and does not fail now.";
        return " fails since " + since + ": " + std::string(to_string(m.last->reason)) +
               (m.last->detail.empty() ? "" : ", " + m.last->detail) + ".";
    }

    Incident& target(const MemberReport& m) {
        Incident*& known = targets_[&m];
        if (!known)
            known = &open("check-" + m.check + "-" + m.target,
                          "The check " + m.check + " of " + m.target +
                              (m.datacenter.empty() ? "" : " in " + m.datacenter) +
                              state_of(m, when(r_.at.wall_at(m.since), r_.at.wall)),
                          m.since, m.datacenter);
        return *known;
    }

    /// Its checks pass, and it is kept out because they have failed too often.
    Incident& unsteady(const EndpointReport& e) {
        return open("unsteady-" + e.datacenter,
                    "Checks in " + e.datacenter + " have failed again and again since " +
                        when(r_.at.wall_at(e.since), r_.at.wall) +
                        ". Users return there after 10 minutes without a failure.",
                    e.since, e.datacenter);
    }

    /// Why this endpoint is not well, if something is known to be the cause.
    Incident* cause_at(const Standing& s, const EndpointReport& e) {
        if (const auto dead = dead_.find(e.datacenter); dead != dead_.end())
            return &site(e.datacenter, dead->second);
        if (e.excluded)
            if (Incident* by = act_on(e)) return by;
        if (e.suppressed) return &unsteady(e);
        const auto m = std::ranges::find(s.failing, e.datacenter, &MemberReport::datacenter);
        return m == s.failing.end() ? nullptr : &target(**m);
    }

    Incident* cause_in(const Standing& s, const std::string& datacenter) {
        for (const EndpointReport& e : s.report->endpoints)
            if (e.datacenter == datacenter)
                if (Incident* cause = cause_at(s, e)) return cause;
        for (const EndpointReport& e : s.report->endpoints)
            if (!e.fit)
                if (Incident* cause = cause_at(s, e)) return cause;
        return nullptr;
    }

    Incident& cause_of(const Alarm& a) {
        if (a.drill) {
            Incident& i = open("drill-" + (r_.drill ? r_.drill->datacenter : a.datacenter),
                               as_sentence(a.text), a.since, a.datacenter);
            i.planned = true;
            return i;
        }
        Standing* s = standing(a.service);
        return s ? cause_of(a, *s) : cause_beside_services(a);
    }

    Incident& cause_beside_services(const Alarm& a) {
        if (const auto dead = dead_.find(a.datacenter); dead != dead_.end())
            return site(a.datacenter, dead->second);
        const std::string id = a.datacenter.empty()          ? "node-" + a.id
                               : a.id == AlarmId::kubernetes ? a.id + "-" + a.datacenter
                                                             : "database-" + a.datacenter + "-" + a.id;
        Incident& i = open(id, as_sentence(a.text), a.since, a.datacenter);
        i.planned = a.id == AlarmId::hold_window;
        return i;
    }

    Incident& cause_of(const Alarm& a, Standing& s) {
        const ServiceReport& r = *s.report;
        if (a.id == AlarmId::frozen)
            for (std::size_t o = 0; o < r_.overrides.size(); ++o)
                if (r_.overrides[o].kind == Override::Kind::freeze &&
                    r_.at.at(r_.overrides[o].since) == a.since)
                    return act(o);
        if (a.id == AlarmId::awaiting_failback)
            return open("failback-" + r.preferred, with_capital(r.preferred) + " is well again.", a.since,
                        r.preferred);
        if (is_one_of(a, of_database)) {
            const std::string known = r.followed ? r.followed->system : "";
            s.database = &open("database-" + (known.empty() ? r.name : known) + "-" + a.id,
                               as_sentence(without_command(a.text)), a.since, a.datacenter);
            return *s.database;
        }
        if (!is_one_of(a, of_runbook)) {
            if (Incident* cause =
                    cause_in(s, a.id == AlarmId::approval && r.running ? r.running->from : a.datacenter))
                return *cause;
            if (s.database) return *s.database;
        }
        return open("service-" + r.name + "-" + a.id, as_sentence(r.name + ": " + a.text), a.since,
                    a.datacenter);
    }

    // ---- what came of it

    /// What returns by itself needs nobody.
    static std::string return_of(const Incident& i) {
        const bool one = i.services.size() == 1;
        const char* how = i.next.empty()
                              ? (one ? " returns by itself later." : " return by themselves later.")
                              : (one ? " has not returned yet." : " have not returned yet.");
        return services(i.services.size()) + how;
    }

    std::string outcome_of(const Incident& i) {
        if (i.id.starts_with("failback-")) return return_of(i);
        std::size_t elsewhere = 0, waiting = 0, down = 0, kept = 0;
        std::set<std::string> fences;
        for (const std::string& name : i.services) {
            const ServiceReport* s = standing(name)->report;
            if (s->running && !fence_text(*s->running).empty()) fences.insert(fence_text(*s->running));
            if (waits_for_approval(*s)) ++waiting;
            else if (is_down(*s)) ++down;
            else if (i.datacenter.empty()) continue;
            else if (const auto e =
                         std::ranges::find(s->endpoints, i.datacenter, &EndpointReport::datacenter);
                     e != s->endpoints.end() && !e->fit)
                ++(e->in_plan ? kept : elsewhere);
        }
        std::string text;
        const auto add = [&](std::size_t n, const char* one, const char* many) {
            if (n == 0) return;
            text += text.empty() ? services(n) : ", " + std::to_string(n);
            text += n == 1 ? one : many;
        };
        add(elsewhere, " is answered elsewhere", " are answered elsewhere");
        add(kept, " is still answered there", " are still answered there");
        add(waiting, " waits for you", " wait for you");
        add(down, " is down", " are down");
        if (!text.empty()) text += ".";
        for (const std::string& fence : fences) add_sentence(text, fence);
        for (const std::string& act : first_[&i]) text += (text.empty() ? "First " : " First ") + act + ".";
        return text;
    }

    Standing* standing(std::string_view service) {
        const auto found = services_.find(service);
        return found == services_.end() ? nullptr : &found->second;
    }

    Report& r_;
    std::unordered_map<std::string_view, Standing> services_; ///< by name
    std::map<std::string, Dead, std::less<>> dead_;           ///< by datacenter
    std::vector<Incident*> acts_;                             ///< as Report::overrides
    std::unordered_map<const MemberReport*, Incident*> targets_;
    std::map<const Incident*, std::set<std::string>> first_; ///< what has to be done before an approval
    std::map<std::string, Incident> found_;                  ///< by id
};

} // namespace

bool is_down(const ServiceReport& s) {
    return s.state.starts_with("all down") || s.state == "held: no primary" || s.state == "partial failure";
}

bool waits_for_approval(const ServiceReport& s) {
    return s.running && s.running->step == SwitchStep::awaiting_approval;
}

void group_incidents(Report& report) { report.incidents = Grouping(report).all(); }

std::string headline(const Report& r) {
    if (r.services.empty()) return "No service is configured.";
    const auto worst = std::ranges::find_if(
        r.incidents, [](const Incident& i) { return !i.planned && i.severity > Severity::info; });
    if (worst != r.incidents.end())
        return as_sentence(worst->text) + (worst->outcome.empty() ? "" : " " + worst->outcome);
    const auto well = static_cast<std::size_t>(std::ranges::count_if(
        r.services, [](const ServiceReport& s) { return s.state != "undecided" && !is_down(s); }));
    if (well < r.services.size())
        return std::to_string(well) + " of " + services(r.services.size()) + " answer.";
    return well == 1 ? "The one service answers." : "All " + services(well) + " answer.";
}

} // namespace fairway::policies
