// etcd: has this member a leader, and can it read by agreement? (manual: recipes, etcd)
//
// POST /v3/maintenance/status is the member's own view: leader, term, alarms, applied index. GET /health then
// is a linearizable read, answered only by agreement with a majority: a leader that was just cut off still
// names itself for an election timeout, and cannot do that.
//
// With authentication, etcd tells its status since 3.5.32 and 3.6 only to a user with the role root. /health
// stays open to everybody, and says of a member all but its role.
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"
#include "probes/checks/password.hpp"

#include <array>
#include <cstdio>
#include <map>

namespace fairway::probes {

namespace {

// etcd, api/v3rpc/rpctypes/error.go has the errors; server/etcdserver/api/v3rpc/maintenance.go, Status() and
// authMaintenanceServer; server/etcdserver/api/etcdhttp/health.go has the reasons of /health.
constexpr std::array etcd_known{
    KnownAnswer{"alarm:NOSPACE", "the quota is reached, and the cluster rejects writes",
                Speaks::of_no_service, Reason::read_only},
    KnownAnswer{"ALARM NOSPACE", "the same, as reported by /health", Speaks::of_no_service,
                Reason::read_only},
    KnownAnswer{"alarm:*", "another alarm: the data of a member are corrupt", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"ALARM", "the same, as reported by /health", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"learner", "the member is a learner, which serves no reads", Speaks::of_no_service,
                Reason::role},
    KnownAnswer{"no leader", "the member knows no leader", Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"RAFT NO LEADER", "the same, as reported by /health", Speaks::of_no_service,
                Reason::no_quorum},
    KnownAnswer{"RANGE ERROR", "a linearizable read found no quorum", Speaks::of_no_service,
                Reason::no_quorum},
    KnownAnswer{"QGET ERROR", "the same, from the v2 store", Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"etcdserver: user name is empty", "the status request requires a login", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"etcdserver: invalid auth token", "the authentication token has expired", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"etcdserver: authentication failed", "the account or its password is wrong", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"etcdserver: permission denied", "the account lacks the role root", Speaks::of_us,
                Reason::auth_failure},
};

/// The status is refused with 400 (no user), 401 (token) or 403 (role); what refuses it says so in JSON.
bool ok_or_refusal(int status) { return status == 200 || status == 400; }
bool is_refused(const ApiAnswer& a) { return a.status == 400 || a.status == 401 || a.status == 403; }

std::string refusal(const ApiAnswer& a) {
    const std::string said = a.json ? a.text("/message") : "";
    return said.empty() ? "HTTP " + std::to_string(a.status) : said;
}

std::string json_text(std::string_view text) { // RFC 8259 section 7
    std::string out = "\"";
    for (const char c : text) {
        std::array<char, 8> code{};
        if (c == '"' || c == '\\') out.append({'\\', c});
        else if (static_cast<unsigned char>(c) >= 0x20) out += c;
        else {
            std::snprintf(code.data(), code.size(), "\\u%04x", static_cast<unsigned>(c));
            out += code.data();
        }
    }
    return out + '"';
}

/// A login costs the member a tenth of a second and the cluster an entry in its log: its token is kept, by
/// each thread that looks, until it is refused.
std::string& token_for(const EtcdCheck& check, const Look& at) {
    thread_local std::map<std::string, std::string> tokens;
    return tokens[at.address.to_string() + ' ' + check.api.user];
}

/// Empty: there is none to be had, and the status will be refused again.
Task<std::string> log_in(const EtcdCheck& check, Look at) {
    const std::string password = password_in(check.api.password_file).value_or("");
    std::string who = "{\"name\":" + json_text(check.api.user) + ",\"password\":" + json_text(password) + "}";
    Task<ApiAnswer> asking =
        ask(check.api, at, "/v3/auth/authenticate", std::move(who), ok_or_refusal, at.silence, "");
    const ApiAnswer answer = co_await asking;
    co_return answer.status == 200 && answer.json ? answer.text("/token") : "";
}

Task<ApiAnswer> ask_status(const EtcdCheck& check, Look at) {
    std::string token = check.api.user.empty() ? "" : token_for(check, at);
    for (bool first = true;; first = false) {
        Task<ApiAnswer> asking =
            ask(check.api, at, "/v3/maintenance/status", "{}", ok_or_refusal, at.silence, token);
        ApiAnswer status = co_await asking;
        if (!first || !is_refused(status) || check.api.user.empty()) co_return status;
        Task<std::string> logging_in = log_in(check, at);
        token = co_await logging_in;
        token_for(check, at) = token;
        if (token.empty()) co_return status;
    }
}

/// The numbers are 64 bits in texts, as the JSON mapping of protocol buffers has it; what is zero is left
/// out.
Facts facts_of(const ApiAnswer& status) {
    Facts f;
    const std::string leader = status.text("/leader");
    f.quorum = !leader.empty() && leader != "0";
    if (*f.quorum) f.role = leader == status.text("/header/member_id") ? Role::primary : Role::standby;
    f.epoch = status.number("/raftTerm");
    f.position = status.number("/raftAppliedIndex");
    f.system = status.text("/header/cluster_id");
    return f;
}

Finding by_answer(const std::string& said, std::string detail, Facts facts) {
    Finding found = by_table(etcd_answers, said, std::move(detail), std::move(facts));
    if (found.reason == Reason::read_only) found.facts.read_only = true;
    if (found.reason != Reason::no_quorum) return found;
    found.outcome = Outcome::degraded; // it answers: that it has no quorum decides
    found.facts.quorum = false;
    return found;
}

/// Alarms are the whole cluster's: each of its members tells them, as "memberID:11384744476663167065
/// alarm:NOSPACE ".
std::optional<Finding> alarm(const ApiAnswer& status, const Facts& facts) {
    for (std::size_t i = 0; i < status.json->size_at("/errors"); ++i) {
        const std::string error = status.text("/errors/" + std::to_string(i));
        const std::size_t at = error.find("alarm:");
        if (at != error.npos) return by_answer(error.substr(at), error, facts);
    }
    return std::nullopt;
}

/// What /health says, which is 503 where it is not well.
Finding judge_health(const ApiAnswer& health, Facts facts, std::string well) {
    const std::string why = health.text("/reason");
    if (health.text("/health").empty()) return not_understood("not the /health of an etcd member");
    if (!health.is("/health")) {
        const std::string detail = "no linearizable read" + (why.empty() ? "" : ": " + why);
        return by_answer(why.empty() ? "RANGE ERROR" : why, detail, std::move(facts));
    }
    facts.quorum = true;
    facts.agreed = facts.role.has_value(); // a majority has just served this read, and so follows this leader
    return pass(std::move(well), std::move(facts));
}

} // namespace

constinit const AnswerTable etcd_answers{"etcd", etcd_known};

Task<Finding> look(const EtcdCheck& check, Look at) {
    Task<ApiAnswer> asking = ask_status(check, at);
    const ApiAnswer status = co_await asking;
    Facts facts;
    facts.synchronous = true;
    std::string well;
    if (is_refused(status)) {
        well = "healthy, but does not report its role: " + refusal(status);
    } else {
        if (!status.json) co_return status.problem;
        if (!status.number("/raftTerm")) co_return not_understood("not the status of an etcd member");
        facts = facts_of(status);
        facts.synchronous = true;
        if (const auto found = alarm(status, facts)) co_return *found;
        if (status.is("/isLearner"))
            co_return by_answer("learner", "a learner: it serves no reads", std::move(facts));
        if (!*facts.quorum) co_return by_answer("no leader", "no leader", std::move(facts));
        well = facts.role == Role::primary ? "leader" : "follower";
    }

    at.silence = Reason::no_quorum; // it has just spoken: a read that hangs waits for the others
    Reason phase{};
    Task<ApiAnswer> reading = ask(check.api, at, "/health", "", ok_or_503, phase, "");
    const ApiAnswer health = co_await reading;
    if (!health.json) co_return health.problem;
    Finding found = judge_health(health, std::move(facts), std::move(well));
    found = beside_certificate(std::move(found), health.certificate_ends, check.api.tls_settings, at.loop());
    if (found.outcome == Outcome::pass && is_refused(status))
        found.reason = Reason::auth_failure; // the last role that it named stays (L1a)
    co_return found;
}

} // namespace fairway::probes
