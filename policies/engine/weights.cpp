// Weights and partial drains that an operator sets: what is refused, how a gradual shift advances, and when
// weights outlast their expiry (L19).
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"
#include "policies/engine/weight_texts.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace fairway::policies {

namespace {

/// Whether the service, or a strict branch of it, would lose its last healthy endpoint.
bool loses_last_site(const ServiceState& s, const ServiceContext& c, const std::vector<unsigned>& weights) {
    const auto loses = [&](const Policy& policy) {
        bool before = false, after = false;
        for (EndpointIndex e = 0; e < weights.size(); ++e) {
            if (!includes(policy, e)) continue;
            before |= usable_here(s.endpoints[e]);
            after |= weights[e] > 0 && could_serve(s, c, e);
        }
        return before && !after;
    };
    bool lost = loses(c.service.policy);
    each_strict_branch(c.service.policy, [&](const Branch& branch) { lost |= loses(branch.policy); });
    return lost;
}

/// The override gives traffic to a further endpoint, and none with a configured weight is known to serve. The
/// further one may be down as well, and return first.
bool awaits_configured_site(const ServiceState& s, const ServiceContext& c, const Override& o) {
    const auto given = weights_with(c.model, c.service, o.weights);
    const auto configured = weights_with(c.model, c.service, {});
    const auto is_in_doubt = [](const MemberState& m) {
        const bool unprobed = looked_at(m) && m.health.last.begun == Instant{};
        return m.health.ready() == Readiness::ready && (unprobed || m.health.failing());
    };
    const auto awaits = [&](const Policy& policy) {
        bool further = false, further_serves = false, recovers = false, serves = false;
        for (EndpointIndex e = 0; e < given.size(); ++e) {
            if (!includes(policy, e)) continue;
            const bool is_further = given[e] > 0 && configured[e] == 0;
            further |= is_further;
            further_serves |= is_further && usable_here(s.endpoints[e]);
            const Assessment a =
                assess(c.service, c.service.endpoints[e], c.bound[e], c.members, Measure::risen);
            const bool passes = configured[e] > 0 && a.application == Readiness::ready &&
                                a.stateful == Readiness::ready && could_serve(s, c, e) &&
                                !c.any_needed_member(e, is_in_doubt);
            recovers |= passes;
            serves |= passes && s.endpoints[e].readiness == Readiness::ready;
        }
        // The hold-down is cut short only if clients have nothing else (L10).
        return further && !(further_serves ? serves : recovers);
    };
    bool waits = awaits(c.service.policy);
    each_strict_branch(c.service.policy, [&](const Branch& branch) { waits |= awaits(branch.policy); });
    return waits;
}

/// Why the override has had no effect on its service since a reload; empty: it has one, or is for another.
std::string why_void(const ServiceContext& c, const Override& o) {
    if (!means(o.scope.service, c.service.title())) return {};
    const std::string subject = "the weights " + weights_text(o.weights) + " of " + o.scope.service;
    if (!takes_weights(c.service.policy))
        return subject + " no longer apply, because its policy " + to_string(c.service.policy) +
               " is not divided by the weights of its endpoints alone. Traffic follows the configuration";
    const std::vector<unsigned> weights = weights_with(c.model, c.service, o.weights);
    const auto is_removed = [&](const auto& one) { return one.second > 0 && !c.endpoint_in(one.first); };
    if (std::ranges::count(weights, 0U) < std::ssize(weights) || std::ranges::none_of(o.weights, is_removed))
        return {};
    return subject +
           " give traffic only to datacenters that the service no longer has. The configured weights "
           "apply: " +
           division_text(c, weights_with(c.model, c.service, {}));
}

/// Overrides have taken out every endpoint with a weight, and have left one without.
bool weighs_only_drained(const ServiceContext& c) {
    const std::vector<unsigned> weights = weights_of(c.model, c.service, c.overrides, c.now.wall);
    bool drained = false, idle = false;
    for (EndpointIndex e = 0; e < weights.size(); ++e) {
        if (excludes(ruling_override(c, e))) drained |= weights[e] > 0;
        else if (named(c.service, e, weights[e])) return false;
        else idle = true;
    }
    return drained && idle;
}

std::optional<std::string> invalid_weights(const SetOverride& set, const ServiceContext& c) {
    const std::string name = c.service.name.to_string();
    if (!takes_weights(c.service.policy))
        return name + " has the policy " + to_string(c.service.policy) +
               ", which is not divided by the weights of its endpoints alone" +
               (divides_traffic(c.service.policy)
                    ? ". To move a part of a site's traffic, use: fairwayctl drain --share"
                    : "");
    if (set.weights.empty()) return "name at least one datacenter with its weight";
    for (const auto& [datacenter, weight] : set.weights)
        if (!c.endpoint_in(datacenter)) return name + " has no endpoint in " + datacenter;
    if (set.over >= set.lasts) return "the weights would expire before the shift is complete";
    return std::nullopt;
}

/// Whether any endpoint gets another share of the answers from `a` than from `b`.
bool divides_otherwise(const ServiceContext& c, const std::vector<Candidate>& a,
                       const std::vector<Candidate>& b) {
    return !std::ranges::equal(shares_among(c, a), shares_among(c, b),
                               [](double x, double y) { return std::abs(x - y) <= 1e-12; });
}

/// Whether a partial drain of `e` moves any traffic, now or while all endpoints are healthy.
bool drain_moves_traffic(const ServiceState& s, const ServiceContext& c, EndpointIndex e, double kept) {
    const auto moves = [&](std::vector<Candidate> whole) {
        for (Candidate& k : whole) k.part = k.kept = 1;
        std::vector<Candidate> drained = whole;
        drained[e].part = drained[e].kept = kept;
        return divides_otherwise(c, whole, drained);
    };
    const auto weights = weights_of(c.model, c.service, c.overrides, c.now.wall);
    return moves(all_healthy(c, weights)) || (s.start.served() && !none_fit(s) && moves(candidates(s, c)));
}

/// Why the traffic cannot move in steps between these weights. A shift to the present weights is valid, so
/// that a command can be repeated.
std::optional<std::string> invalid_shift(const ServiceContext& c, const std::vector<unsigned>& from,
                                         const std::vector<unsigned>& to) {
    const auto uses_backups = [&](const std::vector<unsigned>& weights) {
        for (EndpointIndex e = 0; e < weights.size(); ++e)
            if (weights[e] > 0 && !c.service.endpoints[e].backup) return false;
        return true;
    };
    if (uses_backups(from) != uses_backups(to))
        return "a backup gets traffic only while no other site does, so it cannot be shifted in steps. Omit "
               "--over";
    const double before = std::accumulate(from.begin(), from.end(), 0.0);
    const double after = std::accumulate(to.begin(), to.end(), 0.0);
    const auto same_part = [&](unsigned a, unsigned b) { return a * after == b * before; };
    const bool has_backups = std::ranges::any_of(c.service.endpoints, &Endpoint::backup);
    if ((has_backups ? from == to : std::ranges::equal(from, to, same_part)) ||
        divides_otherwise(c, all_healthy(c, from), all_healthy(c, to)))
        return std::nullopt;
    return "the shift would move no traffic, which stays at " + division_text(c, from) +
           ". To set the weights anyway, omit --over";
}

/// A drain of a datacenter may concern thousands of services.
constexpr std::size_t most_changes_shown = 10;

/// What the partial drains that `o` does not replace leave to the endpoint.
double kept_by_others(const Override& o, const ServiceContext& c, EndpointIndex e) {
    std::vector<Override> others(c.overrides.begin(), c.overrides.end());
    std::erase_if(others, [&](const Override& other) { return other.scope == o.scope; });
    const std::string title = c.service.title();
    return kept_share(others, place_of(c.model, c.service, title, c.datacenter(e)), c.now.wall);
}

/// It has a weight, and has failed.
bool is_lost(const EndpointState& state) {
    return state.out_since && !state.delays.last_resort && !state.brake.keeps;
}

/// A site that has failed has no traffic to give away, so it starts with the share that the shift leaves it.
std::vector<unsigned> start_of_shift(const ServiceState& s, const ServiceContext& c,
                                     std::vector<unsigned> from, const std::vector<unsigned>& to) {
    const std::vector<double> before = shares_by(c.service, from), after = shares_by(c.service, to);
    const auto is_left = [&](EndpointIndex e) { return is_lost(s.endpoints[e]) && after[e] < before[e]; };
    double others_before = 0, others_after = 0;
    bool any = false;
    for (EndpointIndex e = 0; e < from.size(); ++e) {
        any |= is_left(e);
        others_before += is_left(e) ? 0 : before[e];
        others_after += is_left(e) ? 0 : after[e];
    }
    if (!any) return from;
    if (others_before == 0) return to;
    constexpr double scale = 1'000'000;
    for (EndpointIndex e = 0; e < from.size(); ++e) {
        const double share = is_left(e) ? after[e] : before[e] * others_after / others_before;
        if (!c.service.endpoints[e].backup) from[e] = static_cast<unsigned>(std::lround(scale * share));
    }
    return from;
}

/// A site that gives traffic away has failed, and the remaining steps would move nothing until it returns.
bool is_overtaken(const Override& o, const ServiceState& s, const ServiceContext& c) {
    const std::vector<unsigned> present = weights_of(c.model, c.service, c.overrides, c.now.wall);
    const std::vector<unsigned> last = weights_with(c.model, c.service, o.weights);
    const std::vector<double> before = shares_by(c.service, present), after = shares_by(c.service, last);
    bool any = false;
    for (EndpointIndex e = 0; e < last.size(); ++e) any |= is_lost(s.endpoints[e]) && after[e] < before[e];
    return any && !divides_otherwise(c, candidates(s, c), reweighted(s, c, last));
}

} // namespace

CommandResult Overrides::judge_weights(const Scope& scope, const Override::Weights& given, bool force,
                                       Now now) const {
    CommandResult result{.accepted = true};
    for (const ServiceIndex s : services().in_scope(scope)) {
        const ServiceContext c = context(s, now);
        if (!means(scope.service, c.service.title())) continue; // it only is in the same group
        const std::vector<unsigned> weights = weights_with(model(), c.service, given);
        if (std::ranges::count(weights, 0U) == std::ssize(weights))
            return refused("every endpoint of " + scope.service + " would have weight 0");
        if (!force && loses_last_site(services()[s], c, weights))
            return refused("Nothing was changed (--force does it anyway). Clients of " + c.service.title() +
                           " would have no healthy site");
        result.message = division_text(c, weights);
        for (EndpointIndex e = 0; e < weights.size(); ++e) {
            const EndpointState& state = services()[s].endpoints[e];
            const bool waits = state.delays.damping.suppressed ||
                               (state.readiness == Readiness::unready && !state.delays.last_resort);
            if (weights[e] > 0 && services()[s].start.served() && named(c.service, e, 1) &&
                (!could_serve(services()[s], c, e) || waits))
                result.details.push_back(
                    c.datacenter(e) +
                    (could_serve(services()[s], c, e)
                         ? " is recovering, and gets its share when its hold-down or damping ends, or at "
                           "once if no other site is left."
                         : " is unhealthy or drained, and gets its share when it returns."));
        }
        std::ranges::move(other_shares(services()[s], c, weights), std::back_inserter(result.details));
        if (std::string change = change_by_weights(services()[s], c, weights); !change.empty())
            result.details.push_back(std::move(change));
    }
    return result;
}

/// An override that repeats the configured weights is reset after they were written into the configuration.
/// A node that has not read it yet would return to the former ones.
std::optional<std::string> Overrides::awaited_reload(const Override& o) const {
    const auto index = model().find_service(Title::parse(o.scope.service)->name);
    if (!votes() || !index) return std::nullopt;
    const Service& service = model().services[*index];
    if (shares_by(service, weights_with(model(), service, o.weights)) !=
        shares_by(service, weights_with(model(), service, {})))
        return std::nullopt;
    const auto hash = [](const std::map<std::string, std::uint64_t>& sections, const char* name) {
        return sections.contains(name) ? sections.at(name) : 0;
    };
    NodeSet others = 0;
    for (NodeIndex n = 0; n < votes().peers.size(); ++n)
        if (const auto& announced = votes().peers[n].announced;
            announced && n != votes().self() && votes().hears(n) && !votes().cluster.nodes[n].witness)
            for (const char* name : {"services", "templates"})
                if (hash(announced->sections, name) != hash(model().sections, name)) others |= only(n);
    if (others == 0) return std::nullopt;
    return "Nothing was changed (--force does it anyway). The services are configured differently on " +
           votes().names(others) + ", where other weights may apply. Reload all name servers first";
}

CommandResult Overrides::plan_weights(const SetOverride& set, Override& o, Now now) const {
    if (o.scope != Scope{.service = o.scope.service}) return refused("weights are set for one service");
    const auto exact = model().find_titled(o.scope.service);
    const ServiceIndex index = exact ? *exact : *model().find_service(Title::parse(o.scope.service)->name);
    const ServiceContext c = context(index, now);
    if (const auto wrong = invalid_weights(set, c)) return refused(*wrong);
    o.weights = set.weights;
    if (const Override* earlier = weighing(model(), c.service, overrides_, now.wall)) {
        // The others would jump to the end of the shift.
        if (earlier->step < steps_of(*earlier) && set.weights.size() < c.service.endpoints.size())
            return refused(
                "a shift is in progress, so name the weights of all datacenters. The traffic is at " +
                division_text(c, weights_of(model(), c.service, overrides_, now.wall)));
        for (const auto& one : earlier->weights)
            if (c.endpoint_in(one.first)) o.weights.insert(one);
    }
    o.over = set.over;
    const std::vector<unsigned> present = weights_of(model(), c.service, overrides_, now.wall);
    const std::vector<unsigned> first =
        start_of_shift(services()[index], c, present, weights_with(model(), c.service, o.weights));
    for (EndpointIndex e = 0; e < first.size() && steps_of(o) > 0; ++e)
        o.earlier_weights[c.datacenter(e)] = first[e];
    CommandResult result = judge_weights(o.scope, o.weights, set.force, now);
    if (!result.accepted) return result;
    if (const auto wrong = steps_of(o) > 0
                               ? invalid_shift(c, present, weights_with(model(), c.service, o.weights))
                               : std::nullopt)
        return refused(*wrong);
    if (set.lasts < until_ended)
        result.details.push_back("After the expiry the configured weights apply: " +
                                 division_text(c, weights_with(model(), c.service, {})) + ".");
    result.message = "the traffic of " + o.scope.service + (set.dry_run ? " would go" : " goes") + " from " +
                     division_text(c, present) + " to " + result.message + shift_text(o);
    return result;
}

CommandResult Overrides::plan_partial_drain(const SetOverride& set, Override& o, Now now) const {
    o.kind = Override::Kind::partial_drain;
    o.permille = static_cast<std::uint64_t>(std::min(999L, std::lround(set.share * 1000)));
    const std::string undivided = "the policies active_passive and all cannot divide traffic";
    std::map<std::string, std::vector<std::string>> unchanged; // titles, by the reason
    std::vector<std::string> changes;
    bool moves = false;
    for (const ServiceIndex s : services().in_scope(o.scope)) {
        const ServiceContext c = context(s, now);
        const std::string title = c.service.title();
        if (!covers(o.scope, place_of(model(), c.service, title, o.scope.datacenter), true)) continue;
        const EndpointIndex e = *c.endpoint_in(o.scope.datacenter);
        if (!divides_traffic(c.service.policy)) unchanged[undivided].push_back(title);
        else if (drain_moves_traffic(services()[s], c, e, kept_under(o))) {
            moves = true;
            if (changes.size() == most_changes_shown) continue;
            const double kept = std::min(kept_under(o), kept_by_others(o, c, e));
            if (std::string change = change_by_drain(services()[s], c, e, kept); !change.empty())
                changes.push_back(std::move(change));
        } else
            unchanged["no other site shares the traffic of " + o.scope.datacenter +
                      ", or it has none. A backup takes over only after a full drain"]
                .push_back(title);
    }
    CommandResult result{.accepted = true};
    result.details = std::move(changes);
    if (!moves)
        result = refused("a partial drain would change nothing here" +
                         (unchanged.size() == 1 ? ": " + unchanged.begin()->first : ""));
    if (moves || o.scope.service.empty())
        for (const auto& [why, titles] : unchanged)
            result.details.push_back("It does not affect " + counted(titles.size(), "service") + " (" +
                                     listed(titles) + "): " + why + ".");
    return result;
}

bool Overrides::must_stay(const Override& o, Now now) const {
    const auto undecided = [&](ServiceIndex s) {
        return weighing(model(), model().services[s], overrides_, now.wall) == &o &&
               (!services()[s].start.served() || awaits_configured_site(services()[s], context(s, now), o));
    };
    return std::ranges::any_of(services().in_scope(o.scope), undecided) ||
           !judge_weights(o.scope, {}, false, now).accepted;
}

std::string Overrides::void_weights(const Override& o, Now now) const {
    if (o.kind != Override::Kind::weight) return {};
    for (const ServiceIndex s : services().in_scope(o.scope))
        if (std::string why = why_void(context(s, now), o); !why.empty()) return why;
    return {};
}

void Overrides::report_weights(Report& r, Now now) const {
    constexpr Duration discarded_shown_for = 1h, verdicts_within = 10s;
    for (const Override& o : overrides_) {
        const bool undecided = now.mono < std::max(now.at(o.expires), started()) + verdicts_within;
        if (!o.overdue || (undecided && judge_weights(o.scope, {}, false, now).accepted)) continue;
        r.alarms.push_back(make_alarm(AlarmId::weights_overdue,
                                      "the weights " + weights_text(o.weights) + " expired at " +
                                          when(o.expires, now.wall) +
                                          ". They stay until a site with a configured weight is healthy",
                                      now.at(o.expires), o.scope.service));
    }
    for (const Override& o : overrides_)
        if (const std::string why = void_weights(o, now); !why.empty())
            r.alarms.push_back(make_alarm(AlarmId::weights_conflict, why, now.at(o.since), o.scope.service));
    for (const auto& [id, lost] : discarded_weights_)
        if (now.mono - lost.when.mono < discarded_shown_for)
            r.alarms.push_back(
                make_alarm(AlarmId::weights_conflict,
                           "The weights " + weights_text(lost.is.weights) + " by " + lost.is.operator_name +
                               " were discarded. They were set while the name servers could not reach each "
                               "other, and conflict with another override or lead to no healthy site.",
                           lost.when.mono, lost.is.scope.service));
}

std::string Overrides::hidden_weights(Now now) const {
    std::string text;
    for (const Override& o : overrides_)
        if (const std::string why = void_weights(o, now); !why.empty()) add_sentence(text, why);
    std::vector<std::string> stranded;
    for (const ServiceState& s : services())
        if (!overrides_.empty() && weighs_only_drained(context(s.index, now)))
            stranded.push_back(model().services[s.index].title());
    if (!stranded.empty())
        add_sentence(text, "An override keeps every datacenter with a weight out of rotation in " +
                               listed(stranded));
    std::vector<const Override*> hiding;
    for (const Service& service : model().services) {
        const Override* o = weighing(model(), service, overrides_, now.wall);
        if (o && std::ranges::count(hiding, o) == 0 && void_weights(*o, now).empty() &&
            weights_with(model(), service, o->weights) != weights_with(model(), service, {}))
            hiding.push_back(o);
    }
    if (hiding.empty()) return text;
    std::vector<std::string> names;
    names.reserve(hiding.size());
    for (const Override* o : hiding)
        names.push_back(o->scope.service + " (" + weights_text(o->weights) + ")");
    return text + (text.empty() ? "" : " ") + "An override hides the configured weights of " + listed(names) +
           ". To apply them: fairwayctl weight " +
           (hiding.size() == 1 ? shell_word(hiding.front()->scope.service) : "SERVICE") + " --reset";
}

/// Why a shift may not advance; empty: it may.
std::string Overrides::shift_obstacle(const Override& o, Now now) const {
    for (const ServiceIndex index : services().in_scope(o.scope)) {
        const ServiceState& s = services()[index];
        const ServiceContext c = context(index, now);
        if (weighing(model(), c.service, overrides_, now.wall) != &o) continue;
        if (s.frozen) return "the service is frozen";
        const auto from = shares_by(c.service, weights_with(model(), c.service, o.earlier_weights));
        const auto to = shares_by(c.service, weights_with(model(), c.service, o.weights));
        for (EndpointIndex e = 0; e < to.size(); ++e) {
            const EndpointState& state = s.endpoints[e];
            const bool healthy = could_serve(s, c, e) && state.readiness == Readiness::ready &&
                                 !state.degraded && (state.fit || state.excluded);
            if (to[e] > from[e] && named(c.service, e, 1) && !healthy)
                return c.datacenter(e) + (state.degraded ? " is degraded" : " is unhealthy or drained");
        }
    }
    return {};
}

bool Overrides::advance_shifts(Effects& out, Now now) {
    steering_due_ = Instant::max();
    for (Override& o : overrides_) {
        if (o.steers() && !o.open_ended && !o.overdue)
            steering_due_ = std::min(steering_due_, now.at(o.expires));
        if (o.kind != Override::Kind::weight || o.step >= steps_of(o)) continue;
        const auto log = [&](const std::string& what, Severity severity) {
            log_override(o, Change::override_set,
                         "the shift of " + o.scope.service + " to " + weights_text(o.weights) + " " + what,
                         out, now, severity);
        };
        const auto concerned = services().in_scope(o.scope);
        if (std::ranges::any_of(concerned, [&](ServiceIndex s) { return !services()[s].start.served(); }))
            continue;
        const std::string obstacle = shift_obstacle(o, now);
        const bool changed = std::exchange(o.paused, obstacle) != obstacle;
        if (changed && obstacle.empty()) log("continues", Severity::info);
        if (changed && !obstacle.empty()) log("is paused, because " + obstacle, Severity::warning);
        if (!obstacle.empty()) {
            o.step_since = {};
            continue;
        }
        const Duration length = o.over / static_cast<int>(steps_of(o));
        if (o.step_since == Instant{}) o.step_since = now.mono;
        const bool overtaken = !concerned.empty() && std::ranges::all_of(concerned, [&](ServiceIndex s) {
            const ServiceContext c = context(s, now);
            return weighing(model(), c.service, overrides_, now.wall) == &o &&
                   is_overtaken(o, services()[s], c);
        });
        if (overtaken || now.mono >= o.step_since + length) {
            o.step_since = now.mono;
            o.step = overtaken ? steps_of(o) : o.step + 1;
            out.overrides = true;
            share_step(o, out);
            log(o.step == steps_of(o)
                    ? "is complete"
                    : "is at step " + std::to_string(o.step) + " of " + std::to_string(steps_of(o)),
                Severity::info);
            services().mark(o.scope);
        }
        if (o.step < steps_of(o)) steering_due_ = std::min(steering_due_, o.step_since + length);
    }
    return !services().marked().empty() && out.overrides;
}

} // namespace fairway::policies
