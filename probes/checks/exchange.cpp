#include "probes/checks/exchange.hpp"

#include "config/text.hpp"
#include "probes/async/race.hpp"

#include <algorithm>

namespace fairway::probes {

namespace {

constexpr std::size_t window = 65536; // bytes; a greeting or a reply is some hundred

/// Postfix keeps strangers waiting for the last line of its greeting for 6 s (postscreen_greet_wait).
constexpr Duration greeting_takes = 10s;

bool sends_one_of(const Exchange& e, std::initializer_list<std::string_view> commands) {
    const std::string first = lower_case(e.send.substr(0, e.send.find_first_of(" \r\n")));
    return std::ranges::find(commands, first) != commands.end();
}

/// Mail, file and SSH servers speak first (RFC 5321 section 3.1, RFC 959 section 5.4, RFC 3501 section 7.1,
/// RFC 1939 section 4, RFC 4253 section 4.2), and some block a client that does not wait for the greeting
/// (Postfix, postscreen(8)). Redis replies "+OK" too, and sends no greeting.
bool resembles_greeting(const Exchange& e) {
    return e.expect.starts_with("220") || e.expect.starts_with("* OK") || e.expect.starts_with("SSH-") ||
           (e.expect.starts_with("+OK") && sends_one_of(e, {"quit", "capa", "user", "stls"}));
}

/// An SMTP or FTP command with a numeric reply: the server certainly sends a greeting.
bool follows_greeting(const Exchange& e) {
    return !e.expect.empty() && is_ascii_digit(e.expect.front()) &&
           sends_one_of(e, {"ehlo", "helo", "lhlo", "quit", "noop", "help", "feat", "syst", "starttls"});
}

/// "220-" goes on, "220 " is the last line (RFC 5321 section 4.2.1).
bool is_whole(std::string_view greeting) {
    while (true) {
        const std::size_t end = greeting.find('\n');
        if (end == greeting.npos) return false;
        const std::string_view line = greeting.substr(0, end);
        const bool goes_on =
            line.size() > 3 && line[3] == '-' && std::all_of(line.begin(), line.begin() + 3, is_ascii_digit);
        if (!goes_on) return true;
        greeting.remove_prefix(end + 1);
    }
}

/// Reads until `enough` holds of what came; what is wrong, if it does not come to that.
template<class Enough>
Task<std::optional<Finding>> hear(Stream& stream, std::string& came, Reason& silence, Enough enough) {
    std::optional<Finding> wrong;
    while (!wrong && !enough(came)) {
        Task<Heard> reading = stream.read();
        const Heard more = co_await reading;
        if (more.reason != Reason::ok) wrong = because(more.reason, more.detail);
        else if (more.text.empty() && came.empty())
            wrong = because(Reason::closed, "closed without a response");
        else if (more.text.empty()) wrong = because(Reason::body_mismatch, "response: " + came);
        silence = Reason::timeout_body;
        came += more.text;
        if (!wrong && came.size() > window) wrong = because(Reason::oversize_body, "not in the first 64 KiB");
    }
    co_return wrong;
}

} // namespace

Task<Finding> talk(const Exchange& exchange, Stream& stream, std::string stands, const Look& at,
                   Farewell& farewell) {
    at.silence = Reason::timeout_first_byte;
    std::string came;
    const auto expected = [&](const std::string& text) { return text.find(exchange.expect) != text.npos; };
    const bool greets = follows_greeting(exchange);
    if (greets || resembles_greeting(exchange)) {
        // The expected text alone is only a hint: the server may as well wait for the client.
        const Duration timeout = at.spec.check->timing.timeout, limit = greets ? 2 * timeout : timeout / 2;
        const auto enough = [&](const std::string& text) { return expected(text) || is_whole(text); };
        Task<std::optional<Finding>> greeting = hear(stream, came, at.silence, enough);
        Task<std::optional<std::optional<Finding>>> limited =
            with_timeout(at.loop(), limit, std::move(greeting));
        const auto wrong = co_await limited;
        if (wrong && *wrong) co_return **wrong;
        if (expected(came)) {
            farewell = {exchange.send, std::move(came)};
            co_return pass("the expected came");
        }
    }
    if (!exchange.send.empty()) {
        Task<Heard> writing = stream.write(exchange.send);
        const Heard written = co_await writing;
        if (written.reason != Reason::ok) co_return because(written.reason, written.detail);
    }
    if (exchange.expect.empty()) co_return pass(std::move(stands));

    Task<std::optional<Finding>> answer = hear(stream, came, at.silence, expected);
    const std::optional<Finding> wrong = co_await answer;
    co_return wrong ? *wrong : pass("the expected came");
}

Task<void> take_leave(Loop& loop, Stream stream, Farewell farewell) {
    if (!farewell.word.empty()) {
        Reason unused{};
        Task<std::optional<Finding>> rest = hear(stream, farewell.heard, unused, is_whole);
        Task<std::optional<std::optional<Finding>>> limited =
            with_timeout(loop, greeting_takes, std::move(rest));
        const auto wrong = co_await limited;
        if (wrong && !*wrong) {
            Task<Heard> leaving = stream.write(std::move(farewell.word));
            co_await leaving;
        }
    }
    Task<void> closing = Stream::close(std::move(stream));
    co_await closing;
}

} // namespace fairway::probes
