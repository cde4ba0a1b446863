// What the commands that steer traffic say about the shares before and after them (L19).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// "ams 90%, fra 10%", by the weights alone.
std::string division_text(const ServiceContext& c, const std::vector<unsigned>& weights);

/// The endpoints as they would be with these weights, if all were healthy and nothing else held them back.
std::vector<Candidate> all_healthy(const ServiceContext& c, const std::vector<unsigned>& weights);
/// The endpoints as they are now, with these weights.
std::vector<Candidate> reweighted(const ServiceState& s, const ServiceContext& c,
                                  const std::vector<unsigned>& weights);
/// The share of the answers that each endpoint gets among these candidates.
std::vector<double> shares_among(const ServiceContext& c, const std::vector<Candidate>& list);

/// Where the answers will not be divided as the weights are, a sentence each.
std::vector<std::string> other_shares(const ServiceState& s, const ServiceContext& c,
                                      const std::vector<unsigned>& weights);
/// The sentence with the shares of the answers now, and once `e` keeps this part of its traffic. Empty if the
/// policy does not choose now, as under a freeze.
std::string change_by_drain(const ServiceState& s, const ServiceContext& c, EndpointIndex e, double kept);
/// The same for new weights. Empty unless it differs from the change of the weights alone.
std::string change_by_weights(const ServiceState& s, const ServiceContext& c,
                              const std::vector<unsigned>& weights);

} // namespace fairway::policies
