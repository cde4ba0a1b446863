// A configuration to which the endpoints of Kubernetes objects are added, as if somebody had typed them.
//
// Clusters join and leave a service one by one, so its policy is narrowed to the datacenters that are there.
// Who may join is decided before, in joined.cpp.
#pragma once

#include "config/load/joined.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::load {

/// The name as resolvers ask for it, without a dot at its end; the text itself if it is no name.
std::string service_name(const std::string& written);
/// The value of this key in the service, or else in its template; null if neither has it.
const Node* service_key(const Node& document, const Node& service, std::string_view key);
bool is_open(const Node& document, const Node& service); ///< it says `kubernetes: join`

class JoinedServices {
  public:
    explicit JoinedServices(Node document);

    /// `joins` are those of one service, at most one for each datacenter. `use` is the template of a service
    /// that is in no file.
    void add(std::vector<Join> joins, const std::string& use, Diagnostics& problems);
    Node finish() &&;

  private:
    Node& service_of(const Join& j, const std::string& use);
    bool answers(const Node& service, const std::vector<Join>& joins) const;

    Node document_;
    /// Where each service stands: looking through thousands of them for each would take long.
    std::map<std::string, std::size_t> places_;
};

} // namespace fairway::load
