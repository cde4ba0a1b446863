// Global transaction identifiers of MariaDB and MySQL, reduced to a number of transactions that can be
// compared between a primary and its replicas (L16).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace fairway::probes {

/// Numbers of transactions, by MariaDB's domain or by MySQL's UUID and tag.
using GtidCounts = std::map<std::string, std::uint64_t>;
std::uint64_t total(const GtidCounts& counts);

/// Of MariaDB's "0-1-1270,2-2-31": the highest sequence number of each domain. Several lists may be joined by
/// a comma. With `author`, only the entries of that server id count. Nullopt: the text is malformed.
std::optional<GtidCounts> mariadb_counts(std::string_view list, std::string_view author = {});

/// Of MySQL's "UUID:1-5:7,UUID:tag:1-3": the size of the set for each UUID and tag. Several sets may be
/// joined by a comma, and may overlap. With `author`, only that UUID counts. Nullopt: the text is malformed.
std::optional<GtidCounts> mysql_counts(std::string_view set, std::string_view author = {});

/// Remembers what a MySQL server holds, for `shared_with_source` in any thread.
void remember_holdings(const std::string& uuid, GtidCounts counts);

/// What a MySQL replica holds, without errant transactions. They look like those of a former primary that has
/// rejoined, and only the source can tell the difference. So a UUID that the replica has not `retrieved`
/// counts only as far as the source held it when it was last probed. If the source has never been probed, all
/// counts, except that the result is nullopt for a replica with transactions of its own.
std::optional<GtidCounts> shared_with_source(GtidCounts held, const GtidCounts& retrieved,
                                             const std::string& uuid, const std::string& source);

} // namespace fairway::probes
