// The only place where JSON text is parsed. Readers that do not modify a document can use JsonValue instead.
#pragma once

#include <nlohmann/json.hpp>

#include <string_view>

namespace fairway {

/// Whether arrays and objects are nested more than 100 levels deep. Copying or writing a value is recursive,
/// so a deeper document could overflow the stack.
bool json_too_deep(std::string_view text);

/// The result `is_discarded()` if the text is malformed or too deep. `filter` can drop parts of the document.
template<class Json = nlohmann::ordered_json>
Json parse_json(std::string_view text, const typename Json::parser_callback_t& filter = nullptr) {
    if (json_too_deep(text)) return Json::value_t::discarded;
    return Json::parse(text, filter, false);
}

} // namespace fairway
