// Questions that are signed with a shared secret, and answers that are signed with the same (TSIG, RFC 8945).
#pragma once

#include "config/transfer.hpp"
#include "dns/wire/folded_name.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace fairway::dns {

/// The secrets that some zone may be taken with. Immutable, for any thread.
class TsigKeys {
  public:
    struct Key;

    void add(const TransferKey& key); ///< once, however many zones have it; throws std::runtime_error
    bool empty() const { return keys_.empty(); }
    /// Both are in lower case. Null: there is none.
    std::shared_ptr<const Key> find(Bytes name, Bytes algorithm) const noexcept;

  private:
    std::vector<std::shared_ptr<const Key>> keys_;
};

/// Signs the messages of one exchange: an answer to a signed question, or a question of our own.
class TsigExchange {
  public:
    /// What the record of an answer says about the question's.
    enum class Error : std::uint16_t {
        none = 0,
        bad_signature = 16,
        bad_key = 17,
        bad_time = 18,
        bad_length = 22
    };

    /// Judges the TSIG record at `at`, the last one of `message`. `now`: seconds since 1970.
    TsigExchange(Bytes message, std::size_t at, const TsigKeys& keys, std::uint64_t now) noexcept;
    /// Of a question that is still to be signed.
    TsigExchange(const TransferKey& key, const TsigKeys& keys) noexcept;

    bool is_whole() const { return key_name_.length != 0; } ///< false: the record is none (FORMERR)
    Error error() const { return error_; }
    bool is_signed_by(const TransferKey& key) const noexcept; ///< false where there is an error

    /// Octets that sign() adds at most.
    std::size_t size() const;
    /// Adds the record to the message of `size` octets in `out`, which has room for it: signed, but where
    /// nothing is known to sign with. The new size. Messages that follow are signed as such (section 5.3.1).
    std::size_t sign(std::span<std::uint8_t> out, std::size_t size, std::uint64_t now) noexcept;
    /// For who has asked: whether the record at `at`, the last one, signs the answer as it should.
    bool accept(Bytes answer, std::size_t at, std::uint64_t now) const noexcept;

  private:
    static constexpr std::size_t longest_digest = 64;
    using Digest = std::array<std::uint8_t, longest_digest>;
    struct Record; // as it lies in a message
    bool is_right(Bytes message, const Record& record) const noexcept;
    std::size_t digest(std::span<const Bytes> message, std::uint64_t time, Error error, Bytes other,
                       Digest& out) const noexcept;

    FoldedName key_name_{}, algorithm_{};
    // It is shared, because a response may arrive after the keys were replaced. Null: nothing is signed.
    std::shared_ptr<const TsigKeys::Key> key_;
    Error error_ = Error::none;
    std::uint64_t asked_at_ = 0;
    std::uint16_t fudge_ = 300;
    std::uint16_t id_ = 0;
    Digest before_{}; // the signature that the next one rests on
    std::size_t before_size_ = 0;
    bool follows_ = false; // an answer was signed already
};

} // namespace fairway::dns
