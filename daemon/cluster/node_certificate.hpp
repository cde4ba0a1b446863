// Verifies this node's own certificate as the other nodes do: its name, its key, its CA, and its use as a TLS
// client and as a TLS server. Its dates are not verified, because the nodes accept an expired certificate.
#pragma once

#include "config/cluster.hpp"
#include "config/diagnostics.hpp"

#include <string>
#include <vector>

namespace fairway::daemon {

struct CertificateFault {
    std::string file;
    std::string text; ///< the cause and the fix
    /// False if the other nodes may still accept the certificate: their CA file can differ from this node's,
    /// the first node by name is never a server, and the last one is never a client.
    bool disables_link = true;
};

/// Skips what depends on a file that cannot be read. The loader reports such files.
std::vector<CertificateFault> certificate_faults(const Cluster& cluster);

/// Reports each fault as an error.
void check_node_certificate(const Cluster& cluster, Diagnostics& problems);

/// The first fault that disables the cluster link, an unreadable file included; empty if there is none.
std::string link_disabled_by(const Cluster& cluster);

} // namespace fairway::daemon
