#include "probes/checks/cassandra_session.hpp"

#include "probes/checks/answers.hpp"
#include "probes/checks/big_endian.hpp"
#include "probes/checks/opening.hpp"

#include <utility>

namespace fairway::probes {

namespace {

constexpr std::uint32_t protocol_error = 0x000A;

CassandraAnswer over(Finding found) {
    CassandraAnswer a;
    a.problem = std::move(found);
    return a;
}

} // namespace

CassandraSession::CassandraSession(const CassandraCheck& check, std::string password, Look at)
    : check_(check), password_(std::move(password)), at_(at) {}

Task<CassandraAnswer> CassandraSession::connect() {
    CassandraAnswer connected;
    Task<Opened> opening = open_stream(at_, check_.tls ? &check_.tls_settings : nullptr, check_.sni);
    Opened opened = co_await opening;
    if (!opened.stream) co_return over(by_connection(opened.problem.reason, opened.problem.detail));
    stream_.emplace(std::move(*opened.stream));
    reader_ = {};
    co_return connected;
}

/// Version 5 where it is offered, else 4. A node that allows no older protocol
/// (`native_transport_allow_older_protocols: false`) refuses even the question in version 4, and ends that
/// connection.
Task<CassandraAnswer> CassandraSession::agree() {
    Task<CassandraAnswer> connecting = connect();
    CassandraAnswer a = co_await connecting;
    if (!a.good()) co_return a;
    Task<CassandraAnswer> asking = exchange(CqlOpcode::options, {});
    a = co_await asking;
    if (a.good() && said_ != CqlOpcode::supported) co_return over(not_understood("no answer to OPTIONS"));
    if (a.good() && cql_offers_v5(a.body)) version_ = 5;
    if (!a.error || a.error->code != protocol_error) co_return a;
    version_ = 5;
    Task<CassandraAnswer> again = connect();
    co_return co_await again;
}

Task<CassandraAnswer> CassandraSession::open() {
    Task<CassandraAnswer> agreeing = agree();
    CassandraAnswer a = co_await agreeing;
    if (!a.good()) co_return a;
    Task<CassandraAnswer> starting = exchange(CqlOpcode::startup, cql_startup());
    a = co_await starting;
    if (!a.good()) co_return a;
    framed_ = version_ >= 5;
    if (framed_) reader_.expect_frames();
    if (said_ == CqlOpcode::ready) co_return a;
    if (said_ != CqlOpcode::authenticate) co_return over(not_understood("no answer to STARTUP"));
    BigEndian b(a.body);
    Task<CassandraAnswer> logging_in = log_in(std::string(b.octets(b.number(2))));
    co_return co_await logging_in;
}

/// PasswordAuthenticator, and those that take its place, want one answer: SASL PLAIN.
Task<CassandraAnswer> CassandraSession::log_in(std::string authenticator) {
    authenticator.erase(0, authenticator.rfind('.') + 1); // of the class's full name
    if (check_.user.empty())
        co_return over(about_us(Reason::auth_failure, "the node wants a login (" + authenticator +
                                                          "): give `user` and `password_file`"));
    Task<CassandraAnswer> proving = exchange(CqlOpcode::auth_response, cql_password(check_.user, password_));
    CassandraAnswer a = co_await proving;
    if (!a.good() || said_ == CqlOpcode::auth_success) co_return a;
    co_return over(about_us(Reason::auth_failure, "cannot log in by " + authenticator));
}

Task<CassandraAnswer> CassandraSession::ask(std::string query, CqlConsistency consistency) {
    Task<CassandraAnswer> asking = exchange(CqlOpcode::query, cql_query(version_, query, consistency));
    CassandraAnswer a = co_await asking;
    if (a.good() && said_ != CqlOpcode::result) co_return over(not_understood("no answer to a query"));
    co_return a;
}

Task<CassandraAnswer> CassandraSession::exchange(CqlOpcode opcode, std::string body) {
    const std::string envelope = cql_envelope(version_, opcode, body);
    Task<Heard> saying = say(*stream_, at_, framed_ ? cql_framed(envelope) : envelope);
    const Heard said = co_await saying;
    if (said.reason != Reason::ok) co_return over(by_connection(said.reason, said.detail));
    for (;;) {
        if (std::optional<CqlMessage> message = reader_.next()) {
            CassandraAnswer a;
            said_ = message->opcode;
            a.body = std::move(message->body);
            if (said_ != CqlOpcode::error) co_return a;
            a.error = cql_error_in(a.body);
            if (!a.error) co_return over(not_understood("an error of another shape"));
            co_return a;
        }
        if (!reader_.fault().empty()) co_return over(not_understood(reader_.fault()));
        Task<Heard> reading = stream_->read();
        const Heard more = co_await reading;
        if (more.reason != Reason::ok) co_return over(by_connection(more.reason, more.detail));
        if (more.text.empty()) co_return over(by_connection(Reason::closed, "ended before its answer did"));
        at_.silence = Reason::timeout_body;
        reader_.feed(more.text);
    }
}

Finding CassandraSession::leave(Finding found) {
    return conclude(std::move(found), std::move(*stream_), check_.tls_settings, at_);
}

} // namespace fairway::probes
