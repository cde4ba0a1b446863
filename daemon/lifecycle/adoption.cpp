#include "daemon/lifecycle/adoption.hpp"

#include "daemon/base/memory.hpp"
#include "daemon/files/served.hpp"
#include "daemon/json/value.hpp"

#include <stdexcept>

namespace fairway::daemon {

using namespace policies;

namespace {

/// For control to begin to take a configuration over, which a busy machine may keep it from. Once it has
/// begun its end is waited for: then the configuration is the new one. Only the loader waits.
constexpr auto adoption_patience = 60s;
/// A clock step or a resume can invalidate signatures at any moment. The check compares a few numbers.
constexpr auto look_at_signatures_every = 1s;
constexpr auto look_at_data_files_every = 2s;

/// The first error of a refused reload, with what to do; else its message, which says why.
OperatorMessage refusal(const CommandResult& r) {
    for (const std::string& detail : r.details)
        if (detail.find(": error: ") != detail.npos)
            return {detail + (detail.ends_with('.') ? "" : "."), {policies::reload_offer()}};
    return r.message;
}

}

void Adoption::start(const Loaded& first) {
    file_ = first.model->file;
    parts_.alerts.configure(first.model->alerts, first.model->node.name);
    if (first.other.empty()) {
        parts_.controller.announce(Change::configuration_loaded, Severity::info, file_ + " is in force.");
    } else {
        parts_.controller.announce(Change::configuration_refused, Severity::critical, first.other);
        if (first.fallback) parts_.alarms.configuration(file_, first.other, true);
        else parts_.alarms.faulty_configuration(file_, first.other);
    }
    parts_.controller.start(first.other.empty() && !first.shrunk);
    parts_.kubernetes.configure(first.joining, false);
    parts_.teams.served(first);
    parts_.alarms.data_files("");
    parts_.alarms.zone_keys(first.keys.losses);
    prove_good();
    review_signatures();
    review_data_files();
}

Loader::Callbacks Adoption::callbacks() {
    return {.adopt =
                [this](const Loaded& l, bool forced) {
                    return hand_over(l.model,
                                     [=, this](BoundModel b) { return reload(l, std::move(b), forced); });
                },
            .ended = [this](const Asker& asker, const CommandResult& r) { reloaded(asker, r); },
            .update = [this](const Loaded& l, auto what) { return hand_over_update(l, what); },
            .refused = [this](auto what,
                              const std::string& why) { in_control([=, this] { refused(what, why); }); },
            .kept = [this](const std::string& error) { parts_.alarms.configuration_copy(error); },
            .withheld =
                [this] {
                    const auto ask = [this] {
                        return parts_.controller.engine().withheld(parts_.loop.now());
                    };
                    return parts_.control_thread.ask(ask).value_or("");
                },
            .requests_reviewed =
                [this](const Diagnostics& warnings) {
                    parts_.loop.post([this, warnings] { parts_.kubernetes.requests_reviewed(warnings); });
                },
            .pause_teams = [this](bool paused) { parts_.teams.pause(paused); }};
}

bool Adoption::in_control(std::function<void()> f) {
    const auto run = [f = std::move(f)] { return f(), true; };
    return parts_.control_thread.ask(run, adoption_patience, ControlThread::until_done).has_value();
}

/// Control runs `take`. The calling thread binds the model before that, and frees the old state afterwards.
bool Adoption::hand_over(ModelPtr model, std::function<Discarded(BoundModel)> take) {
    auto run = [bound = BoundModel(std::move(model)), take = std::move(take)]() mutable {
        return take(std::move(bound));
    };
    auto discarded = parts_.control_thread.ask(std::move(run), adoption_patience, ControlThread::until_done);
    if (!discarded) return false;
    discarded.reset();
    give_back_heap(); // else control merges the freed blocks in its next allocation
    return true;
}

bool Adoption::hand_over_update(const Loaded& loaded, Loader::Update what) {
    if (what == Loader::Update::signatures || what == Loader::Update::serials)
        return in_control([=, this] {
            parts_.front.renew(*loaded.names);
            updated(loaded, what);
        });
    return hand_over(loaded.model, [=, this](BoundModel bound) {
        parts_.front.adopt(loaded);
        Discarded discarded = parts_.controller.update(std::move(bound));
        updated(loaded, what);
        return discarded;
    });
}

Discarded Adoption::reload(const Loaded& loaded, BoundModel bound, bool forced) {
    parts_.neighbours.configure(loaded.model->cluster);
    parts_.front.adopt(loaded);
    Discarded discarded = parts_.controller.reload(std::move(bound));
    parts_.zones.served(loaded);
    parts_.teams.served(loaded);
    parts_.kubernetes.configure(loaded.joining, forced);
    parts_.alarms.data_files("");
    parts_.alarms.zone_keys(loaded.keys.losses);
    parts_.learner.configure(loaded.model->learned);
    reload_remote(loaded.model->control);
    parts_.listeners.configure(*loaded.web, loaded.model->node.name);
    parts_.alarms.hosts_configured();
    parts_.alerts.configure(loaded.model->alerts, loaded.model->node.name);
    parts_.controller.announce(Change::configuration_loaded, Severity::info, file_ + " is in force.");
    prove_good();
    return discarded;
}

void Adoption::updated(const Loaded& loaded, Loader::Update what) {
    using enum Loader::Update;
    const Log& log = parts_.log;
    if (what == joins)
        log.write(Severity::info, "services-joined",
                  {{"services", std::to_string(loaded.model->services.size())}});
    if (what == learned)
        log.write(Severity::info, "latency-learned",
                  {{"networks", std::to_string(parts_.learner.networks())}});
    if (what == data_files) log.write(Severity::info, "data-files-read", {});
    if (what == signatures) log.write(Severity::info, "signatures-renewed", {});
    parts_.zones.served(loaded);
    parts_.teams.served(loaded);
    refused(what, "");
    if (what == signatures) update_signature_alarm();
}

/// Without a reason the update is in force.
void Adoption::refused(Loader::Update what, const std::string& why) {
    if (what == Loader::Update::joins) parts_.kubernetes.joined(why);
    if (what == Loader::Update::data_files) parts_.alarms.data_files(why);
    if (what == Loader::Update::teams) parts_.teams.refused(why);
    if (what == Loader::Update::signatures) renewal_error_ = why;
}

/// Serving goes on with the old certificate and tokens where the new ones cannot be used.
void Adoption::reload_remote(const ControlSettings& settings) {
    try {
        parts_.listeners.reload(settings);
        parts_.alarms.remote_control_loaded();
    } catch (const std::exception& e) {
        const std::string why =
            std::string("remote control keeps its old certificate and tokens: ") + e.what();
        parts_.alarms.remote_control(Severity::warning, why);
        parts_.controller.announce(Change::configuration_refused, Severity::warning, why);
    }
}

void Adoption::reloaded(const Asker& asker, const CommandResult& r) {
    JournalEntry e{.kind = JournalEntry::Kind::reload, .what = "reload"};
    if (!asker.reason.empty() || asker.forced)
        e.record = json_object(
            {{"command", std::string("reload")}, {"reason", asker.reason}, {"force", asker.forced}});
    parts_.recorder.command(asker, std::move(e), r);
    parts_.loop.post([this, r] {
        parts_.alarms.configuration(file_, r.accepted ? "" : refusal(r));
        if (!r.accepted)
            parts_.controller.announce(Change::configuration_refused, Severity::warning, r.message,
                                       r.details);
    });
}

/// A configuration is good once it has been served for a while.
void Adoption::prove_good() {
    proving_ = parts_.loop.after(ServedCopies::good_after, [this] { parts_.loader.keep(); });
}

void Adoption::review_signatures() {
    renewal_ = parts_.loop.after(look_at_signatures_every, [this] { review_signatures(); });
    const auto signing = parts_.front.snapshot()->fixed->signing;
    if (signing && signing->is_due()) parts_.loader.renew_signatures();
    else renewal_error_.clear();
    update_signature_alarm();
}

void Adoption::update_signature_alarm() {
    const auto signing = parts_.front.snapshot()->fixed->signing;
    std::vector<std::string> invalid;
    if (signing && signing->is_due())
        for (const std::size_t z : signing->invalid_zones())
            invalid.push_back(parts_.controller.engine().model().zones.at(z).name.to_string());
    parts_.alarms.signatures(invalid, renewal_error_);
}

void Adoption::review_data_files() {
    data_review_ = parts_.loop.after(look_at_data_files_every, [this] { review_data_files(); });
    parts_.loader.review_files();
    if (!parts_.learner.held()) parts_.loader.review_data_files(); // new data would change frozen answers
}

} // namespace fairway::daemon
