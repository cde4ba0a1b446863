#include "tests/sim/offered.hpp"

#include <algorithm>
#include <iomanip>
#include <set>
#include <sstream>
#include <stdexcept>

namespace fairway::sim {

namespace {

using Kind = policies::Override::Kind;

/// The arguments of one command line. Reading an option removes it, so that unknown ones are left over.
class CommandLine {
  public:
    explicit CommandLine(const std::string& line) {
        std::istringstream in(line);
        for (std::string word; in >> std::quoted(word, '\'');) words_.push_back(word);
    }

    bool flag(const std::string& name) { return std::erase(words_, "--" + name) > 0; }

    std::string option(const std::string& name) {
        const auto at = std::ranges::find(words_, "--" + name);
        if (words_.end() - at < 2) return {};
        std::string value = *(at + 1);
        words_.erase(at, at + 2);
        return value;
    }

    std::string word() {
        if (words_.empty()) return {};
        std::string first = words_.front();
        words_.erase(words_.begin());
        return first;
    }

    policies::Scope scope() {
        return {option("service"), option("datacenter"), option("tag"), option("address")};
    }
    bool empty() const { return words_.empty(); }

  private:
    std::vector<std::string> words_;
};

policies::Command weight_command(CommandLine& line) {
    const policies::Scope scope{line.word()};
    if (line.flag("reset")) return {policies::EndOverride{scope, Kind::weight}};
    policies::SetOverride set{scope, line.option("reason"), policies::until_ended, false, Kind::weight};
    while (!line.empty()) {
        const std::string pair = line.word();
        const std::size_t sign = pair.find('=');
        set.weights[pair.substr(0, sign)] = static_cast<unsigned>(std::stoul(pair.substr(sign + 1)));
    }
    return {set};
}

std::optional<policies::Command> command_of(CommandLine& line) {
    using namespace policies;
    const std::string verb = line.word();
    if (verb == "undrain") return Command{EndOverride{line.scope(), Kind::drain}};
    if (verb == "unfreeze") return Command{EndOverride{line.scope(), Kind::freeze}};
    if (verb == "maintenance" && line.flag("end"))
        return Command{EndOverride{line.scope(), Kind::maintenance}};
    if (verb == "force" && line.word() == "off") return Command{EndOverride{line.scope(), Kind::force_up}};
    if (verb == "weight") return weight_command(line);
    if (verb == "rejoin") return Command{RetryRejoin{line.word()}};
    if (verb == "preflight") return Command{Preflight{line.word()}};
    if (verb == "failback") return Command{Failback{line.word(), line.flag("accept-unhealthy")}};
    if (verb == "switch" && line.flag("abort")) return Command{Abort{line.word(), line.flag("force")}};
    if (verb == "switch") return Command{Move{line.word(), line.option("to")}};
    const bool two = line.flag("accept-two-primaries"), unknown = line.flag("accept-unknown"),
               unhealthy = line.flag("accept-unhealthy");
    if (verb == "approve")
        return Command{Approve{line.word(), false, two, unknown, line.flag("without-cluster"), unhealthy}};
    if (verb == "failover")
        return Command{
            Failover{line.word(), line.option("to"), line.flag("accept-claim"), two, unknown, unhealthy}};
    return std::nullopt;
}

bool changes_something(const std::string& text) {
    static const std::set<std::string> verbs{"approve",     "failback",  "failover", "force",
                                             "maintenance", "preflight", "rejoin",   "switch",
                                             "undrain",     "unfreeze",  "weight"};
    CommandLine line(text);
    return line.word() == "fairwayctl" && verbs.contains(line.word());
}

} // namespace

policies::Command parse_command(const std::string& text) {
    CommandLine line(text);
    const bool while_frozen = line.flag("while-frozen");
    std::optional<policies::Command> command = line.word() == "fairwayctl" ? command_of(line) : std::nullopt;
    if (!command || !line.empty())
        throw std::invalid_argument("an operator cannot give this command: " + text);
    command->while_frozen = while_frozen;
    return *command;
}

std::vector<std::string> offered_commands(const policies::Report& report, const std::string& service) {
    std::vector<std::string> all;
    const auto add = [&](const std::string& line) {
        if (changes_something(line) && std::ranges::count(all, line) == 0) all.push_back(line);
    };
    for (const policies::Incident& i : report.incidents) {
        if (!service.empty() && std::ranges::count(i.services, service) == 0) continue;
        for (const std::string& line : i.next) add(line);
        for (const Offer& offer : i.offers) add(offer.command);
        for (const policies::Alarm& a : report.alarms)
            for (const Offer& offer : a.offers)
                if (a.incident == i.id) add(offer.command);
    }
    return all;
}

} // namespace fairway::sim
