// Numbers with the highest octet first, as cassandra and kafka write them, and texts with a length in front.
// mysql, mongodb and the frames of cassandra have the lowest octet first. Nothing here trusts a length.
#pragma once

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

namespace fairway::probes {

/// Takes values from the front of a text. What is not there is 0 or empty, and then so is all that follows.
template<std::endian order> class OctetReader {
  public:
    explicit OctetReader(std::string_view text) : text_(text) {}

    std::string_view octets(std::size_t n) {
        if (broken_ || n > text_.size()) return broken_ = true, std::string_view();
        const std::string_view taken = text_.substr(0, n);
        text_.remove_prefix(n);
        return taken;
    }
    /// A negative length is null.
    std::string_view nullable(std::int32_t size) {
        return octets(size < 0 ? 0 : static_cast<std::size_t>(size));
    }
    std::uint64_t number(std::size_t size) {
        const std::string_view taken = octets(size);
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < taken.size(); ++i)
            value =
                value << 8 | static_cast<unsigned char>(taken[order == std::endian::big ? i : size - 1 - i]);
        return value;
    }
    std::int16_t int16() { return static_cast<std::int16_t>(number(2)); }
    std::int32_t int32() { return static_cast<std::int32_t>(number(4)); }

    /// How many elements follow: a count that the rest cannot hold, at an octet each, is broken.
    std::size_t count(std::uint64_t said) {
        if (said > text_.size()) broken_ = true;
        return broken_ ? 0 : static_cast<std::size_t>(said);
    }
    void refuse() { broken_ = true; } ///< what was taken cannot be meant
    bool broken() const { return broken_; }
    std::string_view rest() const { return broken_ ? std::string_view() : text_; } ///< is not taken

  private:
    std::string_view text_;
    bool broken_ = false;
};
using BigEndian = OctetReader<std::endian::big>;
using LittleEndian = OctetReader<std::endian::little>;

inline std::string big_endian(std::uint64_t value, std::size_t size) {
    std::string out(size, '\0');
    for (std::size_t i = size; i > 0; --i, value >>= 8) out[i - 1] = static_cast<char>(value & 0xff);
    return out;
}

inline std::string little_endian(std::uint64_t value, std::size_t size) {
    const std::string reversed = big_endian(value, size);
    return {reversed.rbegin(), reversed.rend()};
}

/// With its length in front, in so many octets.
inline std::string counted(std::string_view text, std::size_t size) {
    return big_endian(text.size(), size).append(text);
}

} // namespace fairway::probes
