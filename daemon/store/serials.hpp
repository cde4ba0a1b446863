// The versions of zones that secondaries copy: their serials, and the standing decisions that they were built
// from. This is the one place where a serial rises. Both are kept in the file `serials` of the state
// directory.
//
// The file is read with each configuration, because a SOA record is signed like any other; so it cannot wait
// for the database. Without the file the zones' secondaries know the numbers.
#pragma once

#include "config/model.hpp"
#include "dns/tables/snapshot.hpp"
#include "policies/zones/agreement.hpp"
#include "policies/zones/standing.hpp"
#include "policies/zones/version.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace fairway::daemon {

class Serials {
  public:
    /// What `directory` remembers; nothing where there is none, or it cannot be read.
    explicit Serials(const std::filesystem::path& directory);

    using Build = std::function<dns::SnapshotPtr(const Model&)>;
    /// Writes the serials and the records of services into the zones that have `transfer`, and builds
    /// `model`. A serial rises whenever the transferred zone differs in any way, signatures included. That
    /// can take a second call of `build`.
    dns::SnapshotPtr compile(Model& model, const policies::ZoneDigests& digests, std::uint32_t now,
                             const Build& build);

    using All = std::map<Name, policies::ZoneVersions>;
    const All& all() const { return all_; }
    const policies::StandingDecisions& decisions() const { return *decisions_; }
    policies::SerialLane lane() const { return lane_; }
    /// Whether an earlier process served the zone's present serial.
    bool is_inherited(const Name& zone) const;
    /// The zones that the last compile() did not offer to secondaries, and why.
    const std::map<Name, std::string>& withheld() const { return withheld_; }
    /// For the other nodes, without the digest. The zone need not have `transfer`.
    policies::ZoneStatus status(const Name& zone) const;
    /// A node that was away may have outdated decisions, so it offers no zone before join_cluster().
    bool awaits_cluster() const { return awaits_cluster_; }

    enum class Effect { none, changes, completes }; ///< completes: an answer that was unknown is known
    Effect effect(const policies::StandingDecisions& from, const policies::StandingDecisions& to) const;
    /// The zones whose answers under `wanted` differ from those under decisions().
    std::set<Name> outdated_zones(const policies::StandingDecisions& wanted) const;

    // Each of these returns whether the zones have to be compiled again.
    bool follow(policies::StandingDecisions decisions);
    bool join_cluster();
    bool compare(std::shared_ptr<const policies::ClusterView> view);
    bool told(const Name& zone, policies::ZoneVersion by_another);
    bool taken(const Name& zone, std::uint32_t by_a_secondary, bool move_past);

    std::string save(); ///< if there is something new; what went wrong, or empty

  private:
    /// What decisions apply to.
    struct Services {
        Model model; ///< only services, datacenters, and zones without their records
        std::set<Name> occupied;
    };
    struct Issued {
        std::uint32_t serial;
        std::size_t digest;
    };
    using Decisions = std::shared_ptr<const policies::StandingDecisions>;

    /// A zone of a cluster that this node is able to transfer.
    struct Candidate {
        std::uint64_t digest;
        policies::OfferVerdict verdict;
    };
    using Offers = std::map<Name, policies::ZoneOffer>;

    void take_services(const Model& model);
    void take_candidates(const Model& model, const policies::ZoneDigests& digests);
    policies::OfferVerdict verdict_on(const Name& zone, std::uint64_t digest) const;
    bool needs_new_serial(const Zone& zone);
    std::string why_withheld(const Model& model, const Zone& zone, const std::string& unknown) const;
    void number(Model& model, std::size_t zone, std::uint32_t now, bool anew);
    bool put(const Name& zone, const policies::ZoneVersions& versions);

    std::filesystem::path file_;
    All all_, saved_, inherited_;
    Decisions decisions_, saved_decisions_;
    std::shared_ptr<const Services> services_;
    std::map<Name, Issued> issued_; ///< the copies that this process has built last
    std::map<Name, std::shared_ptr<const policies::OfferedAnswers>> offered_;
    std::map<Name, std::string> withheld_;
    std::shared_ptr<const policies::ClusterView> view_ = std::make_shared<const policies::ClusterView>();
    std::map<Name, Candidate> candidates_;
    Offers last_offers_, saved_offers_;
    std::set<Name> announced_; ///< the zones whose serial has been raised for the signatures of this process
    policies::SerialLane lane_;
    bool awaits_cluster_ = true;
};

} // namespace fairway::daemon
