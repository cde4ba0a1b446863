#include "tests/sim/swarm/setup.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace fairway::sim::swarm {

namespace {

using Texts = std::vector<std::string>;

std::string word(Random& random, std::initializer_list<const char*> all) { return one_of(random, all); }
std::string maybe(Random& random, double chance, const std::string& text) {
    return random.chance(chance) ? text : "";
}

std::string joined(const Texts& all, const std::string& quote = "") {
    std::string text;
    for (const std::string& one : all) text += (text.empty() ? "" : ", ") + quote + one + quote;
    return text;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
    for (auto at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
        text.replace(at, from.size(), to);
    return text;
}

/// The files that configurations name. They are removed when the program ends.
class DataFiles {
  public:
    DataFiles() {
        directory_ = (std::filesystem::temp_directory_path() / "fairway-swarm-XXXXXX").string();
        if (!mkdtemp(directory_.data())) throw std::runtime_error("no temporary directory");
        for (const std::string& site : site_names)
            std::ofstream(directory_ + "/" + site) << "the-token-of-datacenter-" << site << "\n";
        std::ofstream(directory_ + "/latency.csv")
            << "203.0.113.0/24,east,80\n203.0.113.0/24,west,20\n100.64.0.0/16,east,10\n100.64.0.0/"
               "16,west,15\n";
    }
    ~DataFiles() { std::filesystem::remove_all(directory_); }
    static std::string path(const std::string& name) {
        static const DataFiles files;
        return files.directory_ + "/" + name;
    }

  private:
    std::string directory_;
};

/// Draws one service. Each key is drawn only where the configuration allows it.
class ServiceDraw {
  public:
    ServiceDraw(Random random, Setup& setup, unsigned number, bool has_group)
        : r_(random), setup_(setup), number_(number), has_group_(has_group) {
        s_.label = "s" + std::to_string(number);
        sites_.assign(site_names.begin(), site_names.begin() + static_cast<std::ptrdiff_t>(setup.sites));
    }

    DrawnService draw(bool follows, bool grouped, const DrawnService* leader) && {
        grouped_ = grouped;
        s_.follows = follows;
        s_.ordered = follows || (leader ? leader->ordered : r_.chance(0.35));
        if (follows) following();
        else if (s_.ordered) by_order();
        else spreading();
        application();
        common();
        s_.yaml += "    endpoints:\n";
        for (std::size_t site = 0; site < setup_.sites; ++site) endpoint(site);
        return std::move(s_);
    }

  private:
    void key(const std::string& text) {
        if (!text.empty()) s_.yaml += "    " + text + "\n";
    }
    Texts some_sites(std::size_t least) {
        Texts all = sites_;
        for (std::size_t i = all.size(); i > 1; --i) std::swap(all[i - 1], all[r_.below(i)]);
        all.resize(least + r_.below(all.size() - least + 1));
        return all;
    }
    std::string hook(const std::string& step, const std::string& more = "") {
        // As with the shipped hooks, the lock of a lost node may outlast everything else.
        const bool slow = setup_.etcd && (step == "rejoin" || step == "failback") &&
                          Random(setup_.hooks_take.count()).chance(0.5);
        const Duration timeout = slow ? 130s : step == "fence" ? setup_.fence_timeout : 8s;
        return step + ": {exec: [/srv/" + step + "], timeout: " + std::to_string(timeout / 1s) + "s" + more +
               "}";
    }

    /// The same for all services of the database. A cold standby cannot be in a group.
    std::string standby_of(unsigned database) const {
        Random r(setup_.hooks_take.count() - database - 1);
        if (r.chance(0.75) || (has_group_ && database == 0)) return "";
        return word(r, {"warm", "cold", "cold", "{mode: cold, start_timeout: 30s}", "backup"});
    }

    void following() {
        const auto other = std::ranges::find_if(setup_.services, &DrawnService::follows);
        const bool shares = other != setup_.services.end() && r_.chance(0.7);
        s_.database = shares ? *other->database : number_;
        Random of_database(setup_.hooks_take.count() + *s_.database); // the same for all that share it
        members_ = of_database.chance(0.25) ? 2 : 1;
        shard_ = of_database.chance(0.15);
        stateful_ = "db";
        s_.limits_lag = true;
        key("policy: {type: active_passive, follow: primary}");
        key(shard_ ? "stateful: {all: [db, shard]}" : "stateful: db");
        if (of_database.chance(0.3)) key("database: d" + std::to_string(*s_.database));
        const std::string standby = standby_of(*s_.database);
        s_.cold = !standby.empty() && standby != "warm";
        if (!standby.empty()) key("standby: " + standby);
        const std::string mode = word(r_, {"automatic", "automatic", "auto", "approval"});
        const std::string optional_fence = maybe(of_database, 0.15, ", required: false");
        const Duration after = number_ == 0 ? setup_.failover_after : 0s;
        if (mode == "approval" || standby == "backup" || !optional_fence.empty()) key("failover: approval");
        else if (setup_.failover_after == 30s) key("failover: " + mode);
        else key("failover: {mode: " + mode + ", after: " + fairway::to_string(after) + "}");
        key(maybe(r_, 0.3,
                  "on_no_primary: " + word(r_, {"hold", s_.cold ? "hold" : "standby", "on_all_down"})));
        key("no_primary_hold: " + fairway::to_string(setup_.no_primary_hold));
        key(maybe(r_, 0.2, "consistency: strong"));
        key(maybe(r_, 0.2, "objectives: {rto: 2m, rpo: 5s}"));
        Texts hooks{hook("fence", optional_fence), hook("promote")};
        for (const auto& [step, chance] : {std::pair{"prepare", 0.4},
                                           {"unfence", 0.8},
                                           {"rejoin", 0.8},
                                           {"preflight", 0.3},
                                           {"failback", 0.4},
                                           {"after_failover", 0.2}})
            if (of_database.chance(chance)) hooks.push_back(hook(step));
        if (r_.chance(shares ? 0.6 : 0.95)) key("hooks: {" + joined(hooks) + "}");
    }

    void by_order() {
        if (r_.chance(0.2)) own_database(word(r_, {"plain", grouped_ ? "plain" : "leader"}));
        const Texts order = grouped_ || s_.needs_primary ? sites_ : some_sites(2);
        key("policy: {type: active_passive, order: [" + joined(order) + "]}");
        const std::string share = s_.database ? "next" : word(r_, {"next", "next", "spread"});
        key(maybe(r_, 0.5,
                  "failover: {mode: " + word(r_, {"automatic", "automatic", "approval"}) +
                      ", lost_share: " + share + "}"));
        key("failback: " + word(r_, {"auto", "{mode: automatic}", "{mode: delayed, after: 40s}",
                                     "{after: 200s}", "{mode: manual}"}));
        hooks_ = !grouped_ && !s_.database && r_.chance(0.3);
        if (hooks_) key("hooks: {" + hook(word(r_, {"prepare", "prepare", "after_failover", "fence"})) + "}");
    }

    void own_database(const std::string& check) {
        s_.database = number_;
        stateful_ = check;
        members_ = r_.chance(0.3) ? 2 : 1;
        s_.needs_primary = check == "leader";
        s_.limits_lag = check == "replica";
        key("stateful: " + check);
        key(maybe(r_, 0.4, "consistency: eventual"));
    }

    std::string weights() {
        Texts all;
        for (const std::string& site : some_sites(1)) all.push_back(site + ": " + word(r_, {"1", "3", "19"}));
        policy_weights_ = true;
        return "weights: {" + joined(all) + "}";
    }

    std::string leaf_policy() {
        switch (r_.below(11)) {
        case 0: return "{type: weighted, " + weights() + "}";
        case 1: return "{type: weighted, sticky: client_prefix}";
        case 2: return "{type: latency, datacenters: [" + joined(some_sites(1)) + "]}";
        case 3: return "{type: latency, margin: {absolute: 5ms, relative: 10%}}";
        case 4: return answers_all_ = true, "{type: all}";
        case 5: return word(r_, {"{type: round_robin}", "{type: geo}"});
        case 6: return "{type: sticky}";
        default: return word(r_, {"weighted", "weighted", "sticky", "latency"});
        }
    }

    std::string branch(const std::string& when) {
        const std::string policy =
            r_.chance(0.25) ? "{type: active_passive, order: [" + joined(some_sites(1)) + "]}"
            : r_.chance(0.1)
                ? "{type: geo, branches: [{when: {country: [DE]}, policy: " + leaf_policy() + "}]}"
                : leaf_policy();
        return "{when: {" + when + "}, policy: " + policy + maybe(r_, 0.25, ", strict: true") + "}, ";
    }

    void spreading() {
        if (r_.chance(0.2)) {
            std::string branches = branch(word(r_, {"continent: [EU]", "asn: [64500]"}));
            branches += branch(word(r_, {"networks: [198.51.100.0/24]", "region: [r1]"}));
            key("policy: {type: geo, branches: [" + branches +
                "{policy: " + word(r_, {"round_robin", "latency", "weighted"}) + "}]}");
        } else key("policy: " + leaf_policy());
        if (r_.chance(0.2)) own_database(word(r_, {"plain", "plain", "replica"}));
        key(maybe(r_, 0.2, "failover: {lost_share: " + word(r_, {"next", "spread"}) + "}"));
        key(maybe(r_, 0.25, "ramp: {steps: [10%, 50%], hold: 10s}"));
        key(maybe(r_, 0.2, "reported_weights: true"));
        backups_ = r_.chance(0.25);
    }

    void application() {
        s_.reports_load = !s_.database && r_.chance(0.12);
        if (s_.reports_load) {
            key("application: {all: [web, {check: usage, required: false}]}");
            return key("load: {from: usage, shed_above: 80%, max_share: 90%, lag: 10s}");
        }
        unchecked_ = !s_.database && r_.chance(0.02);
        if (unchecked_) return key("unchecked: true");
        const std::string expression =
            r_.chance(0.6)
                ? "web"
                : word(r_, {"{all: [web, api]}", "{any: [web, api]}", "{at_least: 1, of: [web, api]}",
                            "{all: [web, {not: closed}]}", "{all: [web, agent]}"});
        for (auto [flag, check] : {std::pair{&api_, "api"}, {&inverted_, "closed"}, {&agent_, "agent"}})
            *flag = expression.find(check) != expression.npos;
        key("application: " + expression);
    }

    void common() {
        const std::string all_down =
            word(r_, {"as_if_all_up", "last_good", "all", "nodata", "servfail", "{static: [192.0.2.99]}"});
        key(maybe(r_, 0.5, "on_all_down: " + all_down));
        key(maybe(r_, 0.2, "ttl: {min: 5s, max: 15s}"));
        key(maybe(r_, 0.4, "tags: [shop]"));
        key(maybe(r_, 0.15, "min_healthy: " + word(r_, {"2", "50%"})));
        independent_ = !(s_.ordered && s_.database) && !hooks_ && !grouped_ && r_.chance(0.2);
        key(independent_ ? "families: independent" : maybe(r_, 0.1, "families: same_site"));
        ipv6_ = independent_ ? 0.9 : one_of(r_, {0.0, 0.0, 0.5, 1.0});
        named_ = !unchecked_ && r_.chance(0.25);
        key(maybe(r_, setup_.joins ? 0.2 : 0, "kubernetes: join"));
    }

    std::string address_list(Place& p) {
        const std::string select = word(r_, {"", "", "", "all", "order", answers_all_ ? "" : "weighted"});
        Texts items;
        for (const std::string& address : p.addresses) {
            std::string options =
                maybe(r_, select == "weighted" ? 0.7 : 0, ", weight: " + word(r_, {"0", "3"}));
            const bool second = address.ends_with(".2");
            options += maybe(r_, second ? 0.2 : 0, ", networks: [192.0.2.0/24]");
            if (second && r_.chance(0.1)) options += ", unchecked: true", p.checked = false;
            items.push_back(options.empty() ? '"' + address + '"'
                                            : "{address: \"" + address + '"' + options + "}");
        }
        return "addresses: [" + joined(items) + "]" + (select.empty() ? "" : ", select: " + select);
    }

    std::string source(Place& p, std::size_t site, Texts& targets) {
        const bool may_cname = !answers_all_ && !independent_ && !agent_ && !inverted_ && !s_.reports_load;
        const auto kind = named_ ? r_.below(4) : 3;
        p.name = "lb" + std::to_string(site) + "-" + s_.label + ".example.net";
        if (kind == 0 && may_cname) {
            p.source = Place::Source::cname;
            targets.push_back("web: [" + p.name + "]");
            if (api_) targets.emplace_back("api: {same_as: web, port: 8443}");
            return "cname: " + p.name + ".";
        }
        if (kind == 3 || kind == 0) return address_list(p);
        p.late = r_.chance(0.3);
        if (kind == 1 || !setup_.joins) return p.source = Place::Source::alias, "alias: " + p.name + ".";
        p.source = Place::Source::object;
        p.name = KubernetesObject{KubernetesObject::Kind::ingress, "own", s_.label, sites_[site]}.to_string();
        return "kubernetes: ingress/own/" + s_.label;
    }

    std::string servers(Place& p, std::size_t site, unsigned network, unsigned count) {
        Texts hosts;
        for (unsigned m = 1; m <= count; ++m) {
            hosts.push_back("10." + std::to_string(site + 1) + "." + std::to_string(network + *s_.database) +
                            "." + std::to_string(m));
            p.servers.push_back(hosts.back() + ":5432");
        }
        return "[" + joined(hosts) + "]";
    }

    void endpoint(std::size_t site) {
        Place& p = s_.places.emplace_back();
        const std::string d = std::to_string(site + 1), n = std::to_string(number_);
        p.addresses = {"10." + d + "." + n + ".1"};
        if (r_.chance(0.3)) p.addresses.push_back("10." + d + "." + n + ".2");
        if (r_.chance(ipv6_)) p.addresses.push_back("fd00:" + d + ":1" + n + "::1");
        Texts targets, keys{source(p, site, targets)};
        if (s_.database && (shard_ || !targets.empty() || r_.chance(0.5)))
            targets.push_back(stateful_ + ": " + servers(p, site, 100, members_));
        else if (s_.database) keys.push_back("stateful: " + servers(p, site, 100, members_));
        if (shard_) targets.push_back("shard: " + servers(p, site, 120, 1));
        if (!targets.empty()) keys.push_back("targets: {" + joined(targets) + "}");
        const bool names_sites =
            s_.yaml.find("strict") != s_.yaml.npos || s_.yaml.find("datacenters") != s_.yaml.npos;
        if (!s_.ordered && !policy_weights_ && r_.chance(0.4))
            keys.push_back("weight: " + word(r_, {"1", "5", "95", site == 0 || names_sites ? "2" : "0"}));
        if (backups_ && site + 1 == setup_.sites) keys.emplace_back("backup: true");
        if (s_.reports_load && r_.chance(0.3)) keys.emplace_back("capacity: 800");
        if (!s_.database && p.source == Place::Source::addresses && r_.chance(0.02))
            keys.emplace_back("unchecked: true"), p.checked = false;
        p.checked &= !unchecked_;
        s_.yaml += "      " + sites_[site] + ": {" + joined(keys) + "}\n";
        for (const std::string& host : p.source == Place::Source::cname ? Texts{p.name} : p.addresses) {
            const std::string prefix = host.find(':') == host.npos ? host + ":" : "[" + host + "]:";
            p.targets.push_back(prefix + "8080");
            if (api_) p.targets.push_back(prefix + "8443");
            if (agent_) p.agents.push_back(prefix + "8081");
            if (inverted_) p.inverted.push_back(prefix + "8099");
        }
    }

    Random r_;
    Setup& setup_;
    unsigned number_;
    bool has_group_;
    Texts sites_;
    DrawnService s_;
    std::string stateful_;
    unsigned members_ = 1;
    double ipv6_ = 0;
    bool grouped_ = false, shard_ = false, hooks_ = false, answers_all_ = false, policy_weights_ = false;
    bool backups_ = false, unchecked_ = false, independent_ = false, named_ = false;
    bool api_ = false, agent_ = false, inverted_ = false;
};

void draw_nodes(Random r, Setup& s, const SetupWishes& wishes) {
    if (!wishes.cluster) {
        s.nodes = {{"ns1", "outside"}};
        if (r.chance(0.3)) s.nodes[0] = {"ns1", "east", false, false, ", datacenter: east"};
        s.nodes[0].keys += r.chance(0.05) ? ", runbook: false" : ", runbook: true";
        return;
    }
    if (wishes.pair) {
        s.nodes = {{"ns1", "east"}, {"ns2", "west"}};
        if (r.chance(0.5)) std::swap(s.nodes[0].datacenter, s.nodes[1].datacenter);
        return;
    }
    s.etcd = r.chance(0.8);
    s.acts_without_quorum = r.chance(0.1);
    s.nodes = {{"ns1", "east"}, {"ns2", "west"}, {"ns3", s.sites > 2 ? "north" : "cloud"}};
    if (wishes.same_view) s.nodes = {{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}};
    else if (r.chance(0.25)) s.nodes[2].witness = true, s.nodes[2].keys = ", role: witness";
    if (!s.etcd) s.nodes[r.below(s.nodes[2].witness ? 2 : 3)].runbook = true;
    if (wishes.same_view) return;
    if (r.chance(0.25))
        s.nodes.push_back({"ns4", site_names[r.below(s.sites)], false, false, ", role: full"});
    if (r.chance(0.08)) s.nodes.push_back({"eye", "orbit", true});
}

/// The fence, and how the nodes and the applications are connected.
void draw_surroundings(Random r, Setup& s, const SetupWishes& wishes) {
    if (wishes.cluster && !wishes.same_view && r.chance(0.5))
        s.shipped_fence = {.connect_timeout = 2s, .power_off_takes = r.between(200ms, 2s)};
    if (r.chance(wishes.as_printed ? 0.6 : 0.15)) s.failover_after = wishes.as_printed ? 30s : 12s;
    if (!wishes.as_printed) return;
    s.fence_timeout = 60s;
    s.shipped_fence = {.power_off_takes = r.chance(0.6) ? r.between(500ms, 4s) : r.between(8s, 20s),
                       .shares_uplink = r.chance(0.3)};
    s.nodes_use_vpn = wishes.cluster && !wishes.pair && r.chance(0.6);
    s.reads_primary = r.chance(0.3);
}

void draw_checks(Random r, Setup& s) {
    s.timing = {.interval = one_of<Duration>(r, {2s, 3s, 5s}),
                .timeout = one_of<Duration>(r, {1s, 2s}),
                .retest = one_of<Duration>(r, {250ms, 500ms}),
                .hold_down = one_of<Duration>(r, {0s, 10s, 30s}),
                .fall = one_of(r, {2U, 3U}),
                .rise = one_of(r, {2U, 3U, 5U})};
    const CheckTiming& t = s.timing;
    // Probes overlap only if the file omits these keys (L2b).
    const bool has_defaults = t.time_to_fall() == CheckTiming{}.time_to_fall();
    const std::string tolerances = ", timeout: " + fairway::to_string(t.timeout) +
                                   ", retest: " + fairway::to_string(t.retest) +
                                   ", fall: " + std::to_string(t.fall);
    const std::string timing = "interval: " + fairway::to_string(t.interval) +
                               ", hold_down: " + fairway::to_string(t.hold_down) +
                               ", rise: " + std::to_string(t.rise) + (has_defaults ? "" : tolerances);
    s.sections += "defaults: {check: {" + timing + "}" + maybe(r, 0.3, ", ttl: {min: 5s, max: 10s}") + "}\n";
    const std::string postgres = "type: postgres, port: 5432, user: fairway, dbname: postgres";
    Texts tokens;
    for (std::size_t i = 0; i < s.sites; ++i)
        tokens.push_back(site_names[i] + ": " + DataFiles::path(site_names[i]));
    s.checks = "checks:\n  web: {type: http, port: 8080, path: /healthz" + maybe(r, 0.2, ", watch: true") +
               "}\n  api: {type: tcp, port: 8443, " + timing + "}\n  closed: {type: tcp, port: 8099}\n" +
               "  agent: {type: agent, port: 8081}\n  usage: {type: push, ttl: 20s, tokens: {" +
               joined(tokens) + "}}\n  db: {" + postgres + ", max_lag: 10s}\n  shard: {" + postgres +
               ", max_lag: 10s}\n  leader: {" + postgres + ", role: primary}\n  replica: {" + postgres +
               ", max_lag: 10s, role: any}\n";
    if (r.chance(0.3)) s.checks.insert(s.checks.find("path: /healthz"), "max_failure_rate: 100%, ");
    s.checks +=
        "  plain: {" + postgres + ", role: any, require: " + word(r, {"any", "majority", "all"}) + "}\n";
}

void draw_places(Random r, Setup& s, bool references) {
    s.sections += std::string("zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]") +
                  (s.cluster ? ", ns2: [198.51.100.53]}}}\n" : "}}}\n");
    if (r.chance(0.5) || references) s.sections += with_references;
    const bool coordinates = r.chance(0.6), one_region = r.chance(0.15), map = r.chance(0.2);
    s.sections += "datacenters:\n";
    for (std::size_t i = 0; i < s.sites; ++i) {
        const std::string n = std::to_string(i + 1);
        s.sections += "  " + site_names[i] + ": {capacity: 1000, region: r" +
                      (one_region ? "1, zone: z" : "") + n +
                      (coordinates ? ", latitude: 40, longitude: " + n + "0" : "") + "}\n";
    }
    s.sections += "clients:\n  networks: {203.0.113.0/24: {continent: EU, country: DE, latitude: 50, "
                  "longitude: 21}, 192.0.2.0/24: {continent: EU, asn: 64500}, 198.18.0.0/15: {region: r1}}\n";
    if (map) s.sections += "  latency: " + DataFiles::path("latency.csv") + "\n";
    s.renamable = !map && !s.joins;
    if (!s.joins) return;
    s.sections += "templates: {team: {policy: weighted, application: web}}\nkubernetes:\n";
    for (std::size_t i = 0; i < s.sites; ++i)
        s.sections += "  " + site_names[i] +
                      ": {server: \"https://192.0.2.9:6443\", token_file: " + DataFiles::path(site_names[i]) +
                      "}\n";
    s.sections += "  services: [{names: [\"*.gtm.example.com\"], template: team}]\n";
}

void draw_rules(Random r, Setup& s) {
    s.sections += maybe(r, 0.2, "brake: {max_share: " + word(r, {"25%", "100%"}) + ", within: 30s}\n");
    if (r.chance(0.75)) return;
    s.sections += "rules: {min_datacenters: " + std::to_string(1 + r.below(2));
    s.sections += maybe(r, 0.5, ", switch_at_most_every: 200s");
    // Every world begins on a Friday at seven.
    const std::string also = word(r, {"true", "false"});
    s.sections +=
        maybe(r, 0.5, ", hold_windows: [{when: \"Fri 07:02-Fri 07:06\", also_failover: " + also + "}]");
    s.sections += "}\n";
}

} // namespace

std::vector<Stands> Edition::listed() const {
    std::vector<Stands> all = nodes;
    if (!renamed) return all;
    for (Stands& n : all)
        for (std::string* text : {&n.datacenter, &n.keys})
            *text = replaced(*text, site_names[*renamed], new_name);
    return all;
}

std::string Setup::yaml(const Edition& edition) const {
    std::string text = sections + checks + "services:\n";
    for (const DrawnService& s : services)
        if (&s == &services.back() ? edition.has_extra : s.label != edition.removed)
            text += "  " + s.name() + ":\n" + s.yaml;
    if (edition.other_web_check) text = replaced(text, "/healthz", "/ready");
    if (edition.other_database_check) text = replaced(text, "dbname: postgres", "dbname: shop");
    if (!edition.renamed) return text;
    for (const char* before : {" ", "[", "{"})
        text = replaced(text, before + site_names[*edition.renamed], before + edition.new_name);
    return text;
}

std::string Setup::cluster_keys() const {
    if (!cluster) return no_cluster;
    if (pair) return as_pair;
    return std::string("no_quorum: ") + (acts_without_quorum ? "act" : "hold") +
           (etcd ? "\n  " + with_etcd : "");
}

const DrawnService* Setup::find(const std::string& title) const {
    const auto found = std::ranges::find(services, title.substr(0, title.find('.')), &DrawnService::label);
    return found == services.end() ? nullptr : &*found;
}

bool Setup::has_late() const {
    return std::ranges::any_of(services, [](auto& s) { return std::ranges::any_of(s.places, &Place::late); });
}

Setup draw_setup(Random random, const SetupWishes& wishes) {
    Setup s{.cluster = wishes.cluster, .sites = one_of<std::size_t>(random, {2, 2, 3, 3, 3, 4})};
    s.pair = wishes.pair;
    if (s.pair && random.chance(0.9)) s.sites = 2;
    s.no_primary_hold = one_of<Duration>(random, {10s, 20s, 60s});
    s.hooks_take = random.between(300ms, 2500ms);
    s.synchronous = random.chance(0.3);
    s.joins = random.chance(0.25) && !wishes.without.contains("joins");
    draw_surroundings(Random(s.hooks_take.count() + 1000), s, wishes);
    draw_nodes(random.fork(), s, wishes);
    draw_places(random.fork(), s, wishes.same_view || wishes.pair || wishes.as_printed);
    draw_checks(random.fork(), s);
    if (const Random rules = random.fork(); !wishes.without.contains("rules")) draw_rules(rules, s);

    // The first two services may form a group. The last one is added by a rollout.
    const bool grouped = random.chance(0.25) && !wishes.shared, together = random.chance(0.9);
    const auto count =
        static_cast<unsigned>(grouped || wishes.shared ? 2 + random.below(2) : 1 + random.below(3));
    for (unsigned n = 0; n <= count; ++n) {
        const bool in_group = grouped && n < 2, second = in_group && n == 1;
        const bool follows = (random.chance(0.25) || (n == 0 && wishes.runbook) || wishes.shared) && !second;
        s.services.push_back(ServiceDraw(random.fork(), s, n, grouped)
                                 .draw(follows, in_group, second ? &s.services[0] : nullptr));
    }
    const std::string extra = s.services.back().label;
    std::erase_if(s.services, [&](auto& d) { return d.label != extra && wishes.without.contains(d.label); });
    if (grouped && s.find("s0") && s.find("s1") && !wishes.without.contains("groups"))
        s.sections += "groups: {one: {services: [s0" + zone_suffix + ", s1" + zone_suffix +
                      "], together: " + (together ? "true" : "false") + "}}\n";
    return s;
}

} // namespace fairway::sim::swarm
