// The gate: whether another database may accept writes beside the new primary (L17, G3).
#include "policies/service/database/claims.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"

namespace fairway::policies {

/// Silence does not prove that the primary is off: only the fence does.
void Gate::check_fence() {
    if (w_.fence.done() || w_.from.empty() || !requires_fence(c_.service)) return;
    const bool again = fence_ahead(w_, c_.service);
    if (again && !w_.fence.failed()) return;
    const char* outcome = w_.fence.skipped()   ? " was skipped"
                          : !w_.fence.failed() ? " has not succeeded"
                                               : " failed";
    const std::string targets = from_ ? database_targets(c_, *from_) : "";
    std::string text = "the fence of " + w_.from + outcome + ", so the database " +
                       (targets.empty() ? "there" : targets) + " may still accept writes";
    add(unfenced, again ? waits : asks, std::move(text), again ? Flag::none : Flag::accept_two_primaries)
        .accepted = w_.fence.skipped();
}

/// What is known of the old primary: in the present where it is fresh, else with its age.
std::string Gate::old_primary_text(const SiteClaim& site) const {
    const std::string database = "the database in " + w_.from;
    if (site.fresh && site.serves && !site.read_only) return database + " still accepts writes";
    if (site.fresh) return database + " still reports that it is primary";
    if (!site.was_primary) return "it is not known whether " + database + " accepts writes";
    const MemberState* mute = unreadable_member(c_, site.endpoint);
    return database + " was primary until " + when(c_.now.wall_at(site.claimed), c_.now.wall) +
           ". Since then " + (mute ? refusal_cause(*mute) : "Fairway cannot reach it");
}

void Gate::check_old_primary() {
    if (!follows() || !from_ || !s_.followed) return;
    const SiteClaim& site = e_.claims[*from_];
    std::optional<bool> claims = source_claims(w_, c_, site);
    // Another name server may be the first to notice that the old primary is back.
    const bool is_unattended = w_.fence.begun() ? !w_.waits() : by_itself(w_);
    if (c_.votes && claims == false && is_unattended && !site.answers && database_is_disputed(c_, *from_))
        claims.reset();
    const bool fence = fence_ahead(w_, c_.service), stands = !site.ended() || site.back_unseen();
    const Contradiction witness = w_.fence.done() || stands ? Contradiction{} : witness_of(c_, *from_);
    if (stands && claims == false) return;
    Blocker* b = nullptr;
    if (stands || (!witness.text.empty() && !requires_fence(c_.service))) {
        const std::string is = stands ? old_primary_text(site) : witness.text;
        if (fence) b = &add(old_primary, waits, is + ". The fence hook has to stop it first");
        else {
            b = &add(old_primary, claims ? asks : patient,
                     is + ". Promoting " + w_.to + (site.fresh ? " would" : " could") +
                         " cause a split brain",
                     Flag::accept_two_primaries);
            const std::string targets = database_targets(c_, *from_);
            b->first = "stop the database in " + w_.from + (targets.empty() ? "" : " (" + targets + ")");
            b->due = witness.lapses;
        }
    } else if (!claims && !fence) {
        b = site.known ? &add(old_primary_unseen, patient,
                              "it is not known whether the database in " + w_.from + " still accepts writes")
                       : &add(old_primary_unseen, patient, old_primary_text(site), Flag::accept_unknown);
    }
    if (b) b->accepted = w_.accepts_two_primaries();
}

void Gate::check_witnesses() {
    const bool touches_data = has(Hook::Step::fence) || has(Hook::Step::promote);
    if (!from_ || w_.origin.requested() || w_.fence.done() || !touches_data) return;
    const bool fails = application_fails(c_, *from_) || group_fails(s_.endpoints[*from_]);
    if (fails && requires_fence(c_.service)) return;
    Contradiction witness = witness_of(c_, *from_);
    if (!witness.text.empty()) add(primary_witnessed, asks, std::move(witness.text)).due = witness.lapses;
    else if (const auto heard = fails ? std::nullopt : witnesses_awaited(c_, *from_))
        add(reason_unconfirmed, waits, "the standbys may still be replicating from " + w_.from).due = heard;
}

/// A site that cannot be probed may hold a primary by now.
void Gate::check_sites() {
    if (!follows()) return;
    for (const SiteClaim& k : e_.claims) {
        const std::string& site = c_.datacenter(k.endpoint);
        const bool target = k.endpoint == to_;
        if (k.endpoint == from_ || k.databases == 0) continue;
        if (target && c_.service.has_cold_standbys()) continue; // its database need not run
        if (target && k.mute)
            add(unknown_site, patient,
                "Fairway cannot read the database in " + site + ". It may not be able to take over",
                Flag::accept_unknown, site);
        else if (!target && s_.endpoints[k.endpoint].succession.promoted && !k.answers)
            add(unknown_site, asks,
                "the promotion of " + site + " was started earlier, and may have made it a primary",
                Flag::accept_unknown, site);
        else if (k.dark || (k.unconfirmed && !target && !e_.assumed))
            add(unknown_site, patient, "Fairway cannot reach " + site + ", which may have a primary, too",
                Flag::accept_unknown, site);
        if (target && !k.answers && !k.mute && !e_.assumed) check_target_without_role();
    }
}

/// A promotion that was interrupted may leave a server without a role, and has to run again.
void Gate::check_target_without_role() {
    const std::string database = "the database in " + w_.to;
    if (!responds_without_role(c_, *to_)) add(target_unseen, waits, database + " has not responded recently");
    else if (!w_.promotion_begun() && !s_.endpoints[*to_].succession.promoted)
        add(target_unseen, patient, database + " responds, but is neither a primary nor a standby");
}

/// A primary that appears anywhere ends the race before it is one.
void Gate::check_claims() {
    if (!follows()) return;
    for (const SiteClaim& k : e_.claims)
        if (k.fresh && continues(k, s_.followed) && k.endpoint != seat(s_, c_))
            add(another_claim, waits,
                "the database in " + c_.datacenter(k.endpoint) + " reports that it is primary");
}

} // namespace fairway::policies
