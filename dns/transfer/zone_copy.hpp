// A whole zone for those who take it (AXFR, RFC 5936), as messages that lie ready. Immutable, for any thread.
#pragma once

#include "config/model.hpp"
#include "dns/signing/signer.hpp"
#include "dns/wire/wire.hpp"

#include <memory>
#include <vector>

namespace fairway::dns {

class ZoneCopy {
  public:
    /// Octets of a message, about: each pointer reaches its name, and others are answered between two of
    /// them.
    static constexpr std::size_t message_size = 15000;
    /// `signers` has the zone's own, as it stands in Signing::zones; nothing: it is not signed.
    ZoneCopy(const Zone& plain, std::span<const std::unique_ptr<ZoneSigner>> signers);

    const Name& zone() const { return zone_; }
    std::uint32_t serial() const { return serial_; }
    std::size_t messages() const { return starts_.size() - 1; }
    /// With id 0 and the question for AXFR. The first begins, and the last ends, with the SOA record.
    Bytes message(std::size_t i) const { return {octets_.data() + starts_[i], starts_[i + 1] - starts_[i]}; }
    Bytes soa() const { return soa_; } ///< a message with that record alone, for who has the newest version
    std::size_t records() const { return records_; }
    std::size_t digest() const; ///< of all messages, signatures included; comparable within one process

  private:
    class Writer;
    Name zone_;
    std::uint32_t serial_ = 0;
    std::vector<std::uint8_t> octets_, soa_;
    std::vector<std::size_t> starts_{0};
    std::size_t records_ = 0;
};

} // namespace fairway::dns
