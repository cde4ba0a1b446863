// Datacenters that another configuration calls by another name. An operator's drain of one, and where traffic
// stays, are about the place and not about its name.
#pragma once

#include "policies/command.hpp"
#include "policies/service/layout.hpp"

#include <string>

namespace fairway::policies {

Renamed renamed(const Model& before, const Model& after);

inline void rename(std::string& datacenter, const Renamed& names) {
    datacenter = name_now(names, datacenter);
}

/// An override of the place under its new name, with the id that belongs to it.
void rename(Override& o, const Renamed& names);
void rename(Switch& s, const Renamed& names);
void rename(Rejoin& r, const Renamed& names);

} // namespace fairway::policies
