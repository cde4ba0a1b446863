#include "daemon/ctl/delegation.hpp"

#include <algorithm>

namespace fairway::ctl {

namespace {

std::string joined(const std::set<std::string>& words) {
    std::string all;
    for (const auto& w : words) all += (all.empty() ? "" : ", ") + w;
    return all.empty() ? "none" : all;
}

bool within(const std::string& name, const std::string& zone) {
    return name == zone || (name.size() > zone.size() && name.ends_with("." + zone));
}

/// Of DS records the key's tag and algorithm: a parent may have several digests of one key.
std::set<std::string> keys_of(const std::set<std::string>& ds) {
    std::set<std::string> keys;
    for (const auto& d : ds) keys.insert(d.substr(0, d.find(' ', d.find(' ') + 1)));
    return keys;
}

std::string digest_type(const std::string& ds) {
    const auto start = ds.find(' ', ds.find(' ') + 1) + 1;
    return ds.substr(start, ds.find(' ', start) - start);
}

/// Validators ignore SHA-1 digests if there are better ones (RFC 4509 section 3).
std::set<std::string> used_by_validators(std::set<std::string> all) {
    const auto is_strong = [](const std::string& ds) {
        return digest_type(ds) == "2" || digest_type(ds) == "4";
    };
    if (std::ranges::any_of(all, is_strong))
        std::erase_if(all, [](const std::string& ds) { return digest_type(ds) == "1"; });
    return all;
}

std::set<std::string> sha256_only(std::set<std::string> all) {
    std::erase_if(all, [](const std::string& ds) { return digest_type(ds) != "2"; });
    return all;
}

class Judge {
  public:
    Judge(const Delegation& parent, std::time_t now) : parent_(parent), now_(now) {}

    void delegation() {
        if (parent_.servers.empty())
            return bad("the parent", "it does not delegate " + parent_.zone +
                                         " Add an NS record there for each of your name servers");
        if (parent_.servers.size() == 1)
            odd("the parent", "only one name server is delegated, a single point of failure. Add another");
        for (const auto& server : parent_.servers)
            if (within(server, parent_.zone) && !parent_.glue.contains(server))
                bad("the parent", server + " is within the zone and has no glue, so resolvers cannot find "
                                           "it. Add its addresses to the parent zone");
            else if (parent_.unresolved.contains(server))
                bad(server, "this name has no address, so resolvers cannot use it. Check its spelling, its A "
                            "and AAAA records, and this machine's resolver");
    }

    void server(const ServerView& v) {
        const std::string where = v.server + " " + v.address;
        if (!v.udp)
            return bad(where,
                       "no response over UDP. Check the server, the firewall for port 53 and the glue");
        if (v.rcode != "NOERROR" || !v.authoritative)
            return bad(where, "it is not authoritative for " + parent_.zone + " (" + v.rcode +
                                  "). Check that the zone is configured there");
        if (!v.tcp)
            bad(where, "no response over TCP, which large responses and rate-limited clients need. Open TCP "
                       "port 53");
        if (!v.edns) odd(where, "it responds without EDNS. Check for a firewall or proxy that strips it");
        if (v.recursive) odd(where, "it offers recursion, which can be abused for amplification attacks");
        if (v.servers != parent_.servers)
            bad(where, "its NS records are " + joined(v.servers) + ", the parent's " +
                           joined(parent_.servers) + ". Make them match");
        else if (v.ttl != parent_.ttl)
            odd(where, "its NS records have a TTL of " + std::to_string(v.ttl) + " s, the parent's " +
                           std::to_string(parent_.ttl) +
                           " s. A change of name servers takes the longer TTL to propagate");
        glue(v, where);
        keys(v.keys, where);
    }

    void together(const std::vector<ServerView>& views) {
        std::set<std::string> serials;
        for (const auto& v : views)
            if (v.serial) serials.insert(std::to_string(*v.serial));
        if (serials.size() > 1)
            odd("the name servers", "their SOA serials differ (" + joined(serials) +
                                        "). Check that all have the same configuration");
    }

    /// Told once for all name servers.
    void signing(const std::vector<ServerView>& views) {
        std::set<std::string> wished, signers;
        std::set<std::set<std::string>> keys;
        for (const auto& v : views) {
            if (!v.authoritative) continue;
            wished.insert(v.keys.cds.begin(), v.keys.cds.end());
            keys.insert(v.keys.ds);
            signers.merge(sha256_only(v.keys.key_signers));
        }
        if (keys.size() > 1)
            bad("the name servers", "their DNSKEY records differ. Give each the same key file");
        if (wished.contains("0 0 0 00")) { // RFC 8078 section 4
            if (!parent_.ds.empty())
                odd("the parent", "the zone is being unsigned, and still has a DS record. Remove it");
            return;
        }
        if (wished.empty() && parent_.ds.empty()) wished = signers; // CDS records are switched off
        if (wished.empty() || keys_of(wished) == keys_of(parent_.ds)) return;
        odd("the parent",
            (parent_.ds.empty() ? "the zone is signed but has no DS record, so it is not validated. "
                                : "the keys have changed. ") +
                std::string("Set the DS record to ") + joined(wished));
    }

    std::vector<Fault> found;

  private:
    void keys(const ShownKeys& k, const std::string& where) {
        constexpr std::time_t day = 86400;
        const auto fits = [&](const std::string& ds) { return k.ds.contains(ds); };
        const auto signs = [&](const std::string& ds) { return k.key_signers.contains(ds); };
        const auto used = used_by_validators(parent_.ds);
        if (!parent_.ds.empty() && k.ds.empty())
            bad(where, "the parent zone has a DS record, but the zone is not signed here, so validating "
                       "resolvers return SERVFAIL. Remove the DS record, or sign the zone");
        else if (!parent_.ds.empty() && std::ranges::none_of(used, fits))
            bad(where, "no DS record matches its keys, so validating resolvers return SERVFAIL. The parent "
                       "zone has " +
                           joined(parent_.ds));
        else if (!parent_.ds.empty() && k.fault.empty() && std::ranges::none_of(used, signs))
            bad(where, "no key of a DS record signs its DNSKEY records, so validating resolvers return "
                       "SERVFAIL. Add the DS record " +
                           joined(sha256_only(k.key_signers)) + " to the parent zone");
        if (!k.ds.empty() && !k.fault.empty()) bad(where, k.fault + ". Check its clock");
        else if (k.until && k.until < now_ + day)
            bad(where, "its signatures expire within a day and are not being renewed. Check its clock");
    }

    void glue(const ServerView& v, const std::string& where) {
        for (const auto& [name, told] : parent_.glue) {
            auto own = v.own.find(name);
            if (own != v.own.end() && own->second != told)
                bad(where, name + " is at " + joined(own->second) + " in the zone, but at " + joined(told) +
                               " in the parent's glue. Update the glue");
        }
    }
    void bad(std::string where, std::string what) {
        found.push_back({true, std::move(where), std::move(what)});
    }
    void odd(std::string where, std::string what) {
        found.push_back({false, std::move(where), std::move(what)});
    }

    const Delegation& parent_;
    const std::time_t now_;
};

} // namespace

std::vector<Fault> faults(const Delegation& parent, const std::vector<ServerView>& views, std::time_t now) {
    Judge judge(parent, now);
    judge.delegation();
    for (const auto& v : views) judge.server(v);
    judge.together(views);
    judge.signing(views);
    return std::move(judge.found);
}

} // namespace fairway::ctl
