// cluster: the name servers that decide together, and which of them this one is.

#include "config/load/binding.hpp"
#include "config/load/certificate_names.hpp"
#include "config/load/secret_file.hpp"
#include "config/load/text_file.hpp"
#include "config/text.hpp"
#include "config/url.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace fairway::load {
namespace {

/// https://HOST:PORT and nothing behind it.
bool read_url(const Mapping& m, ClusterNode& node) {
    std::string text;
    if (!m.read("url", text)) return false;
    const std::optional<Url> url = Url::parse(text);
    if (!url || !url->uses_tls() || url->has_user || !url->has_port || url->port == 0 || url->target() != "/")
        return m.refuse("url", "https://HOST:PORT"), false;
    node.host = url->host;
    node.port = url->port;
    return true;
}

void read_cluster_node(const Node::Member& member, std::vector<ClusterNode>& nodes, Binding& b) {
    ClusterNode node;
    plain_name(member.key, b.problems);
    node.name = member.key.text;
    const Mapping m(member.value, "cluster.nodes.*", b.problems);
    if (m.read("datacenter", node.datacenter)) plain_name(*m.get("datacenter"), b.problems);
    read_url(m, node);
    m.read("etcd_host", node.etcd_host);
    if (node.etcd_host.starts_with('[') && node.etcd_host.ends_with(']'))
        node.etcd_host = node.etcd_host.substr(1, node.etcd_host.size() - 2);
    m.choose("role", node.witness, {{"full", false}, {"witness", true}});
    nodes.push_back(std::move(node));
}

void read_nodes(const Mapping& m, Cluster& c, Binding& b) {
    const Node* n = m.get("nodes");
    if (!n) return;
    if (!n->is_mapping()) return wrong(*n, *find_key("cluster.nodes"), b.problems);
    if (n->members.size() > Cluster::most_nodes)
        return b.problems.error(n->place(), "`cluster` may have at most " +
                                                std::to_string(Cluster::most_nodes) + " nodes");
    for (const Node::Member& member : n->members) read_cluster_node(member, c.nodes, b);
    std::ranges::sort(c.nodes, {}, &ClusterNode::name);
}

/// Without `node.name`, the host name may have a domain that the list of nodes leaves out. If it is not
/// listed at all, as after a cloud image has reset it, the certificate identifies the node. The one file of a
/// pair or of a larger cluster can also be checked on a machine that is no node.
void complete_host_name(const Mapping& m, const Cluster& c, Binding& b) {
    std::string& name = b.model.node.name;
    if (b.node_name.line || c.find(name)) return;
    if (const std::string host = name.substr(0, name.find('.')); c.find(host)) name = host;
    else if (const auto named = nodes_in_certificate(c); named.size() == 1) name = named.front();
    else if ((c.pair || c.nodes.size() > 2) && is_for_any_host()) {
        b.problems.warning(m.place(), "the host name " + name +
                                          " is not among `cluster.nodes`, so the file is checked for " +
                                          c.nodes.front().name);
        name = c.nodes.front().name;
    }
}

/// Which of the nodes this one is. Its datacenter is said once, in the list that all nodes have alike.
void find_self(const Mapping& m, Cluster& c, Binding& b) {
    fairway::Node& node = b.model.node;
    const auto self = c.find(node.name);
    const Place place = b.node_name.line ? b.node_name : m.place();
    if (!self) {
        std::vector<std::string_view> names;
        for (const ClusterNode& n : c.nodes) names.push_back(n.name);
        b.problems.error(
            place, (b.node_name.line ? "`node.name` is " : "`node.name` defaults to the host name ") +
                       with_nearest(node.name, names) + ", which is not among `cluster.nodes` (" +
                       m.get("nodes")->place().to_string() + ")" +
                       (b.node_name.line ? "" : ", and the certificate does not name exactly one of them"));
        c.nodes.clear();
        c.pair = false;
        return;
    }
    c.self = *self;
    const std::string& there = c.nodes[*self].datacenter;
    const auto known = b.model.find_datacenter(there);
    if (node.datacenter && b.model.datacenters[*node.datacenter].name != there)
        b.problems.error(b.node_datacenter, "`node.datacenter` is " +
                                                b.model.datacenters[*node.datacenter].name +
                                                ", but `cluster.nodes` says that " + node.name + " is in " +
                                                there + " (" + m.get("nodes")->place().to_string() + ")");
    if (b.node_role.line && b.node_witness != c.nodes[*self].witness)
        b.problems.error(b.node_role, "`node.role` and the `role` of " + node.name + " in `cluster.nodes` (" +
                                          m.get("nodes")->place().to_string() + ") are different");
    node.datacenter = known;
    if (!c.nodes[*self].witness) return;
    b.model.dns.listen.clear(); // it answers nobody
    node.runbook = false;
}

/// Whether the nodes are those of a pair.
bool has_two_full_nodes_apart(const Cluster& c) {
    return c.nodes.size() == 2 && c.locations() == 2 && std::ranges::none_of(c.nodes, &ClusterNode::witness);
}

void review_pair(const Mapping& m, const Cluster& c, Binding& b) {
    const Place place = m.get("pair")->place();
    if (!has_two_full_nodes_apart(c))
        b.problems.error(place,
                         "a pair needs exactly two nodes in two different datacenters, and no witness");
    if (b.model.self_doubt.references.empty())
        b.problems.error(place,
                         "a pair needs `self_doubt.references` outside both datacenters. Without them a "
                         "node cannot distinguish the loss of the other datacenter from its own isolation");
    for (const char* key : {"etcd", "no_quorum"})
        if (m.has(key))
            b.problems.error(m.get(key)->place(),
                             "a pair excludes `cluster." + std::string(key) + "`. Remove it, or `pair`");
    if (b.runbook_said)
        b.problems.error(place, "a pair excludes `node.runbook`, because the hooks run on the node in the "
                                "datacenter that takes over. Remove `node.runbook`");
}

/// With two places a cut link looks like a dead site: somebody has to say what is to be done then.
void choose_for_two(const Mapping& m, const Cluster& c, Binding& b) {
    const std::size_t places = c.locations();
    const bool references = !b.model.self_doubt.references.empty();
    if (places == 1)
        b.problems.warning(m.place(), "all name servers of the cluster are in " + c.nodes.front().datacenter +
                                          ", so together they see no more than one of them");
    else if (places < 3)
        b.problems.warning(m.place(),
                           "fewer than three datacenters have a name server. A witness in a third location "
                           "(`role: witness`) distinguishes the loss of a site from a network partition");
    else if (!references && c.no_quorum == Cluster::NoQuorum::unsaid)
        b.problems.warning(
            m.place(),
            "there are no `self_doubt.references`. If most datacenters fail, the last name server assumes "
            "that it is isolated and keeps them in the answers. Add a reference, or set `no_quorum: hold`");
}

/// An IPv6 address has several spellings.
bool is_same_host(const std::string& a, const std::string& b) {
    const std::optional<IpAddress> address = IpAddress::parse(a);
    return address ? address == IpAddress::parse(b) : a == b;
}

/// The place of a member is known if it runs on the host of a name server. Otherwise its host is its place.
void review_places_of_etcd(const Mapping& m, const Cluster& c, Binding& b) {
    std::map<std::string, std::size_t> members;
    for (const std::string& url : c.etcd.endpoints) {
        const std::string host = Url::parse(url).value_or(Url{}).host;
        const auto node = std::ranges::find_if(c.nodes, [&](const ClusterNode& n) {
            return is_same_host(n.host, host) || is_same_host(n.etcd_host, host);
        });
        ++members[node == c.nodes.end() ? host : node->datacenter];
        b.model.cluster.etcd.hosts.push_back(node == c.nodes.end() ? std::nullopt : c.find(node->name));
    }
    for (const ClusterNode& node : c.nodes)
        if (!node.etcd_host.empty() && std::ranges::count(b.model.cluster.etcd.hosts, c.find(node.name)) == 0)
            b.problems.warning(m.place(), "`etcd_host` of " + node.name + " is " + node.etcd_host +
                                              ", which is the host of none of `cluster.etcd.endpoints`");
    for (const auto& [place, there] : members) {
        if (2 * there <= c.etcd.endpoints.size()) continue;
        b.problems.warning(
            m.place(),
            "the etcd cluster loses its quorum if " + place +
                " is lost, and then no hook starts automatically. List members in three datacenters");
    }
}

/// Every member answers alone, so an even number stands no more losses than one less.
void read_etcd(const Mapping& cluster, Binding& b) {
    const Node* n = cluster.get("etcd");
    if (!n) return;
    EtcdAccess& e = b.model.cluster.etcd;
    const Mapping m(*n, "cluster.etcd", b.problems);
    m.read("endpoints", e.endpoints);
    for (std::string& url : e.endpoints) {
        while (url.ends_with('/')) url.pop_back();
        if (!Url::parse(url))
            wrong(*m.get("endpoints"), *find_key("cluster.etcd.endpoints.[]"), b.problems,
                  "https://HOST:PORT");
    }
    m.read("user", e.user);
    read_secret_file(m, "password_file", e.password_file);
    read_file(m, "ca", e.ca_file);
    read_file(m, "cert", e.cert_file);
    read_secret_file(m, "key", e.key_file);
    if (e.ca_file.empty()) e.ca_file = b.model.cluster.ca_file;
    if (!e.user.empty() && e.password_file.empty())
        b.problems.error(m.place(), "`user` of `cluster.etcd` needs a `password_file`");
    const auto is_exposed = [](const std::string& text) {
        const std::optional<Url> url = Url::parse(text);
        return url && !url->is_confidential();
    };
    if (!e.user.empty() && std::ranges::any_of(e.endpoints, is_exposed))
        b.problems.warning(m.place_of("endpoints"),
                           "the password of the etcd user is sent in clear text to an endpoint that begins "
                           "with http://. Use https://");
    if (e.endpoints.size() % 2 == 0 && !e.endpoints.empty())
        b.problems.warning(m.place(), "an etcd of " + std::to_string(e.endpoints.size()) +
                                          " members survives no more losses than one of " +
                                          std::to_string(e.endpoints.size() - 1) + ". Use three or five");
}

} // namespace

void read_cluster(const Mapping& m, Binding& b) {
    Cluster& c = b.model.cluster;
    b.cluster_section = m.place();
    b.has_cluster_section = true;
    m.read("name", c.name);
    m.read("listen", c.listen);
    using enum Cluster::NoQuorum;
    m.choose("no_quorum", c.no_quorum, {{"hold", hold}, {"act", act}});
    if (const auto tls = m.section("tls")) {
        read_file(*tls, "cert", c.cert_file);
        read_file(*tls, "ca", c.ca_file);
        read_secret_file(*tls, "key", c.key_file);
    }
    read_etcd(m, b);
    read_nodes(m, c, b);
    if (c.nodes.empty()) return;
    bool pair = false;
    m.read("pair", pair);
    if (pair) review_pair(m, c, b);
    else choose_for_two(m, c, b);
    review_places_of_etcd(m, c, b);
    c.pair = pair && has_two_full_nodes_apart(c);
    complete_host_name(m, c, b);
    find_self(m, c, b);
    if (c && (c.etcd || c.pair) && !b.runbook_said && !c.nodes[c.self].witness) b.model.node.runbook = true;
}

void review_probes_of_cluster(const Binding& b, const std::map<std::string, double>& by_target) {
    constexpr double most = 10;
    const auto busiest = std::ranges::max_element(by_target, {}, [](const auto& t) { return t.second; });
    if (busiest == by_target.end()) return;
    const double together = busiest->second * static_cast<double>(b.model.cluster.nodes.size());
    if (together <= most) return;
    b.problems.warning({b.file}, "all name servers together probe " + busiest->first + " " +
                                     std::to_string(std::lround(std::ceil(together))) +
                                     " times a second. Choose a longer interval if that is too much for it");
}

/// No rule keeps the two nodes from promoting different standbys if there is a third datacenter.
static void review_service_of_pair(const Binding& b, const Service& s, const Place& place) {
    if (s.failover != Service::Failover::automatic || !s.has_data_hooks()) return;
    const Duration after = s.failover_after.value_or(s.default_failover_delay());
    if (s.follows_primary() && s.hooks.contains(Hook::Step::fence))
        b.problems.warning(place,
                           "a pair cannot distinguish a network partition from the loss of a site. With "
                           "`failover: automatic`, an interruption of " +
                               (after > 10s ? to_string(after) : "about ten seconds") +
                               " can fence a healthy primary and lose its last writes. Set `failover: "
                               "approval`, or add a name server "
                               "in a third location. Otherwise only synchronous replication avoids the loss");
    for (const Endpoint& e : s.endpoints) {
        const std::string& datacenter = b.model.datacenters[e.datacenter].name;
        if (std::ranges::count(b.model.cluster.nodes, datacenter, &ClusterNode::datacenter) > 0) continue;
        return b.problems.warning(
            place,
            "the pair has no node in " + datacenter +
                ". While one node is lost, a failover therefore needs approval, although `failover` is "
                "automatic. Use a cluster with three locations and etcd");
    }
}

void review_cluster(const Binding& b, const Service& s, const Place& place) {
    const Cluster& c = b.model.cluster;
    if (c.pair) return review_service_of_pair(b, s, place);
    const bool asks = s.follows_primary() && s.failover == Service::Failover::automatic && !s.hooks.empty();
    if (!c || !asks || c.locations() != 2 || c.no_quorum == Cluster::NoQuorum::act) return;
    b.problems.warning(
        place, "with name servers in two datacenters, a network partition looks like the loss of a site. The "
               "failover then needs approval, although `failover` is automatic. " +
                   std::string(has_two_full_nodes_apart(c) ? "Set `cluster.pair: true`, or add" : "Add") +
                   " a witness in a third location");
}

} // namespace fairway::load
