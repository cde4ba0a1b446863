#include "dns/transfer/tsig.hpp"

#include "config/record.hpp"
#include "dns/wire/message.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string_view>

namespace fairway::dns {
namespace {

constexpr std::size_t fixed = 10; // of a record: type 2, class 2, TTL 4, length 2
constexpr std::uint16_t class_any = 255;
constexpr std::size_t time_size = 6, time_and_fudge = time_size + 2;

std::uint64_t get48(const std::uint8_t* p) { return std::uint64_t{get16(p)} << 32 | get32(p + 2); }
void put48(std::uint8_t* p, std::uint64_t v) {
    put16(p, static_cast<std::size_t>(v >> 32 & 0xffff));
    put32(p + 2, static_cast<std::uint32_t>(v));
}

struct Hash {
    std::string_view name; ///< wire form, RFC 8945 section 6
    const EVP_MD* (*digest)();
};
Hash hash_of(TransferKey::Algorithm a) {
    using namespace std::string_view_literals;
    switch (a) {
    case TransferKey::Algorithm::sha224: return {"\13hmac-sha224\0"sv, EVP_sha224};
    case TransferKey::Algorithm::sha256: return {"\13hmac-sha256\0"sv, EVP_sha256};
    case TransferKey::Algorithm::sha384: return {"\13hmac-sha384\0"sv, EVP_sha384};
    case TransferKey::Algorithm::sha512: return {"\13hmac-sha512\0"sv, EVP_sha512};
    }
    return {"\13hmac-sha256\0"sv, EVP_sha256};
}

Bytes bytes_of(std::string_view s) { return {reinterpret_cast<const std::uint8_t*>(s.data()), s.size()}; }

bool same_octets(Bytes a, Bytes b) { return std::equal(a.begin(), a.end(), b.begin(), b.end()); }

} // namespace

// ---------------------------------------------------------------- keys

struct TsigKeys::Key {
    explicit Key(const TransferKey& k)
        : hash(hash_of(k.algorithm)),
          secret(EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, k.secret.data(), k.secret.size())),
          said(k) {
        if (!secret) throw std::runtime_error("a TSIG key cannot be used");
        name.assign(k.name.wire());
    }
    ~Key() { EVP_PKEY_free(secret); }
    Key(const Key&) = delete;

    std::size_t size() const { return static_cast<std::size_t>(EVP_MD_get_size(hash.digest())); }

    Hash hash;
    EVP_PKEY* secret;
    TransferKey said;
    FoldedName name;
};

void TsigKeys::add(const TransferKey& key) {
    if (std::ranges::none_of(keys_, [&](const auto& k) { return k->said == key; }))
        keys_.push_back(std::make_shared<const Key>(key));
}

std::shared_ptr<const TsigKeys::Key> TsigKeys::find(Bytes name, Bytes algorithm) const noexcept {
    for (const auto& k : keys_)
        if (same_octets(k->name.wire(), name) && same_octets(bytes_of(k->hash.name), algorithm)) return k;
    return nullptr;
}

// ---------------------------------------------------------------- records

struct TsigExchange::Record {
    /// Nothing of one that is not whole.
    static std::optional<Record> read(Bytes message, std::size_t at) noexcept {
        Record r{.at = at};
        const auto lying = record_at(message, at);
        if (!lying || !r.key.expand(message, at)) return std::nullopt;
        const std::uint8_t* const head = message.data() + lying->data - fixed;
        if (lying->type != rrtype::tsig || get16(head + 2) != class_any || get32(head + 4) != 0)
            return std::nullopt;
        const Bytes all = message.subspan(lying->data);
        const std::size_t algorithm = name_length(all);
        if (algorithm == 0 || algorithm + time_and_fudge + 2 > all.size()) return std::nullopt;
        if (lying->size != all.size()) return std::nullopt; // it is the last one
        r.algorithm.assign(all.first(algorithm));
        const Bytes rest = all.subspan(algorithm);
        r.time = get48(rest.data());
        r.fudge = get16(rest.data() + time_size);
        const std::size_t length = get16(rest.data() + time_and_fudge);
        if (time_and_fudge + 2 + length + 6 > rest.size()) return std::nullopt;
        r.signature = rest.subspan(time_and_fudge + 2, length);
        const std::uint8_t* const end = r.signature.data() + length;
        r.id = get16(end), r.error = get16(end + 2);
        const std::size_t other = get16(end + 4);
        if (time_and_fudge + 2 + length + 6 + other != rest.size()) return std::nullopt;
        r.other = {end + 6, other};
        return r;
    }

    std::size_t at;
    FoldedName key{}, algorithm{};
    std::uint64_t time = 0;
    std::uint16_t fudge = 0, id = 0, error = 0;
    Bytes signature{}, other{};
};

TsigExchange::TsigExchange(Bytes message, std::size_t at, const TsigKeys& keys, std::uint64_t now) noexcept {
    const auto record = Record::read(message, at);
    if (!record) return;
    asked_at_ = record->time, fudge_ = record->fudge, id_ = record->id;
    key_name_ = record->key;
    algorithm_ = record->algorithm;
    key_ = keys.find(key_name_.wire(), algorithm_.wire());
    if (!key_) {
        error_ = Error::bad_key;
        return;
    }
    if (record->signature.size() != key_->size())
        error_ = Error::bad_length; // shorter ones are allowed to be refused
    else if (!is_right(message, *record)) error_ = Error::bad_signature;
    if (error_ != Error::none) {
        key_ = nullptr; // such an error is told without a signature (RFC 8945 section 5.3.2)
        return;
    }
    std::ranges::copy(record->signature, before_.begin());
    before_size_ = record->signature.size();
    if (std::max(now, asked_at_) - std::min(now, asked_at_) > fudge_) error_ = Error::bad_time;
}

TsigExchange::TsigExchange(const TransferKey& key, const TsigKeys& keys) noexcept {
    key_name_.assign(key.name.wire());
    algorithm_.assign(bytes_of(hash_of(key.algorithm).name));
    key_ = keys.find(key_name_.wire(), algorithm_.wire());
}

bool TsigExchange::is_signed_by(const TransferKey& key) const noexcept {
    return key_ && error_ == Error::none && key_->said == key;
}

// ---------------------------------------------------------------- signatures

/// 0: OpenSSL cannot. What is signed: RFC 8945 section 4.3.
std::size_t TsigExchange::digest(std::span<const Bytes> message, std::uint64_t time, Error error, Bytes other,
                                 Digest& out) const noexcept {
    const std::unique_ptr<EVP_MD_CTX, decltype([](EVP_MD_CTX* c) { EVP_MD_CTX_free(c); })> context(
        EVP_MD_CTX_new());
    if (!context ||
        EVP_DigestSignInit(context.get(), nullptr, key_->hash.digest(), nullptr, key_->secret) != 1)
        return 0;
    bool good = true;
    const auto add = [&](Bytes octets) {
        good = good && EVP_DigestSignUpdate(context.get(), octets.data(), octets.size()) == 1;
    };
    std::uint8_t numbers[time_and_fudge];
    if (before_size_) {
        put16(numbers, before_size_);
        add({numbers, 2});
        add({before_.data(), before_size_});
    }
    for (const Bytes part : message) add(part);
    if (!follows_) {
        add(key_name_.wire());
        put16(numbers, class_any);
        put32(numbers + 2, 0);
        add({numbers, 6});
        add(algorithm_.wire());
    }
    put48(numbers, time);
    put16(numbers + time_size, fudge_);
    add({numbers, time_and_fudge});
    if (!follows_) {
        put16(numbers, static_cast<std::size_t>(error));
        put16(numbers + 2, other.size());
        add({numbers, 4});
        add(other);
    }
    std::size_t size = out.size();
    return good && EVP_DigestSignFinal(context.get(), out.data(), &size) == 1 ? size : 0;
}

/// Of a message that was received: as it was before the record came to it.
bool TsigExchange::is_right(Bytes message, const Record& record) const noexcept {
    std::uint8_t header[header_size];
    std::memcpy(header, message.data(), header_size);
    put16(header, record.id);
    put16(header + 10, get16(header + 10) - 1u);
    const Bytes parts[] = {{header, header_size}, message.subspan(header_size, record.at - header_size)};
    Digest right;
    const std::size_t size =
        digest(parts, record.time, static_cast<Error>(record.error), record.other, right);
    return size != 0 && size == record.signature.size() &&
           CRYPTO_memcmp(right.data(), record.signature.data(), size) == 0;
}

std::size_t TsigExchange::size() const {
    return key_name_.length + fixed + algorithm_.length + time_and_fudge + 2 + (key_ ? key_->size() : 0) + 6 +
           time_size;
}

std::size_t TsigExchange::sign(std::span<std::uint8_t> out, std::size_t size, std::uint64_t now) noexcept {
    const bool asks = before_size_ == 0 && error_ == Error::none;
    if (asks) id_ = get16(out.data());
    const std::uint64_t time = error_ == Error::none ? now : asked_at_;
    std::uint8_t clock[time_size];
    put48(clock, now);
    const Bytes other = error_ == Error::bad_time ? Bytes(clock) : Bytes();
    if (key_) {
        const Bytes message[] = {out.first(size)};
        Digest next;
        before_size_ = digest(message, time, error_, other, next);
        before_ = next;
        follows_ = !asks;
    }
    std::uint8_t* at = out.data() + size;
    const auto add = [&](Bytes octets) {
        if (!octets.empty()) std::memcpy(at, octets.data(), octets.size());
        at += octets.size();
    };
    const auto add16 = [&](std::size_t n) { put16(at, n), at += 2; };
    add(key_name_.wire());
    add16(rrtype::tsig);
    add16(class_any);
    put32(at, 0), at += 4;
    add16(algorithm_.length + time_and_fudge + 2 + before_size_ + 6 + other.size());
    add(algorithm_.wire());
    put48(at, time), at += time_size;
    add16(fudge_);
    add16(before_size_);
    add({before_.data(), before_size_});
    add16(id_);
    add16(static_cast<std::size_t>(error_));
    add16(other.size());
    add(other);
    put16(out.data() + 10, get16(out.data() + 10) + 1u);
    return static_cast<std::size_t>(at - out.data());
}

bool TsigExchange::accept(Bytes answer, std::size_t at, std::uint64_t now) const noexcept {
    const auto record = Record::read(answer, at);
    return record && key_ && same_octets(record->key.wire(), key_name_.wire()) &&
           same_octets(record->algorithm.wire(), algorithm_.wire()) && record->error == 0 &&
           std::max(now, record->time) - std::min(now, record->time) <= record->fudge &&
           is_right(answer, *record);
}

} // namespace fairway::dns
