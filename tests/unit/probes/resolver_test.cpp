// The resolver against a name server of the test's own, in a namespace where it has port 53 and the files of
// /etc.
#include "probes/glue/resolver.hpp"

#include "probes/uv_loop.hpp"
#include "probes/worker.hpp"
#include "tests/unit/needs.hpp"
#include "tests/unit/probes/fault_server.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <fstream>
#include <mutex>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace fairway;
using namespace fairway::probes;
using namespace fairway::testing;

namespace {

std::string wire(const std::string& name) {
    std::string out;
    for (std::size_t at = 0; at < name.size();) {
        const std::size_t dot = std::min(name.find('.', at), name.size());
        out += static_cast<char>(dot - at) + name.substr(at, dot - at);
        at = dot + 1;
    }
    return out + '\0';
}

std::string record(const std::string& owner, char type, char ttl, const std::string& data) {
    return wire(owner) + std::string{0, type, 0, 1, 0, 0, 0, ttl, 0, static_cast<char>(data.size())} + data;
}

/// "lb.vendor.test" moves in 7 s, and leads to an address that is good for 100 s; "slow.test" takes a while.
/// No other name exists.
class NameServer {
  public:
    std::ptrdiff_t times_asked(const std::string& name) {
        const std::lock_guard hold(mutex_);
        return std::ranges::count(asked_, wire(name));
    }
    bool was_asked(const std::string& name) { return times_asked(name) > 0; }

  private:
    std::string answer(const std::string& query) {
        constexpr char a = 1, cname = 5;
        const std::string name = query.substr(12, query.find('\0', 12) - 11);
        {
            const std::lock_guard hold(mutex_);
            asked_.push_back(name);
        }
        const bool v4 = query[12 + name.size() + 1] == a;
        std::string records;
        char count = 0;
        if (name == wire("lb.vendor.test")) {
            records = record("lb.vendor.test", cname, 7, wire("edge.vendor.test"));
            if (v4) records += record("edge.vendor.test", a, 100, {'\xc0', 0, 2, 1});
            count = v4 ? 2 : 1;
        } else if (name == wire("slow.test")) {
            usleep(200'000);
            if (v4) records = record("slow.test", a, 100, {'\xc0', 0, 2, 2}), count = 1;
        }
        const char rcode = name == wire("lb.vendor.test") || name == wire("slow.test") ? 0 : 3;
        return query.substr(0, 2) +
               std::string{'\x81', static_cast<char>(0x80 | rcode), 0, 1, 0, count, 0, 0, 0, 0} +
               query.substr(12, name.size() + 4) + records;
    }
    std::mutex mutex_;
    std::vector<std::string> asked_;
    DatagramServer server_{[this](const std::string& q) { return answer(q); }, 53};
};

Task<void> finish(UvLoop& loop, Task<Resolution> asking, Resolution& out) {
    out = co_await asking;
    loop.stop();
}

/// With a reload while the query is under way, if told so.
Resolution ask(UvLoop& loop, Resolver& resolver, const std::string& name, bool reload = false) {
    Resolution out;
    Task<void> task = finish(loop, resolver.resolve(name, Family::v4), out);
    task.start();
    const auto soon = loop.after(50ms, [&] {
        if (reload) resolver.reload();
    });
    const auto too_long = loop.after(20s, [&] { loop.stop(); });
    loop.run();
    return out;
}

bool is(const Resolution& r, const char* address) {
    return r.addresses == std::vector{IpAddress::parse(address).value()};
}

/// How often members change while a worker asks for a slow name; its first observation.
NameObservation while_members_change() {
    UvLoop control;
    NameObservation seen;
    ProbeWorker worker(
        control, [](auto) {},
        [&](const NameObservation& n) {
            seen = n;
            control.stop();
        });
    worker.resolve({"slow.test"});
    const auto change = control.after(50ms, [&] { worker.assign({}); });
    const auto too_long = control.after(20s, [&] { control.stop(); });
    control.run();
    return seen;
}

/// 0: all is as it should be.
int verdict() {
    NameServer server;
    UvLoop loop;
    Resolver searched(loop), absolute(loop, Resolver::Names::absolute);
    for (Resolver* r : {&searched, &absolute}) {
        const Resolution chain = ask(loop, *r, "lb.vendor.test");
        if (!is(chain, "192.0.2.1") || chain.ttl != 7s) return 10;
        const auto before = server.times_asked("lb.vendor.test");
        ask(loop, *r, "lb.vendor.test");
        if (server.times_asked("lb.vendor.test") != before + 1) return 16; // c-ares 1.31 has kept the answer
        if (!is(ask(loop, *r, "in-a-file.test"), "192.0.2.3")) return 11;
        if (!is(ask(loop, *r, "slow.test", true), "192.0.2.2")) return 12;
    }
    if (!ask(loop, absolute, "nowhere.test").answered || server.was_asked("nowhere.test.search.test"))
        return 13;
    if (!ask(loop, searched, "nowhere.test").answered || !server.was_asked("nowhere.test.search.test"))
        return 14;
    const NameObservation seen = while_members_change();
    return seen.addresses.size() == 1 && seen.error.empty() ? 0 : 15;
}

bool put(const char* text, const char* over) {
    const std::string file = "/tmp/fairway-resolver-" + std::to_string(getpid());
    std::ofstream(file) << text;
    const bool done = mount(file.c_str(), over, nullptr, MS_BIND, nullptr) == 0;
    unlink(file.c_str());
    return done;
}

bool loopback_up() {
    const int s = socket(AF_INET, SOCK_DGRAM, 0);
    ifreq lo{};
    std::copy_n("lo", 3, lo.ifr_name);
    lo.ifr_flags = IFF_UP;
    const bool up = ioctl(s, SIOCSIFFLAGS, &lo) == 0;
    close(s);
    return up;
}

} // namespace

TEST_CASE("names: the least TTL of a chain, no answer kept, /etc/hosts, the search list, and nothing that "
          "interrupts a query" *
          NEEDS_NAMESPACES) {
    const pid_t child = fork();
    if (child == 0) {
        constexpr int own = CLONE_NEWNS | CLONE_NEWNET;
        const bool apart =
            (unshare(own) == 0 || unshare(CLONE_NEWUSER | own) == 0) &&
            (mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 || errno == EINVAL) &&
            loopback_up() && put("192.0.2.3 in-a-file.test\n", "/etc/hosts") &&
            put("nameserver 127.0.0.1\nsearch search.test\n", "/etc/resolv.conf");
        _exit(apart ? verdict() : 2);
    }
    int status = 0;
    waitpid(child, &status, 0);
    INFO("2: this machine allows no namespaces");
    CHECK(WEXITSTATUS(status) == 0);
}
