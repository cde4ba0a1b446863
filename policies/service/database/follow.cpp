#include "policies/service/database/follow.hpp"

#include "policies/health/hidden_role.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Fairway looks at something in this site itself, and none of it answers any more.
bool site_is_dead(const BoundEndpoint& bound, std::span<const MemberState> members) {
    bool any = false;
    for (auto* tier : {&bound.application, &bound.stateful})
        for (const BoundCheck& b : *tier)
            for (MemberSlot slot : b.members) {
                const MemberState& m = members[slot];
                if (!looked_at(m)) continue;
                any = true;
                if (!m.health.dead(m.spec.check->timing)) return false;
            }
    return any;
}

/// A report that is missing counts as silence once nothing else answers there (L1a).
bool silent_with_site(const MemberState& m, bool site_dead) {
    return !looked_at(m) && m.health.last.outcome == Outcome::unknown && site_dead;
}

/// What its primary said last of itself, however long ago: whose history its data are (L13).
void remember_primary(SiteClaim& site, const MemberState& m) {
    const RoleTrack& t = m.health.claim;
    if (t.known != Role::primary || site.fresh) return;
    site.claimed = std::max(site.claimed, t.claimed);
    if (site.was_primary && t.epoch.value_or(0) <= site.epoch.value_or(0)) return;
    site.was_primary = true;
    site.epoch = t.epoch;
    site.system = t.system;
    site.counted_by = t.counted_by;
    site.agreed = t.agreed;
    site.fallen = m.fallen;
}

void take_claim(SiteClaim& site, const MemberState& m, bool first) {
    const RoleTrack& t = m.health.claim;
    const Duration lasts = believed_for(m.spec.check->timing);
    site.stale_at = std::max(site.stale_at.value_or(Instant{}), t.claimed + lasts);
    site.since = first ? t.claimed_since : std::min(site.since, t.claimed_since);
    site.claimed = std::max(site.claimed, t.claimed);
    site.was_primary = true;
    if (!first && t.epoch.value_or(0) <= site.epoch.value_or(0)) return;
    site.confirmed = t.primary_looks >= 2;
    site.reign = t.reign;
    site.epoch = t.epoch;
    site.system = t.system;
    site.counted_by = t.counted_by;
    site.agreed = t.agreed;
    site.serves = t.serves;
    site.read_only = t.read_only;
    site.fallen = m.fallen;
    site.first_seen = t.primary_first;
    site.latest_begun = t.begun;
    site.idle = t.unclaimed;
}

void merge(SiteClaim& site, const MemberState& m, Instant now, bool site_dead) {
    const RoleTrack& t = m.health.claim;
    const CheckTiming& timing = m.spec.check->timing;
    const Observation& last = m.health.last;
    const bool silent = silent_with_site(m, site_dead);
    const std::optional<bool> claims = silent ? std::optional(false) : claim_stands(m.health);
    const bool down = m.health.proved_down() && t.ended < m.health.since();
    const bool young = now - t.ended <= believed_for(timing);

    ++site.databases;
    site.known &= claims.has_value();
    site.answers |= t.role.has_value() && !down && young;
    // `roleless` omits the failures from before the other nodes agreed (L26).
    const bool agreed_down =
        m.health.shared && m.health.proved_down() && t.roleless > 0 && m.health.works.fails >= timing.fall;
    site.judged &= (t.role && young) || t.roleless >= timing.fall || down || agreed_down;
    site.dark |= !silent && (last.begun == Instant{} || last.outcome == Outcome::unknown || m.health.held ||
                             last.inconclusive());
    site.mute |= last.about_us() || hides_role(last, m.spec.check->kind);
    if (t.unreadable) site.unreadable = std::min(site.unreadable.value_or(*t.unreadable), *t.unreadable);
    if (t.role == Role::standby && !down && young) site.copies.push_back({t.system, t.epoch});

    remember_primary(site, m);
    if (claims != true) return;
    const bool fresh = t.role == Role::primary && now - t.claimed <= believed_for(timing);
    if (!fresh) site.unconfirmed = true;
    else take_claim(site, m, !std::exchange(site.fresh, true));
}

} // namespace

std::optional<bool> claim_stands(const MemberHealth& h) {
    const bool down = h.proved_down() && h.claim.claimed < h.since();
    return down ? std::optional(false) : h.claim.claims;
}

SiteClaim claim_of(EndpointIndex e, const BoundEndpoint& bound, std::span<const MemberState> members,
                   Instant now) {
    SiteClaim site{.endpoint = e, .known = true, .judged = true};
    const bool dead = site_is_dead(bound, members);
    for (const BoundCheck& b : bound.stateful)
        for (MemberSlot slot : b.members)
            if (reports_of(members[slot].spec.check->kind).role) merge(site, members[slot], now, dead);
    site.unconfirmed &= !site.fresh;
    return site;
}

bool continues(const SiteClaim& claim, const std::optional<Followed>& followed) {
    if (claim.superseded) return false;
    if (!followed || claim.restored) return true;
    if (!claim.system.empty() && !followed->system.empty() && claim.system != followed->system) return false;
    const bool other_count = !claim.counted_by.empty() && !followed->counted_by.empty() &&
                             claim.counted_by != followed->counted_by;
    if (claim.agreed || other_count) return true;
    return !claim.epoch || !followed->epoch || *claim.epoch >= *followed->epoch;
}

std::string difference(const SiteClaim& claim, const Followed& followed) {
    if (!claim.system.empty() && !followed.system.empty() && claim.system != followed.system)
        return "another system";
    if (claim.epoch && followed.epoch && *claim.epoch < *followed.epoch)
        return "epoch " + std::to_string(*claim.epoch) + " after epoch " + std::to_string(*followed.epoch);
    if (claim.superseded) return "a primary that was replaced and has not rejoined";
    return claim.fallen ? "a replication position that has moved backwards" : "";
}

namespace {

/// Each was seen by a probe begun after the other was first seen: they are primaries at the same time.
bool at_once(const SiteClaim& a, const SiteClaim& b) {
    return a.latest_begun >= b.first_seen && b.latest_begun >= a.first_seen;
}

/// One decision, with what it looks at. The numbers are those of L13.
class Following {
  public:
    Following(const std::optional<Followed>& followed, std::span<const SiteClaim> claims,
              const FollowTerms& terms)
        : claims_(claims), terms_(terms) {
        d_.followed = followed;
    }

    FollowDecision decide() && {
        sort_claims();
        if (const SiteClaim* c = promoted_unseen()) take(*c), d_.unseen = true;
        else if (!d_.followed) begin();
        else if (d_.another_history && (own_fresh_ || fresh_.empty())) accept_history();
        else if (fresh_.size() >= 2) several();
        else if (fresh_.size() == 1) one(*fresh_.front());
        return std::move(d_);
    }

  private:
    bool own(const SiteClaim& c) const { return d_.followed && c.endpoint == d_.followed->endpoint; }

    /// Which fresh claims count: those of other sites that are stale are refused (1), and the followed site's
    /// own asks for a person if it tells another history, or told one when it was seen last (5). A primary
    /// that refuses writes does not stand against one that takes them (2).
    void sort_claims() {
        for (const SiteClaim& c : claims_) {
            const bool same = continues(c, d_.followed), other = own(c) && (!same || c.fallen);
            if (!c.fresh) {
                d_.another_history |= other && c.was_primary;
                continue;
            }
            d_.claimed |= c.serves && (same || own(c));
            own_fresh_ |= own(c);
            if (other) d_.another_history = c.confirmed;
            else if (same) fresh_.push_back(&c);
            else d_.refused.push_back(c.endpoint);
        }
        // The followed one may only be restarting: it yields to a promotion, and to nothing else. One that
        // was promoted while it served is a second primary, and stays that.
        const auto mine = std::ranges::find_if(fresh_, [&](auto* c) { return own(*c); });
        const auto after = [&](const SiteClaim& c) {
            return mine == fresh_.end() || !(*mine)->idle || c.reign >= *(*mine)->idle;
        };
        const bool promotion =
            d_.followed && std::ranges::any_of(fresh_, [&](auto* c) {
                return !own(*c) && c->serves && !c->read_only && (c->agreed || (promoted(*c) && after(*c)));
            });
        const auto idle = [&](const SiteClaim* c) {
            return c->read_only || (!c->serves && (!own(*c) || promotion));
        };
        if (std::ranges::all_of(fresh_, idle)) return;
        own_yields_ = std::ranges::any_of(fresh_, [&](auto* c) { return own(*c) && idle(c); });
        std::erase_if(fresh_, idle);
    }

    void take(const SiteClaim& claim) {
        Followed next = d_.followed.value_or(Followed{});
        d_.moved = !d_.followed || next.endpoint != claim.endpoint;
        d_.another_history = false;
        next.endpoint = claim.endpoint;
        if (claim.epoch) next.epoch = claim.epoch;
        if (!claim.system.empty()) next.system = claim.system;
        if (!claim.counted_by.empty()) next.counted_by = claim.counted_by;
        d_.followed = std::move(next);
    }

    /// That its promotion ended well is all there is to see of it (L18a).
    const SiteClaim* promoted_unseen() const {
        for (const SiteClaim& c : claims_)
            if (terms_.unseen == c.endpoint && c.unconfirmed && c.mute) return &c;
        return nullptr;
    }

    /// Nothing was followed before (6): every site is heard first, and the highest epoch wins.
    void begin() {
        const bool all_known = std::ranges::all_of(claims_, &SiteClaim::judged);
        if (fresh_.empty() || (!all_known && !terms_.overdue)) return;
        const auto best = *std::ranges::max_element(
            fresh_, [](auto* a, auto* b) { return a->epoch.value_or(0) < b->epoch.value_or(0); });
        if (best->confirmed) take(*best);
        else d_.look.push_back(best->endpoint);
    }

    /// Two claims move nothing (2), unless a person has accepted the second one.
    void several() {
        for (auto* c : fresh_)
            if (terms_.accepted == c->endpoint && c->confirmed) return take(*c);
        for (auto* a : fresh_)
            if (std::ranges::any_of(fresh_, [&](auto* b) { return a != b && at_once(*a, *b); }))
                d_.primaries.push_back(a->endpoint);
        if (d_.primaries.empty())
            for (auto* a : fresh_) d_.look.push_back(a->endpoint);
    }

    void one(const SiteClaim& claim) {
        if (own(claim)) return take(claim);            // still there: remember the epoch that it has reached
        if (!claim.confirmed || !claim.serves) return; // what starts is followed once it serves
        const auto old = std::ranges::find_if(claims_, [&](auto& c) { return own(c); });
        const bool accepted = terms_.accepted == claim.endpoint || terms_.shared == claim.endpoint;
        if (old == claims_.end() || accepted || own_yields_) return take(claim);
        if (old->ended() && old->known && !old->back_unseen()) return take(claim); // (3)
        if (old->fresh || d_.another_history || !promoted(claim)) return;
        // The followed site said that it was primary after this one had begun to: no promotion has ended
        // that.
        if (old->claimed > claim.reign) {
            d_.primaries = {claim.endpoint, old->endpoint};
            std::ranges::sort(d_.primaries);
            return;
        }
        const Instant when = claim.since + terms_.hold; // (4)
        if (terms_.now >= when) take(claim);
        else d_.due = when;
    }

    /// An epoch grows only by a promotion: the same system with a higher one has been promoted since.
    /// Sentinels have no name for the system, and are known by who counts.
    bool promoted(const SiteClaim& c) const {
        const Followed& f = *d_.followed;
        const bool identified = !c.system.empty() || !c.counted_by.empty();
        const bool same = identified && c.system == f.system && c.counted_by == f.counted_by;
        return same && c.epoch && f.epoch && *c.epoch > *f.epoch;
    }

    /// The new history of the followed site is accepted when a standby elsewhere reports it, or when there is
    /// no other database (5). Else a person says which one counts.
    void accept_history() {
        const auto site = std::ranges::find_if(claims_, [&](auto& c) { return own(c); });
        bool others = false, reported = false;
        for (const SiteClaim& c : claims_) {
            if (own(c) || c.databases == 0) continue;
            others = true;
            // A position that has fallen back has no name that a standby could report.
            reported |= !site->fallen && std::ranges::any_of(c.copies, [&](auto& copy) {
                const bool tells = !copy.system.empty() || copy.epoch;
                return tells && copy.system == site->system && copy.epoch == site->epoch;
            });
        }
        for (auto* c : fresh_) d_.primaries.push_back(c->endpoint);
        if (!d_.primaries.empty()) d_.primaries.push_back(site->endpoint);
        if (!d_.primaries.empty() || (others && !reported)) return;
        d_.another_history = false;
        d_.followed = Followed{site->endpoint, site->epoch, site->system, site->counted_by};
    }

    FollowDecision d_;
    std::span<const SiteClaim> claims_;
    const FollowTerms& terms_;
    std::vector<const SiteClaim*> fresh_;
    bool own_fresh_ = false;  ///< the followed site claims now, whatever history it tells
    bool own_yields_ = false; ///< it says that it is primary, but takes no writes, and another one does
};

} // namespace

FollowDecision follow(const std::optional<Followed>& followed, std::span<const SiteClaim> claims,
                      const FollowTerms& terms) {
    return Following(followed, claims, terms).decide();
}

} // namespace fairway::policies
