#include "config/load/teams/records.hpp"

#include "config/load/zones/zone_file.hpp"

#include <algorithm>
#include <array>

namespace fairway::load {
namespace {

/// A CA may retry within seconds after a client has added a second value.
constexpr std::uint32_t team_challenge_ttl = 1;

/// Other types would delegate a name, redirect a subtree or interfere with DNSSEC.
bool is_record_type_for_teams(std::uint16_t type) {
    using namespace rrtype;
    return std::ranges::count(std::array{a, aaaa, cname, txt, mx, srv, caa, https, svcb}, type) > 0;
}

/// Why the record cannot stand beside the others and the service; empty: it can.
std::string record_collision(const RecordView& record, const Records& others, const TeamRecordSources& from) {
    const bool is_cname = record.type == rrtype::cname;
    if (from.service && (is_cname || record.type == rrtype::a || record.type == rrtype::aaaa))
        return "a service cannot have A, AAAA or CNAME records of its own";
    if (from.service &&
        std::ranges::any_of(from.service->endpoints, [](auto& e) { return e.cname.has_value(); }))
        return "a service with a `cname` cannot have records";
    for (std::size_t i = 0; i < others.size(); ++i) {
        const RecordView other = others[i];
        if (other.type == record.type && std::ranges::equal(other.rdata, record.rdata))
            return "this record is given twice";
        if (is_cname || other.type == rrtype::cname) return "a name with a CNAME cannot have other records";
        if (other.type == record.type && other.ttl != record.ttl)
            return "all records of one type must have the same TTL";
    }
    return {};
}

/// A zone file ends a record at a `;` that is neither quoted nor escaped.
bool has_comment(std::string_view text) {
    bool quoted = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '\\') ++i;
        else if (text[i] == '"') quoted = !quoted;
        else if (text[i] == ';' && !quoted) return true;
    }
    return false;
}

} // namespace

Records read_team_records(const Name& name, const Name& zone, const TeamRecordSources& from,
                          DottedNames& dotted, Diagnostics& diagnostics, TeamProblems& problems) {
    using enum TeamProblem::Kind;
    Records records;
    const auto read = [&](const std::string& text, const std::shared_ptr<const std::string>& pointer) {
        ZoneBuilder one(zone, diagnostics, &dotted);
        // The generic form would bypass the checks of the data, and a secondary rejects the whole zone for
        // one malformed record.
        if (text.find("\\#") != std::string::npos)
            problems.push_back({denied, *pointer, "a team may not use the generic form `\\#`"});
        else read_record_line(name.to_string() + ". " + text, pointer, 0, 0, one);
        if (one.records().empty()) return;
        const RecordView record = one.records()[0];
        if (!is_record_type_for_teams(record.type))
            problems.push_back(
                {denied, *pointer,
                 "a team may have only A, AAAA, CNAME, TXT, MX, SRV, CAA, HTTPS and SVCB records"});
        else if (std::string why = record_collision(record, records, from); !why.empty())
            problems.push_back({invalid, *pointer, std::move(why)});
        else records.append(name, record.type, record.ttl, record.rdata);
    };
    if (from.list && !from.list->is_sequence())
        problems.push_back(
            {invalid, "/records", "`records` must be a list, but it is " + from.list->describe()});
    if ((from.list ? from.list->items.size() : 0) + from.entry.challenges.size() >
        most_records_of_team_name) {
        problems.push_back(
            {conflict, "/records",
             "a name may have at most " + std::to_string(most_records_of_team_name) + " records"});
        return records;
    }
    for (const Node& item : from.list ? std::span(from.list->items) : std::span<const Node>()) {
        const std::size_t known = records.size() + problems.size() + diagnostics.errors();
        if (item.is_scalar() && has_comment(item.text))
            problems.push_back({invalid, item.place().file,
                                "a `;` outside of quotes would end the record. Put its text in quotes"});
        else if (item.is_scalar()) read(item.text, item.file);
        if (records.size() + problems.size() + diagnostics.errors() == known)
            problems.push_back(
                {invalid, item.place().file, "a record must be a text such as \"300 TXT hello\""});
    }
    const auto nowhere = std::make_shared<const std::string>();
    for (const auto& [value, expires] : from.entry.challenges)
        read(std::to_string(team_challenge_ttl) + " TXT \"" + value + "\"", nowhere);
    return records;
}

} // namespace fairway::load
