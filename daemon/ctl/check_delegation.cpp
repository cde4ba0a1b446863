// check-delegation: is a zone delegated to its name servers as they say themselves?
#include "config/counted.hpp"
#include "config/secondary_limits.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/delegation.hpp"
#include "daemon/ctl/dns_client.hpp"
#include "daemon/ctl/zone_servers.hpp"

#include <algorithm>
#include <sstream>

namespace fairway::ctl {

namespace {

/// The third field of a SOA.
std::optional<std::uint32_t> serial(const std::string& data) {
    std::istringstream fields(data);
    std::string primary, mailbox;
    std::uint32_t number = 0;
    return fields >> primary >> mailbox >> number ? std::optional(number) : std::nullopt;
}

ServerView ask_server(const Question& q, const Delegation& parent, const std::string& name,
                      const std::string& address) {
    ServerView v{.server = name, .address = address};
    const auto soa = ask(address, q.port, q.zone, "SOA");
    if (!soa) return v;
    v.udp = true;
    v.rcode = soa->rcode;
    v.authoritative = soa->authoritative && !soa->answer.empty();
    v.edns = soa->edns;
    v.recursive = soa->recursion;
    for (const auto& r : soa->answer)
        if (r.type == "SOA") v.serial = serial(r.data);
    v.tcp = ask(address, q.port, q.zone, "SOA", true).has_value();
    if (const auto ns = ask(address, q.port, q.zone, "NS")) {
        v.servers = names(ns->answer, q.zone);
        v.ttl = ttl_of(ns->answer, "NS");
    }
    v.keys = ask_keys(address, q.port, q.zone);
    for (const auto& [server, glue] : parent.glue)
        for (const char* family : {"A", "AAAA"})
            if (const auto own = ask(address, q.port, server, family); own && own->authoritative)
                add_addresses(v.own, own->answer);
    return v;
}

std::vector<ServerView> ask_servers(Context& c, const Question& q, Delegation& parent) {
    std::vector<ServerView> views;
    for (const auto& [server, addresses] : servers_of(parent)) {
        if (addresses.empty()) parent.unresolved.insert(server);
        for (const auto& address : addresses) {
            if (!c.json) c.terminal.note("querying " + server + " " + address);
            views.push_back(ask_server(q, parent, server, address));
        }
    }
    return views;
}

/// What the zone's secondaries cannot follow. DNS does not show that, so it is empty without a daemon.
std::string ask_secondary_limits(Context& c, const std::string& zone) {
    const Answer answer = c.client.get("/v1/zone");
    if (answer.ok()) return answer.body.at("secondary_limits").text(zone.substr(0, zone.size() - 1));
    if (!c.json)
        c.terminal.note("No daemon responds on " + c.client.place() + ", so it is unknown whether the zone " +
                        "has secondaries. " + secondary_limits_in_general + ".");
    return {};
}

void show(Context& c, const Delegation& parent, std::size_t asked, const std::vector<Fault>& found) {
    if (found.empty())
        return c.terminal.line(
            parent.zone + " is delegated correctly: " + counted(parent.servers.size(), "name server") +
                " at " + counted(asked, "address", "es"),
            Colour::good);
    std::vector<std::vector<Cell>> rows{{"", "SERVER", "PROBLEM"}};
    for (const auto& f : found)
        rows.push_back({{f.bad ? "error" : "warning", f.bad ? Colour::bad : Colour::warn}, f.where, f.what});
    c.terminal.table(rows);
}

void show_json(Context& c, const Delegation& parent, const std::vector<Fault>& found) {
    std::string list;
    for (const auto& f : found)
        list += (list.empty() ? "" : ",") +
                daemon::json_object({{"severity", std::string(f.bad ? "error" : "warning")},
                                     {"where", f.where},
                                     {"what", f.what}});
    std::string document = daemon::json_object({{"zone", parent.zone}});
    document.pop_back();
    c.terminal.document(document + ",\"faults\":[" + list + "]}");
}

int run_check_delegation(Context& c) {
    Question q{.zone = canonical(c.text("zone"))};
    if (q.zone.empty() || q.zone == ".") return complain(c, c.text("zone") + " is not a valid zone name");
    if (const std::string why = read_port_and_parent(c.text("port"), c.text("parent"), q); !why.empty())
        return complain(c, why);
    auto parent = ask_parent(q);
    if (!parent)
        return complain(c,
                        "no name server of the parent zone of " + q.zone +
                            " responds. Specify one with --parent ADDRESS",
                        unreachable);
    const auto views = ask_servers(c, q, *parent);
    auto found = faults(*parent, views, std::time(nullptr));
    if (std::string limits = ask_secondary_limits(c, q.zone); !limits.empty())
        found.push_back({.bad = false, .where = "the secondaries", .what = std::move(limits)});
    c.json ? show_json(c, *parent, found) : show(c, *parent, views.size(), found);
    return std::ranges::any_of(found, &Fault::bad) ? refused : ok;
}

} // namespace

Command check_delegation() {
    using enum Argument::Kind;
    return {"check-delegation",
            "Compare a zone's delegation with the records of its name servers.",
            {{positional, "zone", "The name of the zone.", true},
             {option, "parent", "Query this name server of the parent zone (default: found in DNS)."},
             {option, "port", "Query all name servers on this port (default 53)."}},
            run_check_delegation};
}

} // namespace fairway::ctl
