#include "dns/tables/client_tables.hpp"

namespace fairway::dns {

ClientTablePtr ClientTables::share(ClassTable table, RoundTrips round_trips, const SubnetGuard& guard) {
    const std::uint64_t hash = table.hash();
    const auto [first, last] = known_.equal_range(hash);
    for (auto i = first; i != last; ++i)
        if (auto one = i->second.lock(); one && one->has(table, round_trips, guard)) return one;
    if (known_.size() >= forget_at_) forget_unused();
    const auto one = std::make_shared<ClientTable>(std::move(table), round_trips, guard);
    known_.emplace(hash, one);
    narrow_.emplace_back(one);
    return one;
}

// When there are twice as many as were in use the last time: so its cost is spread over those that came
// since.
void ClientTables::forget_unused() {
    std::erase_if(known_, [](const auto& entry) { return entry.second.expired(); });
    std::erase_if(narrow_, [](const auto& table) { return table.expired(); });
    forget_at_ = 2 * known_.size() + 64;
}

void ClientTables::widen(const NetworkTable& classes, const Clients& clients, std::size_t count) {
    if (narrow_.empty() || count == 0) return;
    std::size_t bytes = 0;
    for (const auto& [hash, known] : known_)
        if (const auto table = known.lock(); table && table->owned_) bytes += table->owned_->bytes();
    for (; !narrow_.empty() && count > 0 && bytes < most_bytes; narrow_.pop_front()) {
        const auto table = narrow_.front().lock();
        if (!table) continue;
        std::vector<ClientClassIndex> answers(clients.classes.size());
        for (ClientClassIndex k = 0; k < answers.size(); ++k)
            if (!table->is_unlocated(k, clients))
                answers[k] = static_cast<ClientClassIndex>(table->of_class(k) + 1);
        table->owned_ = std::make_unique<const NetworkTable>(classes, answers);
        table->by_answer_.store(table->owned_.get(), std::memory_order_release);
        bytes += table->owned_->bytes();
        --count;
    }
}

} // namespace fairway::dns
