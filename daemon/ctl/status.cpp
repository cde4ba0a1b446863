// status: what is answered, where, why, and what somebody should know of.
#include "daemon/ctl/names.hpp"
#include "daemon/ctl/status_views.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

namespace fairway::ctl {

namespace {

using namespace std::chrono_literals;

bool asks_for_details(const Context& c) {
    return c.json || c.flag("votes") || c.flag("wide") || c.flag("members") || !c.text("name").empty();
}

void print(Context& c, const JsonValue& report, const std::string& text) {
    if (!c.json) {
        const bool old = report.text("headline").empty(); // a daemon that knows no incidents
        if (c.flag("votes")) return show_cluster(c, report);
        if (asks_for_details(c)) return show_wide(c, report);
        return old ? show_wide(c, JsonValue::parse(text).value_or(report)) : show_brief(c, report);
    }
    c.terminal.document(c.flag("watch") ? text : report.pretty()); // watched, a line each
}

/// Puts a whole name in place of a first label. It complains about a name that is not known, and returns
/// false.
bool settle_name(Context& c, const JsonValue& report) {
    const std::string word = c.text("name");
    const Names names(report);
    const auto is_service = [&](const std::string& name) { return asked_for(c, name, ""); };
    if (word.empty() || std::ranges::any_of(names.services, is_service) ||
        std::ranges::count(names.datacenters, word) > 0)
        return true;
    const auto one = meant(c, word, names);
    if (one) c.said["name"] = one->service.empty() ? one->datacenter : one->service;
    return one.has_value();
}

/// The service, or the datacenter, that was asked for, as the report has it.
JsonValue part_of(const Context& c, const JsonValue& report) {
    for (const char* list : {"services", "datacenters"})
        for (const auto& one : report.at(list).items())
            if (asked_for(c, one.text("name"), one.text("name"))) return one;
    return report;
}

/// Shows what there is whenever something happens, and now and then, since shares and times go on by
/// themselves.
class Watch {
  public:
    explicit Watch(Context& c) : c_(c) {}

    /// Ends with the daemon, or when it is interrupted. An upgrade ends the stream too: the next process
    /// goes on, and so do we.
    int run() {
        std::string why;
        do {
            news_ = true;
            answer_ = {};
            why = c_.client.follow("/v1/events", [this](bool more) { return look(more); });
            std::this_thread::sleep_for(least);
        } while (shown_ != Clock::time_point{} && !wrong_ && Clock::now() - shown_ < regular + a_restart);
        if (wrong_) return bad_input;
        if (shown_ == Clock::time_point{} && !answer_.text.empty()) return complain(c_, answer_);
        c_.terminal.error(shown_ != Clock::time_point{}
                              ? "fairwayd has stopped."
                              : "cannot follow fairwayd on " + c_.client.place() + ": " + why);
        return unreachable;
    }

  private:
    using Clock = std::chrono::steady_clock;
    static constexpr Clock::duration regular = 5s, least = 250ms; // between two looks
    static constexpr Clock::duration a_restart = 5s;              // a stop, a start, and its first report

    bool look(bool more) {
        news_ |= more;
        const auto now = Clock::now();
        if (now - looked_ < (news_ ? least : regular)) return true;
        answer_ = c_.client.status(asks_for_details(c_));
        if (!answer_.ok()) return false;
        if (!settle_name(c_, answer_.body)) {
            wrong_ = true;
            return false;
        }
        if (!c_.json) c_.terminal.begin_page();
        print(c_, answer_.body, answer_.text);
        std::cout.flush();
        looked_ = shown_ = now;
        news_ = false;
        return true;
    }

    Context& c_;
    Clock::time_point looked_{}, shown_{};
    bool news_ = true, wrong_ = false;
    Answer answer_; ///< the latest
};

int run_status(Context& c) {
    // The name is kept, because an unknown one is an error.
    if (!c.text("name").empty() && c.flag(c.json ? "watch" : "votes"))
        warn_of_no_effect(c.terminal, "NAME", c.json ? "with --watch and --json" : "with --votes");
    if (!c.json && c.flag("votes")) ignore_arguments(c, {"members"}, "with --votes");
    if (c.flag("watch")) return Watch(c).run();
    const Answer answer = c.client.status(asks_for_details(c));
    if (!answer.ok()) return complain(c, answer);
    const JsonValue& report = answer.body;
    if (!settle_name(c, report)) return bad_input;
    if (c.json && !c.text("name").empty()) return c.terminal.document(part_of(c, report).pretty()), ok;
    print(c, report, answer.text);
    return ok;
}

}

Command status() {
    using enum Argument::Kind;
    return {"status",
            "Show incidents and pending approvals, then the state of each service.",
            {{positional, "name",
              "Show the details of this service or datacenter. The first label of a service name is enough."},
             {flag, "wide", "Show all details, and do not shorten any table."},
             {flag, "members", "Show every target of every check, including healthy ones."},
             {flag, "votes",
              "In a cluster: show which nodes are connected, and the targets that fail on any of them."},
             {flag, "watch", "Refresh the output whenever the state changes."}},
            run_status};
}

} // namespace fairway::ctl
