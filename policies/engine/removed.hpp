// Owns what is left of the services that the configuration does not have (L15a, L20).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/service/runbook/heir.hpp"
#include "policies/service/service.hpp"

#include <map>

namespace fairway::policies {

/// A service that a reload has removed during its switch or rejoin.
struct RemovedService {
    Legacy legacy;
    ServiceState state;
};

class RemovedServices : public Part {
  public:
    std::span<const SharedClaim> former_primaries() const { return former_primaries_; }

    // heirs.cpp
    /// Takes the operations from the services that the next model lacks.
    std::vector<RemovedService> take_operations(const Model& next, Now now);
    void bequeath(RemovedService removed, const Model& old_model, Effects& out, Now now);
    void bequeath(const std::string& title, const Stored& record, Effects& out, Now now);
    /// Returns whether services need another turn.
    bool find_heirs(Effects& out, Now now);
    void report_abandoned(Report& r, Now now) const;

    // removed.cpp
    void note_absent(const Model& old_model, const std::vector<ServiceState>& old_services, Now now);
    /// The service of a team that the model has lost does not come back by itself.
    void forget_deleted(const Model& old_model, Effects& out) const;
    /// Restores what was kept of a service that is back.
    void recall(ServiceState& s, Now now);
    void forget_removed(Effects& out, Now now);
    bool is_removed_everywhere(const std::string& service) const;
    /// Keeps the record of a service that the configuration lacks. Returns whether only its database is left.
    bool restore_removed(const StoredService& record);
    void forget_kept_record(const std::string& title);

  private:
    // heirs.cpp
    void pass_on(const Legacy& legacy, ServiceState removed, Effects& out, Now now);
    void abandon(const Legacy& legacy, Now now);

    struct Absent {
        Stored record;
        bool of_objects = true; ///< objects of a cluster may have created the service
    };
    /// An operation from before the start, whose heir may have yet to see its primary fail.
    struct Unclaimed {
        Legacy legacy;
        Stored record;
        Instant until;
    };
    std::map<std::string, Absent> absent_;      ///< by title: services that may come back
    std::vector<SharedClaim> former_primaries_; ///< that removed services have followed
    bool model_accepted_ = false;               ///< What the configuration lacks is meant to be gone.
    std::map<std::string, Alarm> abandoned_;    ///< The key is the title of a service that had no heir.
    std::vector<Unclaimed> unclaimed_;
};

} // namespace fairway::policies
