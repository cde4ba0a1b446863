#include "config/load/idna.hpp"

#include "config/text.hpp"

#include <idn2.h>

#include <algorithm>
#include <memory>

namespace fairway::load {
namespace {

/// The dot behind the label at the front, or the end; an escaped one is part of the label.
std::size_t end_of_label(std::string_view text) {
    std::size_t i = 0;
    while (i < text.size() && text[i] != '.') i += text[i] == '\\' ? 2 : 1;
    return std::min(i, text.size());
}

std::optional<std::string> ascii_label(std::string_view label, std::string& why) {
    char* made = nullptr;
    const int status =
        idn2_to_ascii_8z(std::string(label).c_str(), &made, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL);
    const std::unique_ptr<char, void (*)(void*)> owned(made, idn2_free);
    if (status == IDN2_OK) return std::string(made);
    why = "`" + std::string(label) + "` cannot be part of a name: " + idn2_strerror(status);
    return std::nullopt;
}

/// What a terminal puts in front of a coloured word, for one.
bool has_control(std::string_view text) {
    return std::any_of(text.begin(), text.end(), [](char c) { return (c >= 0 && c < ' ') || c == 0x7f; });
}

constexpr const char* control = "has an invisible control character: retype the name";

} // namespace

bool has_inner_dot(std::string_view name) {
    bool any = false, last = false;
    for (std::size_t i = 0; i < name.size(); ++i) {
        last = name[i] == '.';
        any = any || last;
        if (name[i] == '\\') ++i;
    }
    return any && !last;
}

std::optional<std::string> ascii_name(std::string_view text, std::string& why) {
    why = has_control(text) ? control : "";
    if (!why.empty()) return std::nullopt;
    if (is_ascii(text)) return std::string(text);
    if (const std::string odd = invisible_in(text); !odd.empty()) {
        why = "has " + odd + ", which is invisible: retype the name";
        return std::nullopt;
    }
    if (!is_utf8(text)) {
        why = "is not in UTF-8: save the file so, or write the name in its xn-- form";
        return std::nullopt;
    }
    std::string out;
    while (!text.empty()) {
        const std::size_t end = end_of_label(text);
        const std::string_view label = text.substr(0, end);
        const auto ascii = is_ascii(label) ? std::string(label) : ascii_label(label, why);
        if (!ascii) return std::nullopt;
        out += *ascii;
        if (end < text.size()) out += '.';
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return out;
}

std::optional<Name> parse_name(std::string_view text, std::string& why, const Name* origin) {
    why = has_control(text) ? control : "";
    if (!why.empty()) return std::nullopt;
    if (is_ascii(text)) return origin ? Name::parse(text, *origin) : Name::parse(text);
    const auto ascii = ascii_name(text, why);
    if (!ascii) return std::nullopt;
    return origin ? Name::parse(*ascii, *origin) : Name::parse(*ascii);
}

std::optional<Name> parse_host(std::string_view text, std::string& why) {
    const auto name = parse_name(text, why);
    const bool reverse = text.find(".arpa") != text.npos; // RFC 2317 has slashes there
    if (!why.empty()) return std::nullopt;
    if (text.find("://") != text.npos) why = "is a URL: write its host alone";
    else if (text.find(':') != text.npos) why = "has a colon: set the port in the check";
    else if (text.find_first_of(reverse ? " \t" : " \t/") != text.npos) why = "has a space or a slash";
    if (!why.empty()) return std::nullopt;
    return name;
}

} // namespace fairway::load
