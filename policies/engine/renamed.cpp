#include "config/fingerprint.hpp"
#include "policies/engine/record_sync.hpp"
#include "policies/service/overrides/overrides.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

constexpr std::size_t most_layouts = 64;

bool has_all_names(const Model& model, const Layout& layout) {
    return std::ranges::all_of(layout,
                               [&](const auto& d) { return model.find_datacenter(d.name).has_value(); });
}

} // namespace

Renamed renamed(const Model& before, const Model& after) {
    const auto stays = [&](const Datacenter& d) { return after.find_datacenter(d.name).has_value(); };
    if (std::ranges::all_of(before.datacenters, stays)) return {};
    return renamed(layout_of(before), layout_of(after));
}

void rename(Override& o, const Renamed& names) {
    for (Override::Weights* weights : {&o.weights, &o.earlier_weights})
        for (const auto& [datacenter, weight] : std::exchange(*weights, {}))
            (*weights)[name_now(names, datacenter)] = weight;
    const std::string& now = name_now(names, o.scope.datacenter);
    if (now == o.scope.datacenter) return;
    o.scope.datacenter = now;
    o.id = override_id(o.kind, o.scope);
}

void rename(Switch& s, const Renamed& names) { rename(s.from, names), rename(s.to, names); }
void rename(Rejoin& r, const Renamed& names) { rename(r.datacenter, names), rename(r.to, names); }

/// What an operator has ordered for a datacenter holds for it under its new name.
void Engine::State::rename_overrides(const Renamed& names, Effects& out, Now now) {
    for (Override& o : said_before) rename(o, names);
    for (Override& o : overrides) {
        const Override before = o;
        rename(o, names);
        out.overrides |= o.weights != before.weights;
        if (o.scope == before.scope) continue;
        out.overrides = true;
        const std::string renaming = " continues: the configuration calls it " + o.scope.datacenter + " now";
        log_override(o, Change::override_set, override_text(before) + renaming, out, now);
    }
}

/// The configuration may have been changed while the daemon was stopped.
void Engine::State::recall_names(const Restored& restored) {
    Layout own;
    for (const StoredService& r : restored.services) {
        const Stored fields = r.fields();
        const Stored* field = fields.find("layout");
        const Layout before = field ? layout_in(*field) : Layout{};
        if (has_all_names(*model, before)) continue;
        if (own.empty()) own = layout_of(*configured);
        other_names.merge(renamed(before, own));
    }
}

/// After a start or a reload. The other nodes may still have the previous names, or have the next ones.
void Engine::State::review_names() {
    other_names.clear();
    if (!own_layout.empty()) other_layouts.insert_or_assign(hash_of_names(own_layout), own_layout);
    if (!configured->cluster) return own_layout.clear(), other_layouts.clear();
    const Layout whole = layout_of(*configured);
    own_layout = abridged(whole);
    for (const auto& [key, layout] : other_layouts) other_names.merge(renamed(layout, whole));
}

void RecordSync::take_layout(const SharedDocument& document) {
    Layout theirs = layout_in(document.body);
    if (has_all_names(model_, theirs)) return;
    Renamed names = renamed(theirs, layout_of(*engine_.configured));
    if (engine_.other_layouts.size() >= most_layouts)
        engine_.other_layouts.erase(engine_.other_layouts.begin());
    const std::string key = hash_of_names(theirs);
    engine_.other_layouts.insert_or_assign(key, std::move(theirs));
    const std::size_t known = engine_.other_names.size();
    engine_.other_names.merge(names);
    if (engine_.other_names.size() == known) return;
    engine_.rename_overrides(engine_.other_names, out_, now_);
    engine_.mark_all();
}

bool Engine::has_other_names(NodeIndex node) const {
    const State& st = *state_;
    if (st.other_names.empty() || node >= st.votes.peers.size() || !st.votes.peers[node].announced)
        return false;
    const auto datacenters = [](const auto& sections) {
        const auto found = sections.find("datacenters");
        return found == sections.end() ? 0 : found->second;
    };
    return datacenters(st.votes.peers[node].announced->sections) != datacenters(st.model->sections);
}

/// Each set of names has a key of its own, so that etcd keeps the names that its older records use.
SharedDocument RecordSync::layout_document(const State& engine) {
    TextHash marks;
    for (const DatacenterMarks& d : engine.own_layout)
        for (const std::uint64_t mark : d.marks) marks.add(mark);
    return {.key = "names/" + engine.model->node.name + "/" + hash_of_names(engine.own_layout),
            .tag = marks.hex(),
            .body = stored_layout(engine.own_layout).unpacked()};
}

} // namespace fairway::policies
