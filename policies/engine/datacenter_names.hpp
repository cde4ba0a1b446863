// Owns the names that datacenters have on other nodes, and had in earlier configurations.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/engine/renamed.hpp"

#include <map>

namespace fairway::policies {

class DatacenterNames : public Part {
  public:
    /// What those names mean on this node.
    const Renamed& translation() const { return other_names_; }

    void recall_names(const Restored& restored);
    void review_names();
    void take_layout(const SharedDocument& document, Effects& out, Now now);
    bool has_other_names(NodeIndex node) const;
    SharedDocument layout_document() const;

  private:
    Layout own_layout_; ///< in a cluster: abridged
    std::map<std::string, Layout> other_layouts_;
    Renamed other_names_;
};

} // namespace fairway::policies
