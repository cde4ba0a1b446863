// The decision's values as JSON text: the state store's columns, the status page, the journal and the hooks'
// input.
//
// Records read back exactly as they were written; what cannot be read is nullopt. Times are milliseconds
// since 1970 in records and RFC 3339 in what people and programs of others read.
#pragma once

#include "daemon/base/journal_entry.hpp"
#include "daemon/base/logged_transition.hpp"
#include "policies/choose/reported.hpp"
#include "policies/command.hpp"
#include "policies/report/report.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::daemon {

std::string to_json(const policies::StoredService& r);
std::string to_json(const policies::MemberRecord& r);
std::string to_json(const policies::Override& o);
std::string to_json(const policies::AliasRecord& r);
std::string to_json(const policies::LearnedRecord& r);
std::optional<policies::StoredService> service_record(std::string_view json);
std::optional<policies::MemberRecord> member_record(std::string_view json);
std::optional<policies::Override> override_record(std::string_view json);
std::optional<policies::AliasRecord> alias_record(std::string_view json);
std::optional<policies::LearnedRecord> learned_record(std::string_view json);

std::string to_json(const std::vector<policies::LearnedRecord>& known); ///< for people and programs
/// The result of POST /v1/latency.
std::string intake_json(std::size_t measurements, const std::map<Prefix, policies::SampleUse>& networks,
                        bool frozen);
/// The part of the status that a reader needs. The default is all of it.
struct StatusView {
    bool summary = false;  ///< It lacks the targets, and the details of the services.
    std::string service{}; ///< It has only this service, with its alarms and its targets.
};
std::string to_json(const policies::Report& r, const StatusView& view = {});
std::string to_json(const policies::Explanation& e); ///< of the daemon's answer, or of a configuration alone
std::string to_json(const std::vector<policies::Incident>& incidents, std::size_t most, Now now); ///< a list
/// `not_stored`: why what was decided is not on disk.
std::string to_json(const policies::CommandResult& r, const std::optional<std::string>& not_stored = {});
std::string to_json(const LoggedTransition& h, Now now); ///< the transition with its number
JournalEntry command_entry(const policies::Command& c);  ///< what, whereabouts, and the command itself

/// What a hook is told (manual: runbook hooks).
std::string hook_json(const Service& service, const policies::HookRequest& request);
std::string hook_result_json(const policies::HookResult& result, Duration took);
std::string_view step_name(Hook::Step step);

struct About {
    std::string version, configuration;
    WallTime started{};
    int pid = 0;
};
std::string to_json(const About& a);
std::string error_json(std::string_view error);

} // namespace fairway::daemon
