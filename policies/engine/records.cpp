// Records that all nodes of a cluster have (L27), above all overrides. Each node keeps them itself and tells
// the others; none is ordered by a clock.
//
// An override is known by its instance. What has ended is kept for a while, or a node that was away would
// bring it back.
#include "config/fingerprint.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/overrides.hpp"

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

bool is_shared(const Override& o) { return !o.this_node; }
bool takes_out(const Override& o) { return o.kind < Override::Kind::force_up; }

/// Neither node knew of the other one.
bool at_once(const Override& a, const Override& b) {
    const auto knew = [](const Override& who, const Override& of) {
        return std::ranges::find(who.beside, of.instance) != who.beside.end();
    };
    return !knew(a, b) && !knew(b, a);
}

} // namespace

void Engine::State::share(Override& o, const SetOverride& set, Effects& out, Now now) {
    o.forced = set.force;
    o.this_node = set.this_node; // it counts if this node joins a cluster later
    if (!votes) return;
    o.instance = instance_of(o, model->node.name, now);
    for (const Override& other : overrides) o.beside.push_back(other.instance);
    if (is_shared(o)) out.votes.overrides.push_back(o);
}

/// Overrides from the time when this node was alone hold for its cluster, too.
void Engine::State::join_cluster(Effects& out, Now now) {
    rename_overrides(other_names, out, now);
    if (!votes) return;
    votes.owes_announcement = true;
    out.votes.documents.push_back(layout_document());
    for (Override& o : overrides) {
        if (!o.instance.empty() || o.kind == Override::Kind::drill) continue;
        for (const Override& other : overrides)
            if (!other.instance.empty()) o.beside.push_back(other.instance);
        o.instance =
            instance_of(o, model->node.name, {.mono = {}, .wall = o.since}); // the same after a crash
        out.overrides = true;
        if (is_shared(o)) out.votes.overrides.push_back(o);
    }
}

/// Those of one kind, which is the first part of the key.
void Engine::State::take_documents(std::span<const SharedDocument> all, std::string_view kind, Effects& out,
                                   Now now) {
    for (const SharedDocument& document : all) {
        if (!document.key.starts_with(kind)) continue;
        const auto s = model->find_titled(document.key.substr(kind.size()));
        if (kind == "names/") take_layout(document, out, now);
        else if (s && kind == "ends/") take_ends(*s, document, out, now);
        else if (s && kind == "progress/") take_progress(*s, document, now);
        else if (s) take_frozen(*s, document, out, now);
    }
}

void Engine::State::share_end(const Override& o, Effects& out, Now now,
                              const std::optional<std::string>& who) {
    if (!votes || o.instance.empty()) return;
    Override end = o;
    end.ended = true;
    end.ended_by = who.value_or("");
    end.unsure = false;
    end.since = now.wall;
    end.beside.clear();
    for (const Override& other : overrides)
        if (who && other.kind == Override::Kind::freeze) end.beside.push_back(other.instance);
    end.expires =
        std::min(end.expires, now.wall); // a version that does not know of endings lets it go as well
    std::erase_if(ended, [&](auto& e) { return e.since + endings_kept < now.wall; });
    std::erase_if(ended, [&](const Override& known) { return known.instance == end.instance; });
    ended.push_back(end);
    if (is_shared(o)) out.votes.overrides.push_back(std::move(end));
}

void Engine::State::tell_records(VoteMessage& all) const {
    for (const Override& o : overrides)
        if (is_shared(o) && !o.instance.empty()) all.overrides.push_back(o);
    for (const Override& o : ended)
        if (is_shared(o)) all.overrides.push_back(o);
    tell_latches(all);
    tell_claims(all);
    if (!votes) return;
    all.documents.push_back(layout_document());
    for (const ServiceState& s : services) {
        if (auto progress = progress_document(s)) all.documents.push_back(std::move(*progress));
        if (!s.ends.empty()) all.documents.push_back(ends_document(s));
        if (std::string tag = freeze_tag(s); !tag.empty())
            all.documents.push_back(frozen_document(s, std::move(tag)));
    }
}

/// True: what is in force is another.
bool Engine::State::take_override(const Override& o, Effects& out, Now now) {
    const auto same = [&](const Override& other) { return other.instance == o.instance; };
    const auto mine = std::ranges::find_if(overrides, same);
    const auto past = std::ranges::find_if(ended, same);
    const auto told = [&](Change change, Severity severity, const std::string& text) {
        out.transitions.push_back({.change = change,
                                   .severity = severity,
                                   .service = o.scope.service,
                                   .datacenter = o.scope.datacenter,
                                   .subject = o.id,
                                   .reason = text,
                                   .decided = now.mono});
    };
    const std::string what = "the " + std::string(to_string(o.kind)) + " of " + o.scope.to_string();
    if (o.ended) {
        const std::string ended_there = o.ended_by.empty()
                                            ? " has ended on another name server"
                                            : " was ended on another name server by " + o.ended_by;
        const bool recent = mine != overrides.end() || o.since + endings_kept >= now.wall;
        if (past == ended.end() && recent) ended.push_back(o), out.overrides = true;
        if (mine == overrides.end()) return false;
        if (mine->expires <= now.wall + expires_alike) return false; // It is reported as expired in a moment.
        if (o.kind == Override::Kind::drill) {
            end_drill(out, "it" + ended_there, Severity::info, now);
            return true;
        }
        overrides.erase(mine);
        told(Change::override_ended, Severity::info, what + ended_there);
        return true;
    }
    if (past != ended.end()) { // it was away when this one ended
        out.votes.overrides.push_back(*past);
        return false;
    }
    if (o.unsure) return false;
    if (mine != overrides.end() && std::erase_if(said_before, same) > 0) {
        *mine = o; // Our own clock is not proved yet.
        return true;
    }
    if (mine != overrides.end() && mine->scope != o.scope && model->find_datacenter(o.scope.datacenter) &&
        !model->find_datacenter(mine->scope.datacenter)) { // ours has a name that only an older node knew
        rename_overrides({{mine->scope.datacenter, o.scope.datacenter}}, out, now);
        return true;
    }
    if (mine != overrides.end()) {
        if (o.expires >= mine->expires) return false;
        mine->expires = o.expires; // of two remaining times the shorter counts
        out.overrides = true;
        return true;
    }
    if (o.expires <= now.wall) return false;
    if (o.kind == Override::Kind::drill) {
        // Whoever cannot take part ends it for all: something real needs the site, or an eye on it.
        if (doubt.active || (drill && !drill->over)) share_end(o, out, now);
        else begin_drill(o, out, now);
        return true;
    }
    const auto rival =
        std::ranges::find(overrides, o.id, &Override::id); // both were set at once: one is enough
    if (rival != overrides.end()) {
        if (rival->instance > o.instance) {
            share_end(o, out, now);
            return false;
        }
        share_end(*rival, out, now);
        overrides.erase(rival);
    }
    overrides.push_back(o);
    told(Change::override_set, Severity::info,
         what + " was set on another name server by " + o.operator_name + ": " + o.reason + ", until " +
             fairway::to_string(o.expires));
    return true;
}

/// A node that is unsure takes the others' set as a whole. It records no end, since a third node may know
/// better.
bool Engine::State::drop_unsure(std::span<const Override> theirs, Effects& out, Now now) {
    const auto unknown = [&](const Override& o) {
        return o.unsure && is_shared(o) && !o.instance.empty() && o.kind != Override::Kind::drill &&
               std::ranges::find(theirs, o.instance, &Override::instance) == theirs.end();
    };
    for (const Override& o : overrides)
        if (unknown(o))
            out.transitions.push_back({.change = Change::override_ended,
                                       .service = o.scope.service,
                                       .datacenter = o.scope.datacenter,
                                       .subject = o.id,
                                       .reason = "the " + std::string(to_string(o.kind)) + " of " +
                                                 o.scope.to_string() +
                                                 " has ended while this name server was away",
                                       .decided = now.mono});
    return std::erase_if(overrides, unknown) > 0;
}

/// What a person has ordered with --while-frozen passes the same freeze on every node.
void Engine::State::thaw_for(const Override& o, Now now) {
    if (o.kind >= Override::Kind::freeze || o.beside.empty()) return;
    for (const ServiceIndex s : touched({SetOverride{.scope = o.scope}})) {
        const Override* freeze = services[s].frozen ? freezing_override(context(s, now)) : nullptr;
        services[s].thawed |= freeze && std::ranges::count(o.beside, freeze->instance) > 0;
    }
}

/// The other nodes do not know of a freeze with --this-node, so their moves wait for its end.
bool Engine::State::frozen_here(ServiceIndex s, Now now) const {
    const Override* freeze = services[s].frozen ? freezing_override(context(s, now)) : nullptr;
    return freeze && freeze->this_node;
}

/// A move on another node counts under a freeze as well, for the service and for its group.
void Engine::State::thaw_once(ServiceIndex moved, EndpointIndex to) {
    const auto& frozen = services[moved].frozen;
    if (!frozen || std::ranges::count(frozen->choices, to, &Choice::endpoint) > 0) return;
    for (const ServiceIndex s : touched({Move{.service = model->services[moved].title()}}))
        services[s].thawed = services[s].frozen.has_value();
}

void Engine::State::take_overrides(std::span<const Override> theirs, bool whole, Effects& out, Now now) {
    bool news = whole && drop_unsure(theirs, out, now);
    if (news) mark_all();
    for (Override o : theirs) {
        if (o.instance.empty() || !is_shared(o)) continue;
        rename(o, other_names);
        const auto holds = [&] { return std::ranges::count(overrides, o.instance, &Override::instance) > 0; };
        const bool held = holds();
        if (take_override(o, out, now)) news = true, mark(o.scope);
        if (holds() != held) thaw_for(o, now);
    }
    if (!news) return;
    out.overrides = true;
    review_rests(out, now);
    review_freezes(out, now);
}

/// Two that were set on different nodes at once may together leave a service nothing: then the one with the
/// higher instance rests, on every node alike.
void Engine::State::review_rests(Effects& out, Now now) {
    if (!votes) return;
    const auto covered = [&](const Service& service, const Endpoint& e, auto&& counts) {
        const std::string name = service.title();
        const Place place = place_of(*model, service, name, model->datacenters[e.datacenter].name);
        return e.weight == 0 || std::ranges::any_of(overrides, [&](const Override& o) {
                   return takes_out(o) && counts(o) && covers(o.scope, place);
               });
    };
    for (Override& o : overrides) {
        const auto rival = [&](const Override& other) {
            return &other != &o && takes_out(other) && !other.forced && other.instance < o.instance &&
                   at_once(o, other);
        };
        const bool before = o.rests;
        o.rests = false;
        if (before) mark(o.scope);
        if (!takes_out(o) || o.forced || o.instance.empty() || std::ranges::none_of(overrides, rival))
            continue;
        o.rests = std::ranges::any_of(model->services, [&](const Service& s) {
            const auto all = [&](auto&& counts) {
                return std::ranges::all_of(s.endpoints,
                                           [&](const Endpoint& e) { return covered(s, e, counts); });
            };
            return all([](const Override&) { return true; }) &&
                   !all([&](const Override& other) { return &other != &o; });
        });
        if (!o.rests || before) continue;
        mark(o.scope);
        out.transitions.push_back({.change = Change::override_set,
                                   .severity = Severity::critical,
                                   .service = o.scope.service,
                                   .datacenter = o.scope.datacenter,
                                   .subject = o.id,
                                   .reason = "the " + std::string(to_string(o.kind)) + " of " +
                                             o.scope.to_string() + " by " + o.operator_name +
                                             " rests: another one was set at the same time, and both "
                                             "together would leave a service no site",
                                   .decided = now.mono});
    }
}

std::vector<Override> Engine::stored_overrides() const {
    const auto living = overrides();
    std::vector<Override> all(living.begin(), living.end());
    all.insert(all.end(), state_->ended.begin(), state_->ended.end());
    return all;
}

} // namespace fairway::policies
