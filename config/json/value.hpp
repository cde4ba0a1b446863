// A JSON document, read only.
//
// Absent keys read as null, null reads as empty, so that a reader never fails half way. A value keeps its
// document alive; copies are cheap.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace fairway {

class JsonValue {
  public:
    JsonValue() = default; ///< null
    static std::optional<JsonValue> parse(std::string_view text);
    /// Sorts the keys of objects. Unlike parse(), it takes no quadratic time for an object with many keys.
    static std::optional<JsonValue> parse_sorted(std::string_view text);

    bool is_null() const;
    bool is_object() const;
    bool is_text() const;
    bool is_flag() const;
    JsonValue at(std::string_view key) const;
    std::vector<JsonValue> items() const;  ///< of a list
    std::vector<std::string> keys() const; ///< of an object

    std::string text() const; ///< a string as it is; a number or flag as it is written
    std::string text(std::string_view key) const { return at(key).text(); }
    bool flag(std::string_view key) const;
    std::optional<double> number(std::string_view key) const;
    std::string pretty() const; ///< indented, for people

    // These take a JSON Pointer (RFC 6901), and return nullopt or 0 if it refers to nothing.
    std::optional<JsonValue> find(const std::string& pointer) const;
    std::optional<std::string> text_at(const std::string& pointer) const; ///< like text(), but null is "null"
    std::size_t size_at(const std::string& pointer) const;                ///< of an array or object

  private:
    explicit JsonValue(std::shared_ptr<const void> node) : node_(std::move(node)) {}
    JsonValue child(const void* node) const { return JsonValue({node_, node}); }
    std::shared_ptr<const void> node_;
};

/// About how many values a parser would make of it, without making any.
std::size_t count_json_values(std::string_view text);

} // namespace fairway
