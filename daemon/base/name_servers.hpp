// The names of the zones' servers, whether they were configured or came with a zone file.
#pragma once

#include "config/model.hpp"

#include <algorithm>

namespace fairway::daemon {

inline std::vector<std::string> name_servers(const Model& model) {
    std::vector<std::string> all;
    for (const Zone& zone : model.zones)
        for (std::size_t i = 0; i < zone.records.size(); ++i) {
            const RecordView record = zone.records[i];
            if (record.type != rrtype::ns || !std::ranges::equal(record.owner, zone.name.wire())) continue;
            if (const auto name = Name::from_wire(record.rdata)) all.push_back(name->to_string());
        }
    return all;
}

} // namespace fairway::daemon
