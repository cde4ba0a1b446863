#include "probes/async/wait.hpp"

namespace fairway {

void Alarm::ring() {
    rung_ = true;
    if (waiter_) wait(loop_.now().mono, waiter_);
}

void Alarm::wait(Instant until, std::coroutine_handle<> h) {
    waiter_ = h;
    loop_.restart(timer_, rung_ ? loop_.now().mono : until, [h] { h.resume(); });
}

} // namespace fairway
