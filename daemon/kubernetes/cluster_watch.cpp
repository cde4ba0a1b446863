#include "daemon/kubernetes/cluster_watch.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/kubernetes/call.hpp"
#include "daemon/kubernetes/record_feed.hpp"

#include <pthread.h>

#include <algorithm>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <tuple>
#include <utility>

namespace fairway::daemon {

using policies::ClusterObject;

class ClusterWatch::Thread {
  public:
    Thread(const KubernetesCluster& cluster, Orders orders, std::vector<ClusterObject> known,
           std::string records, Sink sink)
        : cluster_(cluster),
          sink_(std::move(sink)),
          known_(std::move(known)),
          next_orders_(std::move(orders)),
          records_(std::move(records), cluster.name, known_of(Kind::record)) {
        thread_ = std::thread([this] { run(); });
        pthread_setname_np(thread_.native_handle(), "kubernetes"); // for whoever looks at one that hangs
    }
    ~Thread() {
        tell([this] { stop_ = true; });
        thread_.join();
        for (Line& l : lines_)
            if (l.call.running()) curl_multi_remove_handle(multi_, l.call.handle());
        lines_.clear();
        curl_multi_cleanup(multi_);
    }
    Thread(const Thread&) = delete;
    Thread& operator=(const Thread&) = delete;

    void order(Orders orders) {
        tell([&] { next_orders_ = std::move(orders); });
    }
    void accept() {
        tell([this] { accepted_ = true; });
    }

  private:
    using Kind = KubernetesObject::Kind;
    /// Trouble grows old without being heard of, and so do the records of ExternalDNS.
    static constexpr Duration review = 1s;

    struct Line {
        Line(const KubernetesCluster& cluster, KubernetesObject::Kind k, std::vector<ClusterObject> known)
            : kind(k), feed(k, cluster.name, std::move(known)), call(cluster, feed) {}
        const KubernetesObject::Kind kind;
        Feed feed;
        Call call;
    };

    template<class F> void tell(F change) {
        {
            std::lock_guard hold(mutex_);
            change();
        }
        curl_multi_wakeup(multi_);
    }

    void run() {
        while (take_orders()) {
            const Instant now = clock_now().mono;
            for (Line& l : lines_) {
                if (!l.call.review(now)) finish(l, CURLE_OPERATION_TIMEDOUT);
                if (!l.call.running() && l.feed.due() <= now && l.call.begin(now))
                    curl_multi_add_handle(multi_, l.call.handle());
            }
            int running = 0, left = 0;
            curl_multi_perform(multi_, &running);
            while (const CURLMsg* m = curl_multi_info_read(multi_, &left))
                finish(line_of(m->easy_handle), m->data.result);
            gather();
            if (clock_now().mono >= report_at_) report();
            curl_multi_poll(multi_, nullptr, 0, wait(), nullptr);
        }
    }

    /// False: it is over.
    bool take_orders() {
        std::lock_guard hold(mutex_);
        if (auto orders = std::exchange(next_orders_, std::nullopt)) {
            wanted_ = std::move(orders->wanted);
            joining_ = orders->joining;
            told_.clear(); // an endpoint that is new may mean an object that another one has had for long
            open_lines();
            report_at_ = {};
        }
        if (std::exchange(accepted_, false)) {
            for (Line& l : lines_) l.feed.accept();
            records_.accept();
            report_at_ = {};
        }
        return !stop_;
    }

    /// One for each kind that is wanted. Those that are open stay: what they know is dear.
    void open_lines() {
        using enum KubernetesObject::Kind;
        for (const auto kind : {service, ingress, gateway}) {
            const bool open = std::ranges::find(lines_, kind, &Line::kind) != lines_.end();
            if (open || cluster_.server.empty() || (!joining_ && !wants(kind))) continue;
            lines_.emplace_back(cluster_, kind, known_of(kind));
        }
    }

    std::vector<ClusterObject> known_of(Kind kind) const {
        std::vector<ClusterObject> known;
        std::ranges::copy_if(known_, std::back_inserter(known), [&](auto& k) { return k.id.kind == kind; });
        return known;
    }

    bool wants(Kind kind) const {
        return std::ranges::any_of(wanted_, [&](const KubernetesObject& o) { return o.kind == kind; });
    }

    /// All that ask to be endpoints, of the kinds that are known.
    void tell_joins(Kind kind, const policies::Inventory& inventory, ClusterNews& news) const {
        if (!joining_) return;
        news.listed.insert(kind);
        for (const ClusterObject* o : inventory.asking()) {
            news.joins.push_back({o->id, o->service, o->weight, o->space});
            if (o->addresses.empty() && o->hosts.empty()) news.pending.insert(o->id);
        }
    }

    Line& line_of(CURL* easy) {
        return *std::ranges::find_if(lines_, [&](Line& l) { return l.call.handle() == easy; });
    }

    void finish(Line& l, CURLcode code) {
        curl_multi_remove_handle(multi_, l.call.handle());
        l.call.end(code, clock_now().mono);
    }

    /// Until something has to be done without being told.
    int wait() const {
        const Instant now = clock_now().mono;
        Instant next = std::max(report_at_, now);
        for (const Line& l : lines_)
            if (!l.call.running()) next = std::min(next, std::max(l.feed.due(), now));
        return static_cast<int>((next - now) / 1ms) + 1;
    }

    /// The first thing that is heard waits for those that come with it.
    void gather() {
        std::size_t heard = 0;
        for (const Line& l : lines_) heard += l.feed.heard();
        if (std::exchange(heard_, heard) != heard)
            report_at_ = std::min<Instant>(report_at_, clock_now().mono + gathering);
    }

    /// Tells what differs from what was told before.
    void report() {
        report_at_ = clock_now().mono + review;
        ClusterNews news{.cluster = cluster_.name};
        if (!cluster_.external_dns_token_file.empty()) {
            records_.look();
            news.trouble = records_.trouble();
            report_on(Kind::record, records_.inventory(), records_.listed(), records_.listed(), news);
        }
        for (Line& l : lines_) {
            if (!joining_ && !wants(l.kind)) continue; // its trouble is nobody's any more
            const bool needed = !l.feed.unknown() || wants(l.kind);
            if (const std::string why = l.feed.trouble(clock_now().mono);
                needed && !why.empty() && news.trouble.empty())
                news.trouble = why;
            report_on(l.kind, l.feed.inventory(), l.feed.listed(), l.feed.listed() || l.feed.unknown(), news);
        }
        const auto state =
            std::tuple(news.trouble, news.missing, news.known, news.joins, news.listed, news.pending);
        if (news.objects.empty() && state == state_) return;
        state_ = state;
        sink_(std::move(news));
    }

    /// `listed`: all of this kind have been read once; `settled`: or there are none.
    void report_on(Kind kind, const policies::Inventory& inventory, bool listed, bool settled,
                   ClusterNews& news) {
        std::ranges::move(inventory.missing(), std::back_inserter(news.missing));
        news.known += inventory.size();
        if (settled) tell_joins(kind, inventory, news);
        if (!listed) return;
        for (const KubernetesObject& o : wanted_)
            if (o.kind == kind) compare(o, inventory.find(o), news);
    }

    void compare(const KubernetesObject& id, const ClusterObject* is, ClusterNews& news) {
        const ClusterObject now = is ? *is : ClusterObject{.id = id, .deleted = true};
        const auto [before, fresh] = told_.try_emplace(id, now);
        if (!fresh && std::exchange(before->second, now) == now) return;
        news.objects.push_back({.name = id.to_string(),
                                .addresses = now.addresses,
                                .v4 = true,
                                .v6 = true,
                                .hosts = now.hosts,
                                .deleted = now.deleted});
    }

    const KubernetesCluster& cluster_;
    const Sink sink_;
    const std::vector<ClusterObject> known_;
    CURLM* multi_ = curl_multi_init();

    std::mutex mutex_; ///< of these four
    std::optional<Orders> next_orders_;
    bool accepted_ = false, stop_ = false;

    Wanted wanted_;
    bool joining_ = false;
    std::list<Line> lines_; ///< which do not move: libcurl points to them
    RecordFeed records_;
    std::map<KubernetesObject, ClusterObject> told_;
    std::tuple<std::string, std::vector<KubernetesObject>, std::size_t, std::vector<load::Join>,
               std::set<Kind>, Wanted>
        state_;
    std::size_t heard_ = 0;
    Instant report_at_{}; ///< when what has changed is told next
    std::thread thread_;
};

ClusterWatch::ClusterWatch(KubernetesCluster cluster, Orders orders, std::vector<ClusterObject> known,
                           std::string records, Sink sink)
    : cluster_(std::move(cluster)),
      thread_(std::make_unique<Thread>(cluster_, std::move(orders), std::move(known), std::move(records),
                                       std::move(sink))) {}
ClusterWatch::~ClusterWatch() = default;

void ClusterWatch::order(Orders orders) { thread_->order(std::move(orders)); }
void ClusterWatch::accept() { thread_->accept(); }

} // namespace fairway::daemon
