#include "daemon/serving/answer_counts.hpp"

#include "dns/answers/counters.hpp"
#include "policies/choose/served.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

/// A line for each service, with its datacenters in the order of its endpoints.
std::string endpoints_of(const Model& model) {
    std::string text;
    for (const Service& service : model.services) {
        text += service.title();
        for (const Endpoint& e : service.endpoints)
            text.append("\t").append(model.datacenters[e.datacenter].name);
        text += '\n';
    }
    return text;
}

} // namespace

std::uint32_t AnswerCounts::counter_of(const Key& key) {
    if (const auto known = counters_.find(key); known != counters_.end()) return known->second.number;
    const std::lock_guard hold(mutex_);
    Counter counter;
    if (next_ < dns::ServiceCounters::capacity) {
        counter.number = next_++;
    } else if (!released_.empty()) {
        counter = released_.front();
        released_.pop_front();
    }
    if (counter.number == 0) return 0;
    const Key& stored = counters_.emplace(key, counter).first->first;
    services_.resize(next_);
    services_[counter.number] = &stored.first;
    return counter.number;
}

const std::string* AnswerCounts::service_of(std::uint32_t counter) const {
    return counter < services_.size() ? services_[counter] : nullptr;
}

void AnswerCounts::adopt(const Model& model, const Sums& sums) {
    std::string endpoints = endpoints_of(model);
    if (endpoints == endpoints_) return;
    endpoints_ = std::move(endpoints);
    std::string title; // the counters of a service are adjacent
    std::optional<ServiceIndex> index;
    const auto is_gone = [&](const auto& entry) {
        const auto& [service, datacenters] = entry.first;
        if (service != title) index = model.find_titled(title = service);
        const auto has = [&](const std::string& dc) {
            return dc.empty() || model.endpoint_in(model.services[*index], dc);
        };
        if (index && std::ranges::all_of(datacenters, has)) return false;
        Counter last = entry.second;
        collect(entry.first, last, sums);
        const std::uint32_t number = entry.second.number;
        services_[number] = nullptr;
        released_.push_back({number, number < sums.size() ? sums[number] : 0});
        return true;
    };
    {
        const std::lock_guard hold(mutex_);
        std::erase_if(counters_, is_gone);
    }
    by_endpoint_.clear();
    for (const Service& service : model.services) {
        auto& numbers = by_endpoint_.emplace_back();
        numbers.reserve(service.endpoints.size());
        Key key{service.title(), {""}};
        for (const Endpoint& e : service.endpoints) {
            key.second[0] = model.datacenters[e.datacenter].name;
            numbers.push_back(counter_of(key));
        }
    }
}

AnswerCounters AnswerCounts::counters_of(const Choice& choice, const Model& model, ServiceIndex index) {
    const Service& service = model.services[index];
    AnswerCounters numbers{};
    for (const auto family : {fairway::Family::v4, fairway::Family::v6}) {
        std::vector<EndpointIndex> owners;
        if (choice.cname) owners.push_back(choice.endpoint);
        for (const IpAddress& a : choice.addresses)
            if (a.family == family) {
                const EndpointIndex owner = policies::owner_of(a, choice.endpoint, service);
                owners.push_back(owner == no_endpoint ? choice.endpoint : owner);
            }
        std::ranges::sort(owners);
        owners.erase(std::ranges::unique(owners).begin(), owners.end());
        std::uint32_t& number = numbers[family == fairway::Family::v6];
        if (owners.size() == 1 && owners[0] < service.endpoints.size()) {
            number = by_endpoint_[index][owners[0]];
        } else if (!owners.empty()) {
            Key key{service.title(), {}};
            for (const EndpointIndex e : owners)
                key.second.push_back(e < service.endpoints.size() ? model.datacenter_of(service, e).name
                                                                  : "");
            number = counter_of(key);
        }
    }
    return numbers;
}

void AnswerCounts::mark(AnswerPlan& plan, const Model& model, ServiceIndex service) {
    for (Choice& choice : plan.choices) choice.counters = counters_of(choice, model, service);
    for (Pool& pool : plan.pools) {
        if (pool.how != Pool::How::all) continue;
        Choice together{.endpoint = no_endpoint};
        for (const Pool::Member& m : pool.members)
            std::ranges::copy(plan.choices[m.choice].addresses, std::back_inserter(together.addresses));
        pool.counters = counters_of(together, model, service);
    }
}

std::uint64_t AnswerCounts::Counter::in(const Sums& sums) const {
    return std::max(base, number < sums.size() ? sums[number] : 0) - base;
}

bool AnswerCounts::is_sample_due(Instant now) const {
    return samples_.empty() || now - samples_.back().first >= 5s;
}

void AnswerCounts::sample(Sums sums, Instant now) {
    while (!samples_.empty() && now - samples_.front().first > window) samples_.pop_front();
    // A sample copies all counters, and a start or an outage publishes hundreds of times in a row.
    if (samples_.size() >= 2 && now - samples_.rbegin()[1].first < 2s) samples_.pop_back();
    samples_.emplace_back(now, std::move(sums));
}

AnswerCounts::Totals AnswerCounts::totals(const Sums& sums) const {
    Totals all;
    const std::lock_guard hold(mutex_);
    for (const auto& [key, counter] : counters_)
        for (const std::string& datacenter : key.second) all[{key.first, datacenter}] += counter.in(sums);
    return all;
}

/// The datacenters of an answer take turns, so the parts are whole numbers and no answer is lost to rounding.
void AnswerCounts::collect(const Key& key, Counter& counter, const Sums& sums) {
    const std::uint64_t total = std::max(counter.taken, counter.in(sums));
    const std::uint64_t before = std::exchange(counter.taken, total), n = key.second.size();
    for (std::size_t i = 0; i < n; ++i)
        if (const std::uint64_t part = (total + i) / n - (before + i) / n; part > 0)
            collected_.push_back({{key.first, key.second[i]}, part});
}

NewAnswers AnswerCounts::take_new(const Sums& sums) {
    for (auto& [key, counter] : counters_) collect(key, counter, sums);
    return std::exchange(collected_, {});
}

std::size_t AnswerCounts::size() const {
    const std::lock_guard hold(mutex_);
    return next_;
}

void AnswerCounts::observe(policies::Report& report, const Sums& sums) const {
    for (policies::ServiceReport& service : report.services) {
        for (policies::EndpointReport& e : service.endpoints) { // A renewed report has the earlier figures.
            e.answers = 0;
            e.observed_share.reset();
        }
        const auto first = std::ranges::lower_bound(samples_, service.since, {}, &Sample::first);
        if (first == samples_.end()) continue;
        std::uint64_t all = 0;
        for (auto at = counters_.lower_bound({service.name, {}});
             at != counters_.end() && at->first.first == service.name; ++at) {
            const std::uint64_t recent = at->second.in(sums)-at->second.in(first->second);
            const std::vector<std::string>& datacenters = at->first.second;
            all += recent * datacenters.size();
            for (policies::EndpointReport& e : service.endpoints)
                if (std::ranges::count(datacenters, e.datacenter) > 0) e.answers += recent;
        }
        if (all == 0) continue;
        for (policies::EndpointReport& e : service.endpoints)
            e.observed_share = static_cast<double>(e.answers) / static_cast<double>(all);
    }
}

} // namespace fairway::daemon
