// What a primary name server says to the secondaries of a zone, and what they answer: that it has changed
// (NOTIFY, RFC 1996), and which version they have.
#pragma once

#include "config/name.hpp"
#include "dns/transfer/tsig.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace fairway::dns {

struct ZoneQuestion {
    enum class Kind : std::uint8_t { changed, which_version };

    Kind kind = Kind::changed;
    std::uint16_t id = 0;
    Name zone{};

    /// The message; `signature` signs it, if there is one.
    std::vector<std::uint8_t> write(std::optional<TsigExchange>& signature, std::uint64_t now) const;
};

struct ZoneReply {
    std::uint16_t rcode = 0;
    std::optional<std::uint32_t> serial; ///< of the SOA record in an authoritative answer
};

/// Nothing: the message is no answer to this question, or is not signed as it should be.
std::optional<ZoneReply> read_reply(const ZoneQuestion& asked, Bytes message,
                                    const std::optional<TsigExchange>& signature, std::uint64_t now);

} // namespace fairway::dns
