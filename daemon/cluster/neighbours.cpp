#include "daemon/cluster/neighbours.hpp"

#include "daemon/cluster/runbook_right.hpp"

#include "policies/report/alarms.hpp"

#include <stdexcept>

namespace fairway::daemon {

namespace {
constexpr auto node_certificate_warning = std::chrono::days(30);
}

Neighbours::Neighbours(Loop& loop, client::Client& client, const Cluster& cluster, dns::GivenSockets* given,
                       Peers::Callbacks callbacks)
    : loop_(loop), client_(client), callbacks_(tracking_alarms(std::move(callbacks))) {
    if (!cluster) return;
    parts_ = std::make_unique<Parts>(loop, cluster, callbacks_);
    parts_->streams.listen(given);
    share();
}

Peers::Callbacks Neighbours::tracking_alarms(Peers::Callbacks callbacks) {
    callbacks.alarm = [this, alarm = std::move(callbacks.alarm)](const std::string& id,
                                                                 const OperatorMessage& text) {
        if (text.empty()) raised_.erase(id);
        else raised_.insert(id);
        alarm(id, text);
    };
    return callbacks;
}

void Neighbours::share() {
    const Cluster& c = parts_->cluster;
    if (!c.etcd) return;
    parts_->etcd = std::make_unique<Etcd>(client_, c.etcd, c.name);
    parts_->records.emplace(
        loop_, *parts_->etcd,
        SharedRecords::Callbacks{
            [this]() -> const policies::Engine& { return callbacks_.controller.engine(); },
            [this, self = c.self](const policies::RecordSet& r) {
                callbacks_.controller.told(self, {.records = r});
            },
            [this](const std::string& problem) { records(problem); },
            [this] { callbacks_.right.hear_of(callbacks_.right.token() + RunbookRight::tokens_lost); },
            [this](const SharedStore::Failing& failing) { callbacks_.controller.etcd_members(failing); },
            [this, self = c.self](const auto& locks) {
                const Model& model = callbacks_.controller.engine().model();
                callbacks_.controller.told(self, {.locks = callbacks_.right.review(locks, model)});
            }});
}

void Neighbours::records(const std::string& problem) {
    const bool full = problem.find("space exceeded") != problem.npos;
    std::string text = full ? "etcd is full and refuses writes: " : "this node cannot use etcd: ";
    text += problem + ". DNS keeps answering, but no hook starts automatically";
    if (full) text += ". To free space: etcdctl compact REVISION; etcdctl defrag; etcdctl alarm disarm";
    callbacks_.alarm(alarm_name(policies::AlarmId::shared_records), problem.empty() ? "" : text);
    callbacks_.controller.records_answer(problem.empty());
}

void Neighbours::start_parts() {
    parts_->peers.start();
    if (parts_->records) parts_->records->start();
}

void Neighbours::tell(policies::NodeMessage votes) {
    if (!parts_) return;
    if (!votes.records.empty() && parts_->records) parts_->records->changed();
    parts_->peers.tell(std::move(votes));
}

void Neighbours::order(NodeIndex n, policies::Command command, Peers::Done done) {
    if (parts_) parts_->peers.order(n, std::move(command), std::move(done));
}

void Neighbours::start() {
    started_ = true;
    review_certificate();
    if (parts_) start_parts();
}

void Neighbours::configure(const Cluster& cluster) {
    std::string why;
    try {
        if (parts_ && parts_->cluster == cluster && parts_->streams.listens()) parts_->streams.read_again();
        else replace_parts(cluster);
    } catch (const std::runtime_error& e) {
        why = std::string("other nodes cannot connect to this node: ") + e.what();
    }
    callbacks_.alarm(alarm_name(policies::AlarmId::cluster), why);
    review_certificate();
}

/// If the port cannot be bound, this throws after everything else has started: without its etcd client the
/// node would run hooks without the lock.
void Neighbours::replace_parts(const Cluster& cluster) {
    // The new parts want the sockets. After a goodbye this node's votes count until they have connected, but
    // in a pair it would end the permission to fail over (L30).
    if (parts_ && parts_->cluster.pair && cluster.pair) disconnect();
    else leave();
    // The new parts know nothing of the old parts' alarms. Only those that are decided anew in any case stay.
    for (const std::string& id : std::set(raised_)) {
        const bool stays = id == policies::AlarmId::shared_records ? cluster && cluster.etcd
                                                                   : cluster && id.starts_with("cluster");
        if (!stays) callbacks_.alarm(id, "");
    }
    if (!cluster) return;
    parts_ = std::make_unique<Parts>(loop_, cluster, callbacks_);
    std::string not_bound;
    try {
        parts_->streams.listen(nullptr);
    } catch (const std::runtime_error& e) { not_bound = e.what(); }
    share();
    parts_->peers.members(callbacks_.controller.engine().members());
    if (started_) start_parts();
    if (!not_bound.empty()) throw std::runtime_error(not_bound);
}

void Neighbours::review_certificate() {
    const std::string why = parts_ ? parts_->streams.certificate_problem() : "";
    callbacks_.alarm(alarm_name(policies::AlarmId::cluster_link),
                     why.empty() ? "" : OperatorMessage(why, {policies::reload_offer()}));
}

void Neighbours::review_names() {
    for (NodeIndex n = 0; parts_ && n < parts_->cluster.nodes.size(); ++n) {
        const std::string& name = parts_->cluster.nodes[n].name;
        std::string text;
        if (const auto at = parts_->streams.duplicate(n))
            text = (at->first == at->second
                        ? "two nodes at the address " + at->first.to_string()
                        : "two machines, " + at->first.to_string() + " and " + at->second.to_string() + ",") +
                   " use the node name " + name +
                   ". Stop one, or give it its own `node.name` and certificate";
        callbacks_.alarm(alarm_name(policies::AlarmId::duplicate_name, name), text);
    }
}

void Neighbours::members(std::span<const policies::Member> all) {
    if (parts_) parts_->peers.members(all);
}

void Neighbours::review(WallTime now) {
    review_names();
    const auto ends = parts_ ? parts_->streams.certificate_ends() : std::nullopt;
    const bool soon = ends && *ends - now < node_certificate_warning;
    OperatorMessage message;
    if (soon)
        message = {"the certificate of this name server " +
                       std::string(*ends <= now ? "expired at " : "expires at ") + to_string(*ends) +
                       ". The name servers still accept it",
                   {policies::reload_offer("renew it, then")}};
    callbacks_.alarm(alarm_name(policies::AlarmId::cluster_certificate), message);
}

std::string Neighbours::addresses() const {
    std::string text;
    if (parts_)
        for (const SocketAddress& a : parts_->streams.addresses())
            text += (text.empty() ? "" : " ") + a.to_string();
    return text;
}

std::vector<Descriptor> Neighbours::sockets() const {
    return parts_ ? parts_->streams.sockets() : std::vector<Descriptor>();
}

void Neighbours::leave() {
    if (!parts_) return;
    parts_->peers.say_goodbye();
    disconnect();
}

void Neighbours::disconnect() {
    parts_->streams.leave();
    parts_.reset();
}

} // namespace fairway::daemon
