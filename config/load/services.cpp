#include "config/load/draft.hpp"
#include "config/load/idna.hpp"
#include "config/text.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

constexpr std::string_view services_path = "services.*";

/// The service's own keys, and those of its template that it does not have.
std::vector<Mapping::Entry> entries_of(const Node& service, const Node* common) {
    std::vector<Mapping::Entry> out;
    for (const Node::Member& m : service.members) out.push_back({m.key.text, m.key.place(), &m.value});
    if (!common) return out;
    for (const Node::Member& m : common->members)
        if (!service.find(m.key.text) && m.key.text != "use")
            out.push_back({m.key.text, m.key.place(), &m.value});
    return out;
}

void read_templates(const Mapping& file, Binding& b) {
    const Node* n = file.get("templates");
    if (!n) return;
    const Mapping m(*n, "templates", b.problems);
    for (const auto& e : m.entries()) {
        b.templates.emplace(e.name, e.value);
        if (!e.value->is_mapping()) {
            wrong(*e.value, *find_key("templates.*"), b.problems);
            continue;
        }
        if (const Node* use = e.value->find("use"))
            b.problems.error(use->place(), "a template cannot use another");
        Mapping(e.place, entries_of(*e.value, nullptr), services_path, b.problems,
                Mapping::Extent::part); // for its keys
    }
}

const Node* template_of(const Node& service, Binding& b) {
    const Node* use = service.find("use");
    if (!use) return nullptr;
    if (auto it = b.templates.find(use->text); use->is_scalar() && it != b.templates.end())
        return it->second->is_mapping() ? it->second : nullptr;
    b.problems.error(use->place(),
                     use->is_scalar()
                         ? "there is no template " +
                               with_nearest(use->text, b.suggests() ? names_of(b.templates)
                                                                    : std::vector<std::string_view>())
                         : "`use` must be a template's name, but it is " + use->describe());
    return nullptr;
}

void read_tier(const Mapping& m, std::string_view key, std::optional<Expression>& out, Draft& d, Binding& b) {
    const Node* n = m.get(key);
    if (!n) return;
    out = read_expression(*n, d, b);
    if (!out) d.checks_usable = false;
}

/// A service's `endpoints` replace those of its template as a whole. A check that loses its targets in this
/// way silently probes the service's own addresses.
void review_lost_targets(const Node& service, const Node* common, const Draft& d, Binding& b) {
    const Node* own = service.find("endpoints");
    const Node* inherited = common ? common->find("endpoints") : nullptr;
    if (!own || !inherited) return;
    for (const Node::Member& endpoint : own->members) {
        const Node* replaced = inherited->find(endpoint.key.text);
        const Node* lost = replaced ? replaced->find("targets") : nullptr;
        const Node* kept = endpoint.value.find("targets");
        if (!lost) continue;
        for (const Node::Member& check : lost->members)
            if (d.used.contains(check.key.text) && !(kept && kept->find(check.key.text)))
                b.problems.warning(endpoint.key.place(),
                                   "this endpoint replaces that of the template, so the check `" +
                                       check.key.text + "` probes the service's own addresses in " +
                                       endpoint.key.text + ". Repeat the template's `targets` here");
    }
}

/// 2, or 50%.
void read_min_healthy(const Mapping& m, Service& s, Binding& b) {
    const Node* n = m.get("min_healthy");
    if (!n) return;
    const Key& said = *find_key("services.*.min_healthy");
    const bool share = n->is_scalar() && n->text.ends_with('%');
    Key as = said;
    as.type = share ? Type::share : Type::count;
    as.least = share ? 0 : 1;
    as.most = share ? 1 : 1000;
    share ? read_value(*n, as, s.min_healthy.share, b.problems)
          : read_value(*n, as, s.min_healthy.count, b.problems);
}

void read_tags(const Mapping& m, Service& s, Binding& b) {
    std::set<std::string> seen(s.tags.begin(), s.tags.end());
    for (const Node& item : m.items("tags")) {
        if (!item.is_scalar() || item.text.empty()) wrong(item, *find_key("services.*.tags.[]"), b.problems);
        else if (!seen.insert(item.text).second)
            b.problems.error(item.place(), "the tag `" + item.text + "` is given twice");
        else s.tags.push_back(item.text);
    }
}

} // namespace

bool read_service(const Name& name, const Node::Member& member, Binding& b) {
    Draft d;
    d.service.name = name;
    d.notes.name = member.key.place();
    const Node* common = template_of(member.value, b);
    const Mapping m(d.notes.name, entries_of(member.value, common), services_path, b.problems);
    Service& s = d.service;
    s.ttl = b.default_ttl;
    if (const Node* ttl = m.get("ttl")) {
        d.notes.ttl = ttl->place();
        read_ttl(*ttl, "services.*.ttl", s.ttl, b.problems);
    }
    m.choose("consistency", s.consistency,
             {{"strong", Service::Consistency::strong}, {"eventual", Service::Consistency::eventual}});
    m.read("unchecked", s.unchecked);
    m.read("reported_weights", s.reported_weights);
    bool joined = false; // by whom stands in the endpoints
    m.choose("kubernetes", joined, {{"join", true}});
    read_tags(m, s, b);
    if (const Team* team = b.model.team_of(name)) {
        s.team = team->name;
        if (std::ranges::count(s.tags, s.team) == 0) s.tags.push_back(s.team);
    }
    read_min_healthy(m, s, b);
    enum class Families { same_site, independent } families{};
    m.choose("families", families,
             {{"same_site", Families::same_site}, {"independent", Families::independent}});
    if (families == Families::independent) d.notes.families = m.get("families")->place();
    if (const auto ramp = m.section("ramp")) {
        ramp->read("steps", s.ramp.steps);
        ramp->read("hold", s.ramp.hold);
        if (!std::is_sorted(s.ramp.steps.begin(), s.ramp.steps.end()))
            b.problems.error(ramp->place_of("steps"), "each step of `ramp` must be more than the one before");
    }
    if (const auto objectives = m.section("objectives")) {
        objectives->read("rto", s.objectives.rto);
        objectives->read("rpo", s.objectives.rpo);
    }
    read_tier(m, "application", s.application, d, b);
    read_tier(m, "stateful", s.stateful, d, b);
    if (s.unchecked && m.has("application"))
        b.problems.error(m.place_of("unchecked"),
                         "`unchecked: true` and `application` exclude each other: give one of them");
    else if (s.unchecked && m.has("stateful"))
        b.problems.warning(
            m.place_of("unchecked"),
            "`unchecked: true` turns off the `stateful` check as well. To check only the database, "
            "remove it, and mark each address: `addresses: [{address: ADDRESS, unchecked: true}]`");
    if (!m.has("policy") || !m.has("endpoints")) d.notes.usable = false;
    read_load(m, d, b);
    read_endpoints(m, d, b);
    review_lost_targets(member.value, common, d, b);
    read_policy(m, d, b);
    review_load(m, d);
    read_switching(m, d, b);
    d.notes.checks_usable = d.checks_usable;
    b.model.services.push_back(std::move(s));
    b.services.push_back(std::move(d.notes));
    return d.checks_usable;
}

namespace {

void read_member(const Node::Member& member, std::map<Name, Place>& seen, Binding& b) {
    const Place place = member.key.place();
    std::string why;
    auto name = parse_host(member.key.text, why);
    if (!why.empty()) {
        b.problems.fault(place, "the service `" + member.key.text + "` " + why);
        name = Name::parse(member.key.text); // at a start: nobody asks for it, but groups may name it
    }
    if (!name || name->is_root())
        return b.problems.error(place, "`" + member.key.text + "` is not a domain name");
    if (auto [it, fresh] = seen.emplace(*name, place); !fresh)
        return b.problems.error(place, "the service " + name->to_string() +
                                           " is given twice. The first is at " + it->second.to_string());
    if (!member.value.is_mapping())
        return b.problems.error(member.value.place(), "`" + member.key.text +
                                                          "` must be a mapping, but it is " +
                                                          member.value.describe());
    if (why.empty() && !is_ascii(member.key.text))
        b.problems.warning(place, "`" + member.key.text + "` is " + name->to_string() +
                                      " to resolvers, and is called so in commands, the log and metrics");
    read_service(*name, member, b);
}

void sort_by_name(Binding& b) {
    std::vector<std::size_t> order(b.model.services.size());
    for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
    std::sort(order.begin(), order.end(), [&](std::size_t x, std::size_t y) {
        return b.model.services[x].name < b.model.services[y].name;
    });
    std::vector<Service> services;
    std::vector<ServiceNotes> notes;
    for (std::size_t i : order) {
        services.push_back(std::move(b.model.services[i]));
        notes.push_back(std::move(b.services[i]));
    }
    b.model.services = std::move(services);
    b.services = std::move(notes);
}

} // namespace

void read_services(const Mapping& file, Binding& b) {
    read_templates(file, b);
    const Node* n = file.get("services");
    if (!n) return;
    if (!n->is_mapping()) return wrong(*n, *find_key("services"), b.problems);
    std::map<Name, Place> seen;
    for (const Node::Member& member : n->members) read_member(member, seen, b);
    sort_by_name(b);
}

} // namespace fairway::load
