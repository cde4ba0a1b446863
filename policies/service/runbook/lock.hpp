// The right to run a hook of the runbook, where several name servers could (L28). Pure.
#pragma once

#include "policies/records.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// How long the hook of the record may still be at work for all that `process` knows, which has seen the
/// record stand unchanged for `stood`, by its own clock. Zero: nobody is at work.
Duration may_run_for(const std::optional<RunbookRecord>& record, std::string_view process, Duration stood);

} // namespace fairway::policies
