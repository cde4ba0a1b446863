// Makes the name table of a model: gathers names, marks what cuts and wildcards do to them, lays records out.
//
// A few passes over all records with no allocation a name: 100,000 names in some tens of milliseconds.
#pragma once

#include "config/model.hpp"
#include "dns/signing/signer.hpp"
#include "dns/tables/name_table.hpp"

#include <optional>
#include <span>

namespace fairway::dns {

class TableBuilder {
  public:
    /// `signers`: one a zone, null where a zone is not signed; or none at all.
    explicit TableBuilder(const Model& model, std::span<const std::unique_ptr<ZoneSigner>> signers = {})
        : model_(model), signers_(signers) {}
    NameTable build();

  private:
    using DraftIndex = std::uint32_t;
    static constexpr DraftIndex none = ~DraftIndex{0};

    // A name on its way into the table. `name` points into the model: an owner, or the tail of one.
    struct Draft {
        const std::uint8_t* name = nullptr;
        std::uint64_t hash = 0;
        std::uint32_t zone = 0;
        DraftIndex parent = none; // none: an apex
        std::uint32_t service = 0;
        std::uint32_t first = 0; // of its records, in order_
        std::uint32_t count = 0;
        std::uint8_t length = 0;
        std::uint8_t flags = 0;
    };
    using RecordIndices = std::span<std::uint32_t>; // within the records of the draft's zone

    // The passes, in order.
    void add_zones();
    void add_records();
    void add_services();
    void add_parents();
    void mark_occluded();
    void order_records();
    void lay_out();

    DraftIndex find(const std::uint8_t* name, std::size_t length, std::uint64_t hash) const;
    DraftIndex find_or_add(Bytes name, std::uint32_t zone);
    DraftIndex closest_apex(Bytes name) const;
    void grow_index();
    bool belongs_to_inner_zone(std::uint32_t zone, const RecordView& record, std::uint32_t index);
    void mark_type(Draft& draft, std::uint16_t type);

    std::size_t upper_bound() const;
    Node* put_node(const Draft& draft, RecordIndices records, std::uint32_t place);
    void align() {
        while (reinterpret_cast<std::uintptr_t>(at_) & 3) *at_++ = 0;
    }
    unsigned put_rrset(const Draft& draft, RecordIndices records); ///< how many sets that made
    /// A set with the TTL `served` and, in a signed zone, its signatures for `ttl`. Returns how many sets
    /// that made.
    unsigned put_set(const Draft& owner, std::uint16_t type, std::uint32_t ttl, std::uint32_t served,
                     const std::vector<Bytes>& data);
    void put_zone(std::uint32_t zone);
    void fill_slot(std::uint64_t hash, const Node* node);
    const Records& records_of(const Draft& draft) const { return model_.zones[draft.zone].records; }

    // Signed zones: table_signing.cpp. A place is that of a draft, or behind all of them that of a parent
    // side.
    struct Chained {
        std::uint32_t next = none; // place of the next name in order; none: the name has no NSEC
        const Node* node = nullptr;
    };
    const ZoneSigner* signer(std::uint32_t zone) const {
        return signers_.empty() ? nullptr : signers_[zone].get();
    }
    void order_chains();
    const Draft& at_place(std::uint32_t place) const;
    bool is_beyond_cut(const Draft& parent_side) const;
    std::uint32_t negative_ttl(std::uint32_t zone) const;
    std::size_t room_for_signing() const;
    bool may_be_service(Bytes host, const Draft& from) const;
    std::optional<ServiceIndex> hinted_service(const Draft& draft, RecordIndices records) const;
    unsigned put_bindings(const Draft& draft, RecordIndices records);
    std::vector<std::vector<std::uint8_t>> bindings_with(const Draft& draft, RecordIndices records, Bytes v4,
                                                         Bytes v6) const;
    unsigned put_binding_set(const Draft& draft, RecordIndices records,
                             const std::vector<std::vector<std::uint8_t>>& kept);
    unsigned put_signatures(const Draft& draft, std::uint16_t type, std::uint32_t ttl, std::uint32_t served,
                            std::vector<Bytes> data);
    unsigned put_denials(const Draft& draft, const Node& node, std::uint32_t place);
    void link_chains();

    const Model& model_;
    std::span<const std::unique_ptr<ZoneSigner>> signers_;
    std::vector<Chained> chained_;                   // by place; empty: no zone is signed
    std::vector<std::vector<std::uint32_t>> chains_; // places in order, by zone
    std::vector<Draft> drafts_;        // those of the zones' apexes come first, in the order of zones
    std::vector<DraftIndex> index_;    // open addressing on the hash; none: free
    std::vector<DraftIndex> draft_of_; // per record, zone after zone; none: left out
    std::vector<std::uint32_t> order_; // records by draft
    std::vector<bool> has_inner_;      // per zone: another zone of ours lies below its apex
    std::vector<Draft> parent_side_; // per zone: its apex as the zone around it has it; length 0: not nested
    std::vector<std::vector<std::uint32_t>> parent_records_; // of parent_side_
    bool any_cover_ = false;                                 // some cut or DNAME exists
    NameTable table_;
    std::vector<Bytes> set_data_; // of put_rrset(), kept so that a set needs no allocation
    NameTable::Bucket* buckets_ = nullptr;
    std::uint8_t* at_ = nullptr;
};

} // namespace fairway::dns
