// The overrides that divide traffic differently and take no endpoint's health into account: weights, partial
// drains, and drains of single addresses (L19).
#pragma once

#include "policies/service/overrides/overrides.hpp"

namespace fairway::policies {

/// Whether the policy divides answers by the weights of the endpoints.
bool takes_weights(const Policy& policy);

/// Whether a partial drain affects the policy. One that answers one site, or all at once, has nothing to
/// divide.
bool divides_traffic(const Policy& policy);

/// The override that sets the service's weights; null: they are as configured.
const Override* weighing(const Model& model, const Service& service, std::span<const Override> overrides,
                         WallTime now);

/// By endpoint, with `given` in place of the configured ones.
std::vector<unsigned> weights_with(const Model& model, const Service& service,
                                   const Override::Weights& given);

/// By endpoint, the weights in force. During a shift the shares move in equal steps, so that with `sticky` no
/// client returns to a site that it has left.
std::vector<unsigned> weights_of(const Model& model, const Service& service,
                                 std::span<const Override> overrides, WallTime now);

/// By endpoint, from 0 to 1, if all were healthy. Backups have 0, unless all others have no weight.
std::vector<double> shares_by(const Service& service, std::span<const unsigned> weights);

/// A shift has ten steps, or one a second if it is shorter. 0: the weights apply at once.
std::uint64_t steps_of(const Override& o);

/// The part of its traffic that an endpoint keeps under a partial drain. Of several the largest drain counts.
double kept_under(const Override& o);
double kept_share(std::span<const Override> overrides, const Place& place, WallTime now);

/// The drain of this address of an endpoint; null: there is none.
const Override* address_drain(std::span<const Override> overrides, const Place& place,
                              const IpAddress& address, WallTime now);

std::string weights_text(const Override::Weights& weights); ///< "ams=90 fra=10"
/// "ams=90 fra=10, step 3 of 10", "30%" or "192.0.2.1"; empty for an override that does not steer.
std::string steering_text(const Override& o);
std::string shift_text(const Override& o); ///< " over 10m"; empty once it is complete

} // namespace fairway::policies
