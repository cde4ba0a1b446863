// fairwayctl: the operator's hand on fairwayd. The command line, and nothing else.
#include "config/load/idna.hpp"
#include "config/load/node.hpp"
#include "config/text.hpp"
#include "daemon/base/releases.hpp"
#include "daemon/base/version.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/wrap.hpp"
#include "daemon/json/value.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace {

using namespace fairway::ctl;

constexpr const char* codes = R"(Exit codes:
  0  Success.
  1  The command was refused or failed: for example, a switch did not complete,
     a preflight hook, a verification or a test page failed, or a delegation
     has errors.
  2  An argument is invalid, a name is not configured, or the configuration has
     errors.
  3  The daemon is unreachable or does not respond.
  4  Not finished: a switch needs approval, a switch or preflight is still
     running after 15 minutes, the next step of a key change must wait, or a
     test page is unconfirmed.)";

// CLI11 does not wrap descriptions. It indents those of options and commands by 30 columns.
constexpr std::size_t beside_name = terminal_width - 30;

std::string from_environment(const char* name, const char* otherwise = "") {
    const char* given = std::getenv(name);
    return given ? given : otherwise;
}

/// What is said with one command; CLI11 writes into it.
struct Said {
    std::map<std::string, std::string> texts;
    std::map<std::string, bool> flags;
    std::map<std::string, std::vector<std::string>> lists;
};

std::string wrapped_help(const std::string& text, std::size_t width) {
    return separated(wrapped_lines(text, width), "\n", std::identity());
}

/// Keeps --help within the width of a terminal.
class WrappingFormatter : public CLI::Formatter {
    std::string make_description(const CLI::App* app) const override {
        return wrapped_help(app->get_description(), terminal_width) + "\n";
    }
    std::string make_option_desc(const CLI::Option* option) const override {
        return wrapped_help(option->get_description(), beside_name);
    }
    /// Completions and scripts read one indented section, in which a command follows exactly two spaces.
    std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode) const override {
        std::string text, group;
        for (const CLI::App* sub : app->get_subcommands({})) {
            if (sub->get_group() != group)
                text +=
                    (text.empty() ? "\nSubcommands:\n" : "  \n") + ("    --- " + sub->get_group()) + " ---\n";
            group = sub->get_group();
            text += make_subcommand(sub);
        }
        return text;
    }
    std::string make_subcommand(const CLI::App* sub) const override {
        const CLI::App row(wrapped_help(sub->get_description(), beside_name), sub->get_name());
        return Formatter::make_subcommand(&row);
    }
};

/// In `--reason --dry-run`, CLI11 takes the second option for the value of the first. The command need not have
/// that option: `freeze` has no dry run, and must not freeze instead.
std::string refuse_option_as_value(const std::string& value) {
    const std::string word = value.substr(0, value.find('='));
    const bool is_long_option = word.starts_with("--") && word.find_first_not_of('-') == 2 &&
                                word.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_") == std::string::npos;
    return is_long_option || word == "-h" ? "the value is missing before " + word : "";
}

void add_argument(CLI::App& app, const Argument& a, Said& said) {
    using enum Argument::Kind;
    if (a.kind == flag) {
        app.add_flag("--" + a.name, said.flags[a.name], a.help);
        return;
    }
    if (a.kind == positionals) {
        app.add_option(a.name, said.lists[a.name], a.help);
        return;
    }
    if (a.kind == list) {
        app.add_option("--" + a.name, said.lists[a.name], a.help)
            ->required(a.required)
            ->check(refuse_option_as_value)
            ->allow_extra_args(false);
        return;
    }
    auto* added = app.add_option((a.kind == positional ? "" : "--") + a.name, said.texts[a.name], a.help);
    added->required(a.required);
    added->check([selects = a.selects](const std::string& value) -> std::string {
        if (selects && value.empty()) return "the value is empty";
        return refuse_option_as_value(value);
    });
}

std::vector<std::string> options_of(const CLI::App& app) {
    std::vector<std::string> names;
    for (const CLI::Option* o : app.get_options()) names.push_back(o->get_name());
    for (const CLI::App* sub : app.get_subcommands())
        for (const auto& name : options_of(*sub)) names.push_back(name);
    return names;
}

std::string unknown(const std::string& kind, const std::string& word, const std::vector<std::string>& known) {
    return "There is no " + kind + " " +
           fairway::load::with_nearest(word, std::vector<std::string_view>(known.begin(), known.end())) + ".";
}

/// CLI11 says that something is missing where something unknown was given, and nothing of what was meant.
std::string problem(const CLI::App& app, const CLI::Error& e) {
    const auto unread = app.remaining(true);
    const std::string missing = app.get_subcommands().empty() ? "A command is needed." : e.what() + std::string(".");
    if (unread.empty()) return missing;
    if (unread.front().starts_with('-')) return unknown("option", unread.front(), options_of(app));
    if (!app.get_subcommands().empty()) return missing;
    std::vector<std::string> names;
    for (const auto& command : commands()) names.push_back(command.name);
    return unknown("command", unread.front(), names);
}

std::string complaint(const CLI::App* app, const CLI::Error& e) {
    return "fairwayctl: " + fairway::presentable(problem(*app, e)) + "\nRun with --help for more information.\n";
}

/// Warns of the options for the connection that is not used, and of options with an empty value.
void warn_of_unused(const CLI::App& app, const Context& c) {
    if (c.client.remote() && app.count("--socket") > 0)
        warn_of_no_effect(c.terminal, "--socket", "with --url or $FAIRWAY_URL");
    for (const char* name : {"--token-file", "--ca-file"})
        if (!c.client.remote() && app.count(name) > 0) warn_of_no_effect(c.terminal, name, "without --url");
    for (const Argument& a : c.arguments)
        if (a.kind == Argument::Kind::option && !a.required && c.text(a.name).empty() &&
            app.get_subcommands().front()->count(a.spelling()) > 0)
            warn_of_no_effect(c.terminal, a.spelling(), "with an empty value");
}

/// A daemon that is too old refuses what it does not know, so the command has done no harm. But its output may
/// be incomplete, and its error misleading. The version is read last, because `upgrade` changes it.
void warn_of_old_daemon(Context& c) {
    if (!c.client.has_reached()) return;
    const std::string version = c.client.get("/v1/version", Client::Patience{1}).body.text("version");
    if (!fairway::is_too_old(version)) return;
    c.terminal.note("Warning: The running fairwayd " + version + " is too old for this fairwayctl. Install " +
                    std::string(fairway::oldest_supported_release) +
                    " first, or restart fairwayd with the installed version.");
}

int run(const CLI::App& app, const Command& command, const Said& said, const Way& way, bool json) {
    Client client(way);
    Terminal terminal;
    Context context{said.texts, json, client, terminal, command.arguments};
    warn_of_unused(app, context);
    for (const auto& [name, all] : said.lists)
        for (const auto& one : all) context.said[name] += (context.said[name].empty() ? "" : ",") + one;
    for (const auto& [name, set] : said.flags) context.said[name] = set ? "true" : "";
    for (const char* domain : {"name", "service", "zone"}) // which the daemon knows as resolvers ask for them
        if (const auto found = context.said.find(domain); found != context.said.end()) {
            std::string why;
            found->second = fairway::load::ascii_name(found->second, why).value_or(found->second);
        }
    const int exit = command.run(context);
    warn_of_old_daemon(context);
    if (json) terminal.end_document();
    return exit;
}

/// What is said wrongly ends the reading before `--json` counts.
bool asks_for_json(std::span<char*> arguments) {
    return std::ranges::any_of(arguments, [](const char* a) { return std::string_view(a) == "--json"; });
}

}

int main(int argc, char** argv) {
    CLI::App app("Controls fairwayd, the DNS-based global load balancer.", "fairwayctl");
    Way way{.socket = from_environment("FAIRWAY_SOCKET", "/run/fairway/control.sock"),
            .url = from_environment("FAIRWAY_URL"),
            .token_file = from_environment("FAIRWAY_TOKEN_FILE"),
            .ca_file = from_environment("FAIRWAY_CA_FILE")};
    bool json = false;
    app.add_option("--socket", way.socket, "The control socket of the daemon ($FAIRWAY_SOCKET).")
        ->capture_default_str();
    app.add_option("--url", way.url,
                   "Use remote control at https://HOST:PORT instead of the socket ($FAIRWAY_URL).");
    app.add_option("--token-file", way.token_file,
                   "For remote control: a file whose first line is your token ($FAIRWAY_TOKEN_FILE).");
    app.add_option(
        "--ca-file", way.ca_file,
        "For remote control: the PEM file of the CA that signed the daemon's certificate ($FAIRWAY_CA_FILE).");
    for (const char* name : {"--socket", "--url", "--token-file", "--ca-file"})
        app.get_option(name)->check(refuse_option_as_value);
    app.add_flag("--json", json, "Print the result as JSON.");
    app.set_version_flag("--version", std::string("fairwayctl ") + fairway::full_version,
                         "Print the version of this program.");
    app.formatter(std::make_shared<WrappingFormatter>());
    app.footer(codes);
    app.failure_message(complaint);
    app.require_subcommand(1);
    app.fallthrough();
    std::map<CLI::App*, std::pair<const Command*, Said>> known; // stable addresses
    for (const auto& command : commands()) {
        CLI::App* sub = app.add_subcommand(command.name, command.help)->group(command.group);
        known[sub].first = &command;
        for (const auto& a : command.arguments) add_argument(*sub, a, known[sub].second);
    }
    std::string topic;
    CLI::App* help = app.add_subcommand("help", "Show the commands, or the options of one.");
    help->group(commands().back().group)->add_option("command", topic, "The command to describe.");
    try {
        app.parse(argc, argv);
        if (help->parsed()) {
            // CLI11 takes the arguments in reverse order. Without --help an unknown command is reported.
            const auto is_topic = [&](const CLI::App* sub) { return sub->get_name() == topic; };
            std::vector<std::string> arguments;
            if (topic.empty() || !std::as_const(app).get_subcommands(is_topic).empty())
                arguments.emplace_back("--help");
            if (!topic.empty()) arguments.push_back(topic);
            app.parse(arguments);
        }
    } catch (const CLI::ParseError& e) {
        const int code = app.exit(e);
        if (code != 0 && asks_for_json({argv, static_cast<std::size_t>(argc)}))
            Terminal().document(fairway::daemon::json_object({{"error", problem(app, e)}}));
        return code == 0 ? ok : bad_input;
    }
    const auto& [command, words] = known.at(app.get_subcommands().front());
    return run(app, *command, words, way, json);
}
