#include "daemon/cluster/node_certificate.hpp"

#include "config/load/text_file.hpp"
#include "config/sentence.hpp"
#include "probes/glue/key_pair.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <optional>

namespace fairway::daemon {

namespace {

using TlsContext = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;
using Faults = std::vector<CertificateFault>;

std::optional<std::string> pem_in(const std::string& file) {
    std::string why;
    return load::may_look_for(file) ? read_octets(file, Kinds::regular, why) : std::nullopt;
}

/// Clears the error queue of OpenSSL.
std::string rejection() {
    const char* reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return std::string("OpenSSL rejects this file: ") + (reason ? reason : "unknown error");
}

bool has_name(X509* certificate, const std::string& name) {
    return X509_check_host(certificate, name.data(), name.size(), X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
}

void verify_name(X509* certificate, const Cluster& c, Faults& faults) {
    const std::string& own = c.nodes[c.self].name;
    if (has_name(certificate, own)) return;
    std::vector<std::string> others;
    for (const ClusterNode& node : c.nodes)
        if (has_name(certificate, node.name)) others.push_back(node.name);
    faults.push_back(
        {c.cert_file,
         others.empty()
             ? "this certificate does not have the name " + own + ". Issue one with subjectAltName=DNS:" + own
             : "this is the certificate of " + listed(others) + ", but `node.name` is " + own +
                   ". Correct the name, or install the certificate of " + own});
}

/// The result that a peer with the same CA file gets in a handshake. `use`: "ssl_client" or "ssl_server".
int verify_chain(SSL_CTX* tls, const char* use) {
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                X509_STORE_CTX_free);
    STACK_OF(X509)* intermediates = nullptr;
    SSL_CTX_get0_chain_certs(tls, &intermediates);
    if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(tls), SSL_CTX_get0_certificate(tls),
                                      intermediates) != 1)
        return X509_V_ERR_OUT_OF_MEM;
    X509_STORE_CTX_set_default(check.get(), use);
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()), SSL_CTX_get_security_level(tls));
    return X509_verify_cert(check.get()) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check.get());
}

void verify_ca_and_use(SSL_CTX* tls, const Cluster& c, Faults& faults) {
    const int as_client = verify_chain(tls, "ssl_client"), as_server = verify_chain(tls, "ssl_server");
    for (const int result : {as_client, as_server}) {
        if (result == X509_V_OK || result == X509_V_ERR_INVALID_PURPOSE) continue;
        faults.push_back({c.cert_file,
                          "this certificate cannot be verified with the CA file " + c.ca_file + " (" +
                              X509_verify_cert_error_string(result) +
                              "). Put its root CA into that file, and any intermediate CA after the "
                              "certificate",
                          false});
        return;
    }
    const bool client = as_client == X509_V_OK, server = as_server == X509_V_OK;
    if (client && server) return;
    const bool connects = c.self + 1U < c.nodes.size(), accepts = c.self > 0;
    const std::string use = client ? "server" : server ? "client" : "client or server";
    faults.push_back({c.cert_file,
                      "this certificate or its CA does not permit use as a TLS " + use +
                          ", and a node needs both. Issue one with extendedKeyUsage=serverAuth,clientAuth",
                      (connects && !client) || (accepts && !server)});
}

/// Loads a file as the cluster link does; false if it cannot be read or has a fault.
bool load_certificates(SSL_CTX* tls, const std::string& file, int (*load)(SSL_CTX*, const char*),
                       Faults& faults) {
    const auto pem = pem_in(file);
    if (!pem) return false;
    std::string why = probes::wrong_with_authorities(*pem);
    if (why.empty() && load(tls, file.c_str()) != 1) why = rejection();
    if (!why.empty()) faults.push_back({file, why});
    return why.empty();
}

} // namespace

std::vector<CertificateFault> certificate_faults(const Cluster& c) {
    Faults faults;
    if (!c) return faults;
    ERR_clear_error();
    const TlsContext tls(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    if (!tls) return {{c.cert_file, rejection()}};
    const bool has_ca = load_certificates(tls.get(), c.ca_file, SSL_CTX_load_verify_file, faults);
    if (!load_certificates(tls.get(), c.cert_file, SSL_CTX_use_certificate_chain_file, faults)) return faults;
    if (const auto certificate = pem_in(c.cert_file), key = pem_in(c.key_file); certificate && key)
        if (const auto wrong = probes::wrong_with(*certificate, *key); !wrong.text.empty())
            faults.push_back({wrong.of_key ? c.key_file : c.cert_file, wrong.text});
    verify_name(SSL_CTX_get0_certificate(tls.get()), c, faults);
    if (has_ca) verify_ca_and_use(tls.get(), c, faults);
    ERR_clear_error();
    return faults;
}

void check_node_certificate(const Cluster& cluster, Diagnostics& problems) {
    for (const CertificateFault& fault : certificate_faults(cluster))
        problems.error({fault.file}, "cluster.tls: " + fault.text);
}

std::string link_disabled_by(const Cluster& cluster) {
    if (!cluster) return {};
    for (const std::string& file : {cluster.cert_file, cluster.key_file, cluster.ca_file})
        if (const std::string why = unreadable(file); !why.empty()) return file + " cannot be read: " + why;
    const Faults faults = certificate_faults(cluster);
    const auto fault = std::ranges::find_if(faults, &CertificateFault::disables_link);
    return fault == faults.end() ? "" : fault->file + ": " + fault->text;
}

} // namespace fairway::daemon
