// Recognizes a datacenter under another name, by what it answers (L20, L27).
#pragma once

#include "config/model.hpp"
#include "policies/packed.hpp"

#include <map>
#include <string>
#include <vector>

namespace fairway::policies {

/// Maps the names of another configuration to those of this one.
using Renamed = std::map<std::string, std::string, std::less<>>;

const std::string& name_now(const Renamed& names, const std::string& before);

struct DatacenterMarks {
    std::string name;
    std::vector<std::uint64_t> marks; ///< sorted: for each service a hash of its name and its answer there
};
using Layout = std::vector<DatacenterMarks>;

Layout layout_of(const Model& model);
/// Whether a service has the same layout in two models. It is cheaper than making both.
bool keeps_layout(const Model& before, const Service& was, const Model& after, const Service& is);
Layout layout_of(const Model& model, const Service& service);
/// Keeps the few lowest marks of each datacenter, which is enough to find it in a whole layout.
Layout abridged(Layout layout);
std::string hash_of_names(const Layout& layout);

/// A datacenter has another name if the old one is gone, and a new one answers a service as the old one did.
/// Two that become one have not been renamed, and neither has one that became two.
Renamed renamed(const Layout& before, const Layout& after);

Packed stored_layout(const Layout& layout);
Layout layout_in(const Stored& from);

} // namespace fairway::policies
