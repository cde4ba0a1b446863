#include "daemon/ctl/verify.hpp"

#include "config/counted.hpp"
#include "config/message.hpp"
#include "config/text.hpp"
#include "daemon/ctl/candidate_probes.hpp"
#include "daemon/ctl/daemon_user.hpp"
#include "daemon/ctl/verify_sections.hpp"
#include "daemon/files/check_files.hpp"
#include "daemon/json/baseline.hpp"

#include <array>

namespace fairway::ctl {

namespace {

using TargetFindings = std::vector<policies::VerificationResult::Finding>;

Verified without_baseline(const Context& c, const Answer& answer) {
    using Result = Verified::Result;
    if (!answer.reached)
        return {has_no_listener(c.client.place()) ? Result::no_daemon : Result::error,
                "cannot reach fairwayd on " + c.client.place() + ": " + answer.text};
    return {Result::error, "HTTP " + std::to_string(answer.status) + ": " + answer.body.text("error")};
}

nlohmann::ordered_json target_findings_json(const TargetFindings& findings) {
    auto list = nlohmann::ordered_json::array();
    for (const auto& f : findings)
        list.push_back({{"service", f.service},
                        {"datacenter", f.datacenter},
                        {"check", f.check},
                        {"target", f.target},
                        {"error", unmarked(f.error)}});
    return list;
}

void show_target_findings(Context& c, const std::string& label, const TargetFindings& findings,
                          Colour colour) {
    constexpr std::size_t most = 100;
    for (const auto& f : std::span(findings).first(std::min(findings.size(), most))) {
        std::string text = label + ": ";
        if (!f.service.empty())
            text += f.service + (f.datacenter.empty() ? "" : " in " + f.datacenter) + ": ";
        if (!f.check.empty()) text += "check " + f.check + " of ";
        if (!f.target.empty()) text += f.target + ": ";
        c.terminal.line(text + unmarked(f.error), colour);
    }
    if (findings.size() > most)
        c.terminal.line("... " + and_more(findings.size() - most, "target") + "; --json lists all");
}

/// The daemon's engine decides what clients would be answered with these results.
void ask_engine(Context& c, const Comparison& comparison, const policies::ProbeResults& probed,
                policies::VerificationResult& result) {
    const auto compare_again = [&] {
        nlohmann::ordered_json request = comparison.request;
        request["probed"] = parse_json(daemon::probe_results_json(probed));
        return c.client.post("/v1/compare",
                             request.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace),
                             Client::reload);
    };
    const bool is_known = probed.empty() && comparison.response.contains("harms");
    const Answer answer = is_known
                              ? Answer{.reached = true,
                                       .status = 200,
                                       .body = daemon::JsonValue::parse(comparison.response.dump()).value()}
                              : compare_again();
    if (!answer.ok() || !answer.body.flag("loads")) {
        const char* why = answer.ok() ? "cannot load this file yet" : "has not responded";
        result.unverified.push_back(
            {.target = "the answers",
             .error = std::string("they are not previewed, because the running fairwayd ") + why});
        return;
    }
    std::set<std::string> explained;
    for (const auto& failure : result.failures) explained.insert(failure.service);
    for (const daemon::JsonValue& harm : answer.body.at("harms").items())
        if (!explained.contains(harm.text("service")))
            result.failures.push_back({.service = harm.text("service"), .error = harm.text("text")});
}

std::vector<std::string> changed_keys(const nlohmann::ordered_json& response) {
    std::vector<std::string> keys;
    if (response.contains("keys"))
        for (const auto& change : response.at("keys")) keys.push_back(change.at("key").get<std::string>());
    return keys;
}

} // namespace

int Verified::exit_code() const {
    if (result == Result::passed) return ok;
    return result == Result::failed ? refused : unreachable;
}

Verified verify_candidate(Context& c, const Model& candidate, const Comparison& comparison) {
    using Result = Verified::Result;
    const Answer answer = c.client.post("/v1/baseline", "{}", Client::reload);
    const auto user = exact_integer<uid_t>(answer.body.text("uid"));
    const auto group = exact_integer<gid_t>(answer.body.text("gid"));
    if (!answer.ok() || !user || !group) return without_baseline(c, answer);
    if (const std::string why = become_daemon_user(*user, *group); !why.empty())
        return {Result::error, "cannot run the probes as the daemon's user: " + why};
    policies::Baseline baseline = daemon::read_baseline(answer.body);
    resolve_aliases(policies::unresolved_aliases(candidate, baseline), baseline);
    const daemon::TargetFingerprints fingerprints(daemon::stamp_check_files(candidate));
    policies::Verification verification(candidate, baseline, fingerprints);
    Verified verified{.probed = verification.pending().size()};
    if (!c.json && verified.probed > 0)
        c.terminal.progress("Probing " + counted(verified.probed, "target") + ".");
    probe_candidate(verification);
    verified.found = verification.result();
    ask_engine(c, comparison, verification.probed(), verified.found);
    verify_receivers(candidate.alerts, baseline, verified.found);
    list_untried_sections(changed_keys(comparison.response), verified.found);
    verified.result = verified.found.failures.empty() ? Result::passed : Result::failed;
    return verified;
}

nlohmann::ordered_json verification_json(const Verified& v) {
    constexpr std::array words{"passed", "failed", "no_daemon", "error"};
    return {{"result", words.at(static_cast<std::size_t>(v.result))},
            {"error", v.error.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(v.error)},
            {"probed", v.probed},
            {"changed_services", v.found.changed_services},
            {"failures", target_findings_json(v.found.failures)},
            {"warnings", target_findings_json(v.found.warnings)},
            {"unverified", target_findings_json(v.found.unverified)}};
}

void show_verification(Context& c, const Verified& v) {
    if (!v.error.empty()) return c.terminal.error("Not verified: " + v.error);
    c.terminal.line("");
    show_target_findings(c, "Unverified", v.found.unverified, Colour::none);
    show_target_findings(c, "Warning", v.found.warnings, Colour::warn);
    show_target_findings(c, "Failed", v.found.failures, Colour::bad);
    if (v.result == Verified::Result::failed)
        return c.terminal.error(
            "Verification failed: an endpoint or a service that works now would fail. Correct the "
            "file before you install it.");
    const std::size_t warnings = v.found.warnings.size(), unverified = v.found.unverified.size();
    c.terminal.line("Verification passed: " + counted(v.probed, "new or changed target") + " probed, " +
                        counted(warnings, "warning") + ", " + std::to_string(unverified) + " unverified.",
                    warnings + unverified == 0 ? Colour::good : Colour::warn);
}

} // namespace fairway::ctl
