// test-page: have the daemon send each Alertmanager a page, and report whether it was delivered.
#include "config/time.hpp"
#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

namespace {

void show_test_pages(Context& c, const daemon::JsonValue& results) {
    for (const auto& one : results.items()) {
        const std::string result = one.text("result");
        const Colour otherwise = result == "failed" ? Colour::bad : Colour::warn;
        c.terminal.line("Alertmanager at " + one.text("host") + ": " + result + ". " + one.text("detail"),
                        result == "delivered" ? Colour::good : otherwise);
    }
}

int run_test_page(Context& c) {
    const Duration timeout = parse_duration(c.text("timeout")).value_or(0s);
    if (!c.json) c.terminal.progress("Sending each Alertmanager a test page.");
    const Answer answer =
        c.client.post("/v1/test-page", daemon::json_object({{"timeout", c.text("timeout")}}),
                      std::chrono::ceil<Client::Patience>(timeout) + 2min);
    if (!answer.ok()) return complain(c, answer);
    if (c.json) c.terminal.document(answer.body.pretty());
    else show_test_pages(c, answer.body.at("alertmanagers"));
    if (answer.body.text("result") == "delivered") return ok;
    return answer.body.text("result") == "unconfirmed" ? waiting : refused;
}

} // namespace

Command test_page() {
    return {"test-page",
            "Send each Alertmanager a test page, check that it notifies, and resolve the page.",
            {{Argument::Kind::option, "timeout",
              "How long to wait for the notification, from 5s to 10m (default: 60s)."}},
            run_test_page};
}

} // namespace fairway::ctl
