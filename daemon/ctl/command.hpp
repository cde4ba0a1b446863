// A command of fairwayctl: what may be said with it, and what it does. One small file and one line in
// commands.cpp each.
#pragma once

#include "daemon/ctl/client.hpp"
#include "daemon/ctl/terminal.hpp"

#include <initializer_list>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace fairway::ctl {

/// What fairwayctl ends with; `fairwayctl --help` says the same.
enum Exit : int { ok = 0, refused = 1, bad_input = 2, unreachable = 3, waiting = 4 };

struct Argument {
    enum class Kind { positional, option, flag, list, positionals };
    Kind kind;        ///< a list and positionals have several values, and commas between them
    std::string name; ///< without dashes
    std::string help;
    bool required = false;
    bool selects = false; ///< an empty value is refused: without it the command applies to something else

    std::string spelling() const; ///< as the manual writes it: "--to" or "DATACENTER"
};

/// Marks an argument that selects what the command applies to. An unset variable in a script must not turn
/// the drain of one service into that of a datacenter.
inline Argument selector(Argument argument) {
    argument.selects = true;
    return argument;
}

/// Everything a command needs: what was said, whom to ask, where to print.
struct Context {
    std::map<std::string, std::string> said; ///< flags are "true"
    bool json = false;
    Client& client;
    Terminal& terminal;
    std::span<const Argument> arguments{}; ///< all that the command has

    std::string text(const std::string& name) const;
    bool flag(const std::string& name) const { return text(name) == "true"; }
};

struct Command {
    std::string name;
    std::string help;
    std::vector<Argument> arguments;
    int (*run)(Context&);
    std::string group{}; ///< the task under which --help lists it
};

/// --reason, of a command that does not require one.
inline Argument optional_reason() {
    return {Argument::Kind::option, "reason", "The reason, which is shown in history."};
}

/// All of them, in the order of --help.
const std::vector<Command>& commands();

/// Prints an error and returns `exit`.
int complain(Context& c, const std::string& why, int exit = bad_input);

/// Prints what went wrong with an answer that is none, with what to do next; the exit code to end with.
int complain(Context& c, const Answer& answer);

/// Prints the result of a command that was posted: accepted or refused, with its details.
int show_result(Context& c, const Answer& answer);

/// Prints the warning that `what`, such as "--for", has no effect `when`, such as "with --end".
void warn_of_no_effect(const Terminal& terminal, const std::string& what, const std::string& when);

/// Removes those of these arguments that were given, each with a warning. This is only for combinations that
/// a release has accepted, and that are harmless.
void ignore_arguments(Context& c, std::initializer_list<std::string_view> names, const std::string& when);

struct PostOptions {
    std::vector<std::string_view> handled{}; ///< arguments that the caller honors itself, such as "no-wait"
    std::vector<daemon::JsonField> converted{}; ///< fields that the caller has made of such arguments
    Client::Patience patience = Client::usual;
};

/// Posts every argument that was given to /v1/ROUTE, and shows the result: --while-frozen is the field
/// `while_frozen`. If policies/commands.hpp describes the route without such a field, nothing is posted and
/// the result is `bad_input`.
int post_command(Context& c, const std::string& route, const PostOptions& options = {});

/// Reads the daemon's report. Unless it returns `ok`, it has complained, and that is what to end with.
/// `detailed` is as in Client::status().
int read_report(Context& c, daemon::JsonValue& report, bool detailed = true);

/// The items of a JSON list, with a separator between them.
inline std::string items_of(const daemon::JsonValue& list, const char* separator) {
    return separated(list.items(), separator, [](const daemon::JsonValue& item) { return item.text(); });
}

/// A datacenter's share of the traffic, averaged over all services. `sum` is the sum of its shares.
inline std::string mean_share(std::optional<double> sum, std::size_t services) {
    return sum && services > 0 ? percentage(*sum / static_cast<double>(services)) : "-";
}

/// The service's part of the report; null: it has none.
daemon::JsonValue find_service(const daemon::JsonValue& report, const std::string& said);

/// Follows the service's switch until it ends, waits for a person, or a quarter of an hour has passed. `to`
/// is empty where the daemon chooses.
int follow_switch(Context& c, const std::string& service, const std::string& to);

} // namespace fairway::ctl
