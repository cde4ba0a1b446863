// key: makes the key of a signed zone, and leads to another one, or to none, step by step.
#include "config/address.hpp"
#include "config/counted.hpp"
#include "config/system/descriptor.hpp"
#include "config/system/raw_address.hpp"
#include "config/system/text_file.hpp"
#include "config/text.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/daemon_user.hpp"
#include "daemon/ctl/key_steps.hpp"
#include "daemon/ctl/replace_secret.hpp"
#include "daemon/ctl/zone_servers.hpp"
#include "policies/zones/keys.hpp"

#include <unistd.h>

#include <algorithm>

namespace fairway::ctl {

namespace {

constexpr std::uint8_t ecdsa_p256 = 13, ed25519 = 15;

/// Whether this machine has a route to the address. Connecting a UDP socket sends nothing.
bool has_route(const IpAddress& address, std::uint16_t port) {
    const RawAddress to = raw(SocketAddress{address, port});
    const Descriptor probe(socket(to.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    return probe && connect(probe.fd(), to.get(), to.size) == 0;
}

/// A machine without IPv6, or without IPv4, could never finish a step if it waited for those addresses. It
/// leaves them out where the server has others, and says so.
Servers within_reach(Context& c, Servers servers, std::uint16_t port) {
    const auto family_of = [](const std::string& address) { return address.find(':') != std::string::npos; };
    std::set<bool> routed;
    for (const auto& [name, addresses] : servers)
        for (const auto& address : addresses)
            if (const auto ip = IpAddress::parse(address); ip && has_route(*ip, port))
                routed.insert(family_of(address));
    const auto unrouted = [&](const std::string& address) { return !routed.contains(family_of(address)); };
    std::size_t skipped = 0;
    for (auto& [name, addresses] : servers)
        if (!std::ranges::all_of(addresses, unrouted)) skipped += std::erase_if(addresses, unrouted);
    if (skipped)
        c.terminal.line(std::string("This machine has no ") + (routed.contains(true) ? "IPv4" : "IPv6") +
                            " route, so it does not query " + counted(skipped, "address", "es") + ".",
                        Colour::warn);
    return servers;
}

/// Queries every address: two addresses of one name can be different machines.
template<class Ask> void query_all(std::vector<Shown>& all, const Servers& servers, Ask query) {
    for (const auto& [name, addresses] : servers) {
        if (addresses.empty()) all.push_back({.server = name});
        for (const auto& address : addresses) {
            Shown s{.server = name == address ? name : name + " " + address};
            s.answers = query(address, s);
            all.push_back(std::move(s));
        }
    }
}

/// Nothing: no server of the zone above answers.
std::optional<Surroundings> look_around(Context& c, const Name& zone, const Question& q,
                                        std::time_t longest_ttl) {
    const auto parent = ask_parent(q);
    if (!parent) return std::nullopt;
    Surroundings around{.zone = zone, .longest_ttl = longest_ttl};
    query_all(around.above, within_reach(c, q.parents, q.port), [&](const std::string& address, Shown& s) {
        const auto ds = ask(address, q.port, q.zone, "DS");
        for (const auto& r : ds ? ds->answer : std::vector<DnsRecord>())
            if (r.type == "DS") s.ds.insert(r.data), s.ttl = r.ttl;
        return ds && ds->rcode == "NOERROR" && ds->authoritative; // a referral does not deny the record
    });
    const Servers own = within_reach(c, all_servers_of(*parent, q.port), q.port);
    query_all(around.own, own, [&](const std::string& address, Shown& s) {
        const ShownKeys keys = ask_keys(address, q.port, q.zone);
        s.ds = keys.ds, s.cds = keys.cds, s.ttl = keys.ttl, s.signers = keys.zone_signers;
        return keys.answers;
    });
    around.now = std::time(nullptr);
    return around;
}

int save(Context& c, const std::string& path, const load::KeyFile& file, const Name& zone) {
    const std::string why = replace_secret(path, to_text(file, zone), daemon_user(c.client.place()));
    return why.empty() ? ok : complain(c, path + " cannot be written: " + why);
}

/// The tag in a name such as Kexample.com.+013+12345.private.
std::optional<std::uint16_t> tag_in_name(std::string_view path) {
    constexpr std::string_view extension = ".private";
    if (!path.ends_with(extension) || path.find('+') == std::string_view::npos) return std::nullopt;
    path.remove_suffix(extension.size());
    return exact_integer<std::uint16_t>(path.substr(path.rfind('+') + 1));
}

load::KeyFile convert(const std::string& path) {
    const TextFile text = read_text_file(path);
    load::KeyFile file = load::parse_bind_key(text.text);
    if (!text.ok()) file.error = text.error;
    else if (const auto tag = tag_in_name(path); tag && file.error.empty() && *tag != file.keys[0].tag())
        file.error = "this is not a key signing key (flags 257). Use the key that the DS record refers to";
    return file;
}

/// Returns the exit status. An earlier backup is never replaced.
int back_up(Context& c, const std::string& path, const std::string& text) {
    std::string backup = path + ".old";
    for (int n = 2; access(backup.c_str(), F_OK) == 0; ++n) backup = path + ".old." + std::to_string(n);
    const std::string why = replace_secret(backup, text, daemon_user(c.client.place()));
    if (!why.empty()) return complain(c, backup + " cannot be written: " + why);
    c.terminal.line("The removed key is kept in " + backup + ".");
    return ok;
}

int make(Context& c, const std::string& path, const Name& zone, std::uint8_t algorithm) {
    const bool exists = access(path.c_str(), F_OK) == 0;
    const std::string old_text = exists ? read_text_file(path).text : "";
    const load::KeyFile old = load::parse_key_file(old_text);
    if (exists && !policies::is_removal_complete(old.keys)) {
        const bool leaving = std::ranges::count(old.keys, ZoneKey::State::leaving, &ZoneKey::state) > 0;
        return complain(
            c,
            path + " already exists" +
                (leaving ? ", and resolvers may still need its key. Finish `key remove` first" : ""),
            refused);
    }
    const std::string from = c.text("from");
    load::KeyFile file;
    if (from.empty()) file.keys.push_back(load::make_zone_key(algorithm));
    else file = convert(from);
    if (!file.error.empty()) return complain(c, "cannot convert " + from + ": " + file.error);
    succeed(file.keys.front(), old);
    if (const int failed = exists ? back_up(c, path, old_text) : ok) return failed;
    if (const int failed = save(c, path, file, zone)) return failed;
    c.terminal.line("The key is in " + path +
                    ". Copy the file to all name servers of the zone over a secure channel. Then add this to "
                    "the zone in the configuration, and reload them:");
    c.terminal.line("  dnssec: {key: " + path + "}");
    return ok;
}

void show(Context& c, const load::KeyFile& file, const Name& zone) {
    std::vector<std::vector<Cell>> rows{{"STATE", "ALGORITHM", "DS RECORD"}};
    for (const ZoneKey& k : file.keys)
        rows.push_back({std::string(load::word_of(k.state)),
                        k.algorithm == ed25519 ? "Ed25519" : "ECDSA P-256", ds_text(zone, k)});
    c.terminal.table(rows);
    c.terminal.line(stage_of(file));
}

int step(Context& c, const std::string& what, const std::string& path, load::KeyFile& file, const Name& zone,
         std::optional<std::uint8_t> algorithm) {
    const std::string ttl = c.text("longest-ttl");
    const std::int32_t longest_ttl = ttl.empty() ? 86400 : exact_integer<std::int32_t>(ttl).value_or(-1);
    if (longest_ttl < 0) return complain(c, "--longest-ttl takes a number of seconds from 0 to 2147483647");
    Question q{.zone = canonical(zone.to_string())};
    if (const std::string why = read_port_and_parent(c.text("port"), c.text("parent"), q); !why.empty())
        return complain(c, why);
    const auto around = look_around(c, zone, q, longest_ttl);
    if (!around)
        return complain(c,
                        "no name server of the parent zone of " + q.zone +
                            " responds. Specify one with --parent ADDRESS",
                        unreachable);
    const Step s = what == "roll" ? roll(file, *around, algorithm) : remove(file, *around);
    if (algorithm && file.keys.back().algorithm != *algorithm)
        ignore_arguments(c, {"algorithm"}, "while a rollover or a removal is in progress");
    if (s.write)
        if (const int failed = save(c, path, file, zone)) return failed;
    c.terminal.line(s.next, s.kind == Step::Kind::waits ? Colour::warn : Colour::good);
    return s.kind == Step::Kind::waits ? waiting : ok;
}

int run_key(Context& c) {
    const std::string what = c.text("what"), kind = c.text("algorithm");
    const auto zone = Name::parse(c.text("zone"));
    if (!zone || zone->is_root()) return complain(c, c.text("zone") + " is not a valid zone name");
    if (what != "new" && what != "roll" && what != "status" && what != "remove")
        return complain(c, "there is no `fairwayctl key " + what + "`. Use new, roll, status or remove");
    if (!kind.empty() && kind != "p256" && kind != "ed25519")
        return complain(c, "--algorithm must be p256 or ed25519");
    if (!c.text("from").empty() && (what != "new" || !kind.empty()))
        return complain(c, "--from goes with `key new` only, and without --algorithm");
    const std::string when = "with key " + what;
    if (c.json) warn_of_no_effect(c.terminal, "--json", when + ", except on errors");
    if (what == "status" || what == "remove") ignore_arguments(c, {"algorithm"}, when);
    if (what == "status" || what == "new") ignore_arguments(c, {"longest-ttl", "parent", "port"}, when);
    std::optional<std::uint8_t> algorithm;
    if (!kind.empty()) algorithm = kind == "ed25519" ? ed25519 : ecdsa_p256;
    const std::string said = c.text("file"),
                      path = said.empty() ? "/etc/fairway/" + zone->to_string() + ".key" : said;
    if (what == "new") return make(c, path, *zone, algorithm.value_or(ecdsa_p256));
    const TextFile text = read_text_file(path);
    if (!text.ok()) return complain(c, path + " cannot be read: " + text.error);
    load::KeyFile file = load::parse_key_file(text.text);
    if (!file.error.empty())
        return complain(c, path + (file.line ? ":" + std::to_string(file.line) : "") + ": " + file.error);
    if (what == "status") return show(c, file, *zone), ok;
    return step(c, what, path, file, *zone, algorithm);
}

} // namespace

Command key() {
    using enum Argument::Kind;
    return {"key",
            "Create, roll over or remove the DNSSEC key of a zone.",
            {{positional, "what",
              "The action: new creates a key, status lists the keys, roll runs the next step of a key "
              "rollover, and "
              "remove runs the next step of unsigning the zone.",
              true},
             {positional, "zone", "The name of the zone.", true},
             {option, "file", "The key file (default /etc/fairway/ZONE.key)."},
             {option, "algorithm",
              "The algorithm of the new key: p256 or ed25519 (default: p256 for new, and the current "
              "algorithm for roll)."},
             {option, "from", "For new: convert this BIND .private file instead of generating a key."},
             {option, "longest-ttl", "The longest TTL of the zone in seconds (default 86400)."},
             {option, "parent",
              "Query this name server of the parent zone (default: all that are found in DNS)."},
             {option, "port", "Query all name servers on this port (default 53)."}},
            run_key};
}

} // namespace fairway::ctl
