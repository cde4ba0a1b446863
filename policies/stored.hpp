// What is stored: plain values with names, and nothing of the types that they came from.
//
// It has the shape of JSON, which is how daemon/json writes it. What a version does not know in it, it leaves
// out.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace fairway::policies {

/// `Of` or `const Of`, so that one description of fields serves both reading and writing.
template<class T, class Of>
concept Is = std::same_as<std::remove_const_t<T>, Of>;

struct Stored {
    struct Field;
    using List = std::vector<Stored>;
    using Fields = std::vector<Field>; ///< in the order in which they are written
    std::variant<std::nullptr_t, bool, std::int64_t, std::uint64_t, double, std::string, List, Fields> value;

    bool is_null() const { return value.index() == 0; }
    const Stored* find(std::string_view name) const; ///< null: it has no such field
    std::string text(std::string_view name) const;   ///< of a field that is one; else empty
};

struct Stored::Field {
    std::string name;
    Stored value;
};

inline const Stored* Stored::find(std::string_view name) const {
    if (const auto* fields = std::get_if<Fields>(&value))
        for (const Field& f : *fields)
            if (f.name == name) return &f.value;
    return nullptr;
}

inline std::string Stored::text(std::string_view name) const {
    const Stored* found = find(name);
    const auto* text = found ? std::get_if<std::string>(&found->value) : nullptr;
    return text ? *text : "";
}

} // namespace fairway::policies
