#include "daemon/own_alarms.hpp"

#include "config/load/files.hpp"
#include "config/sentence.hpp"
#include "daemon/base/descriptors.hpp"
#include "daemon/files/remote_files.hpp"

namespace fairway::daemon {

using policies::Severity;

void OwnAlarms::raise(const std::string& id, Severity severity, const std::string& text) {
    if (controller_.alarm(id, severity, as_sentence(text))) reports_.changed();
}

void OwnAlarms::raise_for(Duration time, const std::string& id, Severity severity, const std::string& text) {
    ends_[id] = loop_.now().mono + time;
    raise(id, severity, text);
}

void OwnAlarms::end(const std::string& id) {
    ends_.erase(id);
    raise(id, Severity::info, "");
}

void OwnAlarms::end_old() {
    for (const auto& [id, end_of_it] : std::map(ends_))
        if (loop_.now().mono >= end_of_it) end(id);
}

void OwnAlarms::configuration(const std::string& file, const std::string& why) {
    // From the refused reload on: whoever restarts the daemon should know that its file is not what is
    // served.
    raise("configuration", Severity::critical,
          why.empty() ? "" : "Fairway does not use " + file + " as it is now: " + why);
}

void OwnAlarms::configuration_copy(const std::string& error) {
    loop_.post([this, error] {
        const std::string text = error.empty() ? ""
                                               : "Fairway cannot save a copy of its configuration. If the "
                                                 "file is bad at the next start, there is "
                                                 "nothing to start from: " +
                                                     error;
        if (!controller_.alarm("configuration_copy", Severity::warning, text)) return;
        reports_.changed();
        if (!error.empty()) log_.write(Severity::warning, "configuration-not-kept", {{"why", error}});
    });
}

void OwnAlarms::unknown_state(std::span<const std::string> sentences, WallTime until) {
    std::string text;
    for (const std::string& sentence : sentences) add_sentence(text, sentence);
    const WallTime now = loop_.now().wall;
    const Duration lasts = until > now ? Duration(until - now) : Duration(1h);
    if (!text.empty()) raise_for(lasts, "state_set_aside", Severity::critical, text);
}

void OwnAlarms::hook_helper(const HookLink::Loss& l) {
    constexpr Duration seen = 10min, for_good = 24h * 365;
    std::string text = as_sentence(l.why.empty() ? "no hook can be run" : l.why);
    if (!l.running.empty()) add_sentence(text, "it is not known how far these hooks had come: " + l.running);
    add_sentence(text, l.no_other.empty()
                           ? "another process runs the hooks now"
                           : "until there is another process, no switch with hooks goes on: " + l.no_other);
    const bool over = l.why.empty() && l.no_other.empty();
    if (over) log_.write(Severity::info, "hook-helper-started", {});
    else log_.write(Severity::critical, "hook-helper-died", {{"why", text}});
    if (over) text = "the process that runs hooks had died. Another one runs them now";
    raise_for(l.no_other.empty() ? seen : for_good, "hook_helper", Severity::critical, text);
}

void OwnAlarms::unknown_host(const std::string& name) {
    loop_.post([this, name] {
        if (ends_.contains("http_host")) return; // one name at a time: strangers can send any
        log_.write(Severity::warning, "host-refused", {{"host", name}});
        raise_for(1h, "http_host", Severity::warning,
                  "somebody asked for the status page by the name " + name +
                      ", and was refused. If the name is yours, add it: http: {hosts: [" + name +
                      "]}. If not, a web page of somebody else's has tried to read it");
    });
}

void OwnAlarms::remote_control(Severity severity, const std::string& why) {
    raise("remote_control", severity, why);
}

void OwnAlarms::remote_control_loaded() {
    end("remote_control");
    certificate_ = Severity::info; // the new certificate may end at another time
    end("remote_certificate");
}

void OwnAlarms::cluster(const std::string& id, const std::string& text) {
    if (id != "cluster_link" && !id.starts_with("duplicate_name_")) return raise(id, Severity::warning, text);
    if (!controller_.alarm(id, Severity::critical, as_sentence(text))) return;
    reports_.changed();
    if (!text.empty()) log_.write(Severity::critical, "cluster-problem", {{"alarm", id}, {"why", text}});
}

void OwnAlarms::kubernetes(const std::string& datacenter, const std::string& text) {
    if (!controller_.alarm("kubernetes", Severity::warning, text, datacenter)) return;
    reports_.changed();
    if (text.empty()) log_.write(Severity::info, "kubernetes-watched", {{"datacenter", datacenter}});
    else log_.write(Severity::warning, "kubernetes-trouble", {{"datacenter", datacenter}, {"why", text}});
}

void OwnAlarms::kubernetes_joins(const std::string& why) {
    const std::string text = "objects of Kubernetes clusters wait to join services, or to leave them: ";
    raise("kubernetes_joins", Severity::warning, why.empty() ? "" : text + why);
}

void OwnAlarms::review(std::optional<WallTime> certificate_ends) {
    review_descriptors();
    review_state_file();
    review_certificate(certificate_ends);
    review_clock();
    end_old();
}

void OwnAlarms::review_descriptors() {
    const std::string why = descriptors_short();
    if (!controller_.alarm("descriptors", Severity::critical, why)) return;
    reports_.changed();
    if (why.empty()) log_.write(Severity::info, "descriptors-enough", {});
    else log_.write(Severity::critical, "descriptors-short", {{"why", why}});
}

/// SQLite goes on writing to a file that was removed, and nobody will find it any more.
void OwnAlarms::review_state_file() {
    const auto is = load::FileStamp::of(state_file_);
    const std::pair now(is.device, is.number);
    if (in_use_ == std::pair<std::uint64_t, std::uint64_t>()) in_use_ = now;
    const std::string why = now == in_use_ ? ""
                                           : state_file_ + " was removed or replaced while Fairway uses it. "
                                                           "The next start will forget all drains, freezes "
                                                           "and switches, and where each service is. Look at "
                                                           "fairwayctl status, and restart fairwayd when "
                                                           "nothing moves.";
    if (!controller_.alarm("state_gone", Severity::critical, why)) return;
    reports_.changed();
    if (!why.empty()) log_.write(Severity::critical, "state-gone", {{"why", why}});
}

namespace {
constexpr const char* goes_by_it = "The signatures of signed zones, certificates and hold windows go by it";

/// "14d", "3h": nobody wants to know more.
std::string about(Duration d) {
    d = std::chrono::abs(d);
    return d >= 48h  ? std::to_string(d / 24h) + " days"
           : d >= 2h ? std::to_string(d / 1h) + " hours"
                     : std::to_string(d / 1min) + " minutes";
}
}

/// A machine that was off for so long, or a clock that is ahead: one that starts alone cannot tell.
void OwnAlarms::signs(std::optional<WallTime> alive) {
    const Duration absence = alive ? Duration(loop_.now().wall - *alive) : Duration{};
    const bool behind = absence < Duration{};
    if (absence < 24h && absence > -policies::ClockEvidence::wrong) return;
    std::string text;
    if (behind)
        add_sentence(text, "the clock of this machine is " + about(absence) +
                               " behind the time when Fairway ran last");
    else
        add_sentence(text, "by the clock of this machine Fairway has not run for " + about(absence) +
                               ". If it has, the clock is ahead");
    add_sentence(text, goes_by_it);
    raise_for(1h, "clock_doubt", behind ? Severity::critical : Severity::warning, text);
}

void OwnAlarms::review_clock() {
    const Now now = loop_.now();
    const WallTime zero = now.wall_at(Instant{});
    const Duration step = zero_ ? Duration(zero - *zero_) : Duration{};
    zero_ = zero;
    if (std::chrono::abs(step) > policies::ClockEvidence::wrong) {
        std::string text;
        add_sentence(text, "the clock of this machine was set " + about(step) +
                               (step > Duration{} ? " ahead" : " back"));
        add_sentence(text, goes_by_it);
        raise_for(1h, "clock_set", Severity::warning, text);
    }
    std::string text;
    if (const auto wrong = clocks_.wrong_by(now)) {
        add_sentence(text, "the clock of this machine is " + about(*wrong) +
                               (*wrong > Duration{} ? " ahead of" : " behind") +
                               " those of the web servers that it checks");
        add_sentence(text, goes_by_it);
        add_sentence(text, "set it, and look why it is not set by itself: timedatectl timesync-status");
    }
    raise("clock_wrong", Severity::critical, text);
}

/// An operator who commands from afar would notice the end of the certificate too late.
void OwnAlarms::review_certificate(std::optional<WallTime> ends) {
    const auto left = ends ? *ends - loop_.now().wall : WallTime::duration::max();
    const auto is = left <= WallTime::duration::zero() ? Severity::critical
                    : left < certificate_ends_soon     ? Severity::warning
                                                       : Severity::info;
    if (std::exchange(certificate_, is) == is) return;
    end("remote_certificate");
    if (is == Severity::info) return;
    raise("remote_certificate", is,
          "the certificate of remote control " +
              std::string(is == Severity::critical ? "has ended" : "ends") + " on " +
              to_string(*ends).substr(0, 10) +
              ". Without it remote control answers nobody. Renew it, then: "
              "fairwayctl reload");
}

} // namespace fairway::daemon
