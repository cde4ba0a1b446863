#include "daemon/secondaries.hpp"

#include "config/system/raw_address.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

namespace fairway::daemon {

using dns::ZoneQuestion;

namespace {

std::uint64_t seconds(WallTime t) { return static_cast<std::uint64_t>(t.time_since_epoch() / 1s); }

}

void Secondaries::configure(dns::TransfersPtr transfers, const Serials::All& versions,
                            const std::vector<SocketAddress>& listen) {
    transfers_ = std::move(transfers);
    listen_ = listen;
    std::map<SocketAddress, std::vector<const dns::Transfers::Taken*>> wanted;
    if (transfers_)
        for (const auto& taken : transfers_->zones)
            for (const SocketAddress& who : taken.settings.secondaries) wanted[who].push_back(&taken);
    std::erase_if(secondaries_, [&](const auto& s) { return !wanted.contains(s.first); });
    for (const auto& [who, zones] : wanted) {
        auto& known = secondaries_[who].zones;
        std::erase_if(known, [&](const auto& z) {
            return std::ranges::none_of(zones, [&](auto* t) { return t->copy.zone() == z.first; });
        });
        for (const auto* taken : zones) {
            const Name& zone = taken->copy.zone();
            const auto version = versions.find(zone);
            const bool is_new = version != versions.end() && version->second.is_new;
            const auto before = known.find(zone);
            if (before != known.end() && before->second.serial == taken->copy.serial()) continue;
            ask(who, zone,
                is_new && before == known.end() ? ZoneQuestion::Kind::which_version
                                                : ZoneQuestion::Kind::changed);
        }
    }
}

/// From the address that it knows us by, unless we listen on all there are.
Descriptor Secondaries::open(const SocketAddress& who) const {
    Descriptor s(socket(who.ip.family == fairway::Family::v6 ? AF_INET6 : AF_INET,
                        SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const auto own = std::ranges::find_if(
        listen_, [&](const SocketAddress& a) { return a.ip.family == who.ip.family && !a.ip.unspecified(); });
    if (s && own != listen_.end()) {
        const RawAddress from = raw({own->ip, 0});
        static_cast<void>(bind(s.fd(), from.get(), from.size)); // if it has gone, any other does
    }
    const RawAddress to = raw(who);
    return s && connect(s.fd(), to.get(), to.size) == 0 ? std::move(s) : Descriptor();
}

void Secondaries::ask(const SocketAddress& who, const Name& zone, ZoneQuestion::Kind kind) {
    Told& t = secondaries_[who].zones[zone];
    const auto taken =
        std::ranges::find_if(transfers_->zones, [&](auto& z) { return z.copy.zone() == zone; });
    t = {.question = {kind, static_cast<std::uint16_t>(random_()), zone},
         .serial = taken->copy.serial(),
         .since = loop_.now().mono};
    send(who, secondaries_[who], zone, t);
    if (!looking_) looking_ = loop_.after(1s, [this] { look(); });
}

void Secondaries::send(const SocketAddress& who, Secondary& s, const Name& zone, Told& t) {
    if (!s.socket) {
        s.socket = open(who);
        if (s.socket)
            s.readable = loop_.watch(s.socket.fd(), Loop::readable, [this, who](unsigned) { receive(who); });
    }
    const auto taken =
        std::ranges::find_if(transfers_->zones, [&](auto& z) { return z.copy.zone() == zone; });
    const auto& keys = taken->settings.keys;
    t.signature.reset();
    if (!keys.empty()) t.signature.emplace(keys.front(), transfers_->keys);
    const auto message = t.question.write(t.signature, seconds(loop_.now().wall));
    if (s.socket) static_cast<void>(::send(s.socket.fd(), message.data(), message.size(), MSG_NOSIGNAL));
    t.due = loop_.now().mono + t.pause;
    t.pause = std::min(2 * t.pause, longest_pause);
}

void Secondaries::look() {
    looking_.reset();
    bool waits = false;
    for (auto& [who, s] : secondaries_)
        for (auto& [zone, t] : s.zones) {
            if (t.answered) continue;
            waits = true;
            const Instant now = loop_.now().mono;
            if (now - t.since >= patience && !std::exchange(t.logged, true))
                log_.write(policies::Severity::warning, "secondary-silent",
                           {{"zone", zone.to_string()}, {"secondary", who.to_string()}});
            if (now >= t.due) send(who, s, zone, t);
        }
    if (waits) looking_ = loop_.after(1s, [this] { look(); });
}

void Secondaries::receive(const SocketAddress& who) {
    std::array<std::uint8_t, 4096> buffer;
    const auto s = secondaries_.find(who);
    if (s == secondaries_.end()) return;
    const ssize_t n = recv(s->second.socket.fd(), buffer.data(), buffer.size(), 0);
    if (n <= 0) return; // nobody listens there yet: it is asked again
    const dns::Bytes message{buffer.data(), static_cast<std::size_t>(n)};
    for (auto& [zone, t] : s->second.zones) {
        if (t.answered) continue;
        const auto reply = dns::read_reply(t.question, message, t.signature, seconds(loop_.now().wall));
        if (!reply) continue;
        t.answered = true;
        return answered(who, Name(zone), *reply);
    }
}

/// Any answer to NOTIFY ends it (RFC 1996 section 4.8): a secondary that refuses it does so each time.
void Secondaries::answered(const SocketAddress& who, const Name& zone, const dns::ZoneReply& reply) {
    const Told& t = secondaries_[who].zones[zone];
    const bool asked = t.question.kind == ZoneQuestion::Kind::which_version;
    if (!asked) {
        const std::string serial = std::to_string(t.serial);
        if (reply.rcode == 0)
            return log_.write(
                policies::Severity::info, "secondary-told",
                {{"zone", zone.to_string()}, {"secondary", who.to_string()}, {"serial", serial}});
        return log_.write(policies::Severity::warning, "secondary-refuses",
                          {{"zone", zone.to_string()},
                           {"secondary", who.to_string()},
                           {"serial", serial},
                           {"rcode", std::to_string(reply.rcode)}});
    }
    const bool all = std::ranges::none_of(secondaries_, [&](const auto& s) {
        const auto z = s.second.zones.find(zone);
        return z != s.second.zones.end() && !z->second.answered &&
               z->second.question.kind == ZoneQuestion::Kind::which_version;
    });
    ask(who, zone, ZoneQuestion::Kind::changed);
    has_(zone, reply.serial, all);
}

} // namespace fairway::daemon
