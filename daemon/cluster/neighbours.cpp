#include "daemon/cluster/neighbours.hpp"

#include <stdexcept>

namespace fairway::daemon {

namespace {
constexpr auto node_certificate_warning = std::chrono::days(30);
}

Neighbours::Neighbours(Loop& loop, const Cluster& cluster, dns::GivenSockets* given,
                       Peers::Callbacks callbacks, std::function<void(bool)> records_answer)
    : loop_(loop), callbacks_(std::move(callbacks)), records_answer_(std::move(records_answer)) {
    if (cluster) parts_ = std::make_unique<Parts>(loop, cluster, given, callbacks_);
    if (parts_) share();
}

void Neighbours::share() {
    const Cluster& c = parts_->cluster;
    if (!c.etcd) return;
    parts_->etcd = std::make_unique<Etcd>(loop_, c.etcd, c.name);
    parts_->records.emplace(
        loop_, *parts_->etcd,
        SharedRecords::Callbacks{
            callbacks_.engine,
            [this, self = c.self](const policies::VoteMessage& m) { callbacks_.told(self, m); },
            [this](const std::string& problem) { records(problem); }});
}

void Neighbours::records(const std::string& problem) {
    const bool full = problem.find("space exceeded") != problem.npos;
    std::string text = full ? "the etcd is full and refuses writes: " : "the etcd does not answer: ";
    text += problem + ". Answers go on, and no hook of a runbook begins by itself";
    if (full) text += ". Make room: etcdctl compact REVISION; etcdctl defrag; etcdctl alarm disarm";
    callbacks_.alarm("shared_records", problem.empty() ? "" : text);
    records_answer_(problem.empty());
}

void Neighbours::start_parts() {
    parts_->peers.start();
    if (parts_->records) parts_->records->start();
}

void Neighbours::tell(policies::VoteMessage votes) {
    if (!parts_) return;
    if (votes.has_records() && parts_->records) parts_->records->changed();
    parts_->peers.tell(std::move(votes));
}

void Neighbours::order(NodeIndex n, policies::Command command, Peers::Done done) {
    if (parts_) parts_->peers.order(n, std::move(command), std::move(done));
}

void Neighbours::start() {
    started_ = true;
    if (parts_) start_parts();
}

void Neighbours::configure(const Cluster& cluster) {
    std::string why;
    if (parts_ && parts_->cluster == cluster) {
        why = parts_->streams.read_again();
    } else {
        parts_.reset(); // its sockets first: the new one wants them
        try {
            if (cluster) parts_ = std::make_unique<Parts>(loop_, cluster, nullptr, callbacks_);
            if (parts_) share(), parts_->peers.members(members_);
            if (parts_ && started_) start_parts();
        } catch (const std::runtime_error& e) {
            why = std::string("this node has no connection to the others: ") + e.what();
        }
    }
    callbacks_.alarm("cluster", why);
}

void Neighbours::members(std::span<const policies::Member> all) {
    members_.assign(all.begin(), all.end());
    if (parts_) parts_->peers.members(all);
}

void Neighbours::review(WallTime now) {
    const auto ends = parts_ ? parts_->streams.certificate_ends() : std::nullopt;
    const bool soon = ends && *ends - now < node_certificate_warning;
    callbacks_.alarm("cluster_certificate",
                     !soon ? ""
                           : "the certificate of this name server " +
                                 std::string(*ends <= now ? "has ended at " : "ends at ") + to_string(*ends) +
                                 ". The name servers still accept it. Renew it, then: fairwayctl reload");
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
    parts_->streams.leave();
    parts_.reset();
}

} // namespace fairway::daemon
