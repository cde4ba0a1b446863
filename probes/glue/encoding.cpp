#include "probes/glue/encoding.hpp"

#include "config/text.hpp"

#include <brotli/decode.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <memory>

namespace fairway::probes {

namespace {

constexpr std::size_t unpacked_piece = 16 * 1024;

/// False once there is no room for more.
bool put(Decoded& out, const unsigned char* data, std::size_t n, std::size_t limit) {
    const std::size_t room = limit - out.body.size();
    out.body.append(reinterpret_cast<const char*>(data), std::min(n, room));
    out.cut = n > room;
    return !out.cut;
}

constexpr std::string_view gzip_magic = "\x1f\x8b";

/// Plain text can be the valid beginning of a stream. So one that does not end counts only if the limit has
/// cut it off.
bool may_end_early(std::string_view body, const Decoded& out, std::size_t limit) {
    return out.cut || body.size() >= limit;
}

/// `window`: as inflateInit2() has it.
Decoded inflated(std::string_view body, int window, std::size_t limit) {
    Decoded out;
    z_stream z{};
    if (inflateInit2(&z, window) != Z_OK) return out;
    const std::unique_ptr<z_stream, decltype([](z_stream* s) { inflateEnd(s); })> end(&z);
    z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(body.data()));
    z.avail_in = static_cast<uInt>(body.size());
    std::array<unsigned char, unpacked_piece> made;
    int status = Z_OK;
    while (status == Z_OK) {
        z.next_out = made.data();
        z.avail_out = static_cast<uInt>(made.size());
        status = inflate(&z, Z_NO_FLUSH);
        // Z_BUF_ERROR: all there is has been read, and the end has not come.
        out.ok = status == Z_OK || status == Z_STREAM_END || status == Z_BUF_ERROR;
        if (!out.ok || !put(out, made.data(), made.size() - z.avail_out, limit)) break;
        if (status == Z_STREAM_END && body.substr(body.size() - z.avail_in).starts_with(gzip_magic))
            status = inflateReset(&z); // another member (RFC 1952 section 2.2)
    }
    const bool whole =
        status == Z_STREAM_END && (window > 0 || z.avail_in == 0); // a bare one has no checksum
    out.ok &= whole || body.starts_with(gzip_magic) || may_end_early(body, out, limit);
    return out;
}

constexpr int zlib_or_gzip = MAX_WBITS + 32, raw_deflate = -MAX_WBITS;

/// "deflate" is zlib's form (RFC 9110 section 8.4.1.2), and some servers send the bare one.
Decoded deflated(std::string_view body, std::size_t limit) {
    Decoded out = inflated(body, zlib_or_gzip, limit);
    return out.ok ? out : inflated(body, raw_deflate, limit);
}

Decoded from_brotli(std::string_view body, std::size_t limit) {
    Decoded out;
    const std::unique_ptr<BrotliDecoderState, decltype(&BrotliDecoderDestroyInstance)> state(
        BrotliDecoderCreateInstance(nullptr, nullptr, nullptr), &BrotliDecoderDestroyInstance);
    if (!state) return out;
    const auto* in = reinterpret_cast<const std::uint8_t*>(body.data());
    std::size_t left = body.size();
    std::array<std::uint8_t, unpacked_piece> made;
    for (;;) {
        std::uint8_t* to = made.data();
        std::size_t room = made.size();
        const auto status = BrotliDecoderDecompressStream(state.get(), &left, &in, &room, &to, nullptr);
        out.ok = status != BROTLI_DECODER_RESULT_ERROR;
        const bool more = put(out, made.data(), made.size() - room, limit);
        if (status == BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT && more) continue;
        out.ok &= (status == BROTLI_DECODER_RESULT_SUCCESS && left == 0) || may_end_early(body, out, limit);
        return out;
    }
}

} // namespace

Decoded decode(std::string_view body, std::string_view encoding, std::size_t limit) {
    const std::string word = lower_case(encoding);
    if (word == "gzip" || word == "x-gzip" || word == "deflate") return deflated(body, limit);
    return word == "br" ? from_brotli(body, limit) : Decoded{};
}

} // namespace fairway::probes
