// Sends each waiting transition to one webhook: in order, many at a time where many wait. With
// `format: incidents` whole messages wait, and are sent one by one. What cannot be sent is retried, and
// dropped in the end.
#pragma once

#include "daemon/alerts/sender.hpp"

namespace fairway::daemon {

/// Queues a message. Any thread.
void enqueue(Receiver& webhook, Receiver::Waiting message);

class WebhookSender : Sender {
  public:
    WebhookSender(const client::Context& context, Sender::Setup setup) : Sender(context, std::move(setup)) {
        wake();
    }

    void wake(); ///< something was queued

  private:
    using Batch = std::vector<Receiver::Waiting>;
    Task<void> send_waiting();
    Batch next_batch();
    std::size_t remove(const Batch& some);
    client::Request request_for(const Batch& some);

    Task<void> task_;
};

} // namespace fairway::daemon
