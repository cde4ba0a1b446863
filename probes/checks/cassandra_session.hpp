// A session with a Cassandra node: open, ask, leave.
#pragma once

#include "probes/checks/cassandra_wire.hpp"
#include "probes/checks/check.hpp"
#include "probes/glue/stream.hpp"

#include <optional>
#include <string>

namespace fairway::probes {

/// A problem, or an error of the node's, or the body of its answer.
struct CassandraAnswer {
    std::optional<Finding> problem; ///< the look is over
    std::optional<CqlError> error;
    std::string body;
    bool good() const { return !problem && !error; }
};

/// Belongs to its look. Destroying it closes the connection.
class CassandraSession {
  public:
    CassandraSession(const CassandraCheck& check, std::string password, Look at);

    Task<CassandraAnswer> open();
    Task<CassandraAnswer> ask(std::string query, CqlConsistency consistency); ///< only once open
    Finding leave(Finding found);                                             ///< as conclude()

  private:
    Task<CassandraAnswer> connect();
    Task<CassandraAnswer> agree();
    Task<CassandraAnswer> log_in(std::string authenticator);
    Task<CassandraAnswer> exchange(CqlOpcode opcode, std::string body);

    const CassandraCheck& check_;
    const std::string password_;
    Look at_;
    std::optional<Stream> stream_;
    CqlReader reader_;
    std::uint8_t version_ = 4;
    bool framed_ = false;
    CqlOpcode said_ = CqlOpcode::error; ///< what the last answer was
};

} // namespace fairway::probes
