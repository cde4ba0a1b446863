// failover, failback, on_all_down and on_no_primary of a service, with the defaults of L12 and L14.
#include "config/load/draft.hpp"
#include "config/load/hooks.hpp"
#include "config/load/standbys.hpp"
#include "config/stateless.hpp"

namespace fairway::load {
namespace {

bool has_order(const Service& s) { return std::holds_alternative<ActivePassive>(s.policy); }

/// A move leaves data behind, so an operator decides on it by default.
bool has_data(const Service& s, const Model& model) {
    return (s.stateful && !only_reads(s, model)) || s.hooks.contains(Hook::Step::promote);
}

void no_effect(const Mapping& m, std::string_view key, std::string_view why) {
    if (m.has(key))
        m.problems().warning(m.place_of(key),
                             "`" + std::string(key) + "` has no effect: " + std::string(why));
}

void read_lost_share(const Mapping& m, Service& s) {
    using enum Service::LostShare;
    Service::LostShare said{};
    if (!m.choose("lost_share", said, {{"next", next}, {"spread", spread}})) return;
    s.lost_share = said;
    if (std::holds_alternative<All>(s.policy)) no_effect(m, "lost_share", "every site is in every answer");
    if (has_order(s) && s.stateful && said == spread)
        m.problems().error(m.get("lost_share")->place(),
                           "`lost_share` cannot be spread: with a `stateful` tier one site is active");
}

void read_failover(const Mapping& service, Draft& d, const Binding& b) {
    Service& s = d.service;
    s.failover = has_data(s, b.model) ? Service::Failover::approval : Service::Failover::automatic;
    s.guarded = has_order(s) && s.hooks.contains(Hook::Step::promote);
    d.notes.failover = service.has("failover") ? service.place_of("failover") : d.notes.name;
    const auto m = service.section("failover", "mode");
    if (!m) return;
    const bool said = m->choose("mode", s.failover,
                                {{"automatic", Service::Failover::automatic},
                                 {"auto", Service::Failover::automatic},
                                 {"approval", Service::Failover::approval}});
    if (said) s.guarded = s.failover == Service::Failover::approval;
    const bool delays = m->read("after", s.failover_after);
    if (!d.notes.usable) return;
    read_lost_share(*m, s);
    if (delays && !s.follows_primary()) {
        no_effect(*m, "after", "only a service with `follow: primary` waits");
        s.failover_after.reset();
    }
    if (!has_order(s))
        no_effect(*m, "mode",
                  "only active_passive fails over; other policies leave and return by themselves");
}

void read_failback(const Mapping& service, Draft& d, Binding& b) {
    Service& s = d.service;
    s.failback = has_data(s, b.model) ? Service::Failback::manual : Service::Failback::delayed;
    d.notes.failback = service.has("failback") ? service.place_of("failback") : d.notes.name;
    const Node* n = service.get("failback");
    if (!n) return;
    const Mapping m(*n, "services.*.failback", b.problems, "mode");
    using enum Service::Failback;
    const bool said =
        m.choose("mode", s.failback,
                 {{"auto", automatic}, {"automatic", automatic}, {"delayed", delayed}, {"manual", manual}});
    const bool after = m.read("after", s.failback_after);
    if (after && !m.has("mode")) s.failback = delayed;
    if (said && after && s.failback != delayed) no_effect(m, "after", "only `mode: delayed` waits");
    if (!d.notes.usable) return;
    if (!has_order(s)) no_effect(service, "failback", "only active_passive fails back");
    else if (s.follows_primary())
        no_effect(service, "failback", "under `follow` the role alone moves traffic");
}

void read_on_all_down(const Mapping& service, Draft& d, Binding& b) {
    using enum OnAllDown::Mode;
    OnAllDown& out = d.service.on_all_down;
    out.mode = d.service.stateful ? last_good : as_if_all_up;
    const Node* n = service.get("on_all_down");
    if (!n) return;
    out.is_set = true;
    const Key& key = *find_key("services.*.on_all_down");
    if (n->is_scalar() && n->text == "static")
        return wrong(*n, key, b.problems, "its addresses: {static: [192.0.2.99]}");
    if (!n->is_mapping()) {
        service.choose("on_all_down", out.mode,
                       {{"as_if_all_up", as_if_all_up},
                        {"last_good", last_good},
                        {"all", all},
                        {"nodata", nodata},
                        {"servfail", servfail}});
        return;
    }
    const Mapping m(*n, "services.*.on_all_down", b.problems);
    out.mode = fixed;
    if (m.read("static", out.addresses) && out.addresses.empty()) m.refuse("static", "at least one address");
    else if (n->members.empty()) wrong(*n, key, b.problems, key.words);
}

void read_no_primary(const Mapping& service, Draft& d) {
    using enum Service::OnNoPrimary;
    service.choose("on_no_primary", d.service.on_no_primary,
                   {{"hold", hold}, {"standby", standby}, {"on_all_down", on_all_down}});
    service.read("no_primary_hold", d.service.no_primary_hold);
    if (d.service.follows_primary() || !d.notes.usable) return;
    for (std::string_view key : {"on_no_primary", "no_primary_hold"})
        no_effect(service, key, "this service does not follow a primary");
}

} // namespace

void read_switching(const Mapping& service, Draft& d, Binding& b) {
    read_hooks(service, d, b);
    read_failover(service, d, b);
    read_failback(service, d, b);
    read_on_all_down(service, d, b);
    read_no_primary(service, d);
    read_standby(service, d, b);
    if (d.notes.usable && !has_order(d.service))
        no_effect(service, "hooks", "only active_passive has a runbook");
    service.read("database", d.service.database);
    if (!service.has("stateful")) no_effect(service, "database", "this service has no stateful check");
}

} // namespace fairway::load
