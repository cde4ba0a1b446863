// Which name servers decide together, who is heard, and who sees what.
#include "daemon/ctl/status_views.hpp"
#include "daemon/json/state_words.hpp"

namespace fairway::ctl {

namespace {

std::string node_state(const JsonValue& n, const std::string& self) {
    if (n.text("name") == self) return "this node";
    return n.flag("heard") ? "connected" : "unreachable: " + n.text("why");
}

void show_nodes(Context& c, const JsonValue& cluster) {
    std::vector<std::vector<Cell>> rows{{"NODE", "DATACENTER", "ROLE", "SINCE", "STATE"}};
    for (const JsonValue& n : cluster.at("nodes").items())
        rows.push_back(
            {n.text("name"),
             n.text("datacenter"),
             n.text("role"),
             n.text("since"),
             {node_state(n, cluster.text("node")), n.flag("heard") ? Colour::none : Colour::warn}});
    c.terminal.table(rows);
}

Colour of_vote(const std::string& vote) {
    if (vote == "pass") return Colour::good;
    return vote == "none" ? Colour::dim : Colour::bad;
}

/// A line for each target that not all nodes pass.
void show_votes(Context& c, const JsonValue& report, const JsonValue& cluster) {
    std::vector<std::vector<Cell>> rows{{"TARGET", "DATACENTER"}};
    for (const JsonValue& n : cluster.at("nodes").items()) rows.front().push_back(n.text("name"));
    rows.front().emplace_back("HEALTH");
    std::size_t others = 0;
    for (const JsonValue& m : report.at("members").items()) {
        const JsonValue votes = m.at("votes");
        if (votes.keys().empty()) {
            ++others;
            continue;
        }
        std::vector<Cell> row{m.text("check") + " " + m.text("target"), m.text("datacenter")};
        for (const JsonValue& n : cluster.at("nodes").items()) {
            const std::string vote = votes.text(n.text("name"));
            row.push_back({vote == "none" ? "-" : vote, of_vote(vote)});
        }
        row.emplace_back(daemon::site_state(m.text("verdict")));
        rows.push_back(std::move(row));
    }
    c.terminal.further_table(rows);
    c.terminal.line("");
    c.terminal.line((rows.size() > 1 ? "All nodes reach the other " : "All nodes reach all ") +
                    std::to_string(others) + " targets.");
}

} // namespace

void show_cluster(Context& c, const JsonValue& report) {
    const JsonValue cluster = report.at("cluster");
    if (cluster.text("name").empty())
        return c.terminal.paragraph(
            "This name server is in no cluster: the running configuration has no `cluster` section.");
    if (!cluster.text("cut_off_since").empty())
        c.terminal.paragraph("This name server has been partitioned from the cluster since " +
                                 cluster.text("cut_off_since") +
                                 ". It reaches too few other nodes, so it keeps its current answers.",
                             "", Colour::bad);
    show_nodes(c, cluster);
    show_votes(c, report, cluster);
}

} // namespace fairway::ctl
