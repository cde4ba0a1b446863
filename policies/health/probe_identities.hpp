// Short substitutes for ProbeSpec::identity(), for comparing thousands of probes that share a few checks.
#pragma once

#include "config/check.hpp"

#include <map>
#include <string>
#include <tuple>
#include <unordered_map>

namespace fairway::policies {

class ProbeIdentities {
  public:
    /// Two results of one object are equal if and only if the identities of their probes are.
    std::string of(const ProbeSpec& spec) {
        const auto& [check, target, port, host, sni, datacenter, stateful, followed, detection, borrowed] =
            spec;
        const std::string address = spec.target_text();
        std::string text;
        text.reserve(16 + address.size() + host.size() + sni.size());
        for (const std::size_t n : {settings_of(spec), address.size(), host.size()})
            text.append(std::to_string(n)).push_back(' ');
        text.append(address).append(host).append(sni);
        return text;
    }

    /// If true, the identities are equal. It formats nothing.
    bool same(const ProbeSpec& a, const ProbeSpec& b) {
        return std::tie(a.target, a.port, a.host, a.sni) == std::tie(b.target, b.port, b.host, b.sni) &&
               settings_of(a) == settings_of(b);
    }

  private:
    std::size_t settings_of(const ProbeSpec& spec) {
        const auto key = std::tie(spec.check, spec.datacenter, spec.stateful);
        if (const auto known = by_check_.find(key); known != by_check_.end()) return known->second;
        const ProbeSpec untargeted{
            .check = spec.check, .datacenter = spec.datacenter, .stateful = spec.stateful};
        return by_check_[key] = numbers_.try_emplace(untargeted.identity(), numbers_.size()).first->second;
    }

    std::map<std::tuple<CheckPtr, std::string, bool>, std::size_t, std::less<>> by_check_;
    std::unordered_map<std::string, std::size_t> numbers_;
};

} // namespace fairway::policies
