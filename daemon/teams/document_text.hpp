// A team's document as text, for the state directory and for etcd (docs/internals/formats.md). Pure.
//
// Each line has fields between tabs. A document is its head and the lines of its entries, in any order of
// names.
#pragma once

#include "config/team.hpp"

#include <array>
#include <string_view>

namespace fairway::daemon {

/// etcd keeps every old value until it is compacted, so a write replaces only the parts that it changes.
/// A transaction of etcd has at most 128 operations.
inline constexpr std::size_t team_document_parts = 64;

struct DocumentText {
    std::string head;
    std::array<std::string, team_document_parts> parts;

    std::string whole() const;
};

DocumentText document_text(const TeamDocument& document);
/// Returns null if the text is damaged, incomplete or of a later format.
TeamDocumentPtr parse_team_document(std::string_view text);

/// The beginning of the head.
std::string version_text(const TeamVersion& version);
std::optional<TeamVersion> parse_team_version(std::string_view text);

} // namespace fairway::daemon
