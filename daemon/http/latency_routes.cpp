// /v1/latency. A body is taken whole or not at all.
#include "daemon/http/control_api.hpp"
#include "daemon/json/admin_entry.hpp"
#include "policies/choose/reported.hpp"

#include <algorithm>

namespace fairway::daemon {

using namespace policies;

namespace {

/// Measurements a body may bring: as many as its 64 KiB hold.
constexpr std::size_t most_measurements = 500;

std::optional<Prefix> network(const std::string& text) {
    if (const auto address = IpAddress::parse(text))
        return Prefix{*address, static_cast<std::uint8_t>(address->bits())};
    return Prefix::parse(text);
}

bool asks_how_far(const Policy& policy) {
    const auto* geo = std::get_if<Geo>(&policy);
    return std::holds_alternative<Latency>(policy) ||
           (geo && std::ranges::any_of(geo->branches, [](auto& b) { return asks_how_far(b.policy); }));
}

/// Why these cannot be taken under this configuration, as an answer; or nothing.
std::optional<HttpResponse> refusal(const Model& model, const std::vector<Measurement>& told) {
    if (std::ranges::none_of(model.services, [](auto& s) { return asks_how_far(s.policy); }))
        return error(409, "no service in the running configuration has policy latency");
    for (const Measurement& m : told)
        if (!model.find_datacenter(m.datacenter))
            return error(404, "there is no datacenter " + m.datacenter + " in the running configuration");
    return std::nullopt;
}

/// {"measurements": [{"prefix": "192.0.2.0/24", "datacenter": "east", "rtt_ms": 12.5}]}; a prefix without a
/// length is one address. The text says which of them is wrong, and why.
std::variant<std::vector<Measurement>, std::string> read_measurements(const JsonValue& body) {
    const auto items = body.at("measurements").items();
    if (items.empty()) return "measurements must be a list of {prefix, datacenter, rtt_ms}";
    if (items.size() > most_measurements)
        return "at most " + std::to_string(most_measurements) + " measurements at a time";
    std::vector<Measurement> all;
    for (const JsonValue& item : items) {
        const std::string nth = "measurement " + std::to_string(all.size() + 1) + ": ";
        const auto prefix = network(item.text("prefix"));
        if (!prefix) return nth + "prefix must be a network such as 192.0.2.0/24, or an address";
        const auto rtt = item.number("rtt_ms");
        if (!rtt || !(*rtt > 0) || *rtt > most_rtt_ms)
            return nth + "rtt_ms must be above 0 and at most 60000";
        if (item.text("datacenter").empty()) return nth + "datacenter is missing";
        all.push_back({*prefix, item.text("datacenter"), *rtt});
    }
    return all;
}

} // namespace

void add_latency_routes(Routes& routes, ControlThread& control, const Controller& controller,
                        Learner& learner, Recorder& recorder) {
    routes.add("POST /v1/latency", {}, [&](const HttpRequest& request, Asker asker) {
        const auto json = JsonValue::parse(request.body);
        if (!json || !json->is_object()) return not_an_object();
        // Collectors may send fields of their own, but this one asks that nothing is changed.
        if (const JsonValue dry_run = json->at("dry_run"); !dry_run.is_null() && dry_run.text() != "false")
            return error(400, "unknown field dry_run");
        if (auto invalid = read_reason(*json, asker)) return *invalid;
        auto read = read_measurements(*json);
        if (const auto* why = std::get_if<std::string>(&read)) return error(400, *why);
        const auto take = [&controller, &learner, &recorder, asker,
                           told = std::get<std::vector<Measurement>>(std::move(read))] {
            if (auto no = refusal(controller.engine().model(), told)) return *no;
            // A collector sends measurements continuously and gives no reason. It would flood the history.
            if (!asker.reason.empty())
                recorder.command(asker, admin_entry("latency", asker),
                                 {true, "Latency measurements were added.", {}});
            return HttpResponse{200, intake_json(told.size(), learner.add(told), learner.held())};
        };
        return control.ask(take).value_or(busy());
    });
    routes.add("GET /v1/latency", {.parameters = {"client"}}, [&](const HttpRequest& request, const Asker&) {
        const std::string client = request.argument("client");
        const auto address = IpAddress::parse(client);
        if (!address && !client.empty()) return error(400, "client must be an address, such as 192.0.2.1");
        auto known = control.ask([&learner] { return learner.all(); });
        if (!known) return busy();
        if (address)
            std::erase_if(*known, [&](const LearnedRecord& r) { return !r.network.contains(*address); });
        return HttpResponse{200, to_json(*known)};
    });
}

} // namespace fairway::daemon
