#include "daemon/json/writer.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cmath>

namespace fairway::daemon {

namespace {

bool is_verbatim_in_json(char c) {
    static constexpr auto verbatim = [] {
        std::array<bool, 256> table{};
        for (std::size_t i = ' '; i <= '~'; ++i) table[i] = i != '"' && i != '\\';
        return table;
    }();
    return verbatim[static_cast<unsigned char>(c)];
}

} // namespace

char* JsonWriter::extend(std::size_t size) {
    constexpr std::size_t ahead = 1024;
    if (const std::size_t needed = written_ + size; needed > text_.size())
        text_.resize(std::clamp(text_.capacity(), needed, needed + ahead));
    return text_.data() + std::exchange(written_, written_ + size);
}

char* JsonWriter::next_value(std::size_t size) {
    if (!std::exchange(after_value_, true)) return extend(size);
    char* at = extend(size + 1);
    *at = ',';
    return at + 1;
}

JsonWriter& JsonWriter::open(char bracket) {
    *next_value(1) = bracket;
    after_value_ = false;
    return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
    *extend(1) = bracket;
    after_value_ = true;
    return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
    value(name);
    *extend(1) = ':';
    after_value_ = false;
    return *this;
}

JsonWriter& JsonWriter::verbatim_key(std::string_view name) {
    char* at = next_value(name.size() + 3);
    *at = '"';
    at = std::ranges::copy(name, at + 1).out;
    at[0] = '"';
    at[1] = ':';
    after_value_ = false;
    return *this;
}

JsonWriter& JsonWriter::raw(std::string_view json) {
    std::ranges::copy(json, next_value(json.size()));
    return *this;
}

JsonWriter& JsonWriter::value(std::string_view text) {
    if (!std::ranges::all_of(text, [](char c) { return is_verbatim_in_json(c); })) return escaped(text);
    char* at = next_value(text.size() + 2);
    *at = '"';
    *std::ranges::copy(text, at + 1).out = '"';
    return *this;
}

/// Every key of a member has quotes, and most reasons have the marks of foreign text (U+2062, U+2063). All
/// else is left to the library, which also replaces invalid UTF-8.
JsonWriter& JsonWriter::escaped(std::string_view text) {
    std::size_t escapes = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (is_verbatim_in_json(text[i])) continue;
        const std::string_view next = text.substr(i, 3);
        if (text[i] == '"' || text[i] == '\\') ++escapes;
        else if (next == "\u2062" || next == "\u2063") i += 2;
        else return value(nlohmann::ordered_json(text));
    }
    char* at = next_value(text.size() + escapes + 2);
    *at++ = '"';
    if (escapes == 0) at = std::ranges::copy(text, at).out;
    else
        for (const char c : text) {
            if (c == '"' || c == '\\') *at++ = '\\';
            *at++ = c;
        }
    *at = '"';
    return *this;
}

/// Nearly all shares and limits are 0 or 1.
JsonWriter& JsonWriter::value(double number) {
    if (number == 1) return raw("1.0");
    if (number == 0 && !std::signbit(number)) return raw("0.0");
    return value(nlohmann::ordered_json(number));
}

} // namespace fairway::daemon
