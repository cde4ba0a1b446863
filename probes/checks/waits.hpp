// How long has a target been waiting for something? A server shows that it waits, but not since when, so the
// probes of one check and target remember what they saw.
#pragma once

#include "probes/checks/check.hpp"

#include <map>
#include <string>
#include <vector>

namespace fairway::probes {

/// After this time, a commit that waits for a standby means that the primary cannot commit.
constexpr Duration longest_commit_wait = 5s;

class Waits {
  public:
    /// Records the waits that `target` shows now, each by a name that stays the same while it lasts. Returns
    /// for how long the oldest one has been seen in consecutive probes.
    Duration longest(const std::string& target, const std::vector<std::string>& waits, Instant now);

  private:
    std::map<std::string, std::map<std::string, Instant>> since_; ///< by target and wait
};

/// The same for the target of a probe in progress.
Duration note_waits(const Look& at, const std::vector<std::string>& waits);

} // namespace fairway::probes
