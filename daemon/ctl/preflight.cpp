// preflight: run the hook that checks the runbook and changes nothing, and wait for its results.
#include "config/sentence.hpp"
#include "daemon/ctl/names.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace fairway::ctl {

namespace {

int show_preflights(Context& c, const daemon::JsonValue& results) {
    bool passed = true;
    for (const auto& one : results.items()) {
        const std::string failure = one.text("failure");
        passed &= failure.empty();
        if (!failure.empty()) c.terminal.error(as_sentence(failure));
        else if (!c.json)
            c.terminal.line("The preflight for " + one.text("datacenter") + " passed.", Colour::good);
        for (const auto& warning : one.at("warnings").items())
            c.terminal.note(as_sentence("Warning: " + warning.text()));
    }
    return passed ? ok : refused;
}

int run_preflight(Context& c) {
    using namespace std::chrono_literals;
    if (const int failed = complete_service(c, "service")) return failed;
    if (const int failed = post_command(c, "preflight")) return failed;
    const auto until = std::chrono::steady_clock::now() + 15min;
    for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(300ms)) {
        daemon::JsonValue report;
        if (const int failed = read_report(c, report)) return failed;
        const auto own = find_service(report, c.text("service"));
        for (const auto& service : report.at("services").items()) { // a group has one runbook
            const bool meant = service.text("name") == own.text("name") ||
                               (!own.text("group").empty() && service.text("group") == own.text("group"));
            const auto results = service.at("preflights").items();
            if (meant && !results.empty() &&
                std::ranges::none_of(results, [](auto& r) { return r.flag("pending"); }))
                return show_preflights(c, service.at("preflights"));
        }
    }
    return complain(
        c, "The preflight is still running after 15 minutes. To see its result: fairwayctl status", waiting);
}

} // namespace

Command preflight() {
    using enum Argument::Kind;
    return {"preflight",
            "Run a service's preflight hook for each failover target. Changes nothing.",
            {{positional, "service", "The service. The first label of its name is enough.", true}},
            run_preflight};
}

} // namespace fairway::ctl
