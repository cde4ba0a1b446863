// What an operator means by a word: "east" is a datacenter, and "shop" is shop.gtm.example.com if no other
// service begins with it.
#pragma once

#include "daemon/ctl/command.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::ctl {

/// A service or a datacenter, by its whole name.
struct Meant {
    std::string service, datacenter;
};

struct Names {
    std::vector<std::string> services, datacenters;
    Names() = default;
    explicit Names(const daemon::JsonValue& report);
};

/// Where nothing, or more than one thing, is meant, it complains and returns nullopt.
std::optional<Meant> meant(Context& c, const std::string& word, const Names& names);

/// The service that a word names where only a service is allowed. Prints an error and returns nullopt if
/// there is none, or more than one.
std::optional<std::string> service_meant(Context& c, const std::string& word, Names names);

/// Is anything meant by the word, be it more than one thing?
bool is_known(const std::string& word, const Names& names);

/// Puts the configured spelling of a datacenter in place of what was typed under this key, also in a list
/// such as `east=1,west=2`. Returns as the next.
int complete_datacenter(Context& c, const std::string& key);

/// Puts the whole name of a service in place of the first labels that were typed under this key, and
/// completes `datacenter` and `to`. Unless it returns `ok`, it has complained, and that is what to end with.
int complete_service(Context& c, const std::string& key);

/// Puts `service` and `datacenter` in place of the words that were typed as `what` and `where`.
int complete_scope(Context& c);

/// The reason that was typed. On a terminal a missing one is asked for; else it has complained.
bool complete_reason(Context& c);

} // namespace fairway::ctl
