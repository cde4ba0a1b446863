// A Stored value in one block of memory. The record of a service has some 150 fields: as a tree it takes
// 16 kB in 30 allocations, and one failure makes thousands of records. The encoding never leaves the process.
#pragma once

#include "policies/stored.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace fairway::policies {

class Packed {
  public:
    enum class Bracket : char { list = '[', end_of_list = ']', fields = '{', end_of_fields = '}' };
    struct FieldName {
        std::string_view text;
    };

    Packed() = default;
    Packed(const Stored& value) { add(value); }
    void reserve(std::size_t size) { bytes_.resize(std::max(size, bytes_.size())); }

    // The caller nests these as in JSON.
    void add(Bracket bracket) { put(Tag::bracket, bracket); }
    void add(FieldName name) { put_text(Tag::name, name.text); }
    void add(std::nullptr_t) { *extend(1) = static_cast<char>(Tag::null); }
    void add(std::same_as<bool> auto flag) { put(Tag::flag, flag); }
    void add(std::int64_t number) { put(Tag::integer, number); }
    void add(std::uint64_t number) { put(Tag::natural, number); }
    void add(double number) { put(Tag::real, number); }
    void add(std::string_view text) { put_text(Tag::text, text); }
    void add(const Stored& value);
    void add(const Packed& value) { std::copy_n(value.bytes_.data(), value.size_, extend(value.size_)); }

    /// Calls `f` with each bracket, name and scalar, in the order and with the types of add().
    template<class F> void replay(F f) const {
        for (const char *at = bytes_.data(), *end = at + size_; at != end;) {
            switch (take<Tag>(at)) {
            case Tag::bracket: f(take<Bracket>(at)); break;
            case Tag::name: f(FieldName{take_text(at)}); break;
            case Tag::null: f(nullptr); break;
            case Tag::flag: f(take<bool>(at)); break;
            case Tag::integer: f(take<std::int64_t>(at)); break;
            case Tag::natural: f(take<std::uint64_t>(at)); break;
            case Tag::real: f(take<double>(at)); break;
            case Tag::text: f(take_text(at)); break;
            }
        }
    }
    Stored unpacked() const;
    bool operator==(const Packed& other) const {
        return std::string_view(bytes_.data(), size_) == std::string_view(other.bytes_.data(), other.size_);
    }

  private:
    enum class Tag : char { bracket, name, null, flag, integer, natural, real, text };

    char* extend(std::size_t size) {
        if (size_ + size > bytes_.size()) bytes_.resize((size_ + size) * 3 / 2);
        return bytes_.data() + std::exchange(size_, size_ + size);
    }
    template<class T> void put(Tag tag, T value) {
        char* at = extend(1 + sizeof value);
        *at = static_cast<char>(tag);
        std::memcpy(at + 1, &value, sizeof value);
    }
    void put_text(Tag tag, std::string_view text) {
        put(tag, static_cast<std::uint32_t>(text.size()));
        text.copy(extend(text.size()), text.size());
    }
    template<class T> static T take(const char*& at) {
        T value{};
        std::memcpy(&value, std::exchange(at, at + sizeof value), sizeof value);
        return value;
    }
    static std::string_view take_text(const char*& at) {
        const std::size_t size = take<std::uint32_t>(at);
        return {std::exchange(at, at + size), size};
    }

    std::vector<char> bytes_; ///< longer than `size_`, so that adding a piece needs no call
    std::size_t size_ = 0;
};

/// What lasts of one service (policies/service/lasting.hpp).
struct StoredService {
    std::string service; ///< its title
    Packed packed;

    Stored fields() const { return packed.unpacked(); }
};

} // namespace fairway::policies
