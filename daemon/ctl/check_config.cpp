// check-config: everything that is wrong with a configuration, and what taking it over would change.
#include "config/counted.hpp"
#include "config/json/parse.hpp"
#include "config/load/hooks.hpp"
#include "config/load/load.hpp"
#include "config/load/programs.hpp"
#include "config/load/schema.hpp"
#include "config/load/text_file.hpp"
#include "daemon/cluster/node_certificate.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/daemon_user.hpp"
#include "daemon/ctl/verify.hpp"
#include "daemon/files/remote_files.hpp"
#include "daemon/files/signed_zones.hpp"

#include "policies/report/alarms.hpp"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <iterator>
#include <ranges>
#include <unistd.h>

namespace fairway::ctl {

namespace {

using Json = nlohmann::ordered_json;

std::string text(const Json& j) { return j.dump(2, ' ', false, Json::error_handler_t::replace); }

Json keys() {
    Json list = Json::array();
    for (const auto& k : load::keys())
        list.push_back({{"key", k.path},
                        {"takes", k.words.empty() ? load::describe(k.type) : k.words},
                        {"default", k.fallback.empty() ? Json(nullptr) : Json(k.fallback)},
                        {"least", k.least},
                        {"most", std::isfinite(k.most) ? Json(k.most) : Json(nullptr)},
                        {"meaning", k.doc},
                        {"required", k.required},
                        {"supported", k.supported}});
    return list;
}

Json json(const Diagnostics& problems) {
    Json list = Json::array();
    for (const auto& p : problems.all())
        list.push_back({{"severity", p.severity == Diagnostic::Severity::error ? "error" : "warning"},
                        {"file", p.place.file},
                        {"line", p.place.line},
                        {"column", p.place.column},
                        {"message", p.message}});
    return list;
}

Json json(const ModelPtr& model, const Diagnostics& problems) {
    const auto count = [&](auto part) {
        return model ? Json(std::ranges::distance(part(*model))) : Json(nullptr);
    };
    return {{"accepted", model != nullptr},
            {"services", count([](const Model& m) { // two halves are one
                 return m.services | std::views::filter([](auto& s) { return s.family != Family::v6; });
             })},
            {"datacenters", count([](const Model& m) { return std::span(m.datacenters); })},
            {"zones", count([](const Model& m) { return std::span(m.zones); })},
            {"problems", json(problems)}};
}

int list_keys(Context& c) {
    if (c.json) return c.terminal.document(text(keys())), ok;
    for (const auto& k : load::keys()) {
        const std::string takes(k.words.empty() ? load::describe(k.type) : k.words);
        std::string facts = k.supported ? "Value: " + takes + "." : "Not supported yet.";
        if (k.required) facts += " Required.";
        if (!k.fallback.empty()) facts += " Default: " + std::string(k.fallback) + ".";
        c.terminal.line(std::string(k.path));
        c.terminal.paragraph(std::string(k.doc), "    ");
        c.terminal.paragraph(facts, "    ", Colour::dim);
    }
    return ok;
}

Json comparison_request(const std::string& named, const load::Texts& texts) {
    return {{"file", std::filesystem::absolute(named).lexically_normal().string()}, {"texts", texts}};
}

/// What the daemon says that a reload would change; null: it was not asked, or cannot be. It is sent what was
/// read here: the files may be another machine's, or a pipe that has been emptied.
Json compared(Context& c, const Json& request) {
    if (c.flag("offline")) return nullptr;
    const Answer answer = c.client.post(
        "/v1/compare", request.dump(-1, ' ', false, Json::error_handler_t::replace), Client::reload);
    if (answer.ok() && answer.body.is_object()) return parse_json(answer.text);
    if (!c.json)
        c.terminal.note(answer.reached
                            ? "Not compared with the running configuration: " + answer.body.text("error")
                            : "Not compared with the running configuration: no daemon responds on " + c.client.place());
    return nullptr;
}

/// The daemon itself cannot load it: it may not read a key that whoever asks may.
bool is_refused(const Json& running) { return !running.is_null() && !running.at("loads").get<bool>(); }

std::string or_dash(const Json& j) { return j.is_string() ? j.get<std::string>() : "-"; }

Colour of_change(const std::string& change) {
    return change == "removed" ? Colour::bad : change == "added" ? Colour::good : Colour::warn;
}

/// At most so many rows: nobody reads more, and --json has all.
void table(Context& c, std::vector<std::vector<Cell>> rows) {
    constexpr std::size_t most = 100;
    if (rows.size() == 1) return;
    const std::size_t left = rows.size() > most + 1 ? rows.size() - most - 1 : 0;
    rows.resize(rows.size() - left);
    c.terminal.line("");
    c.terminal.table(rows);
    if (left > 0) c.terminal.note("... and " + std::to_string(left) + " more; --json lists all");
}

void show_answers(Context& c, const Json& services) {
    std::vector<std::vector<Cell>> rows{{"SERVICE", "CLIENTS", "ANSWER NOW", "AFTER RELOAD", "TTL", "REASON"}};
    for (const Json& s : services) {
        const auto before = s.at("ttl_before").get<unsigned>(), after = s.at("ttl_after").get<unsigned>();
        const std::string ttl = before == after || before == 0 || after == 0
                                    ? std::to_string(std::max(before, after))
                                    : std::to_string(before) + " -> " + std::to_string(after);
        const Json& preferred = s.at("preferred_after");
        const bool turns = after > 0 && before > 0 && s.at("preferred_before") != preferred;
        rows.push_back({s.at("service").get<std::string>(), or_dash(s.at("clients")), or_dash(s.at("before")),
                        or_dash(s.at("after")) + (turns ? ", preferred: " + or_dash(preferred) : ""), ttl,
                        s.at("why").get<std::string>()});
    }
    table(c, std::move(rows));
}

void show_difference(Context& c, const Json& d) {
    if (!d.at("loads")) {
        c.terminal.error("The daemon cannot load this configuration. Its file permissions may differ from yours:");
        for (const Json& p : d.at("problems")) c.terminal.note("  " + p.get<std::string>());
        return;
    }
    std::vector<std::vector<Cell>> keys{{"CHANGE", "KEY", "RUNNING", "AFTER RELOAD"}},
        names{{"CHANGE", "RECORDS OF"}};
    for (const Json& k : d.at("keys")) {
        const auto change = k.at("change").get<std::string>();
        keys.push_back({{change, of_change(change)},
                        k.at("key").get<std::string>(),
                        or_dash(k.at("before")),
                        or_dash(k.at("after"))});
    }
    for (const Json& n : d.at("names")) {
        const auto change = n.at("change").get<std::string>();
        names.push_back({{change, of_change(change)}, n.at("name").get<std::string>()});
    }
    if (keys.size() + names.size() + d.at("services").size() == 2)
        return c.terminal.line("Nothing differs from the running configuration.");
    table(c, std::move(keys));
    table(c, std::move(names));
    show_answers(c, d.at("services"));
    c.terminal.line("");
    c.terminal.line("Services with unchanged answers: " + std::to_string(d.at("services_same").get<std::size_t>()));
    if (!d.at("assumed").empty() && !c.flag("verify"))
        c.terminal.note(
            "New targets, assumed to be healthy: " +
            std::to_string(d.at("assumed").size()) + ". The first is " + d.at("assumed")[0].get<std::string>());
    if (d.at("restart").is_string())
        c.terminal.line("A reload would be refused, because a change of " + or_dash(d.at("restart")) + " needs a restart.",
                        Colour::bad);
    if (d.at("loses").is_string())
        c.terminal.line("A reload would be refused without --force: " + or_dash(d.at("loses")), Colour::bad);
}

/// Files are judged by the rights of the daemon's user. Root can take them, unless the configuration is still
/// a draft in a place of root's own; all others leave open what they cannot see.
load::TextSource judging(const std::string& file, const std::optional<load::User>& user,
                         std::vector<std::string>& unjudged) {
    load::TextSource source{.any_kind = true};
    if (!user || user->id == geteuid()) return source;
    if (geteuid() != 0) {
        source.unjudged = &unjudged;
        return source;
    }
    const load::AsUser as(user);
    if (unreadable(file, Kinds::any).empty()) source.judge = user;
    return source;
}

/// Zone files, lists and included files were read with our own rights.
void judge_texts(const load::Texts& texts, Diagnostics& problems) {
    for (const auto& [file, text] : texts)
        if (const std::string why = load::closed(file); !why.empty())
            problems.error({file}, "it cannot be read: " + why);
}

bool among(const std::vector<std::string>& files, const ControlSettings& control) {
    return std::ranges::any_of(files, [&](const std::string& f) {
        return f == control.cert_file || f == control.key_file || f == control.tokens_file;
    });
}

/// A pipe can be read once. What comes by one that has no folder, `... | fairwayctl check-config /dev/stdin`,
/// is a file of the directory in which that was said: what it names is looked for there.
std::string name_of(const std::string& file, load::Texts& texts) {
    namespace fs = std::filesystem;
    std::string why;
    const auto text = fs::is_regular_file(file) ? std::nullopt : read_octets(file, Kinds::any, why);
    if (!text) return file;
    const fs::path whole = fs::absolute(file).lexically_normal();
    const bool homeless = whole.string().starts_with("/dev/") || whole.string().starts_with("/proc/");
    const std::string name = homeless ? (fs::current_path() / whole.filename()).string() : whole.string();
    texts[name] = *text;
    return name;
}

/// Standard input stands in for the file of the local daemon, so relative paths begin in that file's directory.
/// Without a daemon they begin in the current one. Descriptor 0 is read, because a container's user may not be
/// allowed to open /dev/stdin.
std::string read_standard_input(Context& c, load::Texts& texts, std::string& why) {
    std::filesystem::path directory = std::filesystem::current_path();
    if (!c.flag("offline") && !c.client.remote()) {
        const std::filesystem::path running = c.client.get("/v1/version").body.text("configuration");
        if (running.is_absolute()) directory = running.parent_path();
    }
    const std::string name = (directory / "stdin").lexically_normal().string();
    texts[name] = read_octets(STDIN_FILENO, why).value_or("");
    return name;
}

/// Everything that a reload would look at.
ModelPtr read(const Context& c, const std::string& file, Diagnostics& problems, load::Texts& texts) {
    const auto user = c.client.remote() ? std::nullopt : daemon_user(c.client.place());
    std::vector<std::string> unjudged;
    load::TextSource source = judging(file, user, unjudged);
    source.keep = &texts;
    source.for_any_host = c.flag("offline");
    const load::Reading reading(source);
    const ModelPtr model = load::load(file, problems);
    problems = load::refusing_programs(problems);
    if (source.judge) judge_texts(texts, problems);
    else if (user && user->id != 0 && geteuid() == 0)
        problems.warning({file}, "the daemon, which runs as " + user->name +
                                     ", may not read this file yet, so its access to other files was not checked");
    if (model && !among(unjudged, model->control)) daemon::check_remote_files(model->control, problems);
    if (model) daemon::check_certificates(*model, problems);
    if (model) daemon::check_node_certificate(model->cluster, problems);
    for (const std::string& f : unjudged)
        problems.warning({f}, "not checked: you may not read it. Only the daemon, which runs as " + user->name +
                                  ", can check it");
    return problems.ok() ? model : nullptr;
}

/// A signed zone proves each empty answer, so two draws of such a service contradict each other.
void warn_of_drawn_denials(const Model& model, Diagnostics& problems) {
    const ZoneIndex zones(model.zones);
    for (const Service& s : model.services) {
        const bool draws =
            std::holds_alternative<Weighted>(s.policy) || std::holds_alternative<RoundRobin>(s.policy);
        if (s.family || !draws) continue;
        const auto zone = zones.closest(s.name);
        if (!zone || model.zones[*zone].keys.empty()) continue;
        for (const Family family : {Family::v4, Family::v6}) {
            const auto has = [&](const Endpoint& e) { return std::ranges::count(e.addresses, family, &IpAddress::family) > 0; };
            const auto lacks = [&](const Endpoint& e) { return !e.borrows() && !e.cname && !has(e); };
            if (std::ranges::none_of(s.endpoints, has) || std::ranges::none_of(s.endpoints, lacks)) continue;
            problems.warning({model.file}, "only some datacenters of " + s.title() + " have an " +
                                               (family == Family::v4 ? "IPv4" : "IPv6") +
                                               " address, so some signed answers deny what others give. Resolvers accept "
                                               "both, but DNSViz reports an error. Add the missing addresses, or set "
                                               "`families: independent`");
        }
    }
}

/// The reload warns too, but only when it has unlinked the node.
void warn_of_unlinking(const Model& model, const Json& running, Diagnostics& problems) {
    if (model.cluster || !running.contains("keys")) return;
    for (const Json& k : running.at("keys"))
        if (k.at("key") == "cluster" && k.at("change") == "removed")
            problems.warning({model.file}, "this configuration has no `cluster`, so a reload unlinks this name "
                                           "server from the others. If that is not intended, restore `cluster`");
}

/// The daemon knows which keys it has served. Without its answer the state directory does, if it is readable.
void warn_of_key_losses(const Context& c, const Model& model, const Json& running, Diagnostics& problems) {
    if (running.contains("key_losses")) {
        for (const Json& loss : running.at("key_losses")) problems.warning({model.file}, loss.get<std::string>());
    } else if (!c.client.remote()) {
        const auto review = policies::review_keys(daemon::read_signed_zones(model.state.directory), model);
        for (const auto& [zone, loss] : review.losses) problems.warning({model.file}, loss);
    }
}

/// Secondaries learn of a failover only from a name server that survives it.
void warn_of_single_primary(const Model& model, Diagnostics& problems) {
    if (std::ranges::count(model.cluster.nodes, false, &ClusterNode::witness) > 1) return;
    const ZoneIndex zones(model.zones);
    std::set<std::size_t> failing_over;
    for (const Service& s : model.services)
        if (const auto z = zones.closest(s.name); z && s.endpoints.size() > 1) failing_over.insert(*z);
    for (const std::size_t z : failing_over) {
        const Zone& zone = model.zones[z];
        if (!zone.transfer.on()) continue;
        problems.warning({model.file}, "the secondaries of " + zone.name.to_string() +
                                           " depend on this one name server. If it is lost with a datacenter, they keep "
                                           "answering with that datacenter. Run several name servers as a `cluster`, and "
                                           "list each as a primary at the secondaries");
    }
}

/// What only the daemon knows of the cluster: where the other name servers have other checks or zones, and
/// which secondaries do not accept this one.
void show_other_nodes(Context& c) {
    using enum policies::AlarmId;
    const Answer answer = c.client.status(false);
    if (!answer.ok()) return;
    for (const daemon::JsonValue& alarm : answer.body.at("alarms").items())
        for (const auto id : {checks_differ, zones_differ, keys_differ, secondary_refuses})
            if (alarm.text("id").starts_with(alarm_name(id))) c.terminal.note(alarm.text("text"));
}

/// Without a file, the one that the local daemon would reload is meant. Unless it returns `ok`, it has
/// complained.
int complete_file(Context& c) {
    if (!c.text("file").empty()) return ok;
    if (c.flag("offline") || c.client.remote())
        return complain(c, "With --offline or --url, check-config needs a file.");
    const Answer answer = c.client.get("/v1/version");
    c.said["file"] = answer.body.text("configuration");
    if (std::filesystem::path(c.text("file")).is_absolute()) return ok;
    if (!answer.ok()) complain(c, answer);
    return complain(
        c,
        "The daemon has not reported its file. Name it: fairwayctl check-config /etc/fairway/fairway.yaml");
}

int print_check_json(Context& c, const ModelPtr& model, const Diagnostics& problems,
                     const Comparison& comparison) {
    const Json& running = comparison.response;
    Json document = json(model, problems);
    document["notes"] = Json::array();
    document["running"] = running;
    std::optional<Verified> verified;
    if (model && c.flag("verify")) verified = verify_candidate(c, *model, comparison);
    if (c.flag("verify")) document["verification"] = verified ? verification_json(*verified) : Json(nullptr);
    c.terminal.document(text(document));
    if (!model || is_refused(running)) return bad_input;
    return verified ? verified->exit_code() : ok;
}

int print_check(Context& c, const ModelPtr& model, const Diagnostics& problems,
                const Comparison& comparison) {
    const Json& running = comparison.response;
    for (const auto& p : problems.all()) c.terminal.note(p.to_string());
    if (!model) return bad_input;
    c.terminal.line(c.text("file") + ": " + counted(model->services.size(), "service") + " in " +
                        counted(model->datacenters.size(), "datacenter") + ", " +
                        counted(model->zones.size(), "zone"),
                    Colour::good);
    if (!running.is_null()) show_difference(c, running);
    if (!running.is_null() && model->cluster) show_other_nodes(c);
    if (is_refused(running)) return bad_input;
    if (!c.flag("verify")) return ok;
    const Verified verified = verify_candidate(c, *model, comparison);
    show_verification(c, verified);
    return verified.exit_code();
}

int run_check_config(Context& c) {
    if (c.flag("verify") && (c.flag("keys") || c.flag("offline") || c.client.remote()))
        return complain(c, "--verify probes from the name server itself, so it excludes --keys, --offline and --url.");
    if (c.flag("keys")) {
        ignore_arguments(c, {"file"}, "with --keys, which validates nothing");
        return list_keys(c);
    }
    if (const int failed = complete_file(c)) return failed;
    Diagnostics problems;
    load::Texts texts;
    const bool piped = c.text("file") == "-";
    std::string unread;
    const std::string file = piped ? read_standard_input(c, texts, unread) : name_of(c.text("file"), texts);
    if (!unread.empty()) return complain(c, "standard input cannot be read: " + unread);
    if (piped && texts[file].empty())
        return complain(c, "standard input is empty. `kubectl exec` and `docker exec` pass it on only with -i");
    const ModelPtr model = read(c, file, problems, texts);
    Comparison comparison{comparison_request(file, texts), nullptr};
    if (model) comparison.response = compared(c, comparison.request);
    const Json& running = comparison.response;
    if (model) warn_of_drawn_denials(*model, problems);
    if (model) warn_of_single_primary(*model, problems);
    if (model) warn_of_key_losses(c, *model, running, problems);
    if (model) warn_of_unlinking(*model, running, problems);
    return c.json ? print_check_json(c, model, problems, comparison)
                  : print_check(c, model, problems, comparison);
}

}

Command check_config() {
    using enum Argument::Kind;
    return {
        "check-config",
        "Validate a configuration, and show what a reload would change.",
        {selector({positional, "file",
                   "The configuration file, or - for standard input (default: the running daemon's file)."}),
         {flag, "offline", "Do not compare with the running configuration."},
         {flag, "verify",
          "Probe the new and changed targets, and fail if an endpoint or a service that works now would "
          "not."},
         {flag, "keys", "List all configuration keys with their types and defaults."}},
        run_check_config};
}

} // namespace fairway::ctl
