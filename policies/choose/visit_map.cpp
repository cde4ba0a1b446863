#include "policies/choose/visit_map.hpp"

#include "policies/choose/latency.hpp"
#include "policies/median.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>
#include <tuple>

namespace fairway::policies {
namespace {

using VotingNetworks = std::span<const VisitedNetwork* const>;

/// A datacenter counts if a quarter of the voters measured it. Otherwise three networks could move a large
/// city to a datacenter that the site's script does not even list.
bool has_enough_votes(std::size_t votes, std::size_t voters) {
    return votes >= fewest_votes && 4 * votes >= voters;
}

/// The median of `site` minus `reference` over a network's visits that measured both. The access line adds
/// the same time to both, so it cancels out. Without a reference it is the median of the plain times.
Median visit_differences(const VisitedNetwork& network, std::size_t datacenters, std::size_t site,
                         std::optional<std::size_t> reference) {
    Median median;
    for (std::size_t visit = 0; visit < network.ms.size(); visit += datacenters) {
        const float ms = network.ms[visit + site] - (reference ? network.ms[visit + *reference] : 0);
        if (!std::isnan(ms)) median.add(ms);
    }
    return median;
}

std::size_t votes_in(const Median& median) { return static_cast<std::size_t>(std::lround(median.weight())); }

/// Whether the row prefers any site by the margin to one that `costs` does not rank behind it. The order of
/// all sites matters, because the better ones may fail.
bool reverses_a_pair(const MapRow& row, const std::vector<double>& costs, const Latency& policy) {
    for (std::size_t a = 0; a < row.size(); ++a)
        for (std::size_t b = 0; b < row.size(); ++b)
            if (row[a] && row[b] && costs[a] <= costs[b] && beats_margin(*row[a], *row[b], policy))
                return true;
    return false;
}

/// Builds a row from `estimate(site, reference)`, which is a median difference, or nullopt without enough
/// votes. Returns an empty row unless it reverses a pair of sites.
template<class Estimate>
MapRow overruling_row(const std::vector<double>& costs, const Latency& policy, const Estimate& estimate) {
    std::optional<std::size_t> reference;
    for (std::size_t site = 0; site < costs.size(); ++site)
        if ((!reference || costs[site] < costs[*reference]) && estimate(site, std::nullopt)) reference = site;
    if (!reference) return {};
    MapRow row(costs.size());
    double best = 0;
    for (std::size_t site = 0; site < costs.size(); ++site) {
        row[site] = site == *reference ? 0 : estimate(site, reference);
        best = std::min(best, row[site].value_or(0));
    }
    // Rows are compared with the distance estimates of unmeasured sites, so the best site takes over the
    // reference's estimate. Without a distance, the clients could be sent to any site, even the slowest.
    const bool located = std::isfinite(costs[*reference]);
    const double anchor =
        located ? costs[*reference] : std::max(0.0, *estimate(*reference, std::nullopt) + best);
    for (auto& ms : row)
        if (ms) *ms += anchor - best;
    return reverses_a_pair(row, costs, policy) ? row : MapRow{};
}

MapRow row_of_place(const VisitedPlace& place, VotingNetworks networks, const Latency& policy) {
    const auto estimate = [&](std::size_t site, std::optional<std::size_t> reference) {
        Median votes;
        for (const VisitedNetwork* network : networks) {
            const Median own = visit_differences(*network, place.expected_ms.size(), site, reference);
            if (own.weight() > 0) votes.add(own.value());
        }
        return has_enough_votes(votes_in(votes), networks.size()) ? std::optional(votes.value())
                                                                  : std::nullopt;
    };
    return overruling_row(place.expected_ms, policy, estimate);
}

MapRow row_of_network(const VisitedNetwork& network, const VisitedPlace& place, const MapRow& place_row,
                      const Latency& policy) {
    if (network.visits < fewest_votes) return {};
    const std::size_t datacenters = place.expected_ms.size();
    const auto estimate = [&](std::size_t site, std::optional<std::size_t> reference) {
        const Median own = visit_differences(network, datacenters, site, reference);
        const bool enough = has_enough_votes(votes_in(own), network.ms.size() / datacenters);
        return enough ? std::optional(own.value()) : std::nullopt;
    };
    MapRow row = overruling_row(costs_with_row(place.expected_ms, place_row), policy, estimate);
    for (std::size_t site = 0; site < std::min(row.size(), place_row.size()); ++site)
        if (!row[site]) row[site] = place_row[site];
    return row;
}

struct PlaceRows {
    std::uint32_t row = 0;
    std::vector<AddressRanges::Range> exceptions{}; ///< the start of each network and its row, ascending
};

/// Returns the index of the row, which is 0 for an empty one.
std::uint32_t store_map_row(VisitMap& map, MapRow row) {
    if (row.empty()) return 0;
    map.rows.push_back(std::move(row));
    return static_cast<std::uint32_t>(map.rows.size() - 1);
}

/// Gives each range of addresses the row of its place, with the exceptions cut out of it.
void assign_map_ranges(const AddressRanges& places, const std::vector<PlaceRows>& rows, AddressRanges& out) {
    for (std::size_t i = 0; i < places.all().size(); ++i) {
        const AddressPoint first = places.all()[i].first, end = places.end_of(i);
        const PlaceRows& place = rows[places.all()[i].value];
        out.set_from(first, place.row);
        auto e =
            std::ranges::lower_bound(place.exceptions, first.network(), {}, &AddressRanges::Range::first);
        for (; e != place.exceptions.end() && e->first < end; ++e) {
            out.set_from(std::max(first, e->first), e->value);
            out.set_from(std::min(end, e->first.after(e->first.network_length())), place.row);
        }
    }
}

} // namespace

std::vector<double> costs_with_row(std::vector<double> by_distance, const MapRow& row) {
    for (std::size_t site = 0; site < row.size(); ++site)
        if (row[site]) by_distance[site] = *row[site];
    return by_distance;
}

VisitMap map_from_visits(const Visits& visits, const Latency& policy) {
    std::vector<const VisitedNetwork*> sorted;
    sorted.reserve(visits.networks().size());
    for (const VisitedNetwork& network : visits.networks()) sorted.push_back(&network);
    std::ranges::sort(sorted, {}, [](const VisitedNetwork* n) { return std::tie(n->place, n->client); });
    VisitMap map;
    std::vector<PlaceRows> rows(visits.places().size());
    for (VotingNetworks rest = sorted; !rest.empty();) {
        const std::uint32_t index = rest.front()->place;
        const VisitedPlace& place = visits.places()[index];
        const VotingNetworks networks = rest.first(place.networks);
        rest = rest.subspan(place.networks);
        const MapRow place_row = index == 0 ? MapRow{} : row_of_place(place, networks, policy);
        rows[index].row = store_map_row(map, place_row);
        if (!place_row.empty()) ++map.places;
        for (const VisitedNetwork* network : networks)
            if (const auto row = store_map_row(map, row_of_network(*network, place, place_row, policy)))
                rows[index].exceptions.push_back({network->client.network(), row});
        map.exceptions += rows[index].exceptions.size();
    }
    assign_map_ranges(visits.place_ranges(), rows, map.ranges);
    return map;
}

VisitMap map_from_rows(const std::map<Prefix, MapRow>& rows) {
    VisitMap map;
    std::map<MapRow, std::uint32_t> known;
    for (const auto& [prefix, own] : rows) {
        MapRow row = own;
        const MapRow& outer = map.rows[map.ranges.enclosing(prefix)];
        for (std::size_t site = 0; site < std::min(row.size(), outer.size()); ++site)
            if (!row[site]) row[site] = outer[site];
        const auto [entry, fresh] = known.try_emplace(row);
        if (fresh) entry->second = store_map_row(map, std::move(row));
        map.ranges.nest(prefix, entry->second);
    }
    map.ranges.close();
    return map;
}

std::optional<Latency> smallest_margin(const Model& model) {
    std::optional<Latency> least;
    const auto lower = [&](const Policy& policy) {
        const auto* latency = std::get_if<Latency>(&policy);
        if (!latency) return;
        if (!least) least = *latency;
        least->margin_absolute = std::min(least->margin_absolute, latency->margin_absolute);
        least->margin_relative = std::min(least->margin_relative, latency->margin_relative);
    };
    for (const Service& service : model.services) each_policy(service.policy, lower);
    return least;
}

} // namespace fairway::policies
