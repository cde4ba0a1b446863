// The sample of clients is small and unbiased, and previews locate its clients as the answers do.
#include "dns/answers/client_sampler.hpp"
#include "dns/answers/resolution.hpp"
#include "policies/choose/sampled.hpp"
#include "policies/choose/served.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::dns;

namespace {

IpAddress address_in(unsigned first_octet) { return {Family::v4, {static_cast<std::uint8_t>(first_octet)}}; }

} // namespace

TEST_CASE("a flood gives few samples, which represent clients that ask in turn and a quiet service") {
    ClientSampler sampler;
    const Query query{};
    std::vector<SampledAnswer> samples;
    for (unsigned n = 1; n <= 400'000; ++n) {
        sampler.offer(1, n, query, {address_in(n % 4)});
        if (n % 4000 == 0) sampler.offer(2, n / 4000, query, {address_in(4)});
        if (n % 10'000 == 0) sampler.collect(samples);
    }
    CHECK(samples.size() < 2000);
    std::array<double, 5> answers{};
    for (const SampledAnswer& sample : samples) answers.at(sample.resolver.bytes[0]) += sample.weight;
    for (unsigned client = 0; client < 4; ++client)
        CHECK(answers.at(client) == doctest::Approx(100'000).epsilon(0.05));
    CHECK(answers[4] == 100);

    samples.clear();
    sampler.collect(samples);
    sampler.offer(1, 400'001, query, {address_in(1)});
    sampler.collect(samples);
    CHECK(samples.size() == 1);
}

TEST_CASE("samples that nobody collects take no more memory") {
    ClientSampler sampler;
    const Query query{};
    for (unsigned n = 0; n < 100'000; ++n) sampler.offer(n % 100, n / 100, query, {address_in(1)});
    std::vector<SampledAnswer> samples;
    sampler.collect(samples);
    CHECK(samples.size() == ClientSampler::capacity);
}

TEST_CASE("a sampled client is predicted to get the choice that it is answered") {
    Model model;
    Clients& clients = model.clients.edit();
    clients.classes = {{},
                       {.rtt_ms = {1.0}},
                       {.coordinates = Coordinates{}},
                       {.country = "DE"},
                       {.country = "DE", .lists = {0}, .unlisted = 3}};
    for (unsigned k = 1; k <= 4; ++k) clients.networks.push_back({{address_in(k), 8}, k});
    const SnapshotPtr snapshot = compile(model, {}, 1);
    const AnswerPlan plan{
        .kind = AnswerPlan::Kind::by_client, .choices = std::vector<Choice>(5), .by_client = {0, 1, 2, 3, 4}};
    std::vector<policies::SampledClient> all;
    for (const unsigned resolver : {1U, 2U, 3U, 4U, 5U}) {
        all.push_back({address_in(resolver)});
        for (const unsigned subnet : {1U, 2U, 3U, 4U, 5U, 10U})
            all.push_back({address_in(resolver), address_in(subnet)});
    }
    Geo nested;
    nested.branches.emplace_back().policy = Latency{};
    for (const Policy& policy : std::vector<Policy>{Latency{}, Geo{}, nested}) {
        Service service;
        service.policy = policy;
        const ClientTable table(plan.by_client, policies::round_trips_of(service));
        for (const policies::SampledClient& client : all) {
            const IpAddress address = client.subnet.value_or(client.resolver);
            const Choosing answered =
                choose_by_place(table, {address, client.subnet.has_value(), client.resolver}, *snapshot);
            CHECK(policies::as_sampled(plan, {&client, 1}, service, *model.clients)
                      .choices[answered.choice]
                      .weight > 0);
        }
    }
}
