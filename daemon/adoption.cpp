#include "daemon/adoption.hpp"

#include "daemon/files/served.hpp"

#include <stdexcept>

namespace fairway::daemon {

using namespace policies;

namespace {

/// For control to begin to take a configuration over, which a busy machine may keep it from. Once it has
/// begun its end is waited for: then the configuration is the new one. Only the loader waits.
constexpr auto adoption_patience = 60s;
/// Signatures are renewed when at least a day is left of them, so an hour is soon enough.
constexpr auto look_at_signatures_every = 1h;

/// The first error of a refused reload, with what to do; else its message, which says why.
std::string refusal(const CommandResult& r) {
    for (const std::string& detail : r.details)
        if (detail.find(": error: ") != detail.npos) return detail + ". Correct it, then: fairwayctl reload";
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
        parts_.alarms.configuration(file_, first.other);
    }
    parts_.controller.start();
    parts_.kubernetes.configure(*first.model, parts_.controller.engine().aliases(), first.joining);
    prove_good();
    renew_signatures();
}

bool Adoption::reload(const Loaded& loaded) {
    const auto done = parts_.control_thread.ask(
        [this, loaded] {
            parts_.neighbours.configure(loaded.model->cluster);
            take_over(loaded);
            parts_.alarms.kubernetes_joins("");
            parts_.learner.configure(loaded.model->learned);
            reload_remote(loaded.model->control);
            parts_.listeners.configure(*loaded.web, loaded.model->node.name);
            parts_.alarms.hosts_configured();
            parts_.alerts.configure(loaded.model->alerts, loaded.model->node.name);
            parts_.controller.announce(Change::configuration_loaded, Severity::info, file_ + " is in force.");
            prove_good();
            return true;
        },
        adoption_patience, ControlThread::until_done);
    return done.has_value();
}

bool Adoption::joined(const Loaded& loaded, const std::string& why) {
    const auto done = parts_.control_thread.ask(
        [this, loaded, why] {
            parts_.alarms.kubernetes_joins(why);
            if (!loaded.model) return false;
            parts_.log.write(Severity::info, "services-joined",
                             {{"services", std::to_string(loaded.model->services.size())}});
            take_over(loaded);
            return true;
        },
        adoption_patience, ControlThread::until_done);
    return done.value_or(false);
}

bool Adoption::learned(const Loaded& loaded) {
    const auto done = parts_.control_thread.ask(
        [this, loaded] {
            parts_.log.write(Severity::info, "latency-learned",
                             {{"networks", std::to_string(parts_.learner.networks())}});
            parts_.front.adopt(loaded);
            parts_.controller.reload(loaded.model);
            return true;
        },
        adoption_patience, ControlThread::until_done);
    return done.has_value();
}

bool Adoption::signatures(const Loaded& loaded) {
    const auto done = parts_.control_thread.ask(
        [this, loaded] {
            if (loaded.names->fixed->signing) parts_.log.write(Severity::info, "signatures-renewed", {});
            parts_.front.renew(*loaded.names);
            parts_.zones.served(loaded.serials);
            return true;
        },
        adoption_patience, ControlThread::until_done);
    return done.has_value();
}

/// What answers are made of.
void Adoption::take_over(const Loaded& loaded) {
    parts_.front.adopt(loaded);
    parts_.controller.reload(loaded.model);
    parts_.zones.served(loaded.serials);
    parts_.kubernetes.configure(*loaded.model, parts_.controller.engine().aliases(), loaded.joining);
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

void Adoption::renew_signatures() {
    renewal_ = parts_.loop.after(look_at_signatures_every, [this] { renew_signatures(); });
    parts_.loader.renew_signatures();
}

} // namespace fairway::daemon
