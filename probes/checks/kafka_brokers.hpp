// What the probes of one thread remember of each Kafka broker, whichever check they belong to.
//
// With ZooKeeper, DescribeConfigs occupies one of the broker's few request handlers until ZooKeeper responds,
// even after the client has gone. So at most one is outstanding, and its connection outlives a probe that has
// timed out.
#pragma once

#include "probes/async/group.hpp"
#include "probes/glue/stream.hpp"

#include <map>
#include <optional>
#include <string>

namespace fairway::probes {

class KafkaBrokers {
  public:
    explicit KafkaBrokers(Loop& loop) : loop_(loop), waiting_(loop) {}

    bool may_ask(const SocketAddress& broker) const;
    /// For how long it has owed a response to DescribeConfigs.
    Duration overdue(const SocketAddress& broker) const;
    void asked(const SocketAddress& broker);
    /// It has responded, or its process is gone.
    void released(const SocketAddress& broker);
    /// Keeps the connection of a probe that has ended before the response, until that arrives.
    void await_response(const SocketAddress& broker, Stream stream);

    /// min.insync.replicas of a topic, as the broker has reported it in the last ten minutes.
    std::optional<std::size_t> minimum(const SocketAddress& broker, const std::string& topic) const;
    void note_minimum(const SocketAddress& broker, const std::string& topic, std::size_t replicas);

  private:
    struct Request {
        Instant first{}, last{}; ///< when it was sent
        Instant repeat_at = Instant::max();
    };
    struct Minimum {
        std::size_t replicas = 1;
        Instant expires{};
    };
    Task<void> listen(SocketAddress broker, Stream stream, Instant sent);

    Loop& loop_;
    std::map<SocketAddress, Request> unanswered_;
    std::map<std::pair<SocketAddress, std::string>, Minimum> minima_;
    TaskGroup waiting_;
};

} // namespace fairway::probes
