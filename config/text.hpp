// Text that people and programs wrote: its characters (UTF-8), those nobody sees, and a form that may be
// shown.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace fairway {

/// What stands for octets that are no UTF-8.
inline constexpr char32_t no_character = 0xfffd;

/// Takes one character off the front of a text that is not empty; of octets that are none, one at a time.
char32_t take_character(std::string_view& text);
void append_character(std::string& to, char32_t c);

bool is_utf8(std::string_view text);
bool is_ascii(std::string_view text);

/// The first character in the text that nobody sees, for messages: "a no-break space (U+00A0)"; or empty.
/// Blanks, tabs and line ends are not meant.
std::string invisible_in(std::string_view text);

/// The typographic quote that the text begins with, for messages; or empty. Only programs for letters take
/// it for a quote.
std::string curly_quote(std::string_view text);

/// The text as it may stand in a line of a log, a terminal or a page: valid UTF-8, `?` for control
/// characters, and U+FFFD for octets that are no character and for those that turn the direction of what
/// follows. `kept` are control characters that may stay.
std::string presentable(std::string_view text, std::string_view kept = {});

std::string lower_case(std::string_view text); ///< of the letters of ASCII

/// Without the blanks, tabs and line ends around it.
std::string_view trimmed(std::string_view text);

inline bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }

inline std::string_view as_chars(std::span<const std::uint8_t> octets) {
    return {reinterpret_cast<const char*>(octets.data()), octets.size()};
}

/// Takes `c` off the front of the text. Returns false if it does not begin with it.
inline bool take_prefix(std::string_view& text, char c) {
    if (!text.starts_with(c)) return false;
    text.remove_prefix(1);
    return true;
}

/// Takes an integer off the front of the text. Returns false if there is none that fits into `out`.
template<class T> bool take_integer(std::string_view& text, T& out, int base = 10) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out, base);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return error == std::errc{};
}

/// Returns nullopt unless the whole text is an integer that fits into T.
template<class T> std::optional<T> exact_integer(std::string_view text, int base = 10) {
    T n{};
    return take_integer(text, n, base) && text.empty() ? std::optional(n) : std::nullopt;
}

} // namespace fairway
