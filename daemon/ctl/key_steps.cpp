#include "daemon/ctl/key_steps.hpp"

#include "policies/zones/keys.hpp"

#include <algorithm>
#include <array>

namespace fairway::ctl {

namespace {

using enum ZoneKey::State;
using load::KeyFile;

std::string hex(std::span<const std::uint8_t> octets) {
    std::string out;
    for (const auto o : octets) {
        constexpr std::string_view digits = "0123456789abcdef";
        out += {digits[o >> 4], digits[o & 15]};
    }
    return out;
}

std::set<std::string> ds_of(const KeyFile& file, const Name& zone,
                            std::initializer_list<ZoneKey::State> states) {
    std::set<std::string> all;
    for (const ZoneKey& k : file.keys)
        if (std::ranges::find(states, k.state) != states.end()) all.insert(ds_text(zone, k));
    return all;
}

std::string ds_list(const std::set<std::string>& words) {
    std::string all;
    for (const auto& w : words) all += (all.empty() ? "" : "; ") + w;
    return all;
}

bool has(const KeyFile& file, ZoneKey::State state) {
    return std::ranges::any_of(file.keys, [&](const ZoneKey& k) { return k.state == state; });
}

/// Whoever has not answered may still tell resolvers something else.
std::string silent(const std::vector<Shown>& servers, const char* which) {
    if (servers.empty()) return std::string("No name server of ") + which + " is known.";
    for (const Shown& s : servers)
        if (!s.answers) return s.server + " does not respond. It may still serve the old records.";
    return {};
}

std::uint32_t highest_ttl(const std::vector<Shown>& servers) {
    std::uint32_t ttl = 0;
    for (const Shown& s : servers) ttl = std::max(ttl, s.ttl);
    return ttl;
}

/// Waits until what is seen has been so for a whole TTL; `why` says what is missing. Done: the next step may
/// be taken.
Step hold(KeyFile& file, std::time_t now, std::uint32_t ttl, const std::string& why,
          const std::string& what) {
    if (!why.empty()) {
        const bool write = file.seen != 0;
        file.seen = 0;
        return {Step::Kind::waits, write, why};
    }
    const bool write = file.seen == 0;
    if (write) file.seen = now;
    const std::time_t until = file.seen + static_cast<std::time_t>(ttl);
    if (now >= until) return {Step::Kind::done, false, {}};
    return {Step::Kind::waits, write,
            what + " Resolvers may cache the old records until " + load::utc(until) +
                ". Run this command again after that."};
}

bool intersects(const std::set<std::string>& a, const std::set<std::string>& b) {
    return std::ranges::any_of(a, [&](const std::string& ds) { return b.contains(ds); });
}

/// All name servers of the zone serve the keys of the file, and use them as their states require. A second
/// signer only has to serve them. CDS records may be switched off.
std::string not_shown(const KeyFile& file, const Surroundings& around) {
    if (std::string why = silent(around.own, "the zone"); !why.empty()) return why;
    const auto keys = ds_of(file, around.zone, {published, active, retired, leaving});
    const auto signing = ds_of(file, around.zone, {active});
    const auto is_ours = [&](const Shown& s) { return intersects(s.signers, keys); };
    const bool any_ours = std::ranges::any_of(around.own, is_ours);
    for (const Shown& s : around.own) {
        const bool second_signer = any_ours && !s.signers.empty() && !is_ours(s);
        const bool served = std::ranges::includes(s.ds, keys);
        if (second_signer && !served)
            return s.server + " has another signer, and does not serve the keys of this file yet. Add their "
                              "DNSKEY records there.";
        if (!second_signer &&
            !(served && intersects(s.signers, signing) && (s.cds.empty() || s.cds == signing)))
            return s.server + " does not serve the keys of this file yet. Copy it there, and reload.";
    }
    return {};
}

/// Whether the DS record has the tag and the algorithm of one of these, whatever its digest.
bool names_a_key(const std::string& ds, const std::set<std::string>& keys) {
    const std::string key = ds.substr(0, ds.find(' ', ds.find(' ') + 1) + 1);
    return std::ranges::any_of(keys, [&](const std::string& k) { return k.starts_with(key); });
}

std::string describe_ds(const Shown& parent) {
    return parent.server + " has " +
           (parent.ds.empty() ? "no DS record" : "the DS record " + ds_list(parent.ds)) + ". ";
}

/// Every parent has a DS record of the new key, with any digests, and none of the old key. It may also have
/// those of a second signer's keys. A DS record that matches no served key is a mistake.
std::string not_taken_over(const KeyFile& file, const Surroundings& around) {
    if (std::string why = silent(around.above, "the parent zone"); !why.empty()) return why;
    const auto fresh = ds_of(file, around.zone, {active}), old = ds_of(file, around.zone, {retired});
    for (const Shown& parent : around.above) {
        std::set<std::string> wanted = fresh;
        bool has_fresh = false, has_wrong = false;
        for (const std::string& ds : parent.ds) {
            const bool served =
                std::ranges::any_of(around.own, [&](const Shown& s) { return s.ds.contains(ds); });
            if (!fresh.contains(ds) && (!served || names_a_key(ds, old))) has_wrong = true;
            else if (names_a_key(ds, fresh)) has_fresh = true;
            else wanted.insert(ds);
        }
        if (has_wrong || !has_fresh) return describe_ds(parent) + "Set it to " + ds_list(wanted) + ".";
    }
    return {};
}

std::string not_removed(const Surroundings& around) {
    if (std::string why = silent(around.above, "the parent zone"); !why.empty()) return why;
    for (const Shown& parent : around.above)
        if (!parent.ds.empty()) return describe_ds(parent) + "Remove it.";
    return {};
}

/// Records the TTL of DS records that resolvers may be caching now. Returns whether the file has changed.
bool note_ds_ttl(KeyFile& file, const Surroundings& around) {
    const std::uint32_t before = file.ds_ttl;
    const auto old = ds_of(file, around.zone, {has(file, retired) ? retired : active, leaving});
    for (const Shown& parent : around.above)
        if (std::ranges::any_of(parent.ds, [&](const std::string& ds) { return names_a_key(ds, old); }))
            file.ds_ttl = std::max({file.ds_ttl, parent.ttl, std::uint32_t{1}});
    return file.ds_ttl != before;
}

/// How long resolvers may hold the old DS record, or a signature of the old key.
std::uint32_t old_records_ttl(const KeyFile& file, const Surroundings& around) {
    constexpr std::uint32_t unseen_ds_ttl = 86400; // that of com, net and the root
    return std::max({file.ds_ttl ? file.ds_ttl : unseen_ds_ttl, highest_ttl(around.above),
                     static_cast<std::uint32_t>(around.longest_ttl)});
}

const std::string copy =
    " Copy the file to all name servers of the zone, reload them, and run this command again.";

Step publish(KeyFile& file, std::optional<std::uint8_t> algorithm) {
    const std::uint8_t present = std::ranges::find_if(file.keys, &ZoneKey::signs)->algorithm;
    ZoneKey key;
    const auto same_tag = [&](const ZoneKey& k) {
        return k.tag() == key.tag() || std::ranges::count(k.released, key.tag()) > 0;
    };
    do key = load::make_zone_key(algorithm.value_or(present));
    while (std::ranges::any_of(file.keys, same_tag)); // DS records are told apart by their tags
    file.keys.push_back(std::move(key));
    file.keys.back().state = published;
    file.seen = 0;
    return {Step::Kind::changed, true,
            "A new rollover has begun. The key " + std::to_string(file.keys.back().tag()) +
                " is published, and does not sign yet." + copy};
}

Step activate(KeyFile& file) {
    for (ZoneKey& k : file.keys) k.state = k.state == published ? active : retired;
    file.seen = 0;
    return {Step::Kind::changed, true,
            "The new key now signs the zone, and the old key still signs the DNSKEY records." + copy};
}

/// The remaining key names the removed ones, and those before them, so that a name server that has missed
/// steps or has an old state raises no alarm.
void drop_retired(KeyFile& file) {
    constexpr std::size_t most_remembered = 8;
    std::vector<std::uint16_t> released;
    for (const ZoneKey& k : file.keys) {
        if (k.state != retired) continue;
        released.insert(released.end(), k.released.begin(), k.released.end());
        released.push_back(k.tag());
    }
    if (released.size() > most_remembered) released.erase(released.begin(), released.end() - most_remembered);
    std::erase_if(file.keys, [](const ZoneKey& k) { return k.state == retired; });
    std::ranges::find_if(file.keys, &ZoneKey::signs)->released = std::move(released);
}

/// Records in each key whether the zone may now be unsigned. Returns whether the file has changed.
bool release_all(KeyFile& file, bool safe) {
    bool changed = false;
    for (ZoneKey& k : file.keys) {
        changed |= (std::erase(k.released, k.tag()) > 0) != safe;
        if (safe) k.released.push_back(k.tag());
    }
    return changed;
}

Step next_roll_step(KeyFile& file, const Surroundings& around, std::optional<std::uint8_t> algorithm) {
    if (has(file, leaving))
        return {Step::Kind::waits, false, "The zone is being unsigned, so its key cannot be rolled over."};
    if (!has(file, published) && !has(file, retired)) return publish(file, algorithm);
    if (has(file, published)) {
        Step s = hold(file, around.now, highest_ttl(around.own), not_shown(file, around),
                      "All name servers serve the new key.");
        return s.kind == Step::Kind::done ? activate(file) : s;
    }
    std::string why = not_shown(file, around);
    if (why.empty()) why = not_taken_over(file, around);
    Step s = hold(file, around.now, old_records_ttl(file, around), why,
                  "The parent zone has the DS record of the new key.");
    if (s.kind != Step::Kind::done) return s;
    drop_retired(file);
    file.seen = 0;
    file.ds_ttl = 0;
    return {Step::Kind::done, true,
            "The old key is removed, and the rollover is complete. Copy the file to all name servers of the "
            "zone, and reload them. Do not run this command again: it would begin another rollover."};
}

Step next_remove_step(KeyFile& file, const Surroundings& around) {
    if (!has(file, leaving)) {
        for (ZoneKey& k : file.keys)
            if (k.state == active) k.state = leaving;
        file.seen = 0;
        const bool has_cds = std::ranges::any_of(around.own, [](const Shown& s) { return !s.cds.empty(); });
        return {Step::Kind::changed, true,
                (has_cds ? "The zone now requests the removal of its DS record (RFC 8078)."
                         : "The zone publishes no CDS record, so remove its DS record at the registrar.") +
                    copy};
    }
    Step s = hold(file, around.now, old_records_ttl(file, around), not_removed(around),
                  "The parent zone has no DS record.");
    s.write |= release_all(file, s.kind == Step::Kind::done);
    if (s.kind == Step::Kind::done)
        s.next = "Resolvers no longer expect signatures. Copy the file to all name servers of the zone, and "
                 "reload them. Then remove `dnssec` from their configuration.";
    return s;
}

} // namespace

std::string ds_text(const Name& zone, const ZoneKey& key) {
    const auto ds = load::ds_data(zone, key);
    return std::to_string(key.tag()) + " " + std::to_string(key.algorithm) + " 2 " +
           hex(std::span(ds).subspan(4));
}

Step roll(KeyFile& file, const Surroundings& around, std::optional<std::uint8_t> algorithm) {
    const bool noted = note_ds_ttl(file, around);
    Step step = next_roll_step(file, around, algorithm);
    step.write |= noted;
    return step;
}

Step remove(KeyFile& file, const Surroundings& around) {
    const bool noted = note_ds_ttl(file, around);
    Step step = next_remove_step(file, around);
    step.write |= noted;
    return step;
}

void succeed(ZoneKey& key, const KeyFile& removed) {
    for (const ZoneKey& old : removed.keys)
        if (old.tag() != key.tag()) key.released.push_back(old.tag());
}

std::string stage_of(const KeyFile& file) {
    if (policies::is_removal_complete(file.keys))
        return "The key is released. Remove `dnssec` from the configuration, or sign the zone again with "
               "`key new`.";
    if (has(file, leaving)) return "The zone is being unsigned. Continue with `key remove`.";
    if (has(file, published)) return "A new key is published. Continue with `key roll`.";
    if (has(file, retired))
        return "The parent zone needs the DS record of the new key. Continue with `key roll`.";
    return "No rollover is in progress. `key roll` would begin one.";
}

} // namespace fairway::ctl
