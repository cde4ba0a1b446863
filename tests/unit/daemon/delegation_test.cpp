// check-delegation: what is wrong between a parent zone and the name servers it names.
#include "daemon/ctl/delegation.hpp"

#include <doctest/doctest.h>

#include <functional>

using namespace fairway::ctl;

namespace {

struct World {
    Delegation parent{.zone = "gtm.example.com.",
                      .servers = {"ns1.gtm.example.com.", "ns2.example.net."},
                      .ttl = 3600,
                      .glue = {{"ns1.gtm.example.com.", {"192.0.2.53"}}}};
    std::vector<ServerView> views{view("ns1.gtm.example.com.", "192.0.2.53"),
                                  view("ns2.example.net.", "198.51.100.53")};

    static ServerView view(const std::string& server, const std::string& address) {
        return {.server = server,
                .address = address,
                .udp = true,
                .tcp = true,
                .rcode = "NOERROR",
                .authoritative = true,
                .edns = true,
                .serial = 1,
                .servers = {"ns1.gtm.example.com.", "ns2.example.net."},
                .ttl = 3600,
                .own = {{"ns1.gtm.example.com.", {"192.0.2.53"}}}};
    }
};

constexpr std::time_t now = 1'800'000'000, week = 7 * 86400;
const char* const fit = "4711 13 2 ab";
const ShownKeys keys{
    .ds = {fit, "4711 13 1 cd"}, .cds = {fit}, .until = now + week, .key_signers = {fit, "4711 13 1 cd"}};

struct Row {
    std::string says; ///< of its one fault
    bool bad;
    std::function<void(World&)> spoil;
};

} // namespace

TEST_CASE("a delegation in order has no faults") {
    World w;
    CHECK(faults(w.parent, w.views, now).empty());
    w.parent.ds = {fit, "4711 13 4 ef"}; // signed, and with another digest of the same key
    for (auto& v : w.views) v.keys = keys;
    CHECK(faults(w.parent, w.views, now).empty());
}

TEST_CASE("each fault is found, alone, and says where it is") {
    const std::vector<Row> rows{
        {"has a DS record", true,
         [](World& w) {
             w.parent.ds = {fit};
             w.views.pop_back();
         }},
        {"no DS record matches its keys", true,
         [](World& w) {
             w.parent.ds = {"1234 13 2 cc"};
             for (auto& v : w.views) v.keys = {.ds = {fit}, .until = now + week};
             w.views.pop_back();
         }},
        {"it is not validated. Set the DS record to " + std::string(fit), false,
         [](World& w) {
             for (auto& v : w.views) v.keys = keys;
         }},
        {"the keys have changed", false,
         [](World& w) {
             w.parent.ds = {"1234 13 2 cc"};
             for (auto& v : w.views)
                 v.keys = {.ds = {fit, "1234 13 2 cc"},
                           .cds = {fit},
                           .until = now + week,
                           .key_signers = {fit, "1234 13 2 cc"}};
         }},
        {"no key of a DS record signs its DNSKEY records", true,
         [](World& w) {
             w.parent.ds = {"1234 13 2 cc"};
             w.views.pop_back();
             w.views[0].keys = {.ds = {fit, "1234 13 2 cc"}, .key_signers = {fit}};
         }},
        {"no DS record matches its keys", true,
         [](World& w) {
             w.parent.ds = {"4711 13 1 cd", "4711 13 2 00"}; // validators use the second one only
             w.views.pop_back();
             w.views[0].keys = keys;
         }},
        {"it is not validated. Set the DS record to " + std::string(fit), false,
         [](World& w) {
             for (auto& v : w.views) v.keys = keys, v.keys.cds.clear();
         }},
        {"still has a DS record. Remove it", false,
         [](World& w) {
             w.parent.ds = {fit};
             for (auto& v : w.views) v.keys = keys, v.keys.cds = {"0 0 0 00"};
         }},
        {"DNSKEY records differ", true,
         [](World& w) {
             w.parent.ds = {fit};
             for (auto& v : w.views) v.keys = keys;
             w.views[1].keys.ds.insert("1234 13 2 cc");
         }},
        {"has no signature. Check its clock", true,
         [](World& w) {
             w.parent.ds = {fit};
             for (auto& v : w.views) v.keys = keys;
             w.views[1].keys.fault = "its SOA record has no signature";
         }},
        {"expire within a day", true,
         [](World& w) {
             w.parent.ds = {fit};
             for (auto& v : w.views) v.keys = keys;
             w.views[1].keys.until = now + 3600;
         }},
        {"has no glue", true,
         [](World& w) {
             w.parent.glue.clear();
             for (auto& v : w.views) v.own.clear();
         }},
        {"no response over UDP", true,
         [](World& w) { w.views[1] = {.server = "ns2.example.net.", .address = "198.51.100.53"}; }},
        {"not authoritative for gtm.example.com. (REFUSED)", true,
         [](World& w) {
             w.views[1].rcode = "REFUSED";
             w.views[1].authoritative = false;
         }},
        {"no response over TCP", true, [](World& w) { w.views[1].tcp = false; }},
        {"without EDNS", false, [](World& w) { w.views[1].edns = false; }},
        {"offers recursion", false, [](World& w) { w.views[1].recursive = true; }},
        {"its NS records are ns1.gtm.example.com., the parent's", true,
         [](World& w) { w.views[1].servers = {"ns1.gtm.example.com."}; }},
        {"TTL of 60 s, the parent's 3600 s", false, [](World& w) { w.views[1].ttl = 60; }},
        {"at 192.0.2.54 in the zone, but at 192.0.2.53 in the parent's glue", true,
         [](World& w) { w.views[0].own["ns1.gtm.example.com."] = {"192.0.2.54"}; }},
        {"this name has no address", true,
         [](World& w) {
             w.parent.unresolved = {"ns2.example.net."};
             w.views.pop_back();
         }},
        {"serials differ (1, 2)", false, [](World& w) { w.views[1].serial = 2; }},
    };
    for (const Row& row : rows) {
        World w;
        row.spoil(w);
        const auto found = faults(w.parent, w.views, now);
        INFO(row.says);
        REQUIRE(found.size() == 1);
        CHECK(found[0].what.find(row.says) != std::string::npos);
        CHECK(found[0].bad == row.bad);
        CHECK_FALSE(found[0].where.empty());
    }
}

TEST_CASE("a zone that is not delegated at all is told as that alone") {
    World w;
    w.parent.servers.clear();
    const auto found = faults(w.parent, {}, now);
    REQUIRE(found.size() == 1);
    CHECK(found[0].what.starts_with("it does not delegate gtm.example.com."));
}
