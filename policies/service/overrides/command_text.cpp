#include "policies/service/overrides/command_text.hpp"

#include "config/message.hpp"
#include "policies/mistake.hpp"
#include "policies/service/overrides/steering.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::string flag_text(bool given, const std::string& name) { return given ? " --" + name : ""; }

template<class What> std::string accepted_risks(const What& what) {
    return flag_text(what.accept_two_primaries, "accept-two-primaries") +
           flag_text(what.accept_unknown, "accept-unknown") +
           flag_text(what.accept_unhealthy, "accept-unhealthy");
}

std::string arguments_of(const SetOverride& set) {
    expect(set.kind == Override::Kind::weight, "only weights are offered");
    return "weight " + shell_word(set.scope.service) + " " + weights_text(set.weights) + " --reason " +
           shell_word(set.reason);
}

std::string arguments_of(const EndOverride& end) {
    using enum Override::Kind;
    std::string scope;
    for (const auto& [option, value] :
         {std::pair(" --service ", &end.scope.service), std::pair(" --datacenter ", &end.scope.datacenter),
          std::pair(" --tag ", &end.scope.tag), std::pair(" --address ", &end.scope.address)})
        if (!value->empty()) scope += option + shell_word(*value);
    switch (end.kind) {
    case force_down:
    case force_up: return "force off" + scope;
    case maintenance: return "maintenance --end" + scope;
    case weight: return "weight " + shell_word(end.scope.service) + " --reset";
    case partial_drain:
    case address_drain:
    case drain: return "undrain" + scope;
    case freeze: return "unfreeze" + scope;
    case drill: break;
    }
    return "drill abort";
}

std::string arguments_of(const Failover& f) {
    return "failover " + shell_word(f.service) + " --to " + f.to + flag_text(f.accept_claim, "accept-claim") +
           accepted_risks(f);
}

std::string arguments_of(const Failback& f) {
    return "failback " + shell_word(f.service) + flag_text(f.accept_unhealthy, "accept-unhealthy");
}

std::string arguments_of(const Approve& a) {
    return "approve " + shell_word(a.switch_id) + accepted_risks(a) +
           flag_text(a.without_cluster, "without-cluster");
}

std::string arguments_of(const Move& m) {
    return "switch " + shell_word(m.service) + " --to " + m.to +
           flag_text(m.accept_unhealthy, "accept-unhealthy");
}

std::string arguments_of(const Abort& a) {
    return "switch " + shell_word(a.service) + " --abort" + flag_text(a.force, "force");
}
std::string arguments_of(const Preflight& p) { return "preflight " + shell_word(p.service); }
std::string arguments_of(const RetryRejoin& r) { return "rejoin " + shell_word(r.service); }

} // namespace

std::string to_string(const Command& command) {
    return "fairwayctl " + std::visit([](const auto& what) { return arguments_of(what); }, command.what) +
           flag_text(command.while_frozen, "while-frozen");
}

std::string end_command(const Override& o, std::span<const Override> all) {
    using enum Override::Kind;
    const bool meets_freeze =
        o.kind != freeze && o.kind != drill && std::ranges::count(all, freeze, &Override::kind) > 0;
    return to_string(Command{.what = EndOverride{o.scope, o.kind}, .while_frozen = meets_freeze});
}

} // namespace fairway::policies
