#include "dns/tables/service_answers.hpp"

#include "config/record.hpp"
#include "config/rendezvous.hpp"
#include "dns/signing/signer.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/wire.hpp"

#include <algorithm>
#include <new>

namespace fairway::dns {

// The parts of a block before they are laid out.
struct ServiceAnswers::Compiled {
    ServiceAnswers head;
    std::vector<AliasColumn> columns;
    std::vector<PoolAt> pools;
    std::vector<Place> places;
    std::vector<Set> sets;
    ClientTablePtr classes;
    std::vector<std::uint8_t> wire;
    std::vector<const Choice*> with_variants; ///< by choice; null for most
    const ServiceSigning* const signing;

    Compiled(const AnswerPlan& plan, std::size_t client_classes, ClientTables& tables,
             const ServiceSigning* s)
        : signing(s) {
        if (plan.kind == AnswerPlan::Kind::nodata) head.kind_ = Kind::nodata;
        else if (plan.kind == AnswerPlan::Kind::servfail || plan.choices.empty()) head.kind_ = Kind::servfail;
        else if (plan.kind == AnswerPlan::Kind::draw) use_draw(plan);
        else if (plan.kind == AnswerPlan::Kind::pooled) use_pools(plan, client_classes, tables);
        else use_classes(plan, client_classes, tables);
        add_variants(plan);
        if (plan.undecided) head.marks_ |= waits_mark;
        if (signing) mark_types(plan);
    }

    /// Behind a set that has just been written.
    void sign(const Set& set, std::uint16_t type, std::uint32_t served_ttl) {
        if (!signing || set.count == 0) return;
        SetToSign whole{signing->name.wire(), type, std::max(signing->ttl, served_ttl), {}};
        const std::vector<std::uint8_t> records(wire.begin() + set.offset, wire.end());
        for (std::size_t at = 0; at < records.size(); at += 12u + get16(records.data() + at + 10))
            whole.data.push_back(Bytes(records).subspan(at + 12, get16(records.data() + at + 10)));
        const std::size_t end = wire.size(), count = signing->signer->signatures(type);
        wire.resize(end + count * signing->signer->record_size());
        signing->signer->sign(whole, served_ttl, ZoneSigner::service_life, wire.data() + end);
    }

    /// Marks the address types that any client gets, for the NSEC record (Resolution::denial_of()).
    void mark_types(const AnswerPlan& plan) {
        const std::vector<bool> offered = offered_choices(plan);
        for (const bool v6 : {false, true}) {
            bool any = head.kind_ == Kind::servfail; // it is not denied, it only fails
            for (std::size_t c = 0; c < head.choices_; ++c)
                any |= offered[c] && sets[2 * c + v6].count && !is_name(c);
            if (any) head.marks_ |= v6 ? v6_mark : v4_mark;
        }
        head.marks_ =
            static_cast<std::uint8_t>(head.marks_ + signing->signer->signatures(rrtype::a) * one_signature);
    }
    bool is_name(std::size_t choice) const {
        const Set& set = sets[2 * choice];
        return head.has_names() && set.count && get16(wire.data() + set.offset + 2) == rrtype::cname;
    }
    /// Those that some client gets.
    std::vector<bool> offered_choices(const AnswerPlan& plan) const {
        std::vector<bool> offered(head.choices_, head.kind_ != Kind::draw);
        if (head.kind_ == Kind::draw)
            for (std::size_t c = 0; c < plan.choices.size(); ++c) offered[c] = plan.choices[c].weight > 0;
        return offered;
    }

    void add_name(const AnswerPlan& plan, const Name& name, std::uint32_t counter) {
        const Set set{static_cast<std::uint32_t>(wire.size()),
                      static_cast<std::uint16_t>(12 + name.wire().size()), 1, counter};
        append_record(wire, rrtype::cname, plan.ttl, name.wire());
        sign(set, rrtype::cname, plan.ttl);
        sets.insert(sets.end(), {set, set});
        head.marks_ |= names_mark;
        ++head.choices_;
    }

    void add_choice(const AnswerPlan& plan, const Choice& choice) {
        with_variants.push_back(choice.variants.empty() ? nullptr : &choice);
        if (choice.fails()) head.marks_ |= fails_mark;
        if (choice.cname) return add_name(plan, *choice.cname, choice.counters[0]);
        for (const Family family : {Family::v4, Family::v6}) {
            Set set{static_cast<std::uint32_t>(wire.size()), 0, 0, choice.counters[family == Family::v6]};
            for (const auto& a : choice.addresses)
                if (a.family == family && set.count < most_answered_addresses) {
                    append_record(wire, a, plan.ttl);
                    ++set.count;
                }
            set.size = static_cast<std::uint16_t>(wire.size() - set.offset);
            sign(set, family == Family::v4 ? rrtype::a : rrtype::aaaa, plan.ttl);
            sets.push_back(set);
        }
        ++head.choices_;
    }

    /// Each variant is a record set of its own, so it is signed here and not when it is drawn.
    void add_variants(const AnswerPlan& plan) {
        if (std::ranges::count(with_variants, nullptr) == std::ssize(with_variants)) return;
        head.variant_pools_ = head.choices_;
        for (std::uint32_t c = 0; c < head.variant_pools_; ++c) {
            const Choice* const whole = with_variants[c];
            Pool drawn;
            for (std::size_t v = 0; whole && v < whole->variants.size(); ++v) {
                drawn.members.push_back({head.choices_, whole->variants[v].weight});
                add_choice(plan, {.endpoint = whole->endpoint,
                                  .addresses = whole->variants[v].addresses,
                                  .counters = whole->counters});
            }
            pools.push_back(whole ? add_pool(plan, drawn) : PoolAt{0, PoolAt::How::single, c, 1});
        }
        head.columns_ = static_cast<std::uint16_t>(columns.size());
        head.pools_ = static_cast<std::uint16_t>(pools.size());
    }

    void use_single(const AnswerPlan& plan, const Choice& choice) {
        head.kind_ = Kind::single;
        add_choice(plan, choice);
    }

    void use_draw(const AnswerPlan& plan) {
        std::vector<std::uint32_t> weights;
        for (const auto& c : plan.choices) weights.push_back(c.weight);
        columns = make_alias_columns(weights, head.total_);
        if (columns.size() == 1) {
            use_single(plan, plan.choices[columns[0].self]);
            columns.clear();
            head.total_ = 0;
            return;
        }
        head.kind_ = Kind::draw;
        head.columns_ = static_cast<std::uint16_t>(columns.size());
        head.drawn_ = static_cast<std::uint16_t>(columns.size());
        for (const auto& c : plan.choices) add_choice(plan, c);
    }

    /// What each class gets, of `things` there are; what is not said is the first.
    static ClassTable table_of(const AnswerPlan& plan, std::size_t client_classes, std::size_t things) {
        const std::size_t size = std::max<std::size_t>(client_classes, 1);
        if (plan.by_client.size() == size && plan.by_client.counts().size() <= things) return plan.by_client;
        ClassTable::Values table = plan.by_client.values();
        table.resize(size, table.empty() ? std::uint16_t{0} : table[0]);
        for (auto& c : table) c = c < things ? c : std::uint16_t{0};
        return table;
    }

    void share(const AnswerPlan& plan, ClassTable table, ClientTables& tables) {
        classes = tables.share(std::move(table), plan.round_trips, plan.guard);
        head.classes_ = classes.get();
    }

    void use_classes(const AnswerPlan& plan, std::size_t client_classes, ClientTables& tables) {
        ClassTable table = table_of(plan, client_classes, plan.choices.size());
        if (table.counts()[table[0]] == table.size()) return use_single(plan, plan.choices[table[0]]);
        head.kind_ = Kind::by_client;
        for (const auto& c : plan.choices) add_choice(plan, c);
        share(plan, std::move(table), tables);
    }

    void use_pools(const AnswerPlan& plan, std::size_t client_classes, ClientTables& tables) {
        head.kind_ = Kind::pooled;
        for (const auto& c : plan.choices) add_choice(plan, c);
        for (const Pool& p : plan.pools) pools.push_back(add_pool(plan, p));
        head.columns_ = static_cast<std::uint16_t>(columns.size());
        head.pools_ = static_cast<std::uint16_t>(pools.size());
        if (!plan.by_client.empty() && plan.pools.size() > 1)
            share(plan, table_of(plan, client_classes, plan.pools.size()), tables);
    }

    PoolAt add_pool(const AnswerPlan& plan, const Pool& pool) {
        using How = PoolAt::How;
        if (pool.members.size() == 1) return {0, How::single, pool.members[0].choice, 1};
        if (pool.how == Pool::How::all) return add_together(plan, pool);
        if (pool.how == Pool::How::stick) {
            const auto first = static_cast<std::uint32_t>(places.size());
            for (const auto& m : pool.members) places.push_back({m.key, m.weight, m.choice});
            return {0, How::stick, first, static_cast<std::uint32_t>(pool.members.size())};
        }
        PoolAt at{0, How::draw, static_cast<std::uint32_t>(columns.size()), 0};
        std::vector<std::uint32_t> weights;
        for (const auto& m : pool.members) weights.push_back(m.weight);
        for (AliasColumn c : make_alias_columns(weights, at.total)) {
            c.self = pool.members[c.self].choice;
            c.alias = pool.members[c.alias].choice;
            columns.push_back(c);
        }
        at.count = static_cast<std::uint32_t>(columns.size()) - at.first;
        return at;
    }

    /// One choice with the addresses of all members.
    PoolAt add_together(const AnswerPlan& plan, const Pool& pool) {
        Choice together{.counters = pool.counters};
        for (const auto& m : pool.members) {
            const auto& of = plan.choices[m.choice].addresses;
            together.addresses.insert(together.addresses.end(), of.begin(), of.end());
        }
        add_choice(plan, together);
        return {0, PoolAt::How::single, head.choices_ - 1u, 1};
    }

    Ptr lay_out() {
        const std::size_t fixed = sizeof head + columns.size() * sizeof(AliasColumn) +
                                  pools.size() * sizeof(PoolAt) + places.size() * sizeof(Place) +
                                  sets.size() * sizeof(Set);
        for (auto& s : sets) s.offset += static_cast<std::uint32_t>(fixed);
        head.bytes_ = static_cast<std::uint32_t>(fixed + wire.size());
        // Cache lines are 64 octets: the head and the columns of up to two choices share the first one.
        auto* const block =
            static_cast<std::uint8_t*>(::operator new (head.bytes_ + copy_slack, std::align_val_t{64}));
        std::uint8_t* at = block + sizeof head;
        new (block) ServiceAnswers(head);
        const auto put = [&](const auto& v) {
            if (!v.empty()) std::memcpy(at, v.data(), v.size() * sizeof v[0]);
            at += v.size() * sizeof v[0];
        };
        put(columns);
        put(pools);
        put(sets);
        put(places);
        put(wire);
        return Ptr(reinterpret_cast<const ServiceAnswers*>(block),
                   [table = classes](const ServiceAnswers* p) {
                       ::operator delete (const_cast<ServiceAnswers*>(p), std::align_val_t{64});
                   });
    }
};

ServiceAnswers::Ptr ServiceAnswers::make(const AnswerPlan& plan, std::size_t client_classes,
                                         ClientTables& tables, const ServiceSigning* signing) {
    return Compiled(plan, client_classes, tables, signing).lay_out();
}

std::size_t ServiceAnswers::by_pool(const PoolAt& pool, const IpAddress& client,
                                    std::uint64_t random) const noexcept {
    if (pool.how == PoolAt::How::single) return pool.first;
    if (pool.how == PoolAt::How::draw)
        return dns::draw({columns() + pool.first, pool.count}, pool.total, random);
    const std::uint64_t network = sticky_network(client);
    std::size_t best = 0;
    double least = 0;
    for (const Place& p : std::span(places() + pool.first, pool.count)) {
        const double rank = rendezvous_rank(network, p.key, p.weight);
        if (&p != places() + pool.first && rank >= least) continue;
        least = rank;
        best = p.choice;
    }
    return best;
}

} // namespace fairway::dns
