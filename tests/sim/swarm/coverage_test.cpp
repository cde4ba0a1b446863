// The generator draws every key of the schema and every option of every command, or a reason is given here.
#include "config/load/schema.hpp"
#include "config/load/yaml.hpp"
#include "policies/commands.hpp"
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace fairway::sim::swarm {

namespace {

/// A name covers the keys below it, and the words of a key ("KEY=WORD").
struct Omission {
    std::vector<std::string> names;
    std::string_view reason;
};

std::vector<std::string> below(const std::string& parent, const std::string& words) {
    std::vector<std::string> all;
    std::istringstream text(words);
    for (std::string word; text >> word;) all.push_back(parent + word);
    return all;
}

const std::vector<Omission> omitted_keys{
    {below("", "dns http control log state probes alerts"), "Only daemon/ and dns/ read them."},
    {below("", "include services.*.use services.*.hooks.use services.*.hooks.sites checks.*.name"),
     "The loader expands them into keys that are drawn."},
    {below("zones.*.", "file records soa dnssec acme_zone transfer"),
     "They affect no decision. The worlds have no secondaries and sign nothing."},
    {below("cluster.", "listen etcd.user etcd.password_file etcd.ca etcd.cert etcd.key"),
     "They concern the connections, which are simulated."},
    {below("kubernetes.",
           "*.addresses *.kubeconfig *.context *.ca *.external_dns_token_file services.[].clusters "
           "services.[].namespaces services.[].kinds"),
     "They concern the watches and which objects the loader admits. The worlds supply admitted objects."},
    {{"teams"}, "The daemon stores their names. tests/sim/cluster/team_targets.cpp covers their decisions."},
    {{"clients.geoip"}, "The loader turns it into the same classes of clients as clients.networks."},
    {{"clients.learned"}, "The daemon keeps the book of samples. The worlds supply its result."},
    {{"services.*.hooks.*.http"}, "Only the hook runner tells it from exec, and that is simulated."},
    {below("checks.*.",
           "proxy proxy_protocol source addresses method headers status http_version reuse redirects "
           "body body_regex json body_window host sni tls send expect service query record rcode "
           "data command url value password_file mode group mechanism topics untested facts write_test"),
     "They define a probe. The worlds simulate its result."},
    {{"services.*.endpoints.*.host"}, "It defines a probe. The worlds simulate its result."},
    {below("checks.*.type=", "https tls dns grpc icmp exec prometheus etcd nats mysql redis mongodb patroni "
                             "zookeeper rabbitmq cassandra kafka"),
     "PostgreSQL is the only simulated store, and push the only report. tests/unit/policies covers the "
     "others."},
    {{"checks.*.role=standby"},
     "The judges expect clients at every healthy site. tests/sim/drills/l07_readers.cpp covers it."},
    {{"cluster.nodes.*.etcd_host"},
     "The loader turns it into the same location of a member as a node's url."},
    {{"cluster.nodes.*.role=full"}, "It is the default, which the simulated cluster does not write out."},
    {{"checks.*.quorum"}, "PostgreSQL reports no quorum."},
};

const std::vector<Omission> omitted_options{
    {below("", "freeze.datacenter freeze.tag unfreeze.datacenter unfreeze.tag"),
     "A freeze with them is always refused."},
    {below("", "reset-weight.reason undrain.reason end-maintenance.reason unforce.reason unfreeze.reason "
               "failover.reason failback.reason switch.reason abort.reason approve.reason rejoin.reason "
               "preflight.reason abort-drill.reason"),
     "Only the history has it. No decision reads it."},
};

bool covers(const std::string& name, const std::string& item) {
    return item == name || item.starts_with(name + ".") || item.starts_with(name + "=");
}

/// What is neither drawn nor excused, and each excuse that is not needed.
std::string mismatches(const std::set<std::string>& all, const std::set<std::string>& drawn,
                       const std::vector<Omission>& omissions) {
    std::string text;
    std::set<std::string> open;
    std::ranges::set_difference(all, drawn, std::inserter(open, open.end()));
    for (const Omission& omission : omissions)
        for (const std::string& name : omission.names) {
            if (!all.contains(name)) text += name + " is excused, and does not exist\n";
            if (drawn.contains(name)) text += name + " is excused, and drawn\n";
            if (omission.reason.empty()) text += name + " is excused without a reason\n";
            std::erase_if(open, [&](const std::string& item) { return covers(name, item); });
        }
    for (const std::string& item : open) text += item + " is neither drawn nor excused\n";
    return text;
}

std::set<std::string> schema_keys() {
    std::set<std::string> all;
    for (const load::Key& key : load::keys()) {
        const std::string path(key.path);
        all.insert(path);
        if (key.type != load::Type::word) continue;
        std::istringstream words{std::string(key.words)};
        for (std::string word; words >> word;)
            if (std::isalpha(static_cast<unsigned char>(word[0]))) all.insert(path + "=" + word);
    }
    return all;
}

/// The key of the schema that describes what is below this one.
std::string described_by(const std::string& path) {
    std::string expression = "services.*.application";
    const std::string hooks = "services.*.hooks.";
    if (path == "templates.*") return "services.*";
    if (path == "services.*.policy.branches.[].policy") return "services.*.policy";
    if (path == "services.*.stateful" || path.starts_with(expression + ".")) return expression;
    return path.starts_with(hooks) && path.find('.', hooks.size()) == path.npos ? hooks + "*" : path;
}

void collect_keys(const load::Node& node, const std::string& path, std::set<std::string>& into) {
    into.insert(path);
    const std::string parent = described_by(path) + (path.empty() ? "" : ".");
    if (node.is_scalar()) {
        into.insert(path + "=" + node.text);
        for (const char* short_form : {"type", "mode"}) into.insert(parent + short_form + "=" + node.text);
    }
    for (const load::Node& item : node.items) collect_keys(item, parent + "[]", into);
    for (const load::Node::Member& m : node.members)
        collect_keys(m.value, parent + (load::find_key(parent + m.key.text) ? m.key.text : "*"), into);
}

/// The value of each option, as text.
struct OptionValues : policies::OptionVisitor<OptionValues> {
    template<class T> void option(const char* name, const T& value) {
        if constexpr (std::is_same_v<T, std::string>) values[name] = value;
        else if constexpr (std::is_same_v<T, Duration>) values[name] = std::to_string(value.count());
        else if constexpr (std::is_arithmetic_v<T>) values[name] = std::to_string(value);
        else values[name] = std::to_string(value.size());
    }
    std::map<std::string, std::string> values;
};

std::map<std::string, std::string> option_values(const policies::Command& command) {
    OptionValues visitor;
    describe_command(visitor, command);
    return visitor.values;
}

} // namespace

TEST_CASE("swarm: every key and word of the schema is drawn or excused") {
    std::set<std::string> drawn;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        const Setup setup = draw({.seed = seed, .cluster = seed % 3 == 0, .pair = seed % 15 == 0}).setup;
        for (const Stands& node : setup.nodes) {
            Diagnostics problems;
            const std::string file =
                file_of(node, setup.yaml({.has_extra = true}), setup.nodes, setup.cluster_keys());
            collect_keys(load::parse_yaml(file, "fairway.yaml", problems).value(), "", drawn);
        }
    }
    CHECK(mismatches(schema_keys(), drawn, omitted_keys) == "");
}

TEST_CASE("swarm: every command and option is drawn or excused") {
    // The commands of many worlds are given to one, in quick succession.
    Schedule all;
    const auto has = [&](const char* word) {
        return all.setup.services[0].yaml.find(word) != std::string::npos;
    };
    for (std::uint64_t seed = 1; seed == 1 || !has("policy: weighted") || !has("tags"); ++seed)
        all.setup = draw({seed}).setup;
    for (std::uint64_t seed = 1; seed <= 1500; ++seed)
        for (Event e : draw({seed}).events) {
            if (e.kind < Kind::exclude || e.kind == Kind::on_call || e.during) continue;
            e.at = 5s + all.events.size() * 2ms, e.lasts = 1ms;
            all.events.push_back(e);
        }
    Trial trial(std::move(all));
    while (!trial.stage.agenda.empty()) trial.stage.violation.reset(), trial.run();
    std::set<std::string> known, drawn;
    for (const policies::CommandKind& kind : policies::command_kinds()) {
        known.emplace(kind.route);
        for (const std::string_view option : options_of(kind.blank))
            known.insert(std::string(kind.route) + "." + std::string(option));
    }
    for (const policies::Command& command : trial.commands) {
        const policies::CommandKind& kind = kind_of(command);
        const auto defaults = option_values(kind.blank);
        drawn.emplace(kind.route);
        for (const auto& [option, value] : option_values(command))
            if (value != defaults.at(option)) drawn.insert(std::string(kind.route) + "." + option);
    }
    CHECK(mismatches(known, drawn, omitted_options) == "");
}

TEST_CASE("swarm: the comparison finds a missing key and a needless excuse") {
    const std::set<std::string> all{"a", "a.b", "c"};
    CHECK(mismatches(all, {"c"}, {{{"a"}, "why"}}) == "");
    CHECK(mismatches(all, {"a", "c"}, {}) == "a.b is neither drawn nor excused\n");
    CHECK(mismatches(all, all, {{{"d"}, "why"}}) == "d is excused, and does not exist\n");
    CHECK(mismatches(all, all, {{{"c"}, "why"}}) == "c is excused, and drawn\n");
}

TEST_CASE("swarm: the manual states each exception of the judges") {
    std::size_t position = 0;
    for (const Exception& e : exceptions()) {
        CHECK(static_cast<std::size_t>(e.excuse) == position++);
        std::ifstream file(FAIRWAY_DOCS "/" + std::string(e.page));
        std::string page;
        for (std::string word; file >> word;) page += word + " ";
        CHECK_MESSAGE(page.find(e.quote) != page.npos, std::string(e.page), " lacks: ", std::string(e.quote));
    }
}

} // namespace fairway::sim::swarm
