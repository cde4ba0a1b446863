// agent: a site says of itself what it can take, in HAProxy's agent-check text, so that agents that exist can
// be used (HAProxy, src/tcpcheck.c: tcpcheck_agent_expect_reply(); configuration manual, agent-check).
//
// Words in any case, separated by spaces or commas, the line ended by CR or LF: up, ready; down, failed,
// stopped, maint, each with a reason after #; a percentage of its share, also as weight:75% (HAProxy 3.1);
// drain, which is 0 %; maxconn:N, which is heard and not used. An unknown word is passed over, and a line
// without a known one says nothing: what was before stays. Where words contradict each other, the one that
// takes traffic away counts. Who is drained works, and is told in peace; who is down or in maintenance has
// failed.
#include "config/comparison.hpp"
#include "config/text.hpp"
#include "probes/checks/check.hpp"
#include "probes/checks/tools.hpp"

#include <algorithm>
#include <cstring>

namespace fairway::probes {

namespace {

constexpr std::size_t line_limit = 1024; // bytes; HAProxy reads as much as its buffer holds, agents say a few

constexpr double heaviest = 256; // HAProxy's highest weight of a server

enum class Word { goes_on, goes_out, other };

Word meaning(std::string_view word) {
    for (const std::string_view w : {"up", "ready"})
        if (word == w) return Word::goes_on;
    for (const std::string_view w : {"down", "failed", "stopped", "fail", "maint"})
        if (word == w) return Word::goes_out;
    return word.starts_with("maxconn:") ? Word::goes_on : Word::other;
}

/// "75%", "weight:75%": 0.75. More than 100 % is legal for HAProxy, and is taken as the whole share. A weight
/// without a percent sign is an absolute one: as part of the highest, sites keep the proportions that HAProxy
/// would give them.
std::optional<double> share(std::string_view word) {
    constexpr std::string_view prefix = "weight:";
    if (word == "drain") return 0.0;
    const bool weight = word.starts_with(prefix), percent = word.ends_with('%');
    if (!weight && !percent) return std::nullopt;
    if (weight) word.remove_prefix(prefix.size());
    const auto number = parse_number(word.substr(0, word.size() - percent));
    if (!number || *number < 0) return std::nullopt;
    return std::min(*number / (percent ? 100 : heaviest), 1.0);
}

Finding judge(std::string_view said) {
    // A reason goes on to the end of the line.
    const std::string text = lower_case(said.substr(0, said.find('#')));
    std::string_view line = text;
    Facts facts;
    bool heard = false;
    while (!line.empty()) {
        const std::size_t end = line.find_first_of(" ,\t");
        const std::string_view word = line.substr(0, end);
        line = end == line.npos ? std::string_view() : line.substr(end + 1);
        const auto weight = share(word);
        if (weight) facts.weight = std::min(*weight, facts.weight.value_or(1));
        if (meaning(word) == Word::goes_out) return because(Reason::reported_down, std::string(said));
        heard |= weight || meaning(word) == Word::goes_on;
    }
    if (!heard) return about_us(Reason::bad_response, "no word of an agent: " + std::string(said));
    return pass(std::string(said), std::move(facts));
}

} // namespace

Task<Finding> look(const AgentCheck& check, Look at) {
    at.silence = Reason::timeout_connect;
    Task<Connection> connecting = connect(at.loop(), at.address, at.route());
    Connection c = co_await connecting;
    if (!c.stands()) co_return because(c.reason(at.address), c.text());

    Stream stream(at.loop(), std::move(c.socket), at.address);
    at.silence = Reason::timeout_first_byte;
    Task<Heard> writing = stream.write(check.send);
    const Heard written = co_await writing;
    if (written.reason != Reason::ok) co_return because(written.reason, written.detail);

    std::string came;
    while (came.find_first_of("\r\n") == std::string::npos) {
        Task<Heard> reading = stream.read();
        const Heard more = co_await reading;
        if (more.reason != Reason::ok) co_return because(more.reason, more.detail);
        if (more.text.empty() && came.empty()) co_return because(Reason::closed, "ended without a word");
        if (more.text.empty()) break; // some agents end the connection instead of the line
        at.silence = Reason::timeout_body;
        came += more.text;
        if (came.size() > line_limit)
            co_return because(Reason::oversize_body, "a line of more than 1024 bytes");
    }
    Finding found = judge(std::string_view(came).substr(0, came.find_first_of("\r\n")));
    at.tools.closing.spawn(Stream::close(std::move(stream)));
    co_return found;
}

} // namespace fairway::probes
