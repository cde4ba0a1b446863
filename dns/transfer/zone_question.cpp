#include "dns/transfer/zone_question.hpp"

#include "config/record.hpp"
#include "dns/wire/message.hpp"

namespace fairway::dns {
namespace {

constexpr std::uint16_t notify = 4 << 11; // RFC 1996 section 3.1

std::uint16_t flags_of(ZoneQuestion::Kind kind) {
    return kind == ZoneQuestion::Kind::changed ? notify | flag::aa : std::uint16_t{0};
}

} // namespace

std::vector<std::uint8_t> ZoneQuestion::write(std::optional<TsigExchange>& signature,
                                              std::uint64_t now) const {
    auto m = question_message(zone.wire(), rrtype::soa, flags_of(kind));
    put16(m.data(), id);
    if (!signature) return m;
    const std::size_t size = m.size();
    m.resize(size + signature->size());
    m.resize(signature->sign(m, size, now));
    return m;
}

std::optional<ZoneReply> read_reply(const ZoneQuestion& asked, Bytes message,
                                    const std::optional<TsigExchange>& signature, std::uint64_t now) {
    if (message.size() < header_size || get16(message.data()) != asked.id) return std::nullopt;
    const std::uint16_t flags = get16(message.data() + 2);
    if (!(flags & flag::qr) || ((flags ^ flags_of(asked.kind)) & flag::opcode)) return std::nullopt;
    ZoneReply reply{static_cast<std::uint16_t>(flags & 15), {}};
    std::size_t at = header_size;
    if (get16(message.data() + 4) == 1) { // some errors come without the question
        FoldedName name, ours;
        ours.assign(asked.zone.wire());
        if (!name.expand(message, at) || name.length != ours.length ||
            std::memcmp(name.bytes, ours.bytes, ours.length) != 0)
            return std::nullopt;
        at += name.length + 4u;
    }
    const unsigned answers = get16(message.data() + 6);
    const unsigned records = answers + get16(message.data() + 8) + get16(message.data() + 10);
    std::optional<Lying> last;
    for (unsigned n = 0; n < records; ++n) {
        last = record_at(message, at);
        if (!last) return std::nullopt;
        at = last->data + last->size;
        constexpr std::size_t numbers = 20; // of a SOA record, the serial first
        if (n < answers && flags & flag::aa && last->type == rrtype::soa && last->size >= numbers)
            reply.serial = get32(message.data() + at - numbers);
    }
    if (!signature) return reply;
    const bool good = last && last->type == rrtype::tsig && signature->accept(message, last->at, now);
    return good ? std::optional(reply) : std::nullopt;
}

} // namespace fairway::dns
