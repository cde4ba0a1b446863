// The prospect: what taking over another configuration would change, before anybody does.
//
// The loader reads it, in its own thread, and takes nothing over; what services would answer is decided in
// the thread that asks (policies/preview/answer_changes.hpp).
#pragma once

#include "config/difference.hpp"
#include "config/load/text_file.hpp"
#include "config/model.hpp"
#include "dns/tables/snapshot.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::daemon {

/// The YAML files of a candidate may have so many: enough for 20,000 services, and about 350 MB to read.
inline constexpr std::size_t most_compared_tokens = 2'000'000;

/// A configuration that somebody may want to take over.
struct Candidate {
    std::filesystem::path file;
    std::optional<load::Texts> texts{}; ///< what it and all that it names hold; unset: the files are read
    std::filesystem::path below{};      ///< then only of this directory; empty: any

    bool may_be_read() const; ///< links are followed
};

struct NameChange {
    std::string name;
    KeyChange::Kind kind = KeyChange::Kind::changed;
};

struct Prospect {
    ModelPtr model; ///< null: it is refused, for `problems`
    std::vector<std::string> problems;
    std::string restart;                 ///< the key whose change needs one; empty: none
    std::string loses;                   ///< what is refused without force; empty: nothing
    std::vector<std::string> key_losses; ///< warnings about the keys of signed zones
    std::vector<KeyChange> keys;         ///< of the files
    std::vector<NameChange> names;       ///< whose records, the same for everybody, would be others
};

/// Names with records that are the same for everybody, and are not so in both. Services are left out.
std::vector<NameChange> changed_names(const dns::Snapshot& before, const dns::Snapshot& after);

/// Names what `next` lacks of `running`, if that is more than half. `what` is their kind: "services".
std::string loss(const std::set<std::string>& running, const std::set<std::string>& next, const char* what);
/// More than half of the services, or of the zones, would be gone: "it would remove 7 of 12 services: ...".
std::string loss_by(const Model& running, const Model& next);

} // namespace fairway::daemon
