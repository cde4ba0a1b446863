// The file of one node in a schedule. A rollout changes it on one node after the other.
#pragma once

#include "tests/sim/schedules/schedule.hpp"

namespace fairway::sim::schedules {

/// `shop` follows the primary, `www` is weighted, and `mail` is active/passive with a check of its own.
inline const std::string shop = "shop.gtm.example.com", www = "www.gtm.example.com",
                         mail = "mail.gtm.example.com";
/// A rollout adds one of these. `admin` has the database and the hooks of `shop`, and `wiki` is like `www`.
inline const std::string admin = "admin.gtm.example.com", wiki = "wiki.gtm.example.com";

struct Configuration {
    Setup setup;
    bool other_web_check = false, other_database_check = false;
    std::string added_service;
    std::map<std::string, std::string> renamed; ///< by the first name of a site

    const std::string& name_of(const std::string& site) const;
    std::string yaml() const;
    std::vector<Stands> nodes() const;
};

std::vector<std::string> sites_of(const Setup& setup);
std::string target_in(const std::string& site, int port);
constexpr int web_port = 8080, database_port = 5432, mail_port = 25;

} // namespace fairway::sim::schedules
