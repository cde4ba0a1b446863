// Brings a loaded configuration into force: every part of the daemon that depends on it takes it over in one
// step of the control thread.
#pragma once

#include "daemon/alerts/alerts.hpp"
#include "daemon/base/control_thread.hpp"
#include "daemon/base/web_server.hpp"
#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/controller/own_alarms.hpp"
#include "daemon/controller/recorder.hpp"
#include "daemon/kubernetes/kubernetes_clusters.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/log/log.hpp"
#include "daemon/serving/dns_front.hpp"
#include "daemon/store/learner.hpp"
#include "daemon/teams/team_store.hpp"
#include "daemon/zones/zone_versions.hpp"

#include <string>

namespace fairway::daemon {

class Adoption {
  public:
    struct Parts {
        Loop& loop;
        ControlThread& control_thread;
        const Log& log;
        DnsFront& front;
        Controller& controller;
        Neighbours& neighbours;
        KubernetesClusters& kubernetes;
        ZoneVersions& zones;
        Learner& learner;
        WebServer& listeners;
        Alerts& alerts;
        OwnAlarms& alarms;
        Recorder& recorder;
        Loader& loader;
        TeamStore& teams;
    };
    explicit Adoption(Parts parts) : parts_(parts) {}

    /// Decisions begin with the first configuration, which most parts have had from their beginning.
    void start(const Loaded& first);

    /// What the loader calls in its thread.
    Loader::Callbacks callbacks();

  private:
    bool in_control(std::function<void()> f);
    bool hand_over(ModelPtr model, std::function<policies::Discarded(policies::BoundModel)> take);
    bool hand_over_update(const Loaded& loaded, Loader::Update what);
    policies::Discarded reload(const Loaded& loaded, policies::BoundModel bound, bool forced);
    void reloaded(const Asker& asker, const policies::CommandResult& result);
    void updated(const Loaded& loaded, Loader::Update what);
    void refused(Loader::Update what, const std::string& why);
    void reload_remote(const ControlSettings& settings);
    void prove_good();
    void review_signatures();
    void update_signature_alarm();
    void review_data_files();

    const Parts parts_;
    std::string file_;          ///< of the configuration
    std::string renewal_error_; ///< why the last renewal of signatures failed
    Loop::HandlePtr proving_, renewal_, data_review_;
};

} // namespace fairway::daemon
