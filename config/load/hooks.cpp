#include "config/load/hooks.hpp"

#include "config/load/draft.hpp"
#include "config/load/programs.hpp"
#include "config/sentence.hpp"
#include "config/url.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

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
                                            {"failback", Hook::Step::failback},
                                            {"unfence", Hook::Step::unfence, 120s},
                                            {"preflight", Hook::Step::preflight, 60s}}};

struct ShippedProduct {
    std::string_view name;
    std::string_view variable; ///< names the settings file in the environment of its hooks
    Service::Standby standby = Service::Standby::warm;
    Duration promote_timeout{}, rejoin_timeout{}; ///< zero: as in `hook_keys`

    Duration timeout_of(const HookKey& key) const {
        const Duration own = key.step == Hook::Step::promote  ? promote_timeout
                             : key.step == Hook::Step::rejoin ? rejoin_timeout
                                                              : Duration{};
        return own != Duration{} ? own : key.shipped_timeout;
    }
};
// The `promote` of rbd waits for the final snapshot. That of postgresql-backup takes a backup and restores
// it, and its `rejoin` takes a backup.
constexpr std::array<ShippedProduct, 5> shipped_products{
    {{"postgresql", "FAIRWAY_POSTGRESQL"},
     {"patroni", "FAIRWAY_PATRONI"},
     {"mysql", "FAIRWAY_MYSQL"},
     {"rbd", "FAIRWAY_RBD", Service::Standby::cold, 5min},
     {"postgresql-backup", "FAIRWAY_POSTGRESQL_BACKUP", Service::Standby::backup, 4h, 2h}}};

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
std::vector<std::string> read_shipped(const Mapping& m, Draft& d) {
    Service& s = d.service;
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
        Node program = *m.get("use");
        program.text = shipped_directory() / product->name / (std::string(key.name) + ".sh");
        Hook& hook = s.hooks[key.step] = {.exec = {program.text}, .timeout = product->timeout_of(key)};
        read_program(program, hook.exec.front(), m.problems());
    }
    d.notes.shipped_standby = product->standby;
    std::string sites;
    if (!m.read("sites", sites)) return {};
    return {std::string(product->variable) + "=" + sites};
}

/// The file that a shipped hook reads, with its symbolic links resolved.
std::string settings_file_of(const Hook& hook) {
    const std::string product = std::filesystem::path(hook.exec.front()).parent_path().filename();
    const std::string file = hook.environment.empty()
                                 ? "/etc/fairway/" + product + ".conf"
                                 : hook.environment.front().substr(hook.environment.front().find('=') + 1);
    std::error_code error;
    const std::string resolved = std::filesystem::weakly_canonical(file, error);
    return error ? file : resolved;
}

/// The entry selects no program of the user's own. The shipped hooks fail back by a switchover.
bool is_shipped_failback(const Node& entry, const Mapping& hooks) {
    if (!entry.is_mapping() || entry.find("http")) return false;
    const Node* exec = entry.find("exec");
    if (!exec) return hooks.has("use");
    const Node& program = exec->is_sequence() && exec->items.size() == 1 ? exec->items.front() : *exec;
    const std::filesystem::path file = program.text;
    std::error_code ignored;
    const std::filesystem::path products = file.parent_path().parent_path();
    return file.filename() == "failback.sh" &&
           (products == shipped_directory() ||
            std::filesystem::equivalent(products, shipped_directory(), ignored));
}

} // namespace

void read_hooks(const Mapping& service, Draft& d, Binding& b) {
    Service& s = d.service;
    const Node* n = service.get("hooks");
    if (!n) return;
    const Mapping m(*n, "services.*.hooks", b.problems);
    const std::vector<std::string> environment = read_shipped(m, d);
    for (const HookKey& key : hook_keys) {
        const Node* hook = m.get(key.name);
        if (hook && key.step == Hook::Step::failback && is_shipped_failback(*hook, m))
            b.problems.warning(
                m.place_of(key.name),
                "`failback` has no effect: the shipped hooks fail back by a switchover. Remove it");
        else if (hook) read_hook(*hook, key.step, s.hooks[key.step], b.problems);
    }
    for (auto& [step, hook] : s.hooks) {
        hook.environment = environment;
        hook.shipped = hook.exec.size() == 1 && hook.exec.front().starts_with(shipped_directory().string());
        if (step == Hook::Step::promote && hook.shipped) d.notes.settings_file = settings_file_of(hook);
    }
}

} // namespace fairway::load
