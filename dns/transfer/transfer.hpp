// Zones on their way to other name servers: who may take which (RFC 5936), and how far each one is.
#pragma once

#include "dns/answers/client.hpp"
#include "dns/transfer/tsig.hpp"
#include "dns/transfer/zone_copy.hpp"
#include "dns/wire/query.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace fairway::dns {

struct Signing;

/// Transfers that have ended, on their way from the TCP thread to the log. Any thread.
class TransferLog {
  public:
    struct Entry {
        enum class Outcome : std::uint8_t { sent, aborted, bad_key, withheld };
        Outcome outcome;
        Name zone;
        IpAddress client;
        std::uint32_t serial = 0;
        std::size_t records = 0;
    };
    void add(Entry::Outcome outcome, const Name& zone, const IpAddress& client, std::uint32_t serial = 0,
             std::size_t records = 0) noexcept;
    std::vector<Entry> take();

  private:
    /// Between two calls of take(). Further entries are dropped.
    static constexpr std::size_t most_entries = 4096;
    std::mutex mutex_;
    std::vector<Entry> entries_;
};

/// What may be taken of one configuration. Immutable, for any thread.
struct Transfers {
    struct Taken {
        TransferSettings settings;
        ZoneCopy copy;

        bool lists(const IpAddress& asker) const noexcept;
        /// `signature`: of the question; null: it has none.
        bool may(const IpAddress& asker, const TsigExchange* signature) const noexcept;
    };

    /// Null: nobody may take any zone.
    static std::shared_ptr<const Transfers> make(const Model& model, const Signing* signing);
    const Taken* find(const FoldedName& zone) const noexcept;

    std::vector<Taken> zones;
    std::vector<std::pair<Name, TransferSettings>> withheld; ///< zones that nobody gets for now
    TsigKeys keys;
    std::shared_ptr<TransferLog> log = std::make_shared<TransferLog>();
};
using TransfersPtr = std::shared_ptr<const Transfers>;

/// One under way over TCP. IXFR is answered with the whole zone, too, unless the asker has its newest version
/// (RFC 1995 section 4).
class Transfer {
  public:
    /// Null: it is no question for a zone, or the asker may not have it. Both are answered as any question
    /// is.
    static std::unique_ptr<Transfer> begin(const Query& query, Bytes message, const TransfersPtr& transfers,
                                           const Client& client);

    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;
    ~Transfer();

    bool has_more() const { return next_ < messages_ || next_ == 0; }
    /// Writes the next message to `out`, which has room for any. Its size.
    std::size_t write(std::span<std::uint8_t> out, std::uint64_t now) noexcept;

  private:
    Transfer(const Query& query, Bytes message, TransfersPtr transfers, const Transfers::Taken& taken,
             const std::optional<TsigExchange>& signature, const IpAddress& client);
    void log(TransferLog::Entry::Outcome outcome) const noexcept;

    TransfersPtr transfers_; // keeps `taken_`
    const Transfers::Taken& taken_;
    std::optional<TsigExchange> signature_;
    IpAddress client_;
    std::uint16_t id_, flags_, type_;
    std::size_t next_ = 0, messages_; // 0: the SOA record alone
};

} // namespace fairway::dns
