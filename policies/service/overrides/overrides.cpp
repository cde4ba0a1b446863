#include "policies/service/overrides/overrides.hpp"

#include "config/sentence.hpp"
#include "config/text.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

std::string_view to_string(Override::Kind kind) {
    static constexpr std::array<std::string_view, 9> words{"force-down", "maintenance",   "drain",
                                                           "force-up",   "freeze",        "drill",
                                                           "weight",     "partial-drain", "address-drain"};
    return words[static_cast<std::size_t>(kind)];
}

std::string override_id(Override::Kind kind, const Scope& scope) {
    const bool drains = kind == Override::Kind::partial_drain || kind == Override::Kind::address_drain;
    return std::string(to_string(drains ? Override::Kind::drain : kind)) + ":" + scope.to_string();
}

std::string Scope::to_string() const {
    if (!address.empty()) {
        const Scope rest{service, datacenter, tag};
        return "address " + address + (rest == Scope{} ? "" : " of " + rest.to_string());
    }
    std::string text = service;
    if (!tag.empty()) text = "services tagged " + tag;
    if (text.empty()) return datacenter.empty() ? "everything" : "datacenter " + datacenter;
    return datacenter.empty() ? text : text + " in " + datacenter;
}

std::string until_text(const Override& o, WallTime now) {
    return o.open_ended ? "" : " until " + when(o.expires, now);
}

std::string deed(const Override& o, const std::string& what, WallTime now) {
    const auto done = [&]() -> std::string {
        switch (o.kind) {
        case Override::Kind::force_down: return " has forced " + what + " down";
        case Override::Kind::maintenance: return " has put " + what + " under maintenance";
        case Override::Kind::force_up: return " has forced " + what + " up";
        case Override::Kind::freeze: return " has frozen " + what;
        case Override::Kind::drill: return " is simulating the loss of " + o.scope.datacenter;
        case Override::Kind::weight:
            return " has set the weights of " + what + " to " + weights_text(o.weights) + shift_text(o);
        case Override::Kind::partial_drain:
            return " has drained " + percent(1 - kept_under(o)) + " of " + what;
        case Override::Kind::address_drain:
        case Override::Kind::drain: break;
        }
        return " has drained " + what;
    };
    return o.operator_name + done() + (o.this_node ? " on this node only" : "") + until_text(o, now) +
           (o.reason.empty() ? "" : " (" + presentable(o.reason) + ")") + ".";
}

Place place_of(const Model& model, const Service& service, std::string_view name,
               std::string_view datacenter) {
    return {name, datacenter, service.tags, service.group ? &model.groups[*service.group] : nullptr,
            service.endpoints.size() == 1};
}

bool covers(const Scope& scope, const Place& place, bool alone) {
    const Group* group = alone ? nullptr : place.group;
    const auto tagged = [&](const auto& tags) { return std::ranges::count(tags, scope.tag) > 0; };
    return (scope.service.empty() || means(scope.service, place.service) ||
            (group && std::ranges::binary_search(group->names, scope.service))) &&
           (scope.datacenter.empty() || scope.datacenter == place.datacenter) &&
           (scope.tag.empty() || tagged(place.tags) || (group && tagged(group->tags)));
}

namespace {

/// endpoint > service > datacenter > tag
int narrowness(const Scope& s) {
    return (s.service.empty() ? 0 : 4) + (s.datacenter.empty() ? 0 : 2) + (s.tag.empty() ? 0 : 1);
}

bool stronger(const Override& a, const Override& b) {
    if (a.kind != b.kind) return a.kind < b.kind;
    return narrowness(a.scope) > narrowness(b.scope);
}

} // namespace

const Override* ruling(std::span<const Override> overrides, const Place& place, WallTime now) {
    const Override* found = nullptr;
    for (const Override& o : overrides)
        if (o.kind < Override::Kind::freeze && o.expires > now && !o.rests &&
            !(o.kind == Override::Kind::maintenance && place.is_only_site) &&
            covers(o.scope, place, o.kind == Override::Kind::force_up) && // its health is its own
            (!found || stronger(o, *found)))
            found = &o;
    return found;
}

const Override* maintained(std::span<const Override> overrides, const Place& place, WallTime now) {
    const auto found = std::ranges::find_if(overrides, [&](const Override& o) {
        return o.kind == Override::Kind::maintenance && o.expires > now && covers(o.scope, place);
    });
    return found == overrides.end() ? nullptr : &*found;
}

const Override* freezing(std::span<const Override> overrides, const Place& place, WallTime now) {
    for (const Override& o : overrides)
        if (o.kind == Override::Kind::freeze && o.expires > now && covers(o.scope, place)) return &o;
    return nullptr;
}

} // namespace fairway::policies
