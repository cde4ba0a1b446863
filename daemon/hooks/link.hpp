// The daemon's end of the hook helper: requests out, results in, in the control loop.
//
// Every run is answered exactly once: by the helper, or with a failure if it is gone or silent beyond the
// hook's own timeout. What a helper was running when it died is ended, too, and nobody knows how far it had
// come. A new helper is started at once, and again after a while where that fails.
#pragma once

#include "daemon/hooks/helper.hpp"
#include "daemon/hooks/runner.hpp"
#include "probes/async/loop.hpp"

#include <deque>
#include <functional>
#include <map>
#include <string>

namespace fairway::daemon {

class HookLink : public HookRunner {
  public:
    /// Starts another helper while threads run; throws std::runtime_error.
    using Anew = std::function<Helper()>;
    /// What has become of the helper: why it is gone, what it was running, and why there is no new one, or
    /// "".
    struct Loss {
        std::string why, running, no_other;
    };
    using Tell = std::function<void(const Loss&)>;

    HookLink(Loop& loop, Helper helper, Anew anew = start_helper_anew, Tell tell = {});
    ~HookLink() override; ///< ends the helper and what it runs, and waits for it

    void run(const Hook& hook, const Service& service, const policies::HookRequest& request,
             Done done) override;
    void on_progress(const Progress& progress) override { progress_ = progress; }

  private:
    /// Beyond the hook's timeout: TERM, two seconds, KILL, and the way back.
    static constexpr Duration slack = 10s;
    /// Before another helper is tried where one could not be started, or died young.
    static constexpr Duration pause = 5s;

    struct Running {
        policies::HookResult result; ///< so far: who asked
        Done done;
        Loop::HandlePtr limit;
        pid_t group = 0; ///< of its processes, once it has begun
    };
    void listen();
    void send_jobs();
    void fail_to_start(std::uint64_t number, const std::string& why);
    void receive();
    void finish(HookEnd end, bool lost = false);
    void lost(const std::string& why);
    std::string start_another(); ///< why not, or empty
    void try_again();

    Loop& loop_;
    Helper helper_;
    const Anew anew_;
    const Tell tell_;
    Progress progress_;
    Instant started_;
    Loop::HandlePtr watch_, retry_, resend_;
    std::deque<HookJob> unsent_; ///< The socket has room for fewer jobs than a lost datacenter may start.
    std::map<std::uint64_t, Running> running_;
    std::uint64_t last_ = 0;
};

} // namespace fairway::daemon
