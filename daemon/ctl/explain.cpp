// explain: why a client gets the answer it gets, stage by stage; asked of the daemon, or of a configuration
// alone.
#include "config/load/load.hpp"
#include "daemon/ctl/names.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/what_if_words.hpp"

#include <chrono>

namespace fairway::ctl {

namespace {

Colour colour(const std::string& verdict) {
    if (verdict == "chosen") return Colour::good;
    return verdict == "dropped" ? Colour::warn : Colour::none;
}

void show_explanation(Context& c, const daemon::JsonValue& e) {
    std::vector<std::vector<Cell>> rows{{"STAGE", "DATACENTER", "VERDICT", "WHY"}};
    for (const auto& l : e.at("lines").items())
        rows.push_back({l.text("stage"),
                        l.text("subject"),
                        {l.text("verdict"), colour(l.text("verdict"))},
                        l.text("reason")});
    c.terminal.table(rows);
    c.terminal.line("");
    for (const auto& o : e.at("answer").items())
        c.terminal.line(
            percentage(o.number("probability").value_or(0)) + "  " + o.text("datacenter") + "  " +
            (o.text("cname").empty() ? items_of(o.at("addresses"), " ") : "CNAME " + o.text("cname")) +
            "  (TTL " + e.text("ttl") + " s)");
    const auto wire = e.at("wire");
    if (wire.text("rcode").empty()) return; // a configuration answers nobody
    c.terminal.line("DNS answers a question for " + e.text("type") + " with " + wire.text("rcode") +
                        (wire.flag("authoritative") ? ", authoritative" : ""),
                    wire.text("rcode") == "NOERROR" ? Colour::none : Colour::bad);
    for (const char* section : {"answer", "authority", "additional"})
        for (const auto& record : wire.at(section).items())
            c.terminal.line("  " + record.text(), Colour::dim);
}

/// The service that is meant, or the half of it that answers such questions.
std::optional<ServiceIndex> service_of(const Context& c, const Model& model) {
    const auto name = Name::parse(c.text("name"));
    if (!name) return std::nullopt;
    constexpr std::uint16_t a = 1, aaaa = 28; // RFC 1035 section 3.2.2, RFC 3596 section 2.1
    return model.find_answering(*name, c.text("type") == "AAAA" ? aaaa : a);
}

/// Everything in the file works but for what --down says.
int offline(Context& c) {
    Diagnostics problems;
    const ModelPtr model = load::load(c.text("config"), problems);
    if (!model || problems.errors() > 0) {
        for (const auto& p : problems.all()) c.terminal.note(p.to_string());
        return bad_input;
    }
    const auto client = IpAddress::parse(c.text("client"));
    if (!client && !c.text("client").empty())
        return complain(c, "client must be an address, such as 192.0.2.1");
    const auto index = service_of(c, *model);
    if (!index) return complain(c, c.text("config") + " has no service " + c.text("name"));
    const auto down = daemon::read_down(c.text("down"), *model);
    if (const auto* wrong = std::get_if<std::string>(&down)) return complain(c, *wrong);
    using namespace std::chrono;
    const Now now{Instant(1h), floor<milliseconds>(system_clock::now())};
    const auto engine = policies::assumed_well(model, std::get<0>(down), now);
    const Now then{now.mono + 1min, now.wall + 1min}; // it has looked around for a minute
    const auto told = daemon::JsonValue::parse(daemon::to_json(engine.explain(*index, client, then)));
    c.json ? c.terminal.document(told->pretty()) : show_explanation(c, *told);
    return ok;
}

int run_explain(Context& c) {
    if (!c.text("config").empty()) return offline(c);
    if (!c.text("down").empty()) return complain(c, "--down needs --config FILE.");
    if (const int failed = complete_service(c, "name")) return failed;
    const Answer answer = c.client.get("/v1/explain?name=" + percent_encode(c.text("name")) +
                                       "&type=" + percent_encode(c.text("type")) +
                                       "&client=" + percent_encode(c.text("client")));
    if (!answer.ok()) return complain(c, answer);
    c.json ? c.terminal.document(answer.body.pretty()) : show_explanation(c, answer.body);
    return ok;
}

}

Command explain() {
    using enum Argument::Kind;
    return {"explain",
            "Show step by step why a client gets its answer.",
            {{positional, "name", "The name that the client asks for.", true},
             {option, "client", "The address of the client.", true},
             {option, "type", "The type of record that it asks for (default A)."},
             {option, "config",
              "Use this configuration file instead of the daemon, as if everything in it worked."},
             {list, "down", "With --config: take this DATACENTER/SERVICE as down. Can be repeated."}},
            run_explain};
}

} // namespace fairway::ctl
