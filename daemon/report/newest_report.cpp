#include "daemon/report/newest_report.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/report/strangers.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

namespace fairway::daemon {

NewestReport::Ptr NewestReport::fresh() {
    const bool good = made_ && !changed_ && clock_().mono - made_->at.mono < good_for;
    if (good) return made_;
    changed_ = false;
    return made_ = std::make_shared<policies::Report>(make_(take_unread()));
}

/// The previous report if no reader has it, or else an empty one. A renewal takes a third of the time.
policies::Report NewestReport::take_unread() {
    const std::lock_guard hold(mutex_);
    const long own = 1 + (last_ == made_ ? 1 : 0) + (told_of_ == made_ ? 1 : 0);
    if (!made_ || made_.use_count() > own) return {};
    std::atomic_thread_fence(std::memory_order_acquire); // The last reader has released it in another thread.
    if (last_ == made_) last_.reset();
    if (told_of_ == made_) told_of_.reset();
    return std::move(*std::const_pointer_cast<policies::Report>(std::exchange(made_, nullptr)));
}

NewestReport::Latest NewestReport::latest() {
    auto answer = control_.ask([this] { return fresh(); }, patience);
    std::lock_guard hold(mutex_);
    if (answer) last_ = *answer;
    if (!last_) return {};
    return {last_, std::max(clock_().mono - last_->at.mono, Duration::zero())};
}

NewestReport::Latest NewestReport::latest_for_strangers() {
    Latest latest = this->latest();
    const std::lock_guard hold(mutex_);
    if (latest.report && told_of_ != latest.report) {
        told_.reset(); // before there are two
        told_ = std::make_shared<const policies::Report>(for_strangers(*latest.report));
        told_of_ = latest.report;
    }
    if (latest.report) latest.report = told_;
    return latest;
}

std::shared_ptr<const std::string> NewestReport::json(const Ptr& report) {
    const auto known = [&] {
        for (const Written& w : written_)
            if (auto text = w.text.lock(); text && w.of.lock() == report) return text;
        return std::shared_ptr<const std::string>();
    };
    {
        const std::lock_guard hold(mutex_);
        if (auto text = known()) return text;
    }
    auto text = std::make_shared<const std::string>(unmarked(to_json(*report)));
    const std::lock_guard hold(mutex_);
    if (auto others = known()) return others;
    std::ranges::rotate(written_, written_.end() - 1);
    written_.front() = {report, text};
    return text;
}

} // namespace fairway::daemon
