#include "config/encoding.hpp"

#include <curl/curl.h>
#include <openssl/evp.h>

#include <memory>

namespace fairway {
namespace {

/// Applies EVP_EncodeBlock or EVP_DecodeBlock. Returns an empty string if it fails.
std::string base64_block(decltype(&EVP_EncodeBlock) convert, std::string_view in) {
    std::string out((in.size() + 2) / 3 * 4 + 1, '\0');
    const int size = convert(reinterpret_cast<unsigned char*>(out.data()),
                             reinterpret_cast<const unsigned char*>(in.data()), static_cast<int>(in.size()));
    out.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
    return out;
}

} // namespace

std::string base64_encode(std::string_view bytes) { return base64_block(&EVP_EncodeBlock, bytes); }

std::optional<std::string> base64_decode(std::string_view text) {
    // OpenSSL skips white space at both ends, and decodes `=` as zero bits wherever it is.
    const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    if (text.empty() || text.size() % 4 != 0 || text.find('=') < text.size() - padding) return std::nullopt;
    std::string bytes = base64_block(&EVP_DecodeBlock, text);
    if (bytes.size() != text.size() / 4 * 3) return std::nullopt;
    bytes.resize(bytes.size() - padding);
    return bytes;
}

std::string percent_encode(std::string_view text) {
    if (text.empty()) return {}; // for a length of 0, libcurl calls strlen()
    const std::unique_ptr<char, decltype(&curl_free)> escaped(
        curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
    return escaped ? escaped.get() : "";
}

} // namespace fairway
