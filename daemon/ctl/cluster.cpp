// cluster: the state of each node, and which one would run the hooks for the loss of each datacenter.
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "daemon/ctl/command.hpp"

#include <cmath>

namespace fairway::ctl {

namespace {

Cell state_cell(const JsonValue& node, const std::string& self) {
    if (node.text("name") == self) return "this node";
    if (node.flag("stopped")) return {"stopped", Colour::warn};
    return node.flag("heard") ? Cell("connected") : Cell("unreachable", Colour::bad);
}

Cell configuration_cell(const JsonValue& node) {
    if (node.text("configuration") != "differs")
        return node.text("configuration") == "same" ? "same" : "unknown";
    std::string what = items_of(node.at("differing_sections"), ", ");
    for (const std::string part : {"records", "keys"}) {
        const auto zones = node.at("differing_" + part).items();
        if (zones.empty()) continue;
        what += (what.empty() ? "" : ", ") + part + " of " + zones.front().text();
        if (zones.size() > 1) what += " and " + counted(zones.size() - 1, "other zone");
    }
    return {"differs: " + what, Colour::warn};
}

Cell etcd_cell(const JsonValue& node) {
    const std::string access = node.text("etcd");
    if (access == "no_access") return {"no access", Colour::bad};
    return access.empty() ? "unknown" : access;
}

Cell clock_cell(const JsonValue& node) {
    constexpr double noticeable = 1000;
    const auto ms = node.number("clock_offset_ms");
    if (!ms) return "unknown";
    return {(*ms > 0 ? "+" : "") + std::to_string(std::llround(*ms)) + " ms",
            std::abs(*ms) < noticeable ? Colour::none : Colour::warn};
}

void show_members(Context& c, const JsonValue& cluster) {
    std::vector<std::vector<Cell>> rows{
        {"NODE", "DATACENTER", "ROLE", "STATE", "VERSION", "ETCD", "CLOCK", "CONFIGURATION"}};
    const auto nodes = cluster.at("nodes").items();
    for (const JsonValue& n : nodes)
        rows.push_back({n.text("name"), n.text("datacenter"), n.text("role"),
                        state_cell(n, cluster.text("node")),
                        n.text("version").empty() ? "unknown" : n.text("version"), etcd_cell(n),
                        clock_cell(n), configuration_cell(n)});
    c.terminal.table(rows);
    for (const JsonValue& n : nodes)
        if (!n.flag("heard")) c.terminal.line(n.text("name") + " is unreachable: " + n.text("why") + ".");
}

void show_runners(Context& c, const JsonValue& cluster) {
    std::vector<std::vector<Cell>> rows{{"IF LOST", "SERVICES", "HOOKS RUN ON"}};
    for (const JsonValue& entry : cluster.at("hooks").items()) {
        const auto others = static_cast<std::size_t>(entry.number("services").value_or(1)) - 1;
        rows.push_back(
            {entry.text("datacenter"),
             entry.text("example") + (others == 0 ? "" : " and " + counted(others, "other service")),
             entry.at("node").is_null()
                 ? Cell("no node automatically. " + as_sentence(entry.text("why")), Colour::warn)
                 : Cell(entry.text("node"))});
    }
    c.terminal.further_table(rows);
}

void show_abstentions(Context& c, const JsonValue& report) {
    auto alarms = report.at("alarms").items();
    std::erase_if(alarms, [](const JsonValue& alarm) { return alarm.text("id") != "abstains"; });
    if (alarms.empty()) return;
    c.terminal.line("");
    if (alarms.size() > 1)
        c.terminal.line("This node abstains for " + counted(alarms.size(), "service") + ".");
    c.terminal.message(alarms.front().text("text"));
}

int run_cluster(Context& c) {
    JsonValue report;
    if (const int failed = read_report(c, report, false)) return failed;
    const JsonValue cluster = report.at("cluster");
    if (c.json) {
        c.terminal.document(cluster.is_null() ? R"({"name": null, "nodes": [], "hooks": []})"
                                              : cluster.pretty());
    } else if (cluster.is_null()) {
        c.terminal.paragraph(
            "This name server is in no cluster: the running configuration has no `cluster` section.");
    } else {
        show_members(c, cluster);
        show_runners(c, cluster);
        show_abstentions(c, report);
    }
    return ok;
}

} // namespace

Command cluster() {
    return {"cluster",
            "Show the nodes of the cluster, and which one would run the hooks if a datacenter were lost.",
            {},
            run_cluster};
}

} // namespace fairway::ctl
