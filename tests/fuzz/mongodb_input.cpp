// The input is a MongoDB server's reply, or only the fields of its document.
#include "probes/checks/mongodb_wire.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

std::string int32(std::size_t n) {
    return {static_cast<char>(n), static_cast<char>(n >> 8), static_cast<char>(n >> 16), 0};
}

} // namespace

std::size_t check_mongodb(std::string_view input) {
    const std::string reply = int32(input.size() + 26) + int32(0) + int32(1) + int32(2013) + int32(0) + '\0' +
                              int32(input.size() + 5) + std::string(input) + '\0';
    require(!probes::mongodb_hello_in(reply + '\0'), "a reply with trailing bytes is rejected");
    return std::size_t{probes::mongodb_hello_in(input).has_value()} +
           probes::mongodb_hello_in(reply).has_value();
}

} // namespace fairway::fuzz
