// What an operator's request does: a command, here or on the name server that has the switch, and the
// explanation of an answer.
//
// Belongs to the control thread.
#pragma once

#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/controller/recorder.hpp"
#include "daemon/json/explained.hpp"
#include "daemon/json/requests.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/serving/dns_front.hpp"

#include <future>
#include <map>
#include <optional>
#include <set>
#include <variant>

namespace fairway::daemon {

/// What came of a command, and whether what it decided is on disk: the error, or "", once the store says so.
struct Commanded {
    policies::CommandResult result{};
    std::shared_future<std::string> stored{};
    std::shared_future<policies::CommandResult> elsewhere{}; ///< another name server runs and stores it
};

/// What a service's page needs of the control thread.
struct ServiceView {
    std::set<MemberId> members;
    std::optional<policies::Explanation> explanation; ///< where a client was named
};

/// What the approval of switches would do, by their ids.
using IfApproved = std::map<std::string, std::vector<std::string>>;

/// The part of Operators that the tests of the control API replace.
class OperatorRequests {
  public:
    virtual ~OperatorRequests() = default;
    /// Runs a command here, or sends it to the name server that has the switch.
    virtual std::variant<Commanded, BadRequest> command(const policies::Command& c, const Asker& asker) = 0;
    virtual Explained explain(const Name& name, std::uint16_t type,
                              std::optional<IpAddress> client) const = 0;
};

class Operators final : public OperatorRequests {
  public:
    struct Parts {
        Loop& loop;
        Controller& controller;
        Neighbours& neighbours;
        DnsFront& front;
        NewestReport& reports;
        Recorder& recorder;
    };

    explicit Operators(Parts parts) : to_(parts) {}

    std::variant<Commanded, BadRequest> command(const policies::Command& c, const Asker& asker) override;
    /// An operator has given the command to another name server, and this one has the switch.
    policies::CommandResult ordered(const policies::Command& c);

    Explained explain(const Name& name, std::uint16_t type, std::optional<IpAddress> client) const override;
    /// One service with its members, and what a client would be answered.
    std::optional<ServiceView> view(const Title& title, std::optional<IpAddress> client) const;
    IfApproved if_approved(const policies::Report& report, const std::vector<std::string>& switches) const;

  private:
    Commanded send_to(NodeIndex node, const policies::Command& c, const Asker& asker);

    Parts to_;
};

} // namespace fairway::daemon
