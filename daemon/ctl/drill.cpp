// drill: simulates the loss of a datacenter for a while. The datacenter keeps working.
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/names.hpp"

#include <cmath>
#include <thread>

namespace fairway::ctl {

namespace {

std::string after(const JsonValue& d, const char* key) {
    const auto ms = d.number(key);
    return ms ? "after " + std::to_string(std::lround(*ms)) + " ms" : d.flag("running") ? "not yet" : "never";
}

void show_drill(Context& c, const JsonValue& d, const std::string& at) {
    const bool running = d.flag("running");
    c.terminal.line(d.text("operator") + (running ? " is simulating" : " simulated") + " the loss of " +
                        d.text("datacenter") + (d.flag("with_hooks") ? " with hooks" : "") + " (" +
                        d.text("reason") + ").",
                    running ? Colour::warn : Colour::none);
    if (running)
        c.terminal.line("  It has run for " + between(d.text("since"), at) + ", and expires in " +
                        between(at, d.text("until")) + ".");
    else
        c.terminal.line("  It ended after " + between(d.text("since"), d.text("until")) + ": " +
                        d.text("ended") + ".");
    c.terminal.line("  First failed probe: " + after(d, "seen_ms") + ". Decision: " + after(d, "decided_ms") +
                    ". First new answer: " + after(d, "published_ms") + ".");
    for (const auto& h : d.at("held").items()) c.terminal.line("  Did not fail over: " + h.text());
}

/// The newest stored drill; null if there is none. The result of one that has just ended is waited for.
JsonValue stored_drill(Context& c) {
    constexpr int attempts = 20;
    JsonValue drill;
    for (int i = 0; i < attempts && (i == 0 || drill.text("result") == "running"); ++i) {
        if (i > 0) std::this_thread::sleep_for(std::chrono::milliseconds(100));
        drill = c.client.get("/v1/report?id=last-drill", Client::reload).body.at("drill");
    }
    return drill;
}

void show_drill_result(Context& c, const JsonValue& stored) {
    const std::string result = stored.text("result");
    if (result != "pass" && result != "fail") return;
    c.terminal.line("  Result: " + result + ". " + stored.text("result_reason"),
                    result == "pass" ? Colour::good : Colour::bad);
    c.terminal.command("fairwayctl report " + stored.text("id"));
}

int status(Context& c) {
    ignore_arguments(c, {"datacenter", "for", "reason", "with-hooks"}, "with drill status");
    JsonValue report;
    if (const int failed = read_report(c, report, false)) return failed;
    const JsonValue d = report.at("drill");
    if (c.json) return c.terminal.document(d.pretty()), ok;
    const JsonValue stored = d.flag("running") ? JsonValue() : stored_drill(c);
    if (!d.is_null()) show_drill(c, d, report.text("at"));
    else if (stored.is_null()) c.terminal.line("No drill is running, and the journal has no result of one.");
    else
        c.terminal.line(stored.text("operator") + " simulated the loss of " + stored.text("datacenter") +
                        " at " + stored.text("since") + " (" + stored.text("reason") + ").");
    show_drill_result(c, stored);
    return ok;
}

int lose(Context& c) {
    if (c.text("datacenter").empty())
        return complain(c, "Name the datacenter whose loss you want to simulate.");
    if (const int failed = complete_datacenter(c, "datacenter")) return failed;
    return post_command(c, "drill", {.handled = {"what"}});
}

int abort_drill(Context& c) {
    ignore_arguments(c, {"datacenter", "for", "with-hooks"}, "with drill abort");
    return post_command(c, "abort-drill", {.handled = {"what"}});
}

int run_drill(Context& c) {
    const std::string what = c.text("what");
    if (what == "lose") return lose(c);
    if (what == "status") return status(c);
    if (what == "abort") return abort_drill(c);
    return complain(c, "There is no drill " + what + ". Use drill lose, drill status or drill abort.");
}

}

Command drill() {
    using enum Argument::Kind;
    return {"drill",
            "Simulate the loss of a datacenter. The drill expires, and any real failure ends it at once.",
            {{positional, "what",
              "The action: lose starts a drill, status shows the current or last drill, and abort ends it.",
              true},
             {positional, "datacenter", "With lose: the datacenter whose loss is simulated."},
             {option, "for", "End the drill after this duration, such as 1h (default 10m)."},
             {option, "reason", "The reason, shown in status, history and the report."},
             {flag, "with-hooks", "Also run the hooks, which perform a real failover of the database."}},
            run_drill};
}

} // namespace fairway::ctl
