#include "daemon/json/requests.hpp"

#include "config/comparison.hpp"
#include "config/load/node.hpp"
#include "config/title.hpp"
#include "policies/commands.hpp"

#include <algorithm>
#include <cmath>
#include <set>

namespace fairway::daemon {

using namespace policies;

namespace {

/// Bytes. A text is shown in tables, alarms and the log, and the protocol between nodes carries no more.
constexpr std::size_t longest_text = 1000;

/// Cuts between two characters of UTF-8, and marks the cut.
std::string truncated(std::string text) {
    constexpr std::string_view mark = "...";
    std::size_t end = longest_text - mark.size();
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
    return text.replace(end, text.npos, mark);
}

/// Reads the options of a command and remembers the first thing wrong; at the end no field may be left
/// unread. An option that is absent keeps its default.
class Fields {
  public:
    explicit Fields(const JsonValue& body) : body_(body) {}

    void text(const char* key, std::string& value, Need need = Need::optional) {
        if (std::string given = string(key); !given.empty()) value = std::move(given);
        else if (need == Need::required) wrong(std::string(key) + " is required");
    }
    void datacenter(const char* key, std::string& value, Need need) { text(key, value, need); }
    void tag(const char* key, std::string& value) { text(key, value); }
    /// As the model writes it: lower case, no final dot.
    void service(const char* key, std::string& value, Need need) {
        text(key, value, need);
        if (value.empty()) return;
        if (const auto parsed = Title::parse(value)) value = parsed->to_string();
        else wrong(value + " is not a domain name");
    }
    void address(const char* key, std::string& value) {
        text(key, value);
        if (const auto parsed = IpAddress::parse(value)) value = parsed->to_string();
        else if (!value.empty()) wrong("address must be an IP address, not " + value);
    }
    void scope(const Scope& value, Need need) {
        if (need == Need::required && value == Scope{}) wrong("name a datacenter, a service, both, or a tag");
    }
    void flag(const char* key, bool& value) {
        const JsonValue v = take(key);
        if (!v.is_null() && !v.is_flag()) wrong(std::string(key) + " must be true or false");
        value = body_.flag(key);
    }
    void duration(const char* key, Duration& value) {
        const std::string given = string(key);
        if (given.empty()) return;
        const auto d = parse_duration(given);
        if (!d || *d <= 0s) wrong(std::string(key) + " must be a duration such as 30m or 24h, not " + given);
        value = std::min(d.value_or(value), until_ended);
    }
    /// "30%", or a number from 0 to 1.
    void share(const char* key, double& value) {
        const JsonValue v = take(key);
        if (v.is_null() || (v.is_text() && v.text().empty())) return;
        const std::string said = v.text();
        const bool percentage = v.is_text() && said.ends_with('%');
        const auto number = percentage    ? parse_number(said.substr(0, said.size() - 1))
                            : v.is_text() ? std::nullopt
                                          : body_.number(key);
        value = number.value_or(0) / (percentage ? 100 : 1);
        if (!(value >= 0.001 && value <= 1))
            wrong(std::string(key) + " must be a percentage from 0.1% to 100%, such as 30%");
    }
    void weights(const char* key, Override::Weights& all) {
        const JsonValue v = take(key);
        for (const std::string& datacenter : v.keys()) {
            const double weight = v.at(datacenter).is_text() ? -1 : v.number(datacenter).value_or(-1);
            if (weight >= 0 && weight <= 1e6 && weight == std::floor(weight) &&
                datacenter.size() <= longest_text)
                all[datacenter] = static_cast<unsigned>(weight);
            else wrong("each weight must be a whole number from 0 to 1000000");
        }
        if (all.empty()) wrong(std::string(key) + " must be an object such as {\"east\": 90, \"west\": 10}");
    }

    std::string problem() {
        for (const auto& key : body_.keys())
            if (!known_.contains(key)) wrong("unknown field " + key);
        return problem_;
    }

  private:
    std::string string(const char* key) {
        const JsonValue v = take(key);
        if (!v.is_null() && !v.is_text()) wrong(std::string(key) + " must be a string");
        std::string value = v.is_text() ? v.text() : "";
        if (value.size() <= longest_text) return value;
        if (std::string_view(key) == "reason") return truncated(std::move(value));
        wrong(std::string(key) + " has more than " + std::to_string(longest_text) + " bytes");
        return value;
    }
    JsonValue take(const char* key) {
        known_.insert(key);
        return body_.at(key);
    }
    void wrong(std::string what) {
        if (problem_.empty()) problem_ = std::move(what);
    }
    const JsonValue& body_;
    std::set<std::string, std::less<>> known_;
    std::string problem_;
};

/// Finds the first name in a command that the configuration does not know.
struct NameCheck : OptionVisitor<NameCheck> {
    const Model& model;
    std::string unknown{};

    void service(const char*, const std::string& said, Need) {
        if (!unknown.empty() || said.empty() || model.known_title(said)) return;
        std::vector<std::string> known;
        for (const auto& s : model.services) known.push_back(s.name.to_string());
        unknown = model.find_datacenter(said) ? "`" + said + "` is a datacenter, not a service"
                                              : "there is no service " + nearest_of(said, known);
    }
    void datacenter(const char*, const std::string& said, Need) {
        if (!unknown.empty() || said.empty() || model.find_datacenter(said)) return;
        std::vector<std::string> known;
        for (const auto& d : model.datacenters) known.push_back(d.name);
        unknown = model.known_title(said) ? "`" + said + "` is a service, not a datacenter"
                                          : "there is no datacenter " + nearest_of(said, known);
    }
    void tag(const char*, const std::string& said) {
        if (!unknown.empty() || said.empty()) return;
        std::vector<std::string> known;
        for (const auto& s : model.services) known.insert(known.end(), s.tags.begin(), s.tags.end());
        if (std::ranges::count(known, said) == 0) unknown = "no service is tagged " + nearest_of(said, known);
    }
    void weights(const char* key, const Override::Weights& all) {
        for (const auto& [name, weight] : all) datacenter(key, name, Need::required);
    }
    static std::string nearest_of(const std::string& said, const std::vector<std::string>& known) {
        return load::with_nearest(said, std::vector<std::string_view>(known.begin(), known.end()));
    }
};

} // namespace

std::string unknown_name(const Command& command, const Model& model) {
    NameCheck check{{}, model};
    describe_command(check, command);
    return std::move(check.unknown);
}

std::optional<std::variant<Command, BadRequest>> read_command(std::string_view name, const JsonValue& body,
                                                              std::string operator_name) {
    const auto kinds = command_kinds();
    const auto kind = std::ranges::find(kinds, name, &CommandKind::route);
    if (kind == kinds.end()) return std::nullopt;
    Command command = kind->blank;
    command.operator_name = std::move(operator_name);
    Fields fields(body);
    describe_command(fields, command);
    if (auto problem = fields.problem(); !problem.empty()) return BadRequest{std::move(problem)};
    return command;
}

} // namespace fairway::daemon
