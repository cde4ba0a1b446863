// apply and names: a team writes its names from a file, and exports them.
#include "config/counted.hpp"
#include "config/load/teams/json_tree.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/team_file.hpp"

#include <algorithm>

namespace fairway::ctl {

namespace {

/// Of those arguments that were given: "?dry_run=true&team=shop".
std::string team_query(const Context& c) {
    std::string query;
    for (std::string name : {"team", "dry-run", "prune", "force", "hand-over", "reason"}) {
        const std::string value = c.text(name);
        std::ranges::replace(name, '-', '_');
        if (!value.empty()) query += (query.empty() ? "?" : "&") + name + "=" + percent_encode(value);
    }
    return query;
}

void show_team_problems(const Context& c, const load::Node& names, const daemon::JsonValue& list,
                        Diagnostic::Severity severity) {
    for (const daemon::JsonValue& problem : list.items())
        c.terminal.note(
            Diagnostic{severity, place_in_team_file(names, problem.text("pointer")), problem.text("message")}
                .to_string());
}

void show_team_changes(const Context& c, const daemon::JsonValue& body) {
    const auto changes = body.at("changes").items();
    const auto shown = [](const daemon::JsonValue& value) {
        return value.is_null() ? "(none)" : value.text();
    };
    for (const daemon::JsonValue& change : changes) {
        c.terminal.line(change.text("name") + ": " + change.text("change"));
        for (const daemon::JsonValue& key : change.at("keys").items()) {
            const bool is_section = key.at("before").is_null() && key.at("after").is_null();
            c.terminal.line(
                "  " + key.text("key") +
                (is_section ? "" : ": " + shown(key.at("before")) + " -> " + shown(key.at("after"))));
        }
    }
    if (changes.empty()) c.terminal.line("No name differs from the file.");
    else if (c.flag("dry-run"))
        c.terminal.line("This is a dry run. It would change " + counted(changes.size(), "name") + ".");
    else c.terminal.line("Changed " + counted(changes.size(), "name") + ".");
    if (const std::string pending = items_of(body.at("pending"), ", "); !pending.empty())
        c.terminal.note("Warning: the names are stored, but these nodes do not serve them yet: " + pending +
                        ".");
}

int run_apply(Context& c) {
    Diagnostics problems;
    const auto names = read_team_file(c.text("file"), problems);
    for (const Diagnostic& problem : problems.all()) c.terminal.note(problem.to_string());
    if (!names) return complain(c, c.text("file") + " has errors. Nothing has changed.");
    const Answer answer = c.client.post("/v1/names" + team_query(c),
                                        "{\"names\":" + load::json_of_tree(*names) + "}", Client::reload);
    if (c.json && !answer.body.is_null()) c.terminal.document(answer.body.pretty());
    const auto refusals = answer.body.at("problems").items();
    show_team_problems(c, *names, answer.body.at("problems"), Diagnostic::Severity::error);
    if (!refusals.empty())
        return complain(
            c, "The write is refused for " + counted(refusals.size(), "problem") + ". Nothing has changed.",
            answer.status == 400 ? bad_input : refused);
    if (!answer.ok()) return complain(c, answer);
    show_team_problems(c, *names, answer.body.at("warnings"), Diagnostic::Severity::warning);
    if (!c.json) show_team_changes(c, answer.body);
    return ok;
}

int run_team_names(Context& c) {
    const Answer answer = c.client.get("/v1/names" + team_query(c));
    if (!answer.ok()) return complain(c, answer);
    if (c.json) {
        c.terminal.document(answer.body.pretty());
        return ok;
    }
    TeamProblems problems;
    const auto list = load::read_json_tree(
        answer.text, {.bytes = answer.text.size(), .values = answer.text.size(), .depth = 20}, problems);
    if (!list || !list->find("names")) return complain(c, "unexpected response", refused);
    const std::string text = team_file_text(*list->find("names"));
    c.terminal.document(text.substr(0, text.size() - 1));
    const daemon::JsonValue left_out = answer.body.at("left_out");
    for (const std::string& name : left_out.keys())
        c.terminal.note("Warning: " + name + " is not served: " + left_out.text(name) + ".");
    return ok;
}

Argument team_argument() {
    return selector({Argument::Kind::option, "team", "The team. The token of a team implies it."});
}

} // namespace

Command apply_names() {
    using enum Argument::Kind;
    return {"apply",
            "Write the services and records of a file as the names of a team: all of them, or none.",
            {{positional, "file", "A YAML file with the sections services and records.", true},
             team_argument(),
             {flag, "dry-run", "Validate and probe the names, and show the changes without storing them."},
             {flag, "prune", "Delete the team's names that the file does not have."},
             {flag, "force",
              "Skip the probes of changed services, and let --prune delete more than half of the names."},
             {flag, "hand-over",
              "For operators: store names that the configuration files still have. They take over at the "
              "reload that "
              "removes them there."},
             optional_reason()},
            run_apply};
}

Command team_names() {
    return {"names",
            "Print the names that a team has stored, as a file for apply.",
            {team_argument()},
            run_team_names};
}

} // namespace fairway::ctl
