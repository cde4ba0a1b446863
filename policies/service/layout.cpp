#include "policies/service/layout.hpp"

#include "config/fingerprint.hpp"
#include "policies/service/archive.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {

template<class A, Is<DatacenterMarks> S> void describe(A& a, S& s) {
    a("name", s.name);
    a("marks", s.marks);
}

namespace {

constexpr std::size_t marks_kept = 8;

/// An object has the same name in each Kubernetes cluster, so it tells no two datacenters apart.
std::optional<std::uint64_t> mark_of(const std::string& title, const Endpoint& e) {
    if (e.object || (!e.alias && !e.cname && e.addresses.empty())) return std::nullopt;
    std::set<std::string> addresses;
    if (!e.alias)
        for (const IpAddress& a : e.addresses) addresses.insert(a.to_string());
    TextHash hash;
    hash.add(title).add(e.cname ? e.cname->to_string() : "").add(e.alias ? e.alias->to_string() : "");
    for (const std::string& address : addresses) hash.add(address);
    return hash.value();
}

bool has_name(const Layout& layout, const std::string& name) {
    return std::ranges::count(layout, name, &DatacenterMarks::name) > 0;
}

} // namespace

const std::string& name_now(const Renamed& names, const std::string& before) {
    const auto found = names.find(before);
    return found == names.end() ? before : found->second;
}

Layout layout_of(const Model& model) {
    Layout layout;
    for (const Datacenter& d : model.datacenters) layout.push_back({d.name, {}});
    for (const Service& service : model.services) {
        const std::string title = service.title();
        for (const Endpoint& e : service.endpoints)
            if (const auto mark = mark_of(title, e)) layout[e.datacenter].marks.push_back(*mark);
    }
    for (DatacenterMarks& d : layout) std::ranges::sort(d.marks);
    return layout;
}

bool keeps_layout(const Model& before, const Service& was, const Model& after, const Service& is) {
    return std::ranges::equal(was.endpoints, is.endpoints, [&](const Endpoint& a, const Endpoint& b) {
        if (before.datacenters[a.datacenter].name != after.datacenters[b.datacenter].name) return false;
        if (a.object.has_value() != b.object.has_value() || a.alias != b.alias || a.cname != b.cname)
            return false;
        return a.object || a.alias || a.addresses == b.addresses;
    });
}

Layout layout_of(const Model& model, const Service& service) {
    const std::string title = service.title();
    Layout layout;
    layout.reserve(service.endpoints.size());
    for (const Endpoint& e : service.endpoints) {
        layout.push_back({model.datacenters[e.datacenter].name, {}});
        if (const auto mark = mark_of(title, e)) layout.back().marks.push_back(*mark);
    }
    return layout;
}

Layout abridged(Layout layout) {
    for (DatacenterMarks& d : layout) d.marks.resize(std::min(d.marks.size(), marks_kept));
    return layout;
}

std::string hash_of_names(const Layout& layout) {
    TextHash hash;
    for (const DatacenterMarks& d : layout) hash.add(d.name);
    return hash.hex();
}

Renamed renamed(const Layout& before, const Layout& after) {
    std::map<std::string, std::set<std::string>> successors, predecessors;
    for (const DatacenterMarks& was : before) {
        if (has_name(after, was.name)) continue;
        for (const DatacenterMarks& is : after) {
            const auto is_there = [&](std::uint64_t mark) {
                return std::ranges::binary_search(is.marks, mark);
            };
            if (has_name(before, is.name) || std::ranges::none_of(was.marks, is_there)) continue;
            successors[was.name].insert(is.name);
            predecessors[is.name].insert(was.name);
        }
    }
    Renamed names;
    for (const auto& [from, all] : successors)
        if (all.size() == 1 && predecessors[*all.begin()].size() == 1) names.emplace(from, *all.begin());
    return names;
}

Packed stored_layout(const Layout& layout) { return stored_field("datacenters", layout); }

Layout layout_in(const Stored& from) { return field_in<Layout>(from, "datacenters").value_or(Layout{}); }

} // namespace fairway::policies
