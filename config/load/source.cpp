#include "config/load/source.hpp"

#include "config/load/kubernetes/joined_services.hpp"
#include "config/load/teams/section.hpp"
#include "config/load/zones/acme.hpp"
#include "config/load/zones/wildcards.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace fairway::load {
namespace {

/// A request that stands for any object of the cluster.
Join any_object(const std::string& cluster) {
    return {{KubernetesObject::Kind::record, {}, "any", cluster}, {}};
}

/// Weights are left out: the engine applies them without a new binding.
bool same_objects(const Party& a, const Party& b) {
    return std::ranges::equal(
        a, b, [](const Join& x, const Join& y) { return x.object == y.object && x.space == y.space; });
}

/// Without an `order`, joined datacenters follow those of the file, by name.
std::vector<std::string> join_order_of(const Node& document, const Node& service,
                                       std::vector<std::string> clusters) {
    std::vector<std::string> names;
    const Node* policy = service_key(document, service, "policy");
    if (const Node* order = policy ? policy->find("order") : nullptr) {
        for (const Node& datacenter : order->items) names.push_back(datacenter.text);
        return names;
    }
    if (const Node* endpoints = service_key(document, service, "endpoints"))
        for (const Node::Member& e : endpoints->members) names.push_back(e.key.text);
    std::ranges::sort(clusters);
    names.insert(names.end(), clusters.begin(), clusters.end());
    return names;
}

} // namespace

Source::Source(Node document, const std::filesystem::path& file, Diagnostics found)
    : document_(std::move(document)), found_(std::move(found)), rules_(document_, found_) {
    b_.file = file.string();
    b_.model.file = std::filesystem::absolute(file).lexically_normal().string();
}

template<class F> Diagnostics Source::apart(Diagnostics::Faults faults, F step) {
    Diagnostics outer = std::exchange(found_, Diagnostics(faults));
    step();
    return std::exchange(found_, std::move(outer));
}

/// An open service stays in the document as it is without joins. If it then has nothing to answer, it exists
/// only while an object has joined it.
void Source::set_open_services_aside() {
    if (!document_.find("kubernetes")) return;
    for (Node::Member& section : document_.members)
        if (section.key.text == "services")
            for (Node::Member& s : std::exchange(section.value.members, {})) {
                const std::string text = service_name(s.key.text);
                const auto name = Name::parse(text);
                const bool open = is_open(document_, s.value);
                const bool joinable = open && name && rules_.is_configured(text);
                if (joinable) open_.emplace(*name, s);
                if (!open || add_party(document_, s.value, {}) || !joinable)
                    section.value.members.push_back(std::move(s));
            }
}

void Source::add_pattern(const Name& name, Node service) {
    const Node* endpoints = service_key(document_, service, "endpoints");
    Party all;
    for (const std::string& cluster : rules_.clusters())
        if (const Node* own = endpoints ? endpoints->find(cluster) : nullptr; !own || !has_source(*own))
            all.push_back(any_object(cluster));
    add_party(document_, service, all);
    apart(found_.faults(), [&] { read_service(name, {{}, std::move(service)}, b_); });
    b_.patterns.push_back(std::move(b_.model.services.back()));
    b_.model.services.pop_back();
    b_.services.pop_back();
}

std::shared_ptr<Model> Source::bind(const std::vector<Join>& joins, Diagnostics& problems) {
    set_open_services_aside();
    const Mapping file(document_, "", found_);
    read_datacenters(file, b_); // everything else refers to them
    read_settings(file, b_);
    read_checks(file, b_);
    note_zone_names(file, b_);
    note_private_countries(file, b_);
    read_teams(file, b_);
    read_services(file, b_);
    apart(found_.faults(), [&] { note_team_policies(b_); });
    read_rules(file, b_);
    for (const auto& [name, member] : open_) add_pattern(name, member.value);
    for (const JoinRules::Rule& rule : rules_.all())
        for (const std::string& text : rule.names)
            if (const auto name = Name::parse(text))
                add_pattern(*name, service_from(rule.use, any_object("")));
    read_clients(file, b_); // after the services: only what their policies ask about tells clients apart
    read_zones(file, b_); // after the services: they must not collide, and the smallest TTL bounds the SOA's
    if (b_.patterns.empty()) {
        read_groups(file, b_);
    } else {
        for (std::size_t i = 0; i < b_.services.size(); ++i)
            configured_.try_emplace(b_.model.services[i].name, Bound{b_.model.services[i], b_.services[i]});
        for (const auto& [name, member] : open_)
            if (const auto open = configured_.find(name); open != configured_.end())
                open->second.service.join_order = join_order_of(document_, member.value, rules_.clusters());
        index_records();
        if (found_.ok()) review_joinable_services();
        admit(found_.ok() ? joins : std::vector<Join>());
    }
    review(b_);
    review_wildcards(b_);
    add_acme_records(b_);
    review_teams(file, rules_, b_);
    if (!b_.model.teams.empty()) teams_ = std::make_shared<TeamBinder>(b_, document_, found_);
    split_families(b_);
    b_.services = std::vector<ServiceNotes>(); // they are not of the halves, and a join makes its own
    for (Node::Member& section : document_.members)
        if (section.key.text == "services" || section.key.text == "zones") section.value = {};
    problems = std::exchange(found_, Diagnostics(found_.faults()));
    return problems.ok() ? std::make_shared<Model>(std::exchange(b_.model, {})) : nullptr;
}

void Source::join(Model& model, const std::vector<Join>& joins, Diagnostics& problems) {
    std::swap(b_.model, model);
    problems = apart(Diagnostics::Faults::leave_out, [&] {
        remove_acme_records(b_);
        index_records();
        admit(joins);
        apart(Diagnostics::Faults::leave_out,
              [&] { settle_services(b_); }); // bind() has reported the problems
        add_acme_records(b_);
        split_families(b_);
    });
    std::swap(b_.model, model);
}

void Source::read_data_files(Model& model, Diagnostics& problems) {
    std::swap(b_.model, model);
    b_.model.clients = Clients{.lists = b_.model.clients->lists};
    const std::set<std::string> known = std::exchange(b_.geoip_gaps, {});
    problems = apart(found_.faults(), [&] { read_clients(Mapping(document_, "", found_), b_); });
    for (const std::string& gap : b_.geoip_gaps) // the wrong edition of a database has been deployed
        if (!known.contains(gap)) problems.error({b_.file}, gap);
    if (!problems.ok()) b_.geoip_gaps = known;
    std::swap(b_.model, model);
}

/// The loader may have replaced the keys of a zone since the last call, which moves its other records.
void Source::index_records() {
    by_owner_.resize(b_.model.zones.size());
    for (std::size_t z = 0; z < by_owner_.size(); ++z) {
        const Records& records = b_.model.zones[z].records;
        const auto owner = [&](std::uint32_t i) { return as_chars(records[i].owner); };
        auto& index = by_owner_[z];
        if (index.size() == records.size() && std::ranges::is_sorted(index, {}, owner)) continue;
        index.resize(records.size());
        std::iota(index.begin(), index.end(), 0U);
        std::ranges::sort(index, {}, owner);
    }
}

/// Why the zones have no room for the service; empty if they have.
std::string Source::collision(const Service& s) const {
    const auto z = b_.zone_of(s.name);
    if (!z) return s.name.to_string() + " lies in none of the zones";
    const Zone& zone = b_.model.zones[*z];
    const auto owner = [&](std::uint32_t i) { return as_chars(zone.records[i].owner); };
    const bool cname =
        std::ranges::any_of(s.endpoints, [](const Endpoint& e) { return e.cname.has_value(); });
    for (Name n = s.name;; n = n.parent()) {
        for (const std::uint32_t i : std::ranges::equal_range(by_owner_[*z], as_chars(n.wire()), {}, owner)) {
            const std::uint16_t type = zone.records[i].type;
            if (type == rrtype::ns && n != zone.name)
                return s.name.to_string() + " lies under the delegation " + n.to_string();
            if (n == s.name && (cname || type == rrtype::a || type == rrtype::aaaa || type == rrtype::cname))
                return s.name.to_string() + " has records of its own in the zone " + zone.name.to_string();
        }
        if (n == zone.name) return {};
    }
}

/// Makes it the only service of the model.
Diagnostics Source::read_alone(const Name& name, const Node::Member& member, bool& usable) {
    b_.model.services.clear();
    b_.services.clear();
    b_.model.groups.clear(); // they have the numbers of the previous services
    return apart(Diagnostics::Faults::refuse, [&] { usable = read_service(name, member, b_); });
}

/// No real request takes part in this review, so an annotation cannot have a configuration refused.
void Source::review_joinable_services() {
    const auto clusters_of = [&](const JoinRules::Rule& rule) {
        std::set<std::string> clusters(rules_.clusters().begin(), rules_.clusters().end());
        if (!rule.clusters.empty())
            std::erase_if(clusters, [&](const auto& c) { return std::ranges::count(rule.clusters, c) == 0; });
        return clusters;
    };
    for (const JoinRules::Rule& rule : rules_.all()) {
        const Node* templates = document_.find("templates");
        const Node* used = templates ? templates->find(rule.use) : nullptr;
        const auto name = rule.names.empty() ? std::nullopt : Name::parse(rule.names.front());
        if (used && name)
            review_joinable(*name, {*used, service_from(rule.use, any_object(""))}, clusters_of(rule));
    }
    for (const auto& [name, member] : open_) {
        std::set<std::string> clusters;
        for (const JoinRules::Rule& rule : rules_.all())
            if (rule.covers(name.to_string())) clusters.merge(clusters_of(rule));
        if (const Node* endpoints = service_key(document_, member.value, "endpoints"))
            for (const Node::Member& e : endpoints->members)
                if (has_source(e.value)) clusters.erase(e.key.text);
        review_joinable(name, member, clusters);
    }
}

/// Binds the service as if all `clusters` had joined. An error that only the objects of some clusters have is
/// left to their requests, because the service may not be meant for them.
void Source::review_joinable(const Name& name, Node::Member member, const std::set<std::string>& clusters) {
    Party party;
    for (const std::string& cluster : clusters) party.push_back(any_object(cluster));
    if (party.empty()) return;
    add_party(document_, member.value, party);
    bool usable = false;
    Diagnostics problems = read_alone(name, member, usable);
    if (problems.ok())
        problems = apart(Diagnostics::Faults::refuse,
                         [&] { settle_services(b_), review_services(b_), split_families(b_); });
    const auto fault = [&](const Place& place, const std::string& message) {
        found_.fault(place, message);
        if (template_fault_.empty()) template_fault_ = place.to_string() + ": " + message;
    };
    std::map<std::string, std::string> of_objects;
    for (const Diagnostic& d : problems.all()) {
        if (d.severity == Diagnostic::Severity::unsafe)
            found_.unsafe(d.place.line != 0 ? d.place : member.key.place(), d.message);
        if (d.severity != Diagnostic::Severity::error) continue;
        if (d.place.line != 0) fault(d.place, d.message);
        else of_objects.try_emplace(d.place.file, d.message);
    }
    const auto fails = [&](const Join& j) { return of_objects.contains(j.object.to_string()); };
    if (!std::ranges::all_of(party, fails)) return;
    const std::string object = party[0].object.to_string();
    std::string message = of_objects.at(object);
    if (const std::size_t at = message.find(object); at != std::string::npos)
        message.replace(at, object.size(), "the objects that join");
    fault(member.key.place(), message);
}

std::optional<Source::Bound> Source::bind_party(const Name& name, const Party& party) {
    const auto open = open_.find(name);
    Node::Member member = open != open_.end()
                              ? open->second
                              : Node::Member{{}, service_from(rules_.template_for(party[0]), party[0])};
    if (open == open_.end()) member.key.file = member.value.file;
    auto join_order = join_order_of(document_, member.value, rules_.clusters());
    add_party(document_, member.value, party);
    bool usable = false;
    const Diagnostics read = read_alone(name, member, usable);
    Bound bound{b_.model.services.back(), b_.services.back()};
    const Diagnostics reviewed = apart(Diagnostics::Faults::refuse, [&] {
        if (const std::string why = collision(bound.service); !why.empty()) found_.error({}, why);
        if (!usable) found_.error({}, "one of its checks is refused");
        if (read.ok()) review_services(b_), split_families(b_);
    });
    for (const Diagnostics* problems : {&read, &reviewed})
        for (const Diagnostic& d : problems->all())
            if (d.severity == Diagnostic::Severity::error) {
                for (const Join& j : party) warn_of_ignored(j, d.message, found_);
                return std::nullopt;
            }
    for (const Diagnostic& d : read.all()) found_.warning(d.place, d.message);

    Service& s = bound.service;
    s.revision = ++revision_;
    s.join_order = std::move(join_order);
    for (const Join& j : party) {
        Endpoint& e = s.endpoints[*b_.model.endpoint_in(s, j.object.cluster)];
        e.requested_weight = j.weight;
        const Node* weight = member.value.find("endpoints")->find(j.object.cluster)->find("weight");
        const bool written = weight && weight->place().file != j.object.to_string();
        if (written || has_weights(document_, member.value)) e.policy_weight = e.weight;
    }
    if (!s.weigh_joined(false))
        for (const Join& j : party)
            if (j.weight == 0)
                found_.warning({j.object.to_string()}, "it is not drained, because " + j.service +
                                                           " would have nothing left to answer");
    return bound;
}

void Source::admit(const std::vector<Join>& joins) {
    auto before = std::exchange(joined_, {});
    for (auto& [text, party] : admitted(joins, rules_, b_.model.kubernetes, found_)) {
        const auto name = Name::parse(text);
        if (!name) {
            warn_of_ignored(party[0], "it must be a single host name", found_);
        } else if (auto known = before.extract(*name);
                   known && known.mapped().bound && same_objects(known.mapped().party, party)) {
            joined_.insert(std::move(known)); // a refused party is bound again, which repeats its warnings
        } else if (!configured_.contains(*name) || open_.contains(*name)) {
            joined_.emplace(*name, Joined{party, bind_party(*name, party)});
        }
    }
    // Members of a group have to fit each other. Until they do, they keep the endpoints of the files.
    std::set<Name> unjoined;
    if (document_.find("groups") && !apart(Diagnostics::Faults::leave_out, [&] { assemble({}); }).ok())
        for (const Service& s : b_.model.services)
            if (s.group && s.revision != 0) {
                unjoined.insert(s.name);
                for (const Join& j : joined_.at(s.name).party)
                    warn_of_ignored(j,
                                    "the services of the group " + b_.model.groups[*s.group].name +
                                        " would not fit each other",
                                    found_);
            }
    assemble(unjoined);
}

void Source::assemble(const std::set<Name>& unjoined) {
    std::map<Name, const Bound*> all;
    for (const auto& [name, bound] : configured_) all[name] = &bound;
    for (const auto& [name, joined] : joined_)
        if (joined.bound && !unjoined.contains(name)) all[name] = &*joined.bound;
    b_.model.services.clear();
    b_.services.clear();
    b_.model.groups.clear();
    for (const auto& [name, bound] : all) {
        b_.model.services.push_back(bound->service);
        b_.services.push_back(bound->notes);
    }
    read_groups(Mapping(document_, "", found_), b_);
}

} // namespace fairway::load
