// weight: divides the traffic of a service differently, without a change of the configuration.
#include "daemon/ctl/names.hpp"

#include <charconv>
#include <sstream>

namespace fairway::ctl {

namespace {

/// Reads "ams=90,fra=10". Returns what is wrong with it, or an empty string.
std::string read_weight_words(const std::string& words, std::map<std::string, unsigned>& weights) {
    std::istringstream items(words);
    for (std::string item; std::getline(items, item, ',');) {
        const std::size_t equals = item.find('=');
        const std::string datacenter = item.substr(0, equals);
        const std::string number = equals == std::string::npos ? "" : item.substr(equals + 1);
        unsigned weight = 0;
        const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), weight);
        if (datacenter.empty() || error != std::errc() || *end != '\0')
            return "`" + item + "` is not a datacenter with a whole number, such as east=90";
        if (!weights.emplace(datacenter, weight).second) return datacenter + " is named twice";
    }
    return weights.empty() ? "name the weights, such as east=90 west=10, or use --reset" : "";
}

int run_weight(Context& c) {
    const bool resets = c.flag("reset");
    if (const int failed = complete_datacenter(c, "weights")) return failed;
    std::map<std::string, unsigned> weights;
    if (const std::string wrong = resets ? "" : read_weight_words(c.text("weights"), weights); !wrong.empty())
        return complain(c, wrong);
    if (!resets && !c.flag("dry-run") && !complete_reason(c)) return bad_input;
    if (const int failed = complete_service(c, "service")) return failed;
    if (resets) return post_command(c, "reset-weight", {.handled = {"reset"}});
    return post_command(c, "weight", {.handled = {"weights"}, .converted = {{"weights", weights}}});
}

} // namespace

Command weight() {
    using enum Argument::Kind;
    return {"weight",
            "Override the weights of a service's datacenters until they are reset.",
            {{positional, "service", "The service. The first label of its name is enough.", true},
             {positionals, "weights",
              "The new weights as DATACENTER=WEIGHT, such as east=90 west=10. Other datacenters keep their "
              "weights."},
             {option, "reason", "The reason, which is shown in status and history."},
             {option, "over",
              "Shift the traffic in steps over this duration, such as 10m. The shift pauses while a "
              "receiving datacenter is unhealthy."},
             {option, "for", "Return to the configured weights after this duration (default never)."},
             {flag, "reset", "Return to the configured weights now."},
             {flag, "dry-run", "Show the resulting shares, and change nothing."},
             {flag, "force", "Proceed even if no healthy datacenter keeps a weight."},
             {flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."}},
            run_weight};
}

} // namespace fairway::ctl
