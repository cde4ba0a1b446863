// What the names of new services answered under the configuration before: records, or a service of a wildcard
// (L20).
#pragma once

#include "policies/service/service.hpp"

#include <map>

namespace fairway::policies {

class AnsweredBefore {
  public:
    /// Reads the records of `model` once, for all `names`.
    AnsweredBefore(const Model& model, std::span<const ServiceState> services,
                   const std::vector<Name>& names);

    /// Addresses without endpoints, or a name; nullopt: there was no answer.
    std::optional<AnswerPlan> at(const Name& name) const;

  private:
    struct Found {
        std::vector<IpAddress> addresses;
        std::optional<Name> cname;
        bool exists = false; ///< with whatever records
    };
    const Model& model_;
    std::span<const ServiceState> services_;
    std::map<Name, Found> found_; ///< the names, those above them, and the wildcards there
};

} // namespace fairway::policies
