// It reads the plan that is handed to dns/, and shares no arithmetic with `status`.
#include "tests/sim/swarm/served.hpp"

#include "policies/choose/served.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::sim::swarm {

namespace {

/// The addresses of the first site are 10.1.0.0/16 and fd00:1::/32, and so on.
std::optional<std::size_t> site_of(const IpAddress& a) {
    if (a.family == Family::v6) return a.bytes[3] - 1U;
    return a.bytes[0] == 10 ? std::optional<std::size_t>(a.bytes[1] - 1U) : std::nullopt;
}

std::vector<Pool::Member> members_for(const AnswerPlan& plan, std::size_t client_class) {
    const std::uint16_t number = plan.by_client.empty() ? 0 : plan.by_client.at(client_class);
    if (plan.kind == AnswerPlan::Kind::pooled) return plan.pools.at(number).members;
    if (plan.kind == AnswerPlan::Kind::by_client) return {{number}};
    std::vector<Pool::Member> all;
    for (std::size_t i = 0; i < plan.choices.size(); ++i)
        if (plan.choices[i].weight > 0)
            all.push_back({static_cast<std::uint16_t>(i), plan.choices[i].weight});
    return all;
}

void add_choice(Served& out, const Choice& choice, const Service& service, double share) {
    if (choice.fails()) return void(out.servfail += share);
    std::array<Sites, 2> owners;
    for (const IpAddress& a : choice.addresses) {
        out.addresses.insert(a);
        if (const auto site = site_of(a)) owners[a.family == Family::v6].set(*site);
    }
    out.sites |= owners[0] | owners[1];
    if (choice.endpoint == no_endpoint) return void(out.fallback += share);
    const std::size_t own = service.endpoints[choice.endpoint].datacenter;
    out.chosen[own] += share;
    if (choice.cname) out.sites.set(own), owners[0].set(own), owners[1].set(own);
    for (std::size_t f = 0; f < owners.size(); ++f) {
        if (!owners[f][own]) out.lacking[f][own] += share;
        for (std::size_t site = 0; site < site_names.size(); ++site)
            if (owners[f][site]) out.answered[f][site] += share;
    }
}

} // namespace

std::optional<std::size_t> Served::only_site() const {
    const auto found = std::ranges::find_if(chosen, [](double share) { return share > 0.999; });
    return found == chosen.end() ? std::nullopt : std::optional<std::size_t>(found - chosen.begin());
}

Served serve(const AnswerPlan& decided, const Service& service, const Model& model) {
    const AnswerPlan plan = policies::served_plan(decided, service, *model.clients);
    Served out{.undecided = plan.undecided};
    if (plan.kind == AnswerPlan::Kind::servfail) out.servfail = 1;
    if (plan.kind == AnswerPlan::Kind::nodata) out.nodata = 1;
    const std::size_t classes =
        out.servfail + out.nodata > 0 ? 0 : std::max<std::size_t>(1, plan.by_client.size());
    for (std::size_t k = 0; k < classes; ++k) {
        const std::vector<Pool::Member> members = members_for(plan, k);
        double total = 0;
        for (const Pool::Member& m : members) total += m.weight;
        for (const Pool::Member& m : members)
            add_choice(out, plan.choices.at(m.choice), service,
                       m.weight / total / static_cast<double>(classes));
    }
    out.text =
        to_string(out.chosen) + (out.servfail > 0 ? " SERVFAIL" : "") + (out.nodata > 0 ? " NODATA" : "");
    for (const IpAddress& a : out.addresses) out.text += " " + a.to_string();
    return out;
}

std::string to_string(const Shares& shares) {
    std::string text;
    for (std::size_t site = 0; site < shares.size(); ++site) {
        const long permille = std::lround(1000 * shares[site]);
        if (shares[site] > 0)
            text += (text.empty() ? "" : " ") + site_names[site] + " " + std::to_string(permille / 10) + "." +
                    std::to_string(permille % 10) + "%";
    }
    return text.empty() ? "no site" : text;
}

bool same_shares(const Shares& a, const Shares& b, double tolerance) {
    return std::ranges::equal(a, b, [&](double x, double y) { return std::abs(x - y) <= tolerance; });
}

} // namespace fairway::sim::swarm
