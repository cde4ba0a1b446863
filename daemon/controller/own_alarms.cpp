#include "daemon/controller/own_alarms.hpp"

#include "config/counted.hpp"
#include "config/load/files.hpp"
#include "config/sentence.hpp"
#include "daemon/base/descriptors.hpp"
#include "daemon/files/remote_files.hpp"
#include "daemon/json/value.hpp"
#include "daemon/store/journal_reader.hpp"
#include "dns/server/sockets.hpp"

#include <cassert>
#include <set>

namespace fairway::daemon {

using policies::Alarm;
using policies::AlarmId;
using policies::make_alarm;
using policies::Severity;

namespace {

/// The newest entries of a journal that begin or end an alarm of this node, oldest first.
std::vector<policies::Transition> alarm_history(const std::filesystem::path& file) {
    using policies::Change;
    constexpr std::int64_t most = 1000;
    JournalReader journal(file);
    std::map<std::int64_t, policies::Transition> found;
    std::int64_t complete_from = 0;
    for (const Change change :
         {Change::alarm_raised, Change::alarm_cleared, Change::node_lost, Change::node_heard}) {
        const auto lines = journal.read({.what = std::string(to_string(change)), .limit = most});
        if (lines.empty()) continue;
        if (lines.size() == most) complete_from = std::max(complete_from, lines.back().number);
        for (const JournalLine& line : lines) {
            const JsonValue record = JsonValue::parse(line.entry.record).value_or(JsonValue());
            policies::Transition& t = found[line.number];
            t = {.change = change,
                 .service = line.entry.service,
                 .datacenter = line.entry.datacenter,
                 .subject = record.text("subject"),
                 .from = record.text("from"),
                 .to = record.text("to")};
            for (const Severity s : {Severity::warning, Severity::critical})
                if (record.text("severity") == to_string(s)) t.severity = s;
            for (const JsonValue& service : record.at("evidence").items())
                t.evidence.push_back(service.text());
        }
    }
    std::vector<policies::Transition> history;
    for (auto& [number, t] : found)
        if (number >= complete_from) history.push_back(std::move(t));
    return history;
}

/// Whether the clients of a strict branch are selected by something that a GeoIP database provides.
bool confines_by_place(const Policy& policy, bool by_place = false) {
    const auto* geo = std::get_if<Geo>(&policy);
    return geo && std::ranges::any_of(geo->branches, [&](const Branch& b) {
               const bool located = by_place || b.whom != Whom{.networks = b.whom.networks};
               return (b.strict && located) || confines_by_place(b.policy, located);
           });
}

bool confines_by_place(const Model& model) {
    return std::ranges::any_of(model.services, [](const Service& s) { return confines_by_place(s.policy); });
}

Alarm with_severity(Alarm alarm, Severity severity) {
    alarm.severity = severity;
    return alarm;
}

} // namespace

OwnAlarms::OwnAlarms(Loop& loop, Log& log, Controller& controller, NewestReport& reports,
                     std::string state_file)
    : loop_(loop), log_(log), controller_(controller), reports_(reports), state_file_(std::move(state_file)) {
    try {
        controller_.inherit_alarms(
            alarm_history(std::filesystem::path(state_file_).replace_filename("journal.db")));
    } catch (const std::runtime_error&) {
        // Without a readable journal, an alarm that lasts is reported once more.
    }
}

bool OwnAlarms::set(Alarm alarm, bool announced) {
    const bool news = controller_.alarm(std::move(alarm), announced);
    if (news) reports_.changed();
    return news;
}

void OwnAlarms::raise_for(Duration time, AlarmId id, const std::string& text) {
    ends_[id] = loop_.now().mono + time;
    policies::Alarm alarm = make_alarm(id, text);
    alarm.quiet = id == AlarmId::http_host; // Any visitor can cause it.
    set(std::move(alarm));
}

void OwnAlarms::end(AlarmId id) {
    ends_.erase(id);
    set(make_alarm(id, ""));
}

void OwnAlarms::configuration(const std::string& file, OperatorMessage why, bool at_start) {
    started_on_other_ = !why.empty() && (at_start || started_on_other_);
    // From the refused reload on: whoever restarts the daemon should know that its file is not what is
    // served.
    constexpr std::string_view repetition = "the configuration is refused: ";
    if (why.prose.starts_with(repetition)) why.prose.erase(0, repetition.size());
    if (!why.empty())
        why.prose = "An older configuration is in force, because " + file +
                    " was refused: " + foreign_text(why.prose);
    set(with_severity(make_alarm(AlarmId::configuration, why),
                      started_on_other_ ? Severity::critical : Severity::warning),
        true);
}

void OwnAlarms::faulty_configuration(const std::string& file, const std::string& why) {
    started_on_other_ = true;
    set(with_severity(
            make_alarm(AlarmId::configuration, file + " is in force, but needs a correction: " + why),
            Severity::critical),
        true);
}

void OwnAlarms::configuration_copy(const std::string& error) {
    loop_.post([this, error] {
        const std::string text = "Fairway cannot save a copy of its configuration. If the file is bad at the "
                                 "next start, there is nothing to start from: ";
        if (error.empty()) end(AlarmId::configuration_copy);
        else if (set(make_alarm(AlarmId::configuration_copy, text + error)))
            log_.write(Severity::warning, "configuration-not-kept", {{"why", error}});
    });
}

void OwnAlarms::unknown_state(std::span<const std::string> sentences, WallTime until) {
    std::string text;
    for (const std::string& sentence : sentences) add_sentence(text, sentence);
    const Now now = loop_.now();
    if (set(make_alarm(AlarmId::state_set_aside, text), true))
        ends_[AlarmId::state_set_aside] =
            now.mono + (until > now.wall ? Duration(until - now.wall) : Duration(1h));
}

void OwnAlarms::hook_helper(const HookLink::Loss& l) {
    constexpr Duration seen = 10min, for_good = 24h * 365;
    std::string text = as_sentence(l.why.empty() ? "no hook can be run" : l.why);
    if (!l.running.empty()) add_sentence(text, "the result of these hooks is unknown: " + l.running);
    add_sentence(text, l.no_other.empty()
                           ? "another process runs the hooks now"
                           : "until there is another process, no switch with hooks continues: " + l.no_other);
    const bool over = l.why.empty() && l.no_other.empty();
    if (over) log_.write(Severity::info, "hook-helper-started", {});
    else log_.write(Severity::critical, "hook-helper-died", {{"why", text}});
    if (over) text = "the process that runs hooks had died. Another one runs them now";
    raise_for(l.no_other.empty() ? seen : for_good, AlarmId::hook_helper, text);
}

void OwnAlarms::unknown_host(const std::string& name) {
    loop_.post([this, name] {
        if (ends_.contains(AlarmId::http_host)) return; // one name at a time: strangers can send any
        log_.write(Severity::warning, "host-refused", {{"host", name}});
        raise_for(1h, AlarmId::http_host,
                  "a request for the status page by the name " + name +
                      " was refused. If the name is yours, add it: http: {hosts: [" + name +
                      "]}. If not, a foreign web page has tried to read the status");
    });
}

void OwnAlarms::remote_control(Severity severity, const OperatorMessage& why) {
    // A reload that keeps the old files announces that itself.
    set(with_severity(make_alarm(AlarmId::remote_control, why), severity), severity == Severity::warning);
}

void OwnAlarms::cluster(const std::string& id, const OperatorMessage& text) {
    const policies::AlarmKind* kind = policies::find_alarm_kind(id);
    assert(kind);
    Alarm alarm = make_alarm(kind ? kind->id : AlarmId::cluster, text);
    alarm.id = id;
    const bool critical = alarm.severity == Severity::critical;
    if (set(std::move(alarm)) && critical && !text.empty())
        log_.write(Severity::critical, "cluster-problem", {{"alarm", id}, {"why", text.text()}});
}

void OwnAlarms::kubernetes(const std::string& datacenter, const OperatorMessage& text) {
    if (!set(make_alarm(AlarmId::kubernetes, text, {}, "", datacenter))) return;
    if (text.empty()) log_.write(Severity::info, "kubernetes-watched", {{"datacenter", datacenter}});
    else
        log_.write(Severity::warning, "kubernetes-trouble",
                   {{"datacenter", datacenter}, {"why", text.text()}});
}

void OwnAlarms::kubernetes_joins(const std::string& why) {
    const std::string text = "Kubernetes objects cannot join or leave services: ";
    set(make_alarm(AlarmId::kubernetes_joins, why.empty() ? "" : text + why));
}

void OwnAlarms::data_files(const std::string& why) {
    const Model& model = controller_.engine().model();
    std::string text;
    if (!why.empty()) add_sentence(text, "the previous data of clients stay in use: " + why);
    bool critical = false;
    for (const DataFault& fault : model.clients->faults) {
        if (fault.has_copy && !why.empty()) continue;
        add_sentence(text, fault.text);
        critical |= fault.geoip && !fault.has_copy && confines_by_place(model);
    }
    if (critical)
        add_sentence(text, "strict branches cannot recognize their clients, who may be sent to any site");
    set(with_severity(make_alarm(AlarmId::data_file, text),
                      critical ? Severity::critical : Severity::warning));
}

void OwnAlarms::notifications(const std::string& why, bool no_pager) {
    set(with_severity(make_alarm(AlarmId::notifications, why),
                      no_pager ? Severity::critical : Severity::warning));
}

void OwnAlarms::review(std::optional<WallTime> certificate_ends) {
    review_descriptors();
    review_addresses();
    review_state_file();
    review_space();
    review_certificate(certificate_ends);
    review_clock();
    for (const auto& [id, until] : std::map(ends_))
        if (loop_.now().mono >= until) end(id);
    controller_.review_alarms();
}

void OwnAlarms::review_addresses() {
    constexpr Duration boot_time = 3s; // duplicate address detection, or DHCP
    const Model& model = controller_.engine().model();
    std::string text;
    const auto lacks = [&](const std::string& key, const std::vector<SocketAddress>& addresses) {
        std::set<std::string> missing;
        for (const SocketAddress& a : addresses)
            if (dns::is_missing(a.ip)) missing.insert(a.ip.to_string());
        if (!missing.empty())
            add_sentence(text, "this machine does not have " + listed({missing.begin(), missing.end()}) +
                                   " of " + key);
        return !missing.empty();
    };
    const Severity severity = lacks("dns.listen", model.dns.listen) ? Severity::critical : Severity::warning;
    lacks("http.listen", model.http.listen);
    lacks("control.listen", model.control.listen);
    lacks("cluster.listen", model.cluster.listen);
    const Instant now = loop_.now().mono;
    if (text.empty()) address_missing_since_.reset();
    else if (!address_missing_since_) address_missing_since_ = now;
    if (address_missing_since_ && now - *address_missing_since_ < boot_time) return;
    if (!text.empty()) add_sentence(text, "Fairway serves an address as soon as it is assigned");
    set(with_severity(make_alarm(AlarmId::listen_address, text), severity));
}

void OwnAlarms::review_descriptors() {
    const std::string why = descriptors_short();
    if (!set(make_alarm(AlarmId::descriptors, why))) return;
    if (why.empty()) log_.write(Severity::info, "descriptors-enough", {});
    else log_.write(Severity::critical, "descriptors-short", {{"why", why}});
}

void OwnAlarms::review_space() {
    std::error_code error;
    const auto space = std::filesystem::space(std::filesystem::path(state_file_).parent_path(), error);
    if (!error) controller_.free_space(space.available);
}

/// SQLite goes on writing to a file that was removed, and nobody will find it any more.
void OwnAlarms::review_state_file() {
    const auto is = load::FileStamp::of(state_file_);
    const std::pair now(is.device, is.number);
    if (in_use_ == std::pair<std::uint64_t, std::uint64_t>()) in_use_ = now;
    OperatorMessage why;
    if (now != in_use_)
        why = {state_file_ +
                   " was removed or replaced while Fairway uses it. The next start will forget all "
                   "drains, freezes and switches, and where each service is. Restart fairwayd while "
                   "no failover is running",
               {{"to note the overrides first", "fairwayctl status"}}};
    if (set(make_alarm(AlarmId::state_gone, why)) && !why.empty())
        log_.write(Severity::critical, "state-gone", {{"why", why.text()}});
}

namespace {
constexpr const char* goes_by_it =
    "The signatures of signed zones, certificates and hold windows depend on it";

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
    ends_[AlarmId::clock_doubt] = loop_.now().mono + 1h;
    set(with_severity(make_alarm(AlarmId::clock_doubt, text),
                      behind ? Severity::critical : Severity::warning));
}

void OwnAlarms::signatures(const std::vector<std::string>& invalid, const std::string& error) {
    constexpr Duration time_to_sign = 1min;
    const Instant now = loop_.now().mono;
    if (invalid.empty()) invalid_since_.reset();
    else if (!invalid_since_) invalid_since_ = now;
    std::string text;
    if (invalid_since_ && now - *invalid_since_ >= time_to_sign) {
        const std::string others = " and " + counted(invalid.size() - 1, "other zone");
        add_sentence(text, "there are no valid signatures for the zone " + invalid.front() +
                               (invalid.size() > 1 ? others : "") +
                               ", so validating resolvers get no answer here");
    }
    if (!error.empty()) add_sentence(text, "signatures cannot be renewed: " + error);
    set(make_alarm(AlarmId::signatures, text));
}

void OwnAlarms::zone_keys(const policies::KeyLosses& losses) {
    std::string text;
    for (const auto& [zone, loss] : losses) add_sentence(text, loss);
    set(make_alarm(AlarmId::zone_key, text));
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
        raise_for(1h, AlarmId::clock_set, text);
    }
    std::string text;
    if (const auto wrong = clocks_.wrong_by(now)) {
        add_sentence(text, "the clock of this machine is " + about(*wrong) +
                               (*wrong > Duration{} ? " ahead of" : " behind") +
                               " those of the web servers that it checks");
        add_sentence(text, goes_by_it);
        add_sentence(text, "set it, and check the time synchronization: timedatectl timesync-status");
    }
    set(make_alarm(AlarmId::clock_wrong, text));
}

/// An operator who commands from afar would notice the end of the certificate too late.
void OwnAlarms::review_certificate(std::optional<WallTime> ends) {
    const auto left = ends ? *ends - loop_.now().wall : WallTime::duration::max();
    if (left >= certificate_ends_soon) return end(AlarmId::remote_certificate);
    const bool expired = left <= WallTime::duration::zero();
    const std::string text = "the certificate of remote control " +
                             std::string(expired ? "expired" : "expires") + " on " +
                             to_string(*ends).substr(0, 10) + ". Remote control needs a valid one";
    set(with_severity(
        make_alarm(AlarmId::remote_certificate, {text, {policies::reload_offer("renew it, then")}}),
        expired ? Severity::critical : Severity::warning));
}

} // namespace fairway::daemon
