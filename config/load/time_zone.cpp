#include "config/load/time_zone.hpp"

#include "config/system/text_file.hpp"

#include <cctz/time_zone.h>
#include <cctz/zone_info_source.h>

#include <string_view>

/// cctz caches each name until the process ends, also if it failed to load. A reload must see an update of
/// tzdata, so read_time_zone() passes FILE@HASH, and this removes the hash of the contents again.
cctz_extension::ZoneInfoSourceFactory cctz_extension::zone_info_source_factory =
    [](const std::string& name, const auto& open) { return open(name.substr(0, name.rfind('@'))); };

namespace fairway::load {
namespace {

/// Lists the offsets from 1970 to 2100.
TimeZone offsets_of(const std::string& name, const cctz::time_zone& zone) {
    std::chrono::sys_seconds at{};
    const auto offset = [&] { return std::chrono::seconds(zone.lookup(at).offset); };
    TimeZone result{.name = name, .first = offset()};
    for (cctz::time_zone::civil_transition next; zone.next_transition(at, &next) && next.to.year() <= 2100;) {
        at = zone.lookup(next.to).trans;
        result.changes.emplace_back(at, offset());
    }
    return result;
}

/// Rejects a name that could lead out of the directory.
bool is_zone_name(std::string_view name) {
    constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/";
    return !name.starts_with('/') && name.find_first_not_of(letters) == std::string_view::npos;
}

} // namespace

std::shared_ptr<const TimeZone> read_time_zone(const std::string& name, std::string& why,
                                               const std::filesystem::path& directory) {
    const std::string file = (directory / name).string();
    const auto contents = is_zone_name(name) ? read_octets(file, Kinds::regular, why) : std::nullopt;
    if (!contents) {
        why = "there is no time zone `" + name + "` in " + directory.string();
        return nullptr;
    }
    cctz::time_zone zone;
    if (cctz::load_time_zone(file + '@' + std::to_string(std::hash<std::string>{}(*contents)), &zone))
        return std::make_shared<const TimeZone>(offsets_of(name, zone));
    why = file + " is not a time zone file (RFC 8536) without leap seconds";
    return nullptr;
}

} // namespace fairway::load
