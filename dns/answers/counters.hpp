// What a worker counts. One writer each, any number of readers; the reader sums over workers.
#pragma once

#include "dns/answers/answer.hpp"
#include "dns/answers/client_sampler.hpp"

#include <array>
#include <atomic>
#include <cstdlib>
#include <memory>
#include <vector>

namespace fairway::dns {

/// A number only its worker changes, so that an ordinary load and store will do.
class Counter {
  public:
    void add(std::uint64_t n) noexcept {
        value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
    }
    operator std::uint64_t() const noexcept { return value_.load(std::memory_order_relaxed); }

  private:
    std::atomic<std::uint64_t> value_{0};
};

/// The limit by which a TCP connection was closed.
enum class TcpEnd : std::uint8_t {
    idle,   ///< no whole query in time, or its answers not taken
    total,  ///< as old as one may become
    slow,   ///< answers waiting beyond what all clients together may leave
    crowd,  ///< the quietest of all, to make room
    client, ///< one too many of its client
    junk    ///< no DNS, or longer than any query
};
inline constexpr std::size_t tcp_ends = 6;

/// What is counted. `Number` is a worker's Counter, or a plain number in a sum.
template<class Number> struct CountFields {
    static constexpr std::size_t rcodes = 24; ///< up to BADCOOKIE (23)

    Number queries{}; ///< whatever arrived
    Number silent{};  ///< got no answer: not a query at all
    std::array<Number, rcodes> by_rcode{};
    Number truncated{};
    Number send_errors{};                ///< answers the kernel would not take
    std::array<Number, 4> by_cookie{};   ///< queries, by CookieState
    std::array<Number, 3> by_location{}; ///< answers, by Location; those that need none are not counted
    std::array<Number, RateLimitSettings::classes> slipped{}, dropped{}; ///< by the class limited
    Number connections{}, ended{};         ///< TCP: accepted, and no longer there
    std::array<Number, tcp_ends> closed{}; ///< TCP: by TcpEnd

    template<class Other> CountFields& operator+=(const CountFields<Other>& o) {
        const auto add = [](auto& to, const auto& from) {
            for (std::size_t i = 0; i < to.size(); ++i) to[i] += from[i];
        };
        queries += o.queries;
        silent += o.silent;
        add(by_rcode, o.by_rcode);
        truncated += o.truncated;
        send_errors += o.send_errors;
        add(by_cookie, o.by_cookie);
        add(by_location, o.by_location);
        add(slipped, o.slipped);
        add(dropped, o.dropped);
        connections += o.connections;
        ended += o.ended;
        add(closed, o.closed);
        return *this;
    }
};

/// Sums at one moment, as metrics show them.
using Counts = CountFields<std::uint64_t>;

/// A worker's counters of the answers of services, by their numbers (AnswerCounters). The memory is reserved
/// at once, and the system provides a page when it is first written.
class ServiceCounters {
  public:
    static constexpr std::uint32_t capacity = 1 << 18;

    ServiceCounters() : values_(static_cast<std::uint64_t*>(std::calloc(capacity, sizeof(std::uint64_t)))) {
        if (!values_) throw std::bad_alloc();
    }
    /// Returns the new value.
    std::uint64_t count(std::uint32_t number) noexcept {
        const std::atomic_ref value(values_.get()[number % capacity]);
        const std::uint64_t next = value.load(std::memory_order_relaxed) + 1;
        value.store(next, std::memory_order_relaxed);
        return next;
    }
    /// Adds the first sums.size() counters.
    void add_to(std::vector<std::uint64_t>& sums) const {
        for (std::size_t i = 0; i < std::min<std::size_t>(sums.size(), capacity); ++i)
            sums[i] += std::atomic_ref(values_.get()[i]).load(std::memory_order_relaxed);
    }

  private:
    struct Free {
        void operator()(void* memory) const { std::free(memory); }
    };
    std::unique_ptr<std::uint64_t, Free> values_;
};

/// Aligned so that two workers never share a cache line.
struct alignas(64) Counters : CountFields<Counter> {
    ServiceCounters services;
    mutable ClientSampler clients; ///< its reader empties it

    void count(const Reply& reply, const Query& query, const Client& client) noexcept {
        if (reply.limited)
            (reply.size ? slipped : dropped)[static_cast<std::size_t>(reply.limited_as)].add(1);
        if (reply.cookie != CookieState::none) by_cookie[static_cast<std::size_t>(reply.cookie)].add(1);
        if (reply.size == 0) {
            if (!reply.limited) silent.add(1);
            return;
        }
        by_rcode[static_cast<std::size_t>(reply.rcode)].add(1);
        if (reply.truncated) truncated.add(1);
        if (reply.answered[0]) count_service(reply.answered[0], query, client);
        if (reply.answered[1]) count_service(reply.answered[1], query, client);
        if (reply.location != Location::not_needed)
            by_location[static_cast<std::size_t>(reply.location)].add(1);
    }
    Counts read() const { return Counts() += *this; }

  private:
    void count_service(std::uint32_t counter, const Query& query, const Client& client) noexcept {
        const std::uint64_t answers = services.count(counter);
        clients.offer(counter, answers, query, client);
    }
};

} // namespace fairway::dns
