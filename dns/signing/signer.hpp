// Signs record sets (RFC 4034) before anybody asks for them, and remembers what it has signed: a set that
// stays as it is keeps its signature, over reloads, too.
//
// Any thread may use it; none that answers queries does.
#pragma once

#include "config/model.hpp"
#include "dns/signing/signing_clock.hpp"
#include "dns/wire/wire.hpp"

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <unordered_map>

namespace fairway::dns {

/// A record set to be signed. `owner` is lower case; the data is whole, in any order, and may be repeated.
struct SetToSign {
    Bytes owner;
    std::uint16_t type;
    std::uint32_t ttl; ///< the longest it is served with (RFC 4034 section 3.1.4)
    std::vector<Bytes> data;
};

class Signer {
  public:
    /// The arguments are those of SigningClock.
    explicit Signer(SigningClock::Source wall = {}, SigningClock::Source steady = {}, std::uint32_t past = 0)
        : clock_(std::move(wall), std::move(steady), past) {}

    TimeSpan present() const { return clock_.present(); } ///< a new signature is valid throughout
    void forget_expired();
    std::uint64_t made() const { return made_; } ///< signatures, since the start

  private:
    friend class ZoneSigner;
    struct Key;
    using Signature = std::array<std::uint8_t, 64>; ///< ECDSA P-256 and Ed25519 alike (RFC 6605, RFC 8080)
    using Digest = std::array<std::uint8_t, 32>;
    struct Kept {
        std::uint32_t from, until;
        Signature signature;
    };
    struct DigestHash {
        std::size_t operator()(const Digest& d) const noexcept { return load64(d.data()); }
    };
    static bool is_fresh(const Kept& k, TimeSpan now, std::uint32_t least); ///< `least`: what has to be left

    SigningClock clock_;
    std::mutex mutex_;
    std::unordered_map<Digest, Kept, DigestHash> kept_;
    std::atomic<std::uint64_t> made_{0};
};
using SignerPtr = std::shared_ptr<Signer>;

/// Signs one zone with its keys, for as long as one configuration is served with these signatures.
class ZoneSigner {
  public:
    /// How long signatures last. Those of services are many and change, so less has to be remembered of them.
    static constexpr std::uint32_t days = 86400, record_life = 14 * days, service_life = 3 * days;

    ZoneSigner(const Zone& zone, SignerPtr signer); ///< throws std::runtime_error: a key cannot be used

    /// How many signatures a set gets: one of each algorithm that the zone has a key of (RFC 4035
    /// section 2.2). All keys sign DNSKEY, CDS and CDNSKEY, because the parent accepts these only from a key
    /// of its present DS record (RFC 7344 section 4.1).
    std::size_t signatures(std::uint16_t type) const;
    /// Octets of one of them as a record.
    std::size_t record_size() const { return 12 + 18 + zone_.wire().size() + sizeof(Signer::Signature); }

    /// When the first signature that it gave should be renewed: a third of its life is left. Two thirds where
    /// secondaries take the zone: if this name server is gone, they have its signatures until another one
    /// renews its own.
    std::uint32_t due() const { return due_; }
    /// When all signatures that it gave are valid: from the last inception to the first expiration.
    TimeSpan validity() const { return {inception_, expiration_}; }
    const Name& zone() const { return zone_; }

    /// Writes their RRSIG records to `out`, owners a pointer to offset 12; what is behind them.
    std::uint8_t* sign(const SetToSign& set, std::uint32_t served_ttl, std::uint32_t life,
                       std::uint8_t* out) const;

  private:
    Name zone_;
    SignerPtr signer_;
    std::vector<std::shared_ptr<const Signer::Key>> keys_; ///< those that sign everything come first
    std::size_t signing_ = 0;                              ///< how many they are
    std::uint32_t thirds_; ///< of a signature's life that are left at its renewal
    mutable std::atomic<std::uint32_t> due_{~std::uint32_t{0}}, expiration_{~std::uint32_t{0}}, inception_{0};
};

} // namespace fairway::dns
