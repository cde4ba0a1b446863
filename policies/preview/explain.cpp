// Why a client gets the answer it gets: the same stages as a turn, each with what it kept and dropped.
#include "config/enclosing.hpp"
#include "config/rendezvous.hpp"
#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/choose/by_network.hpp"
#include "policies/choose/served.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/answer/load.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/watchers/troubles.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

ClientClassIndex class_of(const Clients& clients, const std::optional<IpAddress>& client,
                          std::optional<Prefix>& by) {
    const Clients::Network* best =
        client ? closest_network(clients.networks, network_of(*client, client->bits())) : nullptr;
    if (best) by = best->prefix;
    return best ? best->client_class : ClientClassIndex{0};
}

class Explainer {
  public:
    Explainer(const ServiceState& s, const ServiceContext& c, Explanation& out) : s_(s), c_(c), out_(out) {}

    void tiers() {
        for (EndpointIndex e = 0; e < s_.endpoints.size(); ++e) {
            const EndpointState& state = s_.endpoints[e];
            if (const std::string source = c_.service.endpoints[e].source(); !source.empty())
                line("addresses", dc(e), "kept", "its addresses are those of " + source);
            tier("application", e, c_.bound[e].application, state.assessment.application);
            tier("stateful", e, c_.bound[e].stateful, state.assessment.stateful);
            if (state.excluded) line("override", dc(e), "dropped", unfit_reason(s_, c_, e));
            if (state.delays.damping.suppressed && state.readiness == Readiness::ready)
                line("damping", dc(e), state.delays.last_resort ? "kept" : "dropped",
                     unfit_reason(s_, c_, e));
            if (c_.service.load) load(e);
            if (state.group.verdict == Readiness::unready && state.readiness == Readiness::ready)
                line("group", dc(e), state.group.only_braked ? "kept" : "dropped", state.group.reason);
            if (state.brake.keeps)
                line("brake", dc(e), "kept",
                     "it is unhealthy, but stays in rotation, because too many sites would be out");
            if (state.ramp.step) ramp(e);
            if (state.kept < 1)
                line("override", dc(e), "limited", percent(1 - state.kept) + " of its traffic is drained");
            for (const IpAddress& a : state.drained)
                line("override", dc(e), "limited", "its address " + a.to_string() + " is drained");
            if (c_.service.endpoints[e].backup && state.fit) {
                const bool used = std::ranges::count(s_.plan.choices, e, &Choice::endpoint) > 0;
                line("policy", dc(e), used ? "kept" : "dropped",
                     "it is a backup, for when no other site is healthy");
            }
        }
    }

    void policy() {
        if (s_.pair.abstains_since) return line("policy", "", "dropped", abstention_text(s_, c_).prose);
        if (!s_.start.served())
            return line(
                "policy", "", "undecided",
                s_.plan.undecided       ? "nothing is decided yet. A client waits for 2 seconds at most"
                : s_.start.keeps_plan() ? "the answer from before the reload stays until the new checks pass"
                : s_.start.opening()->provisional ? "DNS answers with the sites whose checks pass. A "
                                                    "preferred one takes over when its checks pass"
                                                  : "nothing is decided yet. DNS repeats its last answer, or "
                                                    "answers with the sites that may be healthy");
        if (s_.frozen) {
            const Override* f = freezing_override(c_);
            line("policy", "", "kept",
                 (f ? deed(*f, "it", c_.now.wall) + " The" : "Changes are frozen, so the") +
                     std::string(" answer stays as it was."));
        }
        if (!has_family(c_.service))
            return line("policy", "", "dropped",
                        "no site has an address of this family, so the answer is empty (NODATA)");
        if (s_.outage.all_excluded) return line("policy", "", "dropped", all_excluded_text());
        if (s_.outage.all_down) return line("policy", "", "kept", outage_text(s_, c_).text());
        if (const Override* o = weighing(c_.model, c_.service, c_.overrides, c_.now.wall))
            line("override", "", "kept", deed(*o, "the service", c_.now.wall));
        if (c_.service.follows_primary()) return followed();
        if (s_.latch.active)
            line("policy", dc(*s_.latch.active), "kept",
                 s_.latch.awaiting_failback
                     ? "the service stays here, although a preferred site is healthy again. " +
                           how_to_return(s_, c_)
                     : "the service stays here as long as this site is healthy");
        for (EndpointIndex e = 0; s_.latch.active && e < s_.endpoints.size(); ++e)
            if (e != *s_.latch.active && s_.endpoints[e].fit)
                line("policy", dc(e), "dropped", "it stands by");
    }

    void client(const std::optional<IpAddress>& address) {
        std::optional<Prefix> by;
        ClientClassIndex k = class_of(*c_.model.clients, address, by);
        clients_ = &c_.model.clients->classes.place(k);
        const bool own =
            std::ranges::any_of(c_.service.endpoints, [](const Endpoint& e) { return !e.only_for.empty(); });
        if (!s_.plan.by_client.empty()) place(k, by);
        else if (own)
            line("client", "", "kept",
                 "every client is sent to the same site, but not to the same addresses there");
        else line("client", "", "kept", "the answer does not depend on where the client is");
        const auto has_own_addresses = [&](const Endpoint& e) {
            return addresses_for(*clients_, e.addresses, c_.service) !=
                   addresses_for({}, e.addresses, c_.service);
        };
        if (address && is_unroutable(*address) &&
            std::ranges::any_of(c_.service.endpoints, has_own_addresses))
            line("client", "", "kept",
                 "it gets no address with `networks` through a resolver whose public address is not in that "
                 "endpoint's `networks`");
        if (s_.plan.kind == AnswerPlan::Kind::pooled)
            return pool(s_.plan.pools[s_.plan.by_client.empty() ? 0 : s_.plan.by_client.at(k)], address);
        if (s_.plan.kind != AnswerPlan::Kind::by_client) return draw();
        answer(s_.plan.choices[s_.plan.by_client.at(k)], 1, "it is the first choice for clients there");
    }

  private:
    void tier(const char* stage, EndpointIndex e, std::span<const BoundCheck> checks, Readiness r) {
        const bool ready = r == Readiness::ready;
        const bool refused = std::ranges::find(s_.claims.refused, e) != s_.claims.refused.end();
        if (refused && s_.followed && stage == std::string_view("stateful"))
            return line(stage, dc(e), "dropped", refused_claim(e));
        line(stage, dc(e), ready ? "kept" : (r == Readiness::unready ? "dropped" : "undecided"),
             tier_reason(s_, c_, e, checks, r));
    }

    void ramp(EndpointIndex e) {
        const Ramp& r = c_.service.ramp;
        const EndpointState& state = s_.endpoints[e];
        const bool heeds = !std::holds_alternative<ActivePassive>(c_.service.policy) &&
                           !std::holds_alternative<All>(c_.service.policy);
        if (!heeds || *state.ramp.step >= r.steps.size()) return;
        const Duration left = std::max(state.ramp.since + r.hold - c_.now.mono, Duration{});
        line("ramp", dc(e), "limited",
             "after its return it gets " + percent(r.steps[*state.ramp.step]) + " of its share (step " +
                 std::to_string(*state.ramp.step + 1) + " of " + std::to_string(r.steps.size()) +
                 "). The next step comes in " + brief(left) + ", if its checks keep passing");
    }

    void load(EndpointIndex e) {
        const bool limited = e < s_.shedding.limits.size() && s_.shedding.limits[e] < 1;
        std::string text = load_text(s_, c_, e);
        if (const auto& mark = c_.service.load->shed_above)
            text += ". Above " + percent(*mark) + " it sheds traffic";
        line("load", dc(e), limited ? "limited" : "kept", text);
    }

    std::string refused_claim(EndpointIndex e) const {
        const auto epoch = [](const std::optional<std::uint64_t>& n) {
            return n ? "epoch " + std::to_string(*n) : std::string("no epoch");
        };
        const SiteClaim claim = claims_of(s_, c_)[e];
        return "its database reports that it is primary (" + epoch(claim.epoch) +
               (claim.system != s_.followed->system ? " of another system" : "") +
               "), but the current primary has " + epoch(s_.followed->epoch);
    }

    void followed() {
        if (!s_.followed) return line("policy", "", "undecided", "no primary database has been found yet");
        const char* why = !s_.claims.primaries.empty()
                              ? "split brain: two databases accept writes. Traffic stays here"
                          : s_.absence.no_primary ? "no database accepts writes. Traffic stays here"
                                                  : "it has the primary database";
        line("policy", dc(s_.followed->endpoint), "kept", why);
    }

    void place(ClientClassIndex k, const std::optional<Prefix>& by) {
        const ClientClass clients = c_.model.clients->classes[k];
        line("client", "", "kept",
             by ? "the client is in the network " + by->to_string() + known_of(clients)
                : "the client is in no known network. As the subnet of a query it counts as its resolver");
        if (k != 0 && !clients.has_place() && round_trips_of(c_.service) != RoundTrips::decide)
            line("client", "", "kept",
                 "only its round trips are known. As the subnet of a query it has the place of its resolver");
        if (s_.outage.all_down || s_.outage.all_excluded || s_.frozen || !s_.start.served()) return;
        auto* geo = std::get_if<Geo>(&c_.service.policy);
        if (geo && !geo->branches.empty()) return branches(*geo, "", k);
        const auto list = candidates(s_, c_);
        const Pool got = pick(c_.service.policy, {c_.model, c_.service, list}, k);
        compare(c_.service.policy, list, got, k);
    }

    /// Each site that one policy could have answered, and what speaks for or against it.
    void compare(const Policy& policy, std::span<const Candidate> list, const Pool& got, ClientClassIndex k) {
        for (const Candidate& candidate : list) {
            const EndpointIndex e = candidate.endpoint;
            const bool in = std::ranges::any_of(got.members, [&](auto& m) { return m.choice == e; });
            std::string why = against(policy, candidate, in, k);
            if (!why.empty()) line("policy", dc(e), in ? "kept" : "dropped", why);
        }
        if (auto* latency = std::get_if<Latency>(&policy)) margin(*latency, list, got, k);
    }

    std::string against(const Policy& policy, const Candidate& k, bool in, ClientClassIndex clients) const {
        if (!k.usable)
            return (s_.endpoints[k.endpoint].excluded ? "It is out of rotation: " : "It is unhealthy: ") +
                   unfit_reason(s_, c_, k.endpoint);
        const auto behind = [&](const std::string& clause) {
            std::string text = k.fit ? "" : "It is unhealthy, and ranks after the healthy sites.";
            add_sentence(text, clause);
            return text;
        };
        auto* geo = std::get_if<Geo>(&policy);
        if (std::holds_alternative<Latency>(policy) && !includes(policy, k.endpoint))
            return "`datacenters` does not name it";
        if (!in && c_.service.endpoints[k.endpoint].backup) return {};
        if (std::holds_alternative<Latency>(policy) || (geo && geo->branches.empty()))
            return behind(distance_text(c_.model, c_.model.clients->classes[clients],
                                        c_.service.endpoints[k.endpoint].datacenter));
        if (in) return {};
        if (auto* p = std::get_if<ActivePassive>(&policy)) {
            const bool named = std::ranges::find(p->order, k.endpoint) != p->order.end();
            return behind(named ? "it comes later in the order" : "the order does not name it");
        }
        return behind("it has no weight here");
    }

    /// A site whose samples are better, but not by enough to overrule the distance.
    void margin(const Latency& policy, std::span<const Candidate> list, const Pool& got, ClientClassIndex k) {
        const Pool best = pick(Latency{0ms, 0, policy.datacenters}, {c_.model, c_.service, list}, k);
        if (best.members.empty() || got.members.empty() || best.members[0].choice == got.members[0].choice)
            return;
        line("policy", dc(got.members[0].choice), "kept",
             "the samples of " + dc(best.members[0].choice) + " are better, but by less than the margin (" +
                 brief(policy.margin_absolute) + " or " + percent(policy.margin_relative) +
                 ", the larger one)");
    }

    /// The branches down to the one that answers.
    void branches(const Geo& policy, const std::string& above, ClientClassIndex k) {
        const auto list = candidates(s_, c_);
        for (std::size_t i = 0; i < policy.branches.size(); ++i) {
            const Branch& b = policy.branches[i];
            const std::string name = above + "branch " + std::to_string(i + 1);
            const std::string what = name + " (" + to_string(b.policy) + ")";
            if (!matches(b.whom, c_.model.clients->classes[k])) {
                line("policy", "", "dropped", what + " is for other clients");
                continue;
            }
            if (b.strict) line("policy", "", "kept", what + " is strict: its clients get no other site");
            Pool got = pick(b.policy, {c_.model, c_.service, list}, k);
            if (std::ranges::any_of(got.members,
                                    [&](auto& m) { return m.choice != no_endpoint && list[m.choice].fit; })) {
                line("policy", "", "kept", what + " matches, and has a healthy site");
                auto* inner = std::get_if<Geo>(&b.policy);
                if (inner && !inner->branches.empty()) branches(*inner, name + ", ", k);
                else compare(b.policy, list, got, k);
                return;
            }
            line("policy", "", "dropped", what + " matches, but none of its sites is healthy");
            if (b.strict || is_confined(b.policy, c_.model.clients->classes[k])) return;
        }
        if (!policy.branches.empty())
            line("policy", "", "kept", above + "no branch is left. The first healthy site is used");
    }

    static std::string known_of(const ClientClass& k) {
        std::string text;
        auto add = [&](const char* what, const std::string& word) {
            if (!word.empty()) text += std::string(", ") + what + " " + word;
        };
        add("region", k.region);
        for (const std::string& region : k.subregions) add("region", region);
        add("country", k.country);
        add("continent", k.continent);
        if (k.asn) add("AS", std::to_string(k.asn));
        return text;
    }

    void pool(const Pool& pool, const std::optional<IpAddress>& client) {
        double total = 0;
        for (const Pool::Member& m : pool.members) total += m.weight;
        const bool sticks = pool.how == Pool::How::stick && client;
        std::size_t stuck = 0;
        const std::uint64_t network = sticks ? sticky_network(*client) : 0;
        auto rank = [&](std::size_t i) {
            return rendezvous_rank(network, pool.members[i].key, pool.members[i].weight);
        };
        for (std::size_t i = 1; sticks && i < pool.members.size(); ++i)
            if (rank(i) < rank(stuck)) stuck = i;
        for (std::size_t i = 0; i < pool.members.size(); ++i) {
            const Choice& k = s_.plan.choices[pool.members[i].choice];
            const double p = pool.members[i].weight / total;
            if (pool.how == Pool::How::all) answer(k, 1, "every healthy site is in the answer");
            else if (!sticks) answer(k, p, drawn(p));
            else if (i == stuck) answer(k, 1, "the client's network sticks to it");
        }
    }

    /// A family that the site lacks is given by the next one in the client's order (stand_in.hpp).
    bool has_others(const Choice& k) const {
        if (k.endpoint == no_endpoint || s_.frozen) return false;
        const auto& own = c_.service.endpoints[k.endpoint].addresses;
        return std::ranges::any_of(
            k.addresses, [&](const IpAddress& a) { return std::ranges::find(own, a) == own.end(); });
    }

    void answer(const Choice& k, double probability, std::string why) {
        if (has_others(k)) why += ". The address family that it lacks comes from the next site";
        if (k.fails()) return line("answer", "", "none", "the answer is an error (SERVFAIL)");
        line("answer", site_of(k, c_), "chosen", why);
        const auto variants =
            variants_of(k.endpoint, addresses_for(*clients_, k.addresses, c_.service), c_.service);
        const auto select =
            k.endpoint == no_endpoint ? Endpoint::Select::all : c_.service.endpoints[k.endpoint].select;
        if (select != Endpoint::Select::all)
            line("answer", site_of(k, c_), "chosen",
                 select == Endpoint::Select::order ? "its first healthy address is answered"
                                                   : "one of its healthy addresses is drawn by weight");
        double total = 0;
        for (const Choice::Variant& v : variants) total += v.weight;
        for (const Choice::Variant& v : variants)
            out_.answer.push_back({site_of(k, c_), v.addresses, probability * (v.weight / total), k.cname});
    }

    static std::string drawn(double p) {
        return p == 1 ? "every client gets this answer"
                      : "it is drawn with a probability of " + std::to_string(p).substr(0, 5);
    }

    void draw() {
        const std::vector<double> share = shares(s_.plan);
        for (std::size_t i = 0; i < share.size(); ++i) answer(s_.plan.choices[i], share[i], drawn(share[i]));
        if (s_.plan.choices.empty())
            line("answer", "", "none",
                 s_.plan.kind == AnswerPlan::Kind::nodata ? "the answer is empty (NODATA)"
                                                          : "the answer is an error (SERVFAIL)");
    }

    std::string dc(EndpointIndex e) const { return c_.model.datacenter_of(c_.service, e).name; }
    void line(std::string stage, std::string subject, std::string verdict, const std::string& reason) {
        out_.lines.push_back({std::move(stage), std::move(subject), std::move(verdict), as_sentence(reason)});
    }

    const ServiceState& s_;
    const ServiceContext& c_;
    Explanation& out_;
    const ClientClass* clients_ = nullptr; ///< the one asked about
};

} // namespace

Explanation Engine::explain(ServiceIndex index, std::optional<IpAddress> client, Now now) const {
    ServiceContext c = state_->context(index, now);
    const ServiceState& s = state_->services()[index];
    Explanation out{
        .name = c.service.title(), .client = client ? client->to_string() : "", .ttl = s.plan.ttl};
    out.lines.push_back(
        {"name", "", "kept",
         c.service.family ? "Fairway balances this name. It decides IPv4 and IPv6 separately, and this is " +
                                c.service.title() + "."
                          : "Fairway balances this name."});
    Explainer explainer(s, c, out);
    explainer.tiers();
    explainer.policy();
    explainer.client(client);
    return out;
}

} // namespace fairway::policies
