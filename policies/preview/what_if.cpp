#include "policies/preview/what_if.hpp"

#include "config/sentence.hpp"
#include "policies/choose/sampled.hpp"
#include "policies/engine/report_parts.hpp"
#include "policies/preview/replica.hpp"
#include "policies/service/sites/majority.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <set>
#include <utility>

namespace fairway::policies {

namespace {

constexpr Duration step = 2s;

double share_in(const WhatIf::Shares& shares, const std::string& site) {
    for (const auto& [name, share] : shares)
        if (name == site) return share;
    return 0;
}

bool can_answer(const EndpointReport& e) { return !e.excluded && (e.source.empty() || !e.addresses.empty()); }

/// Completes the line of a service, which has its name and its shares `before`.
void tell_fate(WhatIf::ServiceLine& line, const ServiceReport& after, const std::set<std::string>& lost) {
    using enum WhatIf::Fate;
    line.after = shares_of(after);
    line.why = after.reason;
    const bool touched = std::ranges::any_of(line.before, [&](auto& s) { return lost.contains(s.first); });
    const bool still = std::ranges::any_of(line.after, [&](auto& s) { return lost.contains(s.first); });
    const auto& r = after.running;
    // The hooks have promoted a cold standby, and nothing says that it will get an address.
    const bool stranded = r && after.followed && after.followed->datacenter == r->to &&
                          std::ranges::any_of(after.endpoints, [&](const EndpointReport& e) {
                              return e.datacenter == r->to && !can_answer(e);
                          });
    // No hook runs in a preview, so `on_no_primary` may apply there to a failover that takes seconds.
    if (r && lost.contains(r->from) && !r->waits() && !stranded) {
        line.fate = runbook;
        line.why = "The hooks fail it over to " + r->to + ". " + as_sentence(r->origin.reason);
        // With `lost_share: spread` the answer has left already, and stays so unless the service returns
        // home.
        if (still || after.followed || line.after.size() < 2 || r->to == after.preferred)
            line.after = {{r->to, 1.0}};
    } else if (after.state == ServiceStatus::all_down || line.after.empty()) line.fate = nowhere;
    else if (still) {
        line.fate = held;
        if (stranded) line.why = "The endpoint in " + r->to + " has no address yet.";
        else if (r) {
            line.why = as_sentence(r->wait_text().empty() ? r->origin.reason : r->wait_text());
            if (r->waits() && line.why.find("approval") == std::string::npos)
                line.why += " The failover needs approval.";
        } else if (after.state != ServiceStatus::serving) line.why = after.reason;
    } else if (line.before == line.after || !touched) line.fate = stays;
    else line.fate = moves;
    if (line.fate == stays) line.why.clear();
}

/// A copy of the engine outlives the datacenter, has no cluster and runs no hook. Readiness knows better
/// (G6).
void apply_readiness(WhatIf::ServiceLine& line, const ServiceReport& after, const WhatIfQuestion& question,
                     const std::set<std::string>& lost) {
    const auto found = question.not_ready.find(line.name);
    if (line.fate != WhatIf::Fate::runbook || found == question.not_ready.end() ||
        !lost.contains(found->second.primary))
        return;
    line.fate = WhatIf::Fate::held;
    line.after = shares_of(after); // `on_no_primary` applies
    line.why = as_sentence("automatic failover is not ready: " + found->second.why);
}

/// Whether the member is the standby that the switch of `s` promotes. A cold datacenter may run no database,
/// so the primary stands for it.
bool identifies_database(const MemberReport& m, const ServiceReport& s) {
    if (!s.running) return false;
    if (m.last->facts->role == Role::standby) return m.datacenter == s.running->to;
    const auto target = std::ranges::find(s.endpoints, s.running->to, &EndpointReport::datacenter);
    return m.datacenter == s.running->from && target != s.endpoints.end() && target->cold;
}

/// The site of the promoted database, for each service that follows the promotion by another service.
using Followers = std::map<std::size_t, std::string>;

/// No hook runs in a preview, so a service without hooks of its own never sees the promotion that another
/// service of its database starts. In reality it follows the new primary. `members` are as before the loss.
void follow_promotions(std::vector<WhatIf::ServiceLine>& lines, std::span<const MemberReport> members,
                       const Report& after, Followers& followers) {
    std::map<std::string_view, std::size_t> index;
    for (std::size_t s = 0; s < lines.size(); ++s) index.emplace(lines[s].name, s);
    // One target is several members if its check sends the name of each service.
    std::map<std::string_view, std::vector<std::string>> users;
    for (const MemberReport& m : members)
        if (m.last && m.last->facts->role) std::ranges::copy(m.services, std::back_inserter(users[m.target]));
    for (const MemberReport& m : members) {
        if (!m.last || !m.last->facts->role) continue;
        const auto promoter = std::ranges::find_if(m.services, [&](const std::string& name) {
            const std::size_t s = index.at(name);
            return lines[s].fate == WhatIf::Fate::runbook && identifies_database(m, after.services[s]);
        });
        if (promoter == m.services.end()) continue;
        const Switch& w = *after.services[index.at(*promoter)].running;
        for (const std::string& name : std::exchange(users[m.target], {})) {
            WhatIf::ServiceLine& line = lines[index.at(name)];
            const ServiceReport& s = after.services[index.at(name)];
            const auto target = std::ranges::find(s.endpoints, w.to, &EndpointReport::datacenter);
            const bool waits = line.fate != WhatIf::Fate::runbook && s.state != ServiceStatus::frozen &&
                               s.followed && s.followed->datacenter == w.from;
            if (!waits || target == s.endpoints.end()) continue;
            const bool serves =
                can_answer(*target) && (target->application == Readiness::ready || target->cold);
            line.fate = serves ? WhatIf::Fate::runbook : WhatIf::Fate::nowhere;
            line.after = can_answer(*target) ? WhatIf::Shares{{w.to, 1.0}} : WhatIf::Shares{};
            line.why = "It follows the database that the hooks of " + *promoter + " promote.";
            followers[index.at(name)] = w.to;
        }
    }
}

/// Likewise, the other services of a group move when the database of its leader has been promoted, even if
/// the leader cannot serve there.
void follow_groups(std::vector<WhatIf::ServiceLine>& lines, const Model& model, const Report& after,
                   const Followers& followers) {
    for (const Group& group : model.groups) {
        const WhatIf::ServiceLine& leader = lines[group.services.front()];
        const auto follower = followers.find(group.services.front());
        if (leader.fate != WhatIf::Fate::runbook && follower == followers.end()) continue;
        const WhatIf::Shares to =
            follower == followers.end() ? leader.after : WhatIf::Shares{{follower->second, 1.0}};
        for (const ServiceIndex s : std::span(group.services).subspan(1)) {
            const bool served = std::ranges::any_of(after.services[s].endpoints, [&](auto& e) {
                return share_in(to, e.datacenter) > 0 && can_answer(e);
            });
            lines[s].fate = served ? WhatIf::Fate::runbook : WhatIf::Fate::nowhere;
            lines[s].after = served ? to : WhatIf::Shares{};
            lines[s].why = "It moves together with " + leader.name + ".";
        }
    }
}

struct Forecast {
    Report report{};
    /// How the sampled clients are divided, for the services whose plans depend on their places.
    std::map<ServiceIndex, WhatIf::Shares> by_place{};
    std::map<ServiceIndex, MajorityRisk> risks{};
};

std::map<ServiceIndex, WhatIf::Shares> shares_by_place(const Engine& engine, const ClientSamples& clients) {
    const Model& model = engine.model();
    std::map<ServiceIndex, WhatIf::Shares> all;
    for (ServiceIndex s = 0; s < model.services.size(); ++s) {
        if (!divides_by_place(engine.plan(s))) continue;
        const Service& service = model.services[s];
        const AnswerPlan plan =
            as_sampled(engine.plan(s), sample_of(clients, service), service, *model.clients);
        WhatIf::Shares& division = all[s];
        for (EndpointIndex e = 0; e < service.endpoints.size(); ++e)
            if (const double share = share_of(plan, e); share > 0)
                division.emplace_back(model.datacenter_of(service, e).name, share);
    }
    return all;
}

/// In a replica the surviving members go on reporting a quorum, so they are counted instead.
std::map<ServiceIndex, MajorityRisk> majority_risks(const Engine& engine, const WhatIfQuestion& question,
                                                    Now now) {
    std::map<ServiceIndex, MajorityRisk> risks;
    for (ServiceIndex s = 0; s < engine.model().services.size(); ++s) {
        std::set<std::string> stopped(question.lose.begin(), question.lose.end());
        for (const WhatIfQuestion::Down& down : question.down)
            if (means(down.service, engine.model().services[s].title())) stopped.insert(down.datacenter);
        if (auto risk = engine.majority_risk(s, stopped, now)) risks.emplace(s, std::move(*risk));
    }
    return risks;
}

/// What the engine says after it went on for a while. Its copy is gone when this returns: a large one takes
/// tens of megabytes.
Forecast went_on(const Engine& engine, const WhatIfQuestion& question, const std::set<std::string>& lost,
                 Now now) {
    std::optional<Engine> without_drill; // A real failure ends a drill.
    if (!lost.empty() && engine.in_drill())
        without_drill.emplace(engine.copy()).command({EndOverride{.kind = Override::Kind::drill}}, now);
    Replica replica(without_drill ? *without_drill : engine, now);
    Forecast forecast;
    if (!lost.empty())
        forecast.risks = majority_risks(without_drill ? *without_drill : engine, question, now);
    replica.take_down(question.down);
    replica.lose(lost);
    forecast.report = replica.runs();
    forecast.by_place = shares_by_place(replica.engine(), question.clients);
    return forecast;
}

/// The fate stays that of the plans, which also covers the clients that have not asked lately.
void apply_sample(WhatIf::ServiceLine& line, ServiceIndex s, const Forecast& before, const Forecast& after,
                  const ClientSamples& clients) {
    const bool placed_before = before.by_place.contains(s);
    const bool placed_after = after.by_place.contains(s) && line.after == shares_of(after.report.services[s]);
    if (!placed_before && !placed_after) return;
    line.observed = clients.contains(line.name);
    line.estimate = !line.observed;
    if (placed_before) line.before = before.by_place.at(s);
    if (placed_after) line.after = after.by_place.at(s);
}

void warn_of_majorities(WhatIf& out, const Forecast& after, const std::set<std::string>& lost) {
    std::vector<MajorityRisk> risks;
    for (const auto& [s, risk] : after.risks) {
        WhatIf::ServiceLine& line = out.services[s];
        if (line.fate == WhatIf::Fate::nowhere) continue;
        line.why.insert(0, line.why.empty() ? "Its store may lose quorum." : "Its store may lose quorum. ");
        risks.push_back(risk);
    }
    if (!risks.empty()) out.warnings.push_back(majority_warning(risks, lost));
}

/// Moves observed shares as the intended ones move. A site loses the same part of its traffic, and the sites
/// that gain divide it as they do in the plan.
WhatIf::Shares moved_like(const WhatIf::Shares& observed, const WhatIf::Shares& before,
                          const WhatIf::Shares& after) {
    const auto kept = [&](const std::string& site) {
        const double had = share_in(before, site);
        return had > 0 ? std::min(1.0, share_in(after, site) / had) : 0;
    };
    double leaving = 0, gained = 0;
    for (const auto& [site, share] : observed) leaving += share * (1 - kept(site));
    for (const auto& [site, share] : after) gained += std::max(0.0, share - share_in(before, site));
    WhatIf::Shares moved;
    for (const auto& [site, share] : after) {
        const double part = gained > 0 ? std::max(0.0, share - share_in(before, site)) / gained : share;
        if (const double sum = share_in(observed, site) * kept(site) + leaving * part; sum > 0)
            moved.emplace_back(site, sum);
    }
    return moved;
}

void apply_observed(WhatIf::ServiceLine& line, const WhatIf::Shares& observed,
                    const WhatIf::Shares& intended) {
    const WhatIf::Shares before = moved_like(observed, intended, line.before);
    line.after = moved_like(before, line.before, line.after);
    line.before = before;
    line.observed = true;
}

std::string warning_of(const WhatIf::Site& s) {
    std::array<char, 160> text{};
    std::snprintf(text.data(), text.size(),
                  "%.60s would carry %.6g of %.6g, which is %.0f%% of its capacity.", s.name.c_str(),
                  *s.load_after, *s.capacity, 100 * *s.load_after / *s.capacity);
    return text.data();
}

} // namespace

WhatIf::Shares shares_of(const ServiceReport& s) {
    WhatIf::Shares shares;
    for (const EndpointReport& e : s.endpoints)
        if (e.share > 0) shares.emplace_back(e.datacenter, e.share);
    return shares;
}

std::string_view to_string(WhatIf::Fate fate) {
    static constexpr std::array<std::string_view, 5> words{"stays", "moves", "runbook", "held", "nowhere"};
    return words[static_cast<std::size_t>(fate)];
}

std::vector<Burden> predicted(std::span<const Burden> now, std::span<const LoadReport> reports,
                              std::span<const std::pair<WhatIf::Shares, WhatIf::Shares>> moves,
                              const Model& model) {
    std::vector<Burden> after(now.begin(), now.end());
    const auto site = [&](const std::string& name) { return std::ranges::find(after, name, &Burden::site); };
    const auto weight = [&](std::size_t s) { return model.services[s].family ? 0.5 : 1.0; };
    for (const LoadReport& report : reports) {
        const auto from = site(report.datacenter);
        double all = 0; // services that it is of, by their shares
        for (std::size_t s : report.services) all += weight(s) * share_in(moves[s].first, report.datacenter);
        if (from == after.end() || !from->load || all == 0) continue;
        for (std::size_t s : report.services) {
            const auto& [before, then] = moves[s];
            const double leaves = share_in(before, report.datacenter) - share_in(then, report.datacenter);
            double gained = 0;
            for (const auto& [name, share] : then) gained += std::max(0.0, share - share_in(before, name));
            if (leaves <= 0) continue;
            const double load = report.load * weight(s) * leaves / all;
            const double rest = *from->load - load; // what is left by rounding alone is nothing
            from->load = rest > 1e-9 * report.load ? rest : 0;
            for (Burden& to : after) {
                const double gain = std::max(0.0, share_in(then, to.site) - share_in(before, to.site));
                if (gain > 0) to.load = to.load.value_or(0) + load * gain / gained;
            }
        }
    }
    return after;
}

namespace {

/// What reports say, or what the operator says instead: then it is of all services, as one report is.
std::vector<LoadReport> reports_of(const Report& present, const std::map<std::string, double>& said) {
    std::vector<LoadReport> all;
    for (const LoadReport& r : present.loads)
        if (!said.contains(r.datacenter)) all.push_back(r);
    for (const auto& [site, load] : said) {
        LoadReport r{.datacenter = site, .load = load};
        for (std::size_t s = 0; s < present.services.size(); ++s) r.services.push_back(s);
        all.push_back(std::move(r));
    }
    return all;
}

} // namespace

std::vector<Burden> burdens_of(const Report& r) {
    std::vector<Burden> all;
    for (const DatacenterReport& d : r.datacenters) {
        Burden b{d.name, d.load};
        for (const LoadReport& last : r.loads)
            if (!d.load && last.datacenter == d.name) b.load = b.load.value_or(0) + last.load;
        all.push_back(std::move(b));
    }
    return all;
}

void add_observed(WhatIfQuestion& question, const Report& report) {
    constexpr std::uint64_t enough = 100;
    for (const ServiceReport& s : report.services) {
        WhatIf::Shares shares;
        std::uint64_t answers = 0;
        for (const EndpointReport& e : s.endpoints) {
            answers += e.answers;
            if (e.answers > 0) shares.emplace_back(e.datacenter, e.observed_share.value_or(0));
        }
        if (answers >= enough) question.observed.emplace(s.name, std::move(shares));
        // The preview itself shows what becomes of a switch that awaits approval.
        const bool awaits_approval = s.off_for_switch && s.running->waits();
        if (s.followed && !s.automatic_off.empty() && !s.leaves_nodes_behind && !awaits_approval)
            question.not_ready[s.name] = {s.followed->datacenter, s.automatic_off};
    }
}

WhatIf what_if(const Engine& engine, const WhatIfQuestion& question, Now now) {
    const std::set<std::string> lost(question.lose.begin(), question.lose.end());
    WhatIf out;
    {
        Forecast before = went_on(engine, question, {}, now);
        for (const ServiceReport& s : std::exchange(before.report.services, {}))
            out.services.push_back({.name = s.name, .before = shares_of(s)});
        const Forecast after = went_on(engine, question, lost, now);
        for (std::size_t s = 0; s < out.services.size(); ++s) {
            tell_fate(out.services[s], after.report.services[s], lost);
            apply_readiness(out.services[s], after.report.services[s], question, lost);
        }
        Followers followers;
        follow_promotions(out.services, before.report.members, after.report, followers);
        if (engine.in_drill()) // It has hidden a standby.
            follow_promotions(out.services, after.report.members, after.report, followers);
        follow_groups(out.services, engine.model(), after.report, followers);
        for (ServiceIndex s = 0; s < out.services.size(); ++s)
            apply_sample(out.services[s], s, before, after, question.clients);
        warn_of_majorities(out, after, lost);
    }
    const Report present = engine.report(now); // loads are as they are told now: a replica's grow stale
    const auto by_place = shares_by_place(engine, question.clients);
    for (ServiceIndex s = 0; s < out.services.size(); ++s)
        if (const auto seen = question.observed.find(out.services[s].name); seen != question.observed.end())
            apply_observed(out.services[s], seen->second,
                           by_place.contains(s) ? by_place.at(s) : shares_of(present.services[s]));
    std::vector<std::pair<WhatIf::Shares, WhatIf::Shares>> moves;
    moves.reserve(out.services.size());
    for (const WhatIf::ServiceLine& line : out.services) moves.emplace_back(line.before, line.after);
    auto burdens = burdens_of(present);
    for (Burden& b : burdens)
        if (const auto said = question.loads.find(b.site); said != question.loads.end())
            b.load = said->second;
    const auto then = predicted(burdens, reports_of(present, question.loads), moves, engine.model());
    for (std::size_t i = 0; i < burdens.size(); ++i) {
        WhatIf::Site site{.name = burdens[i].site,
                          .lost = lost.contains(burdens[i].site),
                          .capacity = present.datacenters[i].capacity,
                          .load_before = burdens[i].load,
                          .load_after = then[i].load};
        for (const auto& [is, will] : moves) {
            site.services_before += share_in(is, site.name);
            site.services_after += share_in(will, site.name);
        }
        if (!site.lost && site.capacity && site.load_after && *site.load_after > *site.capacity)
            out.warnings.push_back(warning_of(site));
        out.sites.push_back(std::move(site));
    }
    return out;
}

Engine assumed_well(ModelPtr model, std::span<const WhatIfQuestion::Down> down, Now now) {
    Engine engine(std::move(model), {}, now);
    engine.start(now);
    resolve_assumed(engine, engine.sources(), now);
    const Model& m = engine.model();
    const Binding binding = bind(m);
    const std::set<MemberSlot> primaries = first_primaries(m, binding, down);
    const std::set<MemberSlot> failing = members_down(m, binding, down);
    const std::vector<Member> members(engine.members().begin(), engine.members().end());
    for (const Instant end = now.mono + 1min; now.mono < end;) {
        now.mono += step;
        now.wall += std::chrono::duration_cast<std::chrono::milliseconds>(step);
        std::vector<Observation> batch;
        for (MemberSlot i = 0; i < members.size(); ++i) {
            batch.push_back(well(members[i], primaries.contains(i), now));
            if (failing.contains(i))
                batch.back() = {.member = members[i].id,
                                .outcome = Outcome::fail,
                                .reason = Reason::refused,
                                .begun = now.mono,
                                .ended = now.mono};
        }
        if (engine.next_due() <= now.mono) engine.tick(now);
        engine.observe(batch, now);
    }
    return engine;
}

} // namespace fairway::policies
