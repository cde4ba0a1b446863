// What clients get from one plan: the share of each site in the A and in the AAAA answers.
#pragma once

#include "tests/sim/swarm/setup.hpp"

#include <bitset>

namespace fairway::sim::swarm {

using Sites = std::bitset<site_names.size()>;
/// By site. Each class of clients counts the same, as in `status`.
using Shares = std::array<double, site_names.size()>;

struct Served {
    Moment at{}; ///< since when `text` is the same
    bool undecided = false;
    Shares chosen{};                  ///< the site that the policy chose
    std::array<Shares, 2> answered{}; ///< by family: the site whose addresses the answer has
    std::array<Shares, 2> lacking{};  ///< by family: the chosen site has no such address in the answer
    double servfail = 0, nodata = 0;
    double fallback = 0; ///< `on_all_down: all` or `static`
    Sites sites;         ///< in any answer
    std::set<IpAddress> addresses;
    std::string text; ///< equal for plans that give the same answers

    std::optional<std::size_t> only_site() const;
};

Served serve(const AnswerPlan& plan, const Service& service, const Model& model);

using sim::to_string;
std::string to_string(const Shares& shares); ///< "east 90.0% west 10.0%"
bool same_shares(const Shares& a, const Shares& b, double tolerance = 0.002);

} // namespace fairway::sim::swarm
