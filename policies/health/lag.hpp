// Replication lag as the law reckons it (L16): by what a standby has received, against when the primary wrote
// it.
//
// Replay timestamps grow on an idle primary; positions do not. Once the primary is no longer sampled, lag
// stays what it was at its last sample: what was written unseen after that, nobody can know.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace fairway::policies {

struct Lag {
    std::uint64_t bytes = 0;
    Duration time{};       ///< since the primary passed the received position, at the primary's last sample
    Instant sampled{};     ///< when the primary was last sampled
    bool at_least = false; ///< the standby is behind the oldest sample, so `time` is only a lower bound
    enum class Basis : std::uint8_t {
        product,   ///< its own figure; it reports no positions
        positions, ///< compared with the primary of its service
        hearsay    ///< it reports positions, and that primary's are not known: good for health, not for a
                   ///< promotion
    };
    Basis basis = Basis::product;

    Instant reached() const { return sampled - time; } ///< of the latest sample that the standby has
};

/// The primary sent something to a standby between two moments (L15).
struct Testimony {
    Instant after{}, before{};
};

/// What a standby's lag was lately, so that a fault that is noticed later can be told with the lag it found.
class LagMemory {
  public:
    /// The lag says nothing about a fault after `valid_until`.
    void note(Instant at, Duration lag, Instant valid_until = Instant::max());
    bool empty() const { return lags_.empty(); }
    std::optional<Duration> at(Instant fault) const; ///< the last one noted before; else the oldest there is

  private:
    static constexpr std::size_t most =
        16; ///< at the default interval half a minute: a silence is noticed in 9 s
    struct Entry {
        Instant at;
        Duration lag;
        Instant valid_until;
    };
    std::vector<Entry> lags_; ///< most members have none: an empty deque takes 600 octets
};

/// What the samples of two primaries show about their being one server. A later value outweighs an earlier.
enum class PositionMatch { unknown, consistent, contradictory };

/// Samples of one primary's write position.
class PrimaryTrack {
  public:
    /// A sample of another epoch or log starts the track anew. A lower position removes the samples above it.
    void sample(Instant at, std::uint64_t position, std::optional<std::uint64_t> epoch,
                const std::string& log = {});

    /// A sample that a standby relays. It may have been long on its way, so it never lowers the position.
    void relay(Instant at, std::uint64_t position, std::optional<std::uint64_t> epoch);

    /// Notes what a standby has received. Returns whether no standby had as much before.
    bool note_received(std::uint64_t position);

    /// The positions contradict each other if one primary was further than the other one is by a later
    /// sample. A sample may be as old as the timeout of its probe.
    PositionMatch compare(Duration timeout, const PrimaryTrack& other, Duration its_timeout) const;

    std::optional<std::uint64_t> epoch() const { return epoch_; }
    const std::string& log() const { return log_; }
    bool is_at(std::uint64_t position) const {
        return !samples_.empty() && samples_.back().position == position;
    }

    bool is_below(std::uint64_t position) const {
        return !samples_.empty() && samples_.back().position < position;
    }

    /// Where the primary of this epoch was a minute before its last sample; nullopt: that is not known.
    std::optional<std::uint64_t> minute_before(std::optional<std::uint64_t> epoch) const;

    /// When the primary was last sampled; nullopt: never.
    std::optional<Instant> newest() const;
    std::uint64_t newest_position() const { return samples_.empty() ? 0 : samples_.back().position; }

    /// nullopt before the first sample.
    std::optional<Lag> behind(std::uint64_t received) const;

  private:
    /// The position of the last sample that is not later than `when`.
    std::optional<std::uint64_t> position_at(Instant when) const;

    struct Sample {
        Instant at;
        std::uint64_t position;
    };
    std::deque<Sample>
        samples_; ///< positions strictly rising but for the last, which carries the newest time
    std::optional<std::uint64_t> epoch_;
    std::string log_;
    std::uint64_t received_ = 0;
};

/// By system identifier and server. Copies of a database share the identifier, so samples are never pooled by
/// it.
using PrimaryTracks = std::map<std::pair<std::string, std::string>, PrimaryTrack>;

} // namespace fairway::policies
