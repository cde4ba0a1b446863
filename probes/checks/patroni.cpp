// patroni: what does Patroni make of this PostgreSQL? (manual: recipes, Patroni)
//
// GET /primary: its status is Patroni's own word on who holds the leader lock of a cluster that is no standby
// cluster, its body is the same as that of /patroni. Neither alone is enough: /leader is 200 for a standby
// leader, too, and the lock is held before PostgreSQL has been promoted.
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"

#include <array>
#include <cstdio>

namespace fairway::probes {

namespace {

// The states of PostgreSQL as Patroni names them (patroni/postgresql/misc.py, PostgresqlState; before 4.1 the
// same words stood in patroni/postgresql/__init__.py). The lock is kept in each of them until it runs out or
// is given up, and /primary stays 200 as long (patroni/api.py, do_GET).
constexpr std::array patroni_known{
    KnownAnswer{"state: running custom bootstrap script",
                "a custom bootstrap script is creating a new cluster", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"state: running", "PostgreSQL is running; with status 200 it is the primary",
                Speaks::of_its_role, Reason::ok},
    KnownAnswer{"state: in archive recovery", "a standby that reads archived WAL", Speaks::of_its_role,
                Reason::ok},
    KnownAnswer{"state: starting", "PostgreSQL is starting; with status 200 it is still the primary",
                Speaks::of_no_service, Reason::starting},
    KnownAnswer{"state: restarting", "PostgreSQL is restarting; with status 200 it is still the primary",
                Speaks::of_no_service, Reason::starting},
    KnownAnswer{"state: stopping", "PostgreSQL is stopping; with status 200 it is still the primary",
                Speaks::of_no_service, Reason::starting},
    KnownAnswer{"state: creating replica", "a standby is copying its data", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"state: initializing new cluster", "a new cluster is being initialized",
                Speaks::of_no_service, Reason::starting},
    KnownAnswer{"state: stopped", "PostgreSQL is stopped", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"state: crashed", "PostgreSQL has crashed", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"state: start failed", "PostgreSQL failed to start", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"state: restart failed", "PostgreSQL failed to restart", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"state: stop failed", "PostgreSQL failed to stop", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"state: initdb failed", "a new cluster could not be initialized", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"state: custom bootstrap failed", "a custom bootstrap script failed", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"no lock", "PostgreSQL runs as a primary, and Patroni does not hold the leader lock",
                Speaks::of_no_service, Reason::role},
    KnownAnswer{"state: unknown", "PostgreSQL is running, but Patroni cannot query it", Speaks::of_us,
                Reason::not_admitted},
};

bool primary_by_name(const std::string& role) { return role == "master" || role == "primary"; }

/// Since 3.0.4 Patroni reports `replication_state`, and omits it for a standby that receives nothing.
std::optional<bool> is_streaming(const ApiAnswer& a) {
    const std::string state = a.text("/replication_state");
    if (!state.empty()) return state == "streaming";
    std::array<unsigned, 3> version{};
    std::sscanf(a.text("/patroni/version").c_str(), "%4u.%4u.%4u", &version[0], &version[1], &version[2]);
    return version >= std::array{3U, 0U, 4U} ? std::optional(false) : std::nullopt;
}

bool has_synchronous_member(const ApiAnswer& a) {
    for (std::size_t i = 0; i < a.json->size_at("/replication"); ++i) {
        const std::string state = a.text("/replication/" + std::to_string(i) + "/sync_state");
        if (state == "sync" || state == "quorum") return true;
    }
    return false;
}

/// `received`, or what was replayed where nothing is received, against the primary's `location`: as for
/// postgres.
Facts patroni_facts(const ApiAnswer& a, bool primary) {
    Facts f;
    f.role = primary ? Role::primary : Role::standby;
    f.read_only = !primary;
    f.system = a.text("/database_system_identifier");
    if (const auto timeline = a.number("/timeline"); timeline && *timeline > 0) f.epoch = timeline;
    const auto received = a.number("/xlog/received_location"), replayed = a.number("/xlog/replayed_location");
    f.position = primary ? a.number("/xlog/location") : std::max(received, replayed);
    if (!primary) f.applied = replayed;
    if (primary) f.standbys = static_cast<unsigned>(a.json->size_at("/replication"));
    if (primary) f.awaits_standby = has_synchronous_member(a);
    else f.receives = is_streaming(a);
    f.paused = a.is("/pause");
    return f;
}

std::string detail_of(const ApiAnswer& a, bool primary) {
    const std::string role = a.text("/role");
    std::string said = primary ? "primary" : role;
    if (a.is("/pause")) said += ", paused";
    return said;
}

/// PostgreSQL does not run. Only who holds the lock has a role then: a standby that starts anew may come back
/// as anything.
Finding not_running(const ApiAnswer& a, const std::string& state, bool primary) {
    Facts facts;
    if (primary) facts = patroni_facts(a, primary);
    facts.paused = a.is("/pause");
    facts.stopping = state == "stopping";
    const std::string said = "PostgreSQL: " + state + (primary ? ", holds the leader lock" : "");
    return by_table(patroni_answers, "state: " + state, said, std::move(facts));
}

} // namespace

constinit const AnswerTable patroni_answers{"patroni", patroni_known};

Task<Finding> look(const PatroniCheck& check, Look at) {
    Task<ApiAnswer> asking = ask(check.api, at, "/primary", "", ok_or_503, at.silence);
    const ApiAnswer a = co_await asking;
    if (!a.json) co_return a.problem;
    const std::string state = a.text("/state"), role = a.text("/role");
    if (state.empty() || role.empty()) co_return not_understood("not the status of a Patroni");
    const bool primary = a.status == 200 && primary_by_name(role);
    const KnownAnswer* known = find_answer(patroni_answers, "state: " + state);
    if (!known || known->speaks != Speaks::of_its_role) co_return not_running(a, state, primary);

    Facts facts = patroni_facts(a, primary);
    // About to be demoted, or cut off from what keeps the lock: not to be followed, and no standby to
    // promote. That it names a role at all keeps an ordinary switchover from being raced (L15).
    if (!primary && primary_by_name(role)) {
        facts.position = std::nullopt;
        co_return by_table(patroni_answers, "no lock", "runs as a primary without the leader lock", facts);
    }
    if (a.is("/cluster_unlocked")) {
        const std::string said = detail_of(a, primary) + ", no member holds the leader lock";
        co_return degraded(Reason::no_quorum, said, facts);
    }
    co_return beside_certificate(pass(detail_of(a, primary), facts), a.certificate_ends,
                                 check.api.tls_settings, at.loop());
}

} // namespace fairway::probes
