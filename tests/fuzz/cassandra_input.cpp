// The input is what a Cassandra node sends. It is read as envelopes (protocol version 4), as frames (version
// 5), and inside valid frames, because a fuzzer rarely finds both checksums.
#include "probes/checks/cassandra_wire.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

std::vector<std::string> cql_bodies(const Segments& input, bool framed) {
    probes::CqlReader reader;
    if (framed) reader.expect_frames();
    std::vector<std::string> bodies;
    for (const std::string_view segment : input) {
        reader.feed(segment);
        while (auto message = reader.next()) bodies.push_back(std::move(message->body));
    }
    return bodies;
}

void parse_cql_body(std::string_view body) {
    probes::cql_offers_v5(body);
    if (const auto error = probes::cql_error_in(body)) {
        require(probes::code_of(*error).starts_with("0x"), "an error code is hexadecimal");
        require(error->replicas.has_value() == error->needed.has_value(), "replica counts come as a pair");
    }
    const auto result = probes::cql_rows_in(body);
    if (!result) return;
    require(probes::cql_has_rows(body), "a result with rows is recognized");
    for (const auto& row : result->rows)
        require(row.size() == result->columns.size(), "a row has a value for each column");
}

} // namespace

std::size_t check_cassandra(std::string_view input) {
    const auto bodies = cql_bodies(unsplit(input), false);
    const std::string frames = probes::cql_framed(input);
    require(bodies == cql_bodies(segments(input, 1), false), "segmentation does not change the messages");
    require(bodies == cql_bodies(segments(frames, 1), true), "framing does not change the messages");
    const auto unframed = cql_bodies(segments(input, 1), true);
    for (const std::string& body : bodies) parse_cql_body(body);
    for (const std::string& body : unframed) parse_cql_body(body);
    return bodies.size() + unframed.size();
}

} // namespace fairway::fuzz
