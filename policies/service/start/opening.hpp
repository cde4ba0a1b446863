// This stage decides when a service has its first answer after a start or a reload (L20).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

void open_service(Turn& t);
AnswerPlan opening_plan(Turn& t);  ///< until the service is opened
AnswerPlan unjudged_plan(Turn& t); ///< nothing is fit, and not everything is judged
bool some_unjudged(const Turn& t); ///< an endpoint that could be answered
bool judged_above(const ServiceState& s, const ServiceContext& c,
                  EndpointIndex seat); ///< all that rank higher
std::string never_passed_text(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
