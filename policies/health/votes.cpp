#include "policies/health/votes.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

bool is_told(const Check& check) { return !probes_network(check.kind); }

void Cast::say(const Ballot& b) {
    if (b.row != row) {
        despite = next_row == b.row ? next_despite : 0;
        next_despite = 0;
    }
    vote = b.vote;
    failing = b.failing;
    unmet = b.unmet;
    behind = b.behind;
    degraded = b.degraded;
    row = b.row;
    addresses = b.addresses;
    evidence = b.evidence;
}

void Cast::note_row(Instant now) {
    if (!failing || (rows->latest && rows->number == row)) return;
    rows.edit() = {.latest = now, .previous = rows->latest, .number = row};
}

void Cast::object(NodeIndex by, std::uint16_t about_row) {
    if (about_row == row) {
        despite |= only(by);
        return;
    }
    if (next_row != about_row) next_despite = 0;
    next_row = about_row;
    next_despite |= only(by);
}

Ballot Cast::ballot(MemberId member) const {
    return {.member = member,
            .vote = vote,
            .failing = failing,
            .unmet = unmet,
            .behind = behind,
            .degraded = degraded,
            .row = row,
            .addresses = addresses,
            .evidence = evidence};
}

Places::Places(const Cluster& cluster) {
    for (std::size_t i = 0; i < cluster.nodes.size(); ++i) {
        auto place = find(cluster.nodes[i].datacenter);
        if (!place) {
            place = names.size();
            names.push_back(cluster.nodes[i].datacenter);
            nodes.push_back(0);
        }
        nodes[*place] |= only(static_cast<NodeIndex>(i));
        if (i == cluster.self) own = *place;
    }
}

std::optional<std::size_t> Places::find(std::string_view datacenter) const {
    const auto found = std::ranges::find(names, datacenter);
    if (found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

namespace {

/// The one vote of a place.
struct PlaceVote {
    Vote vote = Vote::none;
    NodeSet refused = 0, pass = 0;
};

template<class F> void each_node(NodeSet nodes, F f) {
    for (; nodes != 0; nodes &= nodes - 1) f(static_cast<NodeIndex>(std::countr_zero(nodes)));
}

/// Each of `failing` is contradicted by one of `passing`, who had heard of it.
bool contradicted(std::span<const Cast> casts, NodeSet failing, NodeSet passing) {
    bool all = true;
    each_node(failing, [&](NodeIndex n) { all = all && (casts[n].despite & passing) != 0; });
    return all;
}

class Counting {
  public:
    Counting(std::span<const Cast> casts, NodeSet heard, bool silence)
        : casts_(casts), heard_(heard), silence_(silence) {}

    /// Notes the vote of the nodes of a place; none if they have none.
    void add(NodeSet nodes) {
        PlaceVote p;
        NodeSet silent = 0;
        each_node(nodes & heard_, [&](NodeIndex n) {
            const Vote v = casts_[n].vote;
            if (v == Vote::pass) p.pass |= only(n);
            else if (v == Vote::refused) p.refused |= only(n);
            else if (v == Vote::silent && silence_) silent |= only(n);
        });
        tally.pass |= p.pass;
        tally.refused |= p.refused;
        tally.silent |= silent;
        const NodeSet failing = p.refused | silent;
        if (p.pass != 0 && contradicted(casts_, failing, p.pass)) p.vote = Vote::pass;
        else if (p.refused != 0) p.vote = Vote::refused;
        else if (silent != 0) p.vote = Vote::silent;
        if (p.vote != Vote::none) votes_[size_++] = p;
    }

    bool empty() const { return size_ == 0; }

    Tally result() {
        std::size_t down = 0, silent = 0;
        bool undisputed = false;
        for (const PlaceVote& p : votes()) {
            down += p.vote != Vote::pass;
            silent += p.vote == Vote::silent;
            undisputed |= p.vote == Vote::refused && !disputed(p);
        }
        const bool majority = 2 * down > size_;
        tally.verdict = undisputed || majority ? Readiness::unready : Readiness::ready;
        tally.rests_on_silence = !undisputed && majority && silent > 0;
        return tally;
    }

    Tally tally;

  private:
    std::span<const PlaceVote> votes() const { return std::span(votes_).first(size_); }

    bool disputed(const PlaceVote& refusal) const {
        NodeSet others = 0;
        for (const PlaceVote& p : votes())
            if (&p != &refusal && p.vote == Vote::pass) others |= p.pass;
        return contradicted(casts_, refusal.refused, others);
    }

    std::span<const Cast> casts_;
    NodeSet heard_;
    bool silence_;
    std::array<PlaceVote, Cluster::most_nodes> votes_;
    std::size_t size_ = 0;
};

} // namespace

Tally count(std::span<const Cast> casts, NodeSet heard, const Places& places, std::optional<std::size_t> home,
            bool silence) {
    Counting outside(casts, heard, silence);
    for (std::size_t p = 0; p < places.nodes.size(); ++p)
        if (p != home) outside.add(places.nodes[p]);
    if (!outside.empty()) return outside.result();
    if (!home) return {};
    Counting inside(casts, heard, silence);
    inside.add(places.nodes[*home]);
    return inside.empty() ? Tally{} : inside.result();
}

Tally with_home_pass(Tally t, std::span<const Cast> casts, NodeSet home) {
    each_node(home, [&](NodeIndex n) {
        if (casts[n].vote != Vote::pass) return;
        t.pass |= only(n);
        t.verdict = Readiness::ready;
        t.rests_on_silence = false;
    });
    return t;
}

NodeSet hidden_from(std::span<const Cast> casts, NodeSet home) {
    NodeSet silent = 0, passing = 0;
    for (NodeIndex n = 0; n < casts.size(); ++n) {
        if (casts[n].vote == Vote::silent) silent |= only(n);
        if (casts[n].vote == Vote::pass && !casts[n].failing) passing |= only(n);
    }
    return (passing & home) != 0 ? silent : 0;
}

NodeSet still_partitioned(std::span<const Cast> casts, NodeSet nodes, bool settled) {
    NodeSet still = 0;
    each_node(nodes, [&](NodeIndex n) {
        if (casts[n].vote == Vote::silent && !(settled && casts[n].failing)) still |= only(n);
    });
    return still;
}

NodeSet of_same_target(std::span<const Cast> casts, NodeIndex self, NodeSet heard) {
    const std::uint32_t own = casts[self].addresses;
    NodeSet same = heard;
    each_node(own == 0 ? 0 : heard, [&](NodeIndex n) {
        if (casts[n].addresses != 0 && (casts[n].addresses & own) == 0) same &= ~only(n);
    });
    return same;
}

Vote vote_of(const MemberHealth& h, Vote before, bool witnessed) {
    const Observation& last = h.last;
    if (last.begun == Instant{} || last.outcome == Outcome::unknown || h.held) return Vote::none;
    if (h.works.verdict == Readiness::undecided) return Vote::none;
    // A pass also votes on the requirements, so it waits for their first verdict.
    const auto is_open = [](const Run& run) { return run.verdict == Readiness::undecided && run.fails > 0; };
    if (h.works.verdict == Readiness::ready && (is_open(h.meets) || is_open(h.keeps_up))) return Vote::none;
    // A node without a vote does not begin to vote for a target that has just failed.
    if (h.works.verdict == Readiness::ready)
        return before == Vote::none && last.outcome == Outcome::fail ? Vote::none : Vote::pass;
    if (h.errors->struggles && h.count.is_working()) return h.timed_out ? Vote::silent : Vote::refused;
    // It passes again, and not for long enough yet: a failure that was no vote does not become one by its
    // end.
    if (last.outcome != Outcome::fail) return before == Vote::pass ? Vote::refused : before;
    if (!is_silence(last.reason)) return Vote::refused;
    return witnessed || before == Vote::silent ? Vote::silent : Vote::none;
}

bool Assembly::reaches_most(Instant since,
                            std::span<const std::optional<std::size_t>> place_of_datacenter) const {
    if (reference_answered != Instant{} && reference_answered >= since) return true;
    std::vector<bool> reached(places.names.size());
    reached[places.own] = true;
    for (std::size_t p = 0; p < reached.size(); ++p)
        reached[p] = reached[p] || (places.nodes[p] & heard) != 0;
    for (std::size_t d = 0; d < answered.size(); ++d)
        if (answered[d] != Instant{} && answered[d] >= since && place_of_datacenter[d])
            reached[*place_of_datacenter[d]] = true;
    return 2 * static_cast<std::size_t>(std::ranges::count(reached, true)) > reached.size();
}

bool Assembly::asks(Instant now) const {
    const bool hears_all = std::popcount(heard) == static_cast<int>(cluster.nodes.size());
    return now < asks_until && (!hears_all || (cluster.etcd && !records_answer));
}

bool Assembly::is_pair() const {
    if (!cluster.pair) return false;
    const Peer& other = peers[cluster.peer()];
    return !other.runbook && (!other.announced || other.announced->pair);
}

bool Assembly::hears_most_places() const { return are_majority(heard); }

NodeSet Assembly::nodes_in(std::string_view datacenter) const {
    const auto place = places.find(datacenter);
    return place ? places.nodes[*place] : 0;
}

bool Assembly::are_majority(NodeSet nodes, std::string_view without) const {
    const NodeSet excluded = nodes_in(without);
    const auto counts = [&](NodeSet place) { return (place & nodes & ~excluded) != 0; };
    return 2 * std::ranges::count_if(places.nodes, counts) >
           std::ssize(places.nodes) - (excluded != 0 ? 1 : 0);
}

std::string Assembly::names(NodeSet nodes) const {
    std::vector<std::string> list;
    each_node(nodes, [&](NodeIndex n) { list.push_back(cluster.nodes[n].name); });
    return listed(list);
}

} // namespace fairway::policies
