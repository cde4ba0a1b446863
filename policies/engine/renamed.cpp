#include "config/fingerprint.hpp"
#include "policies/engine/parts.hpp"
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

/// The configuration may have been changed while the daemon was stopped.
void DatacenterNames::recall_names(const Restored& restored) {
    Layout own;
    for (const StoredService& r : restored.services) {
        const Stored fields = r.fields();
        const Stored* field = fields.find("layout");
        const Layout before = field ? layout_in(*field) : Layout{};
        if (has_all_names(model(), before)) continue;
        if (own.empty()) own = layout_of(aliases().configured());
        other_names_.merge(renamed(before, own));
    }
}

/// After a start or a reload. The other nodes may still have the previous names, or have the next ones.
void DatacenterNames::review_names() {
    other_names_.clear();
    if (!own_layout_.empty()) other_layouts_.insert_or_assign(hash_of_names(own_layout_), own_layout_);
    if (!aliases().configured().cluster) return own_layout_.clear(), other_layouts_.clear();
    const Layout whole = layout_of(aliases().configured());
    own_layout_ = abridged(whole);
    for (const auto& [key, layout] : other_layouts_) other_names_.merge(renamed(layout, whole));
}

void DatacenterNames::take_layout(const SharedDocument& document, Effects& out, Now now) {
    Layout theirs = layout_in(document.body);
    if (has_all_names(model(), theirs)) return;
    Renamed names = renamed(theirs, layout_of(aliases().configured()));
    if (other_layouts_.size() >= most_layouts) other_layouts_.erase(other_layouts_.begin());
    const std::string key = hash_of_names(theirs);
    other_layouts_.insert_or_assign(key, std::move(theirs));
    const std::size_t known = other_names_.size();
    other_names_.merge(names);
    if (other_names_.size() == known) return;
    overrides().rename_overrides(other_names_, out, now);
    services().mark_all();
}

bool DatacenterNames::has_other_names(NodeIndex node) const {
    if (other_names_.empty() || node >= votes().peers.size() || !votes().peers[node].announced) return false;
    const auto datacenters = [](const auto& sections) {
        const auto found = sections.find("datacenters");
        return found == sections.end() ? 0 : found->second;
    };
    return datacenters(votes().peers[node].announced->sections) != datacenters(model().sections);
}

/// Each set of names has a key of its own, so that etcd keeps the names that its older records use.
SharedDocument DatacenterNames::layout_document() const {
    TextHash marks;
    for (const DatacenterMarks& d : own_layout_)
        for (const std::uint64_t mark : d.marks) marks.add(mark);
    return {.key = "names/" + model().node.name + "/" + hash_of_names(own_layout_),
            .tag = marks.hex(),
            .body = stored_layout(own_layout_).unpacked()};
}

} // namespace fairway::policies
