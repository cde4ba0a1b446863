#include "config/load/check_keys.hpp"

#include "config/load/mapping.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

/// Which keys belong to which kinds only; all others belong to every kind.
struct Belongs {
    std::string_view key, kinds;
};
constexpr Belongs belongs[] = {
    {"method", "http | https"},
    {"path", "http | https"},
    {"headers", "http | https"},
    {"status", "http | https"},
    {"http_version", "http | https"},
    {"reuse", "http | https"},
    {"redirects", "http | https"},
    {"body", "http | https"},
    {"body_regex", "http | https"},
    {"json", "http | https"},
    {"body_window", "http | https"},
    {"host", "http | https | grpc"},
    {"sni", "https | tls | grpc | redis | zookeeper | patroni | etcd | nats | rabbitmq | mongodb | cassandra "
            "| kafka"},
    {"tls", "https | tls | grpc | prometheus | postgres | mysql | redis | zookeeper | patroni | etcd | nats "
            "| rabbitmq | mongodb | cassandra | kafka"},
    {"send", "tcp | tls | agent"},
    {"expect", "tcp | tls"},
    {"service", "grpc"},
    {"query", "dns | prometheus | cassandra"},
    {"record", "dns"},
    {"rcode", "dns"},
    {"data", "dns"},
    {"command", "exec"},
    {"url", "prometheus"},
    {"value", "prometheus"},
    {"user", "postgres | mysql | redis | etcd | rabbitmq | cassandra | kafka"},
    {"dbname", "postgres | mysql"},
    {"write_test", "postgres"},
    {"password_file", "postgres | mysql | redis | etcd | rabbitmq | cassandra | kafka"},
    {"tokens", "push"},
    {"ttl", "push"},
    {"mode", "redis"},
    {"group", "redis"},
    {"mechanism", "kafka"},
    {"topics", "kafka"},
    {"facts", "http | https | prometheus"},
    {"role", "postgres | exec | push | mysql | redis | zookeeper | http | https | prometheus | patroni | "
             "etcd | nats | mongodb"},
    {"max_lag",
     "postgres | exec | push | mysql | redis | http | https | prometheus | patroni | etcd | mongodb"},
    {"quorum", "postgres | exec | push | mysql | redis | zookeeper | http | https | prometheus | etcd | nats "
               "| rabbitmq | mongodb | cassandra | kafka"},
    {"require", "postgres | exec | push | mysql | redis | zookeeper | http | https | prometheus | patroni | "
                "etcd | nats | rabbitmq | mongodb | cassandra | kafka"},
    {"watch", "http | https | tcp | tls | grpc | agent | postgres | redis | zookeeper | patroni | etcd | "
              "nats | rabbitmq | mongodb | cassandra | kafka"},
    {"source", "http | https | tcp | tls | grpc | agent | dns | icmp | mysql | redis | zookeeper | patroni | "
               "etcd | nats | rabbitmq | mongodb | cassandra | kafka"},
    {"proxy", "http | https | tcp | tls | grpc | agent | redis | zookeeper | patroni | etcd | nats | "
              "rabbitmq | mongodb | cassandra | kafka"},
    {"proxy_protocol",
     "http | https | tcp | tls | grpc | agent | mysql | redis | zookeeper | patroni | etcd | "
     "nats | rabbitmq | mongodb | cassandra | kafka"},
    {"port", "http | https | tcp | tls | grpc | agent | dns | exec | prometheus | postgres | mysql | redis | "
             "zookeeper | patroni | etcd | nats | rabbitmq | mongodb | cassandra | kafka"},
};

} // namespace

bool applies_to(std::string_view key, std::string_view type) {
    const auto has_type = [&](std::string_view list) { return std::ranges::count(words_of(list), type) > 0; };
    const auto* row = std::ranges::find(belongs, key, &Belongs::key);
    return row == std::end(belongs) || has_type(row->kinds) || !has_type(find_key("checks.*.type")->words);
}

} // namespace fairway::load
