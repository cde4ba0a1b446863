// drain, maintenance, force, freeze and their ends: an operator's word over health, for a time (L19).
#include "daemon/ctl/names.hpp"

#include <utility>

namespace fairway::ctl {

namespace {

using enum Argument::Kind;
using Arguments = std::vector<Argument>;

int set(Context& c, const std::string& what) {
    if (what != "maintenance" && !c.flag("dry-run") && !complete_reason(c)) return bad_input;
    if (const int failed = complete_scope(c)) return failed;
    return post_command(c, "/v1/" + what, {"service", "datacenter", "tag", "address", "share", "for"},
                        {"force", "this_node", "dry_run", "while_frozen"});
}

int unforce(Context& c) {
    if (const int failed = complete_scope(c)) return failed;
    return post_command(c, "/v1/unforce", {"service", "datacenter", "tag"}, {"force", "while_frozen"});
}

int end(Context& c, const std::string& what) {
    if (const int failed = complete_scope(c)) return failed;
    return post_command(c, "/v1/" + what, {"service", "datacenter", "tag", "address"}, {"while_frozen"});
}

/// Only services are frozen: the word is none of a datacenter.
void take_service(Context& c) {
    if (!c.text("what").empty()) c.said["service"] = std::exchange(c.said["what"], "");
}

const Argument this_node{flag, "this-node", "In a cluster: apply the override to this node only."};
const Argument address{option, "address", "Apply only to this IP address."};
const Argument while_frozen{flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."};

Arguments scope_and(const Arguments& more) {
    Arguments all{
        {positional, "what", "A datacenter or a service. The first label of a service name is enough."},
        {positional, "where", "After a service name: apply only to the service in this datacenter."},
        {option, "datacenter", "Apply only to this datacenter."},
        {option, "service", "Apply only to this service."},
        {option, "tag", "Apply only to services with this tag."}};
    all.insert(all.end(), more.begin(), more.end());
    all.push_back(while_frozen);
    return all;
}

Arguments said_of_one() {
    return scope_and({{option, "reason", "The reason, which is shown in status and history."},
                      {option, "for", "Expire after this duration, such as 30m (default 24h)."},
                      {flag, "force", "Proceed even if a service loses its last datacenter in rotation."},
                      this_node});
}

int force_or_not(Context& c) {
    const std::string how = c.text("how");
    if (how == "up" || how == "down") return set(c, "force-" + how);
    if (how == "off") return unforce(c);
    return complain(c, "There is no force " + how + ". Use force up, force down or force off.");
}

}

Command drain() {
    Arguments arguments = said_of_one();
    arguments.insert(
        arguments.end(),
        {{option, "share", "Drain only this percentage of the datacenter's traffic, such as 30%."},
         address,
         {flag, "dry-run", "Show how the traffic would move, and change nothing. Needs no reason."}});
    return {"drain",
            "Take a datacenter or service out of rotation until it is undrained or the drain expires.",
            std::move(arguments), [](Context& c) { return set(c, "drain"); }};
}

Command undrain() {
    return {"undrain", "End a drain. Give the same datacenter, service, tag or address as for the drain.",
            scope_and({address, optional_reason()}), [](Context& c) { return end(c, "undrain"); }};
}

Command maintenance() {
    Arguments arguments = said_of_one();
    // The help shows --end before --while-frozen.
    arguments.insert(arguments.end() - 1,
                     {flag, "end", "End the maintenance of the given datacenter, service or tag."});
    return {"maintenance",
            "Take a datacenter or service out of rotation for planned work, and report its faults only as "
            "notices.",
            std::move(arguments),
            [](Context& c) { return c.flag("end") ? end(c, "end-maintenance") : set(c, "maintenance"); }};
}

Command force() {
    Arguments arguments = said_of_one();
    arguments.insert(
        arguments.begin(),
        {positional, "how",
         "The state to force: up (healthy) or down (unhealthy). The value off ends the override.", true});
    return {"force", "Treat a datacenter or service as healthy or unhealthy, regardless of its checks.",
            std::move(arguments), force_or_not};
}

Command freeze() {
    return {"freeze",
            "Freeze the DNS answers of all services, or of one. This also suspends automatic failover.",
            {{positional, "what", "Freeze only this service. The first label of its name is enough."},
             {option, "service", "The service, as an alternative to the positional argument."},
             {option, "reason", "The reason, which is shown in status and history."},
             {option, "for", "Expire after this duration, such as 30m (default 24h)."},
             this_node},
            [](Context& c) { return take_service(c), set(c, "freeze"); }};
}

Command unfreeze() {
    return {"unfreeze",
            "End a freeze. Name the service if the freeze applies to one.",
            {{positional, "what", "The service that was frozen."},
             {option, "service", "The service, as an alternative to the positional argument."},
             optional_reason()},
            [](Context& c) { return take_service(c), end(c, "unfreeze"); }};
}

} // namespace fairway::ctl
