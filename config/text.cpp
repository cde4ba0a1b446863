#include "config/text.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdio>

namespace fairway {
namespace {

struct Range {
    char32_t first, last;
    const char* name;
};

/// What is pasted along with a name and does not show (Unicode's White_Space, Default_Ignorable_Code_Point
/// and Bidi_Control, as far as web pages and word processors write them).
constexpr Range invisible[] = {
    {0x00a0, 0x00a0, "a no-break space"},         {0x00ad, 0x00ad, "a soft hyphen"},
    {0x034f, 0x034f, "a grapheme joiner"},        {0x061c, 0x061c, "a direction mark"},
    {0x180e, 0x180e, "a vowel separator"},        {0x2000, 0x200a, "a space of another width"},
    {0x200b, 0x200b, "a zero-width space"},       {0x200c, 0x200d, "a zero-width joiner"},
    {0x200e, 0x200f, "a direction mark"},         {0x2028, 0x2029, "a line separator"},
    {0x202a, 0x202e, "a direction mark"},         {0x202f, 0x202f, "a narrow no-break space"},
    {0x205f, 0x205f, "a space of another width"}, {0x2060, 0x2064, "a word joiner"},
    {0x2066, 0x2069, "a direction mark"},         {0x3000, 0x3000, "an ideographic space"},
    {0xfeff, 0xfeff, "a byte-order mark"},
};

/// Explicit directions and their ends, and separators that are line ends to some readers.
bool turns_or_breaks(char32_t c) {
    return c == 0x061c || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069) || c == 0xfeff;
}

bool plain(char c) { return c >= ' ' && c < 0x7f; }

/// How many octets a character that begins with this one has; 0: none does.
std::size_t length_of(std::uint8_t first) {
    if (first < 0x80) return 1;
    if (first >= 0xc2 && first <= 0xdf) return 2;
    if (first >= 0xe0 && first <= 0xef) return 3;
    return first >= 0xf0 && first <= 0xf4 ? 4 : 0;
}

/// RFC 3629 section 3: neither longer than needed, nor a surrogate, nor beyond U+10FFFF.
bool allowed(char32_t c, std::size_t length) {
    constexpr char32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    return c >= least[length] && c <= 0x10ffff && (c < 0xd800 || c > 0xdfff);
}

/// The character at the front and its octets; none: {no_character, 0}.
std::pair<char32_t, std::size_t> front(std::string_view text) {
    const auto octet = [&](std::size_t i) { return static_cast<std::uint8_t>(text[i]); };
    const std::size_t length = length_of(octet(0));
    if (length == 1) return {octet(0), 1};
    if (length == 0 || text.size() < length) return {no_character, 0};
    char32_t c = octet(0) & (0x7fU >> length);
    for (std::size_t i = 1; i < length; ++i) {
        if ((octet(i) & 0xc0) != 0x80) return {no_character, 0};
        c = c << 6 | (octet(i) & 0x3fU);
    }
    return allowed(c, length) ? std::pair{c, length} : std::pair{no_character, std::size_t{0}};
}

} // namespace

char32_t take_character(std::string_view& text) {
    const auto [c, length] = front(text);
    text.remove_prefix(std::max<std::size_t>(length, 1));
    return c;
}

void append_character(std::string& to, char32_t c) {
    if (c < 0x80) {
        to += static_cast<char>(c);
        return;
    }
    const int more = c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    constexpr unsigned heads[] = {0, 0xc0, 0xe0, 0xf0};
    to += static_cast<char>(heads[more] | c >> (6 * more));
    for (int i = more - 1; i >= 0; --i) to += static_cast<char>(0x80 | (c >> (6 * i) & 0x3f));
}

bool is_ascii(std::string_view text) {
    return std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const std::size_t length = front(text).second;
        if (length == 0) return false;
        text.remove_prefix(length);
    }
    return true;
}

std::string invisible_in(std::string_view text) {
    while (!text.empty()) {
        const char32_t c = take_character(text);
        if (c < 0xa0) continue;
        for (const Range& r : invisible) {
            if (c < r.first || c > r.last) continue;
            char number[16];
            std::snprintf(number, sizeof number, " (U+%04X)", static_cast<unsigned>(c));
            return std::string(r.name) + number;
        }
    }
    return {};
}

std::string curly_quote(std::string_view text) {
    const std::string_view whole = text;
    if (text.empty()) return {};
    const char32_t c = take_character(text);
    const bool curly = (c >= 0x2018 && c <= 0x201f) || c == 0xab || c == 0xbb;
    return curly ? "`" + std::string(whole.substr(0, whole.size() - text.size())) + "`" : std::string();
}

std::string presentable(std::string_view text, std::string_view kept) {
    if (std::all_of(text.begin(), text.end(), plain)) return std::string(text);
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const char32_t c = take_character(text);
        if (c < ' ' && kept.find(static_cast<char>(c)) != kept.npos) out += static_cast<char>(c);
        else if (c < ' ' || (c >= 0x7f && c < 0xa0)) out += '?';
        else append_character(out, turns_or_breaks(c) ? no_character : c);
    }
    return out;
}

std::string lower_case(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return out;
}

std::string_view trimmed(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    const std::size_t first = text.find_first_not_of(blanks);
    if (first == text.npos) return {};
    return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

} // namespace fairway
