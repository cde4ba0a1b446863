#include "daemon/cluster/messages.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

namespace fairway::daemon {

using namespace policies;

namespace {

constexpr std::size_t longest_text = 1000;
/// A switch with all its reasons, or what came of a command.
constexpr std::size_t longest_record = 100000;
constexpr std::size_t longest_document = 1000000;

class Writer {
  public:
    void number(std::uint64_t n) {
        for (; n >= 0x80; n >>= 7) out += static_cast<char>(n | 0x80);
        out += static_cast<char>(n);
    }
    void fixed(std::uint64_t n, int bytes) {
        for (int i = 0; i < bytes; ++i) out += static_cast<char>(n >> (8 * i));
    }
    void text(std::string_view t, std::size_t longest = longest_text) {
        t = t.substr(0, longest);
        number(t.size());
        out += t;
    }
    /// How long ago; a moment to come is now.
    void age(Duration d) {
        number(static_cast<std::uint64_t>(std::max<Duration>(d, {}) / std::chrono::microseconds(1)));
    }
    void real(double d) { fixed(std::bit_cast<std::uint64_t>(d), 8); }
    std::string out;
};

class Reader {
  public:
    explicit Reader(std::string_view b) : bytes_(b) {}

    std::uint64_t number() {
        std::uint64_t n = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            const auto byte = static_cast<std::uint8_t>(next());
            n |= std::uint64_t{byte & 0x7Fu} << shift;
            if (byte < 0x80) return n;
        }
        broken_ = true;
        return 0;
    }
    template<class T> T number_as() {
        const std::uint64_t n = number();
        if (n > std::numeric_limits<T>::max()) broken_ = true;
        return broken_ ? T{} : static_cast<T>(n);
    }
    std::uint64_t fixed(int bytes) {
        std::uint64_t n = 0;
        for (int i = 0; i < bytes; ++i) n |= std::uint64_t{static_cast<std::uint8_t>(next())} << (8 * i);
        return n;
    }
    std::string text(std::size_t longest = longest_text) {
        const std::uint64_t size = number();
        if (size > longest || size > left()) return broken_ = true, std::string();
        std::string t(bytes_.substr(at_, size));
        at_ += size;
        return t;
    }
    Duration age() {
        constexpr std::uint64_t year = 366ULL * 86400 * 1000000;
        return std::chrono::microseconds(std::min(number(), year));
    }
    double real() {
        const double d = std::bit_cast<double>(fixed(8));
        if (std::isfinite(d)) return d;
        broken_ = true;
        return 0;
    }
    /// How many of something follow, each of at least `size` bytes: a wrong number takes no memory.
    std::size_t many(std::size_t size) {
        const std::uint64_t n = number();
        if (n > left() / size) broken_ = true;
        return broken_ ? 0 : n;
    }
    template<class E> E word(E last) {
        const auto n = number();
        if (n > static_cast<std::uint64_t>(last)) broken_ = true;
        return broken_ ? E{} : static_cast<E>(n);
    }
    bool good() const { return !broken_; }
    bool at_end() const { return left() == 0; }

  private:
    std::size_t left() const { return bytes_.size() - at_; }
    char next() {
        if (at_ < bytes_.size()) return bytes_[at_++];
        broken_ = true;
        return 0;
    }
    std::string_view bytes_;
    std::size_t at_ = 0;
    bool broken_ = false;
};

enum class Kind : std::uint8_t {
    hello = 1,
    names,
    votes,
    heartbeat,
    goodbye,
    answers,
    order,
    order_end,
    zones
};

// ---- votes

enum BallotBits : unsigned {
    failing = 4,
    unmet = 8,
    behind = 16,
    degraded = 32,
    by_name = 64
}; // above the vote

void write(Writer& w, const Ballot& b) {
    w.number(b.member);
    unsigned bits = static_cast<unsigned>(b.vote);
    if (b.failing) bits |= failing;
    if (b.unmet) bits |= unmet;
    if (b.behind) bits |= behind;
    if (b.degraded) bits |= degraded;
    if (b.addresses != 0) bits |= by_name;
    w.fixed(bits, 1);
    w.fixed(b.row, 2);
    if (b.addresses != 0) w.fixed(b.addresses, 4);
}

Ballot read_ballot(Reader& r) {
    Ballot b{.member = r.number_as<MemberId>()};
    const auto bits = static_cast<unsigned>(r.fixed(1));
    b.vote = static_cast<Vote>(bits & 3);
    b.failing = bits & failing;
    b.unmet = bits & unmet;
    b.behind = bits & behind;
    b.degraded = bits & degraded;
    b.row = static_cast<std::uint16_t>(r.fixed(2));
    if (bits & by_name) b.addresses = static_cast<std::uint32_t>(r.fixed(4));
    return b;
}

enum FactBits : unsigned {
    has_role = 1,
    is_primary = 2,
    has_quorum = 4,
    in_quorum = 8,
    has_read_only = 16,
    is_read_only = 32,
    has_epoch = 64,
    is_agreed = 128,
    is_synchronous = 256,
    has_position = 512,
    has_told = 1024,
    has_lag = 2048,
    has_weight = 4096,
    has_load = 8192,
    has_replicates = 16384,
    replicating = 32768,
    has_behind = 65536,
};

void write(Writer& w, const Facts& f) {
    unsigned bits = 0;
    const auto flag = [&](bool there, unsigned bit) {
        if (there) bits |= bit;
    };
    flag(f.role.has_value(), has_role), flag(f.role == Role::primary, is_primary);
    flag(f.quorum.has_value(), has_quorum), flag(f.quorum == true, in_quorum);
    flag(f.read_only.has_value(), has_read_only), flag(f.read_only == true, is_read_only);
    flag(f.epoch.has_value(), has_epoch), flag(f.agreed, is_agreed), flag(f.synchronous, is_synchronous);
    flag(f.position.has_value(), has_position);
    flag(f.told_position && f.told_ago, has_told);
    flag(f.lag.has_value(), has_lag), flag(f.weight.has_value(), has_weight),
        flag(f.load.has_value(), has_load);
    flag(f.replicates.has_value(), has_replicates), flag(f.replicates == true, replicating);
    flag(f.behind.has_value(), has_behind);
    w.number(bits);
    w.text(f.counted_by);
    w.text(f.system);
    if (f.epoch) w.number(*f.epoch);
    if (f.position) w.number(*f.position);
    if (bits & has_told) w.number(*f.told_position), w.age(*f.told_ago);
    if (f.lag) w.age(*f.lag);
    if (f.weight) w.real(*f.weight);
    if (f.load) w.real(*f.load);
    if (f.behind) w.age(*f.behind);
}

Facts read_facts(Reader& r) {
    Facts f;
    const auto bits = static_cast<unsigned>(r.number());
    if (bits & has_role) f.role = bits & is_primary ? Role::primary : Role::standby;
    if (bits & has_quorum) f.quorum = (bits & in_quorum) != 0;
    if (bits & has_read_only) f.read_only = (bits & is_read_only) != 0;
    f.agreed = bits & is_agreed;
    f.synchronous = bits & is_synchronous;
    if (bits & has_replicates) f.replicates = (bits & replicating) != 0;
    f.counted_by = r.text();
    f.system = r.text();
    if (bits & has_epoch) f.epoch = r.number();
    if (bits & has_position) f.position = r.number();
    if (bits & has_told) f.told_position = r.number(), f.told_ago = r.age();
    if (bits & has_lag) f.lag = r.age();
    if (bits & has_weight) f.weight = std::clamp(r.real(), 0.0, 1.0);
    if (bits & has_load) f.load = r.real();
    if (bits & has_behind) f.behind = r.age();
    return f;
}

void write(Writer& w, const Observation& o, Instant now) {
    w.number(o.member);
    w.number(static_cast<std::uint64_t>(o.outcome));
    w.number(static_cast<std::uint64_t>(o.reason));
    w.text(o.detail);
    w.age(now - o.begun);
    w.age(now - o.ended);
    write(w, o.facts);
}

Observation read_observation(Reader& r, Instant now) {
    Observation o{.member = r.number_as<MemberId>()};
    o.outcome = r.word(Outcome::unknown);
    o.reason = r.word(Reason::internal);
    o.detail = r.text();
    o.begun = now - r.age();
    o.ended = now - r.age();
    o.facts = read_facts(r);
    return o;
}

enum OverrideBits : unsigned { is_forced = 1, has_ended = 2, with_hooks = 4, is_unsure = 8 };

/// Its times are told as ages, too: since when, and how long it still lasts.
void write(Writer& w, const Override& o, WallTime wall) {
    w.number(static_cast<std::uint64_t>(o.kind));
    for (const std::string* t : {&o.id, &o.scope.service, &o.scope.datacenter, &o.scope.tag, &o.reason,
                                 &o.operator_name, &o.instance})
        w.text(*t);
    w.age(wall - o.since);
    w.age(o.expires - wall);
    unsigned bits = 0;
    if (o.forced) bits |= is_forced;
    if (o.ended) bits |= has_ended;
    if (o.with_hooks) bits |= with_hooks;
    if (o.unsure) bits |= is_unsure;
    w.number(bits);
    w.number(o.beside.size());
    for (const std::string& b : o.beside) w.text(b);
}

Override read_override(Reader& r, WallTime wall) {
    const auto ms = [](Duration d) { return std::chrono::duration_cast<std::chrono::milliseconds>(d); };
    Override o{.kind = r.word(Override::Kind::drill)};
    for (std::string* t : {&o.id, &o.scope.service, &o.scope.datacenter, &o.scope.tag, &o.reason,
                           &o.operator_name, &o.instance})
        *t = r.text();
    o.since = wall - ms(r.age());
    o.expires = wall + ms(r.age());
    const auto bits = r.number();
    o.forced = bits & is_forced;
    o.ended = bits & has_ended;
    o.with_hooks = bits & with_hooks;
    o.unsure = bits & is_unsure;
    for (std::size_t n = r.many(1); n > 0 && r.good(); --n) o.beside.push_back(r.text());
    return o;
}

// ---- messages

void write(Writer& w, const Hello& h, Now) {
    w.number(h.protocol);
    for (const std::string* t : {&h.cluster, &h.node, &h.version}) w.text(*t);
    w.number(h.nodes.size());
    for (const std::string& n : h.nodes) w.text(n);
    w.fixed(h.checks, 8);
    w.number(h.number_of_checks);
    w.number(h.runbook);
}

Hello read_hello(Reader& r) {
    Hello h{.protocol = r.number_as<std::uint32_t>()};
    for (std::string* t : {&h.cluster, &h.node, &h.version}) *t = r.text();
    for (std::size_t n = r.many(1); n > 0 && r.good(); --n) h.nodes.push_back(r.text());
    h.checks = r.fixed(8);
    h.number_of_checks = r.number_as<std::uint32_t>();
    h.runbook = r.number() != 0;
    return h;
}

void write(Writer& w, const CheckNames& c, Now) {
    w.number(c.names.size());
    for (const std::uint64_t n : c.names) w.fixed(n, 8);
}

CheckNames read_names(Reader& r) {
    CheckNames c;
    for (std::size_t n = r.many(8); n > 0 && r.good(); --n) c.names.push_back(r.fixed(8));
    return c;
}

void write_clock(Writer& w, WallTime t) {
    w.fixed(static_cast<std::uint64_t>(t.time_since_epoch() / std::chrono::milliseconds(1)), 8);
}
WallTime read_clock(Reader& r) {
    constexpr std::int64_t latest = 7'258'118'400'000; // the year 2200: an offset must fit a Duration
    const auto ms = static_cast<std::int64_t>(r.fixed(8));
    return WallTime(std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, latest)));
}

// ---- what follows the votes since format 2. Older nodes pass over it, and do not send it.

void write_texts(Writer& w, const std::vector<std::string>& texts) {
    w.number(texts.size());
    for (const std::string& t : texts) w.text(t);
}

std::vector<std::string> read_texts(Reader& r) {
    std::vector<std::string> texts;
    for (std::size_t n = r.many(1); n > 0 && r.good(); --n) texts.push_back(r.text());
    return texts;
}

void write(Writer& w, const Announcement& a) {
    w.number(a.etcd ? 1 + static_cast<unsigned>(*a.etcd) : 0);
    w.number(a.sections.size());
    for (const auto& [name, hash] : a.sections) w.text(name), w.fixed(hash, 8);
    w.number(a.hooks.size());
    for (const auto& [service, hooks] : a.hooks)
        w.text(service), w.number(static_cast<std::uint64_t>(hooks.ability)), w.number(hooks.automatic);
}

Announcement read_announcement(Reader& r) {
    Announcement a;
    if (const auto etcd = r.number()) a.etcd = etcd == 2;
    for (std::size_t n = r.many(9); n > 0 && r.good(); --n) {
        const std::string name = r.text();
        a.sections[name] = r.fixed(8);
    }
    for (std::size_t n = r.many(3); n > 0 && r.good(); --n) {
        const std::string service = r.text();
        const auto ability = std::min(r.number(), static_cast<std::uint64_t>(Ability::able));
        a.hooks[service] = {.ability = static_cast<Ability>(ability), .automatic = r.number() != 0};
    }
    return a;
}

enum MoreFactBits : unsigned {
    has_receives = 1,
    is_receiving = 2,
    awaits_standby = 4,
    is_paused = 8,
    in_transactions = 16
};

void write_additions(Writer& w, const VoteMessage& m) {
    w.number(m.announcement.has_value());
    if (m.announcement) write(w, *m.announcement);
    w.number(m.documents.size());
    for (const SharedDocument& d : m.documents) w.text(shared_json(d), longest_document);
    for (const Override& o : m.overrides) w.text(o.ended_by);
    for (const SharedLatch& l : m.latches) {
        w.number(l.refutes);
        w.text(l.provisional ? l.provisional->datacenter : "");
        w.number(l.provisional ? l.provisional->moves : 0);
    }
    for (const SharedClaim& c : m.claims) write_texts(w, c.superseded), write_texts(w, c.rejoined);
    for (const Observation& o : m.seen) {
        const Facts& f = o.facts;
        for (const std::string* t : {&f.log, &f.server, &f.upstream, &f.cannot_commit}) w.text(*t);
        unsigned bits = 0;
        const auto flag = [&](bool is, unsigned bit) { bits |= is ? bit : 0; };
        flag(f.receives.has_value(), has_receives), flag(f.receives == true, is_receiving);
        flag(f.awaits_standby, awaits_standby), flag(f.paused, is_paused),
            flag(f.counts_transactions, in_transactions);
        w.number(bits);
    }
}

void read_additions(Reader& r, VoteMessage& m) {
    if (r.number() != 0) m.announcement = read_announcement(r);
    for (std::size_t n = r.many(1); n > 0 && r.good(); --n)
        if (auto d = shared_document(r.text(longest_document))) m.documents.push_back(std::move(*d));
    for (Override& o : m.overrides) o.ended_by = r.text();
    for (SharedLatch& l : m.latches) {
        l.refutes = r.number() != 0;
        SharedLatch::Provisional p{.datacenter = r.text(), .moves = r.number()};
        if (!p.datacenter.empty()) l.provisional = std::move(p);
    }
    for (SharedClaim& c : m.claims) c.superseded = read_texts(r), c.rejoined = read_texts(r);
    for (Observation& o : m.seen) {
        Facts& f = o.facts;
        for (std::string* t : {&f.log, &f.server, &f.upstream, &f.cannot_commit}) *t = r.text();
        const auto bits = r.number();
        if (bits & has_receives) f.receives = (bits & is_receiving) != 0;
        f.awaits_standby = bits & awaits_standby;
        f.paused = bits & is_paused;
        f.counts_transactions = bits & in_transactions;
    }
}

void write(Writer& w, const Votes& v, Now now) {
    const VoteMessage& m = v.said;
    w.number(m.whole);
    w.number(m.ballots.size());
    for (const Ballot& b : m.ballots) write(w, b);
    w.number(m.objections.size());
    for (const Objection& o : m.objections) w.number(o.member), w.fixed(o.node, 1), w.fixed(o.row, 2);
    w.number(m.seen.size());
    for (const Observation& o : m.seen) write(w, o, now.mono);
    w.number(m.overrides.size());
    for (const Override& o : m.overrides) write(w, o, now.wall);
    w.number(m.latches.size());
    for (const SharedLatch& l : m.latches) w.text(l.service), w.text(l.datacenter), w.number(l.moves);
    w.number(m.claims.size());
    for (const SharedClaim& c : m.claims) {
        for (const std::string* t : {&c.service, &c.datacenter, &c.system, &c.counted_by}) w.text(*t);
        w.number(c.epoch.has_value());
        w.number(c.epoch.value_or(0));
        w.number(c.term);
    }
    w.number(m.holds.size());
    for (const SharedHold& h : m.holds) w.text(h.service), w.text(h.datacenter), w.age(h.left);
    w.number(m.switches.size());
    for (const SharedSwitch& s : m.switches)
        w.text(to_json(s.record), longest_record), write_clock(w, s.clock);
    write_additions(w, m);
}

Votes read_votes(Reader& r, Now now) {
    Votes v;
    v.said.whole = r.number() != 0;
    for (std::size_t n = r.many(4); n > 0 && r.good(); --n) v.said.ballots.push_back(read_ballot(r));
    for (std::size_t n = r.many(4); n > 0 && r.good(); --n) {
        Objection o{.member = r.number_as<MemberId>()};
        o.node = static_cast<NodeIndex>(r.fixed(1));
        o.row = static_cast<std::uint16_t>(r.fixed(2));
        v.said.objections.push_back(o);
    }
    for (std::size_t n = r.many(9); n > 0 && r.good(); --n)
        v.said.seen.push_back(read_observation(r, now.mono));
    for (std::size_t n = r.many(10); n > 0 && r.good(); --n)
        v.said.overrides.push_back(read_override(r, now.wall));
    for (std::size_t n = r.many(3); n > 0 && r.good(); --n) {
        SharedLatch l{.service = r.text(), .datacenter = r.text()};
        l.moves = r.number();
        v.said.latches.push_back(std::move(l));
    }
    for (std::size_t n = r.many(7); n > 0 && r.good(); --n) {
        SharedClaim c;
        for (std::string* t : {&c.service, &c.datacenter, &c.system, &c.counted_by}) *t = r.text();
        const bool counts = r.number() != 0;
        const std::uint64_t epoch = r.number();
        if (counts) c.epoch = epoch;
        c.term = r.number();
        v.said.claims.push_back(std::move(c));
    }
    for (std::size_t n = r.many(3); n > 0 && r.good(); --n) {
        SharedHold h{.service = r.text(), .datacenter = r.text()};
        h.left = r.age();
        v.said.holds.push_back(std::move(h));
    }
    for (std::size_t n = r.many(9); n > 0 && r.good(); --n) {
        auto record = service_record(r.text(longest_record));
        const WallTime clock = read_clock(r);
        if (record) v.said.switches.push_back({std::move(*record), clock});
    }
    if (!r.at_end()) read_additions(r, v.said);
    return v;
}

void write(Writer& w, const Heartbeat& h, Now) {
    w.fixed(h.hears, 4);
    w.fixed(h.answers, 8);
    write_clock(w, h.clock);
    w.number(h.token);
}

Heartbeat read_heartbeat(Reader& r) {
    Heartbeat h{.hears = static_cast<std::uint32_t>(r.fixed(4)), .answers = r.fixed(8)};
    h.clock = read_clock(r);
    h.token = r.number();
    return h;
}

void write(Writer& w, const ServiceAnswers& a, Now) {
    w.number(a.all.size());
    for (const auto& one : a.all) w.fixed(one.service, 8), w.fixed(one.answer, 4);
}

ServiceAnswers read_answers(Reader& r) {
    ServiceAnswers a;
    for (std::size_t n = r.many(12); n > 0 && r.good(); --n) {
        const std::uint64_t service = r.fixed(8);
        a.all.push_back({service, static_cast<std::uint32_t>(r.fixed(4))});
    }
    return a;
}

// ---- commands about switches

enum class Deed : std::uint8_t { failover, failback, approve, move, abort };
enum CommandBits : unsigned {
    while_frozen = 1,
    dry_run = 2,
    accept_two_primaries = 4,
    accept_unknown = 8,
    without_cluster = 16,
    by_force = 32
};

void write(Writer& w, const Order& o, Now) {
    unsigned bits = o.command.while_frozen ? unsigned{while_frozen} : 0;
    const auto say = [&](Deed deed, std::string_view about, std::string_view to = {}) {
        w.number(o.number);
        w.number(static_cast<std::uint64_t>(deed));
        for (const std::string_view t : {std::string_view(o.command.operator_name), about, to}) w.text(t);
        w.number(bits);
    };
    const auto flag = [&](bool is, unsigned bit) { bits |= is ? bit : 0; };
    if (const auto* f = std::get_if<Failover>(&o.command.what)) {
        flag(f->accept_two_primaries, accept_two_primaries), flag(f->accept_unknown, accept_unknown);
        say(Deed::failover, f->service, f->to);
    } else if (const auto* b = std::get_if<Failback>(&o.command.what)) {
        say(Deed::failback, b->service);
    } else if (const auto* a = std::get_if<Approve>(&o.command.what)) {
        flag(a->dry_run, dry_run), flag(a->accept_two_primaries, accept_two_primaries);
        flag(a->accept_unknown, accept_unknown), flag(a->without_cluster, without_cluster);
        say(Deed::approve, a->switch_id);
    } else if (const auto* m = std::get_if<Move>(&o.command.what)) {
        flag(m->dry_run, dry_run);
        say(Deed::move, m->service, m->to);
    } else if (const auto* x = std::get_if<Abort>(&o.command.what)) {
        flag(x->force, by_force);
        say(Deed::abort, x->service);
    }
}

Order read_order(Reader& r) {
    Order o{.number = r.number(), .command = {}};
    const auto deed = r.word(Deed::abort);
    o.command.operator_name = r.text();
    const std::string about = r.text(), to = r.text();
    const auto bits = r.number();
    o.command.while_frozen = bits & while_frozen;
    const bool two = bits & accept_two_primaries, unknown = bits & accept_unknown, dry = bits & dry_run;
    switch (deed) {
    case Deed::failover: o.command.what = Failover{about, to, false, two, unknown}; break;
    case Deed::failback: o.command.what = Failback{about}; break;
    case Deed::approve:
        o.command.what = Approve{about, dry, two, unknown, (bits & without_cluster) != 0};
        break;
    case Deed::move: o.command.what = Move{about, to, dry}; break;
    case Deed::abort: o.command.what = Abort{about, (bits & by_force) != 0}; break;
    }
    return o;
}

void write(Writer& w, const OrderEnd& o, Now) {
    w.number(o.number);
    w.number(o.result.accepted);
    w.text(o.result.message, longest_record);
    w.number(o.result.details.size());
    for (const std::string& d : o.result.details) w.text(d, longest_record);
}

OrderEnd read_order_end(Reader& r) {
    OrderEnd o{.number = r.number(), .result = {}};
    o.result.accepted = r.number() != 0;
    o.result.message = r.text(longest_record);
    for (std::size_t n = r.many(1); n > 0 && r.good(); --n)
        o.result.details.push_back(r.text(longest_record));
    return o;
}

void write(Writer& w, const ZoneNumbers& z, Now) {
    w.number(z.all.size());
    for (const auto& one : z.all)
        w.text(one.zone), w.fixed(one.version.content, 4), w.fixed(one.version.serial, 4);
}

ZoneNumbers read_zones(Reader& r) {
    ZoneNumbers z;
    for (std::size_t n = r.many(9); n > 0 && r.good(); --n) {
        ZoneNumbers::One one{r.text(), {}};
        one.version.content = static_cast<std::uint32_t>(r.fixed(4));
        one.version.serial = static_cast<std::uint32_t>(r.fixed(4));
        z.all.push_back(std::move(one));
    }
    return z;
}

void write(Writer&, const Goodbye&, Now) {}
void write(Writer&, const NotKnown&, Now) {}

} // namespace

std::string encode(const PeerMessage& message, Now now) {
    Writer w;
    w.fixed(message.index(), 1); // the kinds are numbered as the variant is
    std::visit([&](const auto& m) { write(w, m, now); }, message);
    return std::move(w.out);
}

std::optional<PeerMessage> decode(std::string_view bytes, Now now) {
    if (bytes.empty()) return std::nullopt;
    Reader r(bytes.substr(1));
    PeerMessage m;
    switch (static_cast<Kind>(bytes.front())) {
    case Kind::hello: m = read_hello(r); break;
    case Kind::names: m = read_names(r); break;
    case Kind::votes: m = read_votes(r, now); break;
    case Kind::heartbeat: m = read_heartbeat(r); break;
    case Kind::goodbye: m = Goodbye{}; break;
    case Kind::answers: m = read_answers(r); break;
    case Kind::order: m = read_order(r); break;
    case Kind::order_end: m = read_order_end(r); break;
    case Kind::zones: m = read_zones(r); break;
    default: m = NotKnown{};
    }
    return r.good() ? std::optional(std::move(m)) : std::nullopt;
}

} // namespace fairway::daemon
