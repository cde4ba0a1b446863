// kafka: which brokers are up, do the partitions take writes, has the cluster a controller? One session of
// three or four questions (manual: packaging/recipes/kafka.yaml, with the grants).
//
// No broker is the primary: each leads some partitions, and the controller is nobody that clients go to. So
// no role is named. Only a controller with a quorum changes the metadata. Without one, a broker goes on
// listing dead brokers as leaders and as in sync, so its metadata prove nothing.
#include "probes/async/race.hpp"
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"
#include "probes/checks/kafka_session.hpp"
#include "probes/checks/password.hpp"
#include "probes/checks/waits.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace fairway::probes {

namespace {

/// Errors: org.apache.kafka.common.protocol.Errors, those that may answer what is asked here. That the broker
/// cannot reach a controller is none of them: see `controller_is_away`.
constexpr std::array kafka_known{
    KnownAnswer{"brokers: 0", "the broker knows of no broker yet, itself included", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"partitions",
                "partitions of `topics`, or without it at least half of all, have no leader or fewer "
                "replicas in sync than min.insync.replicas",
                Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{
        "no controller",
        "for more than 10 s no controller has responded, or a majority of the voters has not followed it",
        Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"3", "UNKNOWN_TOPIC_OR_PARTITION: there is none of this name in `topics`", Speaks::of_us,
                Reason::bad_response},
    KnownAnswer{"29", "TOPIC_AUTHORIZATION_FAILED: the user needs Describe and DescribeConfigs on it",
                Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"31", "CLUSTER_AUTHORIZATION_FAILED: the user needs Describe on the cluster", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"33", "UNSUPPORTED_SASL_MECHANISM: set `mechanism` to one that the broker offers",
                Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"34", "ILLEGAL_SASL_STATE: the listener does not use SASL", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"58", "SASL_AUTHENTICATION_FAILED: the user or the password is refused", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"35", "UNSUPPORTED_VERSION: the broker and Fairway have no protocol version in common",
                Speaks::of_us, Reason::bad_response},
    KnownAnswer{"89", "THROTTLING_QUOTA_EXCEEDED: the user has exceeded a quota", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"-1", "UNKNOWN_SERVER_ERROR: an internal error of the broker", Speaks::of_us,
                Reason::bad_response},
};

constexpr std::int16_t unknown_topic = 3, listener_not_found = 72;
constexpr std::size_t most_minima = 100; // topics whose min.insync.replicas is asked for in one look
constexpr Duration spared_for = 10min;
constexpr Duration longest_election = 10s;   // it takes some 3 s with Kafka's defaults
constexpr Duration least_forwarding = 100ms; // allowed from the broker to the controller and back
constexpr std::int64_t voter_silence = 5000; // ms; a live voter fetches at least twice a second

/// What a broker says of DescribeQuorum that it could not hand on: NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT,
/// BROKER_NOT_AVAILABLE, NETWORK_EXCEPTION, NOT_CONTROLLER.
bool controller_is_away(std::int16_t error) {
    constexpr std::array<std::int16_t, 5> errors{6, 7, 8, 13, 41};
    return std::ranges::find(errors, error) != errors.end();
}

/// Brokers with too many partitions to be asked for all of them at each look, and until when they are spared.
/// Of the probes' thread.
thread_local std::map<std::string, Instant> spared;
constexpr std::size_t most_spared = 4096;

bool is_spared(const std::string& broker, Instant now) {
    const auto found = spared.find(broker);
    return found != spared.end() && now < found->second;
}

void spare(const std::string& broker, Instant now) {
    if (spared.size() >= most_spared) spared.clear();
    spared[broker] = now + spared_for;
}

/// What is known of a cluster by and by.
struct Cluster {
    std::set<std::int32_t> nodes; ///< brokers that are up, and those that have replicas
    std::size_t up = 0, partitions = 0, offline = 0, few = 0;
    bool seen_all = true; ///< false: its partitions were not looked at
    std::string example;  ///< a partition that takes no writes
    std::map<std::string, std::vector<KafkaPartition>>
        behind; ///< topic: partitions with replicas out of sync
    std::string any_topic;
    std::optional<std::int32_t> controller;
    std::string no_controller = "no controller"; ///< for people
    Facts facts;

    std::size_t closed() const { return offline + few; } ///< to writes
};

void note(Cluster& c, std::size_t& kind, const std::string& topic, const KafkaPartition& p) {
    ++kind;
    if (c.example.empty()) c.example = topic + "-" + std::to_string(p.index);
}

void hear(const KafkaMetadata& m, Cluster& c) {
    c.nodes.insert(m.brokers.begin(), m.brokers.end());
    c.up = c.nodes.size();
    c.facts.system = m.cluster;
    if (m.controller >= 0) c.controller = m.controller;
    for (const KafkaTopic& t : m.topics) {
        if (!t.partitions.empty()) c.any_topic = t.name;
        for (const KafkaPartition& p : t.partitions) {
            ++c.partitions;
            c.nodes.insert(p.replicas.begin(), p.replicas.end());
            // Such a leader is up, and not to be reached by the listener that we asked.
            if (p.leader < 0 && p.error != listener_not_found) note(c, c.offline, t.name, p);
            else if (p.in_sync.size() < p.replicas.size()) c.behind[t.name].push_back(p);
        }
    }
}

/// Only topics with replicas out of sync matter. Where there are none, one is asked for all the same: a
/// missing grant is to be seen on the first day, not on the worst.
std::vector<std::string> topics_to_compare(const Cluster& c) {
    std::vector<std::string> topics;
    for (const auto& [topic, partitions] : c.behind)
        if (topics.size() < most_minima) topics.push_back(topic);
    if (topics.empty() && !c.any_topic.empty()) topics.push_back(c.any_topic);
    return topics;
}

std::optional<Finding> hear(const std::vector<KafkaMinimum>& minima, Cluster& c) {
    for (const KafkaMinimum& m : minima) {
        if (m.error == unknown_topic) continue; // deleted since
        if (m.error != 0) return of_kafka_error(m.error, "the topic " + m.topic, c.facts);
        const auto found = c.behind.find(m.topic);
        if (found == c.behind.end()) continue;
        for (const KafkaPartition& p : found->second)
            if (p.in_sync.size() < m.replicas) note(c, c.few, m.topic, p);
    }
    return std::nullopt;
}

std::string described(const Cluster& c) {
    std::string text = "brokers up: " + std::to_string(c.up) + " of " + std::to_string(c.nodes.size()) + ", ";
    text += "controller " + std::to_string(*c.controller);
    if (!c.seen_all) return text + ", too many partitions to check each: set `topics`";
    text += ", partitions: " + std::to_string(c.partitions);
    if (c.offline) text += ", without a leader: " + std::to_string(c.offline);
    if (c.few) text += ", below min.insync.replicas: " + std::to_string(c.few);
    return c.closed() ? text + " (" + c.example + ")" : text;
}

Finding judge(Cluster c, const KafkaCheck& check, const Look& at) {
    const Duration leaderless =
        note_waits(at, c.controller ? std::vector<std::string>{} : std::vector<std::string>{"controller"});
    const std::string text =
        c.controller ? described(c) : c.no_controller + ": the state of brokers and partitions is unknown";
    if (c.seen_all)
        c.facts.quorum =
            check.topics.empty() ? 2 * c.closed() < c.partitions || c.partitions == 0 : c.closed() == 0;
    if (c.facts.quorum == false) return by_table(kafka_answers, "partitions", text, std::move(c.facts));
    if (!c.controller) {
        c.facts.quorum.reset();
        if (leaderless <= longest_election) return degraded(Reason::no_quorum, text, std::move(c.facts));
        c.facts.quorum = false;
        return by_table(kafka_answers, "no controller", text, std::move(c.facts));
    }
    if (c.closed() > 0) return degraded(Reason::no_quorum, text, std::move(c.facts));
    return pass(text, std::move(c.facts));
}

/// The leader and the voters that have fetched from it lately; all of them if no times are reported. A leader
/// without a majority resigns only since Kafka 3.7 (LeaderState, the check-quorum timer), and answers until
/// then.
std::size_t live_voters(const KafkaQuorum& q) {
    std::int64_t now = -1;
    for (const KafkaVoter& v : q.voters) now = std::max({now, v.fetched, v.caught_up});
    if (now < 0) return q.voters.size();
    return static_cast<std::size_t>(std::ranges::count_if(
        q.voters, [&](const KafkaVoter& v) { return v.id == q.leader || v.fetched >= now - voter_silence; }));
}

/// With KRaft the controllers say who leads them. A broker waits for them for longer than we do.
Task<std::optional<Finding>> find_controller(KafkaSession& session, Cluster& c, Loop& loop, Instant limit) {
    c.controller.reset(); // until now it was any broker
    // Silence shows a missing controller only if a response was overdue. If the probe's timeout expires
    // before that, the broker is too far away, and the result is a timeout.
    limit = std::max(limit, loop.now().mono + 2 * session.round_trip() + least_forwarding);
    Task<KafkaAnswer> asking = session.ask(KafkaApi::describe_quorum, kafka_quorum());
    Task<std::optional<KafkaAnswer>> limited = with_deadline(loop, limit, std::move(asking));
    const std::optional<KafkaAnswer> a = co_await limited;
    if (!a) co_return std::nullopt;
    if (a->problem) co_return a->problem;
    const std::optional<KafkaQuorum> q = kafka_quorum_in(a->version, a->body);
    if (!q) co_return not_understood("no answer to DescribeQuorum");
    if (q->error != 0 && !controller_is_away(q->error))
        co_return of_kafka_error(q->error, "DescribeQuorum", c.facts);
    if (q->error != 0 || q->leader < 0) co_return std::nullopt;
    if (const std::size_t live = live_voters(*q); live < q->voters.size() && 2 * live <= q->voters.size()) {
        c.no_controller = "no controller quorum, voters alive: " + std::to_string(live) + " of " +
                          std::to_string(q->voters.size());
        co_return std::nullopt;
    }
    c.controller = q->leader;
    if (q->epoch >= 0) c.facts.epoch = static_cast<std::uint64_t>(q->epoch);
    co_return std::nullopt;
}

/// Nothing: the partitions are too many.
Task<std::optional<Finding>> converse(KafkaSession& session, const KafkaCheck& check, Look at, bool all,
                                      Instant limit) {
    Cluster c;
    c.seen_all = all;
    const bool everything = all && check.topics.empty();
    Task<KafkaAnswer> asking =
        session.ask(KafkaApi::metadata, kafka_metadata(everything ? nullptr : &check.topics));
    const KafkaAnswer a = co_await asking;
    if (a.too_long && everything) co_return std::nullopt;
    if (a.problem) co_return a.problem;
    const std::optional<KafkaMetadata> metadata = kafka_metadata_in(a.version, a.body);
    if (!metadata) co_return not_understood("no answer to Metadata");
    if (metadata->brokers.empty())
        co_return by_table(kafka_answers, "brokers: 0", "it knows of no broker yet, itself included");
    hear(*metadata, c);
    for (const KafkaTopic& t : metadata->topics)
        if (t.error != 0 && !check.topics.empty())
            co_return of_kafka_error(t.error, "the topic " + t.name, c.facts);

    const std::vector<std::string> compared = topics_to_compare(c);
    if (!compared.empty() && session.offers(KafkaApi::describe_configs)) {
        const std::int16_t version = session.version(KafkaApi::describe_configs);
        Task<KafkaAnswer> comparing =
            session.ask(KafkaApi::describe_configs, kafka_minima(version, compared));
        const KafkaAnswer answer = co_await comparing;
        if (answer.problem) co_return answer.problem;
        const auto minima = kafka_minima_in(version, answer.body);
        if (!minima) co_return not_understood("no answer to DescribeConfigs");
        if (std::optional<Finding> problem = hear(*minima, c)) co_return problem;
    }
    if (session.offers(KafkaApi::describe_quorum)) {
        Task<std::optional<Finding>> finding = find_controller(session, c, at.loop(), limit);
        std::optional<Finding> problem = co_await finding;
        if (problem) co_return problem;
    }
    co_return judge(std::move(c), check, at);
}

} // namespace

constinit const AnswerTable kafka_answers{"kafka", kafka_known};

Finding of_kafka_error(std::int16_t code, const std::string& about, Facts facts) {
    const std::string number = std::to_string(code);
    const KnownAnswer* known = find_answer(kafka_answers, number);
    const std::string meaning = known ? std::string(known->meaning) : "error " + number;
    return by_table(kafka_answers, number, about + ": " + meaning, std::move(facts));
}

Task<Finding> look(const KafkaCheck& check, Look at) {
    const Instant begun = at.loop().now().mono;
    const Instant limit = begun + at.spec.check->timing.timeout * 3 / 4;
    const std::optional<std::string> password = password_in(check.password_file);
    if (!password) co_return because(Reason::internal, "cannot read " + check.password_file);
    const std::string broker = at.address.to_string();
    for (;;) {
        const bool all = !check.topics.empty() || !is_spared(broker, begun);
        KafkaSession session(check, *password, at);
        Task<KafkaAnswer> opening = session.open();
        const KafkaAnswer opened = co_await opening;
        if (opened.problem) co_return *opened.problem;
        Task<std::optional<Finding>> talking = converse(session, check, at, all, limit);
        std::optional<Finding> found = co_await talking;
        if (!found) {
            spare(broker, begun);
            continue; // at once, and without them
        }
        if (found->outcome != Outcome::pass) co_return std::move(*found);
        co_return session.leave(std::move(*found));
    }
}

} // namespace fairway::probes
