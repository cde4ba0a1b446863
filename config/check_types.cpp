#include "config/check_types.hpp"

#include "config/probe_spec.hpp"

#include <array>
#include <utility>

namespace fairway {
namespace {

constexpr Reports all_facts{.role = true, .quorum = true, .lag = true, .load = true};
constexpr Reports replication_facts{.role = true, .quorum = true, .lag = true};

Reports reports_of_rules(const std::vector<FactRule>& rules) {
    using Fact = FactRule::Fact;
    Reports r;
    for (const FactRule& rule : rules) {
        r.role |= rule.fact == Fact::role;
        r.quorum |= rule.fact == Fact::quorum;
        r.lag |= rule.fact == Fact::lag || rule.fact == Fact::position;
        r.load |= rule.fact == Fact::load;
    }
    return r;
}

CheckType row(const HttpCheck& c) {
    constexpr std::string_view keys =
        "method path headers status http_version reuse redirects body body_regex json body_window host facts "
        "role max_lag quorum require watch source proxy proxy_protocol port sni tls";
    constexpr std::string_view without_tls = keys.substr(0, keys.find(" sni"));
    return {.name = c.tls ? "https" : "http",
            .port = c.tls ? 443 : 80,
            .reports = reports_of_rules(c.facts),
            .both_tiers = true,
            .sends_host = true,
            .keys = c.tls ? keys : without_tls};
}

CheckType row(const TcpCheck&) {
    return {
        .name = "tcp", .port = std::nullopt, .keys = "send expect watch source proxy proxy_protocol port"};
}

CheckType row(const TlsCheck&) {
    return {.name = "tls",
            .port = 443,
            .both_tiers = true,
            .sends_host = true,
            .keys = "sni tls send expect watch source proxy proxy_protocol port"};
}

CheckType row(const DnsCheck&) {
    return {.name = "dns", .port = 53, .both_tiers = true, .keys = "query record rcode data source port"};
}

CheckType row(const GrpcCheck&) {
    return {.name = "grpc",
            .port = std::nullopt,
            .both_tiers = true,
            .sends_host = true,
            .keys = "host sni tls service watch source proxy proxy_protocol port"};
}

CheckType row(const IcmpCheck&) { return {.name = "icmp", .port = 0, .keys = "source"}; }

CheckType row(const AgentCheck&) {
    return {.name = "agent",
            .port = std::nullopt,
            .reports = {.load = true},
            .keys = "send watch source proxy proxy_protocol port"};
}

CheckType row(const ExecCheck&) {
    return {.name = "exec",
            .port = 0,
            .reports = all_facts,
            .indirect = true,
            .both_tiers = true,
            .keys = "command role max_lag quorum require port"};
}

CheckType row(const PushCheck&) {
    return {.name = "push",
            .port = 0,
            .reports = all_facts,
            .indirect = true,
            .keys = "tokens ttl role max_lag quorum require"};
}

CheckType row(const PrometheusCheck& c) {
    Reports reports = reports_of_rules(c.facts);
    reports.load = true;
    return {.name = "prometheus",
            .port = 0,
            .reports = reports,
            .indirect = true,
            .keys = "tls query url value facts role max_lag quorum require port"};
}

CheckType row(const PostgresCheck&) {
    return {.name = "postgres",
            .port = 5432,
            .reports = {.role = true, .lag = true},
            .keys = "tls user dbname write_test password_file role max_lag quorum require watch port"};
}

CheckType row(const PatroniCheck&) {
    return {.name = "patroni",
            .port = 8008,
            .reports = {.role = true, .lag = true},
            .keys = "sni tls role max_lag require watch source proxy proxy_protocol port"};
}

CheckType row(const MysqlCheck&) {
    return {.name = "mysql",
            .port = 3306,
            .reports = replication_facts,
            .keys = "tls user dbname password_file role max_lag quorum require source proxy_protocol port"};
}

CheckType row(const MongodbCheck&) {
    return {.name = "mongodb",
            .port = 27017,
            .reports = replication_facts,
            .keys = "sni tls role max_lag quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const RedisCheck& c) {
    using enum RedisCheck::Mode;
    return {.name = "redis",
            .port = c.mode == sentinel ? 26379 : 6379,
            .reports = {.role = c.mode != cluster, .quorum = c.mode != server, .lag = c.mode == server},
            .keys = "sni tls user password_file mode group role max_lag quorum require watch source proxy "
                    "proxy_protocol port"};
}

CheckType row(const ZookeeperCheck&) {
    return {.name = "zookeeper",
            .port = 2181,
            .reports = {.role = true, .quorum = true},
            .forwards_writes = true,
            .keys = "sni tls role quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const EtcdCheck&) {
    return {
        .name = "etcd",
        .port = 2379,
        .reports = {.role = true, .quorum = true},
        .forwards_writes = true,
        .keys =
            "sni tls user password_file role max_lag quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const NatsCheck&) {
    return {.name = "nats",
            .port = 8222,
            .reports = {.role = true, .quorum = true},
            .forwards_writes = true,
            .keys = "sni tls role quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const RabbitmqCheck& c) {
    return {.name = "rabbitmq",
            .port = c.api.tls ? 15671 : 15672,
            .reports = {.quorum = true},
            .keys = "sni tls user password_file quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const CassandraCheck& c) {
    return {.name = "cassandra",
            .port = 9042,
            .reports = {.quorum = !c.query.empty()},
            .keys = "sni tls query user password_file quorum require watch source proxy proxy_protocol port"};
}

CheckType row(const KafkaCheck&) {
    return {.name = "kafka",
            .port = 9092,
            .reports = {.quorum = true},
            .keys = "sni tls user password_file mechanism topics quorum require watch source proxy "
                    "proxy_protocol port"};
}

template<std::size_t... index> auto one_of_each(std::index_sequence<index...>) {
    HttpCheck https;
    https.tls = true;
    return std::array{CheckKind(std::in_place_index<index>)..., CheckKind(https)};
}

} // namespace

CheckType type_of(const CheckKind& kind) {
    return std::visit([](const auto& settings) { return row(settings); }, kind);
}

std::span<const CheckKind> check_types() {
    static const auto all = one_of_each(std::make_index_sequence<std::variant_size_v<CheckKind>>());
    return all;
}

std::string_view kind_name(const CheckKind& kind) { return type_of(kind).name; }
std::optional<std::uint16_t> default_port(const CheckKind& kind) { return type_of(kind).port; }
Reports reports_of(const CheckKind& kind) { return type_of(kind).reports; }
bool probes_network(const CheckKind& kind) { return !type_of(kind).indirect; }
bool depends_on_tier(const CheckKind& kind) { return type_of(kind).both_tiers; }
bool sends_host_name(const CheckKind& kind) { return type_of(kind).sends_host; }

} // namespace fairway
