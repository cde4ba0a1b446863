#include "policies/incidents/timeline.hpp"

#include <algorithm>

namespace fairway::policies {

void Timeline::add(Row row) {
    // The checks of a datacenter that dies fail within this time of each other.
    constexpr auto burst_lasts = 10s;
    if (row.alone) return append(std::move(row));
    Burst& burst = bursts_[{row.what, row.datacenter, row.drill}];
    if (std::chrono::abs(row.at - burst.began) >= burst_lasts) burst = {.began = row.at};
    if (burst.services.contains(row.service)) return append(std::move(row));
    if (burst.shown < examples) {
        ++burst.shown;
        if (!row.service.empty()) burst.services.insert(row.service);
        return append(std::move(row));
    }
    if (Row* summary = burst.summary ? find(*burst.summary) : nullptr) {
        ++summary->summarized;
        return;
    }
    burst.summary = added_;
    append(
        {.at = row.at, .what = row.what, .datacenter = row.datacenter, .drill = row.drill, .summarized = 1});
}

void Timeline::append(Row row) {
    ++added_;
    if (head_.size() < max_rows / 2) return head_.push_back(std::move(row));
    tail_.push_back(std::move(row));
    if (tail_.size() <= max_rows / 2) return;
    omitted_ += std::max<std::size_t>(tail_.front().summarized, 1);
    tail_.pop_front();
}

Timeline::Row* Timeline::find(std::size_t position) {
    if (position < head_.size()) return &head_[position];
    const std::size_t first = added_ - tail_.size();
    return position < first ? nullptr : &tail_[position - first];
}

std::vector<Timeline::Row> Timeline::rows() const {
    std::vector<Row> all = head_;
    all.insert(all.end(), tail_.begin(), tail_.end());
    return all;
}

} // namespace fairway::policies
