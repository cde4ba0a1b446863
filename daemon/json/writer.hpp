// Writes JSON text without building a document, for values that are written by the thousand.
//
// The text is the same as that of parts::dump(). The caller nests the calls correctly.
#pragma once

#include "config/address.hpp"
#include "config/time.hpp"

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
        else return raw(std::to_string(number));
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

    std::string take() { return std::move(text_); }

  private:
    void separate();

    std::string text_;
    bool after_value_ = false;
};

} // namespace fairway::daemon
