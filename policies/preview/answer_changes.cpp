#include "policies/preview/answer_changes.hpp"

#include "config/enclosing.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace fairway::policies {

namespace {

/// Clients that are of one class before and of one class after.
struct Kind {
    ClientClassIndex before = 0, after = 0;
    std::optional<Prefix> network; ///< one of theirs; unset: those of whom nothing is known
    std::size_t networks = 0;
};

ClientClassIndex class_in(const Clients::Network* network) {
    return network ? network->client_class : ClientClassIndex{0};
}

std::vector<Kind> kinds_of(const Clients& before, const Clients& after) {
    std::vector<Prefix> all;
    for (const Clients* c : {&before, &after})
        for (const Clients::Network& n : c->networks) all.push_back(n.prefix);
    std::ranges::sort(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    std::map<std::pair<ClientClassIndex, ClientClassIndex>, Kind> kinds;
    kinds[{0, 0}] = {};
    Enclosing old_networks(before.networks), new_networks(after.networks);
    for (const Prefix& p : all) {
        const std::pair key{class_in(old_networks.of(p)), class_in(new_networks.of(p))};
        Kind& k = kinds.try_emplace(key, Kind{key.first, key.second, p, 0}).first->second;
        ++k.networks;
    }
    std::vector<Kind> list;
    for (const auto& [key, kind] : kinds) list.push_back(kind);
    return list;
}

std::set<std::string> harmed_services(const Report& report) {
    std::set<std::string> services;
    for (const Alarm& a : report.alarms)
        if (a.harms_clients) services.insert(a.service);
    return services;
}

/// One side of the comparison.
struct Side {
    const Engine& engine;
    Report report;
    std::set<std::string> harmed = harmed_services(report);

    std::string answer(ServiceIndex s, ClientClassIndex client) const;
};

/// The choices of a class and their weights, and how one is come by.
struct Drawn {
    std::string how;
    std::map<std::uint16_t, double> weights;
};

Drawn drawn_from(const AnswerPlan& plan, ClientClassIndex client) {
    Drawn d;
    const auto of_client = [&] {
        return client < plan.by_client.size() ? plan.by_client[client] : std::uint16_t{0};
    };
    if (plan.kind == AnswerPlan::Kind::by_client) d.weights[of_client()] = 1;
    else if (plan.kind == AnswerPlan::Kind::draw)
        for (std::uint16_t i = 0; i < plan.choices.size(); ++i) d.weights[i] = plan.choices[i].weight;
    else if (!plan.pools.empty()) {
        const Pool& pool = plan.pools[std::min<std::size_t>(of_client(), plan.pools.size() - 1)];
        d.how = pool.how == Pool::How::all ? "all of " : pool.how == Pool::How::stick ? "sticky " : "";
        for (const Pool::Member& m : pool.members) d.weights[m.choice] += m.weight;
    }
    std::erase_if(d.weights, [](auto& w) { return w.second == 0; });
    return d;
}

std::string Side::answer(ServiceIndex s, ClientClassIndex client) const {
    const AnswerPlan& plan = engine.plan(s);
    if (plan.kind == AnswerPlan::Kind::servfail) return "SERVFAIL";
    if (plan.kind == AnswerPlan::Kind::nodata) return "NODATA";
    const Model& model = engine.model();
    const Drawn drawn = drawn_from(plan, client);
    double all = 0;
    for (const auto& [choice, weight] : drawn.weights) all += weight;
    std::map<std::string, std::string> parts; // by datacenter: the order of a plan may differ between models
    for (const auto& [i, weight] : drawn.weights) {
        const Choice& k = plan.choices[i];
        std::string where = k.endpoint == no_endpoint
                                ? "no datacenter"
                                : model.datacenter_of(model.services[s], k.endpoint).name;
        if (drawn.weights.size() > 1 && drawn.how != "all of ")
            where += " " + std::to_string(std::lround(100 * weight / all)) + " %";
        std::string addresses = k.cname ? k.cname->to_string() + "." : "";
        for (const IpAddress& a : k.addresses) addresses += (addresses.empty() ? "" : ", ") + a.to_string();
        parts[where + " (" + addresses + ")"];
    }
    std::string text = drawn.how;
    for (const auto& [part, unused] : parts) text += (text == drawn.how ? "" : ", ") + part;
    return text;
}

std::string clients_text(const Kind& k) {
    if (!k.network) return "";
    return k.network->to_string() +
           (k.networks > 1 ? " and " + std::to_string(k.networks - 1) + " more" : "");
}

/// The service on one side, if it is there.
struct Found {
    const Side& side;
    std::optional<ServiceIndex> index;

    const ServiceReport* report() const { return index ? &side.report.services[*index] : nullptr; }
    std::string answer(ClientClassIndex client) const { return index ? side.answer(*index, client) : ""; }
    std::string preferred() const { return index ? report()->preferred : ""; }
    bool fails() const { return side.harmed.contains(report()->name); }
    std::uint32_t ttl() const { return index ? report()->ttl : 0; }
};

/// Kinds of clients whose answers change alike share a line.
std::vector<AnswerChanges::Line> lines_of(const Found& before, const Found& after,
                                          std::span<const Kind> kinds) {
    const bool all_differ = before.ttl() != after.ttl() || before.preferred() != after.preferred();
    std::map<std::pair<std::string, std::string>, Kind> changes;
    std::set<std::pair<std::string, std::string>> all;
    for (const Kind& k : kinds) {
        const std::pair change{before.answer(k.before), after.answer(k.after)};
        all.insert(change);
        if (change.first == change.second && !all_differ) continue;
        const auto [known, fresh] = changes.try_emplace(change, k);
        if (!fresh) known->second.networks += k.networks;
    }
    const auto why = [&](const std::string& answer) -> std::string {
        if (!after.index) return "The configuration does not have it any more.";
        // The reason of a service explains the answer for an unknown client.
        return answer == after.answer(0) ? after.report()->reason
                                         : "The policy chooses it for these clients.";
    };
    std::vector<AnswerChanges::Line> lines;
    for (const auto& [change, kind] : changes)
        lines.push_back({.service = (after.index ? after : before).report()->name,
                         .clients = all.size() > 1 ? clients_text(kind) : "",
                         .before = change.first,
                         .after = change.second,
                         .preferred_before = before.preferred(),
                         .preferred_after = after.preferred(),
                         .ttl_before = before.ttl(),
                         .ttl_after = after.ttl(),
                         .why = why(change.second)});
    return lines;
}

/// An address that the new plan answers, and that is now beside a standby and not beside the primary.
std::optional<std::pair<IpAddress, std::string>> answered_beside_standby(const Found& before,
                                                                         const Found& after) {
    const Model& was = before.side.engine.model();
    const Service& service = was.services[*before.index];
    const auto& followed = before.report()->followed;
    const auto primary = followed ? was.endpoint_in(service, followed->datacenter) : std::nullopt;
    if (!primary || !after.report()->followed) return std::nullopt;
    const auto has = [&](EndpointIndex e, const IpAddress& a) {
        return std::ranges::count(service.endpoints[e].addresses, a) > 0;
    };
    for (const Choice& choice : after.side.engine.plan(*after.index).choices)
        for (const IpAddress& address : choice.addresses)
            for (EndpointIndex e = 0; e < service.endpoints.size(); ++e)
                if (has(e, address) && !has(*primary, address))
                    return std::pair(address, was.datacenter_of(service, e).name);
    return std::nullopt;
}

/// Empty if the service is new, is removed, fails already, or keeps working.
std::string harm_to(const Found& before, const Found& after) {
    if (!before.index || !after.index || before.fails()) return {};
    if (after.fails()) return "it works now, and its clients would fail. " + after.report()->reason;
    const auto misplaced = answered_beside_standby(before, after);
    if (!misplaced) return {};
    return "its clients would be sent to " + misplaced->first.to_string() +
           ", which is now beside the standby in " + misplaced->second +
           ", although nothing is promoted. If this file corrects such a mistake, install it and run "
           "`fairwayctl reload`, or give Ansible fairway_verify=false";
}

} // namespace

AnswerChanges answer_changes(const Engine& running, const ModelPtr& next, Now now,
                             const ProbeResults& probed) {
    Replica as_it_is(running, now), reloaded(as_it_is);
    AnswerChanges out;
    out.assumed = reloaded.reload(next, probed);
    const Side before{as_it_is.engine(), as_it_is.runs()}, after{reloaded.engine(), reloaded.runs()};
    const Model &was = before.engine.model(), &is = after.engine.model();
    const auto kinds = kinds_of(*was.clients, *is.clients);
    std::set<std::string> names;
    for (const Side* side : {&before, &after})
        for (const ServiceReport& r : side->report.services) names.insert(r.name);
    for (const std::string& name : names) {
        const Found old_service{before, was.find_titled(name)}, new_service{after, is.find_titled(name)};
        if (std::string harm = harm_to(old_service, new_service); !harm.empty())
            out.harms.push_back({name, std::move(harm)});
        auto lines = lines_of(old_service, new_service, kinds);
        out.same += lines.empty();
        std::ranges::move(lines, std::back_inserter(out.lines));
    }
    return out;
}

} // namespace fairway::policies
