#include "probes/glue/key_pair.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include <ctime>
#include <memory>

namespace fairway::probes {

namespace {

template<auto free> struct Free {
    template<class T> void operator()(T* t) const { free(t); }
};
using Bio = std::unique_ptr<BIO, Free<BIO_free_all>>;
using Certificate = std::unique_ptr<X509, Free<X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;

Bio reader(const std::string& text) {
    return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

/// Nobody is there to type a passphrase; OpenSSL would ask for one at the terminal.
int no_passphrase(char*, int, int, void* asked) {
    *static_cast<bool*>(asked) = true;
    return -1;
}

/// What a file holds in place of a certificate in PEM, and what makes one of it.
std::string no_certificate(const std::string& text) {
    const std::unique_ptr<PKCS12, Free<PKCS12_free>> pfx(d2i_PKCS12_bio(reader(text).get(), nullptr));
    const Certificate der(d2i_X509_bio(reader(text).get(), nullptr));
    ERR_clear_error();
    if (pfx)
        return "this is a PFX file; `openssl pkcs12 -in FILE -nodes -out NEW` makes PEM of it, certificate "
               "and key";
    if (der)
        return "this certificate is in DER; `openssl x509 -inform der -in FILE -out NEW` makes PEM of it";
    return "this is no certificate in PEM; `openssl x509 -inform der -in FILE` makes one of a certificate in "
           "DER";
}

} // namespace

std::string wrong_with_authorities(const std::string& certificates) {
    bool asked = false;
    const Certificate first(
        PEM_read_bio_X509_AUX(reader(certificates).get(), nullptr, &no_passphrase, &asked));
    ERR_clear_error();
    return first ? std::string() : no_certificate(certificates);
}

KeyPairProblem wrong_with(const std::string& certificate, const std::string& key) {
    bool asked = false;
    const Certificate c(PEM_read_bio_X509(reader(certificate).get(), nullptr, &no_passphrase, &asked));
    const Key k(PEM_read_bio_PrivateKey(reader(key).get(), nullptr, &no_passphrase, &asked));
    const bool fit = c && k && X509_check_private_key(c.get(), k.get()) == 1;
    ERR_clear_error();
    if (!c) return {false, no_certificate(certificate)};
    if (!k && asked) return {true, "this key has a passphrase; remove it with `openssl pkey -in FILE`"};
    if (!k) return {true, "this is no private key in PEM"};
    if (!fit) return {true, "this key belongs to another certificate"};
    return {};
}

std::optional<WallTime> end_of(const std::string& certificate) {
    const Certificate c(PEM_read_bio_X509(reader(certificate).get(), nullptr, nullptr, nullptr));
    ERR_clear_error();
    std::tm t{};
    if (!c || ASN1_TIME_to_tm(X509_get0_notAfter(c.get()), &t) != 1) return std::nullopt;
    return WallTime(std::chrono::seconds(timegm(&t)));
}

} // namespace fairway::probes
