#include "daemon/hooks/helper.hpp"

#include "daemon/hooks/child.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <list>
#include <stdexcept>
#include <utility>

namespace fairway::daemon {

namespace {

/// The helper's whole life: jobs in from the link, ends out to it.
class Helping {
  public:
    Helping(Descriptor link, Descriptor child_signal)
        : link_(std::move(link)), child_signal_(std::move(child_signal)) {}

    void run() {
        while (link_) {
            wait();
            take_jobs();
            for (auto& c : children_) serve(c);
            reap();
        }
        end_all();
    }

  private:
    void wait() {
        std::vector<pollfd> fds{{link_.fd(), POLLIN, 0}, {child_signal_.fd(), POLLIN, 0}};
        auto next = HookChild::Clock::now() + std::chrono::hours(1);
        for (const auto& c : children_) {
            if (c.input() >= 0) fds.push_back({c.input(), POLLOUT, 0});
            if (c.output() >= 0) fds.push_back({c.output(), POLLIN, 0});
            next = std::min({next, c.deadline(), c.progress_due()});
        }
        const auto left =
            std::chrono::ceil<std::chrono::milliseconds>(next - HookChild::Clock::now()).count();
        poll(fds.data(), fds.size(), static_cast<int>(std::max<std::int64_t>(left, 0)));
        signalfd_siginfo seen;
        while (read(child_signal_.fd(), &seen, sizeof seen) > 0) {} // which children it was, waitpid says
    }

    void take_jobs() {
        std::string message(most_message, '\0');
        for (;;) {
            const ssize_t n = recv(link_.fd(), message.data(), message.size(), MSG_DONTWAIT);
            if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
            if (n <= 0) return link_.reset();
            if (auto job = HookJob::unpack(std::string_view(message).substr(0, static_cast<std::size_t>(n))))
                begin(std::move(*job));
        }
    }

    void begin(HookJob job) {
        const std::uint64_t number = job.number;
        const auto announce = [&](pid_t group) {
            tell({number, false, {}, static_cast<std::uint64_t>(group)});
        };
        const HookChild& child = children_.emplace_back(std::move(job), announce);
        if (child.pid() > 0) return;
        tell(child.not_started());
        children_.pop_back();
    }

    void serve(HookChild& c) {
        if (c.input() >= 0) c.feed();
        if (c.output() >= 0) c.drain();
        if (HookChild::Clock::now() >= c.deadline()) c.overdue();
        // A daemon that does not read must not keep the helper from its deadlines.
        if (const auto progress = c.progress()) tell(*progress, MSG_DONTWAIT);
    }

    void reap() {
        int status = 0;
        for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
            const auto child = std::ranges::find(children_, pid, &HookChild::pid);
            if (child == children_.end()) continue;
            tell(child->reaped(status));
            children_.erase(child);
        }
    }

    void tell(const HookEnd& end, int flags = 0) {
        const std::string message = end.pack();
        if (link_) send(link_.fd(), message.data(), message.size(), MSG_NOSIGNAL | flags);
    }

    /// The daemon is gone: a step that is interrupted is run again with its id (L17), so none may run on
    /// unseen.
    void end_all() {
        for (auto& c : children_) c.overdue(); // What a hook leaves in its group is then killed, too.
        const auto patience = HookChild::Clock::now() + HookChild::grace;
        while (!children_.empty() && HookChild::Clock::now() < patience) {
            pollfd fd{child_signal_.fd(), POLLIN, 0};
            poll(&fd, 1, 100);
            reap();
        }
        for (auto& c : children_) c.abandon(SIGKILL);
    }

    Descriptor link_, child_signal_;
    std::list<HookChild> children_;
};

Descriptor watch_children() {
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    sigprocmask(SIG_BLOCK, &child, nullptr);
    return Descriptor(signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
}

[[noreturn]] void help(Descriptor link) {
    // Ctrl-C and the service manager's TERM reach the whole group: the daemon decides, the link tells us.
    for (int s : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) signal(s, SIG_IGN);
    prctl(PR_SET_NAME, "fairway-hooks");
    Helping(std::move(link), watch_children()).run();
    _exit(0);
}

std::pair<Descriptor, Descriptor> link_ends() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
        throw std::runtime_error(std::string("cannot make the hook helper's link: ") + std::strerror(errno));
    return {Descriptor(ends[0]), Descriptor(ends[1])};
}

/// The word that starts this program as a helper, whose link is its standard input; then how many descriptors
/// hooks may have.
constexpr const char* to_help = "--run-hooks";

/// What hooks start with; the daemon has more.
rlimit usual_descriptors{};

}

Helper start_helper() {
    getrlimit(RLIMIT_NOFILE, &usual_descriptors);
    auto [ours, its] = link_ends();
    std::fflush(nullptr); // what is not yet written is ours to write, once
    const pid_t pid = fork();
    if (pid < 0)
        throw std::runtime_error(std::string("cannot fork the hook helper: ") + std::strerror(errno));
    if (pid == 0) {
        ours.reset();
        help(std::move(its));
    }
    return {pid, std::move(ours)};
}

Helper start_helper_anew() {
    auto [ours, its] = link_ends();
    std::string name = "fairwayd", word = to_help, descriptors = std::to_string(usual_descriptors.rlim_cur);
    std::array<char*, 4> arguments{name.data(), word.data(), descriptors.data(), nullptr};
    posix_spawn_file_actions_t actions{};
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, its.fd(), STDIN_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    pid_t pid = -1; // the file may have been replaced since: this is the one that runs
    const int error = posix_spawn(&pid, "/proc/self/exe", &actions, nullptr, arguments.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error) throw std::runtime_error(std::string("cannot start a hook helper: ") + std::strerror(error));
    return {pid, std::move(ours)};
}

void help_if_started_to(int argc, char** argv) {
    if (argc != 3 || std::string_view(argv[1]) != to_help) return;
    rlimit limit{};
    if (const auto usual = std::strtoull(argv[2], nullptr, 10);
        getrlimit(RLIMIT_NOFILE, &limit) == 0 && usual > 0) {
        limit.rlim_cur = std::min<rlim_t>(usual, limit.rlim_max);
        setrlimit(RLIMIT_NOFILE, &limit);
    }
    Descriptor link(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    if (const Descriptor nothing(open("/dev/null", O_RDWR | O_CLOEXEC)); nothing)
        dup2(nothing.fd(), STDIN_FILENO);
    help(std::move(link));
}

} // namespace fairway::daemon
