#include "daemon/zones/secondaries.hpp"

#include "config/system/raw_address.hpp"
#include "policies/zones/version.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>
#include <utility>

namespace fairway::daemon {

using dns::ZoneQuestion;

namespace {

/// A secondary needs a moment to fetch a zone, so an earlier poll would only find it behind.
constexpr Duration first_poll_after = 2s;
/// After three attempts without a response the metrics show a secondary as unreachable.
constexpr Duration unreachable_after = 5s;
constexpr std::size_t most_notify_sources = 8, most_missing_serials = 64;

std::uint64_t tsig_time(WallTime t) { return static_cast<std::uint64_t>(t.time_since_epoch() / 1s); }

/// Fails if no route leads from `from` to `to`. With an unspecified `from` the kernel chooses the source.
Descriptor connected_udp(const IpAddress& from, const SocketAddress& to) {
    Descriptor s(socket(to.ip.family == fairway::Family::v6 ? AF_INET6 : AF_INET,
                        SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const RawAddress source = raw({from, 0}), target = raw(to);
    const bool usable =
        s && bind(s.fd(), source.get(), source.size) == 0 && connect(s.fd(), target.get(), target.size) == 0;
    return usable ? std::move(s) : Descriptor();
}

IpAddress source_address(const Descriptor& s) {
    RawAddress own;
    getsockname(s.fd(), own.get(), &own.size);
    return address_in(own.get()).value_or(SocketAddress()).ip;
}

/// The addresses that the secondary may know us by, the likeliest first, and last the kernel's choice.
std::vector<IpAddress> notify_sources(const std::vector<SocketAddress>& listen, const IpAddress& secondary) {
    std::vector<IpAddress> all;
    for (const SocketAddress& a : listen)
        if (a.ip.family == secondary.family && !a.ip.unspecified()) all.push_back(a.ip);
    std::ranges::stable_partition(
        all, [&](const IpAddress& a) { return is_loopback(a) == is_loopback(secondary); });
    all.resize(std::min(all.size(), most_notify_sources - 1));
    all.push_back({secondary.family});
    return all;
}

std::string more_zones(std::size_t zones) {
    return zones > 1 ? " (and " + std::to_string(zones - 1) + " more)" : "";
}

} // namespace

void Secondaries::configure(dns::TransfersPtr transfers, const std::vector<SocketAddress>& listen) {
    for (auto& [who, s] : secondaries_)
        for (auto& [zone, copy] : s.zones) copy.settings = nullptr;
    transfers_ = std::move(transfers);
    listen_ = listen;
    if (transfers_) {
        for (const auto& taken : transfers_->zones)
            offer(taken.copy.zone(), taken.settings, taken.copy.serial());
        for (const auto& [zone, settings] : transfers_->withheld) offer(zone, settings, 0);
    }
    for (auto& [who, s] : secondaries_)
        std::erase_if(s.zones, [](const auto& z) { return !z.second.settings; });
    std::erase_if(secondaries_, [](const auto& s) { return s.second.zones.empty(); });
    tick();
}

void Secondaries::offer(const Name& zone, const TransferSettings& settings, std::uint32_t serial) {
    for (const SocketAddress& who : settings.secondaries) {
        const auto [at, added] = secondaries_[who].zones.try_emplace(zone);
        Copy& copy = at->second;
        copy.settings = &settings;
        if (added)
            copy.poll = {.question = {ZoneQuestion::Kind::which_version, 0, zone}, .due = loop_.now().mono};
        if (added || serial != copy.serial) offer(copy, serial);
    }
}

/// The secondaries of a withheld zone are polled and not notified, and their lag grows.
void Secondaries::offer(Copy& copy, std::uint32_t serial) {
    const Instant now = loop_.now().mono;
    const bool first = std::exchange(copy.serial, serial) == 0;
    if (first) copy.missing.clear(), copy.reply.reset(), copy.refused_since.reset();
    if (copy.missing.size() < most_missing_serials)
        copy.missing.emplace_back(serial, copy.outdated_since.value_or(now));
    else copy.missing.back().first = serial;
    copy.notify = {.question = {ZoneQuestion::Kind::changed, 0, copy.poll.question.zone}};
    if (serial == 0) return;
    copy.notify_logged = copy.silence_logged = false;
    copy.poll_pause = first_poll_after;
    // The first poll has to show what the secondary had before it fetched anything from this process.
    copy.notify.due = first ? now + 1s : now;
    copy.poll.due = first ? now : std::min(copy.poll.due.value_or(now), now + first_poll_after);
}

void Secondaries::set_outdated(const std::set<Name>& zones) {
    for (auto& [who, s] : secondaries_)
        for (auto& [zone, copy] : s.zones) {
            if (!zones.contains(zone)) copy.outdated_since.reset();
            else if (!copy.outdated_since) copy.outdated_since = loop_.now().mono;
        }
}

void Secondaries::offered_elsewhere(const Name& zone) {
    for (auto& [who, s] : secondaries_)
        if (const auto copy = s.zones.find(zone); copy != s.zones.end() && copy->second.serial == 0)
            copy->second.missing = {{0, loop_.now().mono}};
}

void Secondaries::open(const SocketAddress& who, Secondary& s) {
    s.sources.clear();
    s.reopen = false;
    std::set<IpAddress> used;
    for (const IpAddress& from : notify_sources(listen_, who.ip)) {
        Descriptor socket = connected_udp(from, who);
        if (!socket || !used.insert(source_address(socket)).second) continue;
        auto readable = loop_.watch(socket.fd(), Loop::readable,
                                    [this, who, i = s.sources.size()](unsigned) { receive(who, i); });
        s.sources.push_back({std::move(socket), std::move(readable)});
    }
}

void Secondaries::send(Secondary& s, const Copy& copy, Exchange& x) {
    const Now now = loop_.now();
    if (!x.since) {
        x.since = now.mono;
        x.question.id = static_cast<std::uint16_t>(random_());
    }
    x.due = now.mono + x.pause;
    x.pause = std::min(2 * x.pause, longest_pause);
    if (s.sources.empty()) return;
    const auto& keys = copy.settings->keys;
    x.signature.reset();
    if (!keys.empty()) x.signature.emplace(keys.front(), transfers_->keys);
    const auto message = x.question.write(x.signature, tsig_time(now.wall));
    const int fd = s.sources[(s.preferred + x.attempts++) % s.sources.size()].socket.fd();
    const bool failed = ::send(fd, message.data(), message.size(), MSG_NOSIGNAL) < 0 && errno != ECONNREFUSED;
    s.reopen |= failed || x.pause == longest_pause; // addresses and routes may have changed
}

void Secondaries::tick() {
    const Instant now = loop_.now().mono;
    for (auto& [who, s] : secondaries_) {
        if (s.sources.empty() || s.reopen) open(who, s);
        for (auto& [zone, copy] : s.zones) {
            if (silence(copy.notify) >= patience && !std::exchange(copy.silence_logged, true))
                log_.write(policies::Severity::warning, "secondary-silent",
                           {{"zone", zone.to_string()}, {"secondary", who.to_string()}});
            for (Exchange* x : {&copy.notify, &copy.poll})
                if (x->due && now >= *x->due) send(s, copy, *x);
        }
    }
}

void Secondaries::receive(const SocketAddress& who, std::size_t source) {
    std::array<std::uint8_t, 4096> buffer{};
    const ssize_t n =
        recv(secondaries_.at(who).sources.at(source).socket.fd(), buffer.data(), buffer.size(), 0);
    if (n > 0) take(who, source, {buffer.data(), static_cast<std::size_t>(n)});
}

/// An error may be about the source address, so it counts only after every one has been tried.
void Secondaries::take(const SocketAddress& who, std::size_t source, dns::Bytes message) {
    Secondary& s = secondaries_.at(who);
    const std::uint64_t now = tsig_time(loop_.now().wall);
    for (auto& [zone, copy] : s.zones)
        for (Exchange* x : {&copy.notify, &copy.poll}) {
            if (!x->since) continue;
            // A secondary that does not know this node or its key may not sign the error. That ends no
            // exchange, but it counts for the alarm.
            if (const auto any = dns::read_reply(x->question, message, std::nullopt, now);
                x == &copy.notify && any && any->rcode != 0 && !copy.refused_since)
                copy.refused_since = loop_.now().mono;
            const auto reply = dns::read_reply(x->question, message, x->signature, now);
            if (!reply) continue;
            if (reply->rcode != 0 && ++x->refusals < s.sources.size()) return send(s, copy, *x);
            *x = {.question = x->question};
            if (x == &copy.notify) {
                if (reply->rcode == 0) s.preferred = source;
                return notified(who, copy, *reply);
            }
            polled(who, copy, *reply);
            if (copy.notify.due && !copy.notify.since) send(s, copy, copy.notify);
            return;
        }
}

/// Any response ends a NOTIFY (RFC 1996 section 4.8). After a refusal, a later one shows whether that lasts.
void Secondaries::notified(const SocketAddress& who, Copy& copy, const dns::ZoneReply& reply) {
    if (reply.rcode == 0) copy.refused_since.reset();
    else copy.notify.due = loop_.now().mono + longest_pause;
    if (std::exchange(copy.notify_logged, true)) return;
    const std::string zone = copy.notify.question.zone.to_string(), serial = std::to_string(copy.serial);
    if (reply.rcode == 0)
        return log_.write(policies::Severity::info, "secondary-told",
                          {{"zone", zone}, {"secondary", who.to_string()}, {"serial", serial}});
    log_.write(policies::Severity::warning, "secondary-refuses",
               {{"zone", zone},
                {"secondary", who.to_string()},
                {"serial", serial},
                {"rcode", std::to_string(reply.rcode)}});
}

void Secondaries::polled(const SocketAddress& who, Copy& copy, const dns::ZoneReply& reply) {
    const Instant now = loop_.now().mono;
    copy.poll.due = now + longest_pause;
    if (copy.serial == 0) return;
    const bool first = !std::exchange(copy.reply, reply);
    if (reply.serial && judge_({who, copy.poll.question.zone, *reply.serial, first})) {
        copy.missing.clear();
        copy.poll_pause = first_poll_after;
        return;
    }
    if (reply.serial && policies::is_later(copy.serial, *reply.serial))
        std::erase_if(copy.missing,
                      [&](const auto& m) { return !policies::is_later(m.first, *reply.serial); });
    if (copy.missing.empty()) copy.missing.emplace_back(copy.serial, now);
    copy.poll.due = now + copy.poll_pause;
    // Its transfer may have failed, and without another NOTIFY it would wait for the SOA's retry interval.
    if (copy.poll_pause > 2 * first_poll_after && !copy.notify.due) copy.notify.due = now;
    copy.poll_pause = std::min(2 * copy.poll_pause, longest_pause);
}

Duration Secondaries::lag(const Copy& copy) const {
    const Instant now = loop_.now().mono;
    Instant since = copy.outdated_since.value_or(now);
    if (!copy.missing.empty()) since = std::min(since, copy.missing.front().second);
    return std::chrono::duration_cast<Duration>(now - since);
}

Duration Secondaries::silence(const Exchange& x) const {
    return x.since ? std::chrono::duration_cast<Duration>(loop_.now().mono - *x.since) : Duration();
}

std::vector<SecondaryVitals> Secondaries::vitals() const {
    std::vector<SecondaryVitals> all;
    for (const auto& [who, s] : secondaries_)
        for (const auto& [zone, copy] : s.zones)
            all.push_back(
                {zone.to_string(), who.to_string(), lag(copy), silence(copy.poll) < unreachable_after});
    return all;
}

std::map<std::string, std::string> Secondaries::unreachable() const {
    std::map<std::string, std::string> texts;
    const auto is_silent = [&](const auto& z) { return silence(z.second.poll) >= patience; };
    for (const auto& [who, s] : secondaries_)
        if (const auto z = std::ranges::find_if(s.zones, is_silent); z != s.zones.end())
            texts[who.to_string()] =
                "the secondary " + who.to_string() + " does not answer queries for the serial of " +
                z->first.to_string() +
                more_zones(static_cast<std::size_t>(std::ranges::count_if(s.zones, is_silent))) +
                ", so its copy may be outdated. Check that server, the firewall and the transfer key";
    return texts;
}

std::map<std::string, std::string> Secondaries::behind() const {
    std::map<std::string, std::string> texts;
    const auto is_behind = [&](const auto& z) {
        return z.second.serial != 0 && z.second.reply && lag(z.second) >= patience &&
               silence(z.second.poll) < patience;
    };
    for (const auto& [who, s] : secondaries_) {
        const auto z = std::ranges::find_if(s.zones, is_behind);
        if (z == s.zones.end()) continue;
        const dns::ZoneReply reply = z->second.reply.value_or(dns::ZoneReply());
        texts[who.to_string()] =
            "the secondary " + who.to_string() + " lacks the current version of " + z->first.to_string() +
            more_zones(static_cast<std::size_t>(std::ranges::count_if(s.zones, is_behind))) +
            ": it reports " +
            (reply.serial ? "serial " + std::to_string(*reply.serial)
                          : "no serial (rcode " + std::to_string(reply.rcode) + ")") +
            ", and Fairway has " + std::to_string(z->second.serial) +
            (reply.serial && policies::is_later(*reply.serial, z->second.serial)
                 ? ". Its version comes from another primary, or from a node that this one cannot reach"
                 : ". Check its log, its list of primaries and the transfer key");
    }
    return texts;
}

std::map<std::string, std::string> Secondaries::refusing(const std::string& own_name) const {
    std::map<std::string, std::string> texts;
    const auto refuses = [&](const auto& z) {
        const std::optional<Instant>& since = z.second.refused_since;
        return z.second.serial != 0 && since && loop_.now().mono - *since >= refusal_patience;
    };
    for (const auto& [who, s] : secondaries_)
        if (const auto z = std::ranges::find_if(s.zones, refuses); z != s.zones.end())
            texts[who.to_string()] =
                "the secondary " + who.to_string() + " refuses the NOTIFY of " + own_name + " for " +
                z->first.to_string() +
                more_zones(static_cast<std::size_t>(std::ranges::count_if(s.zones, refuses))) +
                ", so it may follow no failover. List that name server as a primary of the zone there, and "
                "check the transfer key";
    return texts;
}

} // namespace fairway::daemon
