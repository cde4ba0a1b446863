#include "daemon/teams/team_writer.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/teams/team_history.hpp"
#include "daemon/teams/team_verification.hpp"
#include "policies/report/service_outage.hpp"
#include "policies/service/overrides/overrides.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

using policies::AppliedChange;
using policies::entry_at;

/// What the engine knows of the services that a write changes.
struct RunningServices {
    std::vector<Name> frozen;
    std::set<Name> working; ///< Their clients get a healthy endpoint.
    policies::FailingEndpoints failing;
    std::vector<policies::Override> overrides;
};

RunningServices running_services(const policies::Engine& engine, const std::vector<Name>& names, Now now) {
    const Model& model = engine.model();
    RunningServices running;
    std::ranges::copy(engine.overrides(), std::back_inserter(running.overrides));
    for (const Name& name : names) {
        const auto s = model.find_service(name);
        if (!s) continue;
        const std::string title = name.to_string();
        if (policies::freezing(running.overrides, policies::place_of(model, model.services[*s], title),
                               now.wall))
            running.frozen.push_back(name);
        const policies::ClientView view = engine.client_view(*s, now);
        for (const auto& site : view.sites) {
            if (site.unhealthy) running.failing.emplace(title, site.datacenter);
            else if (site.answered) running.working.insert(name);
        }
    }
    return running;
}

class TeamWrite {
  public:
    TeamWrite(const TeamWriterParts& parts, const Team& team, const policies::TeamChange& change,
              const Asker& asker)
        : parts_(parts), binder_(*parts.teams.served->binder), team_(team), change_(change), asker_(asker) {}

    /// The probes run between two turns, so that they delay no other write of the team.
    TeamWriteResult run() {
        TeamReplica& replica = *parts_.teams.replicas.at(team_.name);
        const auto write = [&] {
            return replica.write({asker_.who, asker_.from, asker_.reason},
                                 [this](const TeamEntries& e) { return edit(e); });
        };
        TeamReplica::Written written = write();
        if (written.document && result_.status == 200 && !unverified_.empty()) {
            verify();
            if (result_.status == 200 && !change_.dry_run) written = write();
        }
        if (!written.document)
            return {.status = written.over_allowance ? 429 : 503, .error = written.why, .probed = probed_};
        result_.warnings.insert(result_.warnings.end(), findings_.begin(), findings_.end());
        result_.probed = probed_;
        result_.generation = written.document->version.stamp.generation;
        if (result_.status == 200 && !change_.dry_run) note_pending(replica.await_served(result_.generation));
        return std::move(result_);
    }

  private:
    std::optional<TeamEntries> edit(const TeamEntries& before) {
        result_ = {};
        unverified_.clear();
        AppliedChange applied = policies::apply_change(before, change_, asker_.who, wall_now());
        if (applied.refusal != AppliedChange::Refusal::none) {
            result_ = {.status = status_of(applied.refusal), .error = applied.why};
            return std::nullopt;
        }
        TeamEntries& after = applied.entries;
        review_size(before, after);
        if (result_.problems.empty()) review_names(applied);
        if (result_.problems.empty()) review_changes(before, after);
        if (!result_.problems.empty()) result_ = team_refusal(std::move(result_.problems));
        if (result_.status != 200 || change_.dry_run || !unverified_.empty() || result_.changes.empty())
            return std::nullopt;
        return std::move(after);
    }

    static int status_of(AppliedChange::Refusal refusal) {
        if (refusal == AppliedChange::Refusal::not_found) return 404;
        return refusal == AppliedChange::Refusal::precondition ? 412 : 409;
    }

    void conflict(std::string message, const Name* name = nullptr) {
        result_.problems.push_back(
            {TeamProblem::Kind::conflict, "", std::move(message), name ? name->to_string() : ""});
    }

    /// A team that is over a lowered limit may still shrink.
    void review_limit(std::size_t before, std::size_t after, std::size_t limit, const char* unit) {
        if (after > limit && after > before)
            conflict("the team " + team_.name + " would have " + std::to_string(after) + " " + unit +
                     ", and its limit is " + std::to_string(limit));
    }

    /// Names with only challenges have their own limit, so that a team at its limit still gets certificates.
    void review_size(const TeamEntries& before, const TeamEntries& after) {
        const auto bodies = [](const TeamEntries& all) {
            return static_cast<std::size_t>(
                std::ranges::count_if(all, [](const auto& e) { return !e.second.body.empty(); }));
        };
        review_limit(bodies(before), bodies(after), team_.max_targets, "names");
        review_limit(before.size() - bodies(before), after.size() - bodies(after), team_.max_targets,
                     "names with challenges");
        review_limit(policies::stored_size(before), policies::stored_size(after),
                     policies::largest_team_document, "bytes");
    }

    load::BoundNamePtr bound(const Name& name, const TeamEntry& entry) {
        auto& known = bound_[name];
        const auto same =
            std::ranges::find_if(known, [&](const auto& one) { return one.first.has_content_of(entry); });
        return same != known.end() ? same->second
                                   : known.emplace_back(entry, binder_.bind(team_, name, entry)).second;
    }

    void review_names(AppliedChange& applied) {
        for (const Name& name : applied.written) {
            TeamEntry& entry = applied.entries.at(name);
            const load::BoundNamePtr now = bound(name, entry);
            std::ranges::copy_if(now->problems, std::back_inserter(result_.problems),
                                 [&](const TeamProblem& p) {
                                     return p.kind != TeamProblem::Kind::in_files || !change_.hand_over;
                                 });
            result_.warnings.insert(result_.warnings.end(), now->warnings.begin(), now->warnings.end());
            const auto* registration = std::get_if<policies::SetAddress>(&change_.what);
            for (const IpAddress& address :
                 now->problems.empty() ? now->unused_addresses : std::set<IpAddress>()) {
                const std::string why = "the service has no endpoint that takes " + address.to_string();
                if (registration && registration->address == address) conflict(why, &name);
                else
                    result_.warnings.push_back(
                        {.pointer = "", .message = why + ", so it is removed", .name = name.to_string()});
                entry.addresses.erase(address);
            }
        }
    }

    void review_changes(const TeamEntries& before, const TeamEntries& after) {
        std::size_t removed = 0, added = 0;
        std::vector<Name> services;
        std::vector<load::BoundNamePtr> unprobed;
        for (const Name& name : policies::changed_names(before, after)) {
            const TeamEntry &old = entry_at(before, name), &now = entry_at(after, name);
            result_.changes.push_back({name.to_string(), change_word(old, now), old.body, now.body});
            const ChangedName change{bound(name, old), bound(name, now)};
            removed += change.before->targets;
            added += change.after->targets;
            if (change.before->service && (old.body != now.body || old.addresses != now.addresses))
                services.push_back(name);
            if (change_.force || is_verified_) continue;
            if (change.before->service && change.after->awaits_addresses)
                conflict("the service would have no address left. If that is intended, use `force`", &name);
            if (change.after->service && needs_verification(change, binder_.settings()))
                unverified_.push_back(change);
            else if (change.after->service) unprobed.push_back(change.after);
        }
        if (added > removed) {
            std::size_t targets = 0;
            for (const auto& [name, entry] : before) targets += binder_.bind(team_, name, entry)->targets;
            review_limit(targets, targets - removed + added, team_.max_targets, "targets");
        }
        if (!services.empty()) review_running(services, unprobed);
    }

    /// `after` has the services that no verification is going to probe.
    void review_running(const std::vector<Name>& names, const std::vector<load::BoundNamePtr>& after) {
        auto running =
            parts_.control.ask([names, &controller = parts_.controller, &control = parts_.control] {
                return running_services(controller.engine(), names, control.now());
            });
        if (!running) {
            result_ = {.status = 503, .error = "the daemon did not answer in time"};
            return;
        }
        running_ = std::move(*running);
        for (const Name& name : running_.frozen)
            conflict("the service is frozen. Write it again after `fairwayctl unfreeze`", &name);
        if (!result_.problems.empty()) return;
        for (const load::BoundNamePtr& name : after)
            review_last_endpoint(name, running_.failing, result_.problems);
    }

    /// A drain or a failure may have left the service only the endpoint that the write removes.
    void review_last_endpoint(const load::BoundNamePtr& name, const policies::FailingEndpoints& failing,
                              TeamProblems& problems) const {
        if (!running_.working.contains(name->service->name) ||
            has_usable_endpoint(name, binder_.settings(), running_.overrides, failing))
            return;
        problems.push_back({TeamProblem::Kind::conflict, "/service/endpoints",
                            "clients would lose their last working endpoint, because all others are "
                            "unhealthy or out of rotation",
                            name->service->title()});
    }

    void verify() {
        for (const ChangedName& change : unverified_) probed_ += change.after->targets;
        TeamProblems failures;
        const auto failing = verify_team_write(unverified_, team_, binder_.settings(), failures, findings_);
        if (failures.empty())
            for (const ChangedName& change : unverified_)
                review_last_endpoint(change.after, failing, failures);
        is_verified_ = true;
        if (failures.empty()) return;
        result_ = team_refusal(std::move(failures));
        result_.error += ". To store it anyway, use `force`";
    }

    void note_pending(const std::set<std::string>& serving) {
        if (!serving.contains("")) result_.pending.push_back(parts_.teams.node);
        std::ranges::copy_if(parts_.teams.other_nodes, std::back_inserter(result_.pending),
                             [&](const std::string& node) { return !serving.contains(node); });
    }

    const TeamWriterParts& parts_;
    load::TeamBinder& binder_;
    const Team& team_;
    const policies::TeamChange& change_;
    const Asker& asker_;
    TeamWriteResult result_;
    std::map<Name, std::vector<std::pair<TeamEntry, load::BoundNamePtr>>> bound_; ///< kept across attempts
    std::vector<ChangedName> unverified_;
    TeamProblems findings_; ///< the warnings of the verification
    RunningServices running_;
    bool is_verified_ = false;
    std::size_t probed_ = 0;
};

} // namespace

TeamWriteResult write_team_change(const TeamWriterParts& parts, const Team& team,
                                  const policies::TeamChange& change, const Asker& asker) {
    return TeamWrite(parts, team, change, asker).run();
}

TeamWriteResult team_refusal(TeamProblems problems) {
    using enum TeamProblem::Kind;
    // A service with vacant endpoints is read twice.
    std::set<std::tuple<std::string, std::string, std::string>> seen;
    std::erase_if(problems,
                  [&](const TeamProblem& p) { return !seen.emplace(p.name, p.pointer, p.message).second; });
    const TeamProblem& first = *std::ranges::min_element(problems, {}, &TeamProblem::kind);
    TeamWriteResult result{.status = 409,
                           .error = (first.name.empty() ? "" : first.name + ": ") + first.message};
    if (first.kind == denied) result.status = 403;
    if (first.kind == invalid) result.status = 400;
    if (problems.size() > 1)
        result.error += " (the first of " + std::to_string(problems.size()) + " problems)";
    result.problems = std::move(problems);
    return result;
}

} // namespace fairway::daemon
