#include "probes/checks/kafka_session.hpp"

#include "probes/checks/answers.hpp"
#include "probes/checks/opening.hpp"
#include "probes/glue/scram.hpp"

#include <utility>

namespace fairway::probes {

namespace {

using Mechanism = KafkaCheck::Mechanism;

constexpr std::int16_t unsupported_mechanism = 33;

std::string_view name_of(Mechanism m) { // as SASL writes it
    return m == Mechanism::plain           ? "PLAIN"
           : m == Mechanism::scram_sha_256 ? "SCRAM-SHA-256"
                                           : "SCRAM-SHA-512";
}

KafkaAnswer ended_with(Finding found) {
    KafkaAnswer a;
    a.problem = std::move(found);
    return a;
}

} // namespace

KafkaSession::KafkaSession(const KafkaCheck& check, std::string password, Look at)
    : check_(check), password_(std::move(password)), at_(at) {}

Task<KafkaAnswer> KafkaSession::open() {
    Task<Opened> opening = open_stream(at_, check_.tls ? &check_.tls_settings : nullptr, check_.sni);
    Opened opened = co_await opening;
    if (!opened.stream) co_return ended_with(by_connection(opened.problem.reason, opened.problem.detail));
    stream_.emplace(std::move(*opened.stream));

    offer_.apis[static_cast<std::int16_t>(KafkaApi::api_versions)] = {}; // version 0 is answered by all
    Task<KafkaAnswer> asking = ask(KafkaApi::api_versions, {});
    KafkaAnswer a = co_await asking;
    if (a.problem) co_return a;
    std::optional<KafkaOffer> offer = kafka_offer_in(a.body);
    if (!offer || (offer->error == 0 && offer->apis.empty()))
        co_return ended_with(not_understood("no answer to ApiVersions"));
    if (offer->error != 0) co_return ended_with(of_kafka_error(offer->error, "ApiVersions"));
    offer_ = std::move(*offer);
    if (!offers(KafkaApi::metadata))
        co_return ended_with(not_understood("it speaks no version of Metadata that we speak"));
    if (check_.user.empty()) co_return a;
    Task<KafkaAnswer> logging_in = log_in();
    co_return co_await logging_in;
}

Task<KafkaAnswer> KafkaSession::log_in() {
    if (!offers(KafkaApi::sasl_handshake) || !offers(KafkaApi::sasl_authenticate))
        co_return ended_with(not_understood("a login needs Kafka 1.0"));
    const std::string_view mechanism = name_of(check_.mechanism);
    Task<KafkaAnswer> greeting = ask(KafkaApi::sasl_handshake, kafka_handshake(mechanism));
    const KafkaAnswer greeted = co_await greeting;
    if (greeted.problem) co_return greeted;
    const std::optional<KafkaHandshake> shaken = kafka_handshake_in(greeted.body);
    if (!shaken) co_return ended_with(not_understood("no answer to SaslHandshake"));
    if (shaken->error == unsupported_mechanism) {
        std::string about = "a login by " + std::string(mechanism) + ", where the broker offers";
        for (const std::string& m : shaken->mechanisms) about += " " + m;
        co_return ended_with(of_kafka_error(shaken->error, about));
    }
    if (shaken->error != 0) co_return ended_with(of_kafka_error(shaken->error, "SaslHandshake"));
    Task<KafkaAnswer> proving = prove();
    co_return co_await proving;
}

Task<KafkaAnswer> KafkaSession::prove() {
    if (check_.mechanism == Mechanism::plain) { // RFC 4616
        Task<KafkaAnswer> saying =
            exchange(std::string(1, '\0') + check_.user + std::string(1, '\0') + password_);
        co_return co_await saying;
    }
    const auto hash =
        check_.mechanism == Mechanism::scram_sha_256 ? Scram::Hash::sha256 : Scram::Hash::sha512;
    Scram scram(hash, check_.user, password_, fresh_nonce());
    Task<KafkaAnswer> beginning = exchange(scram.first());
    const KafkaAnswer begun = co_await beginning;
    if (begun.problem) co_return begun;
    std::optional<std::string> proof = scram.proof(begun.body);
    if (!proof) co_return ended_with(not_understood("no answer to a login by SCRAM"));
    Task<KafkaAnswer> ending = exchange(std::move(*proof));
    KafkaAnswer ended = co_await ending;
    if (!ended.problem && !scram.proven(ended.body))
        co_return ended_with(
            about_us(Reason::auth_failure, "the broker does not prove that it knows the password"));
    co_return ended;
}

Task<KafkaAnswer> KafkaSession::exchange(std::string token) {
    Task<KafkaAnswer> asking = ask(KafkaApi::sasl_authenticate, kafka_login(token));
    KafkaAnswer a = co_await asking;
    if (a.problem) co_return a;
    std::optional<KafkaLogin> login = kafka_login_in(a.body);
    if (!login) co_return ended_with(not_understood("no answer to SaslAuthenticate"));
    if (login->error != 0) co_return ended_with(of_kafka_error(login->error, login->message));
    a.body = std::move(login->token);
    co_return a;
}

Task<KafkaAnswer> KafkaSession::ask(KafkaApi api, std::string body) {
    const std::int32_t id = ++asked_;
    const Instant begun = at_.loop().now().mono;
    KafkaAnswer a;
    a.version = version(api);
    Task<Heard> saying = say(*stream_, at_, kafka_request(api, a.version, id, body));
    const Heard said = co_await saying;
    if (said.reason != Reason::ok) co_return ended_with(by_connection(said.reason, said.detail));
    for (;;) {
        if (const std::optional<std::string> answer = reader_.next()) {
            const std::optional<std::string_view> about = kafka_body(api, id, *answer);
            if (!about) co_return ended_with(not_understood("an answer to something else"));
            a.body = *about;
            round_trip_ = std::min(round_trip_, at_.loop().now().mono - begun);
            co_return a;
        }
        if (reader_.announced() > KafkaReader::longest) {
            a = ended_with(
                not_understood(id == 1 ? "not the protocol of Kafka" : "an answer of more than 256 KiB"));
            a.too_long = id > 1;
            co_return a;
        }
        Task<Heard> reading = stream_->read();
        const Heard more = co_await reading;
        // A listener with a login answers ApiVersions to anybody, and ends the connection at anything else.
        if (id == 2 && check_.user.empty() &&
            (more.reason == Reason::reset || (more.reason == Reason::ok && more.text.empty())))
            co_return ended_with(about_us(Reason::auth_failure,
                                          "it ended the connection at the first question after "
                                          "ApiVersions, as a listener does that wants a login"));
        if (more.reason != Reason::ok) co_return ended_with(by_connection(more.reason, more.detail));
        if (more.text.empty())
            co_return ended_with(by_connection(Reason::closed, "ended before its answer did"));
        at_.silence = Reason::timeout_body;
        reader_.feed(more.text);
    }
}

Finding KafkaSession::leave(Finding found) {
    return conclude(std::move(found), std::move(*stream_), check_.tls_settings, at_);
}

} // namespace fairway::probes
