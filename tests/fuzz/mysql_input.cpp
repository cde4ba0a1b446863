// The input is what a MySQL server sends. Every packet goes to the parser of every packet type.
#include "probes/checks/gtid.hpp"
#include "probes/checks/mysql_wire.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

void check_gtids(const std::string& text) {
    for (const auto parse : {probes::mariadb_counts, probes::mysql_counts})
        require(parse(text, {}) == parse(text + "," + text, {}), "a repeated GTID counts once");
}

bool parse_mysql_payload(std::string_view payload) {
    const auto greeting = probes::greeting_in(payload);
    if (greeting) require(greeting->nonce.size() == 20, "a nonce has 20 bytes");
    bool accepted = greeting.has_value();
    accepted |= probes::error_in(payload).has_value();
    accepted |= probes::column_in(payload).has_value();
    accepted |= probes::is_end(payload);
    for (std::size_t columns = 1; columns <= 4; ++columns) {
        const auto row = probes::row_in(payload, columns);
        if (!row) continue;
        accepted = true;
        require(row->size() == columns, "a row has a value for each column");
        for (const auto& value : *row) check_gtids(value.value_or(""));
    }
    return accepted;
}

} // namespace

std::size_t check_mysql(std::string_view input) {
    probes::MysqlPackets reader;
    std::string consumed;
    std::size_t accepted = 0;
    for (const std::string_view segment : segments(input, 1)) {
        reader.feed(segment);
        while (const auto packet = reader.next()) {
            require(packet->payload.size() <= probes::MysqlPackets::longest, "a packet is within the limit");
            consumed += probes::framed(packet->payload, packet->number);
            accepted += parse_mysql_payload(packet->payload);
        }
        if (reader.oversize()) break;
    }
    require(input.starts_with(consumed), "the packets are those that were sent");
    return accepted;
}

} // namespace fairway::fuzz
