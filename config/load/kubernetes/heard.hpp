// Which sources of Kubernetes objects have been heard. The list is stored with the requests to join, so that
// one write has both.
#pragma once

#include "config/load/kubernetes/joined.hpp"
#include "config/model.hpp"

#include <string>
#include <vector>

namespace fairway::load {

/// The line that follows joins_text(). joins_in() skips it.
std::string heard_text(const HeardSources& heard);
HeardSources heard_in(const std::string& text);

ObjectSource source_of(const KubernetesObject& object);
/// The sources that an endpoint or a rule needs, and that are not in `heard`.
std::vector<UnheardSource> unheard_sources(const Model& model, const JoinRules& rules,
                                           const HeardSources& heard);

} // namespace fairway::load
