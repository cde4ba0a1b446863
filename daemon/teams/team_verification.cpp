#include "daemon/teams/team_verification.hpp"

#include "config/load/teams/json_tree.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/ctl/candidate_probes.hpp"
#include "policies/teams/regressions.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

/// The team chooses the timing of its checks, but not how long a request takes.
constexpr Duration longest_verifying_probe = 5s;

Model model_of_names(const std::vector<load::BoundNamePtr>& names, const Model& settings) {
    Model model;
    model.datacenters = settings.datacenters;
    std::map<const Check*, CheckIndex> indexes;
    for (const load::BoundNamePtr& name : names)
        if (name && name->problems.empty()) load::append_team_service(model, *name, indexes);
    return model;
}

void resolve_team_aliases(Model& model, const Team& team) {
    policies::Baseline found;
    ctl::resolve_aliases(policies::unresolved_aliases(model, found), found);
    for (Service& service : model.services)
        for (Endpoint& e : service.endpoints)
            if (e.alias)
                std::ranges::copy_if(found.addresses[e.source()], std::back_inserter(e.addresses),
                                     [&](const IpAddress& a) { return team.permits(e.datacenter, a); });
}

policies::ProbedModel probe_names(const std::vector<load::BoundNamePtr>& names, const Team& team,
                                  const Model& settings) {
    Model model = model_of_names(names, settings);
    for (CheckPtr& check : model.checks) {
        auto brief = std::make_shared<Check>(*check);
        brief->timing = {.timeout = std::min(check->timing.timeout, longest_verifying_probe), .fall = 2};
        check = std::move(brief);
    }
    resolve_team_aliases(model, team);
    policies::Verification verification = policies::verification_of_all(model);
    ctl::probe_candidate(verification);
    return {std::move(model), verification.probed()};
}

/// All that decides whether an endpoint works.
std::set<std::string> health_inputs(const load::BoundNamePtr& name, const Model& settings) {
    const Model model = model_of_names({name}, settings);
    std::set<std::string> inputs;
    for (const ProbeSpec& spec : policies::bind(model).probes)
        inputs.insert(spec.datacenter + " " + spec.key());
    for (const Service& s : model.services)
        for (const Endpoint& e : s.endpoints)
            inputs.insert(std::to_string(e.datacenter) + " " +
                          std::to_string(s.min_healthy.of(e.addresses.size())) + " " +
                          (s.application ? std::to_string(s.application->count) + " " +
                                               std::to_string(static_cast<int>(s.application->op))
                                         : "") +
                          (e.weight == 0 ? " excluded " : " ") + e.source());
    for (const CheckPtr& check : model.checks) inputs.insert(ProbeSpec{.check = check}.key());
    return inputs;
}

void add_findings(const std::vector<policies::VerificationResult::Finding>& findings, const std::string& lead,
                  TeamProblems& to) {
    for (const auto& f : findings)
        to.push_back({TeamProblem::Kind::conflict, "/service/endpoints" + load::pointer_step(f.datacenter),
                      lead + (f.check.empty() ? f.target : "the check " + f.check + " of " + f.target) +
                          " fails: " + f.error,
                      f.service});
}

} // namespace

bool needs_verification(const ChangedName& change, const Model& settings) {
    return !change.after->checks.empty() &&
           health_inputs(change.before, settings) != health_inputs(change.after, settings);
}

policies::FailingEndpoints verify_team_write(const std::vector<ChangedName>& changes, const Team& team,
                                             const Model& settings, TeamProblems& problems,
                                             TeamProblems& warnings) {
    std::vector<load::BoundNamePtr> before, after;
    after.reserve(changes.size());
    for (const ChangedName& change : changes) after.push_back(change.after);
    const policies::ProbedModel next = probe_names(after, team, settings);
    std::set<std::string> failing;
    for (const auto& finding : policies::compare_probed({}, next).warnings) failing.insert(finding.service);
    for (const ChangedName& change : changes)
        if (failing.contains(change.after->service->title())) before.push_back(change.before);
    const auto result = policies::compare_probed(probe_names(before, team, settings), next);
    add_findings(result.failures, "clients would lose a working endpoint, because ", problems);
    add_findings(result.warnings, "", warnings);
    return policies::failing_endpoints(next);
}

bool has_usable_endpoint(const load::BoundNamePtr& name, const Model& settings,
                         std::span<const policies::Override> overrides,
                         const policies::FailingEndpoints& failing) {
    const Model model = model_of_names({name}, settings);
    return std::ranges::all_of(model.services, [&](const Service& s) {
        return policies::has_usable_endpoint(model, s, overrides, failing, wall_now());
    });
}

} // namespace fairway::daemon
