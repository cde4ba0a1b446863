#include "daemon/json/shared_records.hpp"

#include "daemon/json/parts.hpp"
#include "daemon/json/serialize.hpp"

namespace fairway::daemon {

using namespace policies;
using parts::Json;

namespace {

std::string over(std::string_view before, const Json& fields) {
    Json all = parse_json(before);
    if (!all.is_object()) all = Json::object();
    all.update(fields);
    return parts::dump(all);
}

template<class T, class F> std::optional<T> read(std::string_view text, F f) {
    const Json j = parse_json(text);
    if (j.is_discarded()) return std::nullopt;
    try {
        return f(j);
    } catch (const Json::exception&) { return std::nullopt; }
}

std::string marks_of(const SharedClaim& c) {
    return c.datacenter + " " + std::to_string(c.term) + " " + std::to_string(c.epoch.value_or(0));
}

} // namespace

std::string shared_json(const Override& o, std::string_view before) {
    return over(before, parse_json(to_json(o)));
}

std::string shared_json(const SharedLatch& l, std::string_view before) {
    return over(
        before,
        {{"service", l.service}, {"datacenter", l.datacenter}, {"moves", l.moves}, {"author", l.author}});
}

std::string shared_json(const SharedClaim& c, std::string_view before) {
    return over(before, {{"service", c.service},
                         {"datacenter", c.datacenter},
                         {"system", c.system},
                         {"counted_by", c.counted_by},
                         {"epoch", parts::maybe(c.epoch)},
                         {"term", c.term},
                         {"superseded", c.superseded},
                         {"rejoined", c.rejoined},
                         {"author", c.author},
                         // An older node rewrites the record, and leaves the three fields above as they were.
                         {"marks_of", marks_of(c)}});
}

std::string shared_json(const SharedDocument& d, std::string_view) {
    const Stored::Fields fields{{"key", {d.key}}, {"tag", {d.tag}}, {"order", {d.order}}, {"body", d.body}};
    return to_json(StoredService{d.key, {fields}});
}

std::optional<SharedDocument> shared_document(std::string_view json) {
    const auto all = stored_value(json);
    const Stored* order = all ? all->find("order") : nullptr;
    const Stored* body = all ? all->find("body") : nullptr;
    const auto* number = order ? std::get_if<std::uint64_t>(&order->value) : nullptr;
    if (!number || !body) return std::nullopt;
    return SharedDocument{all->text("key"), all->text("tag"), *number, *body};
}

std::string shared_json(const RunbookRecord& r) {
    return parts::dump({{"node", r.node},
                        {"process", r.process},
                        {"switch", r.switch_id},
                        {"step", r.step},
                        {"token", r.token},
                        {"limit_ms", parts::whole_ms(r.limit)},
                        {"runs", r.runs}});
}

std::optional<SharedLatch> shared_latch(std::string_view json) {
    return read<SharedLatch>(json, [](const Json& j) {
        return SharedLatch{j.at("service"), j.at("datacenter"),   j.at("moves"), {},
                           false,           j.value("author", "")};
    });
}

std::optional<SharedClaim> shared_claim(std::string_view json) {
    return read<SharedClaim>(json, [](const Json& j) {
        SharedClaim c{j.at("service"), j.at("datacenter"), j.at("system"), j.at("counted_by"), {},
                      j.at("term")};
        if (!j.at("epoch").is_null()) c.epoch = j.at("epoch").get<std::uint64_t>();
        if (j.value("marks_of", "") != marks_of(c)) return c;
        c.superseded = j.at("superseded");
        c.rejoined = j.at("rejoined");
        c.author = j.at("author");
        return c;
    });
}

std::optional<RunbookRecord> runbook_record(std::string_view json) {
    return read<RunbookRecord>(json, [](const Json& j) {
        return RunbookRecord{.node = j.at("node"),
                             .process = j.at("process"),
                             .switch_id = j.at("switch"),
                             .step = j.at("step"),
                             .token = j.at("token"),
                             .limit = std::chrono::milliseconds(j.at("limit_ms").get<std::int64_t>()),
                             .runs = j.at("runs")};
    });
}

} // namespace fairway::daemon
