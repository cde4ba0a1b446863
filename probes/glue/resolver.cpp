#include "probes/glue/resolver.hpp"

#include "config/system/raw_address.hpp"
#include "probes/async/wait.hpp"

#include <ares.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <mutex>
#include <netinet/in.h>
#include <optional>
#include <stdexcept>
#include <unordered_map>

namespace fairway::probes {

namespace {

// A name server is asked again after a second: the default of five would be longer than a look may take.
constexpr int query_timeout_ms = 1000;
constexpr int query_tries = 3;

using Answer = Completion<Resolution>;

Resolution read(int status, const ares_addrinfo* info) {
    Resolution r;
    r.answered = status == ARES_SUCCESS || status == ARES_ENODATA || status == ARES_ENOTFOUND;
    if (status != ARES_SUCCESS || !info) {
        r.error = ares_strerror(status);
        return r;
    }
    int ttl = INT_MAX; // of all the way: a CNAME may move long before the address that it led to is old
    for (const ares_addrinfo_cname* c = info->cnames; c; c = c->next) ttl = std::min(ttl, c->ttl);
    for (const ares_addrinfo_node* n = info->nodes; n; n = n->ai_next) {
        ttl = std::min(ttl, n->ai_ttl);
        if (const auto a = address_in(n->ai_addr)) r.addresses.push_back(a->ip);
    }
    r.ttl = std::chrono::seconds(ttl == INT_MAX ? 0 : ttl);
    if (r.addresses.empty()) r.error = "no address";
    return r;
}

Resolution literal(const IpAddress& address, int family) {
    Resolution r{.answered = true};
    if (family == AF_UNSPEC || (family == AF_INET) == (address.family == Family::v4))
        r.addresses.push_back(address);
    else r.error = "no address";
    return r;
}

} // namespace

/// A channel of c-ares, with the files as they were when it was made. Ends when neither the resolver nor a
/// query needs it.
struct Resolver::Impl {
    Loop& loop;
    ares_channel channel = nullptr;
    std::unordered_map<ares_socket_t, Loop::HandlePtr> watches;
    Loop::HandlePtr timer;

    Impl(Loop& l, Names names);
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    ~Impl() { ares_destroy(channel); } // each callback still comes, with ARES_EDESTRUCTION
    void watch(ares_socket_t s, unsigned events);
    void process(ares_socket_t readable, ares_socket_t writable);
    void arm();
};

namespace {

/// A name is not completed by the search list. c-ares 1.18 hears of that only by an empty list of domains
/// (ares_getaddrinfo.c, next_dns_lookup), 1.27 and newer only by the flag (ares_search_eligible). A final dot
/// would do as well, but the names in /etc/hosts have none, and c-ares compares text.
int take_as_they_are(ares_options& o) {
    o.flags |= ARES_FLAG_NOSEARCH;
    o.ndomains = 0;
    return ARES_OPT_DOMAINS;
}

/// From 1.31 on c-ares keeps answers itself unless it is told not to, an empty one for up to an hour
/// (ares_options.c). When a name is asked for again is our decision.
int keep_no_answers([[maybe_unused]] ares_options& o) {
#ifdef ARES_OPT_QUERY_CACHE
    o.qcache_max_ttl = 0;
    return ARES_OPT_QUERY_CACHE;
#else
    return 0;
#endif
}

} // namespace

Resolver::Impl::Impl(Loop& l, Names names) : loop(l) {
    static std::once_flag once;
    std::call_once(once, [] { ares_library_init(ARES_LIB_INIT_ALL); });
    ares_options o{};
    o.timeout = query_timeout_ms;
    o.tries = query_tries;
    o.sock_state_cb = [](void* self, ares_socket_t s, int readable, int writable) noexcept {
        static_cast<Impl*>(self)->watch(s, (readable ? Loop::readable : Loop::none) |
                                               (writable ? Loop::writable : Loop::none));
    };
    o.sock_state_cb_data = this;
    o.flags = ARES_FLAG_EDNS; // Without it, Consul returns three instances and does not set TC.
    int given =
        ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB | keep_no_answers(o);
    if (names == Names::absolute) given |= take_as_they_are(o);
    const int status = ares_init_options(&channel, &o, given);
    if (status != ARES_SUCCESS) throw std::runtime_error(std::string("c-ares: ") + ares_strerror(status));
}

void Resolver::Impl::watch(ares_socket_t s, unsigned events) {
    watches.erase(s); // before c-ares closes it, and before it is watched anew
    if (events == Loop::none) return;
    watches[s] = loop.watch(s, events, [this, s](unsigned seen) {
        process(seen & Loop::readable ? s : ARES_SOCKET_BAD, seen & Loop::writable ? s : ARES_SOCKET_BAD);
    });
}

void Resolver::Impl::process(ares_socket_t readable, ares_socket_t writable) {
    ares_process_fd(channel, readable, writable);
    arm();
}

void Resolver::Impl::arm() {
    timeval left{};
    timer.reset();
    if (!ares_timeout(channel, nullptr, &left)) return;
    const Duration d = std::chrono::seconds(left.tv_sec) + std::chrono::microseconds(left.tv_usec);
    timer = loop.after(d, [this] { process(ARES_SOCKET_BAD, ARES_SOCKET_BAD); });
}

Resolver::Resolver(Loop& loop, Names names)
    : loop_(loop), names_(names), impl_(std::make_shared<Impl>(loop, names)) {}
Resolver::~Resolver() = default;

void Resolver::reload() { impl_ = std::make_shared<Impl>(loop_, names_); }

Task<Resolution> Resolver::resolve(std::string name) { return ask(std::move(name), AF_UNSPEC); }

Task<Resolution> Resolver::resolve(std::string name, Family family) {
    return ask(std::move(name), family == Family::v4 ? AF_INET : AF_INET6);
}

Task<Resolution> Resolver::ask(std::string name, int family) {
    // c-ares 1.18 sends queries even for an IP address.
    if (const auto address = IpAddress::parse(name)) co_return literal(*address, family);
    const std::shared_ptr<Impl> with = impl_; // until it has answered, whatever is reloaded meanwhile
    Answer answer(loop_);
    ares_addrinfo_hints hints{};
    hints.ai_family = family;
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = ARES_AI_NOSORT; // sorting would open a socket for each address
    const auto callback = [](void* arg, int status, int, ares_addrinfo* info) noexcept {
        const std::unique_ptr<Answer::Setter> set(static_cast<Answer::Setter*>(arg));
        (*set)(read(status, info));
        if (info) ares_freeaddrinfo(info);
    };
    ares_getaddrinfo(with->channel, name.c_str(), nullptr, &hints, callback,
                     new Answer::Setter(answer.setter()));
    with->arm();
    Resolution r = co_await answer;
    co_return r;
}

} // namespace fairway::probes
