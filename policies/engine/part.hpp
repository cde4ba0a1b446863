// The base of each part of the engine. A part has private data, and uses the others by their public
// functions.
#pragma once

#include "policies/engine/engine.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

/// It is a template only so that it can be declared before `Parts`.
template<class All> class PartOf {
  public:
    void attach(All& all) { all_ = &all; }

  protected:
    auto& targets() { return all_->targets; }
    const auto& targets() const { return all_->targets; }
    auto& positions() { return all_->positions; }
    const auto& positions() const { return all_->positions; }
    auto& doubt() { return all_->doubt; }
    const auto& doubt() const { return all_->doubt; }
    auto& voting() { return all_->voting; }
    const auto& voting() const { return all_->voting; }
    auto& aliases() { return all_->aliases; }
    const auto& aliases() const { return all_->aliases; }
    auto& overrides() { return all_->overrides; }
    const auto& overrides() const { return all_->overrides; }
    auto& drill() { return all_->drill; }
    const auto& drill() const { return all_->drill; }
    auto& services() { return all_->services; }
    const auto& services() const { return all_->services; }
    auto& removed() { return all_->removed; }
    const auto& removed() const { return all_->removed; }
    auto& datacenter_names() { return all_->datacenter_names; }
    const auto& datacenter_names() const { return all_->datacenter_names; }
    auto& peer_switches() { return all_->peer_switches; }
    const auto& peer_switches() const { return all_->peer_switches; }
    auto& peer_claims() { return all_->peer_claims; }
    const auto& peer_claims() const { return all_->peer_claims; }
    auto& record_sync() { return all_->record_sync; }
    const auto& record_sync() const { return all_->record_sync; }
    auto& switches() { return all_->switches; }
    const auto& switches() const { return all_->switches; }
    auto& reporter() { return all_->reporter; }
    const auto& reporter() const { return all_->reporter; }

    // Nearly every part reads these.
    const Model& model() const { return aliases().model(); }
    const Binding& binding() const { return targets().binding(); }
    const Assembly& votes() const { return voting().votes(); }
    ServiceContext context(ServiceIndex s, Now now) const { return services().context(s, now); }
    Instant started() const { return all_->started; }

  private:
    All* all_ = nullptr;
};

struct Parts;
using Part = PartOf<Parts>;

} // namespace fairway::policies
