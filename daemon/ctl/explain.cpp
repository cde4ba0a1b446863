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
    if (c.text("client").empty())
        c.terminal.line(
            "For a client of unknown location. To explain a specific client, add --client ADDRESS.",
            Colour::dim);
    std::vector<std::vector<Cell>> rows{{"STAGE", "DATACENTER", "VERDICT", "REASON"}};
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
    c.terminal.line("Response to a query of type " + e.text("type") + ": " + wire.text("rcode") +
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

/// Replaces a first label with the full name of a service in the file.
int complete_offline(Context& c, const Model& model) {
    if (c.text("name").find('.') != std::string::npos) return ok;
    Names names;
    for (const Service& s : model.services) names.services.push_back(s.title());
    const auto service = service_meant(c, c.text("name"), std::move(names));
    if (service) c.said["name"] = *service;
    return service ? ok : bad_input;
}

/// Everything in the file works but for what --down says.
int offline(Context& c) {
    if (c.text("type") != "A" && c.text("type") != "AAAA")
        ignore_arguments(c, {"type"}, "with --config, unless it is A or AAAA");
    Diagnostics problems;
    const ModelPtr model = load::load(c.text("config"), problems);
    if (!model || problems.errors() > 0) {
        for (const auto& p : problems.all()) c.terminal.note(p.to_string());
        return bad_input;
    }
    const auto client = IpAddress::parse(c.text("client"));
    if (!client && !c.text("client").empty())
        return complain(c, "client must be an address, such as 192.0.2.1");
    if (const int failed = complete_offline(c, *model)) return failed;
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
    if (c.json && c.text("client").empty()) return complain(c, "--client is required with --json.");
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
    return {
        "explain",
        "Show step by step how the DNS answer for a client is chosen.",
        {{positional, "name", "The queried name. The first label of a service name is enough.", true},
         {option, "client", "The address of the client (default: unknown location). Required with --json."},
         {option, "type", "The queried record type (default A)."},
         {option, "config",
          "Use this configuration file instead of the daemon, and assume that all targets are healthy."},
         {list, "down", "With --config: assume that this DATACENTER/SERVICE is down. Can be repeated."}},
        run_explain};
}

} // namespace fairway::ctl
