#include "daemon/kubernetes/feed.hpp"

#include "config/encoding.hpp"
#include "daemon/json/kubernetes_words.hpp"

#include <array>
#include <utility>

namespace fairway::daemon {

namespace {

constexpr long gone = 410;
/// A watch that has lived so long is well, even if nothing has happened.
constexpr Duration settled_after = 5s;

std::string place_of(KubernetesObject::Kind kind, const std::string& space) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 6> places{{
        {"/api/v1/", "services"},
        {"/apis/networking.k8s.io/v1/", "ingresses"},
        {"/apis/gateway.networking.k8s.io/v1/", "gateways"},
        {"/apis/gateway.networking.k8s.io/v1/", "httproutes"},
        {"/apis/route.openshift.io/v1/", "routes"},
        {"/apis/gateway.networking.k8s.io/v1/", "listenersets"},
    }};
    const auto& [group, plural] = places.at(static_cast<std::size_t>(kind));
    return std::string(group) + (space.empty() ? "" : "namespaces/" + percent_encode(space) + "/") +
           std::string(plural);
}

} // namespace

std::string Feed::path() const {
    const std::string place = place_of(kind_, space_);
    if (watches())
        return place + "?watch=1&allowWatchBookmarks=true&timeoutSeconds=" + std::to_string(watch_time / 1s) +
               "&resourceVersion=" + percent_encode(version_);
    return place + "?limit=500" + (more_.empty() ? "" : "&continue=" + percent_encode(more_));
}

bool Feed::line(std::string_view json, Instant now) {
    auto e = kubernetes::event(json, kind_, cluster_);
    using Type = kubernetes::Event::Type;
    if (!e || e->type == Type::error) {
        broken_off_ = true;
        start_anew(); // whatever else it said is not known
        fail(!e                   ? "its watch sent an invalid event"
             : e->message.empty() ? "its watch ends with an error"
                                  : e->message,
             now, ++anew_);
        return false;
    }
    version_ = e->version;
    e->object.deleted |= e->type == Type::deleted;
    if (e->type != Type::bookmark) news_.changed.push_back(std::move(e->object));
    settle();
    return true;
}

void Feed::ended(const client::Response& a, Instant now) {
    if (std::exchange(broken_off_, false)) return; // that was told already
    const bool well = a.status == 200 && a.problem.empty();
    unknown_ = a.status == 404;
    forbidden_ = a.status == 403 || (forbidden_ && !unknown_);
    if (well && !watches()) return page(a.body, now);
    if (well) {
        const Duration lived = now - begun_;
        brief_ = lived < settled_after ? brief_ + 1 : 0;
        due_ = brief_ > 0 ? now + backoff.after(brief_) : now;
        if (lived < watch_time - settled_after || now - listed_ >= list_every) start_anew();
        return settle();
    }
    const std::string said = kubernetes::problem(a.body);
    const std::string status = "HTTP " + std::to_string(a.status) + (said.empty() ? "" : ": " + said);
    refused_ = a.status == 401 ? refused_ + 1 : 0;
    start_anew();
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
    news_ = {std::exchange(pages_, {}), {}};
    version_ = std::move(page->version);
    listed_ = now;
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
    due_ = now + backoff.after(times);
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
