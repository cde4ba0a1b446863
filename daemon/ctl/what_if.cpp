// what-if: where everything would go were datacenters lost; asked of the daemon, or on a configuration alone.
#include "daemon/json/what_if_words.hpp"

#include "config/load/load.hpp"
#include "daemon/ctl/names.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <span>

namespace fairway::ctl {

namespace {

std::string shares(const JsonValue& list) {
    std::string text;
    const auto all = list.items();
    for (const auto& s : all)
        text += (text.empty() ? "" : ", ") + s.text("datacenter") +
                (all.size() > 1 ? " " + percentage(s.number("share").value_or(0)) : "");
    return or_hyphen(text);
}

struct FateStyle {
    std::string_view fate; ///< as in JSON
    const char* words;
    Colour colour;
};

/// The most urgent first.
constexpr std::array<FateStyle, 5> fate_styles{{{"nowhere", "down", Colour::bad},
                                                {"held", "no failover", Colour::bad},
                                                {"runbook", "failover by hooks", Colour::warn},
                                                {"moves", "failover", Colour::warn},
                                                {"stays", "unaffected", Colour::none}}};

/// A fate that only a newer daemon knows counts as the most urgent.
std::size_t urgency_of_fate(const JsonValue& service) {
    const auto* style = std::ranges::find(fate_styles, service.text("fate"), &FateStyle::fate);
    return style == fate_styles.end() ? 0 : 1 + static_cast<std::size_t>(style - fate_styles.begin());
}

Cell fate_cell(const JsonValue& service) {
    const std::size_t urgency = urgency_of_fate(service);
    if (urgency == 0) return {service.text("fate"), Colour::bad};
    return {fate_styles.at(urgency - 1).words, fate_styles.at(urgency - 1).colour};
}

/// "no failover: 2, unaffected: 478" of services that are sorted by urgency.
std::string count_fates(std::span<const JsonValue> services) {
    std::vector<std::pair<std::string, std::size_t>> counts;
    for (const JsonValue& s : services) {
        const std::string words = fate_cell(s).text;
        if (counts.empty() || counts.back().first != words) counts.emplace_back(words, 0);
        ++counts.back().second;
    }
    return separated(counts, ", ", [](const auto& n) { return n.first + ": " + std::to_string(n.second); });
}

void show_fates(Context& c, std::vector<JsonValue> all) {
    constexpr std::size_t most = 20;
    std::ranges::sort(all, {},
                      [](const JsonValue& s) { return std::pair(urgency_of_fate(s), s.text("name")); });
    const std::size_t shown = c.flag("wide") ? all.size() : std::min(all.size(), most);
    std::vector<std::vector<Cell>> rows{{"SERVICE", "OUTCOME", "NOW", "AFTER", "REASON"}};
    for (const auto& s : std::span(all).first(shown))
        rows.push_back({s.text("name"), fate_cell(s),
                        shares(s.at("before")) +
                            (s.flag("observed") && s.at("before").items().size() > 1 ? " (observed)" : ""),
                        shares(s.at("after")) + (s.flag("estimate") ? " (estimate)" : ""), s.text("why")});
    c.terminal.table(rows);
    if (shown < all.size())
        c.terminal.line(and_more(all.size() - shown, "service") + " (" +
                        count_fates(std::span(all).subspan(shown)) + "). Add --wide to list all.");
}

void show_outcome(Context& c, const JsonValue& answer) {
    const auto services = answer.at("services").items();
    show_fates(c, services);
    c.terminal.line("");
    std::vector<std::vector<Cell>> sites{
        {"DATACENTER", "MEAN SHARE", "AFTER", "LOAD", "AFTER", "CAPACITY", "USE"}};
    for (const auto& s : answer.at("datacenters").items()) {
        const auto use = s.number("use_after");
        const Colour colour = use && *use > 1 ? Colour::bad : Colour::none;
        sites.push_back({{s.text("name") + (s.flag("lost") ? " (lost)" : ""),
                          s.flag("lost") ? Colour::dim : Colour::none},
                         mean_share(s.number("services_before"), services.size()),
                         mean_share(s.number("services_after"), services.size()),
                         short_number(s.number("load_before")),
                         short_number(s.number("load_after")),
                         short_number(s.number("capacity")),
                         {percentage(use), colour}});
    }
    c.terminal.table(sites);
    for (const auto& w : answer.at("warnings").items()) c.terminal.line("WARNING " + w.text(), Colour::bad);
}

int tell(Context& c, const JsonValue& answer) {
    c.json ? c.terminal.document(answer.pretty()) : show_outcome(c, answer);
    return ok;
}

/// Everything in the file works but for what --down says.
int offline(Context& c, const daemon::WhatIfWords& words) {
    Diagnostics problems;
    const ModelPtr model = load::load(c.text("config"), problems);
    if (!model || problems.errors() > 0) {
        for (const auto& p : problems.all()) c.terminal.note(p.to_string());
        return bad_input;
    }
    const auto question = daemon::read_question(words, *model);
    if (const auto* wrong = std::get_if<std::string>(&question)) return complain(c, *wrong);
    using namespace std::chrono;
    Now now{Instant(1h), floor<milliseconds>(system_clock::now())};
    auto q = std::get<policies::WhatIfQuestion>(question);
    const auto engine = policies::assumed_well(model, q.down, now);
    now = {now.mono + 1min, now.wall + 1min};
    if (!model->cluster)
        policies::add_observed(q, engine.report(now)); // a file does not show the other nodes
    return tell(c, *JsonValue::parse(daemon::to_json(policies::what_if(engine, q, now))));
}

int run_what_if(Context& c) {
    if (const int failed = c.text("config").empty() ? complete_datacenter(c, "lose") : ok) return failed;
    const daemon::WhatIfWords words{c.text("lose"), c.text("down"), c.text("load")};
    if (!c.text("config").empty()) return offline(c, words);
    const Answer answer =
        c.client.get("/v1/what-if?lose=" + percent_encode(words.lose) +
                         "&down=" + percent_encode(words.down) + "&load=" + percent_encode(words.loads),
                     Client::reload);
    return answer.ok() ? tell(c, answer.body) : complain(c, answer);
}

}

Command what_if() {
    using enum Argument::Kind;
    return {"what-if",
            "Predict the failovers and the load after the loss of datacenters.",
            {{list, "lose", "Assume that this datacenter is lost. Can be repeated.", true},
             {list, "down", "Assume that this DATACENTER/SERVICE is already down. Can be repeated."},
             {list, "load",
              "Assume this load, given as DATACENTER=LOAD, instead of the reported one. Can be repeated."},
             {flag, "wide", "List all services, not only the 20 most urgent."},
             {option, "config",
              "Use this configuration file instead of the daemon, and assume that all targets are healthy."}},
            run_what_if};
}

} // namespace fairway::ctl
