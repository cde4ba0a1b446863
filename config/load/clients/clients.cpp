// clients.networks, clients.latency and clients.geoip, compiled into networks that share classes.
#include "config/load/binding.hpp"
#include "config/load/clients/client_classes.hpp"
#include "config/load/clients/countries.hpp"
#include "config/load/clients/latency_map.hpp"
#include "config/load/clients/whom.hpp"
#include "config/load/text_file.hpp"

#include <algorithm>
#include <charconv>

namespace fairway::load {
namespace {

constexpr unsigned most_map_errors = 20; // of one file: it is not a latency map, then

class ClientMap {
  public:
    ClientMap(Binding& b, Asked asked) : b_(b), asked_(std::move(asked)) {}

    void network(const Mapping::Entry& e) {
        const auto prefix = Prefix::parse(e.name);
        const Mapping m(*e.value, "clients.networks.*", b_.problems);
        if (!prefix) return b_.problems.error(e.place, bad_prefix(e.name));
        if (const auto [it, fresh] = networks_.emplace(*prefix, e.place); !fresh)
            b_.problems.fault(e.place, "the network " + prefix->to_string() +
                                           " is given twice. The first is at " + it->second.to_string());
        ClientClass& c = classes_[*prefix];
        Coordinates at;
        m.read("region", c.region);
        if (m.read("country", c.country))
            if (std::string why = to_country(*m.get("country"), c.country); !why.empty())
                b_.problems.warning(m.get("country")->place(), std::move(why));
        if (m.read("continent", c.continent)) to_continent(*m.get("continent"), c.continent, b_.problems);
        unsigned asn = 0;
        if (m.read("asn", asn)) c.asn = asn;
        const bool latitude = m.read("latitude", at.latitude), longitude = m.read("longitude", at.longitude);
        if (m.has("latitude") != m.has("longitude"))
            b_.problems.error(m.place(), "latitude and longitude only make sense together");
        if (latitude && longitude) c.coordinates = at;
        else if (m.has("region")) c.coordinates = of_region(c.region, m.get("region")->place());
        c.source_country = c.country;
    }

    void latency(const Node& n) {
        const std::string file = n.path().string();
        read_data_file(file, false, [&](const std::string& path, Diagnostics& problems) {
            MeasuredNetworksBuilder rows(b_.model.datacenters.size());
            read_rows(path, n.place(), rows, problems);
            if (!problems.ok()) return;
            measured_ = std::move(rows).build();
            if (measured_.networks.empty() && !problems.all().empty()) // it is the map of other datacenters
                b_.geoip_gaps.insert("`" + file + "` has no usable row. " + problems.all().front().message);
            files_.push_back({load::absolute(file), false, FileStamp::of(path).modified()});
        });
    }

    void geoip(const Node& n) {
        std::vector<std::string> files;
        if (!read_value(n, *find_key("clients.geoip"), files, b_.problems)) return;
        if (asked_.nothing())
            return b_.problems.warning(n.place(), "`geoip` is not read, because no policy uses it");
        asked_.source_countries =
            (files.size() > 1 && asked_.coordinates) ||
            std::ranges::any_of(classes_, [](const auto& c) { return !c.second.country.empty(); });
        const std::size_t errors = b_.problems.errors();
        for (const std::string& file : files) {
            if (read_.contains(file)) continue;
            read_data_file(file, true, [&](const std::string& path, Diagnostics& problems) {
                std::string error = unreadable(FileAccess::at(path));
                const GeoMapPtr map = error.empty() ? read_geoip(path, asked_, b_.geoip, error) : nullptr;
                if (!may_look_for(file)) error = "it is no database that this node has";
                if (!map) return problems.error(n.place(), "`" + file + "` cannot be read: " + error);
                databases_.push_back(read_[file] = map);
                files_.push_back({load::absolute(file), true, map->made});
            });
            if (b_.problems.errors() > errors) return;
        }
        for (const std::string& gap : gaps()) {
            b_.problems.warning(n.place(), gap);
            b_.geoip_gaps.insert(gap);
        }
    }

    /// The networks that branches of policies name.
    void lists() {
        const auto& lists = b_.model.clients->lists;
        for (std::size_t i = 0; i < lists.size(); ++i)
            for (const Prefix& p : lists[i]) classes_[p].lists.push_back(static_cast<std::uint16_t>(i));
    }

    void compile() {
        Clients& out = b_.model.clients.edit();
        if (!merge_classes(std::move(classes_), std::move(measured_), databases_, asked_, out))
            b_.problems.error({}, "`clients` has more than " + std::to_string(most_client_classes) +
                                      " different kinds of network");
        out.files = std::move(files_);
        out.faults = std::move(faults_);
        b_.geoip = std::move(read_);
    }

  private:
    /// Calls `read(path, problems)`, which has no effect if it finds an error. Where FileAccess allows it, an
    /// unusable file is replaced by its last good copy, or left out.
    template<class Read> void read_data_file(const std::string& file, bool geoip, const Read& read) {
        b_.data_files.insert(file);
        const auto copies = FileAccess::data_copies(file, b_.model.state.directory);
        Diagnostics problems;
        const FileStamp stamp = copies ? FileStamp::of(FileAccess::at(file)) : FileStamp();
        if (stamp != FileStamp() && stamp.size == 0) problems.error({file}, "the file is empty");
        else read(file, problems);
        if (problems.ok() || !copies) {
            for (const Diagnostic& d : problems.all())
                if (d.severity == Diagnostic::Severity::error) b_.problems.error(d.place, d.message);
                else b_.problems.warning(d.place, d.message);
            return;
        }
        const FileAccess unrecorded; // the copies are no inputs of the configuration
        const bool has_copy = std::ranges::any_of(*copies, [&](const std::string& copy) {
            if (FileStamp::of(copy).size == 0) return false;
            Diagnostics of_copy;
            read(copy, of_copy);
            return of_copy.ok();
        });
        const Diagnostic& cause =
            *std::ranges::find(problems.all(), Diagnostic::Severity::error, &Diagnostic::severity);
        const std::string text =
            cause.message + (has_copy ? " Fairway uses the last good copy of " : " Fairway runs without ") +
            file + ".";
        b_.problems.warning(cause.place, text);
        faults_.push_back({load::absolute(file), cause.place.to_string() + ": " + text, geoip, has_copy});
    }

    void read_rows(const std::string& path, const Place& named_by, MeasuredNetworksBuilder& rows,
                   Diagnostics& problems) const {
        const auto text = text_at(path, named_by, problems);
        if (!text) return;
        std::set<std::string> unknown;
        const auto take = [&](const MeasuredLine& m, int line) -> std::string {
            const auto prefix = Prefix::parse(m.prefix);
            if (!prefix) return bad_prefix(m.prefix);
            const auto datacenter = b_.model.find_datacenter(m.datacenter);
            if (!datacenter) {
                if (unknown.size() < most_map_errors && unknown.insert(m.datacenter).second)
                    problems.warning({path, line}, no_datacenter(m.datacenter) + ". Its rows are ignored");
                return {};
            }
            if (rows.add(*prefix, *datacenter, m.milliseconds)) return {};
            return m.prefix + " to " + m.datacenter + " is given twice";
        };
        read_latency_map(*text, take, [&](int line, const std::string& why) {
            problems.error({path, line}, why);
            if (problems.errors() < most_map_errors) return true;
            problems.error({path, line}, "there are so many errors that the rest of this file is not read");
            return false;
        });
    }

    /// A field that a policy needs.
    struct Need {
        bool GeoMap::Fields::*has;
        bool configured; ///< `clients.networks` gives it, so no database has to
        std::string what, advice;
    };

    std::vector<Need> needs() const {
        using Fields = GeoMap::Fields;
        const auto given = [&](auto field) {
            return std::ranges::any_of(classes_,
                                       [&](auto& c) { return c.second.*field != ClientClass{}.*field; });
        };
        const auto is_subdivision = [](const std::string& r) {
            return r.size() > 3 && r.size() <= 6 && r[2] == '-' && center_of(r.substr(0, 2));
        };
        const std::string country = "a country or city database";
        std::vector<Need> all;
        if (asked_.coordinates)
            all.push_back({&Fields::coordinates, false, "coordinates or countries", country});
        if (!asked_.countries.empty())
            all.push_back({&Fields::country, given(&ClientClass::country), "countries", country});
        if (!asked_.continents.empty())
            all.push_back(
                {&Fields::continent, given(&ClientClass::continent), "continents or countries", country});
        if (std::ranges::any_of(asked_.regions, is_subdivision))
            all.push_back({&Fields::region, given(&ClientClass::region), "ISO 3166-2 codes of regions",
                           "a city database with `subdivisions` or `region_code`"});
        if (!asked_.asns.empty())
            all.push_back(
                {&Fields::asn, given(&ClientClass::asn), "autonomous system numbers", "an ASN database"});
        return all;
    }

    /// What policies need and no database has, and the databases that have nothing of it.
    std::vector<std::string> gaps() const {
        std::vector<std::string> found;
        std::string names;
        for (const auto& [file, map] : read_) names += (names.empty() ? "`" : ", `") + file + "`";
        for (const Need& need : needs()) {
            const auto has = [&](const GeoMapPtr& map) { return map->has.*need.has; };
            if (!need.configured && !names.empty() && std::ranges::none_of(databases_, has))
                found.push_back("a policy needs " + need.what + ", but there are none in " + names +
                                ". Add " + need.advice + " to `clients.geoip`");
        }
        if (!found.empty()) return found;
        for (const auto& [file, map] : read_)
            if (map->networks.empty())
                found.push_back("`" + file +
                                "` locates no client, because no record has a field that a policy uses");
        return found;
    }

    static std::string bad_prefix(std::string_view text) {
        const std::size_t slash = text.find('/');
        const auto address = IpAddress::parse(text.substr(0, slash));
        std::string out = '`' + std::string(text) + "` is not a network such as 203.0.113.0/24";
        unsigned length = 999;
        if (slash != text.npos) std::from_chars(text.data() + slash + 1, text.data() + text.size(), length);
        if (address && slash == text.npos) out += ": the length is missing";
        else if (address && length <= address->bits()) out += ": bits beyond the length are set";
        return out;
    }

    std::optional<Coordinates> of_region(const std::string& region, const Place& place) {
        bool known = false;
        std::vector<std::string_view> regions;
        for (const Datacenter& d : b_.model.datacenters) {
            if (d.region == region && d.coordinates) return d.coordinates;
            known = known || d.region == region;
            regions.push_back(d.region);
        }
        if (!known)
            b_.problems.warning(place,
                                "no datacenter is in the region " + with_nearest(region, regions) +
                                    ", and no coordinates are given. So nothing is known of this network");
        return std::nullopt;
    }

    std::string no_datacenter(const std::string& name) const {
        std::vector<std::string_view> names;
        for (const Datacenter& d : b_.model.datacenters) names.push_back(d.name);
        return "there is no datacenter " + with_nearest(name, names);
    }

    Binding& b_;
    Asked asked_;
    std::map<Prefix, Place> networks_;      // those of `clients.networks`
    std::map<Prefix, ClientClass> classes_; // an enclosing network comes before those in it
    std::vector<GeoMapPtr> databases_;      // in the order of the configuration
    MeasuredNetworks measured_;
    GeoipCache read_;
    std::vector<DataFile> files_;
    std::vector<DataFault> faults_;
};

/// What the policies of all services ask about clients.
void ask(const Policy& policy, Asked& asked) {
    auto* geo = std::get_if<Geo>(&policy);
    asked.coordinates |= std::holds_alternative<Latency>(policy) || (geo && geo->branches.empty());
    for (const Branch& b : geo ? geo->branches : std::vector<Branch>()) {
        asked.regions.insert(b.whom.regions.begin(), b.whom.regions.end());
        asked.countries.insert(b.whom.countries.begin(), b.whom.countries.end());
        asked.continents.insert(b.whom.continents.begin(), b.whom.continents.end());
        asked.asns.insert(b.whom.asns.begin(), b.whom.asns.end());
        ask(b.policy, asked);
    }
}

Asked asked_of_clients(const Binding& b) {
    Asked asked;
    const auto ask_for = [&](const Policy& policy) {
        ask(policy, asked);
        if (auto* geo = std::get_if<Geo>(&policy); geo && geo->branches.empty())
            for (const Datacenter& d : b.model.datacenters)
                if (!d.region.empty()) asked.regions.insert(d.region);
    };
    for (const auto* services : {&b.model.services, &b.patterns})
        for (const Service& s : *services) ask_for(s.policy);
    for (const Policy& policy : b.team_policies) ask_for(policy);
    return asked;
}

} // namespace

void read_clients(const Mapping& file, Binding& b) {
    ClientMap map(b, asked_of_clients(b));
    map.lists();
    if (const auto m = file.section("clients")) {
        if (const Node* networks = m->get("networks")) {
            const Mapping list(*networks, "clients.networks", b.problems);
            for (const auto& e : list.entries()) map.network(e);
        }
        if (const Node* latency = m->get("latency"); latency && reads_latency_map()) {
            if (latency->is_scalar()) map.latency(*latency);
            else wrong(*latency, *find_key("clients.latency"), b.problems);
        }
        if (const Node* learned = m->get("learned")) {
            const Mapping l(*learned, "clients.learned", b.problems);
            unsigned networks = 0;
            if (l.read("networks", networks)) b.model.learned.networks = networks;
            l.read("half_life", b.model.learned.half_life);
        }
        if (const Node* geoip = m->get("geoip")) map.geoip(*geoip);
    }
    map.compile();
}

void review_locations(Binding& b) {
    const ClientClasses& classes = b.model.clients->classes;
    bool located = false, mapped = false;
    for (std::size_t k = 0; k < classes.size(); ++k) {
        located = located || classes.place(k).coordinates;
        mapped = mapped || !classes[k].rtt_ms.empty();
    }
    std::set<DatacenterIndex> reported;
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& service = b.model.services[i];
        bool by_distance = false;
        each_policy(service.policy, [&](const Policy& p) {
            const auto* geo = std::get_if<Geo>(&p);
            if (geo) by_distance |= geo->branches.empty() && located;
            else by_distance |= std::holds_alternative<Latency>(p) && (located || !mapped);
        });
        if (!by_distance || !b.services[i].usable) continue;
        for (const Endpoint& e : service.endpoints) {
            const Datacenter& d = b.model.datacenters[e.datacenter];
            if (!d.coordinates && reported.insert(e.datacenter).second)
                b.problems.warning(b.services[i].policy,
                                   "the datacenter " + d.name +
                                       " has no `latitude` and `longitude`, so it ranks last by distance");
        }
    }
}

} // namespace fairway::load
