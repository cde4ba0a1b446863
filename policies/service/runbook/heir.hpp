// An operation outlives its initiator: another service of the database, the *heir*, continues it (L15a).
#pragma once

#include "policies/service/database/shared_database.hpp"

namespace fairway::policies {

/// What identifies the database and the hooks of a service that the configuration no longer has.
struct Legacy {
    std::string title;
    std::optional<Switch> running;
    std::optional<Rejoin> rejoin;
    std::string system; ///< It is empty if the checks report no system identifier.

    /// A reload knows these, and a start does not, because they are not stored.
    struct Definition {
        std::map<std::string, std::set<std::string>> targets; ///< The key is the datacenter.
        decltype(Service::hooks) hooks;
    };
    std::optional<Definition> definition{};
};

/// Includes the operations that other nodes have under the service's title.
Legacy legacy_of(const ServiceState& s, const ServiceContext& c);

/// The first service by title that can continue the operations, and is not frozen if there is a choice. `c`
/// is the context of any service.
std::optional<ServiceIndex> heir_of(const Legacy& legacy, const ServiceContext& c);

/// Moves the operations to the heir. `removed` already has the heir's numbers for its endpoints.
void inherit(ServiceState& heir, const ServiceContext& c, ServiceState removed);

/// What an operator has to complete if there is no heir. It is empty if nothing had begun.
std::string abandonment_text(const Legacy& legacy);

} // namespace fairway::policies
