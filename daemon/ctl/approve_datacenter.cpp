#include "daemon/ctl/approve_datacenter.hpp"

#include "config/load/node.hpp"
#include "daemon/ctl/names.hpp"

#include <algorithm>

namespace fairway::ctl {

namespace {

/// The service of each failover, by its switch ID.
using PendingFailovers = std::map<std::string, std::string>;

PendingFailovers pending_failovers(const daemon::JsonValue& report, const std::string& datacenter) {
    PendingFailovers all;
    for (const auto& service : report.at("services").items()) {
        const auto running = service.at("switch");
        const std::string cause = running.text("cause");
        const bool planned = cause == "move requested" || cause == "failback requested";
        if (running.text("step") == "awaiting approval" && running.text("from") == datacenter && !planned)
            all.emplace(running.text("id"), service.text("name"));
    }
    return all;
}

/// Prints the results of several commands. With --json they become one document.
class ApprovalResults {
  public:
    explicit ApprovalResults(Context& c) : c_(c) {}

    int add(const Answer& answer) {
        if (!c_.json || answer.body.at("accepted").is_null()) return show_result(c_, answer);
        documents_.push_back(answer.body.pretty());
        return answer.body.flag("accepted") ? ok : refused;
    }
    int finish(int exit) const {
        if (c_.json && !documents_.empty())
            c_.terminal.document(std::string("{\"accepted\": ") + (exit == ok ? "true" : "false") +
                                 ", \"results\": [" + separated(documents_, ", ", std::identity()) + "]}");
        return exit;
    }

  private:
    Context& c_;
    std::vector<std::string> documents_;
};

Answer post_approval(Context& c, const std::string& id, bool dry_run) {
    return c.client.post("/v1/approve", daemon::json_object({{"id", id},
                                                             {"dry_run", dry_run},
                                                             {"reason", c.text("reason")},
                                                             {"while_frozen", c.flag("while-frozen")}}));
}

int list_losses(Context& c, const PendingFailovers& pending) {
    ApprovalResults results(c);
    for (const auto& [id, service] : pending)
        if (const int failed = results.add(post_approval(c, id, true))) return results.finish(failed);
    return results.finish(ok);
}

/// Services of one database each request approval, and the first approval withdraws the other requests.
bool is_withdrawn(Context& c, const std::string& id) {
    const Answer status = c.client.status(true);
    return status.ok() && !pending_failovers(status.body, c.text("datacenter")).contains(id);
}

/// A refusal does not hold up the other failovers. The daemon refuses an ID whose switch has been replaced.
int approve_listed(Context& c, const PendingFailovers& pending) {
    ApprovalResults results(c);
    std::vector<std::string> approved;
    int worst = ok;
    for (const auto& [id, service] : pending) {
        const Answer answer = post_approval(c, id, false);
        if (!answer.body.at("accepted").is_null() && !answer.body.flag("accepted") && is_withdrawn(c, id)) {
            c.terminal.note("Switch " + id + " no longer needs approval.");
            continue;
        }
        const int result = results.add(answer);
        if (result == unreachable) return results.finish(result);
        if (result == ok) approved.push_back(service);
        else worst = complain(c, "Switch " + id + " was not approved.", refused);
    }
    for (const std::string& service : approved)
        if (const int result = c.flag("wait") ? follow_switch(c, service, "") : ok; worst == ok)
            worst = result;
    return results.finish(worst);
}

int check_approval_arguments(Context& c) {
    if (!c.text("id").empty()) return complain(c, "Give either a switch ID or --datacenter.");
    for (const char* risk : {"accept-two-primaries", "accept-unknown", "accept-unhealthy", "without-cluster"})
        if (c.flag(risk))
            return complain(c, std::string("--") + risk +
                                   " applies to one switch. Give its ID in place of --datacenter.");
    return ok;
}

int confirm_approvals(Context& c, std::size_t count) {
    if (c.flag("yes")) return ok;
    if (c.json || !c.terminal.converses() || !c.terminal.shows_output())
        return complain(c, "Nothing was approved. Without a terminal, or with --json, add --yes.");
    const std::string what = count == 1 ? "this failover" : "these " + std::to_string(count) + " failovers";
    if (c.terminal.ask("Approve " + what + "? (yes or no) ") == "yes") return ok;
    return complain(c, "Nothing was approved.", refused);
}

} // namespace

int approve_datacenter(Context& c) {
    if (const int failed = check_approval_arguments(c)) return failed;
    daemon::JsonValue report;
    if (const int failed = read_report(c, report)) return failed;
    const std::string datacenter = c.text("datacenter");
    const Names names(report);
    if (std::ranges::count(names.datacenters, datacenter) == 0) {
        const std::vector<std::string_view> known(names.datacenters.begin(), names.datacenters.end());
        return complain(c, "there is no datacenter " + load::with_nearest(datacenter, known));
    }
    const PendingFailovers pending = pending_failovers(report, datacenter);
    if (pending.empty()) return complain(c, "No failover from " + datacenter + " needs approval.", refused);
    if (c.flag("dry-run")) return list_losses(c, pending);
    // The one document of --json has the results of the approvals, each of which names its possible loss.
    if (const int failed = c.json ? ok : list_losses(c, pending)) return failed;
    if (const int failed = confirm_approvals(c, pending.size())) return failed;
    return approve_listed(c, pending);
}

} // namespace fairway::ctl
