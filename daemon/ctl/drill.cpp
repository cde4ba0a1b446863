// drill: a datacenter is played lost, as things are, for a while; the site goes on working.
#include "daemon/ctl/command.hpp"

#include <cmath>

namespace fairway::ctl {

namespace {

std::string after(const JsonValue& d, const char* key) {
    const auto ms = d.number(key);
    return ms ? "after " + std::to_string(std::lround(*ms)) + " ms" : "not yet";
}

void show_drill(Context& c, const JsonValue& d, const std::string& at) {
    const bool running = d.flag("running");
    c.terminal.line(d.text("operator") + (running ? " practises" : " practised") + " the loss of " +
                        d.text("datacenter") + (d.flag("with_hooks") ? " with its hooks" : "") + " (" +
                        d.text("reason") + ").",
                    running ? Colour::warn : Colour::none);
    if (running)
        c.terminal.line("  It has lasted for " + between(d.text("since"), at) + ", and ends by itself in " +
                        between(at, d.text("until")) + ".");
    else
        c.terminal.line("  It was over after " + between(d.text("since"), d.text("until")) + ": " +
                        d.text("ended") + ".");
    c.terminal.line("  The loss was seen: " + after(d, "seen_ms") + ". Decided: " + after(d, "decided_ms") +
                    ". First new answer: " + after(d, "published_ms") + ".");
    for (const auto& h : d.at("held").items()) c.terminal.line("  Did not move: " + h.text());
}

int status(Context& c) {
    JsonValue report;
    if (const int failed = read_report(c, report)) return failed;
    const JsonValue d = report.at("drill");
    if (c.json) return c.terminal.document(d.pretty()), ok;
    if (d.is_null()) c.terminal.line("There was no drill since the daemon was started.");
    else show_drill(c, d, report.text("at"));
    return ok;
}

int lose(Context& c) {
    if (c.text("datacenter").empty())
        return complain(c, "Name the datacenter whose loss you want to practise.");
    return post_command(c, "/v1/drill", {"datacenter", "for", "reason"}, {"with_hooks"});
}

int run_drill(Context& c) {
    const std::string what = c.text("what");
    if (what == "lose") return lose(c);
    if (what == "status") return status(c);
    if (what == "abort") return show_result(c, c.client.post("/v1/abort-drill", "{}"));
    return complain(c, "There is no drill " + what + ". Use drill lose, drill status or drill abort.");
}

}

Command drill() {
    using enum Argument::Kind;
    return {"drill",
            "Practise the loss of a datacenter. It ends by itself, and at once if anything real fails.",
            {{positional, "what", "lose, status, or abort.", true},
             {positional, "datacenter", "With lose: the datacenter."},
             {option, "for", "End by itself after this time, such as 1h (default 10m)."},
             {option, "reason", "Why you do this. Others read it in status and history."},
             {flag, "with-hooks", "Run the hooks too. They really switch the database over."}},
            run_drill};
}

} // namespace fairway::ctl
