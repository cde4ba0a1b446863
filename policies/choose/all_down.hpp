// What a service answers when nothing is fit (L8): never an empty answer that nobody chose.
#pragma once

#include "policies/choose/selection.hpp"

#include <span>
#include <vector>

namespace fairway::policies {

/// `candidates` are all endpoints with every address they have; `usable` are those not excluded. `last_good`
/// names the endpoints of the last plan that had a fit one. With nothing to answer the plan is SERVFAIL.
AnswerPlan all_down(const Model& model, const Service& service, std::span<const Candidate> candidates,
                    std::span<const EndpointIndex> last_good, std::optional<EndpointIndex> active,
                    PlanCache* cache = nullptr);

/// What the policy makes of those that are `usable`, were they all fit.
AnswerPlan as_if_fit(const Model& model, const Service& service, std::vector<Candidate> candidates,
                     std::optional<EndpointIndex> active, PlanCache* cache = nullptr);

std::string_view to_string(OnAllDown::Mode mode); ///< as in YAML: "last_good"

/// "all sites are unhealthy. DNS answers with all of them (on_all_down)": the state for people.
std::string all_down_text(const Service& service);

/// The choices of a plan that was made for other classes of clients, assigned to those of `model`. Unset:
/// none of them is an endpoint.
/// `steered` has the weights and partial drains of operators; it may be empty.
std::optional<AnswerPlan> reassigned(const AnswerPlan& plan, const Model& model, const Service& service,
                                     std::span<const Candidate> steered, PlanCache* cache);

} // namespace fairway::policies
