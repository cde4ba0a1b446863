// The answers that a freeze holds are a shared record (L27), so a node that starts under the freeze, or has
// missed a change of them, serves what the others serve.
#include "config/counted.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/candidates.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Another node's plan is checked before the packet path relies on it.
bool is_usable(const AnswerPlan& plan) {
    const auto is_valid = [&](const Pool& pool) {
        return !pool.members.empty() && std::ranges::all_of(pool.members, [&](const Pool::Member& m) {
            return m.choice < plan.choices.size() && m.weight > 0;
        });
    };
    if (plan.kind == AnswerPlan::Kind::servfail || plan.kind == AnswerPlan::Kind::nodata)
        return plan.pools.empty();
    return !plan.choices.empty() && std::ranges::all_of(plan.pools, is_valid) &&
           (plan.kind != AnswerPlan::Kind::pooled || !plan.pools.empty());
}

} // namespace

std::string Engine::withheld(Now now) const {
    std::string weights = state_->overrides().hidden_weights(now);
    const auto is_frozen = [](const ServiceState& s) { return s.frozen.has_value(); };
    const auto first = std::ranges::find_if(state_->services(), is_frozen);
    if (first == state_->services().end()) return weights;
    const auto frozen = static_cast<std::size_t>(std::ranges::count_if(state_->services(), is_frozen));
    return "A freeze holds the answers of " +
           (frozen == 1 ? state_->model().services[first->index].title() : counted(frozen, "service")) +
           ", so changes to them take effect only when it ends." + (weights.empty() ? "" : " " + weights);
}

/// Of several freezes every node names the same one.
std::string RecordSync::freeze_tag(const ServiceState& s) const {
    if (!s.frozen) return {};
    const Service& service = model().services[s.index];
    const std::string title = service.title();
    const Place place = place_of(model(), service, title);
    std::string tag;
    for (const Override& o : overrides()) {
        if (!covers({o.scope.service, "", o.scope.tag}, place)) continue;
        if (o.this_node) return {};
        if (o.kind == Override::Kind::freeze && (tag.empty() || o.instance < tag)) tag = o.instance;
    }
    return tag;
}

SharedDocument RecordSync::frozen_document(const ServiceState& s, std::string tag) const {
    AnswerPlan plan = *s.frozen;
    if (!plan.by_client.empty()) plan.by_client = {plan.by_client[0]}; // it only shows that there are classes
    return {"frozen/" + model().services[s.index].title(), std::move(tag), s.freeze.order,
            stored_plan(plan, model(), s.index)};
}

void RecordSync::share_frozen(ServiceState& s, Effects& out) {
    std::string tag = votes() ? freeze_tag(s) : "";
    const std::string is = tag.empty() ? "" : tag + " " + std::to_string(s.freeze.order);
    if (std::exchange(s.announced.frozen, is) != is && !is.empty())
        out.message.records.documents.push_back(frozen_document(s, std::move(tag)));
}

void RecordSync::take_frozen(ServiceIndex index, const SharedDocument& document, Now now) {
    ServiceState& s = services().edit(index);
    const ServiceContext c = context(index, now);
    if (!freezing_override(c) || (s.frozen && document.order <= s.freeze.order)) return;
    const auto told = plan_in(document.body, model(), index, datacenter_names().translation());
    const auto is_replaced = [&](const Choice& k) {
        return k.endpoint != no_endpoint && s.endpoints[k.endpoint].succession.superseded;
    };
    // A node that was cut off may have frozen the primary that the others have replaced since.
    if (!told || !is_usable(*told) || std::ranges::any_of(told->choices, is_replaced)) return;
    const bool by_class = !told->by_client.empty() || told->kind == AnswerPlan::Kind::by_client;
    // A command has passed the freeze here as well. The next turn applies its shares to this node's classes.
    if (by_class && s.freeze.thawed && s.start.served() && s.frozen && document.order == s.freeze.order + 1)
        return;
    // Each node has client classes of its own, so it assigns them to the frozen choices itself.
    const auto before = std::exchange(
        s.frozen,
        by_class ? reassigned(*told, c.model, c.service, candidates(s, c), c.plans).value_or(s.plan) : *told);
    if (s.frozen->undecided || freeze_tag(s) != document.tag) {
        s.frozen = before;
        return;
    }
    s.freeze.order = document.order;
    const auto* ordered = std::get_if<ActivePassive>(&c.service.policy);
    const std::vector<Choice>& choices = s.frozen->choices;
    if (ordered && !ordered->follow_primary && s.latch.moves == 0 && choices.size() == 1 &&
        choices[0].endpoint != no_endpoint) {
        s.latch.active = choices[0].endpoint; // a place without a move has no record of its own
        s.first_place.unsure = false;
    }
    s.start.decide();
    s.freeze.end_thaw();
    services().mark(s.index);
}

/// What a person has ordered with --while-frozen passes the same freeze on every node.
void RecordSync::thaw_for(const Override& o, Now now) {
    if ((o.kind >= Override::Kind::freeze && !o.steers()) || o.beside.empty()) return;
    for (const ServiceIndex s : services().touched({SetOverride{.scope = o.scope}})) {
        const Override* freeze = services()[s].frozen ? freezing_override(context(s, now)) : nullptr;
        services().edit(s).freeze.thaw_if(freeze && std::ranges::count(o.beside, freeze->instance) > 0);
    }
}

/// The other nodes do not know of a freeze with --this-node, so their moves wait for its end.
bool RecordSync::frozen_here(ServiceIndex s, Now now) const {
    const Override* freeze = services()[s].frozen ? freezing_override(context(s, now)) : nullptr;
    return freeze && freeze->this_node;
}

/// A move on another node counts under a freeze as well, for the service and for its group.
void RecordSync::thaw_once(ServiceIndex moved, EndpointIndex to) {
    const auto& frozen = services()[moved].frozen;
    if (!frozen || std::ranges::count(frozen->choices, to, &Choice::endpoint) > 0) return;
    for (const ServiceIndex s : services().touched({Move{.service = model().services[moved].title()}}))
        services().edit(s).freeze.thawed = services()[s].frozen.has_value();
}

} // namespace fairway::policies
