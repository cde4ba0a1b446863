// The layout of each node message. transfer(a, value) writes it with a WireWriter and reads it with a
// WireReader.
#include "daemon/cluster/messages.hpp"

#include "daemon/cluster/wire.hpp"
#include "daemon/json/evidence.hpp"
#include "daemon/json/incident_records.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/record_fields.hpp"

namespace fairway::daemon {

using namespace policies;

namespace {

/// A switch with all its reasons, or what came of a command.
constexpr std::size_t longest_record = 100000;
constexpr std::size_t longest_document = 1000000;

// ---- votes

template<class A> void transfer(A& a, Is<Ballot> auto& b) {
    bool by_name = b.addresses != 0;
    const auto flags = pack_flags(b.failing, b.unmet, b.behind, b.degraded, by_name);
    auto bits = static_cast<std::uint8_t>(flags << 2 | static_cast<unsigned>(b.vote));
    a(b.member), a.fixed(bits), a.fixed(b.row);
    if constexpr (A::reads) {
        b.vote = static_cast<Vote>(bits & 3);
        unpack_flags(bits >> 2, b.failing, b.unmet, b.behind, b.degraded, by_name);
    }
    if (by_name) a.fixed(b.addresses);
}

/// The reason travels by its id, so that a later version may add one.
template<class A> void transfer_evidence(A& a, Is<Ballot> auto& b) {
    VoteEvidence evidence = *b.evidence;
    bool is_open = evidence.breadth == Breadth::open;
    bool is_everywhere = evidence.breadth == Breadth::everywhere;
    bool has_failure = evidence.failure != ProbeFailure{}; // an unknown reason leaves only the detail
    std::string reason(to_string(evidence.failure.reason));
    a.flags(is_open, is_everywhere, evidence.overruled, has_failure, evidence.struggles);
    if (has_failure) a(reason, evidence.failure.detail);
    if constexpr (A::reads) {
        evidence.failure.reason = parse_reason(reason).value_or(Reason::ok);
        if (is_open) evidence.breadth = Breadth::open;
        if (is_everywhere) evidence.breadth = Breadth::everywhere;
        b.evidence = std::move(evidence);
    }
}

template<class A> void transfer(A& a, Is<Facts> auto& f) {
    std::optional<bool> primary;
    if (f.role) primary = f.role == Role::primary;
    bool told = f.told_position && f.told_ago;
    a.flags(primary, f.quorum, f.read_only, f.epoch, f.agreed, f.synchronous, f.position, told, f.lag,
            f.weight, f.load, f.replicates, f.behind);
    if constexpr (A::reads) {
        if (primary) f.role = *primary ? Role::primary : Role::standby;
        if (told) f.told_position.emplace(), f.told_ago.emplace();
    }
    const auto if_present = [&](auto&... values) { ((values ? a(*values) : void()), ...); };
    a(f.counted_by, f.system);
    if_present(f.epoch, f.position);
    if (told) a(*f.told_position, *f.told_ago);
    if_present(f.lag, f.weight, f.load, f.behind);
    if constexpr (A::reads)
        if (f.weight) f.weight = std::clamp(*f.weight, 0.0, 1.0);
}

const Facts& facts_in(const Observation& o) { return *o.facts; }
Facts& facts_in(Observation& o) { return o.facts.edit(); }

void transfer(auto& a, Is<CommitProgress> auto& progress) {
    a(progress.cluster, progress.position);
    a.flags(progress.waited, progress.blocks);
    if (progress.waited) a(*progress.waited);
}

void transfer(auto& a, Is<BrokerRoster> auto& roster) {
    a(roster.cluster);
    a.list(roster.brokers, 1, [&](auto& id) { a(id); });
    a.flags(roster.self, roster.has_controller);
    if (roster.self) a(*roster.self);
}

template<class A> void transfer_store_facts(A& a, Is<Observation> auto& o) {
    StoreFacts store = *o.facts->store;
    a.flags(store.commits, store.hints, store.roster);
    if (store.commits) transfer(a, *store.commits);
    if (store.hints) a(store.hints->datacenter, store.hints->owed_to, store.hints->delivers);
    if (store.roster) transfer(a, *store.roster);
    if constexpr (A::reads) o.facts.edit().store = std::move(store);
}

void transfer(auto& a, Is<Observation> auto& o) {
    a(o.member), a.enumerator(o.outcome, Outcome::unknown), a.enumerator(o.reason, Reason::internal);
    a(o.detail), a.age(o.begun), a.age(o.ended);
    transfer(a, facts_in(o));
}

template<class A> void transfer(A& a, Is<Announcement> auto& n) {
    std::uint64_t etcd = !n.etcd ? 0 : *n.etcd ? 2 : 1;
    a(etcd);
    if constexpr (A::reads)
        if (etcd != 0) n.etcd = etcd == 2;
    a.list(n.sections, 9, [&](auto& hash) { a.fixed(hash); });
    a.list(n.hooks, 3, [&](auto& hooks) {
        auto ability = static_cast<std::uint64_t>(hooks.ability);
        a(ability, hooks.automatic);
        if constexpr (A::reads)
            hooks.ability =
                static_cast<Ability>(std::min(ability, static_cast<std::uint64_t>(Ability::able)));
    });
}

// ---- shared records, as policies/record_fields.hpp describes them

template<class A, class T> void transfer_field(A& a, T& value, field::Slot slot) {
    if constexpr (Is<T, WallTime>) a.age(value, slot.future);
    else if constexpr (Is<T, Override::Kind>) a.enumerator(value, Override::last_kind);
    else if constexpr (Is<T, Override::Weights>) a.list(value, 2, [&](auto& weight) { a(weight); });
    else if constexpr (Is<T, std::optional<std::uint64_t>>) {
        bool present = value.has_value();
        std::uint64_t number = value.value_or(0);
        a(present, number);
        if constexpr (A::reads)
            if (present) value = number;
    } else if constexpr (Is<T, std::optional<SharedLatch::Provisional>>) {
        auto move = value.value_or(SharedLatch::Provisional{});
        a(move.datacenter, move.moves);
        if constexpr (A::reads)
            if (!move.datacenter.empty()) value = move;
    } else a(value);
}

/// The fields that `format` has added to the record, in the order of their positions.
template<class A> void transfer_record(A& a, auto& record, unsigned format) {
    for (unsigned position = 1;; ++position) {
        const auto each_field = [&](auto f) {
            const auto if_here = [&](auto& value, auto, field::Slot slot) {
                if (slot.format == format && slot.position == position) f(value, slot);
            };
            field::describe(if_here, record);
        };
        bool found = false, has_flags = false;
        std::uint64_t flags = 0;
        each_field([&]<class T>(T& value, field::Slot slot) {
            found = true, has_flags = slot.mask != 0;
            if (!has_flags) transfer_field(a, value, slot);
            else if constexpr (Is<T, bool>) flags |= value ? slot.mask : 0;
        });
        if (!found) return;
        if (!has_flags) continue;
        a(flags);
        each_field([&]<class T>(T& value, field::Slot slot) {
            if constexpr (A::reads && Is<T, bool>) value = (flags & slot.mask) != 0;
        });
    }
}

// ---- messages

template<class A> void transfer_votes(A& a, auto& m, std::vector<Override>& overrides) {
    a(m.whole);
    a.list(m.votes.ballots, 4, [&](auto& b) { transfer(a, b); });
    a.list(m.votes.objections, 4, [&](auto& o) { a(o.member), a.fixed(o.node), a.fixed(o.row); });
    a.list(m.votes.seen, 9, [&](auto& o) { transfer(a, o); });
    a.list(overrides, 10, [&](auto& o) { transfer_record(a, o, 1); });
    a.list(m.records.latches, 3, [&](auto& l) { transfer_record(a, l, 1); });
    a.list(m.records.claims, 7, [&](auto& c) { transfer_record(a, c, 1); });
    a.list(m.holds, 3, [&](auto& h) { a(h.service, h.datacenter, h.left); });
    a.list(m.switches, 9, [&](auto& s) {
        a.embedded(
            s.record, longest_record, [](auto& r) { return to_json(r); }, service_record);
        a.clock(s.clock);
    });

    bool announces = m.announcement.has_value();
    a(announces);
    if constexpr (A::reads)
        if (announces) m.announcement.emplace();
    if (announces) transfer(a, *m.announcement);
    const auto print = [](const SharedDocument& d) { return shared_json(d); };
    a.list(m.records.documents, 1, [&](auto& d) { a.embedded(d, longest_document, print, shared_document); });
    for (auto& o : overrides) transfer_record(a, o, 2);
    for (auto& l : m.records.latches) transfer_record(a, l, 2);
    for (auto& c : m.records.claims) transfer_record(a, c, 2);
    for (auto& o : m.votes.seen) {
        auto& f = facts_in(o);
        a(f.log, f.server, f.upstream, f.cannot_commit);
        a.flags(f.receives, f.awaits_standby, f.paused, f.counts_transactions);
    }
}

/// Every section is written. 0.6.0 omits those at the end that are empty.
void transfer_sections(auto& a, auto& m, std::vector<Override>& steering) {
    const auto for_services = [&](auto transfer_hooks) {
        if (!m.announcement || a.at_end()) return;
        for (auto& [service, hooks] : m.announcement->hooks) transfer_hooks(hooks);
    };
    if (a.at_end()) return;
    a.list(steering, 10, [&](auto& o) {
        for (const unsigned format : {1U, 2U, 3U}) transfer_record(a, o, format);
    });
    for_services([&](auto& hooks) { a.list(hooks.preflights, 2, [&](auto& fails) { a(fails); }); });
    if (m.announcement && !a.at_end()) a(m.announcement->pair);
    for_services([&](auto& hooks) { a(hooks.alone); });
    if (m.announcement && !a.at_end()) a(m.announcement->short_of_space);
    for_services([&](auto& hooks) { a.list(hooks.untested, 1, [&](auto& datacenter) { a(datacenter); }); });
    if (a.at_end()) return;
    for (auto& b : m.votes.ballots) transfer_evidence(a, b);
    if (m.announcement) a.list(m.announcement->orders, 2, [&](auto& order) { a(order); });
    if (a.at_end()) return;
    for (auto& o : m.votes.seen) transfer_store_facts(a, o);
    for_services([&](auto& hooks) { a(hooks.stays); });
}

template<class A> void transfer(A& a, Is<Votes> auto& message) {
    auto& m = message.said;
    // The overrides that steer have a list of their own. Only that has `open_ended`, and 0.6.0 accepts every
    // kind there.
    std::vector<Override> overrides, steering;
    for (const Override& o : m.records.overrides)
        (o.steers() || o.open_ended ? steering : overrides).push_back(o);
    transfer_votes(a, m, overrides);
    transfer_sections(a, m, steering);
    if constexpr (A::reads) {
        m.records.overrides = std::move(overrides);
        std::ranges::move(steering, std::back_inserter(m.records.overrides));
    }
}

void transfer(auto& a, Is<Hello> auto& h) {
    a(h.protocol, h.cluster, h.node, h.version, h.nodes), a.fixed(h.checks), a(h.number_of_checks, h.runbook);
}

void transfer(auto& a, Is<CheckNames> auto& c) {
    a.list(c.names, 8, [&](auto& name) { a.fixed(name); });
}

template<class A> void transfer(A& a, Is<Heartbeat> auto& h) {
    a.fixed(h.hears), a.fixed(h.answers), a.clock(h.clock), a(h.token);
    if (A::reads ? !a.at_end() : h.routing != 0) a.fixed(h.routing);
}

template<class A> void transfer(A& a, Is<ServiceAnswers> auto& answers) {
    a.list(answers.all, 12, [&](auto& one) { a.fixed(one.service), a.fixed(one.answer); });
    if (A::reads ? a.at_end() : std::ranges::none_of(answers.all, &ServiceAnswers::One::routing)) return;
    for (auto& one : answers.all) a.fixed(one.routing);
}

template<class A> void transfer(A& a, Is<ZoneStatus> auto& s) {
    a.fixed(s.digest.records), a.fixed(s.digest.keys);
    a.list(s.digest.published, 8, [&](auto& key) { a.fixed(key); });
    bool unread = s.unread != 0;
    a.flags(s.transfers, s.offers, s.frozen, unread), a.fixed(s.last.digest), a.fixed(s.last.serial);
    if (unread) a(s.unread);
}

template<class A> void transfer(A& a, Is<ZoneNumbers> auto& zones) {
    a.list(zones.all, 9, [&](auto& z) { a(z.zone), a.fixed(z.version.content), a.fixed(z.version.serial); });
    a.list(zones.statuses, 31, [&](auto& status) { transfer(a, status); });
}

void transfer(auto& a, Is<Incidents> auto& incidents) {
    a.embedded(incidents.news, most_peer_message / 2, incident_news_json, parse_incident_news);
}

template<class A> void transfer(A& a, Is<Outages> auto& outages) {
    a.list(outages.all, 3, [&](auto& outage) {
        JournalEntry entry = outage_entry(outage, {});
        a(entry.service, entry.datacenter), a.text(entry.record, longest_record);
        if constexpr (A::reads) outage = stored_outage(entry);
    });
}

void transfer(auto& a, Is<TeamReports> auto& teams) {
    a.list(teams.all, 13,
           [&](auto& t) { a(t.has_copy, t.generation), a.fixed(t.writer), a(t.served, t.left_out); });
}

template<class A> void transfer(A& a, Is<CommandHistory> auto& commands) {
    a.list(commands.all, 8, [&](auto& e) {
        constexpr std::uint64_t latest = 4'000'000'000'000; // the year 2096, which no arithmetic overflows
        auto at = static_cast<std::uint64_t>(e.at.time_since_epoch().count());
        a(at, e.what, e.service, e.datacenter, e.who, e.from);
        a.text(e.record, longest_record), a.text(e.result, longest_record);
        if constexpr (A::reads) e.at = WallTime(std::chrono::milliseconds(std::min(at, latest)));
    });
}

void transfer(auto&, Is<Goodbye> auto&) {}
void transfer(auto&, Is<NotKnown> auto&) {}

// ---- commands about switches

/// The one layout of all commands. Those that no node forwards are `invalid`.
struct FlatCommand {
    enum class Kind : std::uint8_t { failover, failback, approve, move, abort, retry_rejoin, invalid };
    Kind kind = Kind::invalid;
    std::string subject{}, to{};
    bool dry_run = false, two_primaries = false, unknown = false, without_cluster = false, force = false;
    bool unhealthy = false;
};

/// The retry of a rejoin and the dry run of a failover are sent as the approval of a switch that cannot
/// exist, because 0.6.0 reads them only in that form. Their real kinds are read too, so the next release can
/// send those.
constexpr std::string_view rejoin_of = "rejoin of ", failover_dry_run_of = "dry run of the failover of ";

FlatCommand flatten(const Command& command) {
    using Kind = FlatCommand::Kind;
    if (const auto* c = std::get_if<Failover>(&command.what))
        return {.kind = c->dry_run ? Kind::approve : Kind::failover,
                .subject = std::string(c->dry_run ? failover_dry_run_of : "") + c->service,
                .to = c->to,
                .dry_run = c->dry_run,
                .two_primaries = c->accept_two_primaries,
                .unknown = c->accept_unknown,
                .unhealthy = c->accept_unhealthy};
    if (const auto* c = std::get_if<Failback>(&command.what))
        return {.kind = Kind::failback, .subject = c->service, .unhealthy = c->accept_unhealthy};
    if (const auto* c = std::get_if<Approve>(&command.what))
        return {Kind::approve,     c->switch_id,       {},    c->dry_run,         c->accept_two_primaries,
                c->accept_unknown, c->without_cluster, false, c->accept_unhealthy};
    if (const auto* c = std::get_if<Move>(&command.what))
        return {.kind = Kind::move,
                .subject = c->service,
                .to = c->to,
                .dry_run = c->dry_run,
                .unhealthy = c->accept_unhealthy};
    if (const auto* c = std::get_if<Abort>(&command.what))
        return {.kind = Kind::abort, .subject = c->service, .force = c->force};
    if (const auto* c = std::get_if<RetryRejoin>(&command.what))
        return {Kind::approve, std::string(rejoin_of) + c->service};
    return {};
}

decltype(Command::what) unflatten(const FlatCommand& c) {
    using Kind = FlatCommand::Kind;
    const auto failover = [&](std::string service, bool dry_run) {
        return Failover{std::move(service), c.to, false, c.two_primaries, c.unknown, c.unhealthy, dry_run};
    };
    switch (c.kind) {
    case Kind::failover: return failover(c.subject, c.dry_run);
    case Kind::retry_rejoin: return RetryRejoin{c.subject};
    case Kind::failback: return Failback{c.subject, c.unhealthy};
    case Kind::approve:
        if (c.subject.starts_with(rejoin_of)) return RetryRejoin{c.subject.substr(rejoin_of.size())};
        if (c.subject.starts_with(failover_dry_run_of))
            return failover(c.subject.substr(failover_dry_run_of.size()), true);
        return Approve{c.subject, c.dry_run, c.two_primaries, c.unknown, c.without_cluster, c.unhealthy};
    case Kind::move: return Move{c.subject, c.to, c.dry_run, c.unhealthy};
    default: return Abort{c.subject, c.force};
    }
}

template<class A> void transfer(A& a, Is<Order> auto& o) {
    FlatCommand c = flatten(o.command);
    a(o.number), a.enumerator(c.kind, FlatCommand::Kind::retry_rejoin),
        a(o.command.operator_name, c.subject, c.to);
    a.flags(o.command.while_frozen, c.dry_run, c.two_primaries, c.unknown, c.without_cluster, c.force,
            c.unhealthy);
    if (A::reads ? !a.at_end() : !o.command.reason.empty()) a(o.command.reason);
    if constexpr (A::reads) o.command.what = unflatten(c);
}

void transfer(auto& a, Is<OrderEnd> auto& o) {
    a(o.number, o.result.accepted), a.text(o.result.message, longest_record);
    a.list(o.result.details, 1, [&](auto& detail) { a.text(detail, longest_record); });
}

/// The first byte of a message is its index in PeerMessage.
template<std::size_t index = 0> PeerMessage empty_message(std::size_t kind) {
    if constexpr (index == std::variant_size_v<PeerMessage>) return NotKnown{};
    else return kind == index ? PeerMessage(std::in_place_index<index>) : empty_message<index + 1>(kind);
}

} // namespace

std::string encode(const PeerMessage& message, Now now) {
    WireWriter writer(now);
    writer.fixed(static_cast<std::uint8_t>(message.index()));
    std::visit([&](const auto& m) { transfer(writer, m); }, message);
    return std::move(writer.bytes);
}

std::optional<PeerMessage> decode(std::string_view bytes, Now now) {
    WireReader reader(bytes, now);
    std::uint8_t kind = 0;
    reader.fixed(kind);
    PeerMessage message = empty_message(kind);
    std::visit([&](auto& m) { transfer(reader, m); }, message);
    return reader.good() ? std::optional(std::move(message)) : std::nullopt;
}

} // namespace fairway::daemon
