#include "daemon/store/serials.hpp"

#include "config/fingerprint.hpp"
#include "config/record.hpp"
#include "daemon/base/replace_file.hpp"
#include "dns/plain_zone.hpp"
#include "dns/wire.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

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

} // namespace

Serials::Serials(const std::filesystem::path& directory) : file_(directory / "serials") {
    std::ifstream in(file_);
    for (std::string line, zone; std::getline(in, line);) { // the first one, with the format, is none
        std::istringstream words(line);
        policies::ZoneVersions v;
        if (words >> zone >> v.ours.content >> v.ours.serial >> v.heard.content >> v.heard.serial >> v.is_new)
            if (const auto name = Name::parse(zone)) all_[*name] = v;
    }
    saved_ = all_;
}

void Serials::number(Model& model, std::uint32_t now, bool anew) {
    for (std::size_t z = 0; z < model.zones.size(); ++z) {
        Zone& zone = model.zones[z];
        if (!zone.transfer.on()) continue;
        const auto before = all_.find(zone.name);
        const std::uint32_t content = fingerprint(dns::plain_zone(model, z).records);
        const policies::ZoneVersions v =
            policies::with_content(before == all_.end() ? std::nullopt : std::optional(before->second),
                                   content, serial_of(zone.records), now, anew && !zone.keys.empty());
        all_[zone.name] = v;
        if (v.ours.serial != serial_of(zone.records)) zone.records = with_serial(zone.records, v.ours.serial);
    }
}

bool Serials::put(const Name& zone, const policies::ZoneVersions& versions) {
    policies::ZoneVersions& ours = all_[zone];
    const bool changed = ours.ours != versions.ours;
    ours = versions;
    return changed;
}

bool Serials::told(const Name& zone, ZoneVersion by_another) {
    const auto v = all_.find(zone);
    return v != all_.end() && put(zone, policies::with_told(v->second, by_another));
}

bool Serials::taken(const Name& zone, std::optional<std::uint32_t> by_a_secondary, bool last) {
    const auto v = all_.find(zone);
    return v != all_.end() && put(zone, policies::with_taken(v->second, by_a_secondary, last));
}

std::string Serials::save() {
    if (all_ == saved_) return {};
    std::ostringstream text;
    text << "# Format 1. The serial numbers of zones that secondaries take. fairwayd writes this file.\n";
    for (const auto& [zone, v] : all_)
        text << zone.to_string() << ' ' << v.ours.content << ' ' << v.ours.serial << ' ' << v.heard.content
             << ' ' << v.heard.serial << ' ' << v.is_new << '\n';
    std::string why = replace_file(file_, text.str());
    if (why.empty()) saved_ = all_;
    return why;
}

} // namespace fairway::daemon
