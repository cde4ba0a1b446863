#include "probes/worker.hpp"

#include "config/fingerprint.hpp"
#include "config/system/text_file.hpp"
#include "probes/checks/tier.hpp"
#include "probes/checks/tools.hpp"
#include "probes/monitor.hpp"
#include "probes/name_watch.hpp"
#include "probes/newcomers.hpp"
#include "probes/probe_timeout.hpp"
#include "probes/uv_loop.hpp"
#include "probes/watch.hpp"

#include <algorithm>
#include <cmath>
#include <csignal>
#include <map>
#include <set>
#include <sys/resource.h>
#include <thread>
#include <unordered_map>

namespace fairway::probes {

namespace {

/// Of the process' descriptors, what DNS over TCP may take at once (dns/server/tcp_front.hpp), and the rest's:
/// listening sockets, HTTP, files, resolving. With a limit too low for all of it, half is for looking.
constexpr std::size_t reserved_descriptors = 4000 + 512;
/// Of several addresses looked at as one: before the whole look's time is up, each says what it waits for.
constexpr Duration own_limit = 5ms;
/// Between two batches of results. Waking the control thread for each result would cost more than deciding on it.
constexpr Duration batch_spacing = 5ms;

std::size_t open_limit(std::size_t wanted) {
    rlimit r{};
    if (wanted != 0 || getrlimit(RLIMIT_NOFILE, &r) != 0) return std::max<std::size_t>(wanted, 1);
    const std::size_t limit = r.rlim_cur;
    return (limit - std::min(reserved_descriptors, limit / 2)) / 5 * 4; // the fifth is for kept connections
}

/// When the first look begins at the latest, should a member's turn not come before (probes/newcomers.hpp).
/// Multiples of the golden ratio fill one interval evenly, however many members come and whenever they do.
Duration first_look(MemberId member, const Check& check) {
    const double part = std::fmod(member * 0.6180339887498949, 1.0);
    return std::chrono::duration_cast<Duration>(std::min(check.timing.interval, longest_start) * part);
}

/// Clients need new connections, so a kept one proves too little. Each member has its own period, which spreads the
/// handshakes.
Instant next_reconnection(MemberId member, const Check& check, Instant now) {
    const double part = 0.5 + 0.5 * std::fmod(member * 0.6180339887498949, 1.0);
    return now + std::chrono::duration_cast<Duration>((1min - check.timing.interval) * part);
}

std::size_t target_hash(const ProbeSpec& spec) { return std::hash<std::string>()(spec.target_text()); }

Duration thread_cpu_time() {
    timespec t{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return std::chrono::seconds(t.tv_sec) + std::chrono::nanoseconds(t.tv_nsec);
}

/// A failure tells more than not knowing, and that more than passing somehow.
Finding worst(std::vector<Finding> all) {
    const auto rank = [](const Finding& f) {
        switch (f.outcome) {
        case Outcome::fail: return 0;
        case Outcome::unknown: return 1;
        case Outcome::degraded: return 2;
        case Outcome::pass: break;
        }
        return f.reason == Reason::ok ? 4 : 3; // 3: with a warning
    };
    return std::move(*std::min_element(all.begin(), all.end(),
                                       [&](const auto& a, const auto& b) { return rank(a) < rank(b); }));
}

struct Counted {
    explicit Counted(std::size_t& n) : count(n) { ++count; }
    ~Counted() { --count; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
    std::size_t& count;
};

/// Signals are the control thread's.
class SignalsBlocked {
  public:
    SignalsBlocked() {
        sigset_t all;
        sigfillset(&all);
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) sigdelset(&all, fault);
        pthread_sigmask(SIG_BLOCK, &all, &before_);
    }
    ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

  private:
    sigset_t before_{};
};

/// Which of a name's addresses: the one that passed last; else the next in order, so that one dead address of
/// several is passed over.
class Choice {
  public:
    IpAddress of(const std::vector<IpAddress>& sorted) {
        const auto known = last_ ? std::lower_bound(sorted.begin(), sorted.end(), *last_) : sorted.begin();
        const bool still = known != sorted.end() && last_ == *known;
        auto pick = still && !passed_ ? known + 1 : known;
        if (pick == sorted.end()) pick = sorted.begin();
        passed_ = false;
        last_ = *pick;
        return *pick;
    }
    void passed() { passed_ = true; }

  private:
    std::optional<IpAddress> last_;
    bool passed_ = false;
};

/// As in Observation, and the same on every machine.
std::uint32_t marks_of(std::span<const IpAddress> addresses) {
    std::uint32_t marks = 0;
    for (const IpAddress& a : addresses) marks |= std::uint32_t{1} << (Fnv32().add(a.bytes).value >> 27);
    return marks;
}

/// When these change, what was resolved before may be wrong before its TTL is over.
std::string resolver_settings() {
    return read_text_file("/etc/resolv.conf").text + read_text_file("/etc/hosts").text;
}

/// Not of an address: Prometheus is asked about the datacenter, whose name is no host's.
bool of_whole_site(const ProbeSpec& spec) {
    const auto* name = std::get_if<std::string>(&spec.target);
    return name && *name == spec.datacenter && std::holds_alternative<PrometheusCheck>(spec.check->kind);
}

} // namespace

std::set<std::string> names_of(std::span<const Assignment> members) {
    std::set<std::string> names;
    for (const Assignment& a : members) {
        const auto* name = std::get_if<std::string>(&a.spec.target);
        if (name && !of_whole_site(a.spec)) names.insert(*name);
        const auto asked = std::visit([](const auto& kind) { return name_asked(kind); }, a.spec.check->kind);
        if (asked) names.insert(*asked);
    }
    return names;
}

/// All that belongs to the worker's thread. Members of it end in reverse order: the looks before what they
/// use.
class ProbeWorker::ProbeThread {
  public:
    ProbeThread(Loop& control, Sink sink, NameSink names, Options options)
        : control_(control),
          sink_(std::make_shared<Sink>(std::move(sink))),
          name_sink_(std::make_shared<NameSink>(std::move(names))),
          max_open_(std::max<std::size_t>(open_limit(options.max_open) / options.threads, 1)),
          tools_(loop_, std::max<std::size_t>(max_open_ / 4, 1)),
          aliases_(loop_, Resolver::Names::absolute),
          names_(
              loop_, [this](std::string name, Family f) { return aliases_.resolve(std::move(name), f); },
              [this](NameObservation seen) { report(std::move(seen)); }),
          newcomers_(loop_, std::max<std::size_t>(max_open_ / 2, 1),
                     [this](MemberId id) { look(id, StartQueue::Priority::routine); }) {
        const SignalsBlocked during_creation;
        thread_ = std::thread([this] { loop_.run(); });
    }
    ~ProbeThread() {
        loop_.stop();
        thread_.join();
    }
    ProbeThread(const ProbeThread&) = delete;
    ProbeThread& operator=(const ProbeThread&) = delete;

    UvLoop& loop() { return loop_; }
    void assign(const std::vector<Assignment>& wanted);
    void look(MemberId id, StartQueue::Priority priority);
    void read_again() {
        tools_.reload();
        aliases_.reload();
        if (std::string now = resolver_settings(); std::exchange(resolver_settings_, now) != now) {
            tools_.book.expire_all();
            names_.restart();
        }
    }
    void resolve(const std::vector<std::string>& names) { names_.follow(names); }

  private:
    struct Member {
        ProbeSpec spec;
        Choice choice;
        SocketAddress address; ///< last looked at
        std::uint32_t addresses = 0; ///< as in Observation
        std::unique_ptr<Monitor> monitor;
        std::unique_ptr<Watch> watch; ///< null unless the check asks for one
        Instant reconnect_at{};       ///< from then on, a probe must not use a kept connection
    };
    void drop_all_but(const std::vector<Assignment>& wanted);
    void take(const Assignment& a);
    Task<Finding> look_at(Member& m, Reason& silence);
    Task<Finding> look_at_target(Member& m, Reason& silence);
    Task<Finding> look_at_name(Member& m, Reason& silence);
    Task<Finding> look_at_address(const Member& m, SocketAddress address, Reason& silence);
    Task<Finding> look_at_all(const Member& m, std::vector<IpAddress> addresses, Instant deadline,
                              Reason& silence);
    Task<void> look_into(Finding& found, const Member& m, SocketAddress address, Instant deadline,
                         std::size_t& left, Completion<bool>::Setter done);
    Task<bool> hold(const Member& m, SocketAddress address);
    void note_result(Member& m, Observation& seen);
    void report(Member& m, Observation seen);
    void report(NameObservation seen);
    void flush();

    Loop& control_;
    std::shared_ptr<Sink> sink_;
    std::shared_ptr<NameSink> name_sink_;
    const std::size_t max_open_;
    std::size_t open_ = 0;    // looks and held connections
    std::size_t holding_ = 0; // held connections
    std::vector<Observation> batch_;
    std::thread thread_;
    UvLoop loop_;
    Instant flushed_{};
    Loop::HandlePtr flush_;
    Tools tools_;
    std::string resolver_settings_ = resolver_settings();
    Resolver aliases_;
    NameWatch names_;
    Newcomers newcomers_;
    StartQueue starts_{loop_, thread_cpu_time, [this](Duration wait) { loop_.add_lag(wait); }};
    /// A probe beside a late one must not take the descriptor or the turn of a regular one.
    const std::function<bool()> has_room_ = [this] {
        return starts_.empty() && open_ + tools_.closing.size() + members_.size() < max_open_;
    };
    std::unordered_map<std::size_t, Pace> paces_; // by target_hash()
    std::unordered_map<MemberId, Member> members_;
};

void ProbeWorker::ProbeThread::assign(const std::vector<Assignment>& wanted) {
    drop_all_but(wanted);
    tools_.plain_http.forget(); // some may be to addresses that nobody looks at any more
    // Two passes keep the short-lived entries of `newcomers_` off the pages that the monitors occupy.
    std::vector<const Assignment*> added;
    for (const Assignment& a : wanted) {
        if (const auto known = members_.find(a.member); known != members_.end()) {
            known->second.spec.followed = a.spec.followed;
            known->second.monitor->set_detection(a.spec.detection);
            continue; // an id stands for one identity: it keeps its rhythm
        }
        take(a);
        added.push_back(&a);
    }
    for (const Assignment* a : added) newcomers_.add(a->member, a->spec.target_text());
}

void ProbeWorker::ProbeThread::drop_all_but(const std::vector<Assignment>& wanted) {
    std::set<MemberId> ids;
    std::set<std::size_t> targets;
    for (const Assignment& a : wanted) ids.insert(a.member), targets.insert(target_hash(a.spec));
    std::erase_if(members_, [&](const auto& m) {
        const bool gone = !ids.contains(m.first);
        if (gone) newcomers_.seen(m.first);
        return gone;
    });
    std::erase_if(paces_, [&](const auto& pace) { return !targets.contains(pace.first); });
    tools_.book.forget_all_but(names_of(wanted));
}

void ProbeWorker::ProbeThread::take(const Assignment& a) {
    Member& m = members_.try_emplace(a.member, Member{a.spec, {}, {}, 0, {}, {}}).first->second;
    if (!a.last_addresses.empty()) tools_.book.remember(std::get<std::string>(a.spec.target), a.last_addresses);
    const bool is_program = std::holds_alternative<ExecCheck>(a.spec.check->kind);
    const Admission admission{
        .pace = &paces_[target_hash(a.spec)],
        .slots = is_program ? &tools_.programs : nullptr,
        .queue = &starts_,
        .priority = a.spec.stateful ? StartQueue::Priority::stateful : StartQueue::Priority::routine,
        .stalled = &loop_.stalled(),
        .has_room = &has_room_};
    m.monitor = std::make_unique<Monitor>(
        loop_, a.member, a.spec.check, [this, &m](Reason& silence) { return look_at(m, silence); },
        [this, &m](Observation seen) { report(m, std::move(seen)); }, first_look(a.member, *a.spec.check),
        admission);
    m.monitor->set_detection(a.spec.detection);
    if (!a.spec.check->watch) return;
    m.watch = std::make_unique<Watch>(
        loop_, a.spec.check->timing.interval, [this, &m](SocketAddress to) { return hold(m, to); },
        [&m] { m.monitor->look_now(); });
}

void ProbeWorker::ProbeThread::look(MemberId id, StartQueue::Priority priority) {
    const auto m = members_.find(id);
    if (m != members_.end()) m->second.monitor->look_now(priority);
}

Task<Finding> ProbeWorker::ProbeThread::look_at(Member& m, Reason& silence) {
    if (open_ + tools_.closing.size() >= max_open_)
        co_return because(Reason::local_limit, "too many probes at once");
    const Counted counted(open_);
    Task<Finding> looking = look_at_target(m, silence);
    Finding found = co_await looking;
    co_return found;
}

Task<Finding> ProbeWorker::ProbeThread::look_at_target(Member& m, Reason& silence) {
    const auto* ip = std::get_if<IpAddress>(&m.spec.target);
    if (!ip && !of_whole_site(m.spec)) return look_at_name(m, silence);
    m.address = ip ? SocketAddress{*ip, m.spec.port} : SocketAddress{};
    return look_at_address(m, m.address, silence);
}

Task<Finding> ProbeWorker::ProbeThread::look_at_name(Member& m, Reason& silence) {
    const std::string& name = std::get<std::string>(m.spec.target);
    silence = Reason::resolve_failure;
    const Instant begun = loop_.now().mono;
    Task<Resolution> resolving = tools_.book.find(name);
    const Resolution known = co_await resolving;
    if (known.addresses.empty()) co_return because(Reason::resolve_failure, known.error);
    m.addresses = marks_of(known.addresses);
    if (m.spec.check->all_addresses) {
        m.address = {known.addresses.front(), m.spec.port}; // the one a watch is kept with
        Task<Finding> looking =
            look_at_all(m, known.addresses, begun + m.spec.check->timing.timeout, silence);
        Finding found = co_await looking;
        co_return found;
    }
    m.address = {m.choice.of(known.addresses), m.spec.port};
    Task<Finding> looking = look_at_address(m, m.address, silence);
    Finding found = co_await looking;
    if (found.outcome == Outcome::pass) m.choice.passed();
    co_return found;
}

Task<Finding> ProbeWorker::ProbeThread::look_at_address(const Member& m, SocketAddress address,
                                                        Reason& silence) {
    return probes::look(Look{tools_, address, m.spec, silence, loop_.now().mono >= m.reconnect_at});
}

/// All of a name's addresses at once; the worst is what is told.
Task<Finding> ProbeWorker::ProbeThread::look_at_all(const Member& m, std::vector<IpAddress> addresses,
                                              Instant deadline, Reason& silence) {
    silence = Reason::internal; // each has its own time limit
    std::vector<Finding> found(addresses.size());
    std::size_t left = addresses.size();
    Completion<bool> done(loop_);
    TaskGroup looks(loop_);
    for (std::size_t i = 0; i < addresses.size(); ++i)
        looks.spawn(
            look_into(found[i], m, {addresses[i], m.spec.port}, deadline - own_limit, left, done.setter()));
    co_await done;
    co_return worst(std::move(found));
}

Task<void> ProbeWorker::ProbeThread::look_into(Finding& found, const Member& m, SocketAddress address,
                                         Instant deadline, std::size_t& left, Completion<bool>::Setter done) {
    Reason silence = Reason::internal;
    try {
        if (open_ + tools_.closing.size() >= max_open_) {
            found = because(Reason::local_limit, "too many probes at once");
        } else {
            const Counted counted(open_);
            Task<Finding> looking = look_at_address(m, address, silence);
            const ProbeTimeout timeout{deadline, m.spec.check->timing.timeout, &loop_.stalled()};
            Task<Finding> limited = limit_probe(loop_, std::move(looking), timeout, silence);
            found = co_await limited;
        }
    } catch (const std::exception& e) { found = because(Reason::internal, e.what()); }
    found.detail = printable(address.ip.to_string() + ": " + found.detail);
    if (--left == 0) done(true);
}

/// Held connections take at most half of what may be open: looking goes before noticing.
Task<bool> ProbeWorker::ProbeThread::hold(const Member& m, SocketAddress address) {
    if (holding_ >= max_open_ / 2) co_return false;
    const Counted open(open_), held(holding_);
    Reason silence{};
    const Look at{tools_, address, m.spec, silence};
    Task<void> holding =
        std::visit([&](const auto& kind) { return probes::hold(kind, at); }, m.spec.check->kind);
    co_await holding;
    co_return true;
}

void ProbeWorker::ProbeThread::note_result(Member& m, Observation& seen) {
    if (seen.outcome == Outcome::fail) m.reconnect_at = {};
    else if (seen.begun >= m.reconnect_at) m.reconnect_at = next_reconnection(seen.member, *m.spec.check, seen.begun);
    if (m.watch && !seen.overtaken) m.watch->seen(seen.outcome, m.address);
    if (!newcomers_.empty()) newcomers_.seen(seen.member);
    seen.addresses = m.addresses;
}

void ProbeWorker::ProbeThread::report(Member& m, Observation seen) {
    if (!seen.late) note_result(m, seen);
    if (batch_.empty()) flush_ = loop_.at(std::max(loop_.now().mono, flushed_ + batch_spacing), [this] { flush(); });
    batch_.push_back(std::move(seen));
}

void ProbeWorker::ProbeThread::report(NameObservation seen) {
    control_.post([to = std::weak_ptr<NameSink>(name_sink_), seen = std::move(seen)] {
        if (const std::shared_ptr<NameSink> sink = to.lock()) (*sink)(seen);
    });
}

void ProbeWorker::ProbeThread::flush() {
    auto batch = std::make_shared<std::vector<Observation>>(std::move(batch_));
    batch_.clear();
    flushed_ = loop_.now().mono;
    control_.post([to = std::weak_ptr<Sink>(sink_), batch] {
        if (const std::shared_ptr<Sink> sink = to.lock()) (*sink)(*batch);
    });
}

ProbeWorker::ProbeWorker(Loop& control, Sink sink, NameSink names, Options options) {
    for (unsigned i = 0; i < options.threads; ++i)
        threads_.push_back(std::make_unique<ProbeThread>(control, sink, names, options));
}

ProbeWorker::~ProbeWorker() = default;

void ProbeWorker::assign(std::vector<Assignment> members) {
    std::vector<std::vector<Assignment>> parts(threads_.size());
    for (auto& part : parts) part.reserve(members.size() / parts.size());
    auto known = std::exchange(bench_of_, {});
    bench_of_.reserve(members.size());
    for (Assignment& a : members) {
        if (auto entry = known.extract(a.member)) bench_of_.insert(std::move(entry));
        else bench_of_[a.member] = target_hash(a.spec) % threads_.size();
        parts[bench_of_.at(a.member)].push_back(std::move(a));
    }
    for (std::size_t i = 0; i < threads_.size(); ++i)
        threads_[i]->loop().post(
            [bench = threads_[i].get(), part = std::move(parts[i])] { bench->assign(part); });
}

void ProbeWorker::look(std::span<const MemberId> members) {
    std::vector<std::vector<MemberId>> parts(threads_.size());
    for (const MemberId id : members)
        if (const auto at = bench_of_.find(id); at != bench_of_.end()) parts[at->second].push_back(id);
    for (std::size_t i = 0; i < threads_.size(); ++i)
        if (!parts[i].empty())
            threads_[i]->loop().post([bench = threads_[i].get(), ids = std::move(parts[i])] {
                for (const MemberId id : ids) bench->look(id, StartQueue::Priority::confirming);
            });
}

void ProbeWorker::read_again() {
    for (const auto& bench : threads_) bench->loop().post([b = bench.get()] { b->read_again(); });
}

void ProbeWorker::resolve(std::vector<std::string> names) { // one thread is enough for names
    threads_.front()->loop().post(
        [bench = threads_.front().get(), names = std::move(names)] { bench->resolve(names); });
}

Duration ProbeWorker::lag() const {
    Duration worst{};
    for (const auto& bench : threads_) worst = std::max(worst, bench->loop().lag());
    return worst;
}

} // namespace fairway::probes
