#include "dns/signing/signer.hpp"

#include "config/record.hpp"
#include "dns/signing/canonical.hpp"

#include <openssl/bn.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include <algorithm>
#include <stdexcept>

namespace fairway::dns {
namespace {

template<auto free> struct Free {
    template<class T> void operator()(T* p) const { free(p); }
};
using Context = std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>>;

constexpr std::uint8_t ecdsa_p256 = 13;
/// Validators whose clocks are behind believe them, too.
constexpr std::uint32_t backdated = 3600;

/// A renewal also replaces the signatures that are due this soon, so renewals are at least so far apart.
constexpr std::uint32_t renewed_ahead = 3600;

void lower_to(std::atomic<std::uint32_t>& bound, std::uint32_t value) {
    for (std::uint32_t old = bound; value < old && !bound.compare_exchange_weak(old, value);) {}
}
void raise_to(std::atomic<std::uint32_t>& bound, std::uint32_t value) {
    for (std::uint32_t old = bound; value > old && !bound.compare_exchange_weak(old, value);) {}
}

void append16(std::vector<std::uint8_t>& to, std::size_t n) {
    to.push_back(static_cast<std::uint8_t>(n >> 8));
    to.push_back(static_cast<std::uint8_t>(n));
}
void append32(std::vector<std::uint8_t>& to, std::uint32_t n) {
    append16(to, n >> 16);
    append16(to, n);
}
void append(std::vector<std::uint8_t>& to, Bytes octets) {
    to.insert(to.end(), octets.begin(), octets.end());
}

/// Without the root, and without the asterisk of a wildcard (RFC 4034 section 3.1.3).
std::uint8_t signed_labels(Bytes owner) {
    const unsigned labels = count_labels(owner.data());
    return static_cast<std::uint8_t>(owner[0] == 1 && owner[1] == '*' ? labels - 1 : labels);
}

/// What is signed of a set besides the signature's own record (RFC 4034 section 3.1.8.1).
std::vector<std::uint8_t> canonical_records(const SetToSign& set) {
    std::vector<std::vector<std::uint8_t>> data;
    data.reserve(set.data.size());
    for (const Bytes one : set.data) data.push_back(canonical_data(set.type, one));
    // With the vectors' own comparison, g++ 12 warns of a read beyond their end when it optimizes.
    std::ranges::sort(data, [](Bytes a, Bytes b) { return std::ranges::lexicographical_compare(a, b); });
    const auto repeated = std::ranges::unique(data);
    data.erase(repeated.begin(), repeated.end());
    std::vector<std::uint8_t> all;
    for (const auto& one : data) {
        append(all, set.owner);
        append16(all, set.type);
        append16(all, class_in);
        append32(all, set.ttl);
        append16(all, one.size());
        append(all, one);
    }
    return all;
}

} // namespace

struct Signer::Key {
    explicit Key(const ZoneKey& k) : algorithm(k.algorithm), tag(k.tag()), record(k.record) {
        const std::uint8_t* der = k.secret.data();
        secret.reset(d2i_AutoPrivateKey(nullptr, &der, static_cast<long>(k.secret.size())));
        if (!secret) throw std::runtime_error("a key of the zone cannot be used");
    }

    /// ECDSA's two numbers are in a row in DNS (RFC 6605 section 4), and in DER with OpenSSL
    /// (ECDSA_SIG_new(3)).
    Signature sign(Bytes octets) const {
        const Context context(EVP_MD_CTX_new());
        std::array<std::uint8_t, 80> out{};
        std::size_t size = out.size();
        const EVP_MD* const digest = algorithm == ecdsa_p256 ? EVP_sha256() : nullptr;
        if (!context || EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, secret.get()) != 1 ||
            EVP_DigestSign(context.get(), out.data(), &size, octets.data(), octets.size()) != 1)
            throw std::runtime_error("OpenSSL cannot sign");
        Signature signature{};
        if (algorithm != ecdsa_p256) {
            std::copy_n(out.begin(), signature.size(), signature.begin());
            return signature;
        }
        const std::uint8_t* der = out.data();
        const std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>> pair(
            d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)));
        constexpr int half = 32;
        if (!pair || BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), signature.data(), half) != half ||
            BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), signature.data() + half, half) != half)
            throw std::runtime_error("OpenSSL cannot sign");
        return signature;
    }

    std::uint8_t algorithm;
    std::uint16_t tag;
    std::vector<std::uint8_t> record;
    std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>> secret;
};

/// A clock that was wrong for a while leaves no signature that is not valid yet, or lasts too long. One set
/// may be signed for a service, and for longer in the copy that secondaries take.
bool Signer::is_fresh(const Kept& k, TimeSpan now, std::uint32_t least) {
    return k.from <= now.earliest && k.until > now.latest + least + renewed_ahead &&
           k.until <= now.latest + ZoneSigner::record_life;
}

void Signer::forget_expired() {
    const std::uint32_t now = present().latest;
    const std::scoped_lock hold(mutex_);
    std::erase_if(kept_, [&](const auto& entry) { return entry.second.until <= now; });
}

ZoneSigner::ZoneSigner(const Zone& zone, SignerPtr signer)
    : zone_(zone.name), signer_(std::move(signer)), thirds_(zone.transfer.on() ? 2 : 1) {
    std::vector<const ZoneKey*> order, others;
    for (const ZoneKey& k : zone.keys) order.push_back(&k);
    std::ranges::stable_partition(order, &ZoneKey::signs);
    std::vector<std::uint8_t> signing; // algorithms
    for (const ZoneKey* k : order) {
        const bool first = std::ranges::find(signing, k->algorithm) == signing.end();
        if (first) signing.push_back(k->algorithm);
        if (first) keys_.push_back(std::make_shared<const Signer::Key>(*k));
        else others.push_back(k);
    }
    signing_ = keys_.size();
    for (const ZoneKey* k : others) keys_.push_back(std::make_shared<const Signer::Key>(*k));
}

std::size_t ZoneSigner::signatures(std::uint16_t type) const {
    const bool of_keys = type == rrtype::dnskey || type == rrtype::cds || type == rrtype::cdnskey;
    return of_keys ? keys_.size() : signing_;
}

std::uint8_t* ZoneSigner::sign(const SetToSign& set, std::uint32_t served_ttl, std::uint32_t life,
                               std::uint8_t* out) const {
    const std::vector<std::uint8_t> records = canonical_records(set);
    const TimeSpan now = signer_->present();
    const std::uint32_t least = life / 3 * thirds_;
    for (std::size_t i = 0; i < signatures(set.type); ++i) {
        const Signer::Key& key = *keys_[i];
        std::vector<std::uint8_t> over; // the signature's own data, then the records
        over.reserve(18 + zone_.wire().size() + records.size() + key.record.size());
        append16(over, set.type);
        over.push_back(key.algorithm);
        over.push_back(signed_labels(set.owner));
        append32(over, set.ttl);
        append32(over, 0); // until and from: not part of what makes two sets the same
        append32(over, 0);
        append16(over, key.tag);
        append(over, zone_.wire());
        append(over, records);
        const std::size_t size = over.size();
        append(over, key.record); // two keys may have one tag
        Signer::Digest digest;
        SHA256(over.data(), over.size(), digest.data());
        over.resize(size);

        std::unique_lock hold(signer_->mutex_);
        const auto found = signer_->kept_.find(digest);
        Signer::Kept kept{now.earliest - std::min(backdated, now.earliest), now.latest + life, {}};
        const bool fresh = found != signer_->kept_.end() && Signer::is_fresh(found->second, now, least);
        if (fresh) kept = found->second;
        hold.unlock();
        put32(over.data() + 8, kept.until);
        put32(over.data() + 12, kept.from);
        if (!fresh) {
            kept.signature = key.sign(over);
            ++signer_->made_;
            hold.lock();
            signer_->kept_.insert_or_assign(digest, kept);
            hold.unlock();
        }
        lower_to(due_, kept.until - least);
        lower_to(expiration_, kept.until);
        raise_to(inception_, kept.from);

        put_record_head(out, rrtype::rrsig, served_ttl, record_size() - 12);
        const std::size_t head = 18 + zone_.wire().size();
        std::memcpy(out + 12, over.data(), head);
        std::memcpy(out + 12 + head, kept.signature.data(), kept.signature.size());
        out += record_size();
    }
    return out;
}

} // namespace fairway::dns
