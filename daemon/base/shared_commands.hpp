// The recent commands of this name server, which the other nodes of its cluster receive for their reports.
// Any thread may use it.
#pragma once

#include "daemon/base/journal_entry.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <vector>

namespace fairway::daemon {

class SharedCommands {
  public:
    /// A node that was away receives this many when it connects.
    static constexpr std::size_t kept = 500;

    void add(JournalEntry command) {
        const std::lock_guard lock(mutex_);
        commands_.push_back(std::move(command));
        if (commands_.size() > kept) commands_.pop_front();
        ++added_;
    }

    /// Returns the commands after the first `sent`, and advances that count.
    std::vector<JournalEntry> after(std::size_t& sent) const {
        const std::lock_guard lock(mutex_);
        const std::size_t fresh = std::min(added_ - sent, commands_.size());
        sent = added_;
        return {commands_.end() - static_cast<std::ptrdiff_t>(fresh), commands_.end()};
    }

  private:
    mutable std::mutex mutex_;
    std::deque<JournalEntry> commands_;
    std::size_t added_ = 0;
};

} // namespace fairway::daemon
