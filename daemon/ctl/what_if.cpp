// what-if: where everything would go were datacenters lost; asked of the daemon, or on a configuration alone.
#include "daemon/json/what_if_words.hpp"

#include "config/load/load.hpp"
#include "daemon/ctl/command.hpp"

#include <chrono>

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

Colour of_fate(const std::string& fate) {
    if (fate == "held" || fate == "nowhere") return Colour::bad;
    return fate == "stays" ? Colour::none : Colour::warn;
}

void show_outcome(Context& c, const JsonValue& answer) {
    std::vector<std::vector<Cell>> services{{"SERVICE", "IT", "NOW", "THEN", "WHY"}};
    for (const auto& s : answer.at("services").items())
        services.push_back({s.text("name"),
                            {s.text("fate"), of_fate(s.text("fate"))},
                            shares(s.at("before")),
                            shares(s.at("after")),
                            s.text("why")});
    c.terminal.table(services);
    c.terminal.line("");
    std::vector<std::vector<Cell>> sites{
        {"DATACENTER", "SERVICES", "THEN", "LOAD", "THEN", "CAPACITY", "USE"}};
    for (const auto& s : answer.at("datacenters").items()) {
        const auto use = s.number("use_after");
        const Colour colour = use && *use > 1 ? Colour::bad : Colour::none;
        sites.push_back({{s.text("name") + (s.flag("lost") ? " (lost)" : ""),
                          s.flag("lost") ? Colour::dim : Colour::none},
                         short_number(s.number("services_before")),
                         short_number(s.number("services_after")),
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
    const auto& q = std::get<policies::WhatIfQuestion>(question);
    const auto engine = policies::assumed_well(model, q.down, now);
    now = {now.mono + 1min, now.wall + 1min};
    return tell(c, *JsonValue::parse(daemon::to_json(policies::what_if(engine, q, now))));
}

int run_what_if(Context& c) {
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
            "Show where every service would go if datacenters were lost, and how loaded the others would be.",
            {{list, "lose", "Take this datacenter as lost. Can be repeated.", true},
             {list, "down", "Take this DATACENTER/SERVICE as down already. Can be repeated."},
             {list, "load", "Use DATACENTER=LOAD instead of the reported load. Can be repeated."},
             {option, "config",
              "Use this configuration file instead of the daemon, as if everything in it worked."}},
            run_what_if};
}

} // namespace fairway::ctl
