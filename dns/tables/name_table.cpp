#include "dns/tables/name_table.hpp"

#include <algorithm>

namespace fairway::dns {
namespace {

/// A name counts as within itself.
bool lies_within(Bytes name, Bytes domain) noexcept {
    while (name.size() > domain.size()) name = name.subspan(name[0] + 1U);
    return std::ranges::equal(name, domain);
}

} // namespace

// NXDOMAIN denies all names below the one that was asked for (RFC 8020), so ancestors count, too.
bool NameTable::is_unheard(const FoldedName& name) const noexcept {
    const Bytes asked = name.wire();
    for (const UnheardSource& source : unheard_) {
        for (const Name& exact : source.names)
            if (lies_within(exact.wire(), asked)) return true;
        for (const Name& domain : source.domains)
            if (lies_within(asked, domain.wire()) || lies_within(domain.wire(), asked)) return true;
    }
    return false;
}

} // namespace fairway::dns
