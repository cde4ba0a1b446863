#include "config/name.hpp"

#include "config/text.hpp"

#include <algorithm>

namespace fairway {
namespace {

constexpr std::size_t max_label = 63; // RFC 1035 section 2.3.4: the upper two bits mark compression
constexpr std::size_t max_name = 255; // the same: octets in wire form, the root's included

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

/// Takes one label and the dot behind it. `dotted` says whether there was one.
std::optional<std::string> take_label(std::string_view& text, bool& dotted) {
    std::string label;
    dotted = false;
    while (!text.empty()) {
        if (text.front() == '.') {
            text.remove_prefix(1);
            dotted = true;
            break;
        }
        const auto c = take_octet(text);
        if (!c) return std::nullopt;
        label += lower(static_cast<char>(*c));
    }
    if (label.empty() || label.size() > max_label) return std::nullopt;
    return label;
}

void append_label(std::string& wire, std::string_view label) {
    wire += static_cast<char>(label.size());
    wire += label;
}

/// Labels in wire form without the root; `absolute` says whether the text ended in a dot.
std::optional<std::string> labels_of(std::string_view text, bool& absolute) {
    std::string wire;
    absolute = false;
    if (text.empty()) return std::nullopt;
    while (!text.empty()) {
        auto label = take_label(text, absolute);
        if (!label) return std::nullopt;
        append_label(wire, *label);
        if (wire.size() >= max_name) return std::nullopt;
    }
    return wire;
}

bool is_host_octet(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; }

void append_octet(std::string& out, char c) {
    const auto u = static_cast<unsigned char>(c);
    if (c == '.' || c == '\\' || c == '"' || c == ';' || c == '(' || c == ')' || c == '@' || c == '$') {
        out += '\\';
        out += c;
    } else if (u > 0x20 && u < 0x7f) {
        out += c;
    } else {
        append_decimal(out, c);
    }
}

} // namespace

std::optional<std::uint8_t> take_octet(std::string_view& text) {
    std::size_t length = 1;
    int octet = static_cast<std::uint8_t>(text[0]);
    if (text[0] == '\\') {
        if (text.size() < 2) return std::nullopt;
        length = 2;
        octet = static_cast<std::uint8_t>(text[1]);
        if (is_ascii_digit(text[1])) {
            if (text.size() < 4 || !is_ascii_digit(text[2]) || !is_ascii_digit(text[3])) return std::nullopt;
            length = 4;
            octet = (text[1] - '0') * 100 + (text[2] - '0') * 10 + (text[3] - '0');
        }
    }
    if (octet > 255) return std::nullopt;
    text.remove_prefix(length);
    return static_cast<std::uint8_t>(octet);
}

void append_decimal(std::string& out, char c) {
    const auto u = static_cast<unsigned char>(c);
    out += '\\';
    out += static_cast<char>('0' + u / 100);
    out += static_cast<char>('0' + u / 10 % 10);
    out += static_cast<char>('0' + u % 10);
}

std::optional<Name> Name::parse(std::string_view text) {
    if (text == "@") return std::nullopt; // there is no origin for it to mean
    return parse(text, Name());
}

std::optional<Name> Name::parse(std::string_view text, const Name& origin) {
    if (text == ".") return Name();
    if (text == "@") return origin;
    bool absolute = false;
    auto wire = labels_of(text, absolute);
    if (!wire) return std::nullopt;
    if (absolute) *wire += '\0';
    else *wire += origin.wire_;
    if (wire->size() > max_name) return std::nullopt;
    return Name(std::move(*wire));
}

std::optional<Name> Name::from_wire(std::span<const std::uint8_t> wire) {
    if (wire.empty() || wire.size() > max_name) return std::nullopt;
    std::string lowered;
    std::size_t at = 0;
    while (const std::size_t length = wire[at]) {
        if (length > max_label || at + length + 1 >= wire.size()) return std::nullopt;
        lowered += static_cast<char>(length);
        for (std::size_t i = 1; i <= length; ++i) lowered += lower(static_cast<char>(wire[at + i]));
        at += length + 1;
    }
    if (at + 1 != wire.size()) return std::nullopt;
    lowered += '\0';
    return Name(std::move(lowered));
}

std::string Name::to_string() const {
    if (is_root()) return ".";
    std::string out;
    out.reserve(wire_.size() - 2);
    for (std::size_t at = 0; wire_[at] != 0;) {
        const std::size_t length = static_cast<unsigned char>(wire_[at]);
        if (at) out += '.';
        const std::string_view label(&wire_[at + 1], length);
        if (std::ranges::all_of(label, is_host_octet)) out += label;
        else
            for (const char c : label) append_octet(out, c);
        at += length + 1;
    }
    return out;
}

std::size_t Name::labels() const {
    std::size_t n = 0;
    for (std::size_t at = 0; wire_[at] != 0; at += static_cast<std::size_t>(wire_[at]) + 1) ++n;
    return n;
}

bool Name::is_under(const Name& ancestor) const {
    std::size_t at = 0; // only label boundaries count: "xexample.com" is not under "example.com"
    while (wire_.size() - at > ancestor.wire_.size()) at += static_cast<std::size_t>(wire_[at]) + 1;
    return wire_.compare(at, wire_.npos, ancestor.wire_) == 0;
}

Name Name::parent() const {
    if (is_root()) return *this;
    return Name(wire_.substr(static_cast<std::size_t>(wire_[0]) + 1));
}

std::optional<Name> Name::child(std::string_view label) const {
    if (label.empty() || label.size() > max_label || label.size() + 1 + wire_.size() > max_name)
        return std::nullopt;
    std::string wire;
    append_label(wire, label);
    std::transform(wire.begin() + 1, wire.end(), wire.begin() + 1, lower);
    return Name(wire + wire_);
}

std::optional<std::size_t> ZoneIndex::closest(Name name) const {
    for (;; name = name.parent()) {
        if (const auto found = positions_.find(name); found != positions_.end()) return found->second;
        if (name.is_root()) return std::nullopt;
    }
}

} // namespace fairway
