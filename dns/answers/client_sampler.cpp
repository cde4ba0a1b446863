#include "dns/answers/client_sampler.hpp"

#include "dns/answers/resolution.hpp"

#include <algorithm>
#include <bit>

namespace fairway::dns {

namespace {

/// A lane halves its rate after this many samples, so the cost does not grow with the traffic.
constexpr std::uint32_t samples_per_rate = 32;

} // namespace

[[gnu::noinline]] void ClientSampler::take(std::uint32_t counter, const Query& query,
                                           const Client& client) noexcept {
    Lane& lane = lanes_[counter % lanes_.size()];
    const std::uint32_t limit = lane.limit;
    const std::uint32_t taken = lane.taken + 1;
    lane.taken.store(taken, std::memory_order_relaxed);
    if (taken % samples_per_rate == 0) lane.limit = std::max(limit / 2, 1U);
    const std::size_t next = written_;
    if (next - collected_ == capacity) return;
    SampledAnswer sample{counter, 1U << std::countl_zero(limit), client.address};
    if (const Whereabouts at = whereabouts(query, client); at.told) sample.subnet = at.address;
    ring_[next % capacity] = sample;
    written_.store(next + 1, std::memory_order_release);
}

void ClientSampler::collect(std::vector<SampledAnswer>& out) {
    const std::size_t end = written_;
    for (std::size_t n = collected_; n != end; ++n) out.push_back(ring_[n % capacity]);
    collected_ = end;
    for (Lane& lane : lanes_) {
        if (lane.taken == 0) lane.limit = UINT32_MAX;
        else if (lane.taken < samples_per_rate / 2) lane.limit = (lane.limit << 1U) | 1U;
        lane.taken = 0;
    }
}

} // namespace fairway::dns
