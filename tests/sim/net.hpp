// The simulated network between name servers: streams that can be cut, one way too, and that deliver late
// what was held up, as TCP does.
//
// The net numbers the machines itself, because the nodes' own lists differ while one is added or removed.
#pragma once

#include "daemon/cluster/streams.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/timeline.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace fairway::sim {

class SimStreams;

class Net {
  public:
    /// `stands`: packets get from the one node to the other.
    Net(Timeline& timeline, std::function<bool(NodeIndex from, NodeIndex to)> stands, std::uint64_t seed)
        : timeline_(timeline), stands_(std::move(stands)), random_(seed) {}

    std::set<std::pair<NodeIndex, NodeIndex>> cut; ///< from, to: only the streams between nodes
    std::uint64_t bytes = 0;                       ///< carried so far
    /// Each message takes up to so much longer.
    Duration delay{};
    /// This share of the messages is lost once. TCP sends them again after 200 ms.
    double loss = 0;
    /// The streams have lines of their own, which stand when those of the users are cut.
    bool private_link = false;
    bool stands(NodeIndex from, NodeIndex to) const { return !cut.contains({from, to}) && stands_(from, to); }

  private:
    friend class SimStreams;
    struct Pipe { ///< one direction of a connection
        std::deque<std::string> held;
        Moment last{}; ///< when what was sent last arrives: nothing overtakes
    };
    struct Connection {
        std::map<NodeIndex, Pipe> to;
        std::size_t bytes_in_flight = 0;
    };
    using Pair = std::pair<NodeIndex, NodeIndex>;
    static Pair pair(NodeIndex a, NodeIndex b) { return {std::min(a, b), std::max(a, b)}; }
    void connect(NodeIndex a, NodeIndex b);
    void carry(NodeIndex from, NodeIndex to, std::string message);
    void retry(NodeIndex from, NodeIndex to, std::weak_ptr<Connection> c);
    void close(NodeIndex by, NodeIndex other);
    Duration latency() {
        const bool lost = loss > 0 && random_.chance(loss);
        return random_.between(3ms, 30ms + delay) + (lost ? 200ms : 0ms);
    }

    Timeline& timeline_;
    std::function<bool(NodeIndex, NodeIndex)> stands_;
    Random random_;
    std::map<NodeIndex, SimStreams*> processes_;
    std::map<Pair, std::shared_ptr<Connection>> connections_;
};

/// The streams of one process.
class SimStreams : public daemon::PeerStreams {
  public:
    /// `machines` has the net's number of each node in this process's list, and `self` is an index into it.
    SimStreams(Net& net, Loop& loop, NodeIndex self, std::vector<NodeIndex> machines);
    ~SimStreams() override;
    void open(Sink sink) override;
    void send(NodeIndex to, std::string message) override;
    void end(NodeIndex with) override;

  private:
    friend class Net;
    void try_all();
    std::optional<NodeIndex> listed_as(NodeIndex machine) const;

    Net& net_;
    Loop& loop_;
    NodeIndex self_;
    std::vector<NodeIndex> machines_;
    Sink sink_;
    Loop::HandlePtr trying_;
};

} // namespace fairway::sim
