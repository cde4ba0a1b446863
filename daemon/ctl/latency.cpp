// latency: what is known of the way to clients' networks, and measurements to learn from.
#include "config/counted.hpp"
#include "config/json/parse.hpp"
#include "config/load/clients/latency_map.hpp"
#include "config/system/text_file.hpp"
#include "daemon/ctl/command.hpp"
#include "policies/choose/reported.hpp"

#include <algorithm>
#include <cmath>
#include <iostream>
#include <iterator>

namespace fairway::ctl {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t at_a_time = 500; // what the daemon takes in one body

/// A measurement as the API has it, which takes nothing that took no time.
std::string as_json(const load::MeasuredLine& m) {
    constexpr double least_ms = 0.01;
    return Json{
        {"prefix", m.prefix}, {"datacenter", m.datacenter}, {"rtt_ms", std::max(m.milliseconds, least_ms)}}
        .dump(-1, ' ', false, Json::error_handler_t::replace);
}

TextFile content_of(const std::string& file) {
    if (file != "-") return read_text_file(file);
    return as_text(std::string(std::istreambuf_iterator<char>(std::cin), {}));
}

/// Every measurement of the file, which is written as that of `clients.latency`, or a complaint that names
/// the line.
std::optional<std::vector<std::string>> read(Context& c, const std::string& file) {
    const std::string name = file == "-" ? "standard input" : file;
    const TextFile content = content_of(file);
    std::vector<std::string> all;
    std::string wrong;
    const auto take = [&](const load::MeasuredLine& m, int) {
        return all.push_back(as_json(m)), std::string();
    };
    load::read_latency_map(content.text, take, [&](int line, const std::string& why) {
        wrong =
            name + ":" + std::to_string(line) + ": " + why + ". A line is like this: 192.0.2.0/24,east,12.5";
        return false;
    });
    if (!content.ok()) wrong = "cannot read " + name + ": " + content.error;
    if (wrong.empty() && all.empty()) wrong = name + " has no measurements";
    if (wrong.empty()) return all;
    c.terminal.error(wrong);
    return std::nullopt;
}

/// By network, its use as the daemon reported it last.
using NetworkUses = std::map<std::string, std::string>;

/// The daemon reports on one request, and a file takes many.
void count_all(Answer& answer, std::size_t all, const NetworkUses& uses) {
    Json result = parse_json(answer.text);
    if (!result.is_object()) return;
    std::array<std::size_t, 4> counts{};
    result["networks"] = Json::array();
    for (const auto& [network, use] : uses) {
        result["networks"].push_back({{"network", network}, {"use", use}});
        for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += use == policies::sample_uses[i];
    }
    result["message"] = policies::intake_text(all, counts, answer.body.flag("frozen"));
    answer.body = daemon::JsonValue::parse(result.dump()).value_or(answer.body);
}

int add(Context& c, const std::string& file) {
    const auto all = read(c, file);
    if (!all) return bad_input;
    ignore_arguments(c, {"client"}, "with --add");
    NetworkUses uses;
    for (std::size_t i = 0; i < all->size(); i += at_a_time) {
        std::string body;
        for (std::size_t k = i; k < std::min(all->size(), i + at_a_time); ++k)
            body += (body.empty() ? "{\"measurements\":[" : ",") + (*all)[k];
        body += "]";
        if (i == 0 && !c.text("reason").empty())
            body +=
                ",\"reason\":" + Json(c.text("reason")).dump(-1, ' ', false, Json::error_handler_t::replace);
        Answer answer = c.client.post("/v1/latency", body + "}");
        const bool last = i + at_a_time >= all->size();
        for (const auto& n : answer.body.at("networks").items()) uses[n.text("network")] = n.text("use");
        if (answer.ok() && last) count_all(answer, all->size(), uses);
        if (!answer.ok() || last) return show_result(c, answer);
    }
    return ok;
}

std::string ms(const daemon::JsonValue& site, const char* key) {
    const auto value = site.number(key);
    return value ? std::to_string(std::lround(*value)) + " ms" : "-";
}

void show(Context& c, const std::vector<daemon::JsonValue>& networks) {
    if (networks.empty()) return c.terminal.line("Nothing has been measured of this network.");
    std::vector<std::vector<Cell>> rows{
        {"NETWORK", "DATACENTER", "USED", "MEDIAN", "MEAN", "WEIGHT", "LAST"}};
    for (const auto& n : networks)
        for (const auto& s : n.at("sites").items())
            rows.push_back({n.text("network"), s.text("datacenter"), ms(s, "used_ms"), ms(s, "median_ms"),
                            ms(s, "mean_ms"), std::to_string(std::lround(s.number("weight").value_or(0))),
                            s.text("at")});
    c.terminal.table(rows);
}

int run_latency(Context& c) {
    if (!c.text("add").empty()) return add(c, c.text("add"));
    ignore_arguments(c, {"reason"}, "without --add");
    const std::string client = c.text("client");
    const Answer answer =
        c.client.get("/v1/latency" + (client.empty() ? "" : "?client=" + percent_encode(client)));
    if (!answer.ok()) return complain(c, answer);
    c.json ? c.terminal.document(answer.body.pretty()) : show(c, answer.body.at("networks").items());
    return ok;
}

} // namespace

Command latency() {
    using enum Argument::Kind;
    return {"latency",
            "Show the measured latency to clients, or add measurements.",
            {{option, "client", "Show only the client network that contains this IP address."},
             {option, "add",
              "Add the measurements in this CSV file, with lines of the form prefix,datacenter,milliseconds. "
              "Use - for standard input."},
             {option, "reason", "With --add: record the addition in history, with this reason."}},
            run_latency};
}

} // namespace fairway::ctl
