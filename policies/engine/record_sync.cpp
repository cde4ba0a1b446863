#include "policies/engine/parts.hpp"

#include "policies/service/database/shared_claim.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/start/active_site.hpp"

namespace fairway::policies {
namespace {

/// Calls `f` for the documents whose key is `prefix` followed by the title of a service.
template<class F>
void each_document(const RecordSet& records, std::string_view prefix, const Model& model, F f) {
    for (const SharedDocument& document : records.documents)
        if (document.key.starts_with(prefix))
            if (const auto s = model.find_titled(document.key.substr(prefix.size()))) f(*s, document);
}

} // namespace

RecordSet RecordSync::all_records() const {
    RecordSet all;
    overrides().add_overrides(all);
    add_latches(all);
    for (const ServiceState& s : services())
        if (s.followed) all.claims.push_back(shared_claim_of(s, model()));
    if (!votes()) return all;
    all.documents.push_back(datacenter_names().layout_document());
    for (const ServiceState& s : services()) {
        if (auto progress = peer_switches().progress_document(s))
            all.documents.push_back(std::move(*progress));
        if (!s.history.ends.empty()) all.documents.push_back(peer_switches().ends_document(s));
        if (std::string tag = freeze_tag(s); !tag.empty())
            all.documents.push_back(frozen_document(s, std::move(tag)));
    }
    return all;
}

void RecordSync::take_records(NodeIndex from, const RecordSet& records, bool whole, Effects& out, Now now) {
    // The names of the datacenters come first, because the other records use them.
    for (const SharedDocument& document : records.documents)
        if (document.key.starts_with("names/")) datacenter_names().take_layout(document, out, now);
    if (from != votes().self()) {
        voting().take_active_sites(from, records, whole);
        voting().take_early_uses(from, records, whole);
    }
    overrides().take_overrides(records.overrides, whole, out, now);
    take_latches(from, records.latches, out, now);
    for (const SharedClaim& claim : records.claims) peer_claims().take_claim(claim, out, now);
    each_document(records, "frozen/", model(),
                  [&](ServiceIndex s, const SharedDocument& d) { take_frozen(s, d, now); });
    each_document(records, "ends/", model(), [&](ServiceIndex s, const SharedDocument& d) {
        peer_switches().take_ends(s, d, out, now);
    });
}

void RecordSync::join_cluster(Effects& out, Now now) {
    overrides().rename_overrides(datacenter_names().translation(), out, now);
    if (!votes()) return;
    voting().owe_announcement();
    out.message.records.documents.push_back(datacenter_names().layout_document());
    overrides().share_earlier_overrides(out);
}

void RecordSync::take_progress(const RecordSet& records, Now now) {
    each_document(records, "progress/", model(),
                  [&](ServiceIndex s, const SharedDocument& d) { peer_switches().take_step(s, d, now); });
}

} // namespace fairway::policies
