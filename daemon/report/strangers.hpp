// What strangers are told. Whoever may read at http.listen has said nowhere who he is, and what targets and
// hooks print may hold anything: a page of an error with its headers, a connection string. So he is given the
// reason of the closed list, and operators and the log have the words. Pure: any thread.
#pragma once

#include "daemon/store/journal_reader.hpp"
#include "policies/report/report.hpp"

#include <string>
#include <string_view>

namespace fairway::daemon {

/// The sentence without the foreign text that it quotes (config/message.hpp).
std::string for_strangers(std::string_view sentence);

policies::Report for_strangers(const policies::Report& report);
JournalLine for_strangers(JournalLine line);

/// The same for every text in a JSON document, or in the data of an event.
std::string json_for_strangers(const std::string& json);
std::string event_for_strangers(const std::string& frame);

} // namespace fairway::daemon
