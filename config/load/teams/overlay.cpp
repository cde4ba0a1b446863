#include "config/load/teams/overlay.hpp"

#include "config/counted.hpp"

#include <algorithm>
#include <utility>

namespace fairway::load {
namespace {

/// As for the services of the files (config/load/zones/acme.cpp).
constexpr std::uint32_t team_acme_alias_ttl = 300;

/// Calls `change`, which adds or removes services of teams, and corrects the indexes in the groups.
template<class F> void keeping_groups(Model& model, F change) {
    std::vector<Name> members;
    for (const Group& group : model.groups)
        for (const ServiceIndex s : group.services) members.push_back(model.services[s].name);
    change();
    auto name = members.begin();
    for (Group& group : model.groups)
        for (ServiceIndex& s : group.services) s = model.find_service(*name++).value_or(s);
}

class TeamOverlay {
  public:
    TeamOverlay(Model& model, ServedTeams& served) : model_(model), served_(served) {}

    void add(const Team& team, const TeamCopy& copy) {
        UnheardSource unknown{.source = {team.name}};
        if (copy.standing != TeamStanding::current) unknown.domains = team.names;
        if (copy.standing >= TeamStanding::uncompared) withhold_zones(team);
        const TeamEntries none;
        const TeamEntries& entries = copy.document ? copy.document->entries : none;
        for (const auto& [name, bound] : served_.binder->bind_all(team, entries)) {
            const bool is_served = add_name(team, name, *bound);
            if (is_served && bound->service) add_acme_alias(team, name, entries);
            if ((!is_served || bound->awaits_addresses) && team.owns(name)) unknown.names.push_back(name);
        }
        if (!unknown.names.empty() || !unknown.domains.empty())
            model_.unknown_names.push_back(std::move(unknown));
    }

  private:
    bool add_name(const Team& team, const Name& name, const BoundName& bound) {
        if (!bound.problems.empty() || !append_team_service(model_, bound, check_indexes_)) {
            served_.left_out[team.name][name.to_string()] =
                bound.problems.empty() ? "there are more than 65535 checks" : bound.problems.front().message;
            return false;
        }
        for (const IpAddress& address : bound.unused_addresses)
            served_.left_out[team.name][name.to_string() + " " + address.to_string()] =
                "the address is outside the team's `networks`";
        for (std::size_t i = 0; i < bound.records.size(); ++i) {
            const RecordView r = bound.records[i];
            add_record(model_.zones[bound.zone], name, r.type, r.ttl, r.rdata);
        }
        return true;
    }

    static void add_record(Zone& zone, const Name& owner, std::uint16_t type, std::uint32_t ttl,
                           std::span<const std::uint8_t> rdata) {
        zone.records.append(owner, type, ttl, rdata);
        ++zone.team_records;
    }

    void add_acme_alias(const Team& team, const Name& service, const TeamEntries& entries) {
        const Zone* closest = closest_zone(service, model_.zones, &Zone::name);
        if (!closest || !closest->acme_zone) return;
        const Name name = service.to_string().starts_with("*.") ? service.parent() : service;
        const auto owner = name.child("_acme-challenge");
        const auto target = Name::parse(name.to_string(), *closest->acme_zone);
        if (!owner || !target || entries.contains(*owner) || !acme_aliases_.insert(*owner).second) return;
        if (const BoundNamePtr room = served_.binder->bind(team, *owner, {}); room->problems.empty())
            add_record(model_.zones[room->zone], *owner, rrtype::cname, team_acme_alias_ttl, target->wire());
    }

    void withhold_zones(const Team& team) {
        for (Zone& zone : model_.zones) {
            const auto is_in_zone = [&](const Name& n) {
                return closest_zone(n, model_.zones, &Zone::name) == &zone;
            };
            if (team.owns(zone.name) || std::ranges::any_of(team.names, is_in_zone))
                zone.awaited_team = team.name;
        }
    }

    Model& model_;
    ServedTeams& served_;
    std::map<const Check*, CheckIndex> check_indexes_;
    std::set<Name> acme_aliases_;
};

bool is_left_out(const ServedTeams& served, const std::string& team, const std::string& what) {
    const auto names = served.left_out.find(team);
    return names != served.left_out.end() && names->second.contains(what);
}

} // namespace

ServedTeams add_team_names(Model& model, const std::shared_ptr<TeamBinder>& binder,
                           const TeamCopies& copies) {
    ServedTeams served{.binder = binder};
    keeping_groups(model, [&] {
        const auto of_files = std::ssize(model.services);
        TeamOverlay overlay(model, served);
        for (const Team& team : binder->settings().teams) {
            const auto copy = copies.find(team.name);
            overlay.add(team, served.copies[team.name] = copy == copies.end()
                                                             ? TeamCopy{nullptr, TeamStanding::missing}
                                                             : copy->second);
        }
        const auto added = model.services.begin() + of_files;
        std::ranges::sort(added, model.services.end(), {}, &Service::name);
        std::ranges::inplace_merge(model.services, added, {}, &Service::name);
    });
    return served;
}

void remove_team_names(Model& model) {
    keeping_groups(model,
                   [&] { std::erase_if(model.services, [](const Service& s) { return s.from_api; }); });
    std::erase_if(model.checks, [](const CheckPtr& check) { return !check->team.empty(); });
    model.unknown_names.clear();
    for (Zone& zone : model.zones) {
        zone.records.truncate(zone.records.size() - std::exchange(zone.team_records, 0));
        zone.awaited_team.clear();
    }
}

std::string lost_team_names(const ServedTeams* running, const ServedTeams* next) {
    constexpr std::size_t most_named = 10;
    if (!running) return {};
    std::size_t count = 0;
    std::string text;
    const auto lose = [&](const std::string& team, const std::string& what, const std::string& why) {
        if (is_left_out(*running, team, what) || ++count > most_named) return;
        text += (text.empty() ? "" : "; ") + what + " (" + why + ")";
    };
    for (const auto& [team, copy] : running->copies) {
        if (next && next->left_out.contains(team))
            for (const auto& [what, why] : next->left_out.at(team)) lose(team, what, why);
        if (copy.document && !(next && next->copies.contains(team)))
            for (const auto& [name, entry] : copy.document->entries)
                lose(team, name.to_string(), "there is no team " + team);
    }
    if (count == 0) return {};
    return "it would stop serving " + counted(count, "name") + " that teams have stored: " + text +
           (count > most_named ? "; ..." : "");
}

} // namespace fairway::load
