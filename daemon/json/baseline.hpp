// The baseline of a verification as the daemon sends it to fairwayctl, and the results that fairwayctl
// returns.
#pragma once

#include "config/json/value.hpp"
#include "policies/preview/baseline.hpp"
#include "policies/preview/replica.hpp"

namespace fairway::daemon {

/// `uid` and `gid` are the daemon's. The credentials of its socket may be those of systemd.
std::string baseline_json(const policies::Baseline& baseline, unsigned uid, unsigned gid);
policies::Baseline read_baseline(const JsonValue& document);

/// A list with the facts that decide an answer. A preview writes nothing, so it needs no positions.
std::string probe_results_json(const policies::ProbeResults& results);
policies::ProbeResults read_probe_results(const JsonValue& list);

} // namespace fairway::daemon
