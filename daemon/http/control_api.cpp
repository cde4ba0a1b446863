#include "daemon/http/control_api.hpp"

#include "config/load/node.hpp"
#include "daemon/http/errors.hpp"
#include "daemon/http/strangers.hpp"
#include "daemon/json/prospect_words.hpp"
#include "daemon/json/what_if_words.hpp"
#include "daemon/store/state_store.hpp"

#include <algorithm>
#include <map>
#include <vector>

namespace fairway::daemon {

using policies::Command;
using policies::CommandResult;

namespace {

constexpr std::string_view root = "/v1/", push = "push/";
constexpr const char* here = "control socket"; // where operators of this machine ask

HttpResponse unknown() { return error(404, "no such path. This daemon speaks /v1"); }
HttpResponse result(const CommandResult& r, std::optional<std::string> not_stored = {}) {
    return {r.accepted ? 200 : 409, to_json(r, not_stored)};
}

/// A field that is none of those that are known.
std::optional<std::string> unknown_field(const JsonValue& body, std::string_view known) {
    for (const std::string& key : body.keys())
        if (key != known) return key;
    return std::nullopt;
}

/// A parameter that a question does not have: what is misspelt would be answered as if it had not been said.
/// History looks at its own.
std::string unknown_parameter(const HttpRequest& request, std::string_view what) {
    static const std::map<std::string_view, std::vector<std::string_view>> questions{
        {"explain", {"name", "type", "client"}},
        {"latency", {"client"}},
        {"what-if", {"lose", "down", "load"}},
        {"zone", {"name", "after", "limit", "client"}}};
    const auto question = questions.find(what);
    if (question == questions.end()) return {};
    for (const auto& [key, value] : request.query)
        if (std::ranges::find(question->second, key) == question->second.end())
            return load::with_nearest(key, question->second);
    return {};
}

/// Why what was decided is not on disk; nullopt: it is. Waits as long as an answer would.
std::optional<std::string> not_stored(const std::shared_future<std::string>& stored) {
    if (stored.wait_for(StateStore::write_patience) != std::future_status::ready)
        return "the disk has not answered within " + to_string(StateStore::write_patience);
    try {
        const std::string& why = stored.get();
        return why.empty() ? std::nullopt : std::optional(why);
    } catch (const std::future_error&) { return "the daemon ended before the disk answered"; }
}

}

bool ControlApi::is_report(const HttpRequest& request) {
    return request.method == "POST" && request.path.starts_with(std::string(root) + std::string(push));
}

bool ControlApi::is_external_dns(const HttpRequest& request) {
    return request.path.starts_with("/v1/external-dns/");
}

bool ControlApi::is_stream(const HttpRequest& request) { return request.path == "/v1/events"; }

bool ControlApi::is_comparison(const HttpRequest& request) {
    return request.method == "POST" && request.path == "/v1/compare";
}

HttpResponse ControlApi::answer(const HttpRequest& request, const std::string& who) {
    if (is_external_dns(request)) return callbacks_.external_dns(request, who);
    if (request.method != "POST") return read(request);
    if (!request.path.starts_with(root)) return unknown();
    const Asker asker{who, request.peer.empty() ? here : request.peer};
    const auto act = [&] { return post(request, std::string_view(request.path).substr(root.size()), asker); };
    // Of a report nobody knows yet who it is; a comparison does nothing that could be done twice.
    return is_report(request) || is_comparison(request) ? act() : once_.once(request, asker, act);
}

HttpResponse ControlApi::read(const HttpRequest& request) {
    if (!request.path.starts_with(root)) return unknown();
    if (request.method != "GET" && request.method != "HEAD")
        return error(405, "GET to read. Commands are taken by the control socket and by remote control");
    return get(request, std::string_view(request.path).substr(root.size()));
}

HttpResponse ControlApi::get(const HttpRequest& request, std::string_view what) {
    if (const std::string key = unknown_parameter(request, what); !key.empty())
        return error(400, "there is no parameter " + key);
    if (what == "version") return {200, to_json(callbacks_.about)};
    if (what == "status") return status(request.anybody);
    if (what == "explain") return explain(request);
    if (what == "latency") return callbacks_.latency(request);
    if (what == "zone") return callbacks_.zone(request);
    if (what == "what-if") return what_if(request);
    if (what == "history") return callbacks_.history(request);
    if (what == "events") return callbacks_.events(request);
    return unknown();
}

HttpResponse ControlApi::status(bool anybody) {
    const auto latest = anybody ? reports_.latest_for_strangers() : reports_.latest();
    return latest.report && latest.age < patience ? HttpResponse{.shared = reports_.json(latest.report)}
                                                  : busy();
}

HttpResponse ControlApi::explain(const HttpRequest& request) {
    const auto name = Name::parse(request.argument("name"));
    if (!name || request.argument("name").empty()) return error(400, "name must be a domain name");
    const auto client = IpAddress::parse(request.argument("client"));
    if (!client && !request.argument("client").empty())
        return error(400, "client must be an address, such as 192.0.2.1");
    const std::string word = request.argument("type").empty() ? "A" : request.argument("type");
    const auto type = question_type(word);
    if (!type) return error(400, "type must be a record type, such as AAAA");
    auto found = control_.ask(
        [f = callbacks_.explain, name, t = *type, client] { return f(*name, t, client); }, patience);
    if (!found) return busy();
    found->type = word;
    if (request.anybody)
        for (auto& line : found->decision.lines) line.reason = for_strangers(line.reason);
    return {200, to_json(*found)};
}

ControlApi::Copied ControlApi::copied() {
    auto fresh = control_.ask(
        [f = callbacks_.engine, clock = callbacks_.clock] {
            return Copied(std::make_shared<std::pair<policies::Engine, Now>>(f(), clock()));
        },
        patience);
    return fresh ? *fresh : nullptr;
}

/// The decision is copied in the control thread and asked here.
HttpResponse ControlApi::what_if(const HttpRequest& request) {
    const auto copy = copied();
    if (!copy) return busy();
    const auto& [engine, now] = *copy;
    const auto question = read_question(
        {request.argument("lose"), request.argument("down"), request.argument("load")}, engine.model());
    if (const auto* wrong = std::get_if<std::string>(&question)) return error(400, *wrong);
    auto answer = policies::what_if(engine, std::get<policies::WhatIfQuestion>(question), now);
    if (request.anybody)
        for (auto& service : answer.services) service.why = for_strangers(service.why);
    return {200, to_json(answer)};
}

HttpResponse ControlApi::post(const HttpRequest& request, std::string_view what, const Asker& asker) {
    if (what.starts_with(push)) return callbacks_.push(what.substr(push.size()), request);
    if (what == "latency") return callbacks_.latency(request);
    const auto body = JsonValue::parse(request.body.empty() ? "{}" : request.body);
    if (!body || !body->is_object()) return error(400, "the body must be a JSON object");
    if (what == "upgrade")
        return body->keys().empty() ? result(callbacks_.upgrade(asker))
                                    : error(400, "unknown field " + body->keys().front());
    if (what == "reload") return reload(*body, asker);
    if (what == "compare") return compare(*body, asker);
    if (what == "kubernetes-accept") return kubernetes(*body, asker);
    const auto read = read_command(what, *body, asker.who);
    if (!read) return unknown();
    if (const auto* bad = std::get_if<BadRequest>(&*read)) return error(400, bad->why);
    const auto done = control_.ask(
        [f = callbacks_.command, c = std::get<Command>(*read), asker] { return f(c, asker); }, patience);
    if (!done) return busy();
    if (const auto* unknown_name = std::get_if<BadRequest>(&*done)) return error(404, unknown_name->why);
    const Commanded& came = std::get<Commanded>(*done);
    if (!came.elsewhere.valid()) return result(came.result, not_stored(came.stored));
    try {
        if (came.elsewhere.wait_for(patience) == std::future_status::ready)
            return result(came.elsewhere.get());
    } catch (const std::future_error&) {} // a reload has ended the connection to it
    return busy();
}

HttpResponse ControlApi::reload(const JsonValue& body, const Asker& asker) {
    if (auto key = unknown_field(body, "force")) return error(400, "unknown field " + *key);
    return result(callbacks_.reload(asker, body.flag("force")));
}

HttpResponse ControlApi::kubernetes(const JsonValue& body, const Asker& asker) {
    if (auto key = unknown_field(body, "datacenter")) return error(400, "unknown field " + *key);
    const std::string datacenter = body.text("datacenter");
    if (datacenter.empty()) return error(400, "datacenter is missing");
    const auto done = control_.ask(
        [f = callbacks_.kubernetes, datacenter, asker] { return f(datacenter, asker); }, patience);
    return done ? result(*done) : busy();
}

HttpResponse ControlApi::compare(const JsonValue& body, const Asker& asker) {
    for (const std::string& key : body.keys())
        if (key != "file" && key != "texts") return error(400, "unknown field " + key);
    const std::string running = callbacks_.about.configuration;
    Candidate candidate{.file = body.text("file").empty() ? running : body.text("file")};
    const std::filesystem::path& file = candidate.file;
    if (!file.is_absolute()) return error(400, "file must be an absolute path");
    const JsonValue texts = body.at("texts");
    if (!texts.is_null() && !texts.is_object())
        return error(400, "texts must be a mapping of files to texts");
    if (texts.is_object()) candidate.texts.emplace();
    for (const std::string& name : texts.keys()) (*candidate.texts)[name] = texts.text(name);
    if (asker.from != here) candidate.below = std::filesystem::path(running).parent_path();
    if (!candidate.may_be_read())
        return error(400, "from afar only files in " + candidate.below.string() +
                              " are read. Send the others with their `texts`, as fairwayctl does");
    const std::string name = file.string();
    auto reading = callbacks_.look_at(std::move(candidate));
    if (reading.wait_for(reading_patience) != std::future_status::ready)
        return error(503, "the configuration is still being read after a minute");
    Prospect p;
    try {
        p = reading.get();
    } catch (const std::exception& e) { return error(503, std::string("it could not be read: ") + e.what()); }
    if (!p.model) return {200, refused_json(p, name)};
    const auto copy = copied();
    if (!copy) return busy();
    return {200, to_json(p, policies::answer_changes(copy->first, p.model, copy->second))};
}

} // namespace fairway::daemon
