#include "probes/checks/mongodb_wire.hpp"

#include "probes/checks/big_endian.hpp"

#include <bson/bson.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace fairway::probes {

namespace {

constexpr std::uint32_t op_msg = 2013, request_id = 1;
constexpr std::size_t before_document = 21;          // the header, the flags and the kind of the only section
constexpr std::size_t max_message_size = 48'000'000; // maxMessageSizeBytes

std::uint32_t uint32_at(std::string_view message, std::size_t offset) {
    return static_cast<std::uint32_t>(LittleEndian(message.substr(offset)).number(4));
}

/// Checks what bson_validate() of libbson 1.23 does not. That recurses without a limit, also into the scope
/// of JavaScript code, and skips a nested document whose length or terminator is wrong.
bool nesting_is_valid(const std::uint8_t* bytes, std::size_t size, int levels) {
    bson_iter_t field;
    if (levels == 0 || !bson_iter_init_from_data(&field, bytes, size) || bytes[size - 1] != 0) return false;
    while (bson_iter_next(&field)) {
        std::uint32_t length = 0;
        const std::uint8_t* nested = nullptr;
        if (BSON_ITER_HOLDS_CODEWSCOPE(&field)) return false;
        if (BSON_ITER_HOLDS_DOCUMENT(&field)) bson_iter_document(&field, &length, &nested);
        if (BSON_ITER_HOLDS_ARRAY(&field)) bson_iter_array(&field, &length, &nested);
        if (nested && !nesting_is_valid(nested, length, levels - 1)) return false;
    }
    return true;
}

bool find_field(const bson_t& document, const char* path, bson_iter_t& field) {
    bson_iter_t root;
    return bson_iter_init(&root, &document) && bson_iter_find_descendant(&root, path, &field);
}

std::optional<bool> bool_field(const bson_t& document, const char* path) {
    bson_iter_t field;
    if (!find_field(document, path, field) || !BSON_ITER_HOLDS_BOOL(&field)) return std::nullopt;
    return bson_iter_bool(&field);
}

std::optional<std::string> text_field(const bson_t& document, const char* path) {
    bson_iter_t field;
    if (!find_field(document, path, field) || !BSON_ITER_HOLDS_UTF8(&field)) return std::nullopt;
    return bson_iter_utf8(&field, nullptr);
}

/// An integer, a double without a fraction, or the milliseconds of a date.
std::optional<std::int64_t> integer_field(const bson_t& document, const char* path) {
    bson_iter_t field;
    if (!find_field(document, path, field)) return std::nullopt;
    if (BSON_ITER_HOLDS_INT(&field)) return bson_iter_as_int64(&field);
    if (BSON_ITER_HOLDS_DATE_TIME(&field)) return bson_iter_date_time(&field);
    if (!BSON_ITER_HOLDS_DOUBLE(&field)) return std::nullopt;
    const double d = bson_iter_double(&field);
    const bool exact = std::abs(d) < 9e15 && d == std::floor(d);
    return exact ? std::optional(static_cast<std::int64_t>(d)) : std::nullopt;
}

/// The term is in the time of the last operation. On a primary, the id of the election has a newer one.
std::optional<std::uint64_t> election_term(const bson_t& document) {
    std::int64_t term = integer_field(document, "lastWrite.opTime.t").value_or(-1);
    if (bson_iter_t id; find_field(document, "electionId", id) && BSON_ITER_HOLDS_OID(&id)) {
        const std::uint64_t n =
            BigEndian({reinterpret_cast<const char*>(bson_iter_oid(&id)) + 4, 8}).number(8);
        if (n < 1U << 31) term = std::max(term, static_cast<std::int64_t>(n)); // else not protocol version 1
    }
    return term >= 0 ? std::optional(static_cast<std::uint64_t>(term)) : std::nullopt;
}

} // namespace

std::string mongodb_hello(bool with_api_version) {
    bson_t command;
    bson_init(&command);
    BSON_APPEND_INT32(&command, "hello", 1);
    BSON_APPEND_UTF8(&command, "$db", "admin");
    if (with_api_version) BSON_APPEND_UTF8(&command, "apiVersion", "1");
    std::array<std::uint32_t, 5> head{std::uint32_t{before_document} + command.len, request_id, 0, op_msg, 0};
    for (std::uint32_t& n : head) n = BSON_UINT32_TO_LE(n);
    std::string message(reinterpret_cast<const char*>(head.data()), sizeof head);
    message.append(1, '\0').append(reinterpret_cast<const char*>(bson_get_data(&command)), command.len);
    bson_destroy(&command);
    return message;
}

std::optional<std::size_t> mongodb_message_size(std::string_view received) {
    if (received.size() < 4) return std::nullopt;
    const std::size_t size = uint32_at(received, 0);
    return size > before_document && size <= max_message_size ? size : 0;
}

std::optional<MongodbHello> mongodb_hello_in(std::string_view message) {
    if (mongodb_message_size(message) != message.size() || uint32_at(message, 8) != request_id ||
        uint32_at(message, 12) != op_msg || message[before_document - 1] != 0)
        return std::nullopt;
    const std::size_t overhead = before_document + (uint32_at(message, 16) & 1 ? 4 : 0); // with a checksum
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(message.data()) + before_document;
    constexpr int max_levels = 32; // a reply has three
    bson_t reply;
    if (message.size() < overhead || !bson_init_static(&reply, bytes, message.size() - overhead) ||
        !nesting_is_valid(bytes, reply.len, max_levels) ||
        !bson_validate(&reply, BSON_VALIDATE_NONE, nullptr))
        return std::nullopt;
    return MongodbHello{.ok = integer_field(reply, "ok") == 1,
                        .secondary = bool_field(reply, "secondary") == true,
                        .arbiter = bool_field(reply, "arbiterOnly") == true,
                        .read_only = bool_field(reply, "readOnly") == true,
                        .writable_primary = bool_field(reply, "isWritablePrimary"),
                        .error = text_field(reply, "errmsg"),
                        .msg = text_field(reply, "msg"),
                        .set_name = text_field(reply, "setName"),
                        .primary = text_field(reply, "primary"),
                        .code = integer_field(reply, "code"),
                        .last_write_ms = integer_field(reply, "lastWrite.lastWriteDate"),
                        .term = election_term(reply)};
}

} // namespace fairway::probes
