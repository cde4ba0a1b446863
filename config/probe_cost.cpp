#include "config/probe_cost.hpp"

namespace fairway {

namespace {

struct CostOfKind {
    static constexpr Duration exchange = 140us;      // a connection, a request and a response
    static constexpr Duration tls_exchange = 1400us; // the same with a resumed TLS session
    static constexpr Duration database_login = 10ms; // a full handshake, and the key derivation of SCRAM
    static constexpr Duration program = 1ms;         // without the program's own time

    static Duration connection(bool tls) { return tls ? tls_exchange : exchange; }

    Duration operator()(const HttpCheck& c) const { return connection(c.tls && !c.reuse); }
    Duration operator()(const TlsCheck&) const { return tls_exchange; }
    Duration operator()(const PrometheusCheck& c) const { return connection(c.url.starts_with("https:")); }
    Duration operator()(const PostgresCheck&) const { return database_login; }
    Duration operator()(const MysqlCheck& c) const { return connection(c.tls != SslMode::off); }
    Duration operator()(const ExecCheck&) const { return program; }
    Duration operator()(const PushCheck&) const { return {}; }
    template<class Kind> Duration operator()(const Kind& c) const {
        if constexpr (requires { c.api.tls; }) return connection(c.api.tls);
        else if constexpr (requires { c.tls; }) return connection(c.tls);
        else return exchange;
    }
};

} // namespace

Duration probe_cost(const Check& check) { return std::visit(CostOfKind{}, check.kind); }

} // namespace fairway
