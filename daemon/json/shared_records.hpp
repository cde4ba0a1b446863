// The records that the nodes of a cluster share, as JSON text in their store.
//
// `before` is the record as it stands there: what a later version has added to it stays.
#pragma once

#include "policies/records.hpp"
#include "policies/service/database/lock.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::daemon {

std::string shared_json(const policies::Override& o, std::string_view before);
std::string shared_json(const policies::SharedLatch& l, std::string_view before);
std::string shared_json(const policies::SharedClaim& c, std::string_view before);
std::string shared_json(const policies::SharedDocument& d, std::string_view before = {});
std::string shared_json(const policies::RunbookRecord& r);

std::optional<policies::SharedLatch> shared_latch(std::string_view json);
std::optional<policies::SharedClaim> shared_claim(std::string_view json);
std::optional<policies::SharedDocument> shared_document(std::string_view json);
std::optional<policies::RunbookRecord> runbook_record(std::string_view json);

} // namespace fairway::daemon
