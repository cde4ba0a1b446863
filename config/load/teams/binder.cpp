#include "config/load/teams/binder.hpp"

#include "config/load/draft.hpp"
#include "config/load/kubernetes/joined_services.hpp"
#include "config/load/teams/allowed_keys.hpp"
#include "config/load/teams/endpoints.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/teams/records.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace fairway::load {
namespace {

/// The addresses of an alias are not known at the write. Load balancers have a few.
constexpr std::size_t targets_of_alias = 8;

void renumber_checks(Expression& e, const std::function<CheckIndex(CheckIndex)>& number) {
    if (e.op == Expression::Op::check) e.check = number(e.check);
    for (Expression& operand : e.operands) renumber_checks(operand, number);
}

/// Facts such as a role or a lag are kept by address, whichever check reports them.
bool is_check_for_teams(const Check& check) {
    const Reports reports = reports_of(check.kind);
    return is_check_type_for_teams(kind_name(check.kind)) && !reports.role && !reports.quorum && !reports.lag;
}

bool sends_credentials(const Check& check) {
    return std::visit(
        [](const auto& kind) {
            bool sends = false;
            if constexpr (requires { kind.headers; }) sends |= !kind.headers.empty();
            if constexpr (requires { kind.exchange; }) sends |= !kind.exchange.send.empty();
            if constexpr (requires { kind.tls_settings; }) sends |= !kind.tls_settings.cert_file.empty();
            return sends;
        },
        check.kind);
}

/// The names that the loader gives to checks have a sign that no user's name can have.
bool is_generated_check_name(std::string_view name) {
    return name.find_first_of(":/") != std::string_view::npos;
}

std::size_t count_targets(const Service& s, std::size_t checks) {
    std::size_t addresses = 0;
    for (const Endpoint& e : s.endpoints) addresses += e.alias ? targets_of_alias : e.addresses.size();
    return std::max<std::size_t>(addresses, 1) * std::max<std::size_t>(checks, 1);
}

bool is_pointer_into_body(const Place& place) {
    return place.line == 0 && (place.file.starts_with("/service") || place.file.starts_with("/records"));
}

void read_parts(Node& body, Node*& service, Node*& records, TeamProblems& problems) {
    constexpr std::array<std::string_view, 2> parts{"service", "records"};
    for (Node::Member& m : body.members) {
        if (std::ranges::count(parts, m.key.text) == 0)
            problems.push_back({.pointer = m.key.place().file,
                                .message = "there is no key " + with_nearest(m.key.text, parts)});
        else if (m.value.kind != Node::Kind::null) (m.key.text == "service" ? service : records) = &m.value;
    }
    if (!service && (!records || (records->is_sequence() && records->items.empty())))
        problems.push_back({.message = "the body must be an object with a `service`, `records` or both"});
    if (service && service->kind != Node::Kind::mapping)
        problems.push_back({.pointer = "/service",
                            .message = "`service` must be an object, but it is " +
                                       std::exchange(service, nullptr)->describe()});
}

} // namespace

TeamBinder::TeamBinder(const Binding& files, const Node& document, Diagnostics& problems) {
    take_settings(files);
    take_templates(document, files, problems);
    index_files(files.model);
}

void TeamBinder::take_settings(const Binding& files) {
    const Model& model = files.model;
    settings_.teams = model.teams;
    settings_.datacenters = model.datacenters;
    for (const Zone& zone : model.zones)
        settings_.zones.push_back({.name = zone.name, .records = {}, .acme_zone = zone.acme_zone});
    b_.model = settings_;
    b_.model.checks = model.checks;
    b_.model.clients = Clients{.lists = model.clients->lists};
    b_.default_ttl = files.default_ttl;
    b_.default_timing = files.default_timing;
    b_.zones.resize(model.zones.size());
    b_.zone_names = files.zone_names;
    b_.private_countries = files.private_countries;
    for (const auto& check : files.checks)
        if (!is_generated_check_name(check.first)) b_.checks.insert(check);
}

/// The checks of the templates are read now, because that opens their files.
void TeamBinder::take_templates(const Node& document, const Binding& files, Diagnostics& problems) {
    std::set<std::string> granted;
    for (const Team& team : settings_.teams) granted.insert(team.templates.begin(), team.templates.end());
    document_.kind = Node::Kind::mapping;
    for (const Node::Member& section : document.members)
        if (section.key.text == "templates" || section.key.text == "datacenters")
            document_.members.push_back(section);
    for (const std::string& name : granted) {
        const Node* node = files.templates.contains(name) ? document_.find("templates")->find(name) : nullptr;
        if (!node) continue;
        b_.templates.emplace(name, node);
        const Node* application = node->find("application");
        Draft draft;
        if (application) read_expression(*application, draft, b_);
        for (const auto& [check_name, index] : draft.used) {
            const Check& check = *b_.model.checks[index];
            const std::string subject = "the check `" + check_name + "` of the template `" + name + "`";
            if (!is_check_for_teams(check))
                problems.error(
                    application->place(),
                    "a team cannot use " + subject +
                        ". Its type must be http, https, tcp, tls or grpc, without facts of a database");
            else if (sends_credentials(check))
                problems.warning(application->place(),
                                 subject + " sends its headers, its `send` or its client certificate to the "
                                           "addresses of each team that may use the template");
        }
    }
    const Diagnostics found = std::exchange(found_, Diagnostics());
    for (const Diagnostic& d : found.all())
        if (d.severity == Diagnostic::Severity::error) problems.fault(d.place, d.message);
}

void TeamBinder::index_files(const Model& model) {
    for (const Service& s : model.services)
        if (!s.team.empty()) file_names_.insert(s.name);
    for (const Zone& zone : model.zones)
        for (std::size_t i = 0; i < zone.records.size(); ++i) {
            const RecordView r = zone.records[i];
            const Name owner = Name::from_wire(r.owner).value_or(Name());
            if (model.team_of(owner)) file_names_.insert(owner);
            if (r.type == rrtype::dname || (r.type == rrtype::ns && owner != zone.name)) cuts_.insert(owner);
        }
}

/// Why the files leave no room for the name; empty: they do.
std::string TeamBinder::use_by_files(const Name& name) const {
    if (file_names_.contains(name)) return "the configuration files have " + name.to_string();
    const Zone* zone = closest_zone(name, settings_.zones, &Zone::name);
    for (Name above = name.parent(); zone && above.is_under(zone->name) && !above.is_root();
         above = above.parent()) {
        const bool is_inner_zone =
            above == zone->name && closest_zone(above.parent(), settings_.zones, &Zone::name);
        if (cuts_.contains(above) && !is_inner_zone)
            return "the configuration files have a delegation or a DNAME at " + above.to_string();
    }
    return {};
}

BoundNamePtr TeamBinder::bind(const Team& team, const Name& name, const TeamEntry& entry) {
    const std::scoped_lock lock(mutex_);
    const auto& known = known_[team.name];
    if (const auto found = known.find(name);
        found != known.end() && found->second.entry.has_content_of(entry))
        return found->second.bound;
    BoundName bound = bind_entry(team, name, entry);
    for (auto* list : {&bound.problems, &bound.warnings})
        for (TeamProblem& problem : *list) problem.name = name.to_string();
    return std::make_shared<const BoundName>(std::move(bound));
}

std::map<Name, BoundNamePtr> TeamBinder::bind_all(const Team& team, const TeamEntries& entries) {
    std::map<Name, BoundNamePtr> all;
    for (const auto& [name, entry] : entries) all.emplace_hint(all.end(), name, bind(team, name, entry));
    const std::scoped_lock lock(mutex_);
    auto& known = known_[team.name];
    std::erase_if(known, [&](const auto& one) { return !all.contains(one.first); });
    for (const auto& [name, bound] : all)
        if (Known& one = known[name]; one.bound != bound) one = {entries.at(name), bound};
    return all;
}

BoundName TeamBinder::bind_entry(const Team& team, const Name& name, const TeamEntry& entry) {
    using enum TeamProblem::Kind;
    BoundName out;
    const auto zone = b_.zone_of(name);
    if (!team.owns(name))
        out.problems.push_back({denied, "", "the name does not belong to the team " + team.name});
    else if (!zone) out.problems.push_back({invalid, "", "the name lies in none of the zones"});
    else if (!is_team_name(name))
        out.problems.push_back(
            {invalid, "", "a name may have only letters, digits, `-` and `_`, after an optional `*.`"});
    if (!out.problems.empty()) return out;
    out.zone = zone.value_or(0);
    if (std::string why = use_by_files(name); !why.empty())
        out.problems.push_back({in_files, "", std::move(why)});
    if (!entry.challenges.empty() && settings_.zones[out.zone].acme_zone)
        out.problems.push_back({conflict, "", "the zone has `acme_zone`, so its challenges belong there"});

    auto body = entry.body.empty() ? std::nullopt : read_json_tree(entry.body, limits_of_name, out.problems);
    Node *service = nullptr, *records = nullptr;
    if (body) read_parts(*body, service, records, out.problems);
    out.unused_addresses = entry.addresses;
    if (service) bind_service(team, name, std::move(*service), out);
    const Service vacant;
    const Service* beside = out.service ? &*out.service : nullptr;
    out.records = read_team_records(name, settings_.zones[out.zone].name,
                                    {records, service && !beside ? &vacant : beside, entry}, b_.dotted,
                                    found_, out.problems);
    std::exchange(b_.dotted, {}).report(b_.model, found_);
    collect_diagnostics(out);
    return out;
}

void TeamBinder::bind_service(const Team& team, const Name& name, Node service, BoundName& out) {
    remove_denied_keys(service, out.problems);
    if (const Node* use = service.find("use"); use && std::ranges::count(team.templates, use->text) == 0) {
        const std::vector<std::string_view> granted(team.templates.begin(), team.templates.end());
        out.problems.push_back(
            {TeamProblem::Kind::denied, "/service/use",
             "the team " + team.name + " has no template " + with_nearest(use->text, granted)});
        return;
    }
    prepare_endpoints(document_, team, settings_, service, out.unused_addresses, out.problems);
    Node complete = service;
    if (fill_vacant_endpoints(complete)) {
        // The service has to be valid whichever servers register later.
        BoundName trial;
        read_alone(team, name, complete, trial);
        out.problems.insert(out.problems.end(), trial.problems.begin(), trial.problems.end());
        out.awaits_addresses = !trial.problems.empty() || !add_party(document_, service, {});
        if (out.awaits_addresses) return;
    }
    read_alone(team, name, service, out);
    if (!out.service) return;
    review_team_addresses(team, settings_, *out.service, out.problems);
    out.targets = count_targets(*out.service, out.checks.size());
}

/// Reads the service with the readers of the files, and leaves nothing of it in `b_`.
void TeamBinder::read_alone(const Team& team, const Name& name, const Node& service, BoundName& out) {
    const std::size_t file_checks = b_.model.checks.size();
    const auto before = std::tuple(b_.unnamed_checks, b_.unnamed_count, b_.checks_by_place, b_.model.clients);
    const bool usable = read_service(name, {service, service}, b_);
    if (found_.ok()) settle_services(b_), review_services(b_);
    Service s = std::move(b_.model.services.back());

    const auto deny = [&](std::string pointer, std::string message) {
        out.problems.push_back({TeamProblem::Kind::denied, std::move(pointer), std::move(message)});
    };
    const auto has_foreign_parts = [](const Endpoint& e) {
        return e.object || !e.targets.empty() || !e.only_for.empty();
    };
    if (!usable && found_.ok()) deny("/service/use", "a check of the template is invalid");
    if (s.stateful || s.load || !s.hooks.empty() || s.follows_primary() ||
        std::ranges::any_of(s.endpoints, has_foreign_parts) ||
        b_.model.clients->lists != std::get<3>(before)->lists)
        deny("/service/use", "the template has settings that a team's service cannot have");
    std::map<CheckIndex, CheckIndex> local;
    if (s.application)
        renumber_checks(*s.application, [&](CheckIndex c) {
            const auto [at, fresh] = local.try_emplace(c, static_cast<CheckIndex>(out.checks.size()));
            if (fresh) out.checks.push_back(b_.model.checks[c]);
            return at->second;
        });
    for (std::size_t c = file_checks; c < b_.model.checks.size(); ++c) {
        const Check& check = *b_.model.checks[c];
        const auto named = b_.checks.extract(check.name);
        const std::string pointer = named ? named.mapped().place.file : "/service/application";
        if (check.timing.interval < b_.default_timing.interval)
            deny(pointer + "/interval",
                 "a team's `interval` must be at least " + to_string(b_.default_timing.interval));
        if (check.timing.retest < b_.default_timing.retest)
            deny(pointer + "/retest",
                 "a team's `retest` must be at least " + to_string(b_.default_timing.retest));
    }
    std::tie(b_.unnamed_checks, b_.unnamed_count, b_.checks_by_place, b_.model.clients) = before;
    b_.model.checks.resize(file_checks);
    b_.model.services.clear();
    b_.services.clear();
    collect_diagnostics(out);
    share_checks(team, out);
    s.from_api = true;
    s.revision = ++revision_;
    out.service = std::move(s);
}

/// Makes the checks the team's own, so that no probe is shared with another owner. Its services share them.
void TeamBinder::share_checks(const Team& team, BoundName& out) {
    constexpr unsigned sweep_every = 1000;
    if (revision_ % sweep_every == 0)
        std::erase_if(shared_checks_, [](const auto& one) { return one.second.expired(); });
    for (CheckPtr& check : out.checks) {
        auto own = std::make_shared<Check>(*check);
        own->team = team.name;
        check = own;
        const std::string key = ProbeSpec{.check = check}.key();
        for (auto [known, end] = shared_checks_.equal_range(key); known != end; ++known)
            if (const CheckPtr equal = known->second.lock(); equal && *equal == *own) check = equal;
        if (check == own) shared_checks_.emplace(key, check);
    }
}

void TeamBinder::collect_diagnostics(BoundName& out) {
    const Diagnostics found = std::exchange(found_, Diagnostics());
    for (const Diagnostic& d : found.all()) {
        const char* elsewhere = d.place.file.empty() ? "" : "/service/use";
        (d.severity == Diagnostic::Severity::warning ? out.warnings : out.problems)
            .push_back(
                {.pointer = is_pointer_into_body(d.place) ? d.place.file : elsewhere, .message = d.message});
    }
}

bool is_team_name(const Name& name) {
    const std::string text = name.to_string();
    return !name.is_root() && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.",
                                                     text.starts_with("*.") ? 2 : 0) == std::string::npos;
}

bool append_team_service(Model& model, const BoundName& bound, std::map<const Check*, CheckIndex>& indexes) {
    if (!bound.service) return true;
    if (model.checks.size() + bound.checks.size() > std::numeric_limits<CheckIndex>::max()) return false;
    Service& s = model.services.emplace_back(*bound.service);
    if (s.application)
        renumber_checks(*s.application, [&](CheckIndex c) {
            const auto [at, fresh] =
                indexes.try_emplace(bound.checks[c].get(), static_cast<CheckIndex>(model.checks.size()));
            if (fresh) model.checks.push_back(bound.checks[c]);
            return at->second;
        });
    return true;
}

} // namespace fairway::load
