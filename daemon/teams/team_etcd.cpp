#include "daemon/teams/team_etcd.hpp"

#include "daemon/teams/document_text.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

// The versions are small, and are read together every second. The head repeats the version, so that one range
// returns a consistent document.
constexpr std::string_view team_versions_prefix = "team/version/";
std::string team_version_key(const std::string& team) {
    return std::string(team_versions_prefix) + team + "/";
}
std::string team_document_prefix(const std::string& team) { return "team/document/" + team + "/"; }

std::string unreadable_in_etcd(const std::string& team) {
    return "what etcd has of the team " + team + " is damaged, or was written by a later version";
}

} // namespace

void TeamEtcd::configure(const Cluster& cluster) {
    if (std::exchange(settings_, {cluster.etcd, cluster.name}) == settings_) return;
    etcd_ = cluster.etcd ? std::make_unique<Etcd>(client_, cluster.etcd, cluster.name) : nullptr;
    is_used_ = etcd_ != nullptr;
}

SharedStore::Answer TeamEtcd::call(std::function<void(Etcd&, SharedStore::Done)> request) {
    auto promise = std::make_shared<std::promise<SharedStore::Answer>>();
    auto answer = promise->get_future();
    loop_.post([this, request = std::move(request), promise = std::move(promise)] {
        if (etcd_) request(*etcd_, [promise](SharedStore::Answer a) { promise->set_value(std::move(a)); });
    });
    while (answer.wait_for(100ms) != std::future_status::ready)
        if (control_.is_closed()) return {.problem = "Fairway is stopping"};
    try {
        return answer.get();
    } catch (const std::future_error&) { return {.problem = "a reload has changed `cluster.etcd`"}; }
}

SharedStore::Answer TeamEtcd::read(std::string prefix) {
    return call([prefix = std::move(prefix)](Etcd& etcd, SharedStore::Done done) {
        etcd.read(prefix, 0, std::move(done));
    });
}

TeamEtcd::Stored TeamEtcd::read_version(const std::string& team) {
    const SharedStore::Answer answer = read(team_version_key(team));
    if (!answer.problem.empty()) return {.problem = "etcd cannot be read: " + answer.problem};
    if (answer.entries.empty()) return {};
    const auto version = parse_team_version(answer.entries.front().value);
    if (!version) return {.problem = unreadable_in_etcd(team)};
    return {.version = *version, .revision = answer.entries.front().changed};
}

TeamEtcd::Stored TeamEtcd::read_document(const std::string& team) {
    const SharedStore::Answer answer = read(team_document_prefix(team));
    if (!answer.problem.empty()) return {.problem = "etcd cannot be read: " + answer.problem};
    std::string text;
    for (const SharedStore::Entry& entry : answer.entries) text += entry.value; // "head" sorts before "part"
    const TeamDocumentPtr document = parse_team_document(text);
    if (!document) return {.problem = unreadable_in_etcd(team)};
    return {.version = document->version, .revision = answer.entries.front().changed, .document = document};
}

std::optional<std::map<std::string, TeamStamp>> TeamEtcd::read_stamps() {
    const SharedStore::Answer answer = read(std::string(team_versions_prefix));
    if (!answer.problem.empty()) return std::nullopt;
    std::map<std::string, TeamStamp> stamps;
    for (const SharedStore::Entry& entry : answer.entries) {
        const std::string rest = entry.key.substr(team_versions_prefix.size());
        stamps[rest.substr(0, rest.find('/'))] =
            parse_team_version(entry.value).value_or(TeamVersion()).stamp;
    }
    return stamps;
}

TeamEtcd::Outcome TeamEtcd::write(const std::string& team, std::uint64_t revision, const TeamDocument* base,
                                  const TeamDocument& next) {
    const std::string prefix = team_document_prefix(team);
    DocumentText text = document_text(next);
    const std::optional<DocumentText> before = base ? std::optional(document_text(*base)) : std::nullopt;
    std::vector<SharedStore::Write> writes{{team_version_key(team), version_text(next.version), revision},
                                           {prefix + "head", text.head, SharedStore::Write::any}};
    for (std::size_t i = 0; i < team_document_parts; ++i)
        if (!before || before->parts.at(i) != text.parts.at(i))
            writes.push_back(
                {prefix + "part" + std::to_string(i), std::move(text.parts.at(i)), SharedStore::Write::any});
    Outcome outcome;
    for (const SharedStore::Write& w : writes) outcome.bytes += w.key.size() + w.value.size();
    const SharedStore::Answer answer =
        call([writes = std::move(writes)](Etcd& etcd, SharedStore::Done done) mutable {
            etcd.write(std::move(writes), std::move(done));
        });
    outcome.written = answer.problem.empty() && answer.written;
    if (!answer.problem.empty()) outcome.problem = "etcd cannot be written: " + answer.problem;
    return outcome;
}

} // namespace fairway::daemon
