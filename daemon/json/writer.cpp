#include "daemon/json/writer.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cmath>

namespace fairway::daemon {

void JsonWriter::separate() {
    if (std::exchange(after_value_, true)) text_ += ',';
}

JsonWriter& JsonWriter::open(char bracket) {
    separate();
    text_ += bracket;
    after_value_ = false;
    return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
    text_ += bracket;
    after_value_ = true;
    return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
    value(name);
    text_ += ':';
    after_value_ = false;
    return *this;
}

JsonWriter& JsonWriter::raw(std::string_view json) {
    separate();
    text_ += json;
    return *this;
}

/// The library escapes, and replaces invalid UTF-8.
JsonWriter& JsonWriter::value(std::string_view text) {
    static constexpr auto verbatim = [] {
        std::array<bool, 256> table{};
        for (std::size_t c = ' '; c <= '~'; ++c) table[c] = c != '"' && c != '\\';
        return table;
    }();
    if (!std::all_of(text.begin(), text.end(), [](unsigned char c) { return verbatim[c]; }))
        return value(nlohmann::ordered_json(text));
    separate();
    text_ += '"';
    text_ += text;
    text_ += '"';
    return *this;
}

/// Nearly all shares and limits are 0 or 1.
JsonWriter& JsonWriter::value(double number) {
    if (number == 1) return raw("1.0");
    if (number == 0 && !std::signbit(number)) return raw("0.0");
    return value(nlohmann::ordered_json(number));
}

} // namespace fairway::daemon
