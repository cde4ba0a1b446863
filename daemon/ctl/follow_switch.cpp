// Waiting for a switch, with a line on stderr for each step.
#include "config/encoding.hpp"
#include "config/message.hpp"
#include "config/sentence.hpp"
#include "config/title.hpp"
#include "daemon/ctl/command.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>
#include <utility>

namespace fairway::ctl {

namespace {

using namespace std::chrono_literals;

constexpr auto pause =
    300ms; // three looks a second: a step is shown as it happens, the daemon hardly notices
constexpr auto longest = 15min; // without progress a person should look; the switch itself goes on
constexpr int handover_looks = 10, probe_looks = 50, role_looks = 5;

/// A failover that follows a planned switch may have its id, but has another cause.
std::string identity(const daemon::JsonValue& one) { return one.text("id") + " " + one.text("cause"); }

/// For how many looks a node of a cluster may lag behind the one that has the switch. It shows none while the
/// switch passes between two other nodes, and probes the databases before it follows a finished one (L27).
int looks_behind(const daemon::JsonValue& report, const daemon::JsonValue& service, const std::string& own) {
    if (report.at("cluster").is_null() || own.empty() || !service.at("switch").is_null()) return 0;
    const auto last = service.at("last_switch");
    if (last.is_null() || identity(last) != own) return handover_looks;
    return last.flag("done") && service.text("active") != last.text("to") ? probe_looks : 0;
}

/// `to`: as it was said, or as the switch said while it ran. `own`: the identity of the switch. Both are
/// empty if it was over before the first look.
int ended(Context& c, const daemon::JsonValue& service, std::string to, const std::string& own) {
    const auto last = service.at("last_switch");
    const bool known = !last.is_null() && (own.empty() || identity(last) == own);
    if (to.empty()) to = known ? last.text("to") : service.text("preferred");
    const std::string active = service.text("active");
    const bool started = std::ranges::none_of(service.at("endpoints").items(), [&](const auto& e) {
        return e.text("datacenter") == to && e.flag("cold");
    });
    const bool there = active == to && started && service.at("switch").is_null() &&
                       (own.empty() || !known || last.flag("done"));
    if (!c.json)
        c.terminal.line(service.text("name") +
                            (active.empty() ? " has no active datacenter" : " is served from " + active),
                        there ? Colour::good : Colour::bad);
    if (!there)
        c.terminal.error(
            "The switch to " + to + " did not complete. " +
            (known && !last.flag("done") ? as_sentence(last.text("reason")) : service.text("reason")));
    const std::string failure = known && active == to ? last.text("promote_error") : "";
    if (!failure.empty())
        c.terminal.error(as_sentence(failure) + " Writes may fail in " + to + ". For the next steps:",
                         "fairwayctl status " + shell_word(service.text("name")));
    return there && failure.empty() ? ok : refused;
}

int needs_person(Context& c, const daemon::JsonValue& running) {
    std::string text = "The switch needs approval.";
    for (const char* why : {"fence_warning", "failure"}) add_sentence(text, running.text(why));
    if (running.text("resume") == "fence" && !running.text("fence_warning").empty())
        text += " If you know that the old primary is off, approve with --accept-two-primaries.";
    c.terminal.error(text + " To preview it:",
                     "fairwayctl approve " + shell_word(running.text("id")) + " --dry-run");
    return waiting;
}

}

daemon::JsonValue find_service(const daemon::JsonValue& report, const std::string& said) {
    const auto name = Title::parse(said); // as the daemon writes it
    const std::string service = name ? name->to_string() : said;
    for (const auto& s : report.at("services").items())
        if (s.text("name") == service) return s;
    return {};
}

int follow_switch(Context& c, const std::string& service, const std::string& to) {
    std::string shown, seen, own, progress;
    std::set<std::string> warnings;
    const auto title = Title::parse(service);
    const std::string path = "/v1/status?service=" + percent_encode(title ? title->to_string() : service);
    int missed = 0, role_awaited = 0;
    auto until = std::chrono::steady_clock::now() + longest;
    while (std::chrono::steady_clock::now() < until) {
        const Answer answer = c.client.get(path);
        if (!answer.ok()) return complain(c, answer);
        const daemon::JsonValue& report = answer.body;
        const auto now = find_service(report, service);
        const auto running = now.at("switch");
        if (own.empty() && !running.is_null()) own = identity(running);
        if (now.flag("answer_pending") || missed++ < looks_behind(report, now, own)) {
            std::this_thread::sleep_for(pause);
            continue;
        }
        missed = 0;
        if (running.is_null() || identity(running) != own) return ended(c, now, to.empty() ? seen : to, own);
        seen = running.text("to");
        for (const auto& warning : running.at("warnings").items())
            if (warnings.insert(warning.text()).second)
                c.terminal.note(as_sentence("Warning: " + warning.text()));
        const std::string step = running.text("step");
        // A promote hook may have failed after its effect, which the next probes show.
        const bool may_complete = step == "awaiting approval" && running.text("resume") == "promote";
        if (may_complete && role_awaited++ < role_looks) {
            std::this_thread::sleep_for(pause);
            continue;
        }
        if (step == "awaiting approval") return needs_person(c, running);
        if (step != shown) c.terminal.note(running.text("from") + " -> " + seen + ": " + step);
        shown = step;
        if (const std::string said = running.text("progress_text");
            std::exchange(progress, said) != said && !said.empty()) {
            c.terminal.note("  " + said);
            until = std::chrono::steady_clock::now() + longest;
        }
        std::this_thread::sleep_for(pause);
    }
    return complain(
        c, "The switch is still in progress after 15 minutes. To follow it: fairwayctl status --watch",
        waiting);
}

} // namespace fairway::ctl
