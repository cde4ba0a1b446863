#include "daemon/http/response_queue.hpp"

#include "config/message.hpp"
#include "daemon/base/memory.hpp"

namespace fairway::daemon {

namespace {

HttpResponse come_again() {
    return {503, R"({"error":"too many large responses are in progress; try again in a moment"})"};
}

/// Octets of an answer beyond which memory is given back at once: the next may be long in coming. Making a
/// what-if takes a hundred times its text.
constexpr std::size_t large = std::size_t{128} << 10;
}

void ResponseQueue::close() {
    const std::lock_guard hold(mutex_);
    stop_ = true;
    for (const auto& [what, order] : orders_) order->made.set_value(come_again());
    orders_.clear();
}

std::string ResponseQueue::title(const HttpRequest& request) {
    std::string all = request.path;
    for (const auto& [key, value] : request.query) all += '\n' + key + '=' + value;
    return all;
}

std::shared_ptr<ResponseQueue::Order> ResponseQueue::ordered(const std::string& what, Make make) {
    const std::lock_guard hold(mutex_);
    if (!orders_.contains(what)) {
        if (stop_ || orders_.size() >= most_waiting) return nullptr;
        orders_.emplace(what, std::make_shared<Order>(Order{std::move(make)}));
        queue_.post([this, what] { write(what); });
    }
    ++orders_[what]->wanted;
    return orders_[what];
}

HttpResponse ResponseQueue::answer(const std::string& what, Make make, std::chrono::milliseconds at_most) {
    const auto order = ordered(what, std::move(make));
    if (!order) return come_again();
    const bool ready = order->answer.wait_for(at_most) == std::future_status::ready;
    {
        const std::lock_guard hold(mutex_);
        --order->wanted;
    }
    return ready ? order->answer.get() : come_again();
}

void ResponseQueue::write(const std::string& what) {
    std::unique_lock hold(mutex_);
    const auto taken = orders_.extract(what);
    if (!taken || taken.mapped()->wanted == 0) return; // nobody waits any more
    hold.unlock();
    Order& order = *taken.mapped();
    std::size_t size = 0;
    try {
        HttpResponse r = order.make();
        if (!r.more && !r.shared) r.shared = std::make_shared<const std::string>(unmarked(std::move(r.body)));
        size = r.shared ? r.shared->size() : 0;
        order.made.set_value(std::move(r));
    } catch (const std::exception&) { order.made.set_exception(std::current_exception()); }
    order.make = nullptr;
    if (size >= large) give_back_heap();
}

} // namespace fairway::daemon
