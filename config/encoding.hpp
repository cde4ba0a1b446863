// Text encodings of binary data: base64 and percent-encoding.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace fairway {

/// Base64 with padding (RFC 4648 section 4).
std::string base64_encode(std::string_view bytes);
/// Returns nullopt if the text is empty, lacks its padding or has any other character, white space included.
std::optional<std::string> base64_decode(std::string_view text);

/// Escapes all but the unreserved characters (RFC 3986 section 2.3), for a path segment or a query value.
/// Returns an empty string if the result would exceed libcurl's limit of 24 MB.
std::string percent_encode(std::string_view text);

} // namespace fairway
