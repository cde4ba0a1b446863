// node, http, control, state, probes, defaults, self_doubt, brake.
#include "config/load/binding.hpp"
#include "config/load/files.hpp"
#include "config/load/secret_file.hpp"
#include "config/load/text_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

namespace fairway::load {
namespace {

std::string host_name() {
    char name[256] = {};
    return gethostname(name, sizeof name - 1) == 0 && name[0] ? name : "fairway";
}

void read_node(const Mapping& m, Binding& b) {
    if (m.read("name", b.model.node.name)) b.node_name = m.get("name")->place();
    m.choose("role", b.node_witness, {{"full", false}, {"witness", true}});
    if (m.has("role")) b.node_role = m.get("role")->place();
    b.runbook_said = m.read("runbook", b.model.node.runbook);
    std::string datacenter;
    if (!m.read("datacenter", datacenter)) return;
    b.node_datacenter = m.get("datacenter")->place();
    b.model.node.datacenter = b.datacenter(datacenter, b.node_datacenter);
}

void read_http(const Mapping& m, Binding& b) { m.read("listen", b.model.http.listen); }

/// Whoever reads the tokens may command: they are not for everybody.
void read_tokens(const Mapping& m, std::string& out) {
    read_file(m, "tokens", out);
    FileAccess::depends_on(out);
    struct stat s {};
    if (!out.empty() && may_look_for(out) && stat(out.c_str(), &s) == 0 && (s.st_mode & S_IRWXO) != 0)
        m.problems().error(m.get("tokens")->place(),
                           "everybody on this machine may read or write the `tokens` in " + out + ". " +
                               restrict_mode_advice);
}

void read_remote_control(const Mapping& m, Binding& b) {
    ControlSettings& c = b.model.control;
    m.read("listen", c.listen);
    if (const auto tls = m.section("tls")) {
        read_file(*tls, "cert", c.cert_file);
        read_secret_file(*tls, "key", c.key_file);
    }
    read_tokens(m, c.tokens_file);
    if (!m.has("listen")) return;
    if (c.cert_file.empty() || c.key_file.empty() || c.tokens_file.empty())
        b.problems.error(
            m.get("listen")->place(),
            "remote control (`control.listen`) needs `tls: {cert: FILE, key: FILE}` and `tokens: FILE`");
}

void read_control(const Mapping& m, Binding& b) {
    read_remote_control(m, b);
    if (!m.read("socket", b.model.control.socket)) return;
    constexpr std::size_t longest = 107; // sockaddr_un::sun_path with its final zero
    if (b.model.control.socket.size() > longest) m.refuse("socket", "a path of at most 107 bytes");
}

void read_state(const Mapping& m, Binding& b) {
    m.read("directory", b.model.state.directory);
    const auto j = m.section("journal");
    if (!j) return;
    j->read("keep", b.model.state.journal_keep);
    j->read("megabytes", b.model.state.journal_megabytes);
}

void read_log(const Mapping& m, Binding& b) {
    using enum LogSettings::Format;
    m.choose("format", b.model.log.format, {{"logfmt", logfmt}, {"json", json}});
}

void read_probes(const Mapping& m, Binding& b) {
    const Node* threads = m.get("threads");
    if (threads && !(threads->is_scalar() && threads->text == "auto"))
        m.read("threads", b.model.probes.threads);
}

void read_defaults(const Mapping& m, Binding& b) {
    if (const Node* ttl = m.get("ttl")) read_ttl(*ttl, "defaults.ttl", b.default_ttl, b.problems);
    if (const auto check = m.section("check")) read_timing(*check, b.default_timing);
}

/// "tcp://ADDRESS:PORT", or "icmp://ADDRESS", which is kept as port 0.
void read_reference(const Node& n, Binding& b) {
    const Key& key = *find_key("self_doubt.references.[]");
    constexpr std::string_view tcp = "tcp://", icmp = "icmp://";
    const std::string_view text = n.is_scalar() ? std::string_view(n.text) : "";
    if (text.starts_with(icmp)) {
        if (const auto ip = IpAddress::parse(text.substr(icmp.size())))
            return b.model.self_doubt.references.push_back({*ip, 0});
    } else if (text.starts_with(tcp)) {
        const auto at = SocketAddress::parse(text.substr(tcp.size()));
        if (at && at->port != 0) return b.model.self_doubt.references.push_back(*at);
    }
    wrong(n, key, b.problems, "tcp://ADDRESS:PORT or icmp://ADDRESS");
}

void read_self_doubt(const Mapping& m, Binding& b) {
    for (const Node& r : m.items("references")) read_reference(r, b);
}

void read_brake(const Mapping& m, Binding& b) {
    m.read("max_share", b.model.brake.max_share);
    b.model.brake.is_set = m.read("within", b.model.brake.within);
}

void read_limits(const Mapping& m, WebLimits& out) {
    m.read("connections", out.connections);
    m.read("per_client", out.per_client);
    m.read("streams", out.streams);
    m.read("streams_per_client", out.streams_per_client);
}

} // namespace

// http and control: what their clients may hold, and the names of the status page.
WebSettings read_web(const Node& root, Diagnostics& problems) {
    WebSettings web;
    if (const Node* n = root.find("http"); n && n->is_mapping()) {
        const Mapping http(*n, "http", problems);
        http.read("hosts", web.hosts);
        read_limits(http, web.readers);
    }
    if (const Node* n = root.find("control"); n && n->is_mapping())
        read_limits(Mapping(*n, "control", problems), web.operators);
    return web;
}

void read_ttl(const Node& n, std::string_view path, Ttl& out, Diagnostics& problems) {
    out.is_set = true;
    if (n.is_scalar()) {
        Key key = *find_key(std::string(path) + ".min"); // its bounds hold for both
        key.path = path;
        if (read_value(n, key, out.max, problems)) out.min = out.max;
        return;
    }
    const Mapping m(n, path, problems);
    Ttl ttl = out;
    const bool low = m.read("min", ttl.min), high = m.read("max", ttl.max);
    if (!low && !m.has("min")) return problems.error(m.place(), "`ttl` has no `min`");
    if (!high && !m.has("max")) return problems.error(m.place(), "`ttl` has no `max`");
    if (low && high && ttl.min > ttl.max)
        return problems.error(m.get("min")->place(), "the `min` of `ttl`, " + to_string(ttl.min) +
                                                         ", is above its `max`, " + to_string(ttl.max));
    out = ttl;
}

void read_timing(const Mapping& m, CheckTiming& out) {
    m.read("interval", out.interval);
    m.read("timeout", out.timeout);
    m.read("retest", out.retest);
    m.read("hold_down", out.hold_down);
    m.read("fall", out.fall);
    m.read("rise", out.rise);
    out.has_tolerance |= m.has("fall") || m.has("timeout") || m.has("retest");
}

void read_settings(const Mapping& file, Binding& b) {
    b.model.node.name = host_name();
    set_dns_defaults(b.model.dns);
    b.model.http.listen = {*SocketAddress::parse("127.0.0.1:9553")};
    using Reader = void (*)(const Mapping&, Binding&);
    const std::pair<std::string_view, Reader> readers[] = {{"node", read_node},
                                                           {"dns", read_dns},
                                                           {"http", read_http},
                                                           {"control", read_control},
                                                           {"state", read_state},
                                                           {"probes", read_probes},
                                                           {"defaults", read_defaults},
                                                           {"self_doubt", read_self_doubt},
                                                           {"brake", read_brake},
                                                           {"alerts", read_alerts},
                                                           {"log", read_log},
                                                           {"cluster", read_cluster},
                                                           {"kubernetes", read_kubernetes}};
    for (const auto& [name, reader] : readers)
        if (const auto m = file.section(name)) reader(*m, b);
}

} // namespace fairway::load
