// What the errors of each product speak of (L1a). Each stateful check has one table of them in its own
// source. The check decides by its table, the manual's page is generated from it, and the tests go through
// every row.
#pragma once

#include "probes/checks/check.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace fairway::probes {

/// The question that an answer settles.
enum class Speaks : std::uint8_t {
    of_its_role,   ///< it names its role: the role counts
    of_no_service, ///< it serves nobody at the moment: a failure, which may name a role as well
    of_no_answer,  ///< refused connection, unreachable host, silence: a failure
    of_us,         ///< our account, host, connection or trust: unknown, the last role and verdict stay
    of_open_cause, ///< us, or the absence of the database: as `of_us`, with `cause_open`
};
std::string_view to_string(Speaks s); ///< as the manual says it: "not serving"

/// One error, or one state, as the product names it.
struct KnownAnswer {
    /// What the answer begins with, as whole words: "53300", "ERR max number of clients", "state: starting".
    /// A star ends a code that is the begin of a word: "28*".
    std::string_view code;
    std::string_view meaning; ///< for the manual: "all connections are in use"
    Speaks speaks = Speaks::of_us;
    Reason reason = Reason::bad_response;
    std::optional<Role> role{}; ///< that it names on the way
};

struct AnswerTable {
    std::string_view check;                 ///< the type in the configuration: "postgres"
    std::span<const KnownAnswer> answers{}; ///< the first whose code fits counts
};

// Each stands in the source of its check.
extern const AnswerTable postgres_answers;
extern const AnswerTable patroni_answers;
extern const AnswerTable mysql_answers;
extern const AnswerTable mongodb_answers;
extern const AnswerTable redis_answers;
extern const AnswerTable etcd_answers;
extern const AnswerTable nats_answers;
extern const AnswerTable zookeeper_answers;
extern const AnswerTable rabbitmq_answers;
extern const AnswerTable cassandra_answers;
extern const AnswerTable kafka_answers;
extern const AnswerTable both_tiers_answers;

/// The tables of all stateful checks, in the order of the manual. Each is defined in the source of its check
/// and declared above.
std::span<const AnswerTable* const> answer_tables();

/// What may come of a connection, of TLS and of HTTP, before the product itself has spoken. Its codes are the
/// labels of reasons and "HTTP 401".
extern const AnswerTable connection_answers;

/// The row for what was said; null if the table has none. Then the answer speaks of us, and is quoted.
const KnownAnswer* find_answer(const AnswerTable& table, std::string_view said);

/// What a look found that got this answer. `detail` is what the target said, for people.
Finding finding_of(const KnownAnswer& answer, std::string detail, Facts facts = {});

/// What the table makes of an answer, for a stateful check to return. `said` is a code, or a code and the
/// text behind it.
Finding by_table(const AnswerTable& table, std::string_view said, std::string detail, Facts facts = {});

/// The same for what came of a connection, of TLS or of HTTP: by `connection_answers`. A fault of our own
/// stays one.
Finding by_connection(Reason reason, std::string detail);

/// The target answered, and not as the product does: we speak another protocol than it, or ask another
/// product.
inline Finding not_understood(std::string detail) {
    return about_us(Reason::bad_response, std::move(detail));
}

} // namespace fairway::probes
