// A session with a Kafka broker: open, ask, leave.
#pragma once

#include "probes/checks/check.hpp"
#include "probes/checks/kafka_wire.hpp"
#include "probes/glue/stream.hpp"

#include <optional>
#include <string>

namespace fairway::probes {

/// A problem, or the body of an answer in that version.
struct KafkaAnswer {
    std::optional<Finding> problem; ///< the look is over
    std::int16_t version = 0;
    std::string body;
    bool too_long = false; ///< beside a problem: longer than KafkaReader::longest, and not read
};

/// Belongs to its look. Destroying it closes the connection.
class KafkaSession {
  public:
    KafkaSession(const KafkaCheck& check, std::string password, Look at);

    Task<KafkaAnswer> open();
    bool offers(KafkaApi api) const { return offer_.version(api).has_value(); }
    std::int16_t version(KafkaApi api) const { return offer_.version(api).value_or(0); }
    Task<KafkaAnswer> ask(KafkaApi api, std::string body); ///< only once open
    Finding leave(Finding found);                          ///< as conclude()
    Stream hand_over() { return std::move(*stream_); }     ///< only once open; the session ends
    Duration round_trip() const { return round_trip_; }    ///< the shortest so far; only once open

  private:
    Task<KafkaAnswer> log_in();
    Task<KafkaAnswer> prove();
    Task<KafkaAnswer> exchange(std::string token); ///< a step of the login; its answer is the server's token

    const KafkaCheck& check_;
    const std::string password_;
    Look at_;
    std::optional<Stream> stream_;
    KafkaReader reader_;
    KafkaOffer offer_;
    std::int32_t asked_ = 0; ///< questions so far
    Duration round_trip_ = Duration::max();
};

/// What an error code says of `about`: "the topic orders".
Finding of_kafka_error(std::int16_t code, const std::string& about, Facts facts = {});

} // namespace fairway::probes
