// Writes JSON text without building a document, for values that are written by the thousand.
//
// The text is the same as that of parts::dump(). The caller nests the calls correctly.
#pragma once

#include "config/address.hpp"
#include "config/time.hpp"

#include <array>
#include <charconv>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fairway::daemon {

class JsonWriter {
  public:
    explicit JsonWriter(std::size_t expected_size = 512) { text_.reserve(expected_size); }

    JsonWriter& open(char bracket);
    JsonWriter& close(char bracket);
    JsonWriter& key(std::string_view name);
    JsonWriter& raw(std::string_view json); ///< a value that is JSON already

    JsonWriter& value(std::string_view text);
    JsonWriter& value(double number);
    JsonWriter& value(std::nullptr_t) { return raw("null"); }
    JsonWriter& value(WallTime time) { return value(to_string(time)); }
    JsonWriter& value(const IpAddress& address) { return value(address.to_string()); }
    template<std::integral T> JsonWriter& value(T number) {
        if constexpr (std::same_as<T, bool>) return raw(number ? "true" : "false");
        else {
            std::array<char, 24> digits{};
            return raw({digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr});
        }
    }
    template<class T> JsonWriter& value(const std::optional<T>& maybe) {
        return maybe ? value(*maybe) : value(nullptr);
    }
    template<class T> JsonWriter& value(const std::vector<T>& list) {
        open('[');
        for (const T& item : list) value(item);
        return close(']');
    }
    /// A part of a document (parts::Json).
    template<class Json, class = typename Json::error_handler_t> JsonWriter& value(const Json& json) {
        if (json.is_null()) return value(nullptr);
        return raw(json.dump(-1, ' ', false, Json::error_handler_t::replace));
    }

    template<class T> JsonWriter& field(std::string_view name, const T& content) {
        return key(name).value(content);
    }
    /// A literal name must need no escaping.
    template<class T> JsonWriter& field(const char* name, const T& content) {
        return verbatim_key(name).value(content);
    }

    std::string take() {
        text_.resize(written_);
        return std::move(text_);
    }

  private:
    /// Appends `size` octets for the caller to fill, after a comma if one is due.
    char* next_value(std::size_t size);
    char* extend(std::size_t size);
    JsonWriter& verbatim_key(std::string_view name);
    JsonWriter& escaped(std::string_view text);

    std::string text_; ///< longer than `written_`, because appending to a string costs a call for each piece
    std::size_t written_ = 0;
    bool after_value_ = false;
};

} // namespace fairway::daemon
