// The migrations of stored records (docs/internals/formats.md). No other code knows their old forms.
#pragma once

#include <cstdint>
#include <string>

namespace fairway::daemon {

enum class StoredKind : std::uint8_t {
    service,  ///< a record of `services`, or the part of it that another node sends
    document, ///< a shared document, from etcd or from another node
    member,
    learned,
    incident,      ///< a record of `incidents`, or the incidents of another node
    journal_entry, ///< its `record` or its `result`
    joins          ///< the whole of kubernetes.yaml
};

/// The record in the present format, whichever release wrote it. A record that is in that format, or cannot
/// be parsed, is returned as it is.
///
/// The result depends only on the record, so nothing has to be written: the disk may be read-only, and the
/// process that is being replaced may still write to it. Nor does the version of the writer matter. A
/// release copies the texts that it has restored into its own records, and sends them to other nodes.
std::string migrated(StoredKind kind, std::string record);

} // namespace fairway::daemon
