#include "policies/choose/visits.hpp"

#include "policies/choose/latency.hpp"
#include "policies/median.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <tuple>

namespace fairway::policies {
namespace {

constexpr double fiber_km_per_ms = 100;              // there and back
constexpr double city_slack_km = 150;                // coordinates are rounded, and a city has suburbs
constexpr double country_slack_km = 4000;            // from the center of a large country to its border
constexpr std::size_t stored_times_per_network = 16; // on average, at full capacity
constexpr std::size_t sketch_registers = 256;        // for a standard error of 6.5 %

/// The finalizer of SplitMix64.
std::uint64_t scrambled_bits(std::uint64_t x) {
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
}

std::uint64_t client_network_hash(const AddressPoint& client) {
    return scrambled_bits(client.network().high + client.space + 1);
}

void count_in_sketch(std::vector<std::uint8_t>& sketch, const AddressPoint& client) {
    const std::uint64_t hash = client_network_hash(client);
    std::uint8_t& most = sketch[hash % sketch_registers];
    most = std::max(most, static_cast<std::uint8_t>(std::countl_zero(hash) + 1));
}

VisitedPlace unvisited_place(const Model& model, const ClientClass& clients) {
    VisitedPlace place;
    const double slack = clients.country_center ? country_slack_km : city_slack_km;
    for (std::size_t i = 0; i < model.datacenters.size(); ++i) {
        const auto& site = model.datacenters[i].coordinates;
        const double km = clients.coordinates && site ? distance_km(*clients.coordinates, *site) : 0;
        place.expected_ms.push_back(expected_ms(model, clients, static_cast<DatacenterIndex>(i)));
        place.fastest_ms.push_back(static_cast<float>((km - slack) / fiber_km_per_ms));
    }
    return place;
}

} // namespace

double VisitedPlace::networks_seen() const {
    if (sketch.empty()) return static_cast<double>(networks);
    constexpr double m = sketch_registers;
    double sum = 0;
    for (const std::uint8_t rank : sketch) sum += std::ldexp(1.0, -rank);
    const auto zeros = static_cast<double>(std::ranges::count(sketch, 0));
    double estimate = 0.7213 / (1 + 1.079 / m) * m * m / sum;
    if (estimate <= 2.5 * m && zeros > 0) estimate = m * std::log(m / zeros);
    return std::max(estimate, static_cast<double>(networks));
}

Visits::Visits(const Model& model, std::size_t capacity)
    : datacenters_(model.datacenters.size()),
      most_networks_(capacity),
      most_times_(capacity * stored_times_per_network),
      places_{unvisited_place(model, {})} {
    std::map<std::tuple<double, double, bool>, std::uint32_t> known;
    std::vector<std::uint32_t> place_of_class;
    for (std::size_t k = 0; k < model.clients->classes.size(); ++k) {
        const ClientClass clients = model.clients->classes[k];
        place_of_class.push_back(0);
        if (!clients.coordinates) continue;
        const auto [entry, fresh] = known.try_emplace(
            {clients.coordinates->latitude, clients.coordinates->longitude, clients.country_center},
            static_cast<std::uint32_t>(places_.size()));
        if (fresh) places_.push_back(unvisited_place(model, clients));
        place_of_class.back() = entry->second;
    }
    for (const Clients::Network& n : model.clients->networks)
        place_ranges_.nest(n.prefix, place_of_class[n.client_class]);
    place_ranges_.close();
    index_networks();
}

bool Visits::add(const IpAddress& client, std::span<const float> ms) {
    const AddressPoint point = AddressPoint::of(client);
    const std::uint32_t place = place_ranges_.at(point);
    for (std::size_t i = 0; i < datacenters_; ++i)
        if (ms[i] < places_[place].fastest_ms[i]) return false;
    if (networks_.size() >= most_networks_ || times_ >= most_times_) thin();
    VisitedNetwork& network = network_of(point, place);
    if (++network.visits == 0) --network.visits;
    if (network.visits <= Median::capacity) {
        network.ms.reserve(network.ms.size() + datacenters_);
        network.ms.insert(network.ms.end(), ms.begin(), ms.end());
        times_ += datacenters_;
        return true;
    }
    // Reservoir sampling gives every visit the same chance, wherever it is in the log.
    const std::uint64_t drawn = scrambled_bits(client_network_hash(point) + network.visits) % network.visits;
    if (drawn < Median::capacity) std::ranges::copy(ms, &network.ms[drawn * datacenters_]);
    return true;
}

std::uint32_t& Visits::slot_of(const AddressPoint& client, std::uint32_t place) {
    const AddressPoint network = client.network();
    for (std::uint64_t i = client_network_hash(client) + place;; ++i) {
        std::uint32_t& slot = slots_[i & (slots_.size() - 1)];
        if (slot == 0) return slot;
        const VisitedNetwork& other = networks_[slot - 1];
        if (other.place == place && other.client.network() == network) return slot;
    }
}

VisitedNetwork& Visits::network_of(const AddressPoint& client, std::uint32_t place) {
    if (2 * networks_.size() >= slots_.size()) index_networks();
    std::uint32_t& slot = slot_of(client, place);
    if (slot == 0) {
        networks_.push_back({client, place});
        slot = static_cast<std::uint32_t>(networks_.size());
        ++places_[place].networks;
        if (!places_[place].sketch.empty()) count_in_sketch(places_[place].sketch, client);
    }
    return networks_[slot - 1];
}

void Visits::index_networks() {
    slots_.assign(std::bit_ceil(2 * networks_.size() + 2), 0);
    std::uint32_t number = 0;
    for (const VisitedNetwork& n : networks_) slot_of(n.client, n.place) = ++number;
}

/// The most networks that each place can keep if a quarter of all must go.
std::size_t Visits::quota() const {
    std::vector<std::size_t> sizes;
    for (const VisitedPlace& place : places_) sizes.push_back(place.networks);
    std::ranges::sort(sizes);
    std::size_t room = networks_.size() * 3 / 4, left = sizes.size();
    for (const std::size_t size : sizes) {
        if (size * left > room) break;
        room -= size;
        --left;
    }
    return std::max(fewest_votes, room / std::max<std::size_t>(left, 1));
}

/// Drops networks of the densest places, so that sparse places keep their votes. The busiest networks stay.
void Visits::thin() {
    const std::size_t most = quota();
    std::vector<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t, std::uint32_t>> order;
    order.reserve(networks_.size());
    for (std::uint32_t i = 0; i < networks_.size(); ++i) {
        const VisitedNetwork& n = networks_[i];
        VisitedPlace& place = places_[n.place];
        if (place.networks <= most) continue;
        place.sketch.resize(sketch_registers);
        count_in_sketch(place.sketch, n.client);
        order.emplace_back(n.place, n.visits, static_cast<std::uint32_t>(client_network_hash(n.client)), i);
    }
    std::ranges::sort(order);
    for (const auto& [place, visits, hash, index] : order) {
        if (places_[place].networks <= most) continue;
        --places_[place].networks;
        times_ -= networks_[index].ms.size();
        networks_[index].visits = 0;
    }
    std::erase_if(networks_, [](const VisitedNetwork& n) { return n.visits == 0; });
    index_networks();
    // Every place keeps enough networks to vote, even if the limits must grow with the number of places.
    most_networks_ = std::max(most_networks_, networks_.size() * 5 / 4 + 1);
    if (most == fewest_votes) most_times_ = std::max(most_times_, times_ * 5 / 4 + 1);
}

} // namespace fairway::policies
