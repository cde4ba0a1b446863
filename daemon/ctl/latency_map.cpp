// latency-map: turns logs of browser measurements into a latency map. It does not need the daemon.
#include "config/comparison.hpp"
#include "config/counted.hpp"
#include "config/load/load.hpp"
#include "config/load/text_file.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/ctl/latency_map_file.hpp"
#include "daemon/ctl/latency_map_log.hpp"

#include <nlohmann/json.hpp>

#include <cmath>
#include <filesystem>
#include <iostream>

namespace fairway::ctl {
namespace {

struct MapOutcome {
    VisitLogCounts log;
    std::size_t networks = 0, unlocated = 0, places = 0, exceptions = 0;
    MapText text;
    bool has_previous = false;
    double moved_percent = 0;
    std::optional<double> limit_percent; ///< unset: no limit applies
    int exit = ok;
    std::string error;
};

std::optional<double> max_moved_percent(std::string text) {
    if (text.empty()) return 20;
    if (text.ends_with('%')) text.pop_back();
    const auto percent = fairway::parse_number(text);
    return percent && *percent >= 0 && *percent <= 100 ? percent : std::nullopt;
}

ModelPtr model_without_map(Context& c) {
    load::TextSource source{.any_kind = true};
    source.without_latency_map = true;
    const load::Reading reading(source);
    Diagnostics problems;
    ModelPtr model = load::load(c.text("config"), problems);
    if (model) return model;
    for (const Diagnostic& problem : problems.all())
        if (problem.severity == Diagnostic::Severity::error) c.terminal.error(problem.to_string());
    return nullptr;
}

void build_latency_map(Context& c, const Model& model, const policies::VisitMap& previous, MapOutcome& out) {
    const auto fail = [&](int exit, const std::string& why) {
        out.exit = exit;
        out.error = why;
    };
    const auto policy = policies::smallest_margin(model);
    if (!policy) c.terminal.note("Warning: no service in " + c.text("config") + " has the policy `latency`.");
    policies::Visits visits(model);
    const std::string log = c.text("log") == "-" ? "standard input" : c.text("log");
    if (const std::string why = read_visit_log(c.text("log"), model, visits, out.log); !why.empty())
        return fail(bad_input, "Cannot read " + log + ": " + why + ".");
    if (out.log.visits == 0)
        return fail(bad_input, "No usable line in " + log +
                                   ". A line looks like this: 1700000000.123 192.0.2.7 east=12.3&west=18.0");
    const policies::VisitMap map = policies::map_from_visits(visits, policy.value_or(Latency{}));
    double networks = 0;
    for (const policies::VisitedPlace& place : visits.places()) networks += place.networks_seen();
    out.networks = static_cast<std::size_t>(networks);
    out.unlocated = static_cast<std::size_t>(visits.places().front().networks_seen());
    out.places = map.places;
    out.exceptions = map.exceptions;
    out.text = map_as_text(map, model);
    // It is rounded up to the digit that is printed, so that the verdict matches the printed figure.
    out.moved_percent =
        std::max(0.0, std::ceil(1000 * policies::moved_share(visits, previous, map) - 1e-6) / 10);
    if (out.limit_percent && out.moved_percent > *out.limit_percent)
        return fail(refused, "The map was not written: " + short_number(out.moved_percent) +
                                 "% of clients would move, and the limit is " +
                                 short_number(out.limit_percent) +
                                 "%. Check that the logs are complete, or raise --max-moved.");
    if (c.text("output").empty()) return;
    if (const std::string why = write_map_file(c.text("output"), out.text.csv); !why.empty())
        fail(bad_input, "Cannot write " + c.text("output") + ": " + why + ".");
}

std::string map_outcome_json(const Context& c, const MapOutcome& out) {
    using Document = nlohmann::ordered_json;
    Document skipped = Document::object();
    for (const auto& cause : out.log.skipped) skipped[cause.key] = cause.lines;
    Document document{{"written", out.exit == ok},
                      {"lines", out.log.lines},
                      {"visits", out.log.visits},
                      {"skipped", skipped},
                      {"lines_with_unknown_datacenters", out.log.with_unknown},
                      {"networks", out.networks},
                      {"unlocated_networks", out.unlocated},
                      {"places", out.places},
                      {"exceptions", out.exceptions},
                      {"prefixes", out.text.prefixes},
                      {"compared_with", out.has_previous ? "previous" : "distance"},
                      {"moved_percent", out.moved_percent},
                      {"max_moved_percent", out.limit_percent ? Document(*out.limit_percent) : Document()}};
    if (out.exit != ok) document["error"] = out.error;
    else if (c.text("output").empty()) document["map"] = out.text.csv;
    return document.dump(2, ' ', false, Document::error_handler_t::replace);
}

std::vector<std::string> map_outcome_lines(const MapOutcome& out) {
    if (out.log.lines == 0) return {};
    std::vector<std::string> lines{
        "Read " + counted(out.log.lines, "line") + ": " + counted(out.log.visits, "visit") + " from " +
        counted(out.networks, "network") + " (" + std::to_string(out.unlocated) + " not located)."};
    for (const auto& cause : out.log.skipped)
        if (cause.lines > 0)
            lines.push_back("Skipped " + counted(cause.lines, "line") + ": " + cause.text +
                            " (first at line " + std::to_string(cause.first_line) + ").");
    if (out.log.with_unknown > 0)
        lines.push_back("Ignored unknown datacenters, such as `" + out.log.first_unknown + "`, in " +
                        counted(out.log.with_unknown, "line") + ".");
    if (out.text.csv.empty()) return lines;
    lines.push_back("The map has " + counted(out.places, "place") + " and " +
                    counted(out.exceptions, "network exception") + " in " +
                    counted(out.text.prefixes, "prefix", "es") + ".");
    lines.push_back(short_number(out.moved_percent) + "% of clients would move, compared with " +
                    (out.has_previous ? "the previous map." : "routing by distance."));
    return lines;
}

int show_map_outcome(Context& c, const MapOutcome& out) {
    const bool to_stdout = c.text("output").empty();
    if (c.json) c.terminal.document(map_outcome_json(c, out));
    else {
        if (to_stdout && out.exit == ok) std::cout << out.text.csv;
        for (const std::string& line : map_outcome_lines(out))
            to_stdout ? c.terminal.note(line) : c.terminal.line(line);
    }
    if (!std::cout.flush() && to_stdout) return complain(c, "Cannot write the map to standard output.");
    return out.exit == ok ? ok : complain(c, out.error, out.exit);
}

int run_latency_map(Context& c) {
    const auto limit = max_moved_percent(c.text("max-moved"));
    if (!limit) return complain(c, "--max-moved must be a percentage from 0 to 100.");
    const std::string previous_file = c.text("previous");
    std::error_code error;
    for (const char* input : {"log", "config"})
        if (std::filesystem::equivalent(c.text("output"), c.text(input), error))
            return complain(c, "--output would overwrite " + c.text(input) + ".");
    const ModelPtr model = model_without_map(c);
    if (!model) return bad_input;
    MapOutcome out;
    // Only a file that is known to be missing means a first run. Any other error is reported by the reader.
    out.has_previous = !previous_file.empty() && (std::filesystem::exists(previous_file, error) || error);
    std::string why;
    const auto previous = out.has_previous ? read_map_file(previous_file, *model, why) : policies::VisitMap{};
    if (!previous) return complain(c, "Cannot read the previous map " + why);
    if (out.has_previous || (previous_file.empty() && !c.text("max-moved").empty()))
        out.limit_percent = limit;
    else ignore_arguments(c, {"max-moved"}, "while the file of --previous does not exist");
    build_latency_map(c, *model, *previous, out);
    return show_map_outcome(c, out);
}

} // namespace

Command latency_map() {
    using enum Argument::Kind;
    return {"latency-map",
            "Build a latency map from logs of browser measurements.",
            {{positional, "log", "The log file, or - for standard input.", true},
             {option, "config", "The configuration file, which locates clients and datacenters.", true},
             {option, "output", "Replace this file atomically instead of printing the map."},
             {option, "previous", "The map in use, for comparison. It may be missing on the first run."},
             {option, "max-moved",
              "Write nothing and exit with status 1 if more than this percentage of clients would change "
              "datacenter (default 20)."}},
            run_latency_map};
}

} // namespace fairway::ctl
