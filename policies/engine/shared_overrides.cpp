// Overrides as shared records (L27). No clock orders them, except conflicting weights.
//
// An override is known by its instance. What has ended is kept for a while, or a node that was away would
// bring it back.
#include "config/fingerprint.hpp"
#include "policies/engine/parts.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// The nodes count an override down each by itself, and end within this time of each other.
constexpr auto expires_alike = 1s;

/// Nobody else makes the same one: another node has another name, and this one another moment.
std::string instance_of(const Override& o, const std::string& node, Now now) {
    TextHash hash;
    hash.add(node).add(o.id).add(o.operator_name).add(std::to_string(now.wall.time_since_epoch().count()));
    return hash.add(std::to_string(now.mono.time_since_epoch().count())).hex();
}

/// Of two overrides that were set at once the higher instance counts, in every version. So the instance of
/// weights begins with their rank: those of a majority come first, and then the later ones.
constexpr char of_majority = 'y', of_minority = 'x';
std::string rank_of_weights(bool majority, WallTime set) {
    const std::string time = std::to_string(std::max<std::int64_t>(set.time_since_epoch().count(), 0));
    return (majority ? of_majority : of_minority) + std::string(19 - time.size(), '0') + time;
}

/// Override::ended_by of weights that have lost against others.
const std::string ended_by_conflict = "a conflicting command";

bool is_ended_by_operator(const Override& o) {
    return !o.ended_by.empty() && o.ended_by != ended_by_conflict;
}
bool is_shared(const Override& o) { return !o.this_node; }
bool takes_out(const Override& o) { return o.kind < Override::Kind::force_up; }

bool was_set_after(const Override& o, const Override& other) {
    return std::ranges::find(o.beside, other.instance) != o.beside.end();
}

/// Neither node knew of the other one.
bool at_once(const Override& a, const Override& b) { return !was_set_after(a, b) && !was_set_after(b, a); }

} // namespace

void Overrides::share(Override& o, const SetOverride& set, Effects& out, Now now) {
    o.forced = set.force;
    o.this_node = set.this_node; // it counts if this node joins a cluster later
    if (!votes()) return;
    o.instance = instance_of(o, model().node.name, now);
    if (o.kind == Override::Kind::weight)
        o.instance.insert(0, rank_of_weights(votes().hears_most_places(), now.wall));
    for (const Override& other : overrides_) o.beside.push_back(other.instance);
    if (is_shared(o)) out.message.records.overrides.push_back(o);
}

void Overrides::share_step(const Override& o, Effects& out) {
    if (votes() && is_shared(o) && !o.instance.empty()) out.message.records.overrides.push_back(o);
}

/// Overrides from the time when this node was alone hold for its cluster, too.
void Overrides::share_earlier_overrides(Effects& out) {
    for (Override& o : overrides_) {
        if (!o.instance.empty() || o.kind == Override::Kind::drill) continue;
        for (const Override& other : overrides_)
            if (!other.instance.empty()) o.beside.push_back(other.instance);
        o.instance =
            instance_of(o, model().node.name, {.mono = {}, .wall = o.since}); // the same after a crash
        out.overrides = true;
        if (is_shared(o)) out.message.records.overrides.push_back(o);
    }
}

void Overrides::share_end(const Override& o, const std::optional<std::string>& who, Effects& out, Now now) {
    if (!votes() || o.instance.empty()) return;
    Override end = o;
    end.ended = true;
    end.ended_by = who.value_or("");
    end.unsure = false;
    end.since = now.wall;
    end.beside.clear();
    for (const Override& other : overrides_)
        if (who && who != ended_by_conflict && other.kind == Override::Kind::freeze)
            end.beside.push_back(other.instance);
    end.expires =
        std::min(end.expires, now.wall); // a version that does not know of endings lets it go as well
    std::erase_if(ended_, [&](auto& e) { return e.since + endings_kept < now.wall; });
    std::erase_if(ended_, [&](const Override& known) { return known.instance == end.instance; });
    ended_.push_back(end);
    if (is_shared(o)) out.message.records.overrides.push_back(std::move(end));
}

void Overrides::add_overrides(RecordSet& all) const {
    for (const Override& o : overrides_)
        if (is_shared(o) && !o.instance.empty()) all.overrides.push_back(o);
    for (const Override& o : ended_)
        if (is_shared(o)) all.overrides.push_back(o);
}

/// Ends an override that has lost against one that was set at the same time.
void Overrides::discard(const Override& o, const Override::Weights& in_favor_of, Effects& out, Now now) {
    if (o.weights == in_favor_of) return share_end(o, {}, out, now);
    share_end(o, ended_by_conflict, out, now);
    discarded_weights_.insert_or_assign(o.id, DiscardedWeights{o, now});
}

/// Whether an operator has reset, on this side of a partition, the weights that `o` has replaced on the other
/// side, and that command ranks higher.
bool Overrides::loses_to_reset(const Override& o, Now now) const {
    return o.kind == Override::Kind::weight && std::ranges::any_of(ended_, [&](const Override& end) {
               const bool majority = votes().majority_since && *votes().majority_since <= now.at(end.since);
               return end.id == o.id && is_ended_by_operator(end) && was_set_after(o, end) &&
                      rank_of_weights(majority, end.since) > o.instance;
           });
}

/// Whether a minority has set weights that this node, which has had a majority since then, would refuse now,
/// while the configured ones lead to a healthy site. A shift pauses instead.
bool Overrides::loses_to_failure(const Override& o, Now now) const {
    return o.kind == Override::Kind::weight && o.instance.starts_with(of_minority) && !o.forced &&
           o.step >= steps_of(o) && votes().majority_since && *votes().majority_since <= now.at(o.since) &&
           !judge_weights(o.scope, o.weights, false, now).accepted &&
           judge_weights(o.scope, {}, false, now).accepted;
}

/// True: what is in force is another. `whole`: a node has sent it with all that it has in force.
bool Overrides::take_override(const Override& o, bool whole, Effects& out, Now now) {
    const auto same = [&](const Override& other) { return other.instance == o.instance; };
    const auto mine = std::ranges::find_if(overrides_, same);
    const auto past = std::ranges::find_if(ended_, same);
    const auto settle_conflict = [&] { // by a later command
        if (const auto lost = discarded_weights_.find(o.id);
            lost != discarded_weights_.end() && o.since > lost->second.when.wall)
            discarded_weights_.erase(lost);
    };
    if (o.ended) {
        if (is_ended_by_operator(o)) settle_conflict();
        const std::string ended_there = o.ended_by.empty()
                                            ? " has ended on another name server"
                                            : " was ended on another name server by " + o.ended_by;
        const bool recent = mine != overrides_.end() || o.since + endings_kept >= now.wall;
        if (past == ended_.end() && o.ended_by == ended_by_conflict)
            discarded_weights_.insert_or_assign(o.id, DiscardedWeights{o, {now.at(o.since), o.since}});
        if (past == ended_.end() && recent) ended_.push_back(o), out.overrides = true;
        if (mine == overrides_.end()) return false;
        if (mine->expires <= now.wall + expires_alike && (!mine->overdue || o.ended_by.empty()))
            return false; // This node decides on its expiry.
        if (o.kind == Override::Kind::drill) {
            const Severity severity = o.ended_by == ended_by_failure ? Severity::warning : Severity::info;
            drill().end_drill(out, "it" + ended_there, severity, now);
            return true;
        }
        overrides_.erase(mine);
        log_override(o, Change::override_ended, override_text(o) + ended_there, out, now);
        return true;
    }
    if (past != ended_.end()) { // it was away when this one ended
        out.message.records.overrides.push_back(*past);
        return false;
    }
    if (o.unsure) return false;
    if (mine != overrides_.end() && std::erase_if(said_before_, same) > 0) {
        const bool open_ended = mine->open_ended;
        *mine = o; // Our own clock is not proved yet.
        mine->open_ended |= open_ended;
        keep_open(*mine, now);
        return true;
    }
    if (mine != overrides_.end() && mine->scope != o.scope && model().find_datacenter(o.scope.datacenter) &&
        !model().find_datacenter(mine->scope.datacenter)) { // ours has a name that only an older node knew
        rename_overrides({{mine->scope.datacenter, o.scope.datacenter}}, out, now);
        return true;
    }
    if (mine != overrides_.end() && o.step > mine->step) {
        mine->step = o.step;
        mine->step_since = {};
        mine->paused.clear();
        return true;
    }
    if (mine != overrides_.end()) {
        // Of two remaining times the shorter counts. 0.6.0 passes an open-ended drain on as one for a year.
        if (mine->open_ended || (!o.open_ended && o.expires >= mine->expires)) return false;
        mine->expires = o.expires;
        mine->open_ended = o.open_ended;
        out.overrides = true;
        return true;
    }
    const auto rival = std::ranges::find(overrides_, o.id, &Override::id);
    const bool overdue = whole && o.kind == Override::Kind::weight && rival == overrides_.end();
    if (o.expires <= now.wall && !overdue) return false;
    if (o.kind == Override::Kind::drill) {
        // Whoever cannot take part ends it for all: something real needs the site, or an eye on it.
        if (doubt().is_active() || drill().is_running()) share_end(o, ended_by_failure, out, now);
        else drill().begin_drill(o, out, now);
        return true;
    }
    if (rival == overrides_.end() && (loses_to_reset(o, now) || loses_to_failure(o, now))) {
        discard(o, {}, out, now);
        return false;
    }
    settle_conflict();
    if (rival != overrides_.end()) { // one is enough
        const bool conflict = is_shared(*rival) && at_once(o, *rival);
        const bool loses =
            conflict ? rival->instance > o.instance : is_shared(*rival) && was_set_after(*rival, o);
        const Override &loser = loses ? o : *rival, &winner = loses ? *rival : o;
        if (conflict) discard(loser, winner.weights, out, now);
        else share_end(loser, {}, out, now);
        if (loses) return false;
        overrides_.erase(rival);
    }
    overrides_.push_back(o);
    log_override(o, Change::override_set,
                 override_text(o) + " was set on another name server by " + o.operator_name + ": " +
                     o.reason +
                     (o.weights.empty() ? "" : " (" + weights_text(o.weights) + shift_text(o) + ")") +
                     (o.open_ended ? "" : ", until " + fairway::to_string(o.expires)),
                 out, now);
    return true;
}

/// A node that is unsure takes the others' set as a whole. It records no end, since a third node may know
/// better.
bool Overrides::drop_unsure(std::span<const Override> theirs, Effects& out, Now now) {
    const auto unknown = [&](const Override& o) {
        return o.unsure && is_shared(o) && !o.instance.empty() && o.kind != Override::Kind::drill &&
               std::ranges::find(theirs, o.instance, &Override::instance) == theirs.end();
    };
    for (const Override& o : overrides_)
        if (unknown(o))
            log_override(o, Change::override_ended,
                         override_text(o) + " ended while this name server was disconnected", out, now);
    return std::erase_if(overrides_, unknown) > 0;
}

void Overrides::take_overrides(std::span<const Override> theirs, bool whole, Effects& out, Now now) {
    bool news = whole && drop_unsure(theirs, out, now);
    if (news) services().mark_all();
    // Ends come first, or an override could lose against the one that it has replaced.
    std::vector<Override> in_order(theirs.begin(), theirs.end());
    std::ranges::stable_partition(in_order, &Override::ended);
    for (Override& o : in_order) {
        if (o.instance.empty() || !is_shared(o)) continue;
        keep_open(o, now);
        o.step_since = {};
        o.paused.clear();
        o.overdue = false;
        rename(o, datacenter_names().translation());
        const auto holds = [&] {
            return std::ranges::count(overrides_, o.instance, &Override::instance) > 0;
        };
        const bool held = holds();
        if (take_override(o, whole, out, now)) news = true, services().mark(o.scope);
        if (holds() != held) record_sync().thaw_for(o, now);
    }
    if (!news) return;
    out.overrides = true;
    review_rests(out, now);
    review_freezes(now);
}

namespace {

/// The overrides take every endpoint of the service out of rotation that has one of these weights.
bool leaves_nothing(const Model& model, const Service& service, std::span<const Override> overrides,
                    const Override::Weights& given) {
    const std::string name = service.title();
    const std::vector<unsigned> weights = weights_with(model, service, given);
    for (EndpointIndex e = 0; e < weights.size(); ++e) {
        const Place place = place_of(model, service, name, model.datacenter_of(service, e).name);
        const auto removes = [&](const Override& o) { return takes_out(o) && covers(o.scope, place); };
        if (weights[e] > 0 && std::ranges::none_of(overrides, removes)) return false;
    }
    return true;
}

/// The weights send all clients to datacenters that another node has drained at the same time, and the
/// configured ones do not.
bool loses_to_drain(const Override& o, const Model& model, std::span<const Override> overrides,
                    WallTime now) {
    const auto is_rival = [&](const Override& other) { return takes_out(other) && at_once(o, other); };
    if (o.kind != Override::Kind::weight || o.instance.empty() || !is_shared(o) ||
        std::ranges::none_of(overrides, is_rival))
        return false;
    return std::ranges::any_of(model.services, [&](const Service& s) {
        return weighing(model, s, overrides, now) == &o && leaves_nothing(model, s, overrides, o.weights) &&
               !leaves_nothing(model, s, overrides, {});
    });
}

} // namespace

/// Two that were set on different nodes at once may together leave a service nothing: then the one with the
/// higher instance rests, on every node alike.
void Overrides::review_rests(Effects& out, Now now) {
    if (!votes()) return;
    for (auto o = overrides_.begin(); o != overrides_.end();) {
        if (!loses_to_drain(*o, model(), overrides_, now.wall)) {
            ++o;
            continue;
        }
        discard(*o, {}, out, now);
        log_override(*o, Change::override_ended, override_text(*o) + " was ended by " + ended_by_conflict,
                     out, now);
        services().mark(o->scope);
        out.overrides = true;
        o = overrides_.erase(o);
    }
    const auto covered = [&](const Service& service, const Endpoint& e, auto&& counts) {
        const std::string name = service.title();
        const Place place = place_of(model(), service, name, model().datacenters[e.datacenter].name);
        const auto weights = weights_of(model(), service, overrides_, now.wall);
        return weights[static_cast<std::size_t>(&e - service.endpoints.data())] == 0 ||
               std::ranges::any_of(overrides_, [&](const Override& o) {
                   return takes_out(o) && counts(o) && covers(o.scope, place);
               });
    };
    for (Override& o : overrides_) {
        const auto rival = [&](const Override& other) {
            const bool precedes =
                takes_out(other) ? other.instance < o.instance : other.kind == Override::Kind::weight;
            return &other != &o && precedes && !other.forced && at_once(o, other);
        };
        const bool before = o.rests;
        o.rests = false;
        if (before) services().mark(o.scope);
        if (!takes_out(o) || o.forced || o.instance.empty() || std::ranges::none_of(overrides_, rival))
            continue;
        o.rests = std::ranges::any_of(model().services, [&](const Service& s) {
            const auto all = [&](auto&& counts) {
                return std::ranges::all_of(s.endpoints,
                                           [&](const Endpoint& e) { return covered(s, e, counts); });
            };
            return all([](const Override&) { return true; }) &&
                   !all([&](const Override& other) { return &other != &o; });
        });
        if (!o.rests || before) continue;
        services().mark(o.scope);
        log_override(o, Change::override_set,
                     override_text(o) + " by " + o.operator_name +
                         " is suspended: another override was set at the same time, and together they would "
                         "leave a service without a site",
                     out, now, Severity::critical);
    }
}

} // namespace fairway::policies
