#include "policies/zones/version.hpp"

#include <algorithm>

namespace fairway::policies {

std::uint32_t SerialLane::from(std::uint32_t serial) const {
    while (!has(serial)) ++serial;
    return serial;
}

bool is_later(std::uint32_t a, std::uint32_t b) { return static_cast<std::int32_t>(a - b) > 0; }

ZoneVersions with_content(const std::optional<ZoneVersions>& before, std::uint32_t content,
                          std::uint32_t written, std::uint32_t now, bool anew, SerialLane lane) {
    if (!before) return {{content, lane.from(written ? written : now)}};
    ZoneVersions all = *before;
    const bool told = all.heard.serial != 0;
    const bool raised = written && is_later(written, all.ours.serial);
    if (content == all.ours.content && !anew && !raised) return all;
    if (told && content == all.heard.content && !anew && is_later(all.heard.serial, all.ours.serial) &&
        !(written && is_later(written, all.heard.serial))) {
        all.ours = all.heard; // another name server was sooner
        return all;
    }
    const std::uint32_t highest =
        told && is_later(all.heard.serial, all.ours.serial) ? all.heard.serial : all.ours.serial;
    all.ours = {content, lane.from(written && is_later(written, highest) ? written : highest + 1)};
    return all;
}

ZoneVersions with_told(ZoneVersions all, ZoneVersion told, SerialLane lane) {
    if (all.heard.serial == 0 || !is_later(all.heard.serial, told.serial)) all.heard = told;
    if (told.content == all.ours.content) {
        if (is_later(told.serial, all.ours.serial)) all.ours = told;
    } else if (told.serial == all.ours.serial && all.ours.content > told.content) {
        all.ours.serial = lane.from(all.heard.serial + 1);
    }
    return all;
}

ZoneVersions with_taken(ZoneVersions all, std::uint32_t serial, bool move_past, SerialLane lane) {
    if (is_later(all.ours.serial, serial)) return all;
    if (all.heard.serial == 0 || is_later(serial, all.heard.serial)) all.heard = {0, serial};
    if (move_past) all.ours.serial = lane.from(all.heard.serial + 1);
    return all;
}

CopyVerdict judge_copy(const SecondarySerial& r) {
    const bool equal = r.serial == r.ours;
    if (!equal && !is_later(r.serial, r.ours)) return CopyVerdict::behind;
    if (r.served_by_peer || (equal && !r.reused)) return CopyVerdict::current;
    const bool knows_best = r.majority || r.has_decision || r.lane.has(r.serial);
    return knows_best ? CopyVerdict::move_past : CopyVerdict::foreign;
}

bool SerialBudget::spend(Instant now) {
    const Instant full = std::max(full_at_.value_or(now), now) + interval;
    if (full - now > burst * interval) return false;
    full_at_ = full;
    return true;
}

} // namespace fairway::policies
