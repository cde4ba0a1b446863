// Who signs what of one configuration: a signer for each signed zone, and for each service in one.
//
// Immutable; made by the loader, and used by control when a plan changes. Most sets are signed by then.
#pragma once

#include "dns/signing/signer.hpp"
#include "dns/tables/service_answers.hpp"

#include <set>

namespace fairway::dns {

class NameTable;

/// When the first signature of a zone expires.
struct SignatureExpiry {
    std::string zone;
    std::uint32_t time; ///< seconds since 1970
};

/// Zones that have keys and are not signed yet, by their index in the model.
using PendingZones = std::set<std::size_t>;

/// A start signs its zones in stages, the smallest first, so that a large zone delays no other. These return
/// the zones that are left after the first stage, and after the one that follows `pending`.
PendingZones pending_at_start(const Model& model);
PendingZones pending_after(const Model& model, const PendingZones& pending);

struct Signing {
    /// Null if no zone has keys.
    static std::shared_ptr<Signing> make(const Model& model, SignerPtr signer,
                                         const PendingZones& pending = {});

    /// Once the names are known: finds the services of signed zones, and signs what they are configured to
    /// answer, so that a failover signs nothing.
    void add_services(const Model& model, const NameTable& names);

    /// The zone has keys, and is not signed yet.
    bool is_pending(std::size_t zone) const { return pending.contains(zone); }
    bool is_due() const; ///< signatures are missing, are to be renewed, or are not valid yet
    /// The indices of the zones whose signatures are missing, have expired, or are not valid yet.
    std::set<std::size_t> invalid_zones() const;
    std::vector<SignatureExpiry> expiries() const; ///< any thread

    const ServiceSigning* of(ServiceIndex s) const { return services[s].signer ? &services[s] : nullptr; }

    SignerPtr signer;
    std::vector<std::unique_ptr<ZoneSigner>> zones; ///< null: it is not signed
    std::vector<ServiceSigning> services;           ///< by ServiceIndex
    PendingZones pending;
};

} // namespace fairway::dns
