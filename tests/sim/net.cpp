#include "tests/sim/net.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace fairway::sim {

constexpr std::size_t most_in_flight = 4'000'000;

void Net::connect(NodeIndex a, NodeIndex b) {
    if (!processes_.contains(a) || !processes_.contains(b) || connections_.contains(pair(a, b))) return;
    if (!stands(a, b) || !stands(b, a)) return;
    SimStreams &caller = *processes_.at(a), &called = *processes_.at(b);
    if (!called.listed_as(a)) return;
    connections_[pair(a, b)] = std::make_shared<Connection>();
    caller.sink_.opened(*caller.listed_as(b));
    called.sink_.opened(*called.listed_as(a));
}

void Net::carry(NodeIndex from, NodeIndex to, std::string message) {
    const auto found = connections_.find(pair(from, to));
    if (found == connections_.end()) return;
    const std::shared_ptr<Connection> c = found->second;
    Pipe& pipe = c->to[to];
    const bool waits = !pipe.held.empty();
    if (waits || !stands(from, to)) {
        pipe.held.push_back(std::move(message));
        if (!waits) retry(from, to, c);
        return;
    }
    bytes += message.size();
    // Nodes that keep answering each other would fill the memory.
    if ((c->bytes_in_flight += message.size()) > most_in_flight)
        throw std::runtime_error("the nodes flood each other with messages");
    pipe.last = std::max(pipe.last, timeline_.now() + latency());
    timeline_.at(pipe.last, [this, from, to, weak = std::weak_ptr(c), m = std::move(message)] {
        const auto there = processes_.find(to);
        if (const auto open = weak.lock()) open->bytes_in_flight -= m.size();
        if (weak.lock() && there != processes_.end())
            there->second->sink_.received(*there->second->listed_as(from), m);
    });
}

void Net::retry(NodeIndex from, NodeIndex to, std::weak_ptr<Connection> c) {
    timeline_.at(timeline_.now() + 200ms, [this, from, to, c] {
        const auto lives = c.lock();
        if (!lives) return;
        if (!stands(from, to)) return retry(from, to, c);
        for (std::string& message : std::exchange(lives->to[to].held, {}))
            carry(from, to, std::move(message));
    });
}

void Net::close(NodeIndex by, NodeIndex other) {
    const auto found = connections_.find(pair(by, other));
    if (found == connections_.end()) return;
    connections_.erase(found);
    if (!stands(by, other)) return; // the other side finds out by itself
    timeline_.at(timeline_.now() + latency(), [this, by, other] {
        const auto there = processes_.find(other);
        if (there == processes_.end() || connections_.contains(pair(by, other))) return;
        if (const auto n = there->second->listed_as(by))
            there->second->sink_.ended(*n, "the connection was closed");
    });
}

SimStreams::SimStreams(Net& net, Loop& loop, NodeIndex self, std::vector<NodeIndex> machines)
    : net_(net), loop_(loop), self_(self), machines_(std::move(machines)) {}

SimStreams::~SimStreams() {
    net_.processes_.erase(machines_[self_]);
    for (const NodeIndex other : machines_) net_.close(machines_[self_], other);
}

std::optional<NodeIndex> SimStreams::listed_as(NodeIndex machine) const {
    const auto found = std::ranges::find(machines_, machine);
    if (found == machines_.end()) return std::nullopt;
    return static_cast<NodeIndex>(found - machines_.begin());
}

void SimStreams::open(Sink sink) {
    sink_ = std::move(sink);
    net_.processes_[machines_[self_]] = this;
    try_all();
}

void SimStreams::try_all() {
    trying_ = loop_.after(500ms, [this] {
        const auto spent = std::move(trying_); // alive until we are done: it is what called us
        for (std::size_t n = self_ + 1u; n < machines_.size(); ++n)
            net_.connect(machines_[self_], machines_[n]);
        try_all();
    });
}

void SimStreams::send(NodeIndex to, std::string message) {
    net_.carry(machines_[self_], machines_[to], std::move(message));
}
void SimStreams::end(NodeIndex with) { net_.close(machines_[self_], machines_[with]); }

} // namespace fairway::sim
