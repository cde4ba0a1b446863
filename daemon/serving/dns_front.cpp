#include "daemon/serving/dns_front.hpp"

#include "dns/answers/ask.hpp"
#include "policies/choose/served.hpp"

#include <numeric>
#include <stdexcept>
#include <utility>

namespace fairway::daemon {

namespace {

std::string lines(const std::vector<std::string>& problems) {
    std::string all;
    for (const auto& p : problems) all += (all.empty() ? "" : "\n") + p;
    return all;
}

}

DnsFront::DnsFront(Loaded loaded, const policies::Engine& first, std::uint64_t generation,
                   dns::Server::Tell tell, dns::GivenSockets& given) {
    adopt(loaded);
    take({}, first, generation);
    auto started = dns::Server::start(loaded.model->dns, snapshot_, std::move(tell), &given);
    if (!started.server) throw std::runtime_error(lines(started.problems));
    server_ = std::move(started.server);
}

void DnsFront::adopt(Loaded next) {
    snapshot_ = std::move(next.names);
    plans_.clear();
}

void DnsFront::take(std::span<const ServiceIndex> changed, const policies::Engine& engine,
                    std::uint64_t generation) {
    const Model& model = engine.model();
    std::vector<ServiceIndex> all;
    if (plans_.empty()) { // new names have no answers yet, so none may wait for a later publication
        answers_.adopt(model, sums());
        clients_.adopt(model);
        plans_.resize(model.services.size());
        all.resize(plans_.size());
        std::iota(all.begin(), all.end(), ServiceIndex{0});
        changed = all;
    }
    for (const ServiceIndex s : changed) {
        plans_[s] = policies::served_plan(engine.plan(s), model.services[s], *model.clients);
        answers_.mark(plans_[s], model, s);
    }
    decided_ = generation;
    snapshot_ = dns::with_plans(*snapshot_, changed, plans_, decided_ + renewed_);
    count_signatures();
}

void DnsFront::publish(std::span<const ServiceIndex> changed, const policies::Engine& engine,
                       std::uint64_t generation) {
    take(changed, engine, generation);
    server_->publish(snapshot_);
}

AnswerCounts::Sums DnsFront::sums() const {
    return server_ ? server_->service_counts(answers_.size()) : AnswerCounts::Sums();
}

AnswerCounts::Totals DnsFront::answers() const { return answers_.totals(sums()); }

void DnsFront::observe(policies::Report& report) const {
    const DnsCounts all = counts();
    report.clients.unlocated = all.by_location(dns::Location::unlocated);
    report.clients.queries = report.clients.unlocated + all.by_location(dns::Location::located);
    answers_.observe(report, sums());
}

void DnsFront::sample(Instant now) { answers_.sample(sums(), now); }

void DnsFront::collect_clients(Instant now) {
    for (const dns::SampledAnswer& answer : server_->collect_samples())
        if (const std::string* service = answers_.service_of(answer.counter))
            clients_.add(*service, {answer.resolver, answer.subnet, answer.weight}, now);
}

policies::ClientSamples DnsFront::recent_clients(Instant now) {
    collect_clients(now);
    return clients_.samples(now);
}

void DnsFront::reap(Instant now) {
    collect_clients(now);
    if (answers_.is_sample_due(now)) sample(now);
    server_->reap();
    dns::widen_scopes(*snapshot_);
}

void DnsFront::count_signatures() {
    const auto& signing = snapshot_->fixed->signing;
    if (signing) signatures_ = signing->signer->made();
    const std::scoped_lock hold(signing_mutex_);
    signing_ = snapshot_->fixed->signing;
}

void DnsFront::renew(const dns::Snapshot& names) {
    ++renewed_;
    std::vector<AnswerPlan> plans = plans_;
    plans.resize(snapshot_->services.size());
    snapshot_ = dns::with_signatures(*snapshot_, names, plans, decided_ + renewed_);
    count_signatures();
    if (plans.size() == plans_.size()) server_->publish(snapshot_); // else the next publication does
}

std::vector<std::uint8_t> DnsFront::ask(const Name& name, std::uint16_t type,
                                        std::optional<IpAddress> client) {
    return dns::ask(*snapshot_, name, type, client.value_or(IpAddress{}), random_);
}

std::uint64_t DnsFront::newly_limited(Instant now) {
    if (told_ && now - *told_ < 1min) return 0;
    const auto c = server_->counts().udp;
    std::uint64_t all = 0;
    for (std::size_t i = 0; i < c.slipped.size(); ++i) all += c.slipped[i] + c.dropped[i];
    if (all != limited_) told_ = now;
    return all - std::exchange(limited_, all);
}

DnsCounts DnsFront::counts() const {
    const auto c = server_->counts();
    const std::scoped_lock hold(signing_mutex_);
    return {c.udp, c.tcp, signatures_, signing_ ? signing_->expiries() : std::vector<dns::SignatureExpiry>()};
}

} // namespace fairway::daemon
