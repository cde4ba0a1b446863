#include "daemon/hooks/link.hpp"

#include "daemon/json/serialize.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <stdexcept>
#include <utility>

namespace fairway::daemon {

namespace {

HookJob job(const Hook& hook, const Service& service, const policies::HookRequest& r) {
    HookJob j;
    j.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(hook.timeout);
    j.url = hook.http;
    j.argv = hook.exec;
    j.input = hook_json(service, r);
    j.environment = {"FAIRWAY_ID=" + r.switch_id,
                     "FAIRWAY_SERVICE=" + service.name.to_string(),
                     "FAIRWAY_STEP=" + std::string(step_name(r.step)),
                     "FAIRWAY_FROM=" + r.from,
                     "FAIRWAY_TO=" + r.to,
                     "FAIRWAY_REASON=" + r.reason,
                     "FAIRWAY_SECONDS_LEFT=" + std::to_string(hook.timeout / 1s)};
    j.environment.insert(j.environment.end(), hook.environment.begin(), hook.environment.end());
    if (r.token != 0) j.environment.push_back("FAIRWAY_TOKEN=" + std::to_string(r.token));
    if (r.no_loss) j.environment.emplace_back("FAIRWAY_NO_LOSS=1");
    if (r.superseded) j.environment.emplace_back("FAIRWAY_SUPERSEDED=1");
    if (r.lag)
        j.environment.push_back(
            "FAIRWAY_LAG_MS=" +
            std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(*r.lag).count()));
    return j;
}

/// The rest of each line that has the marker. `detail` is the exit status, and then the lines of the output
/// with " | " between them.
std::vector<std::string> marked_lines(const std::string& detail, std::string_view marker) {
    std::vector<std::string> texts;
    for (auto at = detail.find(marker); at != detail.npos; at = detail.find(marker, at)) {
        at += marker.size();
        texts.push_back(detail.substr(at, detail.find(" | ", at) - at));
    }
    return texts;
}

void erase_marked_lines(std::string& detail, std::string_view marker) {
    constexpr std::string_view separator = " | ";
    for (auto at = detail.find(marker); at != detail.npos; at = detail.find(marker, at)) {
        const auto end = detail.find(separator, at);
        if (end != detail.npos) detail.erase(at, end + separator.size() - at);
        else detail.erase(detail.find_last_not_of(" |:", at - std::min<std::size_t>(at, 1)) + 1);
    }
}

/// Each line is "COUNT PATH". Of several servers, the one that has lost most counts.
std::optional<policies::LostWrites> lost_writes(const std::vector<std::string>& lines) {
    std::optional<policies::LostWrites> worst;
    for (const std::string& line : lines) {
        const std::size_t gap = std::min(line.find(' '), line.size());
        policies::LostWrites lost{.path = line.substr(std::min(gap + 1, line.size()))};
        std::uint64_t commits = 0;
        const auto [end, error] = std::from_chars(line.data(), line.data() + gap, commits);
        if (error == std::errc{} && end == line.data() + gap) lost.commits = commits;
        const auto rank = [](const policies::LostWrites& l) { return l.commits.value_or(UINT64_MAX); };
        if (!worst || rank(lost) >= rank(*worst)) worst = std::move(lost);
    }
    return worst;
}

void read_detail(policies::HookResult& result) {
    result.warnings = marked_lines(result.detail, "FAIRWAY_WARNING=");
    std::erase(result.warnings, "");
    constexpr std::string_view ordered = "FAIRWAY_POWER_OFF_ORDERED=";
    result.powered_off = !marked_lines(result.detail, "FAIRWAY_POWERED_OFF=").empty() ||
                         !marked_lines(result.detail, ordered).empty();
    erase_marked_lines(result.detail, ordered);
    constexpr std::string_view stopped = "FAIRWAY_STOPPED_PRIMARY=";
    result.stopped_primary = !marked_lines(result.detail, stopped).empty();
    erase_marked_lines(result.detail, stopped);
    result.delivered = !marked_lines(result.detail, "FAIRWAY_DELIVERED=").empty();
    result.lost_writes = lost_writes(marked_lines(result.detail, "FAIRWAY_LOST_COMMITS="));
    result.promotes = marked_lines(result.detail, "FAIRWAY_PROMOTES=");
    for (const std::string& why : marked_lines(result.detail, "FAIRWAY_CANNOT_FENCE="))
        result.cannot_fence = why.empty() ? "an unreachable machine cannot be fenced" : why;
    if (!result.ok && result.step == Hook::Step::preflight) // Its detail becomes the text of a page.
        for (const char* marker : {"FAIRWAY_WARNING=", "FAIRWAY_PROMOTES=", "FAIRWAY_CANNOT_FENCE="})
            erase_marked_lines(result.detail, marker);
}

}

HookLink::HookLink(Loop& loop, Helper helper, Anew anew, Tell tell)
    : loop_(loop),
      helper_(std::move(helper)),
      anew_(std::move(anew)),
      tell_(std::move(tell)),
      started_(loop.now().mono) {
    listen();
}

HookLink::~HookLink() {
    retry_.reset();
    watch_.reset();
    helper_.link.reset(); // it ends when the link does
    if (helper_.pid > 0) waitpid(helper_.pid, nullptr, 0);
}

void HookLink::listen() {
    watch_ = loop_.watch(helper_.link.fd(), Loop::readable, [this](unsigned) { receive(); });
}

void HookLink::run(const Hook& hook, const Service& service, const policies::HookRequest& request,
                   Done done) {
    HookJob j = job(hook, service, request);
    j.number = ++last_;
    policies::HookResult result{service.name.to_string(), request.switch_id, request.step, false, {}};
    auto limit = loop_.after(hook.timeout + slack, [this] { lost("the hook helper does not answer"); });
    running_.emplace(j.number, Running{std::move(result), std::move(done), std::move(limit)});
    if (const std::string why = helper_.link ? "" : start_another(); !why.empty())
        return fail_to_start(j.number, why);
    unsent_.push_back(std::move(j));
    send_jobs();
}

void HookLink::send_jobs() {
    for (; !unsent_.empty(); unsent_.pop_front()) {
        const std::string message = unsent_.front().pack();
        if (send(helper_.link.fd(), message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0)
            continue;
        if (errno == EAGAIN) {
            resend_ = loop_.after(10ms, [this] { send_jobs(); });
            return;
        }
        fail_to_start(unsent_.front().number,
                      std::string("cannot reach the hook helper: ") + std::strerror(errno));
    }
}

/// A hook is never answered from within run().
void HookLink::fail_to_start(std::uint64_t number, const std::string& why) {
    loop_.post([this, number, why] { finish({number, false, why}); });
}

void HookLink::receive() {
    std::string message(most_message, '\0');
    while (helper_.link) {
        const ssize_t n = recv(helper_.link.fd(), message.data(), message.size(), MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (n <= 0) return lost("the hook helper has died");
        auto said = HookEnd::unpack(std::string_view(message).substr(0, static_cast<std::size_t>(n)));
        if (!said) continue;
        if (said->group == 0) finish(std::move(*said));
        else if (const auto r = running_.find(said->number); r != running_.end()) {
            r->second.group = static_cast<pid_t>(said->group);
            const policies::HookResult& of = r->second.result;
            if (progress_ && !said->detail.empty())
                progress_({of.service, of.switch_id, of.step, said->detail});
        }
    }
}

void HookLink::finish(HookEnd end, bool lost) {
    auto node = running_.extract(end.number);
    if (!node) return;
    Running& r = node.mapped();
    r.result.ok = end.ok;
    r.result.refused = end.refused;
    r.result.detail = std::move(end.detail);
    r.result.lost = lost;
    read_detail(r.result);
    r.done(std::move(r.result));
}

/// The kernel ends each hook with the helper; what the hooks had started is ended here, while its group's
/// number is nobody else's.
void HookLink::lost(const std::string& why) {
    unsent_.clear();
    watch_.reset();
    helper_.link.reset();
    if (helper_.pid > 0) {
        kill(helper_.pid, SIGKILL); // one that hangs
        waitpid(helper_.pid, nullptr, 0);
        helper_.pid = -1;
    }
    Loss loss{.why = why, .running = {}, .no_other = {}};
    const auto interrupted = std::exchange(running_, {});
    for (const auto& [number, r] : interrupted) {
        if (r.group > 0) kill(-r.group, SIGKILL);
        loss.running += (loss.running.empty() ? "" : ", ") + std::string(step_name(r.result.step)) + " of " +
                        r.result.service;
    }
    if (loop_.now().mono - started_ >= pause) loss.no_other = start_another();
    else loss.no_other = "it had only been started. Another is tried in " + to_string(pause);
    if (!loss.no_other.empty()) try_again();
    if (tell_) tell_(loss);
    for (auto& [number, r] : interrupted) {
        policies::HookResult result = r.result;
        result.detail = why;
        result.lost = true;
        r.done(std::move(result));
    }
}

std::string HookLink::start_another() {
    try {
        helper_ = anew_();
    } catch (const std::runtime_error& e) { return e.what(); }
    started_ = loop_.now().mono;
    listen();
    return "";
}

void HookLink::try_again() {
    retry_ = loop_.after(pause, [this] {
        if (helper_.link) return;
        const std::string why = start_another();
        if (tell_) tell_({.why = {}, .running = {}, .no_other = why});
        if (!why.empty()) try_again();
    });
}

} // namespace fairway::daemon
