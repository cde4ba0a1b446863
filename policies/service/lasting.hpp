// What lasts of a service: it is stored, goes over a reload, and counts again after a restart.
//
// lasting.cpp describes the fields once. A field lasts if it has a line there, with a name that stays:
// the previous version has to be able to read what this one writes.
#pragma once

#include "policies/choose/plan_cache.hpp"
#include "policies/command.hpp"
#include "policies/packed.hpp"
#include "policies/records.hpp"
#include "policies/service/layout.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

struct ServiceState;

StoredService stored(const ServiceState& s, const Model& model, Now now);

/// Equal digests stand for equal records, apart from the layout, the wall clock and the progress of a hook.
using RecordDigest = std::uint64_t;
inline constexpr RecordDigest unwritten = 0; ///< No record has it.
RecordDigest digest_of(const ServiceState& s, const Model& model);

/// Its switch alone, for the other nodes of a cluster, and back.
StoredService stored_switch(const ServiceState& s, const Model& model);
std::optional<Switch> switch_in(const Stored& from);
std::optional<Rejoin> rejoin_in(const Stored& from);
/// The same for the ends of its switches, and for a frozen plan.
Stored stored_ends(const std::vector<SwitchEnd>& ends);
std::vector<SwitchEnd> ends_in(const Stored& from);
Stored stored_plan(const AnswerPlan& plan, const Model& model, ServiceIndex s);
std::optional<AnswerPlan> plan_in(const Stored& from, const Model& model, ServiceIndex s,
                                  const Renamed& names);

/// What remains of a removed service's record: the primary that it followed, and the superseded sites.
Stored only_database(const Stored& service);
bool is_only_database(const Stored& service);
std::optional<SharedClaim> claim_in(const Stored& service); ///< unset: it followed none

/// After a restart. What of it this version does not know, or the configuration no longer has, is left out.
void restore(ServiceState& s, const Stored& from, const Model& model, Now now, const Renamed& names = {},
             PlanCache* cache = nullptr);

/// Does this version know every field, every word and every form of it?
bool knows(const Stored& service);

/// After a reload, when sites have other numbers: `number[e]` is what endpoint e is now, if it is still
/// there.
void renumber(ServiceState& s, const std::vector<std::optional<EndpointIndex>>& number);

} // namespace fairway::policies
