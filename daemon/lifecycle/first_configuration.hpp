// Which configuration a start is served with: what its file says or, where that is refused or cannot be
// served, the last one that was good (daemon/files/served.hpp). A name server that answers as yesterday is
// worth more than none.
#pragma once

#include "daemon/lifecycle/loader.hpp"

namespace fairway::daemon {

/// Reads `file` and says its problems on stderr. Null model: nothing can be served. Before there are threads.
Loaded first_configuration(const std::filesystem::path& file);

/// Why a reload has refused this configuration and would still refuse it, with the next step; empty: none
/// has.
std::string stored_refusal(const Model& model);

/// After a start with `failed` came to nothing: an older one that listens elsewhere, or keeps its state
/// elsewhere. Null model: there is none.
Loaded other_configuration(const Model& failed, const std::string& why);

/// What is wrong with a configuration, on stderr: for people, or as JSON where `log.format` of its model says
/// so.
void say(const Diagnostics& problems, const Model* model);

/// The start under way ends in order, or has said why it fails.
void ended_in_order(const Model& model);

/// Where the state directory may be of a configuration that cannot be read: as its text has it, as systemd
/// says, or at its default place.
std::vector<std::filesystem::path> state_directories(const std::filesystem::path& file);

} // namespace fairway::daemon
