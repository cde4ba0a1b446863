#include "probes/checks/answers.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace fairway::probes {

std::span<const AnswerTable* const> answer_tables() {
    static constexpr std::array tables{
        &connection_answers, //
        &postgres_answers,   //
        &patroni_answers,    //
        &mysql_answers,      //
        &mongodb_answers,    //
        &redis_answers,      //
        &etcd_answers,       //
        &nats_answers,       //
        &zookeeper_answers,  //
        &rabbitmq_answers,   //
        &cassandra_answers,  //
        &kafka_answers,      //
        &both_tiers_answers, //
    };
    return tables;
}

namespace {

constexpr std::array connection{
    KnownAnswer{"refused", "nothing listens on the port", Speaks::of_no_answer, Reason::refused},
    KnownAnswer{"unreachable", "a router reports that the host is unreachable", Speaks::of_no_answer,
                Reason::unreachable},
    KnownAnswer{"timeout_connect", "the connection attempt timed out", Speaks::of_no_answer,
                Reason::timeout_connect},
    KnownAnswer{"timeout_tls", "the TLS handshake timed out", Speaks::of_no_answer, Reason::timeout_tls},
    KnownAnswer{"timeout_first_byte", "no response arrived in time", Speaks::of_no_answer,
                Reason::timeout_first_byte},
    KnownAnswer{"timeout_body", "the response did not complete in time", Speaks::of_no_answer,
                Reason::timeout_body},
    KnownAnswer{"reset", "the connection was reset: the server crashed, or a proxy has no backend",
                Speaks::of_no_service, Reason::reset},
    KnownAnswer{"closed", "the connection was closed without a response, for the same causes",
                Speaks::of_no_service, Reason::closed},
    KnownAnswer{"bad_certificate", "the certificate is not trusted", Speaks::of_us, Reason::bad_certificate},
    KnownAnswer{"expired_certificate", "the certificate has expired, and cannot be verified otherwise",
                Speaks::of_us, Reason::expired_certificate},
    KnownAnswer{"wrong_name", "the certificate is for another name", Speaks::of_us, Reason::wrong_name},
    KnownAnswer{"tls_failure", "the TLS handshake failed, or the server rejects the client certificate",
                Speaks::of_us, Reason::tls_failure},
    KnownAnswer{"bad_response", "the response is in another protocol", Speaks::of_us, Reason::bad_response},
    KnownAnswer{"oversize_body", "the response exceeds the size limit", Speaks::of_us, Reason::oversize_body},
    KnownAnswer{"HTTP 401", "credentials are missing or wrong", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 403", "the API rejects this account or host", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 407", "a proxy requires credentials", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 429", "a rate limit is exceeded", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"HTTP 502", "a proxy received no valid response from its backend", Speaks::of_no_service,
                Reason::wrong_status},
    KnownAnswer{"HTTP 503", "a proxy has no backend", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP 504", "a proxy's backend timed out", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP", "any other status that the product does not return for this request", Speaks::of_us,
                Reason::wrong_status},
};

} // namespace

constinit const AnswerTable connection_answers{"every stateful check", connection};

std::string_view to_string(Speaks s) {
    static constexpr std::array<std::string_view, 5> words{"role reported", "not serving", "no response",
                                                           "probe error", "ambiguous"};
    return words[static_cast<std::size_t>(s)];
}

namespace {

bool fits(std::string_view code, std::string_view said) {
    if (code.ends_with('*')) return said.starts_with(code.substr(0, code.size() - 1));
    return said.starts_with(code) &&
           (said.size() == code.size() || !std::isalnum(static_cast<unsigned char>(said[code.size()])));
}

} // namespace

const KnownAnswer* find_answer(const AnswerTable& table, std::string_view said) {
    const auto found =
        std::ranges::find_if(table.answers, [said](const KnownAnswer& a) { return fits(a.code, said); });
    return found == table.answers.end() ? nullptr : &*found;
}

Finding finding_of(const KnownAnswer& answer, std::string detail, Facts facts) {
    if (answer.role) facts.role = answer.role;
    Outcome outcome = Outcome::fail;
    if (answer.speaks == Speaks::of_its_role) outcome = Outcome::pass;
    const bool open = answer.speaks == Speaks::of_open_cause;
    if (answer.speaks == Speaks::of_us || open) outcome = Outcome::unknown;
    Finding found{outcome, answer.reason, printable(detail), std::move(facts)};
    found.cause_open = open;
    return found;
}

Finding by_table(const AnswerTable& table, std::string_view said, std::string detail, Facts facts) {
    const KnownAnswer* known = find_answer(table, said);
    return known ? finding_of(*known, std::move(detail), std::move(facts))
                 : not_understood(std::move(detail));
}

Finding by_connection(Reason reason, std::string detail) {
    if (is_own_fault(reason)) return because(reason, std::move(detail));
    const KnownAnswer* known = find_answer(connection_answers, to_string(reason));
    return known ? finding_of(*known, std::move(detail)) : about_us(reason, std::move(detail));
}

} // namespace fairway::probes
