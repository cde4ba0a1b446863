// drain, maintenance, force, freeze and their ends: an operator's word over health, for a time (L19).
#include "config/title.hpp"
#include "daemon/ctl/names.hpp"

#include <utility>

namespace fairway::ctl {

namespace {

using enum Argument::Kind;
using Arguments = std::vector<Argument>;

int set(Context& c, const std::string& route) {
    if (route != "maintenance" && !c.flag("dry-run") && !complete_reason(c)) return bad_input;
    if (const int failed = complete_scope(c)) return failed;
    return post_command(c, route, {.handled = {"how"}});
}

/// An override ends wherever it applies, so --this-node cannot be honored for one of the whole cluster.
/// `kind` is the beginning of the override's kind in the status.
int refuse_shared_end(Context& c, std::string_view kind) {
    daemon::JsonValue report;
    if (const int failed = read_report(c, report, false)) return failed;
    if (report.at("cluster").text("name").empty()) return ok;
    const auto title = c.text("service").empty() ? std::nullopt : Title::parse(c.text("service"));
    const std::string service = title ? title->to_string() : c.text("service");
    for (const auto& o : report.at("overrides").items())
        if (o.text("kind").starts_with(kind) && !o.flag("this_node") && o.text("service") == service &&
            o.text("datacenter") == c.text("datacenter") && o.text("tag") == c.text("tag"))
            return complain(
                c, "The override applies to all nodes, and cannot end on one only. Omit --this-node.",
                refused);
    return ok;
}

int end(Context& c, const std::string& route) {
    if (const int failed = complete_scope(c)) return failed;
    if (const int failed =
            c.flag("this-node") ? refuse_shared_end(c, route == "unforce" ? "force" : "maintenance") : ok)
        return failed;
    ignore_arguments(c, {"for", "this-node"}, "when an override is ended");
    return post_command(c, route, {.handled = {"how", "end"}});
}

int maintain_or_end(Context& c) {
    if (!c.flag("end")) return set(c, "maintenance");
    ignore_arguments(c, {"force"}, "with --end");
    return end(c, "end-maintenance");
}

/// Only services are frozen, so the positional argument is a service even if a datacenter has its name.
int take_service(Context& c) {
    if (c.text("what").empty()) return ok;
    for (const char* key : {"what", "service"})
        if (const int failed = complete_service(c, key)) return failed;
    if (!c.text("service").empty() && Title::parse(c.text("service")) != Title::parse(c.text("what")))
        return complain(c, "name the service once: " + c.text("what") + ", or --service");
    c.said["service"] = std::exchange(c.said["what"], "");
    return ok;
}

int run_freeze(Context& c) {
    const int failed = take_service(c);
    return failed ? failed : set(c, "freeze");
}

int run_unfreeze(Context& c) {
    const int failed = take_service(c);
    return failed ? failed : end(c, "unfreeze");
}

const Argument this_node{flag, "this-node", "In a cluster: apply the override to this node only."};
const Argument address = selector({option, "address", "Apply only to this IP address."});
const Argument while_frozen{flag, "while-frozen", "Proceed during a freeze. The freeze remains in effect."};

Arguments scope_and(const Arguments& more) {
    Arguments all{selector({positional, "what",
                            "A datacenter or a service. The first label of a service name is enough."}),
                  selector({positional, "where",
                            "After a service name: apply only to the service in this datacenter."}),
                  selector({option, "datacenter", "Apply only to this datacenter."}),
                  selector({option, "service", "Apply only to this service."}),
                  selector({option, "tag", "Apply only to services with this tag."})};
    all.insert(all.end(), more.begin(), more.end());
    all.push_back(while_frozen);
    return all;
}

Arguments said_of_one(const char* expiry = "Expire after this duration, such as 30m (default never).") {
    return scope_and({{option, "reason", "The reason, which is shown in status and history."},
                      {option, "for", expiry},
                      {flag, "force", "Proceed even if a service loses its last datacenter in rotation."},
                      this_node});
}

int force_or_not(Context& c) {
    const std::string how = c.text("how");
    if (how == "up" || how == "down") return set(c, "force-" + how);
    if (how == "off") return end(c, "unforce");
    return complain(c, "There is no force " + how + ". Use force up, force down or force off.");
}

}

Command drain() {
    Arguments arguments = said_of_one();
    arguments.insert(
        arguments.end(),
        {selector({option, "share", "Drain only this percentage of the datacenter's traffic, such as 30%."}),
         address,
         {flag, "dry-run", "Show how the traffic would move, and change nothing. Needs no reason."}});
    return {"drain", "Take a datacenter or service out of rotation until it is undrained.",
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
            std::move(arguments), maintain_or_end};
}

Command force() {
    Arguments arguments =
        said_of_one("Expire after this duration, such as 30m (default 24h for up, and never for down).");
    arguments.insert(
        arguments.begin(),
        {positional, "how",
         "The state to force: up (healthy) or down (unhealthy). The value off ends the override.", true});
    return {"force", "Treat a datacenter or service as healthy or unhealthy, regardless of its checks.",
            std::move(arguments), force_or_not};
}

Command freeze() {
    return {
        "freeze",
        "Freeze the DNS answers of all services, or of one. This also suspends automatic failover.",
        {selector({positional, "what", "Freeze only this service. The first label of its name is enough."}),
         selector({option, "service", "The service, as an alternative to the positional argument."}),
         {option, "reason", "The reason, which is shown in status and history."},
         {option, "for", "Expire after this duration, such as 30m (default 24h)."},
         this_node},
        run_freeze};
}

Command unfreeze() {
    return {"unfreeze",
            "End a freeze. Name the service if the freeze applies to one.",
            {selector({positional, "what", "The service that was frozen."}),
             selector({option, "service", "The service, as an alternative to the positional argument."}),
             optional_reason()},
            run_unfreeze};
}

} // namespace fairway::ctl
