// The routes by which operators give commands, and ask why a name is answered as it is.
#include "daemon/http/control_api.hpp"

#include "daemon/json/admin_entry.hpp"
#include "daemon/report/strangers.hpp"

namespace fairway::daemon {

namespace {

/// Why what was decided is not on disk; nullopt: it is. Waits as long as an answer would.
std::optional<std::string> not_stored(const std::shared_future<std::string>& stored) {
    if (stored.wait_for(StateStore::write_patience) != std::future_status::ready)
        return "the write to disk did not finish within " + to_string(StateStore::write_patience);
    try {
        const std::string& why = stored.get();
        return why.empty() ? std::nullopt : std::optional(why);
    } catch (const std::future_error&) { return "the daemon stopped before the write to disk finished"; }
}

HttpResponse explain_name(const HttpRequest& request, ControlThread& control, OperatorRequests& operators) {
    const auto name = Name::parse(request.argument("name"));
    if (!name || request.argument("name").empty()) return error(400, "name must be a domain name");
    const auto client = IpAddress::parse(request.argument("client"));
    if (!client && !request.argument("client").empty())
        return error(400, "client must be an address, such as 192.0.2.1");
    const std::string word = request.argument("type").empty() ? "A" : request.argument("type");
    const auto type = question_type(word);
    if (!type) return error(400, "type must be a record type, such as AAAA");
    auto found =
        control.ask([&operators, name, type, client] { return operators.explain(*name, *type, client); });
    if (!found) return busy();
    found->type = word;
    if (request.anybody)
        for (auto& line : found->decision.lines) line.reason = for_strangers(line.reason);
    return {200, to_json(*found)};
}

HttpResponse run_command(const HttpRequest& request, const Asker& asker, ControlThread& control,
                         OperatorRequests& operators) {
    const auto body = json_body(request);
    if (!body) return not_an_object();
    const auto read = read_command(request.path.substr(std::string_view("/v1/").size()), *body, asker.who);
    if (!read) return no_such_path();
    if (const auto* bad = std::get_if<BadRequest>(&*read)) return error(400, bad->why);
    const auto done = control.ask(
        [&operators, c = std::get<policies::Command>(*read), asker] { return operators.command(c, asker); });
    if (!done) return busy();
    if (const auto* bad = std::get_if<BadRequest>(&*done)) return error(bad->denied ? 403 : 404, bad->why);
    const Commanded& came = std::get<Commanded>(*done);
    if (!came.elsewhere.valid()) return command_response(came.result, not_stored(came.stored));
    try {
        if (came.elsewhere.wait_for(ControlThread::timeout) == std::future_status::ready)
            return command_response(came.elsewhere.get());
    } catch (const std::future_error&) {} // a reload has ended the connection to it
    return busy();
}

}

std::optional<HttpResponse> read_reason(const JsonValue& body, Asker& asker) {
    constexpr std::size_t longest_reason = 1000;
    asker.reason = body.text("reason");
    if (asker.reason.size() > longest_reason || !(body.at("reason").is_null() || body.at("reason").is_text()))
        return error(400, "reason must be a text of at most 1000 characters");
    return std::nullopt;
}

void add_command_routes(Routes& routes, ControlThread& control, OperatorRequests& operators) {
    routes.add("GET /v1/explain",
               {.queue = RouteOptions::Queue::none, .parameters = {"name", "type", "client"}},
               [&](auto& request, auto&) { return explain_name(request, control, operators); });
    routes.add("POST /v1/*", {},
               [&](auto& request, auto& asker) { return run_command(request, asker, control, operators); });
}

void add_admin_routes(Routes& routes, ControlThread& control, Loader& loader, Handover& handover,
                      KubernetesClusters& kubernetes, Recorder& recorder) {
    const auto reload = [&](const JsonValue& body, Asker asker) {
        if (auto invalid = read_reason(body, asker)) return *invalid;
        asker.forced = body.flag("force");
        auto result = loader.reload(asker, asker.forced);
        policies::CommandResult done{
            false,
            "The configuration is still loading after a minute. To see the result later: fairwayctl history",
            {}};
        if (result.wait_for(loading_timeout) == std::future_status::ready) done = result.get();
        if (const JsonValue force = body.at("force"); !force.is_null() && !force.is_flag())
            done.details.emplace_back("Warning: force has no effect unless it is true or false.");
        return command_response(done);
    };
    const auto upgrade = [&](const JsonValue& body, Asker asker) {
        if (auto invalid = read_reason(body, asker)) return *invalid;
        return command_response(handover.run(asker));
    };
    const auto accept_missing = [&](const JsonValue& body, Asker asker) {
        if (auto invalid = read_reason(body, asker)) return *invalid;
        const std::string datacenter = body.text("datacenter");
        if (datacenter.empty()) return error(400, "datacenter is missing");
        const auto done = control.ask([&kubernetes, &recorder, datacenter, asker] {
            auto r = kubernetes.accept(datacenter);
            recorder.command(asker, admin_entry("kubernetes accept", asker, datacenter), r);
            return r;
        });
        return done ? command_response(*done) : busy();
    };
    routes.add("POST /v1/reload", {}, with_fields({"force", "reason"}, reload));
    routes.add("POST /v1/upgrade", {}, with_fields({"reason"}, upgrade));
    routes.add("POST /v1/kubernetes-accept", {}, with_fields({"datacenter", "reason"}, accept_missing));
}

} // namespace fairway::daemon
