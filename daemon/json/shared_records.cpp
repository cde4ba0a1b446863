#include "daemon/json/shared_records.hpp"

#include "daemon/json/migrations.hpp"
#include "daemon/json/parts.hpp"
#include "policies/record_fields.hpp"

namespace fairway::daemon {

using namespace policies;
using parts::Json;

namespace {

struct FieldWriter {
    Json object = Json::object();

    void operator()(const auto&, field::NotStored, field::Slot) {}
    template<class T> void operator()(const T& value, field::Key key, field::Slot) {
        if constexpr (std::equality_comparable<T>)
            if (key.presence == field::Key::sparse && value == T{}) return;
        object[key.name] = of(value);
    }

    static Json of(const auto& value) { return value; }
    static Json of(const std::optional<std::uint64_t>& n) { return parts::maybe(n); }
    static Json of(const Stored& body) { return parts::json(body); }
    static Json of(Override::Kind kind) { return to_string(kind); }
    static Json of(Duration d) { return parts::whole_ms(d); }
    static Json of(WallTime t) { return t.time_since_epoch().count(); }
};

/// Throws Json::exception if a required field is missing or a field has another type.
struct FieldReader {
    const Json& object;
    bool with_marked;

    void operator()(auto&, field::NotStored, field::Slot) const {}
    void operator()(auto& value, field::Key key, field::Slot) const {
        const bool required = key.presence == field::Key::required;
        if (key.presence == field::Key::marked ? with_marked : required || object.contains(key.name))
            get(object.at(key.name), value);
    }

    static void get(const Json& j, auto& value) { j.get_to(value); }
    static void get(const Json& j, Stored& body) { body = parts::stored(j); }
    static void get(const Json& j, Duration& d) { d = std::chrono::milliseconds(j.get<std::int64_t>()); }
    static void get(const Json& j, WallTime& t) { t = WallTime(WallTime::duration(j.get<std::int64_t>())); }
    static void get(const Json& j, std::uint64_t& n) {
        if (!j.is_number_unsigned()) throw Json::other_error::create(501, "not an unsigned integer", &j);
        n = j.get<std::uint64_t>();
    }
    static void get(const Json& j, std::optional<std::uint64_t>& n) {
        if (!j.is_null()) get(j, n.emplace());
    }
    static void get(const Json& j, Override::Kind& kind) {
        for (int i = 0; i <= static_cast<int>(Override::last_kind); ++i)
            if (kind = static_cast<Override::Kind>(i); to_string(kind) == j.get<std::string>()) return;
        throw Json::other_error::create(501, "unknown kind of override", &j);
    }
};

Json fields_of(const auto& record) {
    FieldWriter writer;
    field::describe(writer, record);
    return std::move(writer.object);
}

template<class R> std::optional<R> record_in(const Json& object, bool with_marked = false) {
    try {
        R record;
        field::describe(FieldReader{object, with_marked}, record);
        return record;
    } catch (const Json::exception&) { return std::nullopt; }
}

std::string over(std::string_view before, const Json& fields) {
    Json all = parse_json(before);
    if (!all.is_object()) all = Json::object();
    all.update(fields);
    return parts::dump(all);
}

/// An older node rewrites a claim, and leaves its `marked` fields as they were. This text
/// identifies the claim that they belong to.
std::string marks_of(const SharedClaim& c) {
    return c.datacenter + " " + std::to_string(c.term) + " " + std::to_string(c.epoch.value_or(0));
}

} // namespace

std::string to_json(const Override& o) { return parts::dump(fields_of(o)); }
std::string shared_json(const Override& o, std::string_view before) { return over(before, fields_of(o)); }
std::string shared_json(const SharedLatch& l, std::string_view before) { return over(before, fields_of(l)); }
std::string shared_json(const SharedDocument& d, std::string_view) { return parts::dump(fields_of(d)); }
std::string shared_json(const RunbookRecord& r) { return parts::dump(fields_of(r)); }

std::string shared_json(const SharedClaim& c, std::string_view before) {
    Json fields = fields_of(c);
    fields["marks_of"] = marks_of(c);
    return over(before, fields);
}

std::optional<Override> override_record(std::string_view json) {
    return record_in<Override>(parse_json(json));
}
std::optional<SharedLatch> shared_latch(std::string_view json) {
    return record_in<SharedLatch>(parse_json(json));
}
std::optional<SharedDocument> shared_document(std::string_view json) {
    return record_in<SharedDocument>(parse_json(migrated(StoredKind::document, std::string(json))));
}
std::optional<RunbookRecord> runbook_record(std::string_view json) {
    return record_in<RunbookRecord>(parse_json(json));
}

std::optional<SharedClaim> shared_claim(std::string_view json) {
    const Json object = parse_json(json);
    const auto claim = record_in<SharedClaim>(object);
    const bool current = claim && object.value("marks_of", Json()) == marks_of(*claim);
    return current ? record_in<SharedClaim>(object, true) : claim;
}

} // namespace fairway::daemon
