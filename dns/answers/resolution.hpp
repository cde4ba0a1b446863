// One query's way through the names: RFC 1034 section 4.3.2, step by step, into a Message.
//
// Lives on the stack of answer(); the path of everything but a plain hit.
#pragma once

#include "dns/answers/client.hpp"
#include "dns/signing/denial.hpp"
#include "dns/tables/snapshot.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/query.hpp"

namespace fairway::dns {

/// Which of a service's choices answers a query, and the prefix length that depends on.
struct Choosing {
    std::size_t choice;
    unsigned scope;
    Location location = Location::not_needed;
};
/// Where a client is, as far as it was told: by its subnet, else by the address that asks.
struct Whereabouts {
    const IpAddress& address;
    bool told; ///< a subnet: the scope goes back with the answer
    const IpAddress& resolver;
};
inline Whereabouts whereabouts(const Query& query, const Client& client) noexcept {
    const ClientSubnet& subnet = query.options.subnet;
    const bool told = query.edns.subnet && subnet.source != 0;
    return {told ? subnet.address : client.address, told, client.address};
}
/// For a client of which nothing is known; `scope` is that of the unknown addresses around it.
Choosing choose_unlocated(const ClientTable& table, const Whereabouts& at, const Snapshot& snapshot,
                          unsigned scope) noexcept;
/// The number that the table has for the client: of a choice, or of a pool.
inline Choosing choose_by_place(const ClientTable& table, const Whereabouts& at,
                                const Snapshot& snapshot) noexcept {
    const NetworkTable* const by_answer = table.by_answer();
    const auto found = (by_answer ? *by_answer : snapshot.clients->networks).find(at.address);
    const unsigned scope = at.told ? found.scope : 0u;
    if (by_answer ? found.client_class == 0
                  : table.is_unlocated(found.client_class, *snapshot.clients->clients))
        return choose_unlocated(table, at, snapshot, scope);
    return {by_answer ? found.client_class - 1 : table.of_class(found.client_class), scope,
            Location::located};
}
Choosing choose_of_pool(const ServiceAnswers& answers, const Whereabouts& at, const Snapshot& snapshot,
                        Random& random) noexcept;
inline Choosing choose_site(const ServiceAnswers& answers, const Query& query, const Snapshot& snapshot,
                            const Client& client, Random& random) noexcept {
    if (answers.kind() == ServiceAnswers::Kind::single) return {0, 0};
    if (answers.kind() == ServiceAnswers::Kind::draw) return {answers.by_draw(random.next()), 0};
    const Whereabouts at = whereabouts(query, client);
    if (answers.kind() == ServiceAnswers::Kind::pooled) return choose_of_pool(answers, at, snapshot, random);
    return choose_by_place(answers.classes(), at, snapshot);
}
inline Choosing choose(const ServiceAnswers& answers, const Query& query, const Snapshot& snapshot,
                       const Client& client, Random& random) noexcept {
    Choosing chosen = choose_site(answers, query, snapshot, client, random);
    if (answers.has_variants()) [[unlikely]]
        chosen.choice = answers.variant_of(chosen.choice, random.next());
    return chosen;
}

class Resolution {
  public:
    Resolution(const Query& query, const Snapshot& snapshot, const Client& client, Random& random,
               Message& message) noexcept
        : query_(query),
          snapshot_(snapshot),
          names_(snapshot.fixed->names),
          client_(client),
          random_(random),
          message_(message),
          name_(&query.name) {}

    void run() noexcept;

    Rcode rcode = Rcode::noerror;
    bool authoritative = true;
    bool truncated = false; ///< the message has been cleared
    unsigned scope = 0;     ///< prefix length the answer depends on
    bool undecided = false; ///< it rests on a service that is not decided yet
    Location location = Location::not_needed;
    Answered answered{};

  private:
    // How the current name relates to the names there are.
    struct Match {
        enum class Kind { outside, exact, wildcard, delegation, dname, missing };
        Kind kind;
        const Node* node =
            nullptr; // the name itself, its wildcard, the cut, the DNAME, or the closest encloser
    };
    Match match(const FoldedName& name) const noexcept;
    Match match_missing(const FoldedName& name) const noexcept;
    Match covered(const FoldedName& name, std::size_t offset) const noexcept;
    const Node* tail(const FoldedName& name, std::size_t offset) const noexcept;
    const Node* wildcard_of(const Node& encloser) const noexcept;

    bool step() noexcept;
    bool use_node(const Node& node) noexcept;
    bool use_parent_side(const Node& node) noexcept;
    bool use_records(const Node& node) noexcept;
    void use_set(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept;
    void use_bindings(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept;
    unsigned add_bindings(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept;
    void share_least_ttl(std::size_t first) noexcept;
    bool hinted(const RrsetHeader& set) const noexcept;
    const Node* hinted_service(const Node& node, Bytes rdata) const noexcept;
    struct Records {
        Bytes v4{}, v6{};
    };
    Records answered_now(const Node& service) noexcept;
    const ServiceAnswers& half(const Node& service, bool v6) const noexcept;
    bool use_cname(const Node& node, OwnerAt owner) noexcept;
    bool use_dname(const Node& node) noexcept;
    bool follow(std::size_t target) noexcept;
    bool fail() noexcept;
    bool fails_unsigned(const Node& node) noexcept;
    std::size_t choice_of(const ServiceAnswers& answers) noexcept;
    bool use_service(const Node& node) noexcept;
    bool use_name(const ServiceAnswers& answers, std::size_t choice) noexcept;
    void use_any(const Node& node, OwnerAt owner) noexcept;
    void refer(const Node& cut) noexcept;
    bool add_glue(const Node& cut, std::size_t server, bool in_domain) noexcept;
    const Node* host(const FoldedName& name, const Node& from) const noexcept;
    bool add_addresses(const Node& node, std::size_t owner) noexcept;
    void add_targets(const Node& node, const RrsetHeader& set, std::size_t record, std::size_t end) noexcept;
    void add_soa(const Node& node) noexcept;
    void deny_type(const Node& node) noexcept; ///< NODATA: at the name itself, or at its wildcard
    void add(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept;
    bool add_chosen(const ServiceAnswers& answers, const ServiceAnswers::Set& set,
                    std::uint16_t type) noexcept;

    // What is signed goes with its signatures and proofs, to who asks for them: proofs.cpp.
    bool wants_proof(const Node& node) const noexcept {
        return query_.edns.dnssec_ok && names_.is_signed(node);
    }
    const RrsetHeader* signatures_of(const Node& node, const RrsetHeader& set) const noexcept {
        return wants_proof(node) && is_signed_at(node, set.type) ? set.next() : nullptr;
    }
    bool add_signatures(Section section, const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept {
        const RrsetHeader* const signatures = signatures_of(node, set);
        return !signatures || message_.add(section, *signatures, owner);
    }
    /// Where the records end, before their signatures.
    std::size_t use_signed_bindings(const Node& node, const RrsetHeader& set, OwnerAt owner) noexcept;
    void owe(const Node& node, const DenialChain::Link& denial, bool denies_type) noexcept;
    void owe_gap(const Node& node, Bytes name) noexcept;
    void prove_missing(const Node& encloser) noexcept;
    const RrsetHeader& denial_of(const DenialChain::Link& denial, bool denies_type) const noexcept;
    void pay_proofs() noexcept;
    void refer_signed(const Node& cut, OwnerAt owner) noexcept;
    void truncate() noexcept;
    OwnerAt owner_of(const Node& node) const noexcept;

    const Query& query_;
    const Snapshot& snapshot_;
    const NameTable& names_;
    const Client& client_;
    Random& random_;
    Message& message_;

    // Longer chains of CNAME and DNAME than this are nobody's intention; the answer ends there.
    static constexpr unsigned max_hops = longest_cname_chain;
    // Of hosts in one answer whose addresses go with it: more would not fit a datagram anyway.
    static constexpr unsigned max_targets = 32;
    const FoldedName* name_;              // the name that is looked for now
    std::uint16_t name_at_ = header_size; // where it stands in the message
    unsigned hops_ = 0;
    std::uint64_t seen_[max_hops]; // hashes of the names followed so far
    struct {
        const Node* node;
        std::size_t record;
    } dnames_[max_hops]; // which of them were DNAMEs, and where those stand
    FoldedName followed_;

    // NSEC records that the answer needs besides what is in it: of each name on the way one, and two for the
    // last.
    struct Proof {
        DenialChain::Link denial;
        std::size_t zone_at;  // where the name of its zone stands
        std::size_t owner_at; // where its own does; 0: nowhere
        bool denies_type;
    };
    Proof proofs_[max_hops + 3];
    unsigned owed_ = 0;
};

} // namespace fairway::dns
