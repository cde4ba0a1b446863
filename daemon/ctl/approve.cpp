// approve: let a switch that waits for a person go on.
#include "daemon/ctl/names.hpp"

namespace fairway::ctl {

namespace {

int approve(Context& c, const std::string& id, bool dry_run) {
    const int result = show_result(
        c, c.client.post("/v1/approve",
                         daemon::json_object({{"id", id},
                                              {"dry_run", dry_run},
                                              {"accept_two_primaries", c.flag("accept-two-primaries")},
                                              {"accept_unknown", c.flag("accept-unknown")},
                                              {"without_cluster", c.flag("without-cluster")},
                                              {"while_frozen", c.flag("while-frozen")}})));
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
    if (c.terminal.ask("Do you approve this? (yes or no) ") == "yes") return approve(c, id, false);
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
    if (id.empty()) return complain(c, "No switch of " + one->service + " waits for approval.");
    if (c.flag("dry-run")) return approve(c, id, true);
    if (c.terminal.converses()) return approve_shown(c, id);
    return complain(c, "Without a terminal the id is needed: fairwayctl approve " + id);
}

int run_approve(Context& c) {
    const std::string id = c.text("id");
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
        "Let a switch that waits for you go on. On a terminal it first shows what could be lost, and asks.",
        {{positional, "id", "The id that status shows. On a terminal the name of the service is enough.",
          true},
         {flag, "dry-run", "Show what could be lost and what would be done, and approve nothing."},
         {flag, "yes", "Do not ask. Needs the id. Implied if the output is not a terminal."},
         {flag, "wait", "Wait for the end of the switch. The exit status is 0 only if the service has moved."},
         {flag, "accept-two-primaries",
          "Accept that two databases may take writes, and skip a fence that has failed. What is written to the "
          "old one is lost or merged by hand."},
         {flag, "accept-unknown", "Go on although a site cannot be looked at. Another primary may be there."},
         {flag, "without-cluster", "The shared records do not answer. You know that no other name server runs it."},
         {flag, "while-frozen", "Do this although changes are frozen. The freeze stays."}},
        run_approve};
}

} // namespace fairway::ctl
