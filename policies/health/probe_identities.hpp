// Short substitutes for ProbeSpec::key(), for comparing thousands of probes that share a few checks.
#pragma once

#include "config/check.hpp"

#include <map>
#include <string>
#include <tuple>
#include <unordered_map>

namespace fairway::policies {

class ProbeIdentities {
  public:
    /// Two results of one object are equal if and only if the keys of their probes are.
    std::string of(const ProbeSpec& spec) {
        const auto& [check, target, port, host, sni, datacenter, stateful] = spec;
        const auto [settings, fresh] = by_check_.try_emplace({check, datacenter, stateful});
        if (fresh) {
            const ProbeSpec untargeted{.check = check, .datacenter = datacenter, .stateful = stateful};
            settings->second = numbers_.try_emplace(untargeted.key(), numbers_.size()).first->second;
        }
        const std::string address = spec.target_text();
        std::string text;
        text.reserve(16 + address.size() + host.size() + sni.size());
        for (const std::size_t n : {settings->second, address.size(), host.size()})
            text.append(std::to_string(n)).push_back(' ');
        text.append(address).append(host).append(sni);
        return text;
    }

  private:
    std::map<std::tuple<CheckPtr, std::string, bool>, std::size_t> by_check_;
    std::unordered_map<std::string, std::size_t> numbers_;
};

} // namespace fairway::policies
