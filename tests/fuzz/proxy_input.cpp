// The input is what a proxy sends at the start of a TCP connection: a PROXY protocol header.
#include "dns/answers/introduction.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {

std::size_t check_proxy(std::string_view input) {
    std::vector<std::uint8_t> received;
    const std::vector<std::uint8_t> all(input.begin(), input.end());
    const dns::Introduction whole(all);
    require(whole.size <= input.size(), "the header is within the input");
    require(!whole.is_wrong || whole.size == 0, "an invalid header has no size");
    require(!whole.client || whole.size > 0, "only a complete header has a client address");
    for (const std::string_view segment : segments(input, 1)) {
        received.insert(received.end(), segment.begin(), segment.end());
        // The copy has no spare capacity, so that ASan detects a read beyond the end.
        const dns::Introduction part{std::vector(received)};
        if (!part.is_wrong && part.size == 0) continue;
        require(part.is_wrong == whole.is_wrong && part.size == whole.size && part.client == whole.client,
                "later bytes do not change the result");
        break;
    }
    return whole.size > 0;
}

} // namespace fairway::fuzz
