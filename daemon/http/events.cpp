#include "daemon/http/events.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/report/strangers.hpp"

#include <poll.h>

#include <algorithm>
#include <charconv>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <vector>

namespace fairway::daemon {

namespace {

/// An event as it is sent, and as strangers are told it: made once for all of them, when the first asks.
class Frame {
  public:
    explicit Frame(std::string text) : text_(std::move(text)) {}
    const std::string& text() const { return text_; }
    const std::string& for_strangers() const {
        std::call_once(asked_, [this] { told_ = event_for_strangers(text_); });
        return told_;
    }

  private:
    std::string text_;
    mutable std::once_flag asked_;
    mutable std::string told_;
};
using Frames = std::vector<std::shared_ptr<const Frame>>;

} // namespace

struct Events::Ring {
    explicit Ring(std::chrono::milliseconds b) : beat(b) {}

    const std::chrono::milliseconds beat;
    mutable std::mutex mutex;
    std::condition_variable news;
    std::deque<std::shared_ptr<const Frame>> frames;
    std::size_t bytes = 0;                    ///< of the frames
    std::uint64_t last = 0;                   ///< number of the newest
    std::set<const std::uint64_t*> positions; ///< the newest event that each reader has
    bool closed = false;
    unsigned streams = 0;

    /// Operators on this machine, operators from afar and strangers never take each other's places.
    struct StreamQuota {
        unsigned most, most_per_peer;
        std::map<std::string, unsigned> readers{}; ///< by peer

        bool has_room(const std::string& peer) const {
            unsigned all = 0;
            for (const auto& [other, open] : readers) all += open;
            const auto own = readers.find(peer);
            return all < most && (own == readers.end() || own->second < most_per_peer);
        }
    };
    StreamQuota local{most_local, most_local}, remote{most_streams, most_per_peer},
        anybody{most_streams, most_per_peer};

    StreamQuota& quota_of(const HttpRequest& request) {
        if (request.peer.empty()) return local;
        return request.anybody ? anybody : remote;
    }

    std::uint64_t first() const { return last - frames.size() + 1; }

    void trim() {
        const auto awaits_first = [this](const std::uint64_t* at) { return *at + 1 == first(); };
        while (frames.size() > kept &&
               (bytes > most_backlog || std::ranges::none_of(positions, awaits_first))) {
            bytes -= frames.front()->text().size();
            frames.pop_front();
        }
    }
};

/// One stream's place in the ring; counted as long as it lives. Its creator holds the ring's mutex.
class Events::Reader {
  public:
    Reader(std::shared_ptr<Ring> ring, const HttpRequest& request, std::uint64_t at)
        : ring_(std::move(ring)),
          quota_(ring_->quota_of(request)),
          peer_(request.peer),
          still_may_(request.still_may),
          connection_(request.connection),
          stranger_(request.anybody),
          at_(at) {
        ring_->positions.insert(&at_);
    }
    Reader(const Reader&) = delete;
    ~Reader() {
        const std::lock_guard hold(ring_->mutex);
        --ring_->streams;
        ring_->positions.erase(&at_);
        ring_->trim();
        if (--quota_.readers[peer_] == 0) quota_.readers.erase(peer_);
    }

    /// Waits for what comes next; empty: the end.
    std::string next() {
        if (std::exchange(fresh_, false)) return "retry: 2000\n\n"; // the head goes out at once
        std::unique_lock hold(ring_->mutex);
        const auto until = std::chrono::steady_clock::now() + ring_->beat;
        while (!ring_->closed && ring_->last == at_ && std::chrono::steady_clock::now() < until) {
            ring_->news.wait_for(hold, std::min(look_for_end, ring_->beat));
            if (has_left() || !may()) return "";
        }
        const bool too_slow = ring_->last > at_ && at_ + 1 < ring_->first();
        if (ring_->closed || too_slow || !may()) return "";
        if (ring_->last == at_) return ": still here\n\n";
        constexpr std::size_t most = 64 * 1024;
        Frames news;
        for (std::size_t size = 0; at_ < ring_->last && size < most; size += news.back()->text().size())
            news.push_back(ring_->frames[static_cast<std::size_t>(++at_ - ring_->first())]);
        ring_->trim();
        hold.unlock(); // whoever publishes waits for no reader
        std::string text;
        for (const auto& frame : news) text += stranger_ ? frame->for_strangers() : frame->text();
        return text;
    }

  private:
    /// Whoever closed its page makes room for the next one at once, not at the next sign of life.
    static constexpr std::chrono::milliseconds look_for_end{250};

    bool has_left() const {
        pollfd p{connection_, POLLRDHUP, 0};
        return connection_ >= 0 && poll(&p, 1, 0) == 1;
    }

    /// A token may have been taken away since.
    bool may() const { return !still_may_ || still_may_(); }

    std::shared_ptr<Ring> ring_;
    Ring::StreamQuota& quota_;
    std::string peer_;
    std::function<bool()> still_may_;
    int connection_;
    bool stranger_;
    std::uint64_t at_; ///< the newest that it has
    bool fresh_ = true;
};

Events::Events(std::chrono::milliseconds beat) : ring_(std::make_shared<Ring>(beat)) {}

void Events::configure(const WebLimits& readers, const WebLimits& operators) {
    const std::lock_guard hold(ring_->mutex);
    for (const auto& [quota, limits] :
         {std::pair(&ring_->anybody, &readers), std::pair(&ring_->remote, &operators)}) {
        quota->most = limits->streams;
        quota->most_per_peer = limits->streams_per_client;
    }
}

void Events::publish(std::string_view event, std::string_view data) {
    {
        const std::lock_guard hold(ring_->mutex);
        constexpr std::size_t framing = 40;
        std::string frame;
        frame.reserve(framing + event.size() + data.size());
        frame.append("id: ").append(std::to_string(++ring_->last)).append("\nevent: ");
        frame.append(event).append("\ndata: ").append(data).append("\n\n");
        ring_->bytes += frame.size();
        ring_->frames.push_back(std::make_shared<const Frame>(std::move(frame)));
        ring_->trim();
    }
    ring_->news.notify_all();
}

HttpResponse Events::stream(const HttpRequest& request) {
    const std::lock_guard hold(ring_->mutex);
    if (ring_->closed || !ring_->quota_of(request).has_room(request.peer))
        return {503, error_json("too many event streams are open. Try again later")};
    std::uint64_t at = ring_->last, seen = 0;
    if (const auto given = request.headers.find("last-event-id"); given != request.headers.end()) {
        const std::string& text = given->second;
        std::from_chars(text.data(), text.data() + text.size(), seen);
        if (seen <= ring_->last && seen + 1 >= ring_->first()) at = seen;
    }
    ++ring_->streams;
    ++ring_->quota_of(request).readers[request.peer];
    HttpResponse r{200, "", "text/event-stream"};
    r.more = [reader = std::make_shared<Reader>(ring_, request, at)] { return reader->next(); };
    return r;
}

void Events::close() {
    {
        const std::lock_guard hold(ring_->mutex);
        ring_->closed = true;
    }
    ring_->news.notify_all();
}

unsigned Events::streams() const {
    const std::lock_guard hold(ring_->mutex);
    return ring_->streams;
}

} // namespace fairway::daemon
