#include "daemon/store/serials.hpp"

#include "config/fingerprint.hpp"
#include "config/record.hpp"
#include "config/text.hpp"
#include "daemon/base/replace_file.hpp"
#include "daemon/store/standing_text.hpp"
#include "dns/transfer/plain_zone.hpp"
#include "dns/wire/wire.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>
#include <unordered_map>
#include <utility>

namespace fairway::daemon {

using policies::ZoneVersion;

namespace {

constexpr std::size_t numbers = 20; // at the end of a SOA record's data, the serial first

/// Of all records but for the serial.
std::uint32_t fingerprint(const Records& records) {
    Fnv32 hash;
    for (std::size_t i = 0; i < records.size(); ++i) {
        const RecordView r = records[i];
        std::array<std::uint8_t, 6> head{};
        dns::put16(head.data(), r.type);
        dns::put32(head.data() + 2, r.ttl);
        hash.add(r.owner).add(head);
        const bool soa = r.type == rrtype::soa && r.rdata.size() > numbers;
        hash.add(soa ? r.rdata.first(r.rdata.size() - numbers) : r.rdata);
        if (soa) hash.add(r.rdata.last(numbers - 4));
    }
    return std::max(hash.value, 1U);
}

std::uint32_t serial_of(const Records& records) {
    for (std::size_t i = 0; i < records.size(); ++i)
        if (const RecordView r = records[i]; r.type == rrtype::soa && r.rdata.size() > numbers)
            return dns::get32(r.rdata.data() + r.rdata.size() - numbers);
    return 0;
}

Records with_serial(const Records& records, std::uint32_t serial) {
    Records out;
    for (std::size_t i = 0; i < records.size(); ++i) {
        const RecordView r = records[i];
        std::vector<std::uint8_t> data(r.rdata.begin(), r.rdata.end());
        if (r.type == rrtype::soa && data.size() > numbers)
            dns::put32(data.data() + data.size() - numbers, serial);
        out.append(*Name::from_wire(r.owner), r.type, r.ttl, data);
    }
    return out;
}

/// The names of services that have records, too.
std::set<Name> occupied_names(const Model& model) {
    std::unordered_map<std::string_view, const Name*> services;
    for (const Service& s : model.services) services.emplace(as_chars(s.name.wire()), &s.name);
    std::set<Name> occupied;
    for (const Zone& zone : model.zones)
        for (std::size_t i = 0; zone.transfer.on() && !services.empty() && i < zone.records.size(); ++i)
            if (const auto s = services.find(as_chars(zone.records[i].owner)); s != services.end())
                occupied.insert(*s->second);
    return occupied;
}

const dns::ZoneCopy* offered_copy(const dns::Snapshot& names, const Name& zone) {
    dns::FoldedName name;
    name.assign(zone.wire());
    const auto* taken = names.fixed->transfers ? names.fixed->transfers->find(name) : nullptr;
    return taken ? &taken->copy : nullptr;
}

} // namespace

Serials::Serials(const std::filesystem::path& directory) : file_(directory / "serials") {
    std::ifstream in(file_);
    std::string others;
    for (std::string line, zone; std::getline(in, line);) { // the first one, with the format, is none
        std::istringstream words(line);
        policies::ZoneVersions v;
        if (!(words >> zone >> v.ours.content >> v.ours.serial >> v.heard.content >> v.heard.serial)) {
            others += line + '\n';
        } else if (const auto name = Name::parse(zone)) {
            all_[*name] = v;
            policies::ZoneOffer last;
            if (int unused = 0; words >> unused >> last.digest >> last.serial) last_offers_[*name] = last;
        }
    }
    saved_offers_ = last_offers_;
    saved_ = inherited_ = all_;
    saved_decisions_ = decisions_ =
        std::make_shared<const policies::StandingDecisions>(parse_standing(others));
}

void Serials::take_services(const Model& model) {
    auto services = std::make_shared<Services>();
    services->model.datacenters = model.datacenters;
    for (const Zone& z : model.zones)
        services->model.zones.push_back(
            {.name = z.name, .records = {}, .transfer = {z.transfer.secondaries, z.transfer.allow, {}}});
    const ZoneIndex zones(model.zones);
    for (const Service& s : model.services)
        if (const auto z = zones.closest(s.name); z && model.zones[*z].transfer.on())
            services->model.services.push_back(s);
    services->occupied = occupied_names(model);
    services_ = std::move(services);
    lane_ = {};
    if (model.cluster) lane_ = {static_cast<std::uint32_t>(model.cluster.nodes.size()), model.cluster.self};
    else awaits_cluster_ = false;
}

void Serials::take_candidates(const Model& model, const policies::ZoneDigests& digests) {
    candidates_.clear();
    for (const Zone& zone : model.zones) {
        const auto digest = digests.find(zone.name);
        if (digest == digests.end() || !zone.transfer.on() || (zone.keys.empty() && !zone.key_fault.empty()))
            continue;
        candidates_[zone.name] = {digest->second.value(), verdict_on(zone.name, digest->second.value())};
    }
}

policies::OfferVerdict Serials::verdict_on(const Name& zone, std::uint64_t digest) const {
    return policies::judge_offer(zone, digest, status(zone).last, !withheld_.contains(zone), *view_);
}

policies::ZoneStatus Serials::status(const Name& zone) const {
    const bool transfers = candidates_.contains(zone);
    const auto last = last_offers_.find(zone);
    return {.transfers = transfers,
            .offers = transfers && !withheld_.contains(zone),
            .last = last == last_offers_.end() ? policies::ZoneOffer() : last->second};
}

/// Of a zone that is offered: whether it needs a new serial even if its records are the same.
bool Serials::needs_new_serial(const Zone& zone) {
    // No signature outlives the process. Those at the secondaries last for days, so a node that may have
    // outdated files does not replace them yet.
    const bool resigned = !view_->unconfirmed && announced_.insert(zone.name).second && !zone.keys.empty();
    const auto candidate = candidates_.find(zone.name);
    const auto known = all_.find(zone.name);
    if (candidate == candidates_.end() || known == all_.end()) return resigned;
    const std::uint32_t superseded = candidate->second.verdict.superseded;
    if (superseded == 0 || policies::is_later(known->second.ours.serial, superseded)) return resigned;
    known->second = policies::with_taken(known->second, superseded, false, lane_);
    return true;
}

/// A cluster that has never reported holds back only the first version. Later ones deny no name that an
/// earlier one had, and secondaries must go on getting failovers and signatures.
std::string Serials::why_withheld(const Model& model, const Zone& zone, const std::string& unknown) const {
    if (zone.keys.empty() && !zone.key_fault.empty()) return "it cannot be signed: " + zone.key_fault;
    if (zone.transfer.deferred) return "it is being signed";
    if (!zone.awaited_team.empty()) return "this node lacks names of the team " + zone.awaited_team;
    if (awaits_cluster_) return "this node is catching up with its cluster";
    if (const auto c = candidates_.find(zone.name);
        c != candidates_.end() && !c->second.verdict.withheld.empty())
        return c->second.verdict.withheld;
    const auto known = all_.find(zone.name);
    const bool first = known == all_.end() || known->second.ours.content == 0;
    return first && unknown.empty() ? policies::unheard_in_zone(model, zone) : unknown;
}

/// A withheld zone keeps its serial, so that secondaries keep their copy without asking for another.
void Serials::number(Model& model, std::size_t z, std::uint32_t now, bool anew) {
    Zone& zone = model.zones[z];
    const auto known = all_.find(zone.name);
    const auto before = known == all_.end() ? std::nullopt : std::optional(known->second);
    const std::uint32_t written = serial_of(zone.records);
    if (!zone.transfer.withheld || !before) {
        const std::uint32_t content =
            zone.transfer.withheld ? 0 : fingerprint(dns::plain_zone(model, z).records);
        all_[zone.name] = policies::with_content(before, content, written, now, anew, lane_);
    }
    if (const std::uint32_t serial = all_[zone.name].ours.serial; serial != written)
        zone.records = with_serial(zone.records, serial);
}

dns::SnapshotPtr Serials::compile(Model& model, const policies::ZoneDigests& digests, std::uint32_t now,
                                  const Build& build) {
    take_services(model);
    take_candidates(model, digests);
    withheld_.clear();
    for (std::size_t z = 0; z < model.zones.size(); ++z) {
        Zone& zone = model.zones[z];
        if (!zone.transfer.on()) continue;
        auto answers = policies::standing_answers(model, zone, *decisions_, services_->occupied);
        auto offer = policies::offer_answers(answers, offered_[zone.name].get());
        const std::string why = why_withheld(model, zone, offer ? "" : answers.unknown);
        zone.transfer.services = offer ? offer->services : std::move(answers.services);
        if (why.empty())
            offered_[zone.name] = std::make_shared<const policies::OfferedAnswers>(std::move(*offer));
        zone.transfer.withheld = !why.empty();
        if (!why.empty()) withheld_[zone.name] = why;
        number(model, z, now, why.empty() && needs_new_serial(zone));
    }
    dns::SnapshotPtr names = build(model);
    bool raised = false;
    for (std::size_t z = 0; z < model.zones.size(); ++z) {
        const dns::ZoneCopy* copy = offered_copy(*names, model.zones[z].name);
        const auto before = issued_.find(model.zones[z].name);
        if (!copy || before == issued_.end() || before->second.serial != copy->serial() ||
            before->second.digest == copy->digest())
            continue;
        number(model, z, now, true);
        raised = true;
    }
    if (raised) {
        names.reset(); // a large zone need not be in memory once more
        names = build(model);
    }
    for (const Zone& zone : model.zones)
        if (const dns::ZoneCopy* copy = offered_copy(*names, zone.name)) {
            issued_[zone.name] = {copy->serial(), copy->digest()};
            if (const auto c = candidates_.find(zone.name); c != candidates_.end())
                last_offers_[zone.name] =
                    policies::with_offer(status(zone.name).last, {c->second.digest, copy->serial()}, *view_);
        }
    return names;
}

bool Serials::is_inherited(const Name& zone) const {
    const auto before = inherited_.find(zone), now = all_.find(zone);
    return before != inherited_.end() && now != all_.end() && before->second.ours == now->second.ours;
}

Serials::Effect Serials::effect(const policies::StandingDecisions& from,
                                const policies::StandingDecisions& to) const {
    Effect result = Effect::none;
    if (!services_) return result;
    for (const Zone& zone : services_->model.zones) {
        if (!zone.transfer.on()) continue;
        const auto before = policies::standing_answers(services_->model, zone, from, services_->occupied);
        const auto after = policies::standing_answers(services_->model, zone, to, services_->occupied);
        if (!before.unknown.empty() && after.unknown.empty()) return Effect::completes;
        if (before != after) result = Effect::changes;
    }
    return result;
}

std::set<Name> Serials::outdated_zones(const policies::StandingDecisions& wanted) const {
    std::set<Name> zones;
    if (!services_) return zones;
    for (const Zone& zone : services_->model.zones)
        if (zone.transfer.on() &&
            policies::standing_answers(services_->model, zone, *decisions_, services_->occupied) !=
                policies::standing_answers(services_->model, zone, wanted, services_->occupied))
            zones.insert(zone.name);
    return zones;
}

bool Serials::follow(policies::StandingDecisions decisions) {
    const bool changes = effect(*decisions_, decisions) != Effect::none;
    decisions_ = std::make_shared<const policies::StandingDecisions>(std::move(decisions));
    return changes;
}

bool Serials::join_cluster() { return std::exchange(awaits_cluster_, false); }

bool Serials::compare(std::shared_ptr<const policies::ClusterView> view) {
    const bool confirmed = std::exchange(view_, std::move(view))->unconfirmed && !view_->unconfirmed;
    return !awaits_cluster_ && std::ranges::any_of(candidates_, [&](const auto& entry) {
        const auto& [zone, candidate] = entry;
        const policies::OfferVerdict verdict = verdict_on(zone, candidate.digest);
        return verdict.withheld != candidate.verdict.withheld ||
               (!withheld_.contains(zone) &&
                (verdict.superseded != 0 || (confirmed && !announced_.contains(zone))));
    });
}

bool Serials::put(const Name& zone, const policies::ZoneVersions& versions) {
    policies::ZoneVersions& ours = all_[zone];
    const bool changed = ours.ours != versions.ours;
    ours = versions;
    return changed;
}

bool Serials::told(const Name& zone, ZoneVersion by_another) {
    const auto v = all_.find(zone);
    return v != all_.end() && put(zone, policies::with_told(v->second, by_another, lane_));
}

bool Serials::taken(const Name& zone, std::uint32_t by_a_secondary, bool move_past) {
    const auto v = all_.find(zone);
    return v != all_.end() && put(zone, policies::with_taken(v->second, by_a_secondary, move_past, lane_));
}

std::string Serials::save() {
    if (all_ == saved_ && decisions_ == saved_decisions_ && last_offers_ == saved_offers_) return {};
    std::ostringstream text;
    text << "# Format 1. The serial numbers of zones that secondaries take. fairwayd writes this file.\n";
    for (const auto& [zone, v] : all_) { // the 1 has older versions ask the secondaries at their start
        text << zone.to_string() << ' ' << v.ours.content << ' ' << v.ours.serial << ' ' << v.heard.content
             << ' ' << v.heard.serial << " 1";
        if (const auto last = last_offers_.find(zone); last != last_offers_.end())
            text << ' ' << last->second.digest << ' ' << last->second.serial;
        text << '\n';
    }
    text << standing_text(*decisions_);
    std::string why = replace_file(file_, text.str());
    if (why.empty()) saved_ = all_, saved_decisions_ = decisions_, saved_offers_ = last_offers_;
    return why;
}

} // namespace fairway::daemon
