// Services that objects of Kubernetes clusters join by annotation (`fairway.io/service: NAME`), and records
// of ExternalDNS by their names.
//
// The rules of `kubernetes.services` say who may join what. The daemon writes down who asks, in its state
// directory, so a start while no cluster answers has the same services. What they say is added to the
// configuration as if somebody had typed it, and one that makes it wrong is left out alone.
#pragma once

#include "config/kubernetes.hpp"
#include "config/load/node.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace fairway::load {

/// An object that asks to be an endpoint of a service, in the datacenter of its cluster.
struct Join {
    KubernetesObject object;
    std::string service;
    unsigned weight = 1; ///< 0: it is drained
    std::string space{}; ///< of a record: the namespaces of what it is about, between commas
    auto operator<=>(const Join&) const = default;
};

std::string joins_file(const std::string& state_directory);
/// The order is kept: of several that ask for one service in one datacenter the first is its endpoint.
std::string joins_text(const std::vector<Join>& all);
std::vector<Join> joins_in(const std::string& text); ///< without what cannot be read

/// Who may join what, as the files say it. A value: any thread.
class JoinRules {
  public:
    JoinRules() = default; ///< nobody
    JoinRules(const Node& document, Diagnostics& problems);

    const std::vector<std::string>& clusters() const {
        return clusters_;
    } ///< whose objects may join anything
    /// Why it may not; empty: it may.
    std::string refusal(const Join& j) const;
    /// That of a service which is in no file. Only of what may join.
    const std::string& template_for(const Join& j) const;

  private:
    struct Rule {
        std::vector<std::string> clusters, namespaces, names;
        std::string use;
        bool covers(const std::string& service) const;
        bool allows(const Join& j, const std::string& space) const;
    };
    struct Own { ///< a service that the files have
        bool open = false;
        std::map<std::string, std::string> endpoints; ///< by datacenter: where it stands
    };
    void read_rules(const Node& list, const Node& document, Diagnostics& problems);
    void read_services(const Node& services, const Node& document);
    const Rule* rule_for(const Join& j) const;

    std::vector<std::string> clusters_;
    std::vector<Rule> rules_;
    std::map<std::string, Own> own_; ///< those that a rule covers
};

/// Tries a document. Empty: it is right; else its first error.
using Attempt = std::function<std::string(const Node& document)>;

/// The document with all that `joins` add to it and `attempt` finds right. What is ignored is a warning, with
/// the object in place of a file.
Node with_joined(const Node& document, const std::vector<Join>& joins, const Attempt& attempt,
                 Diagnostics& problems);

} // namespace fairway::load
