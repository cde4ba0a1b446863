#include "daemon/json/external_dns_words.hpp"

#include "config/json/parse.hpp"
#include "config/load/idna.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <map>
#include <stdexcept>

namespace fairway::daemon::external_dns {

namespace {

using Json = nlohmann::ordered_json;

/// Of the texts that are kept; docs/internals/formats.md lists what each number means.
constexpr int format = 1;

/// Throws std::runtime_error.
Json parse(std::string_view text) {
    Json j = parse_json(text);
    if (j.is_discarded()) throw std::runtime_error("this is no JSON of ExternalDNS");
    return j;
}

/// As Go finds it: in any case of its letters (encoding/json, Unmarshal).
const Json& at(const Json& j, std::string_view field) {
    static const Json nothing;
    if (!j.is_object()) return nothing;
    if (const auto exact = j.find(std::string(field)); exact != j.end()) return *exact;
    for (const auto& [key, value] : j.items())
        if (lower_case(key) == lower_case(field)) return value;
    return nothing;
}

std::string text(const Json& j) {
    if (j.is_null()) return "";
    if (!j.is_string())
        throw std::runtime_error("a text is needed in place of " + j.dump(-1, ' ', true).substr(0, 40));
    if (j.get_ref<const std::string&>().size() > longest_text)
        throw std::runtime_error("a text has more than " + std::to_string(longest_text) + " bytes");
    return j;
}

/// Properties are a list of names and values; a later version may have a mapping of them.
std::string property(const Json& all, std::string_view name) {
    if (all.is_object()) return text(at(all, name));
    for (const Json& p : all)
        if (text(at(p, "name")) == name) return text(at(p, "value"));
    return {};
}

/// Annotations external-dns.kubernetes.io/webhook-NAME come as webhook/NAME
/// (source/annotations/provider_specific.go, ProviderSpecificAnnotations).
unsigned weight(const Json& properties) {
    return policies::weight_asked(property(properties, "webhook/weight"),
                                  property(properties, "webhook/drain"));
}

/// The label says KIND/NAMESPACE/NAME (endpoint/labels.go, ResourceLabelKey).
std::string space(const Json& labels) {
    const std::string resource = text(at(labels, "resource"));
    const std::size_t first = resource.find('/'), last = resource.rfind('/');
    return first == last ? "" : resource.substr(first + 1, last - first - 1);
}

/// As a service has it; empty: no service is called so.
std::string name_of(const std::string& said) {
    std::string why;
    const auto name = load::parse_host(said, why);
    const std::string text = name && !name->is_root() ? name->to_string() : "";
    return text.find('\\') == text.npos ? text : "";
}

Record record(const Json& j) {
    if (!j.is_object()) throw std::runtime_error("a record is a JSON object");
    const std::string said = text(at(j, "dnsName")), type = text(at(j, "recordType"));
    if (said.empty() || type.empty()) throw std::runtime_error("a record has a dnsName and a recordType");
    Record r{.is = {.name = name_of(said), .type = type, .space = space(at(j, "labels")), .targets = {}}};
    r.is.weight = weight(at(j, "providerSpecific"));
    for (const Json& target : at(j, "targets")) {
        r.is.targets.push_back(text(target));
        if (std::string& t = r.is.targets.back(); t.ends_with('.')) t.pop_back();
    }
    std::string name = lower_case(said);
    if (name.ends_with('.')) name.pop_back();
    r.key = name + "\n" + type + "\n" + text(at(j, "setIdentifier"));
    r.json = j.dump(-1, ' ', false, Json::error_handler_t::replace);
    return r;
}

Record record_or_fault(const Json& j) {
    try {
        return record(j);
    } catch (const std::runtime_error& e) {
        constexpr std::size_t longest_name = 253;
        const Json& name = at(j, "dnsName");
        return {.key = name.is_string() ? name.get<std::string>().substr(0, longest_name) : "",
                .is = {},
                .json = {},
                .fault = e.what()};
    }
}

std::vector<Record> read(const Json& list, Record (*read_one)(const Json&) = record_or_fault) {
    if (!list.is_array() && !list.is_null()) // an empty list may be null in Go
        throw std::runtime_error("a list of records is needed");
    std::vector<Record> all;
    for (const Json& one : list) all.push_back(read_one(one));
    return all;
}

template<class F> auto tried(std::string& why, F read) -> std::optional<decltype(read())> {
    try {
        return read();
    } catch (const std::exception& e) { why = e.what(); }
    return std::nullopt;
}

} // namespace

std::optional<std::vector<Record>> records(std::string_view json, std::string& why) {
    return tried(why, [&] { return read(parse(json)); });
}

std::optional<Changes> changes(std::string_view json, std::string& why) {
    return tried(why, [&] {
        const Json j = parse(json);
        if (!j.is_object()) throw std::runtime_error("changes are a JSON object");
        Changes c{read(at(j, "delete")), read(at(j, "create"))};
        std::ranges::move(read(at(j, "updateOld")), std::back_inserter(c.gone));
        std::ranges::move(read(at(j, "updateNew")), std::back_inserter(c.set));
        const auto faulty = [](const Record& r) { return !r.fault.empty(); };
        std::ranges::copy_if(c.set, std::back_inserter(c.unusable), faulty);
        std::erase_if(c.set, faulty);
        std::erase_if(c.gone, faulty);
        return c;
    });
}

std::string list(const std::vector<Record>& records) {
    std::string text = "[";
    for (const Record& r : records) text += (text.size() > 1 ? ",\n" : "\n") + r.json;
    return text + "\n]";
}

std::string filter(const std::vector<std::string>& domains) { return Json{{"include", domains}}.dump(); }

std::vector<Record> with(const std::vector<Record>& records, const Changes& changes) {
    std::map<std::string_view, const Record*> all;
    for (const Record& r : records) all.insert_or_assign(all.end(), r.key, &r);
    for (const Record& r : changes.gone) all.erase(r.key);
    for (const Record& r : changes.set) all[r.key] = &r;
    std::vector<Record> now;
    now.reserve(all.size());
    for (const auto& [key, r] : all) now.push_back(*r);
    return now;
}

std::string kept_text(const std::vector<Record>& records) {
    return "{\"format\": " + std::to_string(format) + ", \"records\": " + list(records) + "}\n";
}

std::optional<std::vector<Record>> kept_records(std::string_view text, std::string& why) {
    return tried(why, [&] {
        const Json j = parse(text);
        const Json &number = at(j, "format"), &all = at(j, "records");
        if (!number.is_number_integer() || !all.is_array()) throw std::runtime_error("it is damaged");
        if (number.get<int>() > format)
            throw std::runtime_error("a later version of fairwayd has written it");
        return read(all, record);
    });
}

} // namespace fairway::daemon::external_dns
