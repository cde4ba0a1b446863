// What records and reports have in common as JSON. Only for the sources behind serialize.hpp.
#pragma once

#include "config/json/parse.hpp"
#include "daemon/json/serialize.hpp"

namespace fairway::daemon::parts {

using Json = nlohmann::ordered_json;

/// What probes and hooks say may be any bytes: those that are no UTF-8 are replaced, never thrown at.
std::string dump(const Json& j);
std::int64_t whole_ms(Duration d);
Json maybe_ms(const std::optional<WallTime>& t); ///< since 1970
Json addresses(const std::vector<IpAddress>& all);

template<class T> Json maybe(const std::optional<T>& v) { return v ? Json(*v) : Json(nullptr); }

Json json(const policies::Stored& s);
policies::Stored stored(const Json& j);

} // namespace fairway::daemon::parts
