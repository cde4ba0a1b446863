#include "dns/transfer/plain_zone.hpp"

#include "dns/tables/address_hints.hpp"
#include "dns/wire/folded_name.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/rdata.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>

namespace fairway::dns {
namespace {

bool is_wildcard_name(std::span<const std::uint8_t> name) { return name[0] == 1 && name[1] == '*'; }

class Converted {
  public:
    explicit Converted(const Zone& zone) : given_(zone.records), out_(zone) {}

    void add(const StandingAnswer& s) {
        Addresses& now = services_[s.name];
        if (s.cname) out_.records.append(s.name, rrtype::cname, s.ttl, s.cname->wire());
        for (const IpAddress& a : s.addresses) {
            const bool v6 = a.family == Family::v6;
            out_.records.append(s.name, v6 ? rrtype::aaaa : rrtype::a, s.ttl, {a.bytes.data(), a.size()});
            append_record(v6 ? now.v6 : now.v4, a, s.ttl);
        }
    }

    /// Its name servers, and the addresses of those whose names lie in it.
    void delegate(const Zone& inner) {
        for (std::size_t i = 0; i < given_.size(); ++i)
            if (given_[i].type == rrtype::ns && same(given_[i].owner, inner.name))
                return; // its records say so
        std::set<Name> hosts;
        for (std::size_t i = 0; i < inner.records.size(); ++i) {
            const RecordView r = inner.records[i];
            if (r.type != rrtype::ns || *Name::from_wire(r.owner) != inner.name) continue;
            out_.records.append(inner.name, r.type, r.ttl, r.rdata);
            hosts.insert(*Name::from_wire(r.rdata));
        }
        for (std::size_t i = 0; i < inner.records.size(); ++i) {
            const RecordView r = inner.records[i];
            if (r.type != rrtype::a && r.type != rrtype::aaaa) continue;
            if (const Name owner = *Name::from_wire(r.owner); hosts.contains(owner))
                out_.records.append(owner, r.type, r.ttl, r.rdata);
        }
    }

    /// The CNAME for the ACME challenge of a service makes the service's name exist. While the service waits
    /// for addresses, that would hide a wildcard from its clients, so the CNAME waits, too.
    void uncover_wildcards(const std::vector<Service>& services) {
        if (!out_.acme_zone) return;
        std::set<Name> waiting;
        for (const Service& s : services)
            if (std::ranges::any_of(s.endpoints, &Endpoint::borrows))
                waiting.insert(is_wildcard_name(s.name.wire()) ? s.name.parent() : s.name);
        std::set<Name> wildcards; // by their parents
        for (std::size_t i = 0; i < out_.records.size() && !waiting.empty(); ++i) {
            const Name owner = *Name::from_wire(out_.records[i].owner);
            const bool wildcard = is_wildcard_name(owner.wire());
            if (wildcard) wildcards.insert(owner.parent());
            waiting.erase(wildcard ? owner.parent() : owner);
        }
        std::erase_if(waiting, [&](const Name& name) {
            return std::ranges::none_of(wildcards, [&](const Name& parent) { return name.is_under(parent); });
        });
        if (waiting.empty()) return;
        Records kept;
        for (std::size_t i = 0; i < out_.records.size(); ++i) {
            const RecordView r = out_.records[i];
            const Name owner = *Name::from_wire(r.owner), name = owner.parent();
            const bool waits = r.type == rrtype::cname && waiting.contains(name) &&
                               Name::from_wire(r.rdata) == Name::parse(name.to_string(), *out_.acme_zone);
            if (!waits) kept.append(owner, r.type, r.ttl, r.rdata);
        }
        out_.records = std::move(kept);
    }

    Zone take() {
        fit_hints();
        return std::move(out_);
    }

  private:
    /// As keep_address_hints() takes them.
    struct Addresses {
        std::vector<std::uint8_t> v4, v6;
    };

    /// Hints of a service's addresses are those that it has here.
    void fit_hints() {
        const auto hints = [](const RecordView& r) {
            return is_service_binding(r.type) && has_address_hints(r.rdata);
        };
        bool any = false;
        for (std::size_t i = 0; i < given_.size() && !any; ++i) any = hints(given_[i]);
        if (!any) return;
        Records fitting;
        for (std::size_t i = 0; i < out_.records.size(); ++i) {
            const RecordView r = out_.records[i];
            const Name owner = *Name::from_wire(r.owner);
            std::vector<std::uint8_t> data(r.rdata.begin(), r.rdata.end());
            if (hints(r)) {
                FoldedName host;
                host.assign(r.rdata.subspan(2, name_length(r.rdata.subspan(2))));
                const auto service = services_.find(host.length == 1 ? owner : *Name::from_wire(host.wire()));
                if (service != services_.end())
                    data.resize(keep_address_hints(data, service->second.v4, service->second.v6));
            }
            if (!data.empty()) fitting.append(owner, r.type, r.ttl, data);
        }
        out_.records = std::move(fitting);
    }

    static bool same(std::span<const std::uint8_t> owner, const Name& name) {
        return std::ranges::equal(owner, name.wire());
    }

    const Records& given_;
    Zone out_;
    std::map<Name, Addresses> services_;
};

} // namespace

Zone plain_zone(const Model& model, std::size_t zone) {
    const Zone& own = model.zones[zone];
    const auto holds = [&](const Name& name) {
        return name.is_under(own.name) && closest_zone(name, model.zones, &Zone::name) == &own;
    };
    Converted out(own);
    for (const StandingAnswer& s : own.transfer.services) out.add(s);
    for (const Zone& inner : model.zones)
        if (inner.name != own.name && holds(inner.name.parent())) out.delegate(inner);
    out.uncover_wildcards(model.services);
    return out.take();
}

} // namespace fairway::dns
