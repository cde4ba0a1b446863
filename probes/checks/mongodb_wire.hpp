// MongoDB's `hello` command and its reply, as OP_MSG messages (MongoDB manual, "MongoDB Wire Protocol").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway::probes {

/// The fields that the check uses. A field of an unexpected type counts as absent.
struct MongodbHello {
    bool ok = false, secondary = false, arbiter = false, read_only = false;
    std::optional<bool> writable_primary;
    std::optional<std::string> error, msg, set_name, primary;
    std::optional<std::int64_t> code, last_write_ms;
    std::optional<std::uint64_t> term;
};

std::string mongodb_hello(bool with_api_version);

/// The size of the message that begins with `received`: nullopt until it is known, 0 if it is impossible.
std::optional<std::size_t> mongodb_message_size(std::string_view received);

/// Returns nullopt unless `message` is exactly one valid reply to mongodb_hello().
std::optional<MongodbHello> mongodb_hello_in(std::string_view message);

} // namespace fairway::probes
