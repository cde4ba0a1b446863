// FNV-1a hashes. Their values are stored and sent to other nodes, so they must never change.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace fairway {

/// `Word` is std::uint32_t or std::uint64_t.
template<class Word> struct Fnv1a {
    Word value = static_cast<Word>(sizeof(Word) == 4 ? 2166136261U : 14695981039346656037U);

    /// One round. FNV-1a proper takes a byte; some digests take a whole number.
    constexpr Fnv1a& mix(Word unit) {
        value = (value ^ unit) * static_cast<Word>(sizeof(Word) == 4 ? 16777619U : 1099511628211U);
        return *this;
    }
    template<class Bytes> constexpr Fnv1a& add(const Bytes& bytes) {
        for (const auto byte : bytes) mix(static_cast<unsigned char>(byte));
        return *this;
    }
};
using Fnv32 = Fnv1a<std::uint32_t>;
using Fnv64 = Fnv1a<std::uint64_t>;

/// The hash of a sequence of texts.
class TextHash {
  public:
    TextHash& add(std::string_view text) {
        hash_.add(text).mix(0xFF); // separates the texts
        return *this;
    }
    TextHash& add(std::uint64_t number) { return add(std::to_string(number)); }

    std::uint64_t value() const { return hash_.value; }
    std::string hex() const {
        std::string text;
        for (int shift = 60; shift >= 0; shift -= 4) text += "0123456789abcdef"[(value() >> shift) & 15];
        return text;
    }

  private:
    Fnv64 hash_;
};

} // namespace fairway
