// The webhook provider of ExternalDNS: who may set records, what it is told, and what the log says of it.
//
// Each datacenter has a path, /v1/external-dns/DATACENTER, and a token that opens nothing else. Whatever a
// rule does not allow is left out of /adjustendpoints, so ExternalDNS never sends it: a status of 4xx would
// end it, and only 500 to 510 are tried again (controller/controller.go, Run; provider/webhook/webhook.go,
// isRetryableError). Any thread.
#pragma once

#include "daemon/base/control_thread.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/http/routes.hpp"
#include "daemon/kubernetes/kubernetes_clusters.hpp"
#include "daemon/log/log.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::daemon {

class ExternalDns {
  public:
    ExternalDns(Routes& routes, ControlThread& control_thread, const Controller& controller,
                KubernetesClusters& clusters, const Log& log);

    /// `who` asks; without a name the request has to bring the token of its datacenter.
    HttpResponse answer(const HttpRequest& request, const std::string& who);
    bool knows(const HttpRequest& head); ///< it brings that token

  private:
    struct Site {
        std::string name, token_file;
        std::vector<std::string> zones; ///< for who says hello
        std::shared_ptr<const load::JoinRules> rules;
    };
    std::optional<Site> site(const HttpRequest& request); ///< nothing: the daemon has not answered
    HttpResponse adjust(const Site& site, const std::string& body);
    HttpResponse set(const Site& site, const std::string& body);
    HttpResponse failed(const Site& site, const std::string& why);

    ControlThread& control_;
    const Controller& controller_; ///< control thread's
    KubernetesClusters& clusters_;
    const Log& log_;
    std::mutex mutex_;
    std::map<std::string, std::set<std::string>>
        ignored_; ///< by datacenter, as was told last; under the mutex
};

} // namespace fairway::daemon
