// A 64-bit FNV-1a hash of a sequence of texts. It is equal in every process and version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace fairway {

class TextHash {
  public:
    TextHash& add(std::string_view text) {
        for (const char c : text) mix(static_cast<unsigned char>(c));
        mix(0xFF); // separates the texts
        return *this;
    }
    TextHash& add(std::uint64_t number) { return add(std::to_string(number)); }

    std::uint64_t value() const { return value_; }
    std::string hex() const {
        std::string text;
        for (int shift = 60; shift >= 0; shift -= 4) text += "0123456789abcdef"[(value_ >> shift) & 15];
        return text;
    }

  private:
    void mix(unsigned char byte) { value_ = (value_ ^ byte) * 1099511628211ULL; }
    std::uint64_t value_ = 14695981039346656037ULL;
};

} // namespace fairway
