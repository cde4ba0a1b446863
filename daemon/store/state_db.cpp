#include "daemon/store/state_db.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/json/value.hpp"
#include "policies/service/lasting.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace fairway::daemon {

using namespace policies;

namespace {

/// Services and members have a rowid, because their records exceed 1,000 octets: without one each takes an
/// overflow page, which every comparison of keys reads. The tables of an older file work as they are.
constexpr std::string_view state_schema = R"(
CREATE TABLE IF NOT EXISTS services(name TEXT PRIMARY KEY NOT NULL, record TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS members(key TEXT PRIMARY KEY NOT NULL, record TEXT NOT NULL, written INTEGER NOT NULL);
CREATE TABLE IF NOT EXISTS overrides(id TEXT PRIMARY KEY, record TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS aliases(record TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS incidents(record TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS learned(network TEXT PRIMARY KEY, record TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS numbers(name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS aside(place TEXT NOT NULL, key TEXT NOT NULL, record TEXT NOT NULL, PRIMARY KEY(place, key)) WITHOUT ROWID;
)";

/// Health is a hint after 60 s (L20); a member not written for a week is most likely no longer configured.
/// But the role that a database named last only grows old (L1a), however long nothing changes there.
constexpr std::chrono::milliseconds members_kept = std::chrono::days(7);

void forget_old_members(Database& db, WallTime now) {
    std::vector<std::string> old;
    Statement s(db, "SELECT key, record FROM members WHERE written < ?");
    s.bind(1, (now - members_kept).time_since_epoch().count());
    while (s.step())
        if (const auto record = member_record(s.text(1)); record && !record->named) old.push_back(s.text(0));
    for (const std::string& key : old) Statement(db, "DELETE FROM members WHERE key=?").bind(1, key).run();
}

/// A table of records, each a line of JSON behind its key.
struct Table {
    std::string_view name, key;
    std::string_view what; ///< for people
};
constexpr Table service_table{"services", "name", "services"}, override_table{"overrides", "id", "overrides"};

/// Reads the records of a table. Those that this version does not know come into `unknown`, by key.
template<class T, class Parse>
std::vector<T> records(Database& db, const std::string& select, std::map<std::string, std::string>& unknown,
                       const Parse& parse) {
    std::vector<T> all;
    Statement s(db, select);
    while (s.step()) {
        bool whole = true;
        if (std::optional<T> r = parse(s.text(1), whole)) all.push_back(std::move(*r));
        else whole = false;
        if (!whole) unknown.emplace(s.text(0), s.text(1));
    }
    return all;
}

/// One that a newer version wrote is read all the same: what is not known of it is left out.
std::optional<StoredService> known_service(std::string_view json, bool& whole) {
    auto record = service_record(json);
    whole = record && knows(record->fields());
    return record;
}

/// Hints (health, addresses of aliases, round trips): one that is not known is learned anew.
template<class T>
std::vector<T> hints(Database& db, std::string_view table, std::optional<T> (*parse)(std::string_view)) {
    std::map<std::string, std::string> unknown;
    return records<T>(db, "SELECT '', record FROM " + std::string(table), unknown,
                      [&](const std::string& text, bool&) { return parse(text); });
}

std::string select(const Table& t) {
    return "SELECT " + std::string(t.key) + ", record FROM " + std::string(t.name) + " ORDER BY 1";
}

std::string sentence(const Table& t, const std::map<std::string, std::string>& unknown) {
    std::string text = "state.db has " + std::string(t.what) +
                       " that this version does not know as a whole, because a newer one wrote them: ";
    for (const auto& [key, record] : unknown) text += (text.ends_with(": ") ? "" : ", ") + key;
    if (t.name == override_table.name) return text + ". They are not in force until the next upgrade";
    return text + ". The known parts are in force, and the rest is kept for the next upgrade";
}

void put_number(Database& db, std::string_view name, std::int64_t value) {
    Statement(db, "INSERT OR REPLACE INTO numbers(name,value) VALUES(?,?)")
        .bind(1, name)
        .bind(2, value)
        .run();
}

std::optional<std::int64_t> number(Database& db, std::string_view name) {
    Statement s(db, "SELECT value FROM numbers WHERE name=?");
    s.bind(1, name);
    return s.step() ? std::optional(s.number(0)) : std::nullopt;
}

void put_overrides(Database& db, const std::vector<Override>& all) {
    db.run("DELETE FROM overrides");
    Statement s(db, "INSERT INTO overrides(id,record) VALUES(?,?)");
    // One that has ended is kept beside the next of its kind and scope.
    for (const auto& o : all) s.bind(1, o.ended ? o.id + " " + o.instance : o.id).bind(2, to_json(o)).run();
}

void put_aliases(Database& db, const std::vector<AliasRecord>& all) {
    db.run("DELETE FROM aliases");
    Statement s(db, "INSERT INTO aliases(record) VALUES(?)");
    for (const auto& a : all) s.bind(1, to_json(a)).run();
}

void put_incidents(Database& db, const std::vector<std::string>& all) {
    db.run("DELETE FROM incidents");
    Statement s(db, "INSERT INTO incidents(record) VALUES(?)");
    for (const std::string& record : all) s.bind(1, record).run();
}

/// A read-only database of an earlier version lacks the table.
std::vector<std::string> read_incidents(Database& db) {
    std::vector<std::string> all;
    if (db.number("SELECT count(*) FROM sqlite_master WHERE name='incidents'") == 0) return all;
    Statement s(db, "SELECT record FROM incidents");
    while (s.step()) all.push_back(s.text(0));
    return all;
}

void put_learned(Database& db, const std::vector<LearnedRecord>& changed) {
    Statement put(db, "INSERT OR REPLACE INTO learned(network,record) VALUES(?,?)");
    Statement forget(db, "DELETE FROM learned WHERE network=?");
    for (const auto& r : changed) {
        const std::string network = r.network.to_string();
        if (r.sites.empty()) forget.bind(1, network).run();
        else put.bind(1, network).bind(2, to_json(r)).run();
    }
}

void put(Database& db, const StateWrite& w, std::int64_t now) {
    for (const auto& name : w.forgotten_services) {
        Statement(db, "DELETE FROM services WHERE name=?").bind(1, name).run();
        Statement(db, "DELETE FROM aside WHERE place='services' AND key=?").bind(1, name).run();
    }
    for (const auto& key : w.forgotten_members)
        Statement(db, "DELETE FROM members WHERE key=?").bind(1, key).run();
    Statement service(db,
                      "INSERT INTO services(name,record) VALUES(?1,?2) ON CONFLICT DO UPDATE SET record=?2");
    for (const auto& r : w.services) service.bind(1, r->service).bind(2, to_json(*r)).run();
    Statement member(db, "INSERT INTO members(key,record,written) VALUES(?1,?2,?3)"
                         " ON CONFLICT DO UPDATE SET record=?2, written=?3");
    for (const auto& r : w.members) member.bind(1, r.key).bind(2, to_json(r)).bind(3, now).run();
    if (w.overrides) put_overrides(db, *w.overrides);
    if (w.aliases) put_aliases(db, *w.aliases);
    if (w.incidents) put_incidents(db, *w.incidents);
    put_learned(db, w.learned);
    if (w.generation) put_number(db, "generation", static_cast<std::int64_t>(*w.generation));
    if (w.alive) put_number(db, "alive", w.alive->time_since_epoch().count());
    if (w.token) put_number(db, "token", static_cast<std::int64_t>(*w.token));
}

/// A version before this one did not know these; an upgrade has come since.
void take_back(Database& db) {
    const auto known = [](const std::string& place, const std::string& record) {
        bool whole = true;
        if (place == service_table.name) return known_service(record, whole) && whole;
        return place == override_table.name && override_record(record).has_value();
    };
    std::vector<std::array<std::string, 3>> back;
    Statement s(db, "SELECT place, key, record FROM aside");
    while (s.step())
        if (known(s.text(0), s.text(2))) back.push_back({s.text(0), s.text(1), s.text(2)});
    for (const auto& [place, key, record] : back) {
        const Table& t = place == service_table.name ? service_table : override_table;
        // Of a service the version in between has written something newer.
        Statement(db, "INSERT OR IGNORE INTO " + place + "(" + std::string(t.key) + ",record) VALUES(?,?)")
            .bind(1, key)
            .bind(2, record)
            .run();
        Statement(db, "DELETE FROM aside WHERE place=? AND key=?").bind(1, place).bind(2, key).run();
    }
}

using Unknown = std::map<std::string, std::string>; ///< records by key

Restored read_all(Database& db, Unknown& of_services, Unknown& of_overrides) {
    Restored r;
    r.services = records<StoredService>(db, select(service_table), of_services, known_service);
    r.overrides = records<Override>(db, select(override_table), of_overrides,
                                    [](const std::string& text, bool&) { return override_record(text); });
    r.members = hints<MemberRecord>(db, "members ORDER BY key", member_record);
    r.aliases = hints<AliasRecord>(db, "aliases", alias_record);
    r.learned = hints<LearnedRecord>(db, "learned", learned_record);
    r.generation = static_cast<std::uint64_t>(number(db, "generation").value_or(0));
    r.token = static_cast<std::uint64_t>(number(db, "token").value_or(0));
    if (const auto alive = number(db, "alive")) r.alive = WallTime(std::chrono::milliseconds(*alive));
    return r;
}

void keep_aside(Database& db, const Table& t, const Unknown& unknown) {
    Statement put(db, "INSERT OR REPLACE INTO aside(place,key,record) VALUES(?,?,?)");
    for (const auto& [key, record] : unknown) put.bind(1, t.name).bind(2, key).bind(3, record).run();
}

/// Adds the overrides that an earlier start has set aside.
void add_aside(Database& db, Unknown& of_overrides) {
    Statement s(db, "SELECT key, record FROM aside WHERE place=?");
    s.bind(1, override_table.name);
    while (s.step()) of_overrides.emplace(s.text(0), s.text(1));
}

/// Until when the version that wrote an override would keep it in force.
WallTime expiry_of(const std::string& record) {
    const JsonValue json = JsonValue::parse(record).value_or(JsonValue());
    if (json.flag("ended")) return {};
    constexpr double latest = 4e12; // milliseconds; the year 2096, which no clock arithmetic overflows
    const double expires = std::clamp(json.number("expires").value_or(latest), 0.0, latest);
    return WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(expires)));
}

Remembered told(Restored restored, const Unknown& of_services, Unknown of_overrides, WallTime now) {
    Remembered r{std::move(restored), {}};
    std::erase_if(of_overrides, [&](const auto& o) { return expiry_of(o.second) <= now; });
    for (const auto& [id, record] : of_overrides)
        r.unknown_until = std::max(r.unknown_until, expiry_of(record));
    if (!of_services.empty()) r.unknown.push_back(sentence(service_table, of_services));
    if (!of_overrides.empty()) r.unknown.push_back(sentence(override_table, of_overrides));
    return r;
}

}

StateDb::StateDb(const std::filesystem::path& file, WallTime now) : db_(file, "FULL"), opened_(now) {
    db_.run("PRAGMA wal_autocheckpoint=0"); // It would delay a commit. settle() follows each one.
    db_.run(std::string(state_schema));
    db_.has_format(format);
    forget_old_members(db_, now);
}

Remembered StateDb::read() {
    Unknown of_services, of_overrides;
    Transaction t(db_);
    take_back(db_);
    Restored restored = read_all(db_, of_services, of_overrides);
    keep_aside(db_, service_table, of_services);
    keep_aside(db_, override_table, of_overrides);
    add_aside(db_, of_overrides);
    t.commit();
    Remembered remembered = told(std::move(restored), of_services, std::move(of_overrides), opened_);
    remembered.incidents = read_incidents(db_);
    return remembered;
}

Remembered StateDb::read_as_it_lies(const std::filesystem::path& file, WallTime now) {
    Database db = Database::as_it_lies(file);
    Unknown of_services, of_overrides;
    Restored restored = read_all(db, of_services, of_overrides);
    Remembered remembered = told(std::move(restored), of_services, std::move(of_overrides), now);
    remembered.incidents = read_incidents(db);
    return remembered;
}

void StateDb::apply(std::span<const StateWrite> writes, WallTime now) {
    Transaction t(db_);
    for (const auto& w : writes) put(db_, w, now.time_since_epoch().count());
    t.commit();
}

} // namespace fairway::daemon
