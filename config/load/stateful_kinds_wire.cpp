#include "config/load/kind_readers.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <cctype>

namespace fairway::load {

namespace {

template<class Check> void read_mode(const Mapping& t, Check& c) {
    c.tls_by_ca = t.has("ca") && !t.has("mode");
    if (c.tls_by_ca) c.tls = SslMode::verify_ca;
    t.choose("mode", c.tls,
             {{"off", SslMode::off},
              {"prefer", SslMode::prefer},
              {"require", SslMode::require},
              {"verify-ca", SslMode::verify_ca},
              {"verify-full", SslMode::verify_full}});
    read_file(t, "ca", c.ca_file);
}

void refuse(const Mapping& t, std::string_view key, std::string_view kind) {
    if (t.has(key))
        not_supported(t.place_of(key), "checks.*.tls." + std::string(key) + " of " + std::string(kind),
                      t.problems());
}

template<class Check> void read_login(const Mapping& m, Check& c, std::string_view kind) {
    m.read("user", c.user);
    read_secret_file(m, "password_file", c.password_file);
    if (m.has("user") != m.has("password_file"))
        m.problems().error(m.place(), "`user` and `password_file` of a check of type " + std::string(kind) +
                                          " only make sense together");
    read_session(m, c);
}

/// What is asked every few seconds must not write.
bool is_select(std::string_view query) {
    constexpr std::string_view word = "select ";
    return query.size() > word.size() && lower_case(query).starts_with(word);
}

/// Kafka's own rule (org.apache.kafka.common.internals.Topic).
bool is_topic(std::string_view name) {
    const auto legal = [](unsigned char c) {
        return (c < 0x80 && std::isalnum(c)) || c == '.' || c == '_' || c == '-';
    };
    return !name.empty() && name.size() <= 249 && name != "." && name != ".." &&
           std::all_of(name.begin(), name.end(), legal);
}

} // namespace

PostgresCheck read_postgres(const Mapping& m) {
    PostgresCheck c;
    c.user = "fairway";
    c.dbname = "postgres";
    m.read("write_test", c.write_test);
    m.read("user", c.user);
    m.read("dbname", c.dbname);
    read_secret_file(m, "password_file", c.password_file);
    if (const auto t = m.section("tls", "mode")) {
        read_mode(*t, c);
        for (std::string_view key : {"cert", "key"}) refuse(*t, key, "postgres");
    }
    return c;
}

MysqlCheck read_mysql(const Mapping& m) {
    MysqlCheck c;
    c.user = "fairway";
    m.read("user", c.user);
    m.read("dbname", c.dbname);
    read_secret_file(m, "password_file", c.password_file);
    if (const auto t = m.section("tls", "mode")) {
        read_mode(*t, c);
        read_file(*t, "cert", c.cert_file);
        read_secret_file(*t, "key", c.key_file);
        refuse(*t, "expiry_warning", "mysql");
        if (t->has("cert") != t->has("key"))
            m.problems().error(t->place(), "`cert` and `key` of `tls` only make sense together");
    }
    return c;
}

RedisCheck read_redis(const Mapping& m) {
    using Mode = RedisCheck::Mode;
    RedisCheck c;
    m.choose("mode", c.mode,
             {{"server", Mode::server}, {"sentinel", Mode::sentinel}, {"cluster", Mode::cluster}});
    m.read("group", c.group);
    m.read("user", c.user);
    read_secret_file(m, "password_file", c.password_file);
    read_session(m, c);
    if (c.mode == Mode::sentinel && !m.has("group"))
        m.problems().error(m.place(),
                           "`mode: sentinel` needs a `group`, which is Sentinel's name for the master");
    if (c.mode != Mode::sentinel && m.has("group"))
        m.problems().error(m.place_of("group"), "`group` only has a meaning with `mode: sentinel`");
    if (c.group.find_first_of(" \t\r\n") != c.group.npos) m.refuse("group", "a name without spaces");
    if (m.has("user") && !m.has("password_file"))
        m.problems().error(m.place_of("user"), "a `user` needs a `password_file`");
    return c;
}

CassandraCheck read_cassandra(const Mapping& m) {
    CassandraCheck c;
    read_login(m, c, "cassandra");
    if (c.user == "cassandra")
        m.problems().warning(m.place_of("user"),
                             "Cassandra reads the account `cassandra` at QUORUM across all datacenters, so "
                             "the loss of one can fail this check in the others. Use another `user`");
    if (m.read("query", c.query) && !is_select(c.query)) m.refuse("query", "a SELECT");
    return c;
}

KafkaCheck read_kafka(const Mapping& m) {
    using Mechanism = KafkaCheck::Mechanism;
    KafkaCheck c;
    read_login(m, c, "kafka");
    m.choose("mechanism", c.mechanism,
             {{"scram-sha-512", Mechanism::scram_sha_512},
              {"scram-sha-256", Mechanism::scram_sha_256},
              {"plain", Mechanism::plain}});
    if (m.has("mechanism") && !m.has("user"))
        m.problems().error(m.place_of("mechanism"), "`mechanism` only has a meaning with a `user`");
    m.read("topics", c.topics);
    if (std::any_of(c.topics.begin(), c.topics.end(), [](const auto& name) { return !is_topic(name); }))
        m.refuse("topics", "names of topics");
    return c;
}

} // namespace fairway::load
