#include "daemon/controller/operators.hpp"

#include "daemon/json/serialize.hpp"
#include "daemon/page/watched.hpp"

#include <algorithm>
#include <future>
#include <memory>

namespace fairway::daemon {

using namespace policies;

/// It ends an override that is in force, whose place the configuration may not have any more.
static bool ends_override(const Command& c, const Engine& engine) {
    const auto* end = std::get_if<EndOverride>(&c.what);
    return end && std::ranges::count(engine.overrides(), end->scope, &Override::scope) > 0;
}

/// The dry run of a drain predicts from the clients that ask.
static Command with_recent_clients(Command c, DnsFront& front, Instant now) {
    const auto* set = std::get_if<SetOverride>(&c.what);
    if (set && set->dry_run && set->kind == Override::Kind::drain) c.clients = front.recent_clients(now);
    return c;
}

std::variant<Commanded, BadRequest> Operators::command(const Command& c, const Asker& asker) {
    const Engine& engine = to_.controller.engine();
    if (auto why = unknown_name(c, engine.model()); !why.empty() && !ends_override(c, engine))
        return BadRequest{std::move(why)};
    const Permissions permissions = with_team_services(asker.permissions, engine.model());
    const auto affected =
        permissions.services ? engine.affected_by(c, to_.loop.now()) : std::vector<std::string>();
    if (auto why = command_denial(permissions, c, affected); !why.empty()) {
        to_.recorder.command(asker, command_entry(c), {false, why, {}});
        return BadRequest{std::move(why), true};
    }
    if (const auto node = to_.controller.engine().in_charge(c, to_.loop.now()))
        return send_to(*node, c, asker);
    const auto stored = std::make_shared<std::promise<std::string>>();
    auto r = to_.controller.command(with_recent_clients(c, to_.front, to_.loop.now().mono),
                                    [stored](const std::string& error) { stored->set_value(error); });
    to_.reports.changed();
    to_.recorder.command(asker, command_entry(c), r);
    return Commanded{std::move(r), stored->get_future().share()};
}

Commanded Operators::send_to(NodeIndex node, const Command& c, const Asker& asker) {
    const auto came = std::make_shared<std::promise<CommandResult>>();
    to_.neighbours.order(node, c, [this, came, c, asker](const CommandResult& r) {
        to_.recorder.command(asker, command_entry(c), r);
        to_.reports.changed();
        came->set_value(r);
    });
    return {.elsewhere = came->get_future().share()};
}

CommandResult Operators::ordered(const Command& c) {
    const Engine& engine = to_.controller.engine();
    if (auto why = unknown_name(c, engine.model()); !why.empty()) return {false, std::move(why), {}};
    CommandResult r = to_.controller.command(c);
    to_.reports.changed();
    to_.recorder.command({c.operator_name, "another name server"}, command_entry(c), r);
    const bool has_mark = r.message.ends_with(':') || r.message.ends_with('.');
    r.message.insert(r.message.size() - (has_mark ? 1 : 0), " (on " + engine.model().node.name + ")");
    return r;
}

Explained Operators::explain(const Name& name, std::uint16_t type, std::optional<IpAddress> client) const {
    Explained e;
    e.wire = dns_text(to_.front.ask(name, type, client)).value_or(DnsText{"no answer", false, {}, {}, {}});
    const auto service = to_.controller.engine().model().find_answering(name, type);
    e.decision = service ? to_.controller.explain(*service, client) : explain_static(name, e.wire);
    return e;
}

std::optional<ServiceView> Operators::view(const Title& title, std::optional<IpAddress> client) const {
    const Engine& engine = to_.controller.engine();
    const auto s = engine.model().find_service(title);
    if (!s) return std::nullopt;
    ServiceView v{page::members_of(engine.model(), engine.model().services[*s], engine.members()),
                  std::nullopt};
    if (client) v.explanation = to_.controller.explain(*s, client);
    return v;
}

IfApproved Operators::if_approved(const Report& report, const std::vector<std::string>& switches) const {
    IfApproved all;
    for (const std::string& id : switches)
        all[id] = to_.controller.engine().if_approved(id, report, to_.loop.now());
    return all;
}

} // namespace fairway::daemon
