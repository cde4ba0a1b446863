#include "dns/transfer/transfer.hpp"

#include "config/record.hpp"
#include "dns/signing/signing.hpp"
#include "dns/transfer/plain_zone.hpp"
#include "dns/wire/message.hpp"

#include <algorithm>
#include <utility>

namespace fairway::dns {
namespace {

/// Of the SOA record with which an IXFR question says what its asker has (RFC 1995 section 3).
std::optional<std::uint32_t> serial_in(const Query& query, Bytes message) {
    if (query.type != rrtype::ixfr || get16(message.data() + 8) != 1) return std::nullopt;
    constexpr std::size_t numbers = 20; // after the two names
    const auto soa = record_at(message, query.question_end);
    if (!soa || soa->type != rrtype::soa || soa->size < numbers) return std::nullopt;
    return get32(message.data() + soa->data + soa->size - numbers);
}

/// Serial number arithmetic (RFC 1982 section 3.2).
bool is_current(std::uint32_t theirs, std::uint32_t ours) {
    return static_cast<std::int32_t>(theirs - ours) >= 0;
}

bool is_listed(const TransferSettings& settings, const IpAddress& asker) {
    return std::ranges::any_of(settings.secondaries, [&](const SocketAddress& a) { return a.ip == asker; }) ||
           std::ranges::any_of(settings.allow, [&](const Prefix& p) { return p.contains(asker); });
}

/// Strangers are not logged, so that they cannot fill the log.
void log_refusal(const Transfers& transfers, const FoldedName& zone, const IpAddress& asker) {
    using enum TransferLog::Entry::Outcome;
    if (const auto* taken = transfers.find(zone); taken && taken->lists(asker))
        transfers.log->add(bad_key, taken->copy.zone(), asker);
    for (const auto& [name, settings] : transfers.withheld)
        if (std::ranges::equal(name.wire(), zone.wire()) && is_listed(settings, asker))
            transfers.log->add(withheld, name, asker);
}

} // namespace

void TransferLog::add(Entry::Outcome outcome, const Name& zone, const IpAddress& client, std::uint32_t serial,
                      std::size_t records) noexcept {
    const std::scoped_lock hold(mutex_);
    try {
        if (entries_.size() < most_entries) entries_.push_back({outcome, zone, client, serial, records});
    } catch (const std::bad_alloc&) {} // the transfer matters more than its line in the log
}

std::vector<TransferLog::Entry> TransferLog::take() {
    const std::scoped_lock hold(mutex_);
    return std::exchange(entries_, {});
}

bool Transfers::Taken::lists(const IpAddress& asker) const noexcept { return is_listed(settings, asker); }

bool Transfers::Taken::may(const IpAddress& asker, const TsigExchange* signature) const noexcept {
    if (signature && signature->error() != TsigExchange::Error::none) return false;
    const auto signs = [&](const TransferKey& k) { return signature && signature->is_signed_by(k); };
    return lists(asker) && (settings.keys.empty() || std::ranges::any_of(settings.keys, signs));
}

TransfersPtr Transfers::make(const Model& model, const Signing* signing) {
    auto all = std::make_shared<Transfers>();
    for (std::size_t z = 0; z < model.zones.size(); ++z) {
        const Zone& zone = model.zones[z];
        if (!zone.transfer.on()) continue;
        std::span<const std::unique_ptr<ZoneSigner>> signers;
        if (signing && signing->zones[z]) signers = std::span(signing->zones).subspan(z, 1);
        if (zone.transfer.withheld || (signers.empty() && !zone.keys.empty()))
            all->withheld.emplace_back(zone.name, zone.transfer);
        else all->zones.push_back({zone.transfer, ZoneCopy(plain_zone(model, z), signers)});
        for (const TransferKey& k : zone.transfer.keys) all->keys.add(k);
    }
    return all->zones.empty() && all->withheld.empty() ? nullptr : all;
}

const Transfers::Taken* Transfers::find(const FoldedName& zone) const noexcept {
    const auto found = std::ranges::find_if(
        zones, [&](const Taken& t) { return std::ranges::equal(t.copy.zone().wire(), zone.wire()); });
    return found == zones.end() ? nullptr : &*found;
}

std::unique_ptr<Transfer> Transfer::begin(const Query& query, Bytes message, const TransfersPtr& transfers,
                                          const Client& client) {
    if (!transfers || query.question_end == header_size || query.flags & flag::opcode ||
        (query.type != rrtype::axfr && query.type != rrtype::ixfr) || query.rcode == Rcode::formerr ||
        get16(message.data() + query.question_end - 2) != class_in)
        return nullptr;
    const Transfers::Taken* const taken = transfers->find(query.name);
    std::optional<TsigExchange> signature;
    if (query.tsig) signature.emplace(message, query.tsig, transfers->keys, client.now);
    if (!taken || !taken->may(client.address, signature ? &*signature : nullptr)) {
        log_refusal(*transfers, query.name, client.address);
        return nullptr;
    }
    return std::unique_ptr<Transfer>(
        new Transfer(query, message, transfers, *taken, signature, client.address));
}

Transfer::Transfer(const Query& query, Bytes message, TransfersPtr transfers, const Transfers::Taken& taken,
                   const std::optional<TsigExchange>& signature, const IpAddress& client)
    : transfers_(std::move(transfers)),
      taken_(taken),
      signature_(signature),
      client_(client),
      id_(get16(message.data())),
      flags_(query.flags & flag::rd),
      type_(query.type),
      messages_(taken.copy.messages()) {
    const auto theirs = serial_in(query, message);
    if (theirs && is_current(*theirs, taken.copy.serial())) messages_ = 0;
}

Transfer::~Transfer() {
    if (next_ < messages_) log(TransferLog::Entry::Outcome::aborted);
}

void Transfer::log(TransferLog::Entry::Outcome outcome) const noexcept {
    transfers_->log->add(outcome, taken_.copy.zone(), client_, taken_.copy.serial(), taken_.copy.records());
}

std::size_t Transfer::write(std::span<std::uint8_t> out, std::uint64_t now) noexcept {
    const Bytes message = messages_ ? taken_.copy.message(next_) : taken_.copy.soa();
    if (++next_ == messages_) log(TransferLog::Entry::Outcome::sent);
    std::ranges::copy(message, out.begin());
    put16(out.data(), id_);
    put16(out.data() + 2, get16(out.data() + 2) | flags_);
    put16(out.data() + header_size + taken_.copy.zone().wire().size(), type_);
    return signature_ ? signature_->sign(out, message.size(), now) : message.size();
}

} // namespace fairway::dns
