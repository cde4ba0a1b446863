#include "daemon/controller/publisher.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace fairway::daemon {

namespace {

template<class T> void append(std::vector<T>& to, std::vector<T> from) {
    if (to.empty()) return to.swap(from);
    to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

}

Publisher::Ticket Publisher::queue(std::vector<ServiceIndex> plans, std::vector<AnswerCause> causes) {
    std::ranges::sort(plans);
    waiting_.push_back({++last_, std::move(plans), std::move(causes)});
    return last_;
}

void Publisher::renumber(const std::vector<ServiceIndex>& all) {
    new_names_ = true;
    out_ = {all.begin(), all.end()}; // what was answered is answered on
    for (auto& w : waiting_) w.plans.assign(out_.begin(), out_.end());
}

void Publisher::release(Ticket ticket, const policies::Engine& engine) {
    std::set<ServiceIndex> plans;
    std::vector<AnswerCause> causes;
    for (; waits(ticket); waiting_.pop_front()) {
        plans.insert(waiting_.front().plans.begin(), waiting_.front().plans.end());
        append(causes, std::move(waiting_.front().causes));
    }
    if (send(plans, engine)) explain(std::move(causes), true);
}

bool Publisher::publish(std::vector<ServiceIndex> plans, const std::vector<ServiceIndex>& urgent,
                        const policies::Engine& engine) {
    const std::set<ServiceIndex> at_once(urgent.begin(), urgent.end());
    std::erase_if(plans, [&](ServiceIndex s) { return held(s) && !at_once.contains(s); });
    return (!plans.empty() || waiting_.empty()) && send({plans.begin(), plans.end()}, engine);
}

void Publisher::explain(std::vector<AnswerCause> causes, bool published) {
    if (!published && !waiting_.empty()) append(waiting_.back().causes, std::move(causes));
    else if (published && outlets_.answered)
        for (const AnswerCause& cause : causes) outlets_.answered(cause);
}

bool Publisher::held(ServiceIndex s) const {
    return std::ranges::any_of(waiting_, [&](auto& w) { return std::ranges::binary_search(w.plans, s); });
}

bool Publisher::send(const std::set<ServiceIndex>& plans, const policies::Engine& engine) {
    const bool new_names = std::exchange(new_names_, false);
    if (plans.empty() && !new_names) return false;
    const std::vector<ServiceIndex> changed(plans.begin(), plans.end());
    ++generation_;
    out_.insert(plans.begin(), plans.end());
    if (outlets_.publish) outlets_.publish(changed, engine, generation_);
    return true;
}

} // namespace fairway::daemon
