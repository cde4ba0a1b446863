#include "policies/engine/record_sync.hpp"

#include "policies/service/database/shared_claim.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/start/active_site.hpp"

namespace fairway::policies {

RecordSet RecordSync::all(const State& engine) {
    const Model& model = *engine.model;
    RecordSet all;
    add_overrides(engine, all);
    add_latches(engine, all);
    for (const ServiceState& s : engine.services)
        if (s.followed) all.claims.push_back(shared_claim_of(s, model));
    if (!engine.votes) return all;
    all.documents.push_back(layout_document(engine));
    for (const ServiceState& s : engine.services) {
        if (auto progress = progress_document(s, model)) all.documents.push_back(std::move(*progress));
        if (!s.history.ends.empty()) all.documents.push_back(ends_document(s, model));
        if (std::string tag = freeze_tag(engine, s); !tag.empty())
            all.documents.push_back(frozen_document(s, model, std::move(tag)));
    }
    return all;
}

void RecordSync::take(NodeIndex from, const RecordSet& records, bool whole) {
    // The names of the datacenters come first, because the other records use them.
    for (const SharedDocument& document : records.documents)
        if (document.key.starts_with("names/")) take_layout(document);
    if (from != votes_.self()) {
        auto& sites = votes_.peers[from].active_sites;
        if (whole) sites.clear();
        for (const SharedDocument& d : records.documents) {
            if (!d.key.starts_with(active_site_key)) continue;
            const std::string title = d.key.substr(active_site_key.size());
            if (d.tag.empty()) sites.erase(title);
            else sites[title] = {name_now(engine_.other_names, d.tag), d.order};
            if (const auto s = model_.find_titled(title); s && !model_.unheard.empty()) engine_.mark(*s);
        }
    }
    if (from != votes_.self()) take_early_uses(from, records, whole);
    take_overrides(records.overrides, whole);
    take_latches(from, records.latches);
    for (const SharedClaim& claim : records.claims) take_claim(claim);
    take_documents(records, "frozen/", &RecordSync::take_frozen);
    take_documents(records, "ends/", &RecordSync::take_ends);
}

void RecordSync::take_early_uses(NodeIndex from, const RecordSet& records, bool whole) {
    auto& uses = votes_.peers[from].early_uses;
    if (whole) uses.clear();
    for (const SharedDocument& d : records.documents) {
        if (!d.key.starts_with(early_use_key)) continue;
        const std::pair endpoint(d.key.substr(early_use_key.size()), name_now(engine_.other_names, d.tag));
        if (d.order == 0) uses.erase(endpoint);
        else uses[endpoint] = static_cast<EarlyUse>(d.order);
        if (const auto s = model_.find_titled(endpoint.first)) engine_.mark(*s);
    }
}

/// Takes the documents whose key is `prefix` followed by the title of a service.
void RecordSync::take_documents(const RecordSet& records, std::string_view prefix, TakeDocument take_one) {
    for (const SharedDocument& document : records.documents)
        if (document.key.starts_with(prefix))
            if (const auto s = model_.find_titled(document.key.substr(prefix.size())))
                (this->*take_one)(*s, document);
}

} // namespace fairway::policies
