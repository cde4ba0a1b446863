// Fuzz harnesses for the parsers of network protocols other than DNS. Each accepts any input, and aborts if a
// property does not hold. Each returns the number of messages that the parser accepted.
#pragma once

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <vector>

namespace fairway::fuzz {

std::size_t check_alertmanager(std::string_view input);
std::size_t check_cassandra(std::string_view input);
std::size_t check_http(std::string_view input);
std::size_t check_json(std::string_view input);
std::size_t check_kafka(std::string_view input);
std::size_t check_mongodb(std::string_view input);
std::size_t check_mysql(std::string_view input);
std::size_t check_node(std::string_view input);
std::size_t check_proxy(std::string_view input);
std::size_t check_resp(std::string_view input);
std::size_t check_team(std::string_view input);

inline void require(bool holds, const char* property) {
    if (holds) return;
    std::fprintf(stderr, "violated: %s\n", property);
    std::abort();
}

/// The results of successive reads from a connection. None is empty.
using Segments = std::vector<std::string_view>;

/// Splits the input into segments of `first`, `first` + 1, ... bytes.
inline Segments segments(std::string_view input, std::size_t first) {
    Segments all;
    for (std::size_t size = first; !input.empty(); ++size) {
        all.push_back(input.substr(0, size));
        input.remove_prefix(all.back().size());
    }
    return all;
}

inline Segments unsplit(std::string_view input) { return segments(input, input.size()); }

} // namespace fairway::fuzz
