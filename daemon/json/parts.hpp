// What the readers and writers of JSON have in common. Only for sources, never for headers.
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

/// Returns null if `j` is not an object or lacks the field.
template<class J> const J& at(const J& j, const char* field) {
    static const J nothing;
    const auto found = j.find(field);
    return found == j.end() ? nothing : *found;
}

/// Returns an empty string unless the field is a string.
template<class J> std::string text(const J& j, const char* field) {
    const J& found = at(j, field);
    return found.is_string() ? found.template get<std::string>() : "";
}

Json json(const policies::Stored& s);
policies::Stored stored(const Json& j);

} // namespace fairway::daemon::parts
