// Binding (L6): which members a service's checks come down to, and which probe each member is.
//
// An application check looks at each answered address; `targets:` names other things, which judge the
// endpoint as a whole, and so does every stateful check. Equal probes are one member, shared by all who need
// it.
#pragma once

#include "config/model.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace fairway::policies {

using MemberSlot = std::uint32_t; ///< index into Binding::probes

/// What one check of one endpoint looks at.
struct BoundCheck {
    CheckIndex check = 0;
    bool per_address = false; ///< members[i] is about addresses[i]; else all are about the endpoint
    std::vector<MemberSlot> members;
    bool should_pass = true;       ///< false: it stands only under `not`, or is not required
    bool fails_if_missing = false; ///< Nothing else would show the loss of the endpoint (L3a).
    bool for_readers = false;      ///< It asks for a standby, and accepts the primary in place of one (L7).
};

struct BoundEndpoint {
    std::vector<BoundCheck> application, stateful;
    std::vector<MemberSlot> load; ///< what reports its load: never judged
};

/// An address that a frozen answer has, and its service no longer does.
struct RetiredAddress {
    ServiceIndex service = 0;
    IpAddress address;
    std::optional<EndpointIndex> endpoint; ///< unset: that is gone too
    auto operator<=>(const RetiredAddress&) const = default;
};

struct Binding {
    std::vector<ProbeSpec> probes;                    ///< unique by key
    std::vector<std::vector<BoundEndpoint>> services; ///< by service, by endpoint
    std::vector<MemberSlot> references;               ///< L4
    /// By service, sorted: a number for each database that its stateful checks probe, whoever asks it (L15).
    std::vector<std::vector<std::uint32_t>> databases;
    /// Their application checks raise an alarm, and do not count for the health of an endpoint.
    std::map<RetiredAddress, BoundEndpoint> retired{};
    /// By slot: the best position of its endpoints in a service's `order`. First probes run in this order
    /// (L20).
    std::vector<unsigned> ranks{};
};

Binding bind(const Model& model, const std::set<RetiredAddress>& retired = {});

/// A model with its binding. It needs no engine, so a thread that decisions do not wait for can make it.
struct BoundModel {
    BoundModel(ModelPtr configured);

    ModelPtr model;
    /// Unset: an endpoint takes its addresses from a name or an object, and only the engine knows those.
    std::optional<Binding> binding;
};

/// Names a server in PrimaryTracks, however its check is configured.
std::string track_name(const ProbeSpec& spec);

/// The checks an expression names, each once, in order.
std::vector<CheckIndex> checks_of(const Expression& e);

} // namespace fairway::policies
