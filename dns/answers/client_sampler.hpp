// A sample of the clients that one worker has answered, for previews. No answer depends on it.
//
// offer() belongs to the worker, and neither locks nor allocates. One other thread at a time calls collect().
#pragma once

#include "dns/answers/client.hpp"
#include "dns/wire/query.hpp"

#include <atomic>
#include <vector>

namespace fairway::dns {

struct SampledAnswer {
    std::uint32_t counter = 0; ///< one of AnswerCounters
    std::uint32_t weight = 1;  ///< how many answers it stands for
    IpAddress resolver{};
    std::optional<IpAddress> subnet{};
};

class ClientSampler {
  public:
    /// Between two collections, further samples are dropped.
    static constexpr std::size_t capacity = 2048;

    /// `count` is the value of the answer's counter. Its multiples of the golden ratio are spread evenly, so
    /// clients that ask in turn are sampled alike.
    void offer(std::uint32_t counter, std::uint64_t count, const Query& query,
               const Client& client) noexcept {
        const std::uint32_t point = static_cast<std::uint32_t>(count) * 0x9e3779b9U;
        if (point <= lanes_[counter % lanes_.size()].limit.load(std::memory_order_relaxed)) [[unlikely]]
            take(counter, query, client);
    }

    /// Moves the samples to the end of `out`, and raises the rate where there were few.
    void collect(std::vector<SampledAnswer>& out);

  private:
    /// Each lane has its own rate, so that a busy service does not displace the quiet ones. Both threads
    /// change it. A lost change is harmless, because a sample records its rate.
    struct Lane {
        std::atomic<std::uint32_t> limit{UINT32_MAX}; ///< each leading zero halves the rate
        std::atomic<std::uint32_t> taken{0};          ///< since the last collection
    };

    void take(std::uint32_t counter, const Query& query, const Client& client) noexcept;

    std::array<Lane, 64> lanes_{};
    std::vector<SampledAnswer> ring_ = std::vector<SampledAnswer>(capacity);
    std::atomic<std::size_t> written_{0}, collected_{0};
};

} // namespace fairway::dns
