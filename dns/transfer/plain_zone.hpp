// A zone for secondary name servers: its services are ordinary records.
#pragma once

#include "config/model.hpp"

namespace fairway::dns {

/// The records of services come from TransferSettings::services. A zone of ours inside this one is delegated.
Zone plain_zone(const Model& model, std::size_t zone);

} // namespace fairway::dns
