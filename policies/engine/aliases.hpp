// Owns the addresses of aliases and of joined objects, and the model that has them.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/alias.hpp"
#include "policies/health/cnames.hpp"

#include <map>

namespace fairway::policies {

/// Whose alias it is: a service, a datacenter, and the name, or the object of the cluster there.
struct AliasKey {
    std::string service, datacenter, name;
    auto operator<=>(const AliasKey&) const = default;
};

struct AliasState {
    Alias alias;
    ServiceIndex service = 0;
    EndpointIndex endpoint = 0;
    /// Of an object: its own addresses, and those of each name that it has.
    std::vector<IpAddress> own{};
    std::map<std::string, std::vector<IpAddress>> hosts{};
    std::optional<unsigned> weight{}; ///< that the object requests; unset: as the model says
    std::string routed_host{};        ///< as in Endpoint
    std::optional<Instant>
        recreated{};                 ///< when the object came back, until its application has proved to work
    std::string uid{};               ///< of the object as it was last seen
    bool missing = false;            ///< as in NameObservation
    bool needs_confirmation = false; ///< a record of ExternalDNS whose deletion no operator has confirmed

    /// All that is known of an object, once this is seen of it or of one of its names; nothing: it is of
    /// neither.
    std::optional<NameObservation> all(const std::string& name, const NameObservation& seen);
    /// Returns whether the object may have been deleted although no deletion was seen.
    bool take_identity(const NameObservation& seen, Effects& out);
};

class Aliases : public Part {
  public:
    const Model& configured() const { return *configured_; } ///< as it was loaded
    const Model& model() const { return *model_; }           ///< the same, with the addresses
    ModelPtr shared_model() const { return model_; }
    const std::map<AliasKey, AliasState>& all() const { return aliases_; }
    const Cnames& cnames() const { return cnames_; }
    bool is_idle() const { return aliases_.empty() && realiased_.empty(); }

    /// Makes model() from the next configuration.
    void adopt(ModelPtr next, const Restored& restored, Now now);
    /// Takes the addresses of host names and of objects.
    void take_names(std::span<const NameObservation> seen, Effects& out, Now now);
    void report_aliases(Report& r) const;
    /// Whether the address passed its checks in the last turn. Without checks of addresses, all pass.
    bool address_passes(const AliasState& a, const IpAddress& address) const;
    /// Returns whether the model and the targets have changed.
    bool review(Effects& out, Now now);
    Instant next_due() const;
    std::vector<std::string> names() const;
    std::vector<std::string> sources() const;
    std::vector<AliasRecord> records() const;
    std::vector<Deletion> deletions(const std::string& datacenter) const;

  private:
    void take_name(const AliasKey& key, AliasState& a, const NameObservation& seen, Effects& out, Now now);
    /// Its addresses go once no client gets them, or their checks fail.
    bool let_go_of_deleted(AliasState& a);
    OperatorMessage trouble_text(const AliasKey& key, const AliasState& a) const;
    void rebind(Now now);

    ModelPtr configured_, model_;
    std::map<AliasKey, AliasState> aliases_;
    Cnames cnames_;
    std::vector<ServiceIndex> realiased_; ///< Their addresses differ from those in `model_`.
    Instant rebound_{};                   ///< when `model_` last took new addresses
};

} // namespace fairway::policies
