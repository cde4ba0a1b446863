#include "dns/transfer/zone_copy.hpp"

#include "config/text.hpp"
#include "dns/signing/canonical.hpp"
#include "dns/tables/table_builder.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/rdata.hpp"

#include <algorithm>
#include <utility>

namespace fairway::dns {

/// Writes record after record, and begins another message where one is full.
class ZoneCopy::Writer {
  public:
    Writer(ZoneCopy& copy, Bytes apex) : copy_(copy), out_(copy.octets_), apex_(apex) { begin(); }

    void add(const Node& node, const RrsetHeader& set) {
        const std::uint8_t* record = set.wire();
        for (unsigned n = set.count; n; --n, record += 12u + get16(record + 10))
            add(node, {record, 12u + get16(record + 10)}, set.type);
    }
    void end() {
        put16(out_.data() + start_ + 6, count_);
        copy_.starts_.push_back(out_.size());
    }

  private:
    void begin() {
        start_ = out_.size();
        count_ = 0;
        owner_ = nullptr;
        append(question_message(apex_, rrtype::axfr, flag::qr | flag::aa));
    }
    void append(Bytes octets) { out_.insert(out_.end(), octets.begin(), octets.end()); }

    /// The first record of a name has it in full, but for the zone's, which the question has. Those that
    /// follow point at it.
    void add(const Node& node, Bytes record, std::uint16_t type) {
        const std::size_t used = out_.size() - start_;
        if (count_ && used + record.size() > message_size) end(), begin();
        const Bytes relative{node.name(), node.name_length - apex_.size()};
        std::size_t at = out_.size() - start_;
        std::uint8_t pointer[2];
        if (&node != owner_) {
            owner_ = &node, owner_at_ = relative.empty() ? header_size : at;
            append(relative);
            put16(pointer, pointer_mark | header_size);
        } else put16(pointer, pointer_mark | owner_at_);
        append(pointer);
        at = out_.size();
        append(record.subspan(2));
        const Message message(out_.data() + start_, out_.size() - start_, out_.size() - start_);
        message.point_names(out_.data() + at + 10, compressible_names(type),
                            {static_cast<std::uint16_t>(owner_at_), 0});
        ++count_, ++copy_.records_;
    }

    ZoneCopy& copy_;
    std::vector<std::uint8_t>& out_;
    const Bytes apex_;
    std::size_t start_ = 0, owner_at_ = 0;
    const Node* owner_ = nullptr; ///< whose name stands at owner_at_
    std::size_t count_ = 0;
};

ZoneCopy::ZoneCopy(const Zone& plain, std::span<const std::unique_ptr<ZoneSigner>> signers)
    : zone_(plain.name) {
    Model alone;
    alone.zones.push_back(plain);
    const NameTable names = TableBuilder(alone, signers).build();
    const auto nodes = names_in_order(names);
    if (nodes.empty()) return;
    const Node& apex = *nodes.front();
    const RrsetHeader* const soa = apex.find(rrtype::soa);
    if (!soa) return;
    serial_ = get32(soa->wire() + soa->size - 20);
    Writer one(*this, zone_.wire());
    one.add(apex, *soa);
    one.end();
    soa_ = std::exchange(octets_, {});
    starts_ = {0};
    records_ = 0;
    Writer all(*this, zone_.wire());
    all.add(apex, *soa);
    for (const Node* node : nodes) {
        const RrsetHeader* set = node->first();
        for (unsigned n = node->rrsets; n; --n, set = set->next())
            if (set != soa) all.add(*node, *set);
    }
    all.add(apex, *soa);
    all.end();
    octets_.shrink_to_fit();
}

std::size_t ZoneCopy::digest() const { return std::hash<std::string_view>()(as_chars(octets_)); }

} // namespace fairway::dns
