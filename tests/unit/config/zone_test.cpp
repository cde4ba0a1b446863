// Zones: what becomes records, and what is refused at its line.
#include "config/load/zones/zone_lines.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string head =
    "$ORIGIN a.example.\n$TTL 300\n@ SOA ns1 hostmaster 7 1h 10m 2w 5s\n@ NS ns1\nns1 A 192.0.2.1\n"; // lines
                                                                                                      // 1-5

Loaded zone(const std::string& file, const std::map<std::string, std::string>& more = {}) {
    auto files = more;
    files["a.zone"] = file;
    return Loaded("zones: {a.example: {file: a.zone}}\n", files);
}

/// All records at a name, as "TTL TYPE HEX".
std::vector<std::string> at(const Loaded& loaded, std::string_view name) {
    INFO(loaded.told());
    REQUIRE(loaded.model);
    std::vector<std::string> out;
    const Records& r = loaded.model->zones.at(0).records;
    for (std::size_t i = 0; i < r.size(); ++i) {
        if (Name::from_wire(r[i].owner) != Name::parse(name)) continue;
        std::string text = std::to_string(r[i].ttl) + ' ' + std::to_string(r[i].type) + ' ';
        for (std::uint8_t o : r[i].rdata)
            text.append({"0123456789abcdef"[o >> 4], "0123456789abcdef"[o & 15]});
        out.push_back(text);
    }
    return out;
}

using Texts = std::vector<std::string>;

} // namespace

TEST_CASE("nameservers make SOA, NS and glue, with the SOA minimum at most the smallest service TTL") {
    const Loaded loaded(
        "zones:\n  a.example:\n    nameservers: {ns1: [192.0.2.1, \"2001:db8::1\"], ns.example.net.: []}\n"
        "datacenters: {east: {}, west: {}}\nservices:\n  w.a.example: {policy: weighted, unchecked: true, "
        "ttl: 2s, endpoints: {east: {addresses: [192.0.2.9]}}}\n");
    const Texts apex = at(loaded, "a.example");
    REQUIRE(apex.size() == 3);
    CHECK(apex[0] == "3600 2 036e73310161076578616d706c6500");
    CHECK(apex[1] == "3600 2 026e73076578616d706c65036e657400");
    CHECK(apex[2].starts_with("3600 6 036e73310161076578616d706c65000a686f73746d6173746572"));
    CHECK(apex[2].ends_with("00000e10"
                            "00000258"
                            "00127500"
                            "00000002"));
    CHECK(at(loaded, "ns1.a.example") ==
          Texts{"3600 1 c0000201", "3600 28 20010db8000000000000000000000001"});
    CHECK(at(loaded, "ns.example.net").empty());
}

TEST_CASE("a file with its own SOA and NS needs nothing else") {
    const Loaded loaded =
        zone(head + "www 60 IN CNAME web\nweb IN 90 A 192.0.2.7\n\tA 192.0.2.8\n*.x MX 10 web\n");
    CHECK(at(loaded, "www.a.example") == Texts{"60 5 037765620161076578616d706c6500"});
    CHECK(at(loaded, "web.a.example") == Texts{"90 1 c0000207", "300 1 c0000208"});
    CHECK(at(loaded, "*.x.a.example").size() == 1);
}

TEST_CASE("parentheses, comments, escapes and quotes are those of RFC 1035") {
    const Loaded loaded = zone(
        "@ 1h SOA ns1 hostmaster ( ; the\n  7 ; serial\n  1h 10m\n\n  2w 5s )\n@ NS ns1\nns1 A 192.0.2.1\n"
        "t TXT \"a;b(c)\" ( \"d\\\"e\" ; comment with \" quote\n \"\" )\n"
        "dot\\.ted A 192.0.2.2\nu TYPE65400 \\# 4 0A000001\nlast A 192.0.2.3");
    CHECK(at(loaded, "a.example").size() == 2);
    CHECK(at(loaded, "t.a.example") == Texts{"3600 16 06613b62286329"
                                             "03642265"
                                             "00"});
    CHECK(at(loaded, "dot\\.ted.a.example").size() == 1);
    CHECK(at(loaded, "u.a.example") == Texts{"3600 65400 0a000001"});
    CHECK(at(loaded, "last.a.example").size() == 1);
}

TEST_CASE("$ORIGIN and $TTL hold from where they stand") {
    const Loaded loaded = zone(
        head + "$ORIGIN sub\nx A 192.0.2.1\n$TTL 1h30m\ny A 192.0.2.1\n$ORIGIN .\nz.a.example A 192.0.2.1\n");
    CHECK(at(loaded, "x.sub.a.example") == Texts{"300 1 c0000201"});
    CHECK(at(loaded, "y.sub.a.example") == Texts{"5400 1 c0000201"});
    CHECK(at(loaded, "z.a.example").size() == 1);
}

TEST_CASE("$INCLUDE reads another file at an origin, and the includer's own holds again behind it") {
    const Loaded loaded = zone(head + "$INCLUDE d/b.zone sub\n\tA 192.0.2.6\nafter A 192.0.2.1\n",
                               {{"d/b.zone", "b A 192.0.2.5\n$ORIGIN elsewhere\n$INCLUDE \"c.zone\"\n"},
                                {"d/c.zone", "c A 192.0.2.4\n"}});
    CHECK(at(loaded, "b.sub.a.example").size() == 1);
    CHECK(at(loaded, "c.elsewhere.sub.a.example").size() == 1);
    CHECK(at(loaded, "ns1.a.example") == Texts{"300 1 c0000201", "300 1 c0000206"});
    CHECK(at(loaded, "after.a.example").size() == 1);
}

TEST_CASE("what is wrong in an included file is reported there") {
    const Loaded loaded =
        zone(head + "$INCLUDE b.zone\n$INCLUDE no.zone\n", {{"b.zone", "\nx A nonsense\n"}});
    CHECK(loaded.problems.errors() == 2);
    CHECK(loaded.told().find("b.zone:2: error: The A record is wrong: ") != std::string::npos);
    CHECK(loaded.told().find("a.zone:7: error: `no.zone` cannot be read") != std::string::npos);
}

TEST_CASE("a file that includes itself is stopped") {
    const Loaded loaded = zone(head + "$INCLUDE b.zone\n", {{"b.zone", "$INCLUDE a.zone\n"}});
    CHECK(loaded.told() == "b.zone:1: error: `a.zone` includes itself.\n");
    std::map<std::string, std::string> chain;
    for (int i = 0; i < 20; ++i) chain["c" + std::to_string(i)] = "$INCLUDE c" + std::to_string(i + 1) + "\n";
    CHECK(zone(head + "$INCLUDE c0\n", chain).told().find("is included deeper than 10 files") !=
          std::string::npos);
    const Loaded many =
        zone(head + "$INCLUDE b.zone\n", {{"b.zone", std::string(2, '\n') + "$INCLUDE c\n$INCLUDE c\n"},
                                          {"c", "$INCLUDE d\n$INCLUDE d\n"},
                                          {"d", "x A 192.0.2.1\n"}});
    CHECK(many.model);
}

TEST_CASE("every broken line of a zone file is reported with its line") {
    struct Row {
        const char* line;
        const char* message;
    };
    const Row rows[] = {
        {"x A 192.0.2.256", "The A record is wrong: "},
        {"x A", "The A record is wrong: "},
        {"x A 192.0.2.1 192.0.2.2", "The A record is wrong: "},
        {"x AAAA 192.0.2.1", "The AAAA record is wrong: "},
        {"x MX mail", "The MX record is wrong: "},
        {"x MX 70000 mail", "The MX record is wrong: `70000` is not a number up to 65535"},
        {"x SRV 0 5 99999 y", "The SRV record is wrong: `99999` is not a number up to 65535"},
        {"x AAA 192.0.2.1", "There is no record type `AAA` (did you mean `AAAA`?)"},
        {"x CNMAE y", "There is no record type `CNMAE` (did you mean `CNAME`?)"},
        {"x TYPE70000 \\# 0", "There is no record type `TYPE70000`"},
        {"x SVCB \\# noo a.b", "`\\#` must be followed by the number of octets"},
        {"x MX 10 \\# 2 0001", "`\\#` must be the first word of its data"},
        {"x TYPE65400 \\# 1 0g", "the length 1 must be followed by 2 hexadecimal digits"},
        {"x A \\# 0", "it has too few octets for this type"},
        {"x MX \\# 2 000a", "it has too few octets for this type"},
        {"x A \\# 5 c000020100", "its octets do not match the fields of this type"},
        {"x HTTPS \\# 5 0001000001", "its parameters are truncated or not in ascending order"},
        {"x HTTPS \\# 11 0001000002000000020000", "its parameters are truncated or not in ascending order"},
        {"@ SOA \\# 2 0000", "it has too few octets for this type"},
        {"x AXFR y", "There is no record type"},
        {"x", "A record type is missing"},
        {"x 300", "A record type is missing"},
        {"x 300x A 192.0.2.1", "`300x` is not a TTL such as 300 or 1h"},
        {"x 99999999999 A 192.0.2.1", "is not a TTL"},
        {"x CH A 192.0.2.1", "Only class IN is served"},
        {"a..b A 192.0.2.1", "`a..b` is not a domain name"},
        {"x CNAME a..b", "The CNAME record is wrong: "},
        {"@ SOA a b 20171130001 1 1 1 1", "`20171130001` is not"},
        {"x DNSKEY 257 3 999 AQID", "`999` is not a number up to 255"},
        {"x A 192.000.002.010",
         "`192.000.002.010` has numbers with leading zeros, which some read as octal: write "
         "192.0.2.10"},
        {"x A 2001:db8::1", "`2001:db8::1` is of the other family: its type is AAAA"},
        {"x A 192.0.2.1\xc2\xa0", "a no-break space (U+00A0)"},
        {"x\xc2\xa0 A 192.0.2.1", "has a no-break space (U+00A0), which is invisible"},
        {"x MX 10 a..b", "The MX record is wrong: `a..b` is not a domain name"},
        {"x ALIAS lb.example.net.",
         "ALIAS is no type of DNS: to answer the addresses of another name here, make x.a.example "
         "a service whose endpoint has `alias: NAME.`"},
        {"x LUA A \"ifportup()\"", "LUA is a script of PowerDNS"},
        {"x AWS ALIAS A lb. Z1 false", "is an alias of Route 53"},
        {"@ CNAME lb.example.net.", "make a.example a service whose endpoint has `alias: NAME.`"},
        {"$GENERATE 1-x h$ A 192.0.2.$", "$GENERATE needs a range such as 1-254"},
        {"$GENERATE 0-65536 h$ TXT x",
         "$GENERATE would make 65537 records, and one line may make at most 65536"},
        {"$GENERATE 1-2 h${-5} TXT x", "$GENERATE needs $ or ${OFFSET,WIDTH,BASE}"},
        {"$GENERATE 250-300 h$ A 192.0.2.$", "`192.0.2.256` is no IPv4 address"},
        {"x TXT \"open", "A quoted text is not closed on its line"},
        {"x A 192.0.2.1 )", "A closing parenthesis without an opening one"},
        {"$TTL often", "$TTL must be a time"},
        {"$TTL 1h 2h", "Nothing may stand behind `1h` of $TTL"},
        {"$ORIGIN a..b", "$ORIGIN must be a domain name"},
        {"$INCULDE x", "There is no directive `$INCULDE` (did you mean `$INCLUDE`?)"},
        {"$INCLUDE", "$INCLUDE needs a file"},
        {"@ SOA a b 1 1 1 1 1", "This is a second SOA record. The first is at "},
        {"x SOA a b 1 1 1 1 1", "A SOA record belongs at the zone's own name"},
        {"ns1 CNAME y", "has a CNAME, and nothing else may stand beside it"},
    };
    for (const Row& row : rows) {
        CAPTURE(std::string(row.line));
        const Loaded loaded = zone(head + row.line + "\ngood A 192.0.2.1\n");
        const std::string told = loaded.told();
        CAPTURE(told);
        CHECK_FALSE(loaded.model);
        REQUIRE(loaded.problems.errors() == 1);
        CHECK(told.find(row.message) != std::string::npos);
        const bool other = told.starts_with("a.zone:5: error: ns1") || // the address beside the new CNAME
                           told.starts_with("a.zone:3: error: a.example");
        CHECK((told.starts_with("a.zone:6: error: ") || other));
    }
    std::string all = head;
    for (const Row& row : rows) all += std::string(row.line) + '\n';
    CHECK(zone(all).problems.errors() == 21); // twenty, and that it is enough
}

TEST_CASE("an open parenthesis is an error at the record it belongs to") {
    const Loaded loaded = zone(head + "x TXT ( a\nb\nc\n");
    CHECK(loaded.told() == "a.zone:6: error: A parenthesis is not closed before the end of the file.\n");
}

TEST_CASE("a record given twice is one, with a warning") {
    const Loaded loaded = zone(head + "x A 192.0.2.1\nX A 192.0.2.1\n");
    CHECK(at(loaded, "x.a.example").size() == 1);
    CHECK(loaded.told().find("a.zone:7: warning: This record is given twice. The first is at a.zone:6") !=
          std::string::npos);
}

TEST_CASE("a service collides with static addresses and with delegations, not with other types") {
    const auto with = [](const std::string& records) {
        return Loaded("zones:\n  a.example:\n    nameservers: {ns1: [192.0.2.1]}\n    records:\n" + records +
                      "datacenters: {east: {}, west: {}}\nservices:\n  w.a.example: {policy: weighted, "
                      "unchecked: true, endpoints: {east: {addresses: [192.0.2.9]}}}\n");
    };
    CHECK(with("      - \"w TXT hello\"\n").model);
    CHECK(with("      - \"x A 192.0.2.1\"\n      - \"w A 192.0.2.1\"\n")
              .told()
              .find("fairway.yaml:6:9: error: w.a.example is a service (fairway.yaml:9:3) and cannot have "
                    "addresses") != std::string::npos);
    CHECK_FALSE(with("      - \"w CNAME x\"\n").model);
    const Loaded under("zones:\n  a.example:\n    nameservers: {ns1: [192.0.2.1]}\n    records: [\"sub NS "
                       "ns.example.net.\"]\n"
                       "datacenters: {east: {}, west: {}}\nservices:\n  w.sub.a.example: {policy: weighted, "
                       "unchecked: true, endpoints: {east: {addresses: [192.0.2.9]}}}\n");
    CHECK(under.told().find("lies under the delegation sub.a.example") != std::string::npos);
}

TEST_CASE("a zone of many records is one buffer, whatever is read from it") {
    std::string file = head;
    for (int i = 0; i < 20000; ++i)
        file += "h" + std::to_string(i) + " A 10.0." + std::to_string(i / 256) + '.' +
                std::to_string(i % 256) + '\n';
    const Loaded loaded = zone(file);
    REQUIRE(loaded.model);
    CHECK(loaded.model->zones[0].records.size() == 20003);
    CHECK(at(loaded, "h19999.a.example") == Texts{"300 1 0a004e1f"});
}

TEST_CASE("words are cut at blanks, quotes keep them together") {
    std::string_view text = "  a \"b \\\" c\"d  e\\ f";
    CHECK(take_word(text) == "a");
    CHECK(take_word(text) == "\"b \\\" c\"");
    CHECK(take_word(text) == "d");
    CHECK(take_word(text) == "e\\ f");
    CHECK(take_word(text).empty());
}

TEST_CASE("service bindings are read and refused as RFC 9460 appendix D has it") {
    const std::string foo = "03666f6f076578616d706c6503636f6d00", org = "03666f6f076578616d706c65036f726700";
    const std::pair<const char*, std::string> right[] = {
        {"HTTPS 0 foo.example.com.", "65 0000" + foo},
        {"SVCB 1 .", "64 000100"},
        {"SVCB 16 foo.example.com. port=53", "64 0010" + foo + "000300020035"},
        {"SVCB 1 foo.example.com. key667=hello", "64 0001" + foo + "029b000568656c6c6f"},
        {"SVCB 1 foo.example.com. key667=\"hello\\210qoo\"", "64 0001" + foo + "029b000968656c6c6fd2716f6f"},
        {"SVCB 1 foo.example.com. ipv6hint=\"2001:db8::1,2001:db8::53:1\"",
         "64 0001" + foo + "0006002020010db800000000000000000000000120010db8000000000000000000530001"},
        {"SVCB 1 example.com. ipv6hint=\"2001:db8:122:344::192.0.2.33\"",
         "64 0001076578616d706c6503636f6d000006001020010db8012203440000" + std::string("0000c0000221")},
        {"SVCB 16 foo.example.org. ( alpn=h2,h3-19 mandatory=ipv4hint,alpn ipv4hint=192.0.2.1 )",
         "64 0010" + org + "00000004000100040001000902683205" + "68332d3139" + "00040004c0000201"},
        {"SVCB 16 foo.example.org. alpn=\"f\\\\\\\\oo\\\\,bar,h2\"",
         "64 0010" + org + "0001000c08665c6f6f2c626172026832"},
        {"SVCB 16 foo.example.org. alpn=f\\\\\\092oo\\092,bar,h2",
         "64 0010" + org + "0001000c08665c6f6f2c626172026832"},
        {"HTTPS 1 . ech=AEX+DQ==", "65 0001000005000400" + std::string("45fe0d")},
        {"HTTPS \\# 3 000100", "65 000100"},
        {"HTTPS \\# 9 000100 0003000201BB", "65 0001000003000201bb"},
        {"MX \\# 5 000a016100", "15 000a016100"},
        {"TYPE65400 \\# 0", "65400 "},
    };
    for (const auto& [text, wire] : right) {
        CAPTURE(text);
        CHECK(at(zone(head + "x " + text + "\n"), "x.a.example") == Texts{"300 " + wire});
    }
    for (const char* wrong :
         {"SVCB 1 foo.example.com. ( key123=abc key123=def )", "SVCB 1 foo.example.com. mandatory",
          "SVCB 1 foo.example.com. alpn", "SVCB 1 foo.example.com. port", "SVCB 1 foo.example.com. ipv4hint",
          "SVCB 1 foo.example.com. ipv6hint", "SVCB 1 foo.example.com. no-default-alpn=abc",
          "SVCB 1 foo.example.com. mandatory=key123", "SVCB 1 foo.example.com. mandatory=mandatory",
          "SVCB 1 foo.example.com. ( mandatory=key123,key123 key123=abc )", "SVCB 70000 .", "SVCB 1",
          "HTTPS 1 . alpn=a,,b", "HTTPS 1 . ipv4hint=2001:db8::1", "HTTPS 1 . speed=9"}) {
        CAPTURE(wrong);
        CHECK(zone(head + "x " + wrong + "\n").problems.errors() == 1);
    }
}

// ---- as other servers and programs write them

namespace {

const std::string without_ttl = "@ SOA ns1 host 1 2 3 4 900\n@ NS ns1\nns1 A 192.0.2.1\n";

std::string at_w(const std::string& line) {
    const Texts found = at(zone(head + line + "\n"), "w.a.example");
    return found.empty() ? std::string() : found.front();
}

} // namespace

TEST_CASE("a record without a TTL has $TTL's, else the last that was stated, else the SOA's minimum") {
    const std::string stated =
        "@ 60 SOA ns1 host 1 2 3 4 5\n@ 60 NS ns1\nns1 A 192.0.2.1\nx 7 A 192.0.2.1\ny A 192.0.2.1\n";
    CHECK(at(zone(stated), "ns1.a.example") == Texts{"60 1 c0000201"});
    CHECK(at(zone(stated), "y.a.example") == Texts{"7 1 c0000201"});
    CHECK(zone(stated).told() == "a.zone:3: warning: There is no $TTL: a record without a TTL has the last "
                                 "one that was stated, here 60.\n");
    CHECK(at(zone("$TTL 9\n" + stated), "ns1.a.example") == Texts{"9 1 c0000201"});
    CHECK(at(zone(without_ttl), "ns1.a.example") == Texts{"900 1 c0000201"});
    CHECK(zone(without_ttl)
              .told()
              .find("warning: There is no $TTL: records without a TTL have the SOA's minimum, 900") !=
          std::string::npos);
}

TEST_CASE("what stands behind the last quote or size is no data") {
    const std::string caa = "300 257 0005"
                            "6973737565"
                            "6c657473656e63727970742e6f7267";
    for (const char* end : {"", " ", "\t", "\r", " ; certificates", " )"}) {
        CAPTURE(end);
        const std::string open = *end == ' ' && end[1] == ')' ? "( " : "";
        CHECK(at_w("w CAA " + open + "0 issue \"letsencrypt.org\"" + end) == caa);
        CHECK(at_w("w CAA " + open + "0 issue letsencrypt.org" + end) == caa);
        CHECK(at_w("w LOC " + open + "42 21 54 N 71 06 18 W -24m 30m" + end) ==
              at_w("w LOC 42 21 54 N 71 06 18 W -24m 30m"));
        CHECK(at_w("w URI " + open + "10 1 \"https://a.example/\"" + end).starts_with("300 256 000a0001"));
        CHECK(at_w("w HINFO " + open + "\"PC\" \"Linux\"" + end) == "300 13 025043054c696e7578");
    }
}

TEST_CASE("a text is as long as it is, in strings of 255") {
    const auto hex = [](std::size_t n) {
        std::string out;
        while (n--) out += "41";
        return out;
    };
    CHECK(at_w("w TXT \"" + std::string(255, 'A') + '"') == "300 16 ff" + hex(255));
    CHECK(at_w("w TXT \"" + std::string(410, 'A') + '"') == "300 16 ff" + hex(255) + "9b" + hex(155));
    CHECK(at_w("w TXT a\"b c\"d") == "300 16 01610362206301"
                                     "64");
    CHECK(at_w("w TXT \\065\\\"") == "300 16 024122");
    CHECK(zone(head + "w HINFO " + std::string(410, 'A') + " x\n")
              .told()
              .find("a text has 410 bytes, and at most 255 fit into one") != std::string::npos);
    CHECK(zone(head + "w TXT \xe2\x80\x9c"
                      "a b\xe2\x80\x9d\n")
              .told()
              .find("warning: `\xe2\x80\x9c` is part of the text of this TXT record") != std::string::npos);
}

TEST_CASE("types that few know are read as other servers read them") {
    CHECK(at_w("w NINFO \"x\"") == "300 56 0178");
    CHECK(at_w("w avc x") == "300 258 0178");
    CHECK(at_w("w LOC 40 N 105 W 1208.64m").size() == std::string("300 29 ").size() + 32);
    CHECK(at_w("w IPSECKEY 10 1 2 192.0.2.38 AQNR") == "300 45 0a0102c0000226010351");
    const std::string told = zone(head + "w IPSECKEY 10 1 2 192.0.2.38\n").told();
    CHECK(told.find("`10 1 2 192.0.2.38`") != std::string::npos);
}

TEST_CASE("a saved transfer ends with the SOA it began with") {
    const std::string soa = "a.example. 300 IN SOA ns1.a.example. host.a.example. 1 2 3 4 5\n";
    const Loaded loaded = zone("; <<>> DiG 9.18 <<>> AXFR\n" + soa +
                               "a.example. 300 IN NS ns1.a.example.\nns1.a.example. 300 IN A 192.0.2.1\n" +
                               soa + "key. 0 ANY TSIG hmac-sha256. 1 300 0 1 0\n;; XFR size: 4 records\n");
    CHECK(loaded.told().empty());
    CHECK(at(loaded, "a.example").size() == 2);
}

TEST_CASE("a line about another zone is passed over, and the rest is served") {
    const Loaded loaded = zone(head + "ns1.example.net. A 192.0.2.53\nx A 192.0.2.1\n");
    CHECK(
        loaded.told() ==
        "a.zone:6: warning: ns1.example.net is outside the zone a.example. So the record is passed over.\n");
    CHECK(at(loaded, "x.a.example").size() == 1);
    std::string many = head;
    for (int i = 0; i < 100; ++i) many += "x" + std::to_string(i) + ".example.net. A 192.0.2.1\n";
    CHECK(zone(many).problems.all().size() == 5);
}

TEST_CASE("files of Windows' DNS server") {
    const Loaded loaded = zone(head + "w [AGE:3600000] 1200 A 192.0.2.7\r\n@ WINS L1 C1 ( 192.0.2.9 )\r\n");
    CHECK(at(loaded, "w.a.example") == Texts{"1200 1 c0000207"});
    CHECK(loaded.told() == "a.zone:7: warning: WINS records are Windows' own, so this one is passed over.\n");
}

TEST_CASE("a signed zone is served without signatures, and that is said with what to do") {
    const std::string told = zone(head + "@ DNSKEY 257 3 13 AQID\n").told();
    CHECK(told.starts_with("a.zone:6: warning: a.example is signed (DNSSEC)"));
    CHECK(told.find("DS record") != std::string::npos);
}

TEST_CASE("$GENERATE refuses a large text before it makes any record") {
    const Loaded loaded = zone(head + "$GENERATE 1-60000 h$ TXT " + std::string(2000, 'x') + "\n");
    CHECK(loaded.problems.to_string().find("more than 64 MiB of text") != std::string::npos);
}

TEST_CASE("$GENERATE makes the records that BIND makes") {
    const Loaded loaded =
        zone(head +
             "$GENERATE 1-3/2 $ 60 PTR host-${10,4}.example.net.\n$GENERATE 26-26 ${0,7,n} CNAME x${0,2,X}\n"
             "$GENERATE 1-1 d TXT \\$ $$ ${-1,0,o}\nlast A 192.0.2.1\n");
    CHECK(at(loaded, "1.a.example") == Texts{"60 12 09686f73742d30303131076578616d706c65036e657400"});
    CHECK(at(loaded, "2.a.example").empty());
    CHECK(at(loaded, "3.a.example").size() == 1);
    CHECK(at(loaded, "a.1.0.0.a.example") == Texts{"300 5 0378314101610765"
                                                   "78616d706c6500"});
    CHECK(at(loaded, "d.a.example") == Texts{"300 16 012401240130"});
    CHECK(at(loaded, "last.a.example").size() == 1);
}

TEST_CASE("names outside of ASCII are those that resolvers ask for") {
    const Loaded loaded = zone(head + "m\xc3\xbcnchen CNAME K\xc3\x96LN.example.\n");
    CHECK(at(loaded, "xn--mnchen-3ya.a.example") ==
          Texts{"300 5 0b786e2d2d6b6c6e2d736e61076578616d706c6500"});
}

TEST_CASE("a name without a dot at its end is told where it leads nowhere, with both readings") {
    const auto told = [](const std::string& line) {
        const std::string all =
            zone(head + "$TTL 1h\ndb.prod A 192.0.2.2\n*.apps A 192.0.2.3\nsub NS ns1\n" + line + "\n")
                .told();
        INFO(all);
        return all.find("has no dot at its end") != std::string::npos;
    };
    for (const char* wrong :
         {"x CNAME website.example.net", "x MX 10 mail.a.example", "x SRV 1 1 1 sip.example.net",
          "x PTR host.example.net", "sub2 NS ns.example.net"})
        CHECK_MESSAGE(told(wrong), wrong);
    for (const char* right : {"x CNAME db.prod", "x CNAME shop.apps", "x CNAME host.sub", "x CNAME nowhere",
                              "x CNAME website.example.net.", "x CNAME a\\.b"})
        CHECK_MESSAGE(!told(right), right);
    CHECK(zone(head + "x CNAME web.example.net\n").told() ==
          "a.zone:6: warning: `web.example.net` has no dot at its end and is read as "
          "web.example.net.a.example, where nothing "
          "else is. Write `web.example.net.` if that name is meant, or `web.example.net.a.example.` if this "
          "one is.\n");
    CHECK(zone("@ 60 SOA ns1 hostmaster.a.example 1 2 3 4 5\n@ 60 NS ns1\nns1 60 A 192.0.2.1\n")
              .told()
              .find("`hostmaster.a.example.`") != std::string::npos);
}

TEST_CASE("what was served yesterday starts today, without the smallest part at fault") {
    const Folder files;
    files.write(
        "a.zone",
        "$TTL 300\n@ SOA ns1 host 20171130001 1 1 1 1\n@ NS ns1\nns1 A 192.0.2.1\nx DNSKEY 257 3 999 AQID\n");
    const std::string yaml = files.write("fairway.yaml", "zones: {a.example: {file: a.zone}}\n");
    Diagnostics strict, lenient(Diagnostics::Faults::leave_out);
    CHECK_FALSE(load::load(yaml, strict));
    CHECK(strict.errors() == 2);
    const auto model = load::load(yaml, lenient);
    REQUIRE(model);
    CHECK(model->zones[0].records.size() == 3);
    REQUIRE(lenient.all().size() == 2);
    for (const Diagnostic& d : lenient.all()) CHECK(d.severity == Diagnostic::Severity::left_out);
    CHECK(lenient.all()[1].place.line == 5);
}

TEST_CASE("an empty zone file is refused, and one that adds name servers is reported") {
    const auto loaded = [](const std::string& file) {
        return Loaded("zones: {a.example: {nameservers: {ns1: [192.0.2.1]}, file: a.zone}}\n",
                      {{"a.zone", file}});
    };
    for (const char* empty : {"", "\n"}) {
        CHECK_FALSE(loaded(empty).model);
        CHECK(loaded(empty).told().find("is empty") != std::string::npos);
    }
    CHECK(loaded("; no records yet\n").model);
    CHECK(loaded("@ 1h NS ns.old.example.\n").told().find("adds name servers") != std::string::npos);
    CHECK(loaded("@ 1h NS ns1\nsub 1h NS ns.old.example.\n").told().find("adds name servers") ==
          std::string::npos);
}
