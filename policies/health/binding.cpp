#include "policies/health/binding.hpp"

#include "policies/health/missing_reports.hpp"

#include "config/probe_spec.hpp"
#include "policies/health/probe_identities.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

namespace fairway::policies {

namespace {

/// A reference is believed and doubted like any target, but by no service: the defaults' rhythm is right for
/// it.
CheckPtr reference_check(bool echo) {
    static const CheckPtr connecting =
        std::make_shared<const Check>(Check{.name = "reference", .kind = TcpCheck{}});
    static const CheckPtr pinging =
        std::make_shared<const Check>(Check{.name = "reference", .kind = IcmpCheck{}});
    return echo ? pinging : connecting;
}

/// Whether a failure of the check can count against the expression.
bool should_pass(const Expression& e, CheckIndex check, bool negated = false) {
    if (!e.required) return false;
    if (e.op == Expression::Op::check) return e.check == check && !negated;
    const bool below = negated != (e.op == Expression::Op::negate);
    return std::ranges::any_of(e.operands, [&](const Expression& o) { return should_pass(o, check, below); });
}

unsigned rank_of(const Service& service, EndpointIndex e) {
    const auto* p = std::get_if<ActivePassive>(&service.policy);
    return p ? static_cast<unsigned>(std::ranges::find(p->order, e) - p->order.begin()) : 0;
}

/// Otherwise a short break of this node's uplink would look like the silence of the other sites.
bool can_tell_own_fault(const Model& model) {
    std::set<std::string_view> locations;
    for (const auto& node : model.cluster.nodes) locations.insert(node.datacenter);
    return !model.self_doubt.references.empty() || locations.size() >= 3;
}

class Binder {
  public:
    explicit Binder(const Model& model) : model_(model) {}

    Binding run(const std::set<RetiredAddress>& retired) && {
        for (const Service& s : model_.services) bind(s);
        for (const SocketAddress& r : model_.self_doubt.references)
            result_.references.push_back(slot({.check = reference_check(r.port == 0),
                                               .target = r.ip,
                                               .port = r.port,
                                               .detection = Detection::compared}));
        for (const RetiredAddress& r : retired) result_.retired[r].application = bind(r);
        number_databases();
        rank_members();
        return std::move(result_);
    }

  private:
    void bind(const Service& s) {
        auto& endpoints = result_.services.emplace_back();
        for (const Endpoint& e : s.endpoints) {
            BoundEndpoint bound;
            const bool looked_at = is_checked(s, e);
            if (s.application && looked_at) bound.application = bind(s, e, *s.application, true);
            if (!s.stateful) mark_sole_reports(bound.application, model_);
            if (s.stateful && looked_at) bound.stateful = bind(s, e, *s.stateful, false);
            if (s.load) bound.load = load_of(s, e, s.load->from);
            endpoints.push_back(std::move(bound));
        }
    }

    std::vector<BoundCheck> bind(const Service& s, const Endpoint& e, const Expression& expression,
                                 bool application) {
        std::vector<BoundCheck> bound;
        for (CheckIndex c : checks_of(expression)) {
            BoundCheck b{.check = c, .per_address = application && !e.targets.contains(c)};
            b.should_pass = should_pass(expression, c);
            b.for_readers = b.should_pass && model_.checks[c]->requirements.role == Role::standby &&
                            !s.follows_primary() && s.hooks.empty();
            for (ProbeSpec& p : probe_specs(model_, s, e, c)) {
                p.stateful = !application;
                p.borrowed = b.per_address && e.borrows();
                if (application && b.should_pass) p.detection = detection_of(s, *p.check);
                b.members.push_back(slot(std::move(p)));
            }
            bound.push_back(std::move(b));
        }
        return bound;
    }

    /// An address whose endpoint is gone is probed like those of the first one, and has no datacenter.
    std::vector<BoundCheck> bind(const RetiredAddress& r) {
        const Service& s = model_.services[r.service];
        Endpoint e = s.endpoints[r.endpoint.value_or(0)];
        if (!s.application || !is_checked(s, e) || !e.unchecked_addresses.empty()) return {};
        e.addresses = {r.address};
        std::vector<BoundCheck> bound;
        for (const CheckIndex c : checks_of(*s.application)) {
            const CheckKind& kind = model_.checks[c]->kind;
            if (e.targets.contains(c) || std::holds_alternative<PushCheck>(kind) ||
                std::holds_alternative<PrometheusCheck>(kind))
                continue;
            ProbeSpec spec = probe_specs(model_, s, e, c).front();
            if (!r.endpoint) spec.datacenter.clear();
            bound.push_back({c, true, {slot(std::move(spec))}, should_pass(*s.application, c)});
        }
        return bound;
    }

    /// Its targets; else the site as a whole where somebody else is asked about it; else each address.
    std::vector<MemberSlot> load_of(const Service& s, const Endpoint& e, CheckIndex c) {
        const CheckKind& kind = model_.checks[c]->kind;
        const auto* asking = std::get_if<PrometheusCheck>(&kind);
        const bool by_address = asking && (asking->query.find("$address") != std::string::npos ||
                                           asking->query.find("$port") != std::string::npos);
        const bool of_site = std::holds_alternative<PushCheck>(kind) || (asking && !by_address);
        Endpoint aimed = e;
        if (of_site && !e.targets.contains(c))
            aimed.targets[c] = {{model_.datacenters[e.datacenter].name, std::nullopt}};
        std::vector<MemberSlot> members;
        for (ProbeSpec& p : probe_specs(model_, s, aimed, c)) {
            p.detection = detection_of(s, *p.check);
            members.push_back(slot(std::move(p)));
        }
        return members;
    }

    Detection detection_of(const Service& s, const Check& check) const {
        if (!s.moves_freely || !probes_network(check.kind)) return Detection::fixed;
        return can_tell_own_fault_ && !check.timing.has_tolerance ? Detection::overlapping : Detection::compared;
    }

    void number_databases() {
        std::unordered_map<std::string, std::uint32_t> numbers;
        for (const auto& endpoints : result_.services) {
            std::set<std::uint32_t> own;
            for (const BoundEndpoint& e : endpoints)
                for (const BoundCheck& b : e.stateful)
                    for (const MemberSlot m : b.members) {
                        const auto next = static_cast<std::uint32_t>(numbers.size());
                        own.insert(numbers.try_emplace(track_name(result_.probes[m]), next).first->second);
                    }
            result_.databases.emplace_back(own.begin(), own.end());
        }
    }

    void rank_members() {
        std::vector<unsigned>& ranks = result_.ranks;
        ranks.assign(result_.probes.size(), ~0U);
        for (ServiceIndex s = 0; s < model_.services.size(); ++s)
            for (EndpointIndex e = 0; e < result_.services[s].size(); ++e) {
                const BoundEndpoint& bound = result_.services[s][e];
                const unsigned rank = rank_of(model_.services[s], e);
                for (const auto* tier : {&bound.application, &bound.stateful})
                    for (const BoundCheck& b : *tier)
                        for (const MemberSlot m : b.members) ranks[m] = std::min(ranks[m], rank);
            }
    }

    MemberSlot slot(ProbeSpec spec) {
        auto [it, fresh] =
            slots_.try_emplace(identities_.of(spec), static_cast<MemberSlot>(result_.probes.size()));
        if (fresh) {
            result_.probes.push_back(std::move(spec));
            return it->second;
        }
        ProbeSpec& shared = result_.probes[it->second];
        shared.followed |= spec.followed;
        shared.borrowed &= spec.borrowed;
        shared.detection = std::min(shared.detection, spec.detection);
        return it->second;
    }

    const Model& model_;
    const bool can_tell_own_fault_ = can_tell_own_fault(model_);
    Binding result_;
    ProbeIdentities identities_;
    std::unordered_map<std::string, MemberSlot> slots_;
};

void collect(const Expression& e, std::vector<CheckIndex>& into) {
    if (e.op == Expression::Op::check) {
        if (std::ranges::find(into, e.check) == into.end()) into.push_back(e.check);
        return;
    }
    for (const Expression& o : e.operands) collect(o, into);
}

} // namespace

/// What tells one database from another: where it listens. Of what has no port of its own, a program or a report,
/// the whole question.
std::string track_name(const ProbeSpec& spec) {
    const bool listens = spec.port != 0 && !std::holds_alternative<ExecCheck>(spec.check->kind);
    return listens ? spec.target_text() : spec.key();
}

Binding bind(const Model& model, const std::set<RetiredAddress>& retired) {
    return Binder(model).run(retired);
}

BoundModel::BoundModel(ModelPtr configured) : model(std::move(configured)) {
    const auto borrows = [](auto& s) { return std::ranges::any_of(s.endpoints, &Endpoint::borrows); };
    if (std::ranges::none_of(model->services, borrows)) binding = policies::bind(*model);
}

std::vector<CheckIndex> checks_of(const Expression& e) {
    std::vector<CheckIndex> checks;
    collect(e, checks);
    return checks;
}

} // namespace fairway::policies
