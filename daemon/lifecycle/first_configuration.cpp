#include "daemon/lifecycle/first_configuration.hpp"

#include "config/load/load.hpp"
#include "config/load/programs.hpp"
#include "config/load/source.hpp"
#include "config/load/text_file.hpp"
#include "config/sentence.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/files/served.hpp"
#include "daemon/log/log.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <sstream>

namespace fairway::daemon {

namespace fs = std::filesystem;

namespace {

/// When a copy was made, "2026-12-18T16:55:00Z".
std::string day_of(const fs::path& copy, const fs::path& file) {
    const auto copied = load::FileStamp::of(copy.string() + load::absolute(file));
    return to_string(
        WallTime(std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(copied.changed))));
}

std::string first(const Diagnostics& problems, Diagnostic::Severity severity) {
    for (const Diagnostic& p : problems.all())
        if (p.severity == severity) return p.to_string();
    return {};
}

/// As for a start: what an earlier version did not mind is left out, not refused.
Diagnostics of_a_start() { return Diagnostics(Diagnostics::Faults::leave_out); }

/// What is wrong with the keys of signed zones. One without its keys is served all the same: unsigned answers
/// fail where somebody validates and the zone above has a DS record, and no answer fails everywhere.
/// Validators then ask the zone's other name servers (unbound: val_blacklist() in validator/validator.c;
/// BIND: badns_validation in lib/dns/resolver.c).
std::string key_faults(const Model& model) {
    std::string all;
    for (const Zone& z : model.zones) {
        add_sentence(all, z.key_fault);
        if (!z.key_fault.empty() && z.keys.empty())
            add_sentence(all, z.name.to_string() +
                                  " is served without signatures, and resolvers that validate "
                                  "refuse it if the zone above has a DS record. Copy the key "
                                  "file from another name server or from a backup");
    }
    return all;
}

/// The first zone that should be signed and is not; null: there is none.
const Zone* unsigned_zone(const Model& model) {
    const auto z =
        std::ranges::find_if(model.zones, [](auto& o) { return !o.key_fault.empty() && o.keys.empty(); });
    return z == model.zones.end() ? nullptr : &*z;
}

/// Whether `older` signs all zones that `lacking` should sign and cannot.
bool signs_them(const Model& older, const Model& lacking) {
    return std::ranges::all_of(lacking.zones, [&](const Zone& z) {
        return z.key_fault.empty() || !z.keys.empty() || std::ranges::any_of(older.zones, [&](const Zone& o) {
                   return o.name == z.name && !o.keys.empty();
               });
    });
}

/// The first of the copies that loads, with the reason why it is in force. With `lacking` only one that signs
/// what that cannot.
Loaded load_copy(const fs::path& file, const std::vector<fs::path>& copies, const std::string& why,
                 const Model* lacking = nullptr) {
    for (const fs::path& copy : copies) {
        Diagnostics problems = of_a_start();
        Loaded older = load_all(file, problems, copy);
        if (!older.model || (lacking && !signs_them(*older.model, *lacking))) continue;
        older.other = why.ends_with('.') ? why : why + '.';
        add_sentence(older.other, "Fairway uses the configuration of " + day_of(copy, file) +
                                      ", and no switch starts automatically");
        add_sentence(older.other, key_faults(*older.model));
        add_sentence(older.other, "correct the file, then: fairwayctl reload");
        return older;
    }
    return {};
}

/// The newest copy, if a faulty template of `loaded` would drop names that it serves.
Loaded copy_with_template(const fs::path& file, const std::vector<fs::path>& copies, const Loaded& loaded) {
    const std::string& fault = loaded.source->template_fault();
    if (fault.empty() || copies.empty() || same(copies.front(), *loaded.files)) return {};
    Loaded older = load_copy(file, {copies.front()}, "the configuration is refused: " + fault);
    const auto is_dropped = [&](const Service& s) {
        return s.revision != 0 && !loaded.model->find_service(s.name);
    };
    return older.model && std::ranges::any_of(older.model->services, is_dropped) ? older : Loaded();
}

/// What is served although parts of it are at fault says so: those that were left out, and programs that
/// cannot be run.
void tell_faults(Loaded& loaded, const Diagnostics& problems) {
    if (!loaded.model) return;
    loaded.other = key_faults(*loaded.model);
    const Diagnostics judged = load::refusing_programs(problems);
    std::vector<std::string> faults;
    for (const Diagnostic& d : judged.all())
        if (d.severity != Diagnostic::Severity::warning) faults.push_back(d.to_string());
    if (faults.empty()) {
        if (!loaded.other.empty()) add_sentence(loaded.other, "then: fairwayctl reload");
        return;
    }
    const std::string more = std::to_string(faults.size() - 1) + " more (fairwayctl check-config has them)";
    add_sentence(loaded.other, faults.front());
    if (faults.size() > 1) add_sentence(loaded.other, "there are " + more);
    if (!first(problems, Diagnostic::Severity::unsafe).empty())
        add_sentence(loaded.other,
                     "until then, an unsafe service needs approval for its hooks, and fails back manually");
    add_sentence(loaded.other, "correct the file, then: fairwayctl reload");
}

/// What `next` would lose of the configuration in `copy`, if that is most of it.
std::string loss_since(const fs::path& copy, const Model& next) {
    if (copy.empty()) return {};
    const load::FileAccess files(copy, last_good_copies());
    Diagnostics problems = of_a_start();
    const auto before = load::load(next.file, problems);
    return before ? loss_by(*before, next) : "";
}

/// The state directory that has earlier configurations; else that of `model`, if there is one. A file that is
/// cut off may have lost `state.directory`, so a stored refusal counts wherever it is found.
fs::path directory_of(const fs::path& file, const Model* model) {
    if (model && !ServedCopies(model->state.directory).held(file).empty()) return model->state.directory;
    for (const fs::path& d : state_directories(file))
        if (const ServedCopies copies(d); !copies.held(file).empty() || (!model && !copies.of(file).empty()))
            return d;
    return model ? fs::path(model->state.directory) : fs::path();
}

/// Without a stored refusal a much smaller configuration is served, with a warning. True: it is one.
bool warn_of_loss(const std::vector<fs::path>& copies, const Loaded& loaded) {
    if (copies.empty() || same(copies.front(), *loaded.files)) return false;
    const std::string loss = loss_since(copies.front(), *loaded.model);
    if (loss.empty()) return false;
    Diagnostics problems;
    problems.warning({loaded.model->file},
                     "this configuration is served, although a reload would have needed --force: " + loss);
    say(problems, loaded.model.get());
    return true;
}

std::string trimmed(std::string value) {
    value = value.substr(0, value.find_first_of(",}#\r"));
    const auto first = value.find_first_not_of(" \t\"'"), last = value.find_last_not_of(" \t\"'");
    return first == value.npos ? std::string() : value.substr(first, last - first + 1);
}

} // namespace

void say(const Diagnostics& problems, const Model* model) {
    const bool json = model && model->log.format == LogSettings::Format::json && !stderr_is_journal();
    if (!json) {
        std::cerr << problems.to_string();
        return;
    }
    for (const Diagnostic& p : problems.all()) {
        const char* level = p.severity == Diagnostic::Severity::warning ? "warning" : "critical";
        std::cerr << log_json(to_string(wall_now()), level, "configuration-problem",
                              {{"where", p.place.to_string()}, {"why", p.message}})
                  << '\n';
    }
}

std::vector<fs::path> state_directories(const fs::path& file) {
    std::vector<fs::path> all;
    constexpr std::string_view key = "directory:"; // no other key ends so
    std::ifstream in;
    if (fs::is_regular_file(file)) in.open(file); // a pipe has been emptied
    for (std::string line; std::getline(in, line);)
        if (const auto at = line.find(key); at != line.npos && at < line.find('#'))
            if (const std::string said = trimmed(line.substr(at + key.size())); !said.empty())
                all.push_back((fs::absolute(file).parent_path() / said).lexically_normal());
    if (const char* given =
            std::getenv("STATE_DIRECTORY")) { // systemd.exec(5); several have colons between them
        std::istringstream list(given);
        for (std::string one; std::getline(list, one, ':');) all.emplace_back(one);
    }
    all.emplace_back(StateSettings().directory);
    return all;
}

std::string stored_refusal(const Model& model) {
    const std::string loss =
        loss_since(ServedCopies(directory_of(model.file, &model)).held(model.file), model);
    return loss.empty() ? loss : loss + ". If that is intended: fairwayctl reload --force";
}

namespace {

/// `loaded`, which is what the file says, or the copy that is served in its place.
Loaded file_or_copy(const fs::path& file, Loaded loaded, const Diagnostics& problems) {
    const fs::path directory = directory_of(file, loaded.model.get());
    if (directory.empty()) return loaded;
    const unsigned back = Starts(directory).begin(wall_now());
    const ServedCopies served(directory);
    std::vector<fs::path> copies = served.of(file);
    const std::string refused =
        loaded.model ? stored_refusal(*loaded.model) : first(problems, Diagnostic::Severity::error);
    if (!loaded.model || !refused.empty()) {
        if (const fs::path held = served.held(file); !held.empty()) copies.insert(copies.begin(), held);
        copies.erase(copies.begin(), copies.begin() + std::min<std::ptrdiff_t>(back, std::ssize(copies) - 1));
        Loaded older = load_copy(file, copies, "the configuration is refused: " + refused);
        return older.model ? older : loaded;
    }
    if (Loaded older = back == 0 ? copy_with_template(file, copies, loaded) : Loaded(); older.model)
        return older;
    served.release();
    loaded.shrunk = warn_of_loss(copies, loaded);
    std::erase_if(copies, [&](const fs::path& copy) { return same(copy, *loaded.files); });
    const auto further = back % (copies.size() + 1); // after the oldest it is the file's turn again
    if (further == 0) {
        const Zone* const zone = unsigned_zone(*loaded.model);
        Loaded older = zone ? load_copy(file, copies, zone->key_fault, loaded.model.get()) : Loaded();
        return older.model ? older : loaded;
    }
    copies.erase(copies.begin(), copies.begin() + static_cast<std::ptrdiff_t>(further) - 1);
    Loaded older = load_copy(file, copies,
                             "with " + file.string() + " fairwayd ended " + std::to_string(Starts::too_many) +
                                 " times within a minute");
    return older.model ? older : loaded;
}

} // namespace

Loaded first_configuration(const fs::path& file) {
    const load::Reading pipes_too({.any_kind = true}); // a configuration made by another program
    Diagnostics problems = of_a_start();
    Loaded loaded = load_all(file, problems);
    say(problems, loaded.model.get());
    tell_faults(loaded, problems);
    Loaded served = file_or_copy(file, loaded, problems);
    served.inputs = loaded.inputs;
    return served;
}

Loaded other_configuration(const Model& failed, const std::string& why) {
    const fs::path file = failed.file;
    std::vector<fs::path> copies;
    for (const fs::path& copy : ServedCopies(failed.state.directory).of(file)) {
        Diagnostics problems = of_a_start();
        const Loaded older = load_all(file, problems, copy);
        if (!older.model) continue;
        // These settings have worked, so the fault is the machine's, and a later start may succeed.
        if (needs_restart(failed, *older.model).empty()) break;
        copies.push_back(copy);
    }
    return load_copy(file, copies, "a start with " + file.string() + " fails: " + why);
}

void ended_in_order(const Model& model) { Starts(model.state.directory).end(); }

} // namespace fairway::daemon
