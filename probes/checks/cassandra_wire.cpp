#include "probes/checks/cassandra_wire.hpp"

#include "probes/checks/big_endian.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

namespace fairway::probes {

namespace {

constexpr std::size_t envelope_head = 9, frame_head = 6, frame_tail = 4;
constexpr std::size_t most_in_frame = (1 << 17) - 1;
constexpr unsigned response = 0x80, lowest_version = 3, highest_version = 6; // 0x42: DSE's own
constexpr std::uint32_t self_contained = 1 << 17;
constexpr int page_size = 5000; // rows

/// Cassandra's org.apache.cassandra.net.Crc, which the specification leaves to be looked up.
std::uint32_t crc24(std::uint32_t octets, int count) {
    std::uint32_t crc = 0x875060;
    for (; count > 0; --count, octets >>= 8) {
        crc ^= (octets & 0xff) << 16;
        for (int i = 0; i < 8; ++i) {
            crc <<= 1;
            if (crc & 0x1000000) crc ^= 0x1974F0B;
        }
    }
    return crc;
}

constexpr std::array<std::uint32_t, 256> crc32_table = [] {
    std::array<std::uint32_t, 256> table{};
    for (std::uint32_t i = 0; i < table.size(); ++i) {
        std::uint32_t c = i;
        for (int bit = 0; bit < 8; ++bit) c = c & 1 ? 0xEDB88320 ^ (c >> 1) : c >> 1;
        table[i] = c;
    }
    return table;
}();

/// The common CRC-32, begun with four octets of Cassandra's.
std::uint32_t crc32(std::string_view text) {
    std::uint32_t crc = 0xFFFFFFFF;
    const auto add = [&](char c) {
        crc = crc32_table[(crc ^ static_cast<unsigned char>(c)) & 0xff] ^ (crc >> 8);
    };
    for (const char c : std::string_view("\xFA\x2D\x55\xCA", 4)) add(c);
    for (const char c : text) add(c);
    return ~crc;
}

// Section 3.
std::string_view text_in(BigEndian& b) { return b.octets(b.number(2)); }
std::string_view bytes_in(BigEndian& b) { return b.nullable(b.int32()); }

/// Section 4: a tracing id, warnings and a payload may stand in front of a message.
std::optional<std::string> message_in(unsigned flags, std::string_view body) {
    BigEndian b(body);
    if (flags & 0x02) b.octets(16);
    if (flags & 0x08)
        for (std::size_t n = b.count(b.number(2)); n > 0 && !b.broken(); --n) text_in(b);
    if (flags & 0x04)
        for (std::size_t n = b.count(b.number(2)); n > 0 && !b.broken(); --n) text_in(b), bytes_in(b);
    if (b.broken()) return std::nullopt;
    return std::string(b.rest());
}

} // namespace

std::string cql_envelope(std::uint8_t version, CqlOpcode opcode, std::string_view body) {
    std::string out(1, static_cast<char>(version));
    out += std::string(3, '\0'); // no flags; stream 0: one question at a time
    out += static_cast<char>(opcode);
    return out + counted(body, 4);
}

std::string cql_framed(std::string_view envelope) {
    std::string out;
    const std::uint32_t whole = envelope.size() <= most_in_frame ? self_contained : 0;
    while (!envelope.empty()) {
        const std::string_view part = envelope.substr(0, most_in_frame);
        envelope.remove_prefix(part.size());
        const std::uint32_t head = static_cast<std::uint32_t>(part.size()) | whole;
        out += little_endian(head, 3) + little_endian(crc24(head, 3), 3);
        out.append(part).append(little_endian(crc32(part), frame_tail));
    }
    return out;
}

void CqlReader::feed(std::string_view text) {
    if (!fault_.empty()) return;
    (framed_ ? raw_ : envelopes_) += text;
    unwrap();
}

void CqlReader::expect_frames() {
    framed_ = true;
    raw_ = std::exchange(envelopes_, {});
    unwrap();
}

/// A message may lie in several frames, and several in one: the payloads are one stream (section 1).
void CqlReader::unwrap() {
    while (fault_.empty() && raw_.size() >= frame_head) {
        LittleEndian frame(raw_);
        const auto head = static_cast<std::uint32_t>(frame.number(3));
        if (crc24(head, 3) != frame.number(3)) {
            fault_ = "a frame's head does not match its CRC-24";
            return;
        }
        const std::size_t size = head & most_in_frame;
        if (raw_.size() < frame_head + size + frame_tail) return;
        const std::string_view payload = frame.octets(size);
        if (crc32(payload) != frame.number(frame_tail)) {
            fault_ = "a frame does not match its CRC-32";
            return;
        }
        envelopes_ += payload;
        raw_.erase(0, frame_head + size + frame_tail);
    }
}

std::optional<CqlMessage> CqlReader::next() {
    while (fault_.empty() && !envelopes_.empty()) {
        BigEndian b(envelopes_);
        const auto version = static_cast<unsigned>(b.number(1));
        const unsigned number = version & ~response;
        if (!(version & response) || number < lowest_version || (number > highest_version && number < 0x41)) {
            fault_ = "not the protocol of Cassandra";
            break;
        }
        const auto flags = static_cast<unsigned>(b.number(1));
        const std::int16_t stream = b.int16();
        const auto opcode = static_cast<CqlOpcode>(b.number(1));
        const std::size_t size = b.number(4);
        if (b.broken()) break;
        if (size > longest) {
            fault_ = "an answer of more than 1 MiB";
            break;
        }
        const std::string_view body = b.octets(size);
        if (b.broken()) break;
        std::optional<std::string> message = message_in(flags, body);
        envelopes_.erase(0, envelope_head + size);
        if (!message) {
            fault_ = "a message of another shape";
            break;
        }
        if (stream == 0) return CqlMessage{opcode, std::move(*message)};
        if (stream > 0) fault_ = "an answer to something else"; // below 0: an event, which nobody asked for
    }
    return std::nullopt;
}

std::string cql_startup() {
    std::string out = big_endian(2, 2);
    for (const char* text : {"CQL_VERSION", "3.0.0", "DRIVER_NAME", "fairway"}) out += counted(text, 2);
    return out;
}

std::string cql_password(std::string_view user, std::string_view pw) {
    return counted(std::string(1, '\0').append(user).append(1, '\0').append(pw), 4);
}

bool cql_offers_v5(std::string_view supported) {
    BigEndian b(supported);
    bool offers = false;
    for (std::size_t n = b.count(b.number(2)); n > 0 && !b.broken(); --n) {
        const bool versions = text_in(b) == "PROTOCOL_VERSIONS";
        for (std::size_t k = b.count(b.number(2)); k > 0 && !b.broken(); --k)
            offers |= (text_in(b) == "5/v5") & versions;
    }
    return offers && !b.broken();
}

std::string cql_query(std::uint8_t version, std::string_view query, CqlConsistency consistency) {
    constexpr std::uint64_t with_page_size = 4;
    return counted(query, 4) + big_endian(static_cast<std::uint64_t>(consistency), 2) +
           big_endian(with_page_size, version >= 5 ? 4 : 1) + // v4.spec, section 4.1.4: flags are a [byte]
           big_endian(page_size, 4);
}

std::optional<CqlError> cql_error_in(std::string_view body) {
    BigEndian b(body);
    CqlError e;
    e.code = static_cast<std::uint32_t>(b.number(4));
    e.message = text_in(b);
    if (b.broken()) return std::nullopt;
    const bool unavailable = e.code == 0x1000, read = e.code == 0x1200 || e.code == 0x1300;
    if (!unavailable && !read) return e;
    b.number(2); // the consistency level
    const auto first = static_cast<std::uint32_t>(b.number(4)),
               second = static_cast<std::uint32_t>(b.number(4));
    if (b.broken()) return e;
    e.replicas = unavailable ? second : first;
    e.needed = unavailable ? first : second;
    return e;
}

std::string code_of(const CqlError& e) {
    std::array<char, 16> text{};
    std::snprintf(text.data(), text.size(), "0x%04X", e.code);
    return text.data();
}

bool cql_has_rows(std::string_view body) { return BigEndian(body).number(4) == 2; }

std::optional<CqlRows> cql_rows_in(std::string_view body) { // section 4.2.5.2
    BigEndian b(body);
    if (b.number(4) != 2) return std::nullopt;
    const auto flags = b.number(4);
    const std::size_t width = b.count(b.number(4));
    if (flags & 0x02) bytes_in(b); // where the next page begins
    if (flags & 0x01) text_in(b), text_in(b);
    CqlRows r;
    for (std::size_t i = 0; i < width && !b.broken(); ++i) {
        if (!(flags & 0x01)) text_in(b), text_in(b);
        r.columns.emplace_back(text_in(b));
        const auto type = b.number(2);
        if (type == 0 || type >= 0x20) return std::nullopt; // those have more to say
    }
    const std::size_t rows = b.count(b.number(4));
    if (width == 0 || (flags & 0x04)) return std::nullopt;
    for (std::size_t i = 0; i < rows && !b.broken(); ++i) {
        std::vector<std::string>& row = r.rows.emplace_back();
        for (std::size_t k = 0; k < width && !b.broken(); ++k) row.emplace_back(bytes_in(b));
    }
    return b.broken() ? std::nullopt : std::optional(std::move(r));
}

} // namespace fairway::probes
