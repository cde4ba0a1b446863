#include "daemon/ctl/names.hpp"

#include "config/encoding.hpp"
#include "config/load/idna.hpp"
#include "config/load/node.hpp"
#include "config/text.hpp"
#include "config/title.hpp"

#include <algorithm>
#include <sstream>
#include <string_view>

namespace fairway::ctl {

namespace {

bool is_in(const std::vector<std::string>& list, const std::string& word) {
    return std::ranges::find(list, word) != list.end();
}

std::string nobody(const std::string& word, const Names& names) {
    std::vector<std::string_view> known(names.services.begin(), names.services.end());
    known.insert(known.end(), names.datacenters.begin(), names.datacenters.end());
    return (names.datacenters.empty() ? "there is no service " : "there is no service or datacenter ") +
           load::with_nearest(word, known);
}

/// Whether `start` is the first label of the service, or more of them, as `status` prints a name without the
/// ending that all have. Either may have the family of a half behind it.
bool begins_name(const Title& start, const std::string& service) {
    const auto title =
        service.starts_with(start.name.to_string() + ".") ? Title::parse(service) : std::nullopt;
    return title && (!start.family || start.family == title->family);
}

/// The services that a word may stand for: the one of this name, else all that begin with these labels.
std::vector<std::string> services_of(const std::string& typed, const Names& names) {
    std::string why;
    const std::string word(trimmed(typed));
    const std::string ascii = load::ascii_name(word, why).value_or(word); // as resolvers ask for it
    const auto title = Title::parse(ascii);
    const std::string whole = title ? title->to_string() : ascii;
    if (is_in(names.services, whole)) return {whole};
    std::vector<std::string> all, begun;
    for (const std::string& s : names.services)
        if (means(whole, s)) all.push_back(s);
        else if (title && begins_name(*title, s)) begun.push_back(s);
    return all.empty() ? begun : all;
}

/// The datacenter that a word names, in any letter case. Empty: there is none.
std::string datacenter_of(const std::string& typed, const Names& names) {
    std::string word(trimmed(typed));
    if (is_in(names.datacenters, word)) return word;
    if (word.ends_with('.')) word.pop_back();
    const auto found = std::ranges::find(names.datacenters, lower_case(word),
                                         [](const std::string& d) { return lower_case(d); });
    return found == names.datacenters.end() ? "" : *found;
}

/// This tells a shortened name from a whole one, without the cost of the status.
bool is_outside_zones(Context& c, const std::string& word) {
    const std::string name = word.substr(0, word.find(' '));
    return c.client.get("/v1/explain?name=" + percent_encode(name)).body.at("wire").text("rcode") ==
           "REFUSED";
}

} // namespace

Names::Names(const daemon::JsonValue& report) {
    for (const auto& s : report.at("services").items()) services.push_back(s.text("name"));
    for (const auto& d : report.at("datacenters").items()) datacenters.push_back(d.text("name"));
    for (const auto& o : report.at("overrides").items()) { // of what the configuration may have lost
        const auto add = [](std::vector<std::string>& to, const std::string& name) {
            if (!name.empty() && !is_in(to, name)) to.push_back(name);
        };
        add(services, o.text("service"));
        add(datacenters, o.text("datacenter"));
    }
}

std::optional<Meant> meant(Context& c, const std::string& word, const Names& names) {
    const std::vector<std::string> found = services_of(word, names);
    const std::string datacenter = datacenter_of(word, names);
    const bool site = !datacenter.empty();
    if (found.empty() && !site) {
        c.terminal.error(nobody(word, names));
        return std::nullopt;
    }
    if (found.empty()) return Meant{"", datacenter};
    if (found.size() == 1 && !site) return Meant{found.front(), ""};
    // Both halves of one service are meant by its name.
    const auto title = Title::parse(found.front());
    if (!site && title &&
        std::ranges::all_of(found, [&](auto& s) { return means(title->name.to_string(), s); }))
        return Meant{title->name.to_string(), ""};
    std::string all = site ? "the datacenter " + word + " (--datacenter " + word + ")" : "";
    constexpr std::size_t enough = 3;
    for (std::size_t i = 0; i < std::min(found.size(), enough); ++i)
        all += (all.empty() ? "" : ", ") + found[i];
    c.terminal.error("`" + word + "` can mean " + all + (found.size() > enough ? " and others" : "") +
                     ". Use the full name");
    return std::nullopt;
}

std::optional<std::string> service_meant(Context& c, const std::string& word, Names names) {
    if (!datacenter_of(word, names).empty() && services_of(word, names).empty()) {
        c.terminal.error("`" + word +
                         "` is a datacenter, not a service. To list its services: fairwayctl status " + word);
        return std::nullopt;
    }
    names.datacenters.clear();
    const auto one = meant(c, word, names);
    return one ? std::optional(one->service) : std::nullopt;
}

bool is_known(const std::string& word, const Names& names) {
    return !datacenter_of(word, names).empty() || !services_of(word, names).empty();
}

int complete_datacenter(Context& c, const std::string& key) {
    const std::string typed(trimmed(c.text(key)));
    if (typed.empty()) return ok;
    std::optional<Names> names;
    std::string spelled;
    std::istringstream items(typed);
    for (std::string item; std::getline(items, item, ',');) {
        const std::string word = item.substr(0, item.find('='));
        const bool is_plain = word == lower_case(word) && !word.ends_with('.'); // It needs no status.
        if (daemon::JsonValue report; !is_plain && !names) {
            if (const int failed = read_report(c, report, false)) return failed;
            names.emplace(report);
        }
        const std::string known = is_plain ? "" : datacenter_of(word, *names);
        spelled += (spelled.empty() ? "" : ",") + (known.empty() ? word : known) + item.substr(word.size());
    }
    c.said[key] = spelled;
    return ok;
}

int complete_service(Context& c, const std::string& key) {
    for (const char* place : {"datacenter", "to"})
        if (const int failed = complete_datacenter(c, place)) return failed;
    const std::string word(trimmed(c.text(key)));
    if (word.empty()) return ok;
    c.said[key] = word;
    const bool may_be_whole = word.find('.') != std::string::npos;
    if (may_be_whole && !is_outside_zones(c, word)) return ok; // the daemon knows whole names
    daemon::JsonValue report;
    if (const int failed = read_report(c, report, false)) return failed;
    const Names names(report);
    if (may_be_whole && services_of(word, names).empty()) return ok;
    const auto service = service_meant(c, word, names);
    if (!service) return bad_input;
    c.said[key] = *service;
    return ok;
}

int complete_scope(Context& c) {
    if (const int failed = complete_datacenter(c, "where")) return failed;
    const std::string what = c.text("what"), where = c.text("where");
    if (what.empty()) return complete_service(c, "service");
    daemon::JsonValue report;
    if (const int failed = read_report(c, report, false)) return failed;
    const Names names(report);
    std::optional<Meant> one;
    if (where.empty()) one = meant(c, what, names);
    else if (!is_in(names.datacenters, where))
        return complain(c, is_known(where, names)
                               ? "`" + where + "` is a service, not a datacenter. Name the service first"
                               : "there is no datacenter " + where);
    else if (const auto service = service_meant(c, what, names)) one = Meant{*service, where};
    if (!one) return bad_input;
    const std::string site = where.empty() ? one->datacenter : where;
    for (const auto& [key, value] : {std::pair("service", one->service), std::pair("datacenter", site)}) {
        if (value.empty()) continue;
        if (!c.text(key).empty())
            return complain(c, "name the " + std::string(key) + " once: " + what + ", or --" + key);
        c.said[key] = value;
    }
    c.said.erase("what");
    c.said.erase("where");
    return complete_service(c, "service");
}

bool complete_reason(Context& c) {
    if (!c.text("reason").empty()) return true;
    c.said["reason"] = c.terminal.ask("Reason (shown in status and history): ");
    if (!c.text("reason").empty()) return true;
    c.terminal.error("A reason is required. Add --reason TEXT, which is shown in status and history.");
    return false;
}

} // namespace fairway::ctl
