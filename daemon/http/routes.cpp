#include "daemon/http/routes.hpp"

#include "config/load/node.hpp"
#include "policies/commands.hpp"

#include <algorithm>
#include <cctype>

namespace fairway::daemon {

namespace {

bool is_api(std::string_view path) { return path.starts_with("/v1/"); }

bool matches_prefix(std::string_view pattern, std::string_view path) {
    return pattern.ends_with('*') && path.starts_with(pattern.substr(0, pattern.size() - 1)) &&
           is_api(pattern) == is_api(path);
}

/// Whether a command has this option, in any spelling: `dry_run`, `dry-run` or `dryRun`.
bool is_command_option(std::string_view name) {
    const auto letters = [](std::string_view word) {
        std::string lower;
        for (const unsigned char letter : word)
            if (std::isalpha(letter)) lower += static_cast<char>(std::tolower(letter));
        return lower;
    };
    return std::ranges::any_of(policies::command_kinds(), [&, wanted = letters(name)](const auto& kind) {
        return std::ranges::count(policies::options_of(kind.blank), wanted, letters) > 0;
    });
}

}

void Routes::add(std::string_view pattern, RouteOptions options, Handler handler) {
    const std::size_t space = pattern.find(' ');
    std::string method(space == pattern.npos ? "" : pattern.substr(0, space));
    routes_.push_back(
        {std::move(method), std::string(pattern.substr(space + 1)), std::move(options), std::move(handler)});
}

const Routes::Route& Routes::find(const HttpRequest& request) const {
    static const Route unknown{"GET", "", {}, [](auto&, auto&) { return no_such_path(); }};
    const std::string method = request.reads() ? "GET" : request.method;
    const Route* best = &unknown;
    for (const Route& r : routes_) {
        if (!r.method.empty() && r.method != method) continue;
        if (r.path == request.path) return r;
        if (r.path.size() > best->path.size() && matches_prefix(r.path, request.path)) best = &r;
    }
    return *best;
}

HttpResponse Routes::answer(const HttpRequest& request, const std::string& who) {
    const Route& route = find(request);
    const bool api = is_api(request.path), post = request.method == "POST";
    if (!api && !request.anybody) return no_such_path();
    if (!request.reads() && (request.anybody || !(post || route.method.empty())))
        return error(
            405, api ? "only GET is allowed here. Send commands to the control socket or to remote control"
                     : "only GET is allowed");
    if (request.anybody && (route.options.own_token || route.options.of_teams)) return no_such_path();
    // A misspelled parameter would otherwise be answered as if it had not been given.
    const auto& known = route.options.parameters;
    for (const auto& [key, value] : request.query) {
        if (!known.empty() && std::ranges::find(known, key) == known.end())
            return error(400, "there is no parameter " + load::with_nearest(key, known));
        if (post && !route.options.own_token && !route.options.of_teams && is_command_option(key))
            return error(400,
                         "there is no parameter " + key + ". A command has its options in the JSON body");
    }
    const Asker asker{who, request.peer.empty() ? control_socket : request.peer, request.permissions};
    const auto handle = [&] { return route.handler(request, asker); };
    return post && route.options.idempotency_key ? once_.once(request, asker, handle) : handle();
}

std::optional<JsonValue> json_body(const HttpRequest& request) {
    const auto body = JsonValue::parse_sorted(request.body.empty() ? "{}" : request.body);
    return body && body->is_object() ? body : std::nullopt;
}

Routes::Handler with_fields(std::vector<std::string_view> fields,
                            std::function<HttpResponse(const JsonValue&, const Asker&)> handler) {
    return [fields, handler](const HttpRequest& request, const Asker& asker) {
        const auto body = json_body(request);
        if (!body) return not_an_object();
        for (const std::string& key : body->keys())
            if (std::ranges::find(fields, key) == fields.end()) return error(400, "unknown field " + key);
        return handler(*body, asker);
    };
}

} // namespace fairway::daemon
