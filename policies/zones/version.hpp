// Under which serial number a zone is known to those who take copies of it. It never falls: a name server
// that has a higher one keeps what it has (RFC 1982, RFC 5936).
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>

namespace fairway::policies {

struct ZoneVersion {
    std::uint32_t content = 0; ///< a fingerprint of what the zone holds, without its serial; 0: not known
    std::uint32_t serial = 0;
    bool operator==(const ZoneVersion&) const = default;
};

/// What is known of the versions of one zone.
struct ZoneVersions {
    ZoneVersion ours;
    ZoneVersion heard{}; ///< the highest that another name server or a secondary has reported
    bool operator==(const ZoneVersions&) const = default;
};

/// The serials that one node of a cluster may give to new versions. No two nodes share any, so one serial
/// never stands for two zones, even during a network partition.
struct SerialLane {
    std::uint32_t nodes = 1, index = 0;
    bool has(std::uint32_t serial) const { return serial != 0 && serial % nodes == index; }
    std::uint32_t from(std::uint32_t serial) const; ///< the first that is not earlier
};

bool is_later(std::uint32_t a, std::uint32_t b); ///< RFC 1982 section 3.2

/// Once the zone holds `content`. `written`: the serial in its own SOA record, 0 if it leaves that to us;
/// then a new zone begins with `now`, in seconds since 1970, which is above all that were counted by days or
/// seconds. `anew`: it counts as changed although the content is the same, because its signatures are others.
ZoneVersions with_content(const std::optional<ZoneVersions>& before, std::uint32_t content,
                          std::uint32_t written, std::uint32_t now, bool anew = false, SerialLane lane = {});

/// Another name server of the zone has told its version. Of equal contents the higher number counts for both;
/// of different ones with one number the greater content counts up.
ZoneVersions with_told(ZoneVersions all, ZoneVersion told, SerialLane lane = {});

/// A secondary has `serial`, which is not that of our version. The next change goes beyond it; with
/// `move_past` the present version does.
ZoneVersions with_taken(ZoneVersions all, std::uint32_t serial, bool move_past, SerialLane lane = {});

/// The serial that a secondary reports, and what this node knows of it.
struct SecondarySerial {
    std::uint32_t serial = 0, ours = 0;
    bool served_by_peer = false; ///< a node that is reachable serves it or a later one
    /// It equals ours although ours is new and nobody has fetched it: the number was used before a restore.
    bool reused = false;
    bool majority = true; ///< this node reaches most of its cluster, is alone, or has `no_quorum: act`
    SerialLane lane{};
    bool has_decision = false; ///< our version has a decision that no secondary has fetched
};
enum class CopyVerdict {
    current,
    behind,
    foreign,  ///< it may come from a node that this one cannot reach, and that may know better
    move_past ///< nobody serves that version, and the secondary would keep it
};
CopyVerdict judge_copy(const SecondarySerial& reported);

/// Limits the serials that decisions cause: `burst` at once, then one in each `interval`.
class SerialBudget {
  public:
    static constexpr int burst = 5;
    static constexpr Duration interval = 30s;
    bool spend(Instant now); ///< false: the change has to wait

  private:
    std::optional<Instant> full_at_;
};

} // namespace fairway::policies
