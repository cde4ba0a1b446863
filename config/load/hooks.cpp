#include "config/load/hooks.hpp"

#include "config/load/draft.hpp"
#include "config/load/programs.hpp"
#include "config/probe_spec.hpp"
#include "config/sentence.hpp"
#include "config/url.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

namespace fairway::load {
namespace {

struct HookKey {
    std::string_view name;
    Hook::Step step;
    Duration shipped_timeout{}; ///< zero: no such hook is shipped
};
constexpr std::array<HookKey, 8> hook_keys{{{"prepare", Hook::Step::prepare},
                                            {"fence", Hook::Step::fence, 60s},
                                            {"promote", Hook::Step::promote, 120s},
                                            {"after_failover", Hook::Step::after_failover},
                                            {"rejoin", Hook::Step::rejoin, 600s},
                                            {"failback", Hook::Step::failback, 600s},
                                            {"unfence", Hook::Step::unfence, 120s},
                                            {"preflight", Hook::Step::preflight, 60s}}};

struct ShippedProduct {
    std::string_view name;
    std::string_view variable; ///< names the settings file in the environment of its hooks
    bool has_failback = true;  ///< false: a failback is an ordinary switchover
};
constexpr std::array<ShippedProduct, 5> shipped_products{
    {{"postgresql", "FAIRWAY_POSTGRESQL"},
     {"patroni", "FAIRWAY_PATRONI"},
     {"mysql", "FAIRWAY_MYSQL"},
     {"rbd", "FAIRWAY_RBD", false},
     {"postgresql-backup", "FAIRWAY_POSTGRESQL_BACKUP", false}}};

/// The path is relative to the running program, so that an installed tree can be moved. It is one level up
/// from bin/ and sbin/, and may be two in a build directory.
const std::filesystem::path& shipped_directory() {
    static const std::filesystem::path found = [] {
        std::error_code ignored;
        const auto prefix =
            std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
        for (const auto& root : {prefix, prefix.parent_path()})
            if (root.is_absolute() && std::filesystem::is_directory(root / "libexec/fairway", ignored))
                return root / "libexec/fairway";
        return std::filesystem::path("/usr/libexec/fairway");
    }();
    return found;
}

/// https, or http where nobody can listen.
bool hook_url(std::string_view text) {
    const std::optional<Url> url = Url::parse(text);
    return url && url->is_confidential();
}

void read_exec(const Mapping& m, Hook& hook) {
    if (!m.read("exec", hook.exec)) return;
    const Node& n = *m.get("exec");
    if (hook.exec.empty())
        return wrong(n, *find_key("services.*.hooks.*.exec"), m.problems(), "a program and its arguments");
    const Node& program = n.is_sequence() ? n.items.front() : n;
    read_program(program, hook.exec.front(), m.problems());
}

/// `hook` is the shipped one, or empty.
void read_hook(const Node& n, Hook::Step step, Hook& hook, Diagnostics& problems) {
    const Mapping m(n, "services.*.hooks.*", problems);
    const bool keeps_program = !hook.exec.empty() && !m.has("exec") && !m.has("http");
    if (m.has("http")) hook.exec.clear();
    read_exec(m, hook);
    if (m.read("http", hook.http) && !hook_url(hook.http))
        m.refuse("http", "https://..., or http:// to loopback");
    if (n.is_mapping() && m.has("exec") == m.has("http") && !keeps_program)
        problems.error(m.place(), "a hook has either `exec` or `http`");
    m.read("timeout", hook.timeout);
    m.read("required", hook.required);
    if (step != Hook::Step::fence && m.has("required"))
        problems.error(m.place_of("required"), "only the hook `fence` can have `required`");
}

/// Adds the hooks that `use` selects, and returns the environment that all hooks of the service get.
std::vector<std::string> read_shipped(const Mapping& m, Service& s) {
    const ShippedProduct* product = nullptr;
    m.choose("use", product,
             {{"postgresql", &shipped_products[0]},
              {"patroni", &shipped_products[1]},
              {"mysql", &shipped_products[2]},
              {"rbd", &shipped_products[3]},
              {"postgresql-backup", &shipped_products[4]}});
    if (m.has("sites") && !m.has("use"))
        m.problems().error(m.place_of("sites"),
                           "`sites` belongs to the shipped hooks. Select them with `use`");
    if (!product) return {};
    for (const HookKey& key : hook_keys) {
        if (key.shipped_timeout == Duration{}) continue;
        if (key.step == Hook::Step::failback && !product->has_failback) continue;
        Node program = *m.get("use");
        program.text = shipped_directory() / product->name / (std::string(key.name) + ".sh");
        Hook& hook = s.hooks[key.step] = {.exec = {program.text}, .timeout = key.shipped_timeout};
        read_program(program, hook.exec.front(), m.problems());
    }
    std::string sites;
    if (!m.read("sites", sites)) return {};
    return {std::string(product->variable) + "=" + sites};
}

std::set<std::string> database_targets_of(const Service& s, const Model& model) {
    std::set<std::string> targets;
    each_check(*s.stateful, [&](CheckIndex c, bool) {
        for (const Endpoint& e : s.endpoints)
            for (const ProbeSpec& p : probe_specs(model, s, e, c))
                if (p.port != 0) targets.insert(p.target_text());
    });
    return targets;
}

} // namespace

void read_hooks(const Mapping& service, Service& s, Binding& b) {
    const Node* n = service.get("hooks");
    if (!n) return;
    const Mapping m(*n, "services.*.hooks", b.problems);
    const std::vector<std::string> environment = read_shipped(m, s);
    for (const HookKey& key : hook_keys)
        if (const Node* hook = m.get(key.name)) read_hook(*hook, key.step, s.hooks[key.step], b.problems);
    for (auto& [step, hook] : s.hooks) {
        hook.environment = environment;
        hook.shipped = hook.exec.size() == 1 && hook.exec.front().starts_with(shipped_directory().string());
    }
}

void review_hooks(Service& s, const Place& place, Binding& b) {
    if (!std::holds_alternative<ActivePassive>(s.policy) || s.hooks.empty()) return;
    const bool automatic = s.failover == Service::Failover::automatic;
    const auto zone = b.zone_of(s.name);
    if (zone && b.zones[*zone].name_servers >= 2 && b.model.cluster.name.empty() && !b.model.node.runbook) {
        s.hooks_run_elsewhere = b.runbook_said;
        if (automatic && !b.runbook_said)
            b.problems.error(
                place, "failover is automatic, and there are several name servers without a `cluster`. "
                       "Each of them would run the hooks. Link two name servers with `cluster.pair`, set "
                       "`node: {runbook: true}` on exactly one and `node: {runbook: false}` on the others, "
                       "or set `failover: approval`");
    }
    const auto fence = s.hooks.find(Hook::Step::fence);
    const bool fenced = fence != s.hooks.end() && fence->second.required;
    if (automatic && s.stateful && s.hooks.contains(Hook::Step::promote) && !fenced)
        b.problems.warning(
            place, "failover is automatic, but no required `fence` hook stops the old primary. If it is "
                   "only unreachable, the promotion causes a split brain. Add a required `fence`, or "
                   "set `failover: approval`");
}

void review_sites_files(Binding& b) {
    std::map<std::string, std::size_t> first; // by the program and the settings of `promote`
    for (std::size_t i = 0; i < b.model.services.size(); ++i) {
        const Service& s = b.model.services[i];
        const auto promote = s.hooks.find(Hook::Step::promote);
        if (!b.services[i].usable || !s.stateful || promote == s.hooks.end()) continue;
        const Hook& hook = promote->second;
        if (!hook.shipped) continue;
        const auto [known, fresh] = first.emplace(hook.exec.front() + listed(hook.environment), i);
        const Service& other = b.model.services[known->second];
        if (fresh || (!s.database.empty() && s.database == other.database)) continue;
        const auto own = database_targets_of(s, b.model), theirs = database_targets_of(other, b.model);
        if (own.empty() || std::ranges::any_of(own, [&](const std::string& t) { return theirs.contains(t); }))
            continue;
        b.problems.warning(
            b.services[i].name,
            s.title() + " and " + other.title() +
                " probe different databases, but their hooks read the same settings file and would "
                "fence the same servers. Give each its own `hooks.sites`, or the same `database` "
                "if it is one database");
    }
}

} // namespace fairway::load
