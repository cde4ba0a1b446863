// Decides whether two machines use one node's name, from repeated evidence that both run at the same time.
// A single piece of evidence is normal: a node moves, restarts, or hands over to a new process.
#pragma once

#include "config/address.hpp"
#include "config/time.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace fairway::daemon {

class DuplicateName {
  public:
    static constexpr unsigned needed = 3;
    static constexpr Duration forgotten_after = 8s; ///< without new evidence
    using Addresses = std::pair<IpAddress, IpAddress>;

    /// Records that two processes with the name were running just now, at these addresses.
    void observe(const IpAddress& one, const IpAddress& other, Instant now) {
        if (now - latest_ >= forgotten_after) count_ = 0;
        count_ = std::min(count_ + 1, needed);
        latest_ = now;
        addresses_ = std::minmax(one, other);
    }

    std::optional<Addresses> confirmed(Instant now) const {
        return count_ == needed && now - latest_ < forgotten_after ? std::optional(addresses_) : std::nullopt;
    }

  private:
    unsigned count_ = 0;
    Instant latest_{};
    Addresses addresses_;
};

} // namespace fairway::daemon
