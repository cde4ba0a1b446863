// Records of the state store: written, and read back exactly as they were.
#include "daemon/json/migrations.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/writer.hpp"

#include <array>

#include <cmath>

namespace fairway::daemon {

using namespace policies;
using namespace parts;

namespace {

std::int64_t ms(WallTime t) { return t.time_since_epoch().count(); }
WallTime wall(const Json& j) { return WallTime(std::chrono::milliseconds(j.get<std::int64_t>())); }

template<class T> std::optional<T> opt(const Json& j) {
    return j.is_null() ? std::nullopt : std::optional<T>(j.get<T>());
}

/// Of an optional field.
std::optional<WallTime> moment(const Json& j, const char* field) {
    const auto found = j.find(field);
    return found == j.end() || found->is_null() ? std::nullopt : std::optional(wall(*found));
}

std::vector<IpAddress> addresses_of(const Json& texts) {
    std::vector<IpAddress> all;
    for (const auto& text : texts.get<std::vector<std::string>>())
        if (auto address = IpAddress::parse(text)) all.push_back(*address);
    return all;
}

/// The role that a database named last.
std::optional<MemberRecord::Named> named_of(const Json& j) {
    const auto found = j.find("named");
    if (found == j.end() || found->is_null()) return std::nullopt;
    const Json& n = *found;
    return MemberRecord::Named{.role = n.at("role") == "primary" ? Role::primary : Role::standby,
                               .claims = n.at("claims"),
                               .system = n.at("system"),
                               .counted_by = n.at("counted_by"),
                               .epoch = opt<std::uint64_t>(n.at("epoch")),
                               .until = moment(n, "until"),
                               .reign = moment(n, "reign"),
                               .claimed = moment(n, "claimed"),
                               .paused = n.value("paused", false)};
}

Json named(const std::optional<MemberRecord::Named>& n) {
    if (!n) return nullptr;
    return {{"role", n->role == Role::primary ? "primary" : "standby"},
            {"claims", n->claims},
            {"system", n->system},
            {"counted_by", n->counted_by},
            {"epoch", maybe(n->epoch)},
            {"until", maybe_ms(n->until)},
            {"reign", maybe_ms(n->reign)},
            {"claimed", maybe_ms(n->claimed)},
            {"paused", n->paused}};
}

std::optional<MemberRecord::Sample> sample_of(const Json& j) {
    const auto found = j.find("sample");
    if (found == j.end() || found->is_null()) return std::nullopt;
    return MemberRecord::Sample{.position = found->at("position"),
                                .log = found->at("log"),
                                .at = wall(found->at("at")),
                                .handed_over = wall(found->at("handed_over"))};
}

Json sample_json(const MemberRecord::Sample& s) {
    return {{"position", s.position}, {"log", s.log}, {"at", ms(s.at)}, {"handed_over", ms(s.handed_over)}};
}

MemberRecord member_of(const Json& j) {
    return {.key = j.at("key"),
            .decided = j.value("decided", true),
            .up = j.at("up"),
            .since = wall(j.at("since")),
            .passes = j.at("passes"),
            .fails = j.at("fails"),
            .run_since = wall(j.at("run_since")),
            .requirements_hold = opt<bool>(j.at("requirements_hold")),
            .keeps_up = opt<bool>(j.at("keeps_up")),
            .degraded = j.value("degraded", false),
            .weight = opt<double>(j.value("weight", Json(nullptr))),
            .named = named_of(j),
            .proved = j.value("proved", true),
            .excused = j.value("excused", false),
            .reports_missing = j.value("reports_missing", false),
            .standing_error = parse_reason(j.value("standing_error", "")),
            .sample = sample_of(j),
            .isolated = j.value("isolated", false)};
}

AliasRecord alias_of(const Json& j) {
    AliasRecord r{j.at("service"), j.at("datacenter"), j.at("name"), addresses_of(j.at("addresses")),
                  j.value("deleted", false)};
    for (const Json& host : j.value("hosts", Json::array()))
        r.hosts[host.at("name")] = addresses_of(host.at("addresses"));
    r.own = addresses_of(j.value("own", Json::array()));
    r.routed_host = j.value("routed_host", "");
    r.uid = j.value("uid", "");
    r.recreated = j.value("recreated", false);
    return r;
}

LearnedRecord learned_of(const Json& j) {
    const auto network = Prefix::parse(j.at("network").get<std::string>());
    if (!network) throw Json::other_error::create(501, "no network", &j);
    LearnedRecord r{*network, {}};
    for (const Json& s : j.at("sites")) {
        r.sites.push_back({s.at("datacenter"), s.at("mean_ms"), s.at("weight"), wall(s.at("at")),
                           opt<unsigned>(s.at("used_ms"))});
        for (const Json& sample : s.value("samples", Json::array()))
            r.sites.back().median.add(sample.at(0), sample.at(1));
    }
    return r;
}

Json learned(const LearnedRecord& r) {
    Json sites = Json::array();
    for (const auto& s : r.sites)
        sites.push_back({{"datacenter", s.datacenter},
                         {"mean_ms", s.mean_ms},
                         {"weight", s.weight},
                         {"at", ms(s.at)},
                         {"used_ms", maybe(s.used_ms)}});
    return {{"network", r.network.to_string()}, {"sites", sites}};
}

void write_packed(JsonWriter& out, const Packed& packed) {
    packed.replay([&]<class T>(T piece) {
        if constexpr (std::is_same_v<T, Packed::FieldName>) out.key(piece.text);
        else if constexpr (!std::is_same_v<T, Packed::Bracket>) out.value(piece);
        else if (piece == T::list || piece == T::fields) out.open(static_cast<char>(piece));
        else out.close(static_cast<char>(piece));
    });
}

template<class F> auto read(std::string_view text, F f) -> std::optional<decltype(f(Json()))> {
    const Json j = parse_json(text);
    if (j.is_discarded()) return std::nullopt;
    try {
        return f(j);
    } catch (const Json::exception&) { return std::nullopt; }
}

}

namespace parts {

Json json(const Stored& s) {
    const auto written = [](const auto& v) -> Json {
        using T = std::decay_t<decltype(v)>;
        if constexpr (std::is_same_v<T, Stored::List>) {
            Json list = Json::array();
            for (const Stored& one : v) list.push_back(json(one));
            return list;
        } else if constexpr (std::is_same_v<T, Stored::Fields>) {
            Json object = Json::object();
            for (const Stored::Field& f : v) object[f.name] = json(f.value);
            return object;
        } else return v;
    };
    return std::visit(written, s.value);
}

Stored stored(const Json& j) {
    switch (j.type()) {
    case Json::value_t::boolean: return {j.get<bool>()};
    case Json::value_t::number_integer: return {j.get<std::int64_t>()};
    case Json::value_t::number_unsigned: return {j.get<std::uint64_t>()};
    case Json::value_t::number_float: return {j.get<double>()};
    case Json::value_t::string: return {j.get<std::string>()};
    case Json::value_t::array: {
        Stored::List list;
        for (const Json& one : j) list.push_back(stored(one));
        return {std::move(list)};
    }
    case Json::value_t::object: {
        Stored::Fields fields;
        for (const auto& [name, value] : j.items()) fields.push_back({name, stored(value)});
        return {std::move(fields)};
    }
    default: return {nullptr};
    }
}

std::string dump(const Json& j) { return j.dump(-1, ' ', false, Json::error_handler_t::replace); }

std::int64_t whole_ms(Duration d) { return std::chrono::floor<std::chrono::milliseconds>(d).count(); }

Json maybe_ms(const std::optional<WallTime>& t) { return t ? Json(ms(*t)) : Json(nullptr); }

Json addresses(const std::vector<IpAddress>& all) {
    Json list = Json::array();
    for (const auto& a : all) list.push_back(a.to_string());
    return list;
}

}

std::string to_json(const StoredService& r) {
    JsonWriter out(2048);
    write_packed(out, r.packed);
    return out.take();
}

std::string to_json(const MemberRecord& r) {
    return JsonWriter(1024)
        .open('{')
        .field("key", r.key)
        .field("decided", r.decided)
        .field("up", r.up)
        .field("since", ms(r.since))
        .field("passes", r.passes)
        .field("fails", r.fails)
        .field("run_since", ms(r.run_since))
        .field("requirements_hold", r.requirements_hold)
        .field("keeps_up", r.keeps_up)
        .field("degraded", r.degraded)
        .field("weight", r.weight)
        .field("named", named(r.named))
        .field("proved", r.proved)
        .field("excused", r.excused)
        .field("reports_missing", r.reports_missing)
        .field("standing_error", r.standing_error ? to_string(*r.standing_error) : "")
        .field("sample", r.sample ? sample_json(*r.sample) : Json(nullptr))
        .field("isolated", r.isolated)
        .close('}')
        .take();
}

std::string to_json(const AliasRecord& r) {
    Json j{{"service", r.service},
           {"datacenter", r.datacenter},
           {"name", r.name},
           {"addresses", addresses(r.addresses)}};
    if (r.deleted) j["deleted"] = true;
    if (!r.uid.empty()) j["uid"] = r.uid;
    if (r.recreated) j["recreated"] = true;
    if (!r.routed_host.empty()) j["routed_host"] = r.routed_host;
    for (const auto& [host, has] : r.hosts)
        j["hosts"].push_back({{"name", host}, {"addresses", addresses(has)}});
    if (!r.own.empty()) j["own"] = addresses(r.own);
    return dump(j);
}

std::string to_json(const LearnedRecord& r) {
    const auto brief_number = [](float x) { return std::round(double{x} * 1000) / 1000; };
    Json j = learned(r);
    for (std::size_t i = 0; i < r.sites.size(); ++i)
        for (const Median::Sample& s : r.sites[i].median.samples())
            j["sites"][i]["samples"].push_back({brief_number(s.value), brief_number(s.weight)});
    return dump(j);
}

std::string intake_json(std::size_t measurements, const std::map<Prefix, SampleUse>& networks, bool frozen) {
    Json uses = Json::array();
    std::array<std::size_t, 4> counts{};
    for (const auto& [network, use] : networks) {
        uses.push_back(
            {{"network", network.to_string()}, {"use", sample_uses[static_cast<std::size_t>(use)]}});
        ++counts[static_cast<std::size_t>(use)];
    }
    return dump({{"accepted", true},
                 {"message", intake_text(measurements, counts, frozen)},
                 {"details", Json::array()},
                 {"frozen", frozen},
                 {"networks", uses}});
}

std::string to_json(const std::vector<LearnedRecord>& known) {
    Json all = Json::array();
    for (const LearnedRecord& r : known) {
        Json one = learned(r);
        for (std::size_t i = 0; i < r.sites.size(); ++i) {
            one["sites"][i]["at"] = to_string(r.sites[i].at);
            one["sites"][i]["median_ms"] = std::round(r.sites[i].median.value() * 1000) / 1000;
        }
        all.push_back(std::move(one));
    }
    return dump({{"networks", all}});
}

std::optional<StoredService> service_record(std::string_view json) {
    return read(migrated(StoredKind::service, std::string(json)), [](const Json& j) {
        return StoredService{j.at("service").get<std::string>(), stored(j)};
    });
}
std::optional<MemberRecord> member_record(std::string_view json) {
    return read(migrated(StoredKind::member, std::string(json)), member_of);
}
std::optional<AliasRecord> alias_record(std::string_view json) { return read(json, alias_of); }
std::optional<LearnedRecord> learned_record(std::string_view json) {
    return read(migrated(StoredKind::learned, std::string(json)), learned_of);
}

std::string_view step_name(Hook::Step step) {
    static constexpr std::array<std::string_view, 8> words{"prepare", "fence",    "promote", "after_failover",
                                                           "rejoin",  "failback", "unfence", "preflight"};
    return words.at(static_cast<std::size_t>(step));
}

} // namespace fairway::daemon
