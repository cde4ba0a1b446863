#include "config/fingerprint.hpp"
#include "config/load/binding.hpp"
#include "config/load/idna.hpp"
#include "config/load/secret_file.hpp"
#include "config/load/text_file.hpp"
#include "config/load/zones/acme.hpp"
#include "config/load/zones/key_file.hpp"
#include "config/load/zones/key_records.hpp"
#include "config/load/zones/transfer.hpp"
#include "config/load/zones/zone_builder.hpp"
#include "config/load/zones/zone_file.hpp"
#include "config/sentence.hpp"
#include "config/witness.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

namespace fairway::load {
namespace {

// Names and addresses of name servers change rarely and are repeated in the parent zone.
constexpr std::uint32_t name_server_ttl = 3600;

std::uint32_t seconds(Duration d) { return static_cast<std::uint32_t>(d / 1s); }

void append(std::vector<std::uint8_t>& to, std::uint32_t n) {
    for (int shift = 24; shift >= 0; shift -= 8) to.push_back(static_cast<std::uint8_t>(n >> shift));
}

void append(std::vector<std::uint8_t>& to, const Name& n) {
    to.insert(to.end(), n.wire().begin(), n.wire().end());
}

/// Changes when the records do, so that name servers that hold different ones show it.
std::uint32_t fingerprint(const Records& records) {
    Fnv32 hash;
    for (std::size_t i = 0; i < records.size(); ++i) hash.add(records[i].owner).add(records[i].rdata);
    return std::max(hash.value, 1U);
}

/// What a name server without a dot at its end may have been.
std::string elsewhere(std::string_view said, const Name& host) {
    if (said.find('.') == said.npos || said.ends_with('.')) return {};
    return "; if `" + std::string(said) + "` is meant, which is not " + host.to_string() + ", write `" +
           std::string(said) + ".` with a dot at its end";
}

/// The keys of a signed zone, from the file that the configuration names.
struct ReadKeys {
    std::vector<ZoneKey> keys;
    std::string fault; ///< what is wrong with the file, at a start that goes on all the same; else empty
};

/// What is wrong is said without a word of what the file holds. It is an error, but at a start
/// (Faults::leave_out) a warning: the other zones have to be served. Keys that can be used are used then.
ReadKeys read_zone_keys(const Node& n, const std::string& path, Diagnostics& problems) {
    ReadKeys read;
    const auto wrong = [&](const Place& place, const std::string& why) {
        if (problems.faults() == Diagnostics::Faults::refuse) return problems.error(place, why);
        problems.warning(place, why);
        if (read.fault.empty()) read.fault = why;
    };
    std::string why;
    const auto text = secret_text(path, why);
    if (!why.empty()) wrong(n.place(), "`" + path + "` cannot be read: " + why);
    if (!text) return read;
    KeyFile file = parse_key_file(*text);
    if (!file.error.empty()) {
        wrong({path, file.line}, file.error);
        if (!read.fault.empty()) read.fault = "`" + path + "` is no key file: " + file.error;
    }
    struct stat status {};
    if (stat(path.c_str(), &status) == 0 && status.st_mode & S_IRWXO)
        wrong(n.place(), "`" + path +
                             "` holds the keys of the zone, and everybody on this machine may use it. " +
                             restrict_mode_advice);
    read.keys = std::move(file.keys);
    return read;
}

class ZoneBinder {
  public:
    ZoneBinder(const Name& name, const Node::Member& member, Binding& b)
        : b_(b),
          file_(member.key.file),
          place_(member.key.place()),
          zone_(name, b.problems, &b.dotted),
          m_(member.value, "zones.*", b.problems),
          whole_(member.value.is_mapping()) {}

    void bind(const std::map<Name, Place>& services, Duration smallest_ttl) {
        keys();
        if (const Node* n = m_.get("transfer"); n && !is_witness(b_.model.cluster))
            transfer_ = read_transfer(*n, b_.problems);
        acme_zone_ = read_acme_zone(m_);
        name_servers();
        records();
        if (const Node* n = m_.get("file")) {
            std::string path;
            const std::size_t own = zone_.records().size();
            whole_ = m_.read("file", path) && read_zone_file(path, n->place(), zone_) && whole_;
            warn_of_other_servers(own, n->place());
        }
        soa(smallest_ttl);
        if (whole_ && !zone_.has(rrtype::ns))
            b_.problems.error(place_,
                              "the zone has no name servers. Give `nameservers`, or NS records in its file");
        zone_.check(services);
        finish();
    }

  private:
    void keys() {
        const Node* n = m_.get("dnssec");
        if (!n) return;
        const Mapping m(*n, "zones.*.dnssec", b_.problems);
        if (!is_witness(b_.model.cluster) && m.read("key", key_file_))
            read_ = read_zone_keys(*m.get("key"), key_file_, b_.problems);
        m.read("cds", publishes_cds_);
        if (publishes_cds_) warn_of_removal(n->place());
        const Records own = key_records(zone_.name(), read_.keys, publishes_cds_);
        for (std::size_t i = 0; i < own.size(); ++i)
            zone_.add(zone_.name(), own[i].type, own[i].ttl, own[i].rdata, n->file, n->line, n->column);
        zone_.sign(); // from here on: the records above are our own
    }

    /// The file of an earlier `key remove` is easily taken for signing the zone again.
    void warn_of_removal(const Place& place) {
        const auto key = std::ranges::find(read_.keys, ZoneKey::State::leaving, &ZoneKey::state);
        if (key == read_.keys.end()) return;
        const bool released = std::ranges::count(key->released, key->tag()) > 0;
        b_.problems.warning(place,
                            "the zone " + zone_.name().to_string() +
                                " asks its parent to delete the DS record, because `fairwayctl key remove` "
                                "has changed its key file. " +
                                (released ? "To finish unsigning the zone, remove `dnssec`. To sign it "
                                            "again, replace the key with `fairwayctl key new`"
                                          : "Continue with that command until it is complete"));
    }

    /// The export of a zone names the former provider, from which resolvers would keep getting old answers.
    void warn_of_other_servers(std::size_t first_of_file, const Place& place) {
        if (!first_) return;
        std::set<Name> own;
        std::vector<std::string> others;
        for (std::size_t i = 0; i < zone_.records().size(); ++i) {
            const RecordView r = zone_.records()[i];
            if (r.type != rrtype::ns || !std::ranges::equal(r.owner, zone_.name().wire())) continue;
            const auto host = Name::from_wire(r.rdata);
            if (host && own.insert(*host).second && i >= first_of_file) others.push_back(host->to_string());
        }
        if (others.empty()) return;
        b_.problems.warning(place, "the zone file adds name servers to `nameservers`: " + listed(others) +
                                       ". Resolvers query them too. Remove their NS records, or list them in "
                                       "`nameservers` if they are secondaries of Fairway");
    }

    void name_servers() {
        const Node* n = m_.get("nameservers");
        if (!n) return;
        const Mapping servers(*n, "zones.*.nameservers", b_.problems);
        for (const auto& e : servers.entries()) name_server(e);
        if (n->is_mapping() && n->members.empty())
            b_.problems.error(n->place(), "`nameservers` must have at least one name server");
        if (servers.entries().empty() || !first_) whole_ = false;
    }

    void name_server(const Mapping::Entry& e) {
        std::string why;
        const auto host = parse_name(e.name, why, &zone_.name());
        if (!host)
            return b_.problems.error(e.place, "`" + std::string(e.name) + "` " +
                                                  (why.empty() ? "is not a domain name" : why));
        b_.dotted.add(e.place, e.name, *host, zone_.name(), DottedNames::Use::name_server);
        std::vector<IpAddress> addresses;
        const bool right = read_value(*e.value, *find_key("zones.*.nameservers.*"), addresses, b_.problems);
        const bool inside = host->is_under(zone_.name());
        if (right && inside && addresses.empty())
            b_.problems.error(e.place, host->to_string() + " lies in the zone and needs an address" +
                                           elsewhere(e.name, *host));
        if (!inside && !addresses.empty())
            b_.problems.error(e.place, host->to_string() +
                                           " lies outside the zone, so its addresses are not ours to give");
        add(e, zone_.name(), rrtype::ns, host->wire());
        for (const IpAddress& a : addresses)
            if (inside)
                add(e, *host, a.family == Family::v4 ? rrtype::a : rrtype::aaaa, {a.bytes.data(), a.size()});
        notes_.name_server_addresses.insert(notes_.name_server_addresses.end(), addresses.begin(),
                                            addresses.end());
        if (!first_) first_ = host;
    }

    void add(const Mapping::Entry& e, const Name& owner, std::uint16_t type,
             std::span<const std::uint8_t> rdata) {
        zone_.add(owner, type, name_server_ttl, rdata, e.value->file, e.place.line, e.place.column);
    }

    void records() {
        for (const Node& item : m_.items("records")) {
            if (item.is_scalar()) read_record_line(item.text, item.file, item.line, item.column, zone_);
            else
                wrong(item, *find_key("zones.*.records.[]"), b_.problems,
                      "a text such as \"www 300 CNAME shop\"");
        }
    }

    void read_name(const Mapping& m, std::string_view key, Name& out) {
        std::string text;
        if (!m.read(key, text)) return;
        std::string why;
        const auto name = parse_name(text, why, &zone_.name());
        if (!name) return wrong(*m.get(key), *find_key("zones.*.soa." + std::string(key)), b_.problems);
        out = *name;
        b_.dotted.add(m.get(key)->place(), text, out, zone_.name(),
                      key == "rname" ? DottedNames::Use::mailbox : DottedNames::Use::target);
    }

    /// Its own if the records have one; else made of `soa`, with a default for each field.
    void soa(Duration smallest_ttl) {
        const Node* n = m_.get("soa");
        explicit_expire_ = zone_.has(rrtype::soa) || (n && n->is_mapping() && n->find("expire"));
        if (zone_.has(rrtype::soa)) {
            if (n)
                b_.problems.error(n->place(), "the zone's records have a SOA already. Write it in one place");
            return;
        }
        if (!first_) {
            if (std::exchange(whole_, false))
                b_.problems.error(place_,
                                  "the zone has no SOA. Give `nameservers`, or a SOA record in its file");
            return;
        }
        const Node nothing{}; // an empty mapping
        make_soa(Mapping(n ? *n : nothing, "zones.*.soa", b_.problems), smallest_ttl);
    }

    void make_soa(const Mapping& m, Duration smallest_ttl) {
        Name mname = *first_, rname = *zone_.name().child("hostmaster");
        // Where others take copies the numbers have to grow, which a configuration alone cannot see to: 0
        // leaves it to the daemon.
        unsigned serial = transfer_.on() ? 0 : fingerprint(zone_.records());
        // These are the times that RFC 1912 section 2.2 recommends. A secondary has to give up a signed zone
        // before its signatures expire (RFC 6781 section 4.4.1).
        Duration refresh = 1h, retry = 10min, expire = 24h * (m_.get("dnssec") ? 7 : 14), ttl = 1h;
        Duration minimum = std::min<Duration>(5s, smallest_ttl); // a name that comes into being is seen soon
        read_name(m, "mname", mname);
        read_name(m, "rname", rname);
        m.read("serial", serial);
        m.read("refresh", refresh);
        m.read("retry", retry);
        m.read("expire", expire);
        m.read("ttl", ttl);
        if (m.read("minimum", minimum)) notes_.soa_minimum = m.get("minimum")->place();
        std::vector<std::uint8_t> rdata;
        append(rdata, mname);
        append(rdata, rname);
        append(rdata, serial);
        for (Duration d : {refresh, retry, expire, minimum}) append(rdata, seconds(d));
        zone_.add(zone_.name(), rrtype::soa, seconds(ttl), rdata, file_, place_.line, place_.column);
    }

    void finish() {
        notes_.place = place_;
        notes_.name_servers = zone_.apex_name_servers();
        notes_.negative_ttl = std::chrono::seconds(zone_.negative_ttl());
        Zone& zone = b_.model.zones.emplace_back(zone_.take());
        zone.keys = std::move(read_.keys);
        zone.key_fault = std::move(read_.fault);
        zone.transfer = std::move(transfer_);
        zone.key_file = std::move(key_file_);
        zone.publishes_cds = publishes_cds_;
        zone.explicit_expire = explicit_expire_;
        zone.acme_zone = std::move(acme_zone_);
        b_.zones.push_back(std::move(notes_));
    }

    Binding& b_;
    std::shared_ptr<const std::string> file_;
    Place place_;
    ZoneBuilder zone_;
    Mapping m_;
    bool whole_; ///< false: part of it could not be read, and more errors would only follow from that
    std::optional<Name> first_;
    ReadKeys read_;
    std::string key_file_;
    bool publishes_cds_ = true;
    bool explicit_expire_ = false;
    std::optional<Name> acme_zone_;
    TransferSettings transfer_;
    ZoneNotes notes_;
};

struct Named {
    Name name;
    const Node::Member* member;
};

std::vector<Named> zone_names(const Node& n, Binding& b) {
    std::map<Name, Place> seen;
    std::vector<Named> out;
    for (const Node::Member& m : n.members) {
        std::string why;
        auto name = parse_host(m.key.text, why);
        if (!why.empty()) {
            b.problems.fault(m.key.place(), "the zone `" + m.key.text + "` " + why);
            name = Name::parse(m.key.text); // at a start: nobody asks for it, but services may lie in it
        }
        if (!name) {
            b.problems.error(m.key.place(), '`' + m.key.text + "` is not a domain name");
        } else if (auto [it, fresh] = seen.emplace(*name, m.key.place()); !fresh) {
            b.problems.error(m.key.place(), "the zone " + name->to_string() +
                                                " is given twice. The first is at " + it->second.to_string());
        } else {
            out.push_back({*name, &m});
        }
    }
    return out;
}

} // namespace

void note_zone_names(const Mapping& file, Binding& b) {
    if (const Node* n = file.get("zones"))
        for (const Node::Member& m : n->members)
            if (std::string why; auto name = parse_name(m.key.text, why))
                b.zone_names.push_back(std::move(*name));
}

void read_zones(const Mapping& file, Binding& b) {
    const Node* n = file.get("zones");
    if (n && !n->is_mapping()) return wrong(*n, *find_key("zones"), b.problems);
    const std::vector<Named> zones = n ? zone_names(*n, b) : std::vector<Named>();
    const ZoneIndex index(zones);
    const auto zone_of = [&](const Service& s) {
        const auto found = index.closest(s.name);
        return found ? &zones[*found] : nullptr;
    };
    std::map<const Named*, std::map<Name, Place>> services;
    std::map<const Named*, Duration> smallest;
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& s = b.model.services[i];
        const Named* zone = zone_of(s);
        if (!zone) {
            b.problems.error(b.services[i].name, s.name.to_string() + " lies in none of the zones");
            continue;
        }
        services[zone].emplace(s.name, b.services[i].name);
        auto [it, fresh] = smallest.emplace(zone, s.ttl.min);
        if (!fresh) it->second = std::min(it->second, s.ttl.min);
    }
    for (const Service& s : b.patterns) {
        Duration& ttl = smallest.emplace(zone_of(s), s.ttl.min).first->second;
        ttl = std::min(ttl, s.ttl.min);
    }
    for (const Named& z : zones) {
        const auto it = smallest.find(&z);
        ZoneBinder(z.name, *z.member, b).bind(services[&z], it == smallest.end() ? 1h : it->second);
    }
}

} // namespace fairway::load
