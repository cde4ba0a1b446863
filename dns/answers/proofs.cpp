// What an answer from a signed zone has besides its records, for who asks with DO: signatures, and the NSEC
// records that prove what is not there (RFC 4035 section 3.1). All of it lies ready; nothing is signed here.
#include "dns/answers/resolution.hpp"
#include "dns/signing/denial.hpp"

#include <algorithm>

namespace fairway::dns {

void Resolution::add(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept {
    if (!message_.add(Section::answer, set, owner) || !add_signatures(Section::answer, node, set, owner))
        truncate();
}

namespace {

// Whether these records are those of the set, but for owners and TTLs.
bool same_data(Bytes records, unsigned count, const RrsetHeader& set) noexcept {
    const std::uint8_t *a = records.data(), *b = set.wire();
    if (count != set.count || records.size() != set.size) return false;
    for (unsigned n = count; n; --n) {
        const std::size_t size = get16(a + 10);
        if (get16(b + 10) != size || std::memcmp(a + 12, b + 12, size) != 0) return false;
        a += 12 + size, b += 12 + size;
    }
    return true;
}

// The next set of this type at the node; null: there is none.
const RrsetHeader* next_alike(const Node& node, const RrsetHeader& set) noexcept {
    bool behind = false;
    const RrsetHeader* s = node.first();
    for (unsigned n = node.rrsets; n; --n, s = s->next()) {
        if (behind && s->type == set.type) return s;
        behind |= s == &set;
    }
    return nullptr;
}

} // namespace

// With the address hints that fit what the service answers now, if that was signed ahead; else without any.
std::size_t Resolution::use_signed_bindings(const Node& node, const RrsetHeader& set,
                                            OwnerAt owner) noexcept {
    const std::size_t before = message_.size();
    const RrsetHeader* const whole = next_alike(node, set);
    if (whole) {
        const unsigned count = add_bindings(node, *whole, owner);
        if (truncated) return before;
        const std::size_t end = message_.size();
        const RrsetHeader* fits = whole;
        while (fits && !same_data({message_.data() + before, end - before}, count, *fits))
            fits = next_alike(node, *fits);
        if (fits && count) {
            if (!add_signatures(Section::answer, node, *fits, owner)) return truncate(), before;
            share_least_ttl(before); // a signature has the TTL of its set (RFC 4034 section 3)
            return end;
        }
        message_.shorten(end - before, Section::answer, count);
    }
    add(node, set, owner);
    return truncated ? before : before + set.size;
}

// Of a service: its signatures lie right behind the set.
bool Resolution::add_chosen(const ServiceAnswers& answers, const ServiceAnswers::Set& set,
                            std::uint16_t type) noexcept {
    const OwnerAt owner{name_at_, 0};
    std::uint8_t* const records = message_.data() + message_.size();
    if (!message_.add(Section::answer, answers.wire(set), set.size, set.count, type, owner)) return false;
    std::rotate(records, records + ServiceAnswers::rotation(set, type == rrtype::aaaa, random_),
                records + set.size);
    if (!query_.edns.dnssec_ok || !answers.signatures()) return true;
    const Bytes signatures = answers.signatures_of(set);
    return message_.add(Section::answer, signatures.data(), signatures.size(), answers.signatures(),
                        rrtype::rrsig, owner);
}

// `node` tells the zone; the record to come is that of `denial`.
void Resolution::owe(const Node& node, const DenialChain::Link& denial, bool denies_type) noexcept {
    for (Proof* p = proofs_; p != proofs_ + owed_; ++p)
        if (p->denial.node == denial.node) return void(p->denies_type |= denies_type);
    const bool here = denial.node->name_length == name_->length &&
                      std::memcmp(denial.node->name(), name_->bytes, name_->length) == 0;
    const std::size_t apex = names_.zone(node.zone).apex_length;
    proofs_[owed_++] = {denial, message_.locate(name_at_, name_->length - apex), here ? name_at_ : 0u,
                        denies_type};
}

// The record in whose gap `name` lies.
void Resolution::owe_gap(const Node& node, Bytes name) noexcept {
    owe(node, names_.zone(node.zone).denial->before(name), false);
}

void Resolution::deny_type(const Node& node) noexcept {
    add_soa(node);
    if (truncated || !wants_proof(node)) return;
    if (const RrsetHeader* const nsec = node.find(rrtype::nsec)) owe(node, {&node, nsec}, true);
    else owe_gap(node, {node.name(), node.name_length}); // nothing but names below it
}

// Neither the name is there nor a wildcard that would stand for it (RFC 4035 section 3.1.3.2).
void Resolution::prove_missing(const Node& encloser) noexcept {
    if (truncated) return;
    owe_gap(encloser, name_->wire());
    std::uint8_t wildcard[max_name + 2] = {1, '*'};
    std::memcpy(wildcard + 2, encloser.name(), encloser.name_length);
    owe_gap(encloser, {wildcard, encloser.name_length + 2u});
}

// Of a service the one that fits what it answers now. A proof that a type is missing must not name a CNAME
// beside it, which some other client gets.
//
// A resolver uses an NSEC record to deny every type that it does not list, to all of its clients (RFC 8198).
// So the record lists each address type that any client gets, except the one that is being denied to this
// client. The resolver then caches no more than it would of the empty answer of an unsigned zone.
const RrsetHeader& Resolution::denial_of(const DenialChain::Link& denial, bool denies_type) const noexcept {
    const Node& node = *denial.node;
    const RrsetHeader* nsec = denial.nsec;
    if (!node.is(Node::service) || !names_.is_signed(node)) return *nsec;
    const ServiceAnswers &v4 = half(node, false), &v6 = half(node, true);
    unsigned which = 0;
    if (!v4.has_type(false) || (denies_type && query_.type == rrtype::a)) which |= denial_case::no_a;
    if (!v6.has_type(true) || (denies_type && query_.type == rrtype::aaaa)) which |= denial_case::no_aaaa;
    if (!denies_type && (v4.has_names() || v6.has_names())) which |= denial_case::cname;
    for (; which; --which) nsec = nsec->next()->next(); // each is followed by its signatures
    return *nsec;
}

// At the end of the authority section.
void Resolution::pay_proofs() noexcept {
    for (unsigned i = 0; i < owed_ && !truncated; ++i) {
        const Proof& p = proofs_[i];
        const RrsetHeader &nsec = denial_of(p.denial, p.denies_type), &signatures = *nsec.next();
        if (p.owner_at) {
            const OwnerAt owner{static_cast<std::uint16_t>(p.owner_at), 0};
            if (!message_.add(Section::authority, nsec, owner) ||
                !message_.add(Section::authority, signatures, owner))
                return truncate();
            continue;
        }
        const Bytes name{p.denial.node->name(), p.denial.node->name_length};
        const std::size_t zone = names_.zone(p.denial.node->zone).apex_length;
        const std::size_t at = message_.add_named(Section::authority, nsec, name, zone, p.zone_at);
        const bool near = at <= max_pointer; // else it is written once more
        if (!at || !(near ? message_.add(Section::authority, signatures, {static_cast<std::uint16_t>(at), 0})
                          : message_.add_named(Section::authority, signatures, name, zone, p.zone_at) != 0))
            return truncate();
    }
    owed_ = 0;
}

// Whether the delegation goes on signed (RFC 4035 section 3.1.4).
void Resolution::refer_signed(const Node& cut, OwnerAt owner) noexcept {
    if (!wants_proof(cut)) return;
    const RrsetHeader* set = cut.find(rrtype::ds);
    if (!set) set = cut.find(rrtype::nsec);
    if (!message_.add(Section::authority, *set, owner) ||
        !add_signatures(Section::authority, cut, *set, owner))
        truncate();
}

} // namespace fairway::dns
