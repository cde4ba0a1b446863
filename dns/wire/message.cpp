#include "dns/wire/message.hpp"

namespace fairway::dns {

std::size_t Message::locate(std::size_t at, std::size_t skip) const noexcept {
    for (;;) {
        if (out_[at] > max_label) at = get16(out_ + at) & max_pointer;
        else if (skip == 0) return at;
        else {
            const std::size_t label = out_[at] + 1u;
            at += label;
            skip -= label;
        }
    }
}

void Message::relocate(std::uint8_t* record, std::size_t count, std::uint16_t type, OwnerAt owner) noexcept {
    const CompressibleNames names = compressible_names(type);
    for (; count; --count) {
        put16(record, pointer_mark | owner.offset);
        point_names(record + 12, names, owner);
        record += 12 + get16(record + 10);
    }
}

bool Message::add(Section section, const std::uint8_t* wire, std::size_t size, std::size_t n,
                  std::uint16_t type, OwnerAt owner) noexcept {
    if (at_ + size > limit_) return false;
    std::memcpy(out_ + at_, wire, size);
    if (owner.offset != header_size || owner.longer) relocate(out_ + at_, n, type, owner);
    at_ += size;
    count(section, n);
    return true;
}

// Of types without compressed names, as those of DNSSEC are (RFC 4034 sections 3.1.7 and 4.1.1).
std::size_t Message::add_named(Section section, const RrsetHeader& set, Bytes name, std::size_t zone,
                               std::size_t tail) noexcept {
    const bool pointer = tail <= max_pointer && zone > 2;
    const std::size_t written = pointer ? name.size() - zone : name.size(), first = at_;
    const std::uint8_t* record = set.wire();
    const std::size_t more = written + (pointer ? 2 : 0) - 2; // in place of the pointer that is stored
    if (at_ + set.size + set.count * more > limit_) return 0;
    for (unsigned n = set.count; n; --n) {
        const std::size_t size = 12u + get16(record + 10);
        std::memcpy(out_ + at_, name.data(), written);
        at_ += written;
        if (pointer) put16(out_ + at_, pointer_mark | tail), at_ += 2;
        std::memcpy(out_ + at_, record + 2, size - 2);
        at_ += size - 2;
        record += size;
    }
    count(section, set.count);
    return first;
}

bool Message::add_cname(OwnerAt owner, std::uint32_t ttl, Bytes prefix, std::size_t tail) noexcept {
    if (at_ + 12 + prefix.size() + 2 > limit_) return false;
    std::uint8_t* const rr = out_ + at_;
    put_record_head(rr, rrtype::cname, ttl, prefix.size() + 2, owner.offset);
    std::memcpy(rr + 12, prefix.data(), prefix.size());
    put16(rr + 12 + prefix.size(), pointer_mark | tail);
    at_ += 14 + prefix.size();
    count(Section::answer, 1);
    return true;
}

std::vector<std::uint8_t> question_message(Bytes name, std::uint16_t type, std::uint16_t flags) {
    std::vector<std::uint8_t> m(header_size + name.size() + 4);
    put16(m.data() + 2, flags);
    put16(m.data() + 4, 1);
    std::memcpy(m.data() + header_size, name.data(), name.size());
    put16(m.data() + m.size() - 4, type);
    put16(m.data() + m.size() - 2, class_in);
    return m;
}

void append_record(std::vector<std::uint8_t>& out, std::uint16_t type, std::uint32_t ttl, Bytes rdata) {
    std::uint8_t rr[12];
    put_record_head(rr, type, ttl, rdata.size());
    out.insert(out.end(), rr, rr + sizeof rr);
    out.insert(out.end(), rdata.begin(), rdata.end());
}

void append_record(std::vector<std::uint8_t>& out, const IpAddress& a, std::uint32_t ttl) {
    append_record(out, a.family == Family::v4 ? rrtype::a : rrtype::aaaa, ttl, {a.bytes.data(), a.size()});
}

std::optional<Lying> record_at(Bytes message, std::size_t at) noexcept {
    constexpr std::size_t fixed = 10;
    std::size_t i = at;
    while (i < message.size() && message[i] && message[i] <= max_label) i += message[i] + 1u;
    if (i >= message.size()) return std::nullopt;
    i += message[i] ? 2 : 1;
    if (i + fixed > message.size()) return std::nullopt;
    const Lying r{at, i + fixed, get16(message.data() + i + 8), get16(message.data() + i)};
    return r.data + r.size <= message.size() ? std::optional(r) : std::nullopt;
}

} // namespace fairway::dns
