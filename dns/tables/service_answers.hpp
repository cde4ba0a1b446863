// All that a service may answer under its present plan, ready to be copied: one immutable block a service.
//
// A verdict replaces the blocks of the services it touches and nothing else.
#pragma once

#include "config/record.hpp"
#include "dns/tables/alias_table.hpp"
#include "dns/tables/client_tables.hpp"
#include "dns/wire/wire.hpp"
#include "policies/answer_plan.hpp"

#include <cstring>
#include <memory>
#include <span>

namespace fairway::dns {

class ZoneSigner;

/// Of a service in a signed zone: who signs its answers, and for how long a client may keep them at most.
struct ServiceSigning {
    const ZoneSigner* signer = nullptr;
    Name name{};
    std::uint32_t ttl = 0;
};

class ServiceAnswers {
  public:
    enum class Kind : std::uint8_t { servfail, nodata, single, draw, by_client, pooled };

    /// Who shares clients, and how: columns to draw from, places to stick to, or one choice.
    struct PoolAt {
        enum class How : std::uint32_t { single, draw, stick };
        std::uint64_t total; // draw: of the weights
        How how;
        std::uint32_t first,
            count; // draw: of the columns; stick: of the places; single: `first` is the choice
        [[maybe_unused]] std::uint32_t padding = 0;
    };
    struct Place {
        std::uint64_t key;
        std::uint32_t weight, choice;
    };

    /// A or AAAA records of one choice, owner a pointer to offset 12. `count` 0: NODATA. Both sets of a
    /// choice that is a name are its CNAME.
    struct Set {
        std::uint32_t offset;
        std::uint16_t size;
        std::uint16_t count;
        std::uint32_t counter = 0; ///< see AnswerCounters
    };

    /// The offset of the record that leads an answer. Many clients use only the first address, so the records
    /// are rotated; they have one size, and signatures do not depend on their order (RFC 4034 section 6.3).
    static std::size_t rotation(const Set& set, bool v6, Random& random) noexcept {
        if (set.count < 2) [[likely]]
            return 0;
        return ((random.next() >> 32) * set.count >> 32) * (v6 ? 28U : 16U);
    }

    using Ptr = std::shared_ptr<const ServiceAnswers>;
    /// With `signing` each set is followed by its signatures. The addresses are the same without it.
    static Ptr make(const AnswerPlan& plan, std::size_t client_classes, ClientTables& tables,
                    const ServiceSigning* signing = nullptr);

    Kind kind() const { return kind_; }
    bool has_choices() const { return kind_ >= Kind::single; }
    bool has_names() const noexcept { return marks_ & names_mark; } ///< some choice is a name
    /// Not decided yet: who asks waits for a moment (dns/server/waiting_room.hpp).
    bool waits() const noexcept { return marks_ & waits_mark; }
    /// One of its choices is the answer, as it lies here.
    bool is_plain() const noexcept {
        return has_choices() && (marks_ & (names_mark | waits_mark | fails_mark)) == 0;
    }
    /// Its clients get SERVFAIL (Choice::fails()).
    bool fails(std::size_t choice) const noexcept {
        return (marks_ & fails_mark) && !set(choice, false).count && !set(choice, true).count;
    }
    /// Some choice is answered as one of its variants.
    bool has_variants() const noexcept { return variant_pools_ != 0; }
    /// Variants are further choices. The last pools draw them, one pool for each choice of the plan.
    std::size_t variant_of(std::size_t choice, std::uint64_t random) const noexcept {
        return choice < variant_pools_ ? by_pool(pool(pools_ - variant_pools_ + choice), {}, random) : choice;
    }
    /// In a signed zone: how many signatures are behind each set, and whether any client gets a type.
    unsigned signatures() const noexcept { return marks_ / one_signature; }
    Bytes signatures_of(const Set& set) const noexcept { ///< their records, all of one size
        const std::uint8_t* const first = wire(set) + set.size;
        const unsigned count = signatures();
        return {first, count ? count * (12u + get16(first + 10)) : 0};
    }
    bool has_type(bool v6) const noexcept { return marks_ & (v6 ? v6_mark : v4_mark); }
    bool is_name(std::size_t choice) const noexcept {
        return has_names() && set(choice, false).count &&
               get16(wire(set(choice, false)) + 2) == rrtype::cname;
    }
    bool has_classes() const noexcept { return classes_ != nullptr; }

    const ClientTable& classes() const noexcept { return *classes_; }
    std::size_t by_class(ClientClassIndex c) const noexcept { return classes_->of_class(c); }
    std::size_t by_draw(std::uint64_t random) const noexcept {
        return draw({columns(), drawn_}, total_, random);
    }
    const PoolAt& pool(std::size_t i) const noexcept { return pools()[i]; }
    std::size_t by_pool(const PoolAt& pool, const IpAddress& client, std::uint64_t random) const noexcept;
    const Set& set(std::size_t choice, bool v6) const noexcept { return sets()[choice * 2 + v6]; }
    const std::uint8_t* wire(const Set& set) const noexcept {
        return reinterpret_cast<const std::uint8_t*>(this) + set.offset;
    }
    std::size_t bytes() const { return bytes_; }
    /// The whole of a block of some four choices, without a look at it.
    void prefetch() const noexcept {
        for (std::size_t line = 0; line < 4; ++line)
            __builtin_prefetch(reinterpret_cast<const char*>(this) + 64 * line);
    }

  private:
    struct Compiled;
    ServiceAnswers() = default;

    // This header is followed by: columns (draw, and those of pools), pools, sets (two a choice), places,
    // wire forms.
    const AliasColumn* columns() const { return reinterpret_cast<const AliasColumn*>(this + 1); }
    const PoolAt* pools() const { return reinterpret_cast<const PoolAt*>(columns() + columns_); }
    const Set* sets() const { return reinterpret_cast<const Set*>(pools() + pools_); }
    const Place* places() const { return reinterpret_cast<const Place*>(sets() + 2 * choices_); }

    const ClientTable* classes_ = nullptr; // by_client, pooled: it lives as long as this
    std::uint64_t total_ = 0;              // of the weights
    std::uint32_t bytes_ = 0;              // of this block
    std::uint16_t variant_pools_ = 0;
    std::uint16_t drawn_ = 0; // draw: the first columns, which choose the site
    std::uint16_t choices_ = 0;
    std::uint16_t columns_ = 0;
    std::uint16_t pools_ = 0;
    Kind kind_ = Kind::servfail;
    std::uint8_t marks_ = 0; // nothing is between these, so that equal blocks are equal octets
    static constexpr std::uint8_t names_mark = 1, waits_mark = 2, fails_mark = 16;
    static constexpr std::uint8_t v4_mark = 4, v6_mark = 8, one_signature = 32; // a signed zone's
};

} // namespace fairway::dns
