// What the readers of kinds of check share, and those that stand in files of their own. check_kinds.cpp puts
// them together; what all kinds have is read in checks.cpp.
#pragma once

#include "config/load/binding.hpp"
#include "config/load/secret_file.hpp"

namespace fairway::load {

/// False if the kind cannot be looked at. What is wrong with it is reported.
bool read_kind(const Mapping& m, CheckKind& kind);

/// `tls`, of kinds that speak TLS from the first byte.
void read_tls(const Mapping& m, TlsSettings& tls);
/// The same of kinds that also work without TLS. False: there is no `tls`, or it is `off`.
bool read_optional_tls(const Mapping& m, TlsSettings& tls);
/// A name that a target is asked for; one outside of ASCII in the form that servers know.
void read_asked_name(const Mapping& m, std::string_view key, std::string& out);
/// RFC 6901.
bool is_json_pointer(std::string_view text);
/// `path` is the key's in the schema.
bool read_comparison(const Node& n, std::string_view path, Comparison& out, Diagnostics& problems);

/// `sni` and `tls`, of kinds for which TLS is optional.
template<class Kind> void read_session(const Mapping& m, Kind& c) {
    read_asked_name(m, "sni", c.sni);
    c.tls = read_optional_tls(m, c.tls_settings);
}

// stateful_kinds_http.cpp: products that are asked by their own HTTP interface; facts in any other's answer
ApiAccess read_api(const Mapping& m);
ApiAccess read_api_login(const Mapping& m); ///< of products that ask who is there
std::vector<FactRule> read_facts(const Mapping& m);

// stateful_kinds_wire.cpp: databases and stores that are spoken to by a protocol of their own
PostgresCheck read_postgres(const Mapping& m);
MysqlCheck read_mysql(const Mapping& m);
RedisCheck read_redis(const Mapping& m);
CassandraCheck read_cassandra(const Mapping& m);
KafkaCheck read_kafka(const Mapping& m);

} // namespace fairway::load
