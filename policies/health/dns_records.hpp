// Records that ExternalDNS has set in a datacenter, and the objects that they make: one for each name that
// has an address. From there on such an object is like any other of a Kubernetes cluster.
#pragma once

#include "policies/health/inventory.hpp"

#include <string>
#include <vector>

namespace fairway::policies {

struct DnsRecord {
    std::string name;  ///< as people ask for it, without a dot at its end; empty: nobody can
    std::string type;  ///< "A"
    std::string space; ///< the namespace of the object that it is about; empty: not known
    std::vector<std::string> targets;
    unsigned weight = 1; ///< 0: it is drained
};

/// Why the record makes no endpoint, whatever the rules say; empty: it can. It shall not be sent then.
std::string unfit(const DnsRecord& r);

/// Of the records of one cluster. Several of one name are one object with all their addresses, and the
/// largest of their weights. A drained one gives no address while another one is not drained.
std::vector<ClusterObject> objects_of(const std::vector<const DnsRecord*>& records,
                                      const std::string& cluster);

} // namespace fairway::policies
