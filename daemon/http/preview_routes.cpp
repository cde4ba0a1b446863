// The routes that tell what would happen. The control thread only copies the engine, which costs a hundredth
// of the response. Responses are built one at a time, so no copy is kept: a large installation has no room
// for it.
#include "daemon/base/sockets.hpp"
#include "daemon/http/control_api.hpp"
#include "daemon/json/baseline.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/what_if_words.hpp"
#include "daemon/report/strangers.hpp"
#include "policies/preview/answer_changes.hpp"

#include <unistd.h>

#include <filesystem>

namespace fairway::daemon {

namespace {

using parts::Json;
using parts::maybe;

/// A comparison brings the texts of a whole configuration.
constexpr std::size_t most_compared = std::size_t{32} << 20, most_compared_values = 500'000,
                      most_compared_files = 20'000;

/// Returns the engine and its time, or null if the control thread has not answered.
auto copy_engine(ControlThread& control, const Controller& controller) {
    const auto copy = [&] {
        return std::make_shared<const std::pair<policies::Engine, Now>>(controller.engine().copy(),
                                                                        control.now());
    };
    return control.ask(copy).value_or(nullptr);
}

HttpResponse answer_what_if(const HttpRequest& request, ControlThread& control, const Controller& controller,
                            NewestReport& reports, DnsFront& front) {
    const auto copy = copy_engine(control, controller);
    if (!copy) return busy();
    const auto& [engine, now] = *copy;
    auto question = read_question(
        {request.argument("lose"), request.argument("down"), request.argument("load")}, engine.model());
    if (const auto* wrong = std::get_if<std::string>(&question)) return error(400, *wrong);
    if (const auto latest = reports.latest(); latest.report)
        policies::add_observed(std::get<policies::WhatIfQuestion>(question), *latest.report);
    auto clients = control.ask([&] { return front.recent_clients(control.now().mono); });
    if (!clients) return busy();
    std::get<policies::WhatIfQuestion>(question).clients = std::move(*clients);
    auto answer = policies::what_if(engine, std::get<policies::WhatIfQuestion>(question), now);
    if (request.anybody)
        for (auto& service : answer.services) service.why = for_strangers(service.why);
    return {200, to_json(answer)};
}

const char* word(KeyChange::Kind kind) {
    switch (kind) {
    case KeyChange::Kind::added: return "added";
    case KeyChange::Kind::removed: return "removed";
    case KeyChange::Kind::changed: return "changed";
    }
    return "";
}

Json or_null(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }

Json lines(const policies::AnswerChanges& c) {
    Json all = Json::array();
    for (const auto& l : c.lines)
        all.push_back({{"service", l.service},
                       {"clients", or_null(l.clients)},
                       {"before", or_null(l.before)},
                       {"after", or_null(l.after)},
                       {"preferred_before", or_null(l.preferred_before)},
                       {"preferred_after", or_null(l.preferred_after)},
                       {"ttl_before", l.ttl_before},
                       {"ttl_after", l.ttl_after},
                       {"why", l.why}});
    return all;
}

/// What a reload would change, of a configuration that loads.
std::string prospect_json(const Prospect& p, const policies::AnswerChanges& c) {
    Json keys = Json::array(), names = Json::array(), harms = Json::array();
    for (const auto& harm : c.harms) harms.push_back({{"service", harm.service}, {"text", harm.text}});
    for (const KeyChange& k : p.keys)
        keys.push_back({{"change", word(k.kind)},
                        {"key", k.key},
                        {"before", maybe(k.before)},
                        {"after", maybe(k.after)}});
    for (const NameChange& n : p.names) names.push_back({{"change", word(n.kind)}, {"name", n.name}});
    return parts::dump({{"loads", true},
                        {"problems", p.problems},
                        {"restart", or_null(p.restart)},
                        {"loses", or_null(p.loses)},
                        {"key_losses", p.key_losses},
                        {"keys", keys},
                        {"services", lines(c)},
                        {"services_same", c.same},
                        {"names", names},
                        {"assumed", c.assumed},
                        {"harms", harms}});
}

/// Of one that does not. A problem of another file than `file` is counted and not shown: what the daemon may
/// read, whoever asks need not be allowed to.
std::string refused_json(const Prospect& p, const std::string& file) {
    Json problems = Json::array();
    std::size_t elsewhere = 0;
    for (const std::string& problem : p.problems)
        if (problem.starts_with(file + ":")) problems.push_back(problem);
        else ++elsewhere;
    if (elsewhere > 0) problems.push_back("problems in other files: " + std::to_string(elsewhere));
    return parts::dump({{"loads", false}, {"problems", problems}});
}

/// {"file": ..., "texts": {FILE: TEXT}}: what reloading it would change.
HttpResponse compare_with(const std::string& running, const JsonValue& body, const Asker& asker,
                          ControlThread& control, const Controller& controller, Loader& loader) {
    Candidate candidate{.file = body.text("file").empty() ? running : body.text("file")};
    const std::filesystem::path& file = candidate.file;
    if (!file.is_absolute()) return error(400, "file must be an absolute path");
    const JsonValue texts = body.at("texts");
    if (!texts.is_null() && !texts.is_object())
        return error(400, "texts must map file names to their contents");
    const std::vector<std::string> names = texts.keys();
    if (names.size() > most_compared_files)
        return error(413, "the request has more than " + std::to_string(most_compared_files) + " files");
    if (texts.is_object()) candidate.texts.emplace();
    for (const std::string& name : names) (*candidate.texts)[name] = texts.text(name);
    if (asker.from != Routes::control_socket) candidate.below = std::filesystem::path(running).parent_path();
    if (!candidate.may_be_read())
        return error(400, "remote requests can read only files in " + candidate.below.string() +
                              ". Send other files in `texts`, as fairwayctl does");
    const std::string name = file.string();
    auto reading = loader.look_at(std::move(candidate));
    if (reading.wait_for(loading_timeout) != std::future_status::ready)
        return error(503, "the configuration is still loading after a minute");
    Prospect p;
    try {
        p = reading.get();
    } catch (const std::exception& e) {
        return error(503, std::string("the configuration could not be read: ") + e.what());
    }
    if (!p.model) return {200, refused_json(p, name)};
    const auto copy = copy_engine(control, controller);
    if (!copy) return busy();
    const JsonValue probed = body.at("probed");
    const auto changes =
        policies::answer_changes(copy->first, p.model, copy->second, read_probe_results(probed));
    return {200, prospect_json(p, changes)};
}

/// Who may not read the passwords gets no hash of them.
HttpResponse answer_baseline(const HttpRequest& request, ControlThread& control, const Controller& controller,
                             Loader& loader) {
    if (!request.peer.empty()) return error(403, "the baseline is served only on the control socket");
    const auto body = json_body(request);
    if (!body) return not_an_object();
    if (!body->keys().empty()) return error(400, "unknown field " + body->keys().front());
    const bool trusted = peer_may_read_our_files(request.connection);
    auto stamps = loader.check_files();
    if (stamps.wait_for(loading_timeout) != std::future_status::ready) return busy();
    const auto copy = copy_engine(control, controller);
    if (!copy) return busy();
    const TargetFingerprints fingerprints(trusted ? stamps.get() : CheckFileStamps());
    const auto baseline = policies::baseline_of(copy->first, fingerprints, copy->second);
    return {200, baseline_json(baseline, geteuid(), getegid())};
}

}

void add_preview_routes(Routes& routes, ControlThread& control, const Controller& controller, Loader& loader,
                        NewestReport& reports, DnsFront& front, const std::string& configuration) {
    routes.add("GET /v1/what-if", {.parameters = {"lose", "down", "load"}}, [&](auto& request, auto&) {
        return answer_what_if(request, control, controller, reports, front);
    });
    routes.add("POST /v1/baseline", {.queue = RouteOptions::Queue::comparisons, .idempotency_key = false},
               [&](auto& request, auto&) { return answer_baseline(request, control, controller, loader); });
    const auto compare =
        with_fields({"file", "texts", "probed"}, [&, configuration](auto& body, auto& asker) {
            return compare_with(configuration, body, asker, control, controller, loader);
        });
    routes.add(
        "POST /v1/compare",
        {.queue = RouteOptions::Queue::comparisons, .max_body = most_compared, .idempotency_key = false},
        [compare](const HttpRequest& request, const Asker& asker) {
            if (count_json_values(request.body) <= most_compared_values) return compare(request, asker);
            return error(413, "the request has more than " + std::to_string(most_compared_values) +
                                  " JSON values");
        });
}

} // namespace fairway::daemon
