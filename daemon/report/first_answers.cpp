#include "daemon/report/first_answers.hpp"

namespace fairway::daemon {

std::string awaited_answers(const policies::Report& report) {
    std::string lines;
    for (const std::string& cluster : report.awaited_clusters)
        lines += "the Kubernetes cluster in " + cluster + ": not listed yet\n";
    for (const auto& s : report.services) {
        if (!s.delays_readiness) continue;
        if (s.state == policies::ServiceStatus::undecided) lines += s.name + ": undecided\n";
        else if (s.awaited) lines += s.name + ": decided, but its first answer waits for a write to disk\n";
    }
    return lines;
}

void FirstAnswers::observe(policies::Report& report) {
    complete_ = complete_ || awaited_answers(report).empty();
    if (!complete_) return;
    report.awaited_clusters.clear();
    for (policies::ServiceReport& s : report.services) s.delays_readiness = false;
}

} // namespace fairway::daemon
