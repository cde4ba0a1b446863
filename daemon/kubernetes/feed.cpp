#include "daemon/kubernetes/feed.hpp"

#include "daemon/json/kubernetes_words.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace fairway::daemon {

namespace {

constexpr long gone = 410;
/// A watch that has lived so long is well, even if nothing has happened.
constexpr Duration settled_after = 5s;

std::string escaped(std::string_view text) { // RFC 3986 section 2.1
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string out;
    for (const char c : text) {
        const auto octet = static_cast<unsigned char>(c);
        const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           c == '-' || c == '_' || c == '.' || c == '~';
        if (plain) out += c;
        else (out += '%').append({digits[octet >> 4], digits[octet & 15]});
    }
    return out;
}

std::string_view place_of(KubernetesObject::Kind kind) {
    constexpr std::array<std::string_view, 3> places{"/api/v1/services",
                                                     "/apis/networking.k8s.io/v1/ingresses",
                                                     "/apis/gateway.networking.k8s.io/v1/gateways"};
    return places.at(static_cast<std::size_t>(kind));
}

} // namespace

Feed::Feed(KubernetesObject::Kind kind, std::string cluster, std::vector<policies::ClusterObject> known)
    : kind_(kind), cluster_(std::move(cluster)), inventory_(std::move(known)) {}

std::string Feed::path() const {
    const std::string place(place_of(kind_));
    if (watches())
        return place + "?watch=1&allowWatchBookmarks=true&timeoutSeconds=" + std::to_string(watch_time / 1s) +
               "&resourceVersion=" + escaped(version_);
    return place + "?limit=500" + (more_.empty() ? "" : "&continue=" + escaped(more_));
}

bool Feed::line(std::string_view json, Instant now) {
    ++heard_;
    auto e = kubernetes::event(json, kind_, cluster_);
    using Type = kubernetes::Event::Type;
    if (!e || e->type == Type::error) {
        broken_off_ = true;
        start_anew(); // whatever else it said is not known
        fail(!e                   ? "its watch says what is no event"
             : e->message.empty() ? "its watch ends with an error"
                                  : e->message,
             now, ++anew_);
        return false;
    }
    version_ = e->version;
    if (e->type == Type::put) inventory_.put(std::move(e->object));
    if (e->type == Type::deleted) inventory_.remove(e->object.id);
    settle();
    return true;
}

void Feed::ended(const Answer& a, Instant now) {
    ++heard_;
    if (std::exchange(broken_off_, false)) return; // that was told already
    const bool well = a.status == 200 && a.problem.empty();
    unknown_ = a.status == 404;
    if (well && !watches()) return page(a.body, now);
    if (well) {
        due_ = now - begun_ < first_pause ? now + first_pause : now;
        return settle();
    }
    const std::string said = kubernetes::problem(a.body);
    const std::string status = "HTTP " + std::to_string(a.status) + (said.empty() ? "" : ": " + said);
    refused_ = a.status == 401 ? refused_ + 1 : 0;
    // A server that was away may return from a backup. It grants a watch from a version that it has not
    // reached yet, and says nothing on it.
    if (a.status == gone || failures_ > 0) start_anew();
    fail(a.status == 0 || a.status == 200 ? a.problem : status, now,
         a.status == gone ? ++anew_ : ++failures_);
}

void Feed::page(const std::string& json, Instant now) {
    auto page = kubernetes::page(json, kind_, cluster_);
    if (!page) {
        start_anew();
        return fail("it answers what is no list of objects", now, ++failures_);
    }
    refused_ = 0;
    pages_.insert(pages_.end(), std::make_move_iterator(page->objects.begin()),
                  std::make_move_iterator(page->objects.end()));
    more_ = std::move(page->more);
    due_ = now;
    if (!more_.empty()) return;
    inventory_.replace(std::exchange(pages_, {}));
    version_ = std::move(page->version);
    listed_ = true;
}

void Feed::start_anew() {
    version_.clear();
    more_.clear();
    pages_.clear();
}

/// The pause doubles with each of the `times`.
void Feed::fail(std::string why, Instant now, unsigned times) {
    failing_since_ = failing_since_.value_or(now);
    opened_.reset();
    why_ = std::move(why);
    due_ = now + std::min<Duration>(longest_pause, first_pause * (1 << std::min(times - 1, 10U)));
}

void Feed::settle() {
    failures_ = anew_ = refused_ = 0;
    failing_since_.reset();
}

std::string Feed::trouble(Instant now) {
    if (opened_ && now - *opened_ >= settled_after) settle();
    return failing_since_ && (refused_ > 1 || now - *failing_since_ >= patience) ? why_ : "";
}

} // namespace fairway::daemon
