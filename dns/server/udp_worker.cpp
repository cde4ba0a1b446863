#include "dns/server/udp_worker.hpp"

#include "dns/server/rate_limit.hpp"
#include "dns/server/threads.hpp"
#include "dns/server/udp_outbox.hpp"
#include "dns/server/waiting_room.hpp"

#include <poll.h>
#include <sys/time.h>

#include <cerrno>
#include <csignal>
#include <ctime>

namespace fairway::dns {
namespace {

// Enough to spread the cost of a system call thin, and few enough that a batch stays in the second-level
// cache.
constexpr unsigned batch = UdpOutbox::capacity;
// The longest answer, rounded up to an odd number of cache lines: an even one would put every message's first
// line into the same few cache sets.
constexpr std::size_t buffer_size = 21 * 64;
static_assert(buffer_size >= max_udp);
inline IpAddress address_of(const sockaddr_in6& peer) {
    IpAddress a;
    if (peer.sin6_family == AF_INET6) {
        a.family = Family::v6;
        std::memcpy(a.bytes.data(), &peer.sin6_addr, 16);
    } else std::memcpy(a.bytes.data(), &reinterpret_cast<const sockaddr_in&>(peer).sin_addr, 4);
    return a;
}
// How long an idle worker may hold on to a snapshot that has been replaced.
constexpr timeval idle_wake{1, 0};
// Who may wait for a service that is not decided yet: more resolvers than ask one worker for a name within a
// second. Some 1.5 MB, of which nothing is touched where nobody waits.
constexpr std::size_t waiting_seats = 2048;

// This signal ends a worker's wait in recvmmsg, which is never restarted on a socket with a timeout. A
// shutdown() would make the socket readable for ever, also for systemd and the other process of an upgrade.
constexpr int wake_signal = SIGURG;

void accept_wake_signal() {
    struct sigaction action {};
    action.sa_handler = [](int) {};
    action.sa_flags = SA_RESTART;
    sigaction(wake_signal, &action, nullptr);
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, wake_signal);
    pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

} // namespace

struct UdpWorker::Loop {
    Loop(Descriptor s, Handover& h, unsigned workers, std::uint64_t seed)
        : socket(std::move(s)),
          handover(h),
          random(seed),
          limiter(workers, random.next()),
          buffers(new std::uint8_t[batch * buffer_size]),
          queries(new Query[batch]),
          waiting(waiting_seats) {
        for (unsigned i = 0; i < batch; ++i) {
            incoming_data[i] = {&buffers[i * buffer_size], buffer_size};
            msghdr& m = incoming[i].msg_hdr;
            m.msg_name = &peers[i];
            m.msg_namelen = sizeof peers[i];
            m.msg_iov = &incoming_data[i];
            m.msg_iovlen = 1;
        }
        setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &idle_wake, sizeof idle_wake);
        handover.refresh(snapshot);
    }

    void run() {
        accept_wake_signal();
        while (!stopping.load(std::memory_order_relaxed)) {
            const int n = receive();
            handover.refresh(snapshot);
            if (n > 0) {
                answer_batch(static_cast<unsigned>(n));
                send();
            }
            if (!waiting.empty()) answer_waiting(false);
        }
        answer_waiting(true);
    }

    void send() {
        if (const unsigned refused = outbox.send(socket.fd())) counters.send_errors.add(refused);
    }

    int receive(int how) { return recvmmsg(socket.fd(), incoming, batch, how, nullptr); }

    // Whoever sleeps answers later by the time it takes to be woken: an operator may have us look on for a
    // while.
    int receive() {
        if (!waiting.empty()) { // a new snapshot wakes nobody
            pollfd ready{socket.fd(), POLLIN, 0};
            poll(&ready, 1, static_cast<int>(waiting.glance.count()));
            return receive(MSG_DONTWAIT);
        }
        const Duration spin = snapshot->fixed->settings.spin;
        if (spin > Duration::zero()) {
            const auto until = std::chrono::steady_clock::now() + spin;
            do {
                const int n = receive(MSG_DONTWAIT);
                if (n > 0 || errno != EAGAIN) return n;
            } while (std::chrono::steady_clock::now() < until);
        }
        return receive(MSG_WAITFORONE);
    }

    // Four rounds, so that the memory the next one needs is on its way meanwhile.
    void answer_batch(unsigned n) {
        counters.queries.add(n);
        look_at_clocks();
        for (unsigned i = 0; i < n; ++i) {
            asked[i] = read_query({&buffers[i * buffer_size], incoming[i].msg_len}, queries[i]);
            if (asked[i]) prefetch_names(queries[i], *snapshot);
        }
        for (unsigned i = 0; i < n; ++i)
            if (asked[i]) prefetch_nodes(queries[i], *snapshot);
        for (unsigned i = 0; i < n; ++i)
            if (asked[i]) prefetch_services(queries[i], *snapshot);
        for (unsigned i = 0; i < n; ++i) answer_one(i);
    }

    void look_at_clocks() {
        unix_time = static_cast<std::uint32_t>(time(nullptr)); // by the vDSO, no system call
        limiting = snapshot->fixed->settings.rate_limit.on();
        if (limiting) now = RateLimiter::Clock::now();
    }

    // Those whose service is decided by now, and those who have waited for long enough. The buffers are free
    // between two batches.
    void answer_waiting(bool all) {
        const auto clock = waiting.clock();
        if (!all && !waiting.due(snapshot->generation, clock)) return;
        look_at_clocks();
        unsigned n = 0;
        waiting.review(snapshot->generation, [&](const auto& guest) {
            std::uint8_t* const buffer = &buffers[n * buffer_size];
            const Client client{address_of(guest.whose), Client::Transport::udp, 0, unix_time};
            const std::span<std::uint8_t> out{buffer, max_udp};
            Reply reply = answer(guest.query, guest.message(), *snapshot, client, random, out);
            if (reply.waits && !all && clock < guest.until) return false;
            if (limiting)
                reply = limiter.limit(reply, guest.query, guest.message(), *snapshot, client, now, out);
            counters.count(reply, guest.query, client);
            if (!reply.size) return true;
            peers[n] = guest.whose;
            outbox.add(peers[n], buffer, reply.size);
            if (++n < batch) return true;
            send();
            n = 0;
            return true;
        });
        send();
    }

    void answer_one(unsigned i) {
        std::uint8_t* const buffer = &buffers[i * buffer_size];
        incoming[i].msg_hdr.msg_namelen = sizeof peers[i];
        Reply reply;
        const Client client{address_of(peers[i]), Client::Transport::udp, 0, unix_time};
        if (asked[i]) {
            const Bytes message{buffer, incoming[i].msg_len};
            const std::span<std::uint8_t> out{buffer, max_udp};
            reply = answer(queries[i], message, *snapshot, client, random, out);
            if (reply.waits && waiting.take(queries[i], buffer, peers[i])) return;
            if (limiting) reply = limiter.limit(reply, queries[i], message, *snapshot, client, now, out);
        }
        counters.count(reply, queries[i], client);
        if (reply.size) outbox.add(peers[i], buffer, reply.size);
    }

    Descriptor socket;
    Handover& handover;
    Random random;
    RateLimiter limiter;
    std::uint32_t unix_time = 0;        // of the batch, as is ...
    RateLimiter::Clock::time_point now; // ... this, while responses are limited
    bool limiting = false;
    SnapshotPtr snapshot;
    Counters counters;
    std::atomic<bool> stopping{false};
    std::unique_ptr<std::uint8_t[]> buffers;
    std::unique_ptr<Query[]> queries;
    WaitingRoom<sockaddr_in6> waiting;
    bool asked[batch];
    sockaddr_in6 peers[batch]; // large enough for either family
    iovec incoming_data[batch];
    mmsghdr incoming[batch]{};
    UdpOutbox outbox;
};

UdpWorker::UdpWorker(Descriptor socket, Handover& handover, unsigned workers, std::uint64_t seed)
    : loop_(std::make_unique<Loop>(std::move(socket), handover, workers, seed)),
      thread_(start_thread("dns-udp", [this] { loop_->run(); })) {}

UdpWorker::~UdpWorker() {
    if (!loop_->stopping.exchange(true)) pthread_kill(thread_.native_handle(), wake_signal);
    left();
}

// An idle worker notices it within `idle_wake`.
void UdpWorker::leave() { loop_->stopping = true; }

void UdpWorker::left() {
    if (thread_.joinable()) thread_.join();
}

const Descriptor& UdpWorker::socket() const { return loop_->socket; }

const Counters& UdpWorker::counters() const { return loop_->counters; }

} // namespace fairway::dns
