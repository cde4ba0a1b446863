// The input is what a Kafka broker sends for correlation id 1. Every response goes to the parser of every
// supported API version.
#include "probes/checks/big_endian.hpp"
#include "probes/checks/kafka_wire.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

using probes::KafkaApi;

bool parse_kafka_body(KafkaApi api, std::int16_t version, std::string_view body) {
    switch (api) {
    case KafkaApi::metadata: return probes::kafka_metadata_in(version, body).has_value();
    case KafkaApi::sasl_handshake: return probes::kafka_handshake_in(body).has_value();
    case KafkaApi::describe_configs: return probes::kafka_minima_in(version, body).has_value();
    case KafkaApi::sasl_authenticate: return probes::kafka_login_in(body).has_value();
    case KafkaApi::describe_quorum: return probes::kafka_quorum_in(version, body).has_value();
    case KafkaApi::api_versions: break;
    }
    const auto offer = probes::kafka_offer_in(body);
    const probes::KafkaVersions ours = probes::spoken(KafkaApi::metadata);
    if (const auto chosen = offer ? offer->version(KafkaApi::metadata) : std::nullopt)
        require(*chosen >= ours.lowest && *chosen <= ours.highest, "the negotiated version is supported");
    return offer.has_value();
}

bool parse_kafka_response(std::string_view response) {
    bool accepted = false;
    for (const KafkaApi api :
         {KafkaApi::metadata, KafkaApi::sasl_handshake, KafkaApi::api_versions, KafkaApi::describe_configs,
          KafkaApi::sasl_authenticate, KafkaApi::describe_quorum}) {
        const auto body = probes::kafka_body(api, 1, response);
        const probes::KafkaVersions ours = probes::spoken(api);
        for (std::int16_t version = ours.lowest; body && version <= ours.highest; ++version)
            accepted |= parse_kafka_body(api, version, *body);
    }
    return accepted;
}

} // namespace

std::size_t check_kafka(std::string_view input) {
    probes::KafkaReader reader;
    std::string consumed;
    std::size_t accepted = 0;
    for (const std::string_view segment : segments(input, 1)) {
        reader.feed(segment);
        while (const auto response = reader.next()) {
            require(response->size() <= probes::KafkaReader::longest, "a response is within the limit");
            consumed += probes::counted(*response, 4);
            accepted += parse_kafka_response(*response);
        }
    }
    require(input.starts_with(consumed), "the responses are those that were sent");
    return accepted;
}

} // namespace fairway::fuzz
