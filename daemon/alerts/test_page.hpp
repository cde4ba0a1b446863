// Sends one Alertmanager a test page, watches its counters, and resolves the page. A job of the HTTP client.
#pragma once

#include "daemon/alerts/delivery.hpp"
#include "daemon/alerts/sender.hpp"

namespace fairway::daemon {

class TestPageSender : Sender {
  public:
    struct Order {
        /// The members of a cluster notify only once for equal labels, so each gets another id.
        std::string id;
        std::string operator_name;
        Duration timeout;
        std::function<void(const PageDelivery&)> done; ///< called in the control thread
    };
    TestPageSender(const client::Context& context, Sender::Setup setup, Order order);

  private:
    Task<void> run();
    Task<PageDelivery> test();
    Task<client::Response> get(std::string path);
    Task<std::optional<DeliveryCounters>> read_counters();
    Task<std::string> send(bool firing);
    Task<std::string> review_route();
    Task<PageDelivery> await_delivery(DeliveryCounters before);
    std::map<std::string, std::string> labels() const;
    std::string message(bool firing) const;

    const Order order_;
    WallTime::duration ahead_{}; ///< how far Alertmanager's clock is ahead of ours
    std::string unreadable_;     ///< why the counters were not read
    std::optional<Integrations> integrations_;
    bool may_be_muted_ = false; ///< Its time intervals cannot be evaluated.
    int members_ = 1;           ///< of its cluster
    Task<void> task_ = run();
};

} // namespace fairway::daemon
