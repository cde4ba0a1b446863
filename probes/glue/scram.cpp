#include "probes/glue/scram.hpp"

#include "config/encoding.hpp"
#include "config/text.hpp"
#include "probes/glue/digest.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <map>

namespace fairway::probes {

namespace {

const EVP_MD* kind(Scram::Hash hash) { return hash == Scram::Hash::sha256 ? EVP_sha256() : EVP_sha512(); }

const unsigned char* octets(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

std::string keyed(Scram::Hash hash, std::string_view key, std::string_view text) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
    unsigned size = 0;
    HMAC(kind(hash), key.data(), static_cast<int>(key.size()), octets(text), text.size(), out.data(), &size);
    return {reinterpret_cast<const char*>(out.data()), size};
}

std::string hashed(Scram::Hash hash, std::string_view text) {
    return hash == Scram::Hash::sha256 ? sha256(text) : sha512(text);
}

std::string salted(Scram::Hash hash, std::string_view password, std::string_view salt, int iterations) {
    std::string out(static_cast<std::size_t>(EVP_MD_get_size(kind(hash))), '\0');
    PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), octets(salt),
                      static_cast<int>(salt.size()), iterations, kind(hash), static_cast<int>(out.size()),
                      reinterpret_cast<unsigned char*>(out.data()));
    return out;
}

/// The same account has the same key for years: a thread reckons it once, not at each look, as RFC 5802
/// allows.
const std::string& kept_key(Scram::Hash hash, std::string_view password, std::string_view salt,
                            int iterations) {
    constexpr std::size_t most = 256; // accounts
    thread_local std::map<std::string, std::string> keys;
    std::string account = std::to_string(static_cast<int>(hash)) + ' ' + std::to_string(iterations) + ' ';
    account += sha256(salt);
    account += sha256(password);
    const auto found = keys.find(account);
    if (found != keys.end()) return found->second;
    if (keys.size() >= most) keys.clear();
    return keys[account] = salted(hash, password, salt, iterations);
}

/// Of "r=NONCE,s=SALT,i=4096".
std::string_view attribute(std::string_view message, char name) {
    while (!message.empty()) {
        const std::string_view one = message.substr(0, message.find(','));
        if (one.size() >= 2 && one[0] == name && one[1] == '=') return one.substr(2);
        message.remove_prefix(std::min(message.size(), one.size() + 1));
    }
    return {};
}

/// A comma and an equals sign have a meaning in a message.
std::string sasl_name(std::string_view user) {
    std::string out;
    for (const char c : user) {
        if (c == ',') out += "=2C";
        else if (c == '=') out += "=3D";
        else out += c;
    }
    return out;
}

constexpr const char* no_channel_binding = "n,,";

} // namespace

Scram::Scram(Hash hash, std::string_view user, std::string password, std::string nonce)
    : hash_(hash),
      password_(std::move(password)),
      nonce_(std::move(nonce)),
      bare_("n=" + sasl_name(user) + ",r=" + nonce_) {}

std::string Scram::first() const { return no_channel_binding + bare_; }

std::optional<std::string> Scram::proof(std::string_view server_first) {
    const std::string_view nonce = attribute(server_first, 'r'), count = attribute(server_first, 'i');
    const std::optional<std::string> salt = base64_decode(attribute(server_first, 's'));
    const int iterations = exact_integer<int>(count).value_or(0);
    if (!salt || iterations < 1 || iterations > most_iterations) return std::nullopt;
    if (!nonce.starts_with(nonce_) || nonce.size() == nonce_.size()) return std::nullopt;

    const std::string& key = kept_key(hash_, password_, *salt, iterations);
    const std::string without_proof = "c=" + base64_encode(no_channel_binding) + ",r=" + std::string(nonce);
    const std::string all = bare_ + "," + std::string(server_first) + "," + without_proof;
    std::string proof = keyed(hash_, key, "Client Key");
    const std::string signature = keyed(hash_, hashed(hash_, proof), all);
    for (std::size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
    signature_ = base64_encode(keyed(hash_, keyed(hash_, key, "Server Key"), all));
    return without_proof + ",p=" + base64_encode(proof);
}

bool Scram::proven(std::string_view server_final) const {
    return !signature_.empty() && attribute(server_final, 'v') == signature_;
}

std::string fresh_nonce() {
    std::array<unsigned char, 18> random{};
    RAND_bytes(random.data(), static_cast<int>(random.size()));
    return base64_encode({reinterpret_cast<const char*>(random.data()), random.size()});
}

} // namespace fairway::probes
