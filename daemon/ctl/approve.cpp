// approve: let a switch that waits for a person go on.
#include "config/message.hpp"
#include "daemon/ctl/approve_datacenter.hpp"
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int approve(Context& c, const std::string& id, bool dry_run) {
    const int result = post_command(
        c, "approve",
        {.handled = {"id", "dry-run", "yes", "wait"}, .converted = {{"id", id}, {"dry_run", dry_run}}});
    const bool waits = result == ok && !dry_run && c.flag("wait");
    return waits ? follow_switch(c, id.substr(0, id.find(':')), "") : result;
}

/// The id of the switch of this service that waits; empty: there is none.
std::string waiting_switch(const daemon::JsonValue& report, const std::string& service) {
    const auto running = find_service(report, service).at("switch");
    return running.text("step") == "awaiting approval" ? running.text("id") : "";
}

/// Nobody approves a loss that was not named first. The id that was shown is approved: the daemon refuses it
/// if another switch has taken its place.
int approve_shown(Context& c, const std::string& id) {
    const int shown = approve(c, id, true);
    if (shown != ok) return shown;
    if (c.terminal.ask("Approve this switch? (yes or no) ") == "yes") return approve(c, id, false);
    return complain(c, "Nothing was approved.", refused);
}

/// A service stands for its switch where a person can be shown what is at stake.
int approve_of_service(Context& c) {
    daemon::JsonValue report;
    if (const int failed = read_report(c, report)) return failed;
    Names names(report);
    names.datacenters.clear();
    if (!is_known(c.text("id"), names)) return approve(c, c.text("id"), c.flag("dry-run"));
    const auto one = meant(c, c.text("id"), names);
    if (!one) return bad_input;
    const std::string id = waiting_switch(report, one->service);
    if (id.empty()) return complain(c, "No switch of " + one->service + " needs approval.");
    if (c.flag("dry-run")) return approve(c, id, true);
    ignore_arguments(c, {"yes"}, "without the switch ID");
    if (c.terminal.converses()) return approve_shown(c, id);
    return complain(c, "Without a terminal, the switch id is required: fairwayctl approve " + shell_word(id));
}

int run_approve(Context& c) {
    if (c.flag("dry-run")) ignore_arguments(c, {"wait"}, "with --dry-run");
    if (!c.text("datacenter").empty()) return approve_datacenter(c);
    const std::string id = c.text("id");
    if (id.empty()) return complain(c, "A switch ID or --datacenter is required.");
    if (id.find(':') == id.npos) return approve_of_service(c);
    const bool asks = !c.flag("dry-run") && !c.flag("yes") && !c.json && c.terminal.converses() &&
                      c.terminal.shows_output(); // a script keeps the output, and nobody would see the question
    return asks ? approve_shown(c, id) : approve(c, id, c.flag("dry-run"));
}

}

Command approve() {
    using enum Argument::Kind;
    return {
        "approve",
        "Approve a pending failover or switchover. On a terminal, show the possible data loss and ask first.",
        {{positional, "id",
          "The switch ID from fairwayctl status. On a terminal, the service name is enough."},
         selector({option, "datacenter",
                   "In place of the ID: approve all pending failovers from this datacenter, after listing the "
                   "possible data loss of each. Refused with the options that accept a further risk."}),
         {flag, "dry-run", "Show the possible data loss and the steps, without approving."},
         {flag, "yes",
          "Do not ask for confirmation. Requires the ID or --datacenter. With the ID, it is implied if the "
          "output is not a terminal."},
         {flag, "wait", "Wait for the switch to end. The exit status is 0 only if it succeeded."},
         {flag, "accept-two-primaries",
          "Skip a failed fence and accept the risk of split brain. Writes to the old primary are lost unless "
          "you merge them manually."},
         {flag, "accept-unknown",
          "Proceed although a datacenter is unreachable and may have another primary."},
         {flag, "accept-unhealthy",
          "Promote although the application in the target datacenter fails its checks."},
         {flag, "without-cluster",
          "Proceed although the cluster's shared records are unavailable. First make sure that no other node "
          "runs this switch."},
         optional_reason(),
         {flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."}},
        run_approve};
}

} // namespace fairway::ctl
