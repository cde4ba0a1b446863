#include "dns/tables/snapshot.hpp"

#include "dns/tables/table_builder.hpp"

#include <algorithm>
#include <cassert>

namespace fairway::dns {

namespace {
// RFC 5001 sets no limit; a name of this length leaves room for a question within 512 octets.
constexpr std::size_t max_nsid = 128;

std::shared_ptr<const ClientPart> client_part(const CopyOnWrite<Clients>& clients) {
    return std::make_shared<const ClientPart>(ClientPart{NetworkTable(clients->networks), clients});
}

/// How many tables by answer can be made in about this many milliseconds.
std::size_t tables_within(const Snapshot& snapshot, std::size_t ms) {
    constexpr std::size_t ranges_per_ms = 200'000, for_the_index = 40'000;
    return ms * ranges_per_ms / (snapshot.clients->networks.ranges() + for_the_index);
}

/// A publication does not wait for the table of a whole city database.
void widen_at_once(const Snapshot& snapshot) {
    snapshot.tables->widen(snapshot.clients->networks, *snapshot.clients->clients,
                           tables_within(snapshot, 3));
}

ServiceAnswers::Ptr answers_of(const Snapshot& snapshot, ServiceIndex s, const AnswerPlan& plan) {
    const Signing* const signing = snapshot.fixed->signing.get();
    return ServiceAnswers::make(plan, snapshot.clients->clients->classes.size(), *snapshot.tables,
                                signing ? signing->of(s) : nullptr);
}

void put_services(Snapshot& snapshot, std::span<const AnswerPlan> plans) {
    snapshot.tables = std::make_shared<ClientTables>();
    snapshot.services.clear();
    snapshot.services.reserve(plans.size());
    for (ServiceIndex s = 0; s < plans.size(); ++s)
        snapshot.services.push_back(answers_of(snapshot, s, plans[s]));
    widen_at_once(snapshot);
}

} // namespace

SnapshotPtr compile(const Model& model, std::span<const AnswerPlan> plans, std::uint64_t generation,
                    SignerPtr signer, std::shared_ptr<const ClientPart> earlier,
                    const PendingZones& pending) {
    assert(plans.size() == model.services.size());
    auto snapshot = std::make_shared<Snapshot>();
    snapshot->generation = generation;
    DnsSettings settings = model.dns;
    settings.nsid.resize(std::min(settings.nsid.size(), max_nsid));
    const std::shared_ptr<Signing> signing = Signing::make(model, std::move(signer), pending);
    const std::span<const std::unique_ptr<ZoneSigner>> signers =
        signing ? std::span<const std::unique_ptr<ZoneSigner>>(signing->zones)
                : std::span<const std::unique_ptr<ZoneSigner>>();
    NameTable names = TableBuilder(model, signers).build();
    if (signing) signing->add_services(model, names);
    snapshot->fixed = std::make_shared<const StaticPart>(
        StaticPart{std::move(names), std::move(settings), signing, Transfers::make(model, signing.get())});
    const bool same_clients = earlier && earlier->clients.is(model.clients);
    snapshot->clients = same_clients ? std::move(earlier) : client_part(model.clients);
    put_services(*snapshot, plans);
    return snapshot;
}

SnapshotPtr with_plans(const Snapshot& previous, std::span<const ServiceIndex> changed,
                       std::span<const AnswerPlan> plans, std::uint64_t generation) {
    assert(plans.size() == previous.services.size());
    auto snapshot = std::make_shared<Snapshot>(previous);
    snapshot->generation = generation;
    for (const ServiceIndex s : changed) snapshot->services[s] = answers_of(*snapshot, s, plans[s]);
    widen_at_once(*snapshot);
    return snapshot;
}

SnapshotPtr with_signatures(const Snapshot& previous, const Snapshot& names,
                            std::span<const AnswerPlan> plans, std::uint64_t generation) {
    auto snapshot = std::make_shared<Snapshot>(previous);
    snapshot->generation = generation;
    snapshot->fixed = names.fixed;
    put_services(*snapshot, plans);
    return snapshot;
}

SnapshotPtr with_clients(const Snapshot& previous, const Model& model) {
    auto snapshot = std::make_shared<Snapshot>(previous);
    snapshot->clients = client_part(model.clients);
    put_services(*snapshot, std::vector<AnswerPlan>(previous.services.size()));
    return snapshot;
}

void widen_scopes(const Snapshot& snapshot) {
    snapshot.tables->widen(snapshot.clients->networks, *snapshot.clients->clients,
                           std::max<std::size_t>(1, tables_within(snapshot, 40)));
}

} // namespace fairway::dns
