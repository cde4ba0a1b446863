// The name servers of a cluster: who is heard, and which targets they see in different ways.
#include "daemon/page/status.hpp"

#include <span>

namespace fairway::daemon::page {

using namespace policies;

namespace {

std::string state_of_node(const ClusterReport& c, const ClusterReport::Node& n) {
    if (n.name == c.self) return c.cut_off ? state(Mood::bad, "partitioned") : state(Mood::good, "this node");
    return n.heard ? state(Mood::good, "connected")
                   : state(Mood::warn, "unreachable") + (n.why.empty() ? "" : ": " + escape(n.why));
}

std::string vote_badge(Vote v) {
    if (v == Vote::none) return "-";
    if (v == Vote::pass) return state(Mood::good, "healthy");
    return state(Mood::bad, v == Vote::silent ? "unreachable" : "unhealthy");
}

} // namespace

std::string name_servers(const Facts& f) {
    if (!f.report.cluster) return "<div id=\"name-servers\" data-live></div>";
    const ClusterReport& c = *f.report.cluster;
    Table nodes{"Name servers", {"Name", "Datacenter", "State", "Since"}, {}};
    Table seen{"Probe results by node", {"Target", "Datacenter"}, {}};
    for (const ClusterReport::Node& n : c.nodes) {
        nodes.rows.push_back({escape(n.name),
                              link("datacenter", n.datacenter) + (n.witness ? ", witness" : ""),
                              state_of_node(c, n), since(f.report.at.wall_at(n.since), f.report.at.wall)});
        seen.head.push_back(escape(n.name));
    }
    constexpr std::size_t most = 20;
    for (const MemberReport& m : f.report.members) {
        if (m.votes.empty() || seen.rows.size() == most) continue;
        std::vector<std::string> row{escape(m.check + " " + m.target), link("datacenter", m.datacenter)};
        for (const Vote v : m.votes) row.push_back(vote_badge(v));
        seen.rows.push_back(std::move(row));
    }
    return section("name-servers", "Name servers",
                   nodes.to_string("") +
                       (seen.rows.empty() ? "" : "<h3>Probe results by node</h3>" + seen.to_string("")));
}

} // namespace fairway::daemon::page
