// What a parent zone says of a zone and what the zone's name servers say themselves, and what is wrong
// between them.
//
// Pure: asking is check_delegation.cpp's. RFC 1034 section 4.2.2, RFC 1912 section 2.8, RFC 9471.
#pragma once

#include <cstdint>
#include <ctime>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::ctl {

using Addresses = std::set<std::string>;

/// What the parent answers.
struct Delegation {
    std::string zone;                      ///< lower case, with the final dot, as all names here
    std::set<std::string> servers;         ///< NS
    std::uint32_t ttl = 0;                 ///< of NS
    std::map<std::string, Addresses> glue; ///< by name of the server
    std::set<std::string> ds;              ///< data of its DS records, "12345 13 2 ab..."
    std::set<std::string> unresolved{};    ///< of `servers`: no address was found
};

/// What a name server shows of the keys that sign the zone (DNSSEC).
struct ShownKeys {
    bool answers = false;
    std::uint32_t ttl = 0;    ///< of DNSKEY
    std::set<std::string> ds; ///< data of the DS records that fit its DNSKEY records; empty: it is not signed
    std::set<std::string> cds; ///< data of its CDS records: the DS records that it wishes for
    std::string fault;     ///< why the signatures of its SOA and DNSKEY records are not good; empty: they are
    std::time_t until = 0; ///< when the first of these ends; 0: there is none
    /// The part of `ds` whose keys have a valid signature on the DNSKEY records, and on the SOA record.
    std::set<std::string> key_signers{}, zone_signers{};
};

/// What one address of a name server answers.
struct ServerView {
    std::string server, address;
    bool udp = false, tcp = false; ///< it answered at all
    std::string rcode;             ///< of its SOA over UDP
    bool authoritative = false, edns = false, recursive = false;
    std::optional<std::uint32_t> serial;
    std::set<std::string> servers; ///< NS, in its own words
    std::uint32_t ttl = 0;
    ShownKeys keys;
    std::map<std::string, Addresses> own; ///< what it says are the addresses of servers within the zone
};

struct Fault {
    bool bad = true;   ///< false: it works, and wants to be looked at
    std::string where; ///< "the parent", "ns1.example.com. 192.0.2.53"
    std::string what;  ///< one sentence with what to do
};

/// Nothing: the delegation is in order. `now`: seconds since 1970.
std::vector<Fault> faults(const Delegation& parent, const std::vector<ServerView>& views, std::time_t now);

} // namespace fairway::ctl
