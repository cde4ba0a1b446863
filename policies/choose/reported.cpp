#include "policies/choose/reported.hpp"

#include "config/counted.hpp"
#include "config/enclosing.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using ReportedTimes = std::vector<std::optional<double>>;

/// A network with samples.
struct Reported {
    Prefix prefix;
    ReportedTimes times;
    ClientClassIndex base = 0; ///< its class without them
};

std::vector<Reported> comparable_networks(const Model& model, const Clients& configured,
                                          const Learned& learned) {
    std::vector<Reported> all;
    for (const LearnedRecord& r : learned) {
        ReportedTimes times(model.datacenters.size());
        for (const auto& s : r.sites)
            if (const auto dc = model.find_datacenter(s.datacenter)) times[*dc] = s.used_ms;
        if (std::ranges::count_if(times, [](auto& ms) { return ms.has_value(); }) < 2) continue;
        const Clients::Network* holder = closest_network(configured.networks, r.network);
        all.push_back({r.network, std::move(times), holder ? holder->client_class : 0});
    }
    return all;
}

/// Takes networks in ascending order.
class SampleOverlay {
  public:
    explicit SampleOverlay(Clients& out) : out_(out) {}

    void add(const Reported& network) {
        leave_for(network.prefix);
        open_.push_back(&network);
        add({network.prefix, network.base});
    }

    void add(Clients::Network network) {
        leave_for(network.prefix);
        if (!open_.empty()) network.client_class = with_samples(network.client_class, *open_.back());
        out_.networks.push_back(network);
    }

  private:
    void leave_for(const Prefix& prefix) {
        while (!open_.empty() && !open_.back()->prefix.encloses(prefix)) open_.pop_back();
    }

    ClientClassIndex with_samples(ClientClassIndex base, const Reported& around) {
        const bool has_own_rows = out_.classes[base].rtt_ms != out_.classes[around.base].rtt_ms;
        if (has_own_rows || out_.classes.size() >= most_client_classes) return base;
        const auto next = static_cast<ClientClassIndex>(out_.classes.size());
        const auto [at, fresh] = numbers_.try_emplace({base, around.times}, next);
        if (fresh) {
            ClientClass k = out_.classes[base];
            k.reported_ms = around.times;
            out_.classes.push_back(std::move(k));
        }
        return at->second;
    }

    Clients& out_;
    std::vector<const Reported*> open_; ///< those that hold the latest network, outermost first
    std::map<std::pair<ClientClassIndex, ReportedTimes>, ClientClassIndex> numbers_;
};

} // namespace

Clients over(const Model& model, const Clients& configured, const Learned& learned) {
    const std::vector<Reported> reported = comparable_networks(model, configured, learned);
    Clients all{.classes = configured.classes,
                .lists = configured.lists,
                .files = configured.files,
                .faults = configured.faults};
    all.networks.reserve(configured.networks.size() + reported.size());
    SampleOverlay overlay(all);
    auto next = reported.begin();
    for (const Clients::Network& network : configured.networks) {
        for (; next != reported.end() && next->prefix <= network.prefix; ++next) overlay.add(*next);
        if (all.networks.empty() || all.networks.back().prefix != network.prefix) overlay.add(network);
    }
    for (; next != reported.end(); ++next) overlay.add(*next);
    all.extents = extents_of(all);
    return all;
}

std::string intake_text(std::size_t measurements, const std::array<std::size_t, 4>& networks, bool frozen) {
    const std::array<std::string, 4> outcomes{
        frozen ? "will count within 10 s after the freeze ends" : "will count within 10 s",
        "will count once two datacenters have three samples each",
        "will count once a second datacenter is measured, with three samples for each",
        "will not count: the table is full of busier ones (`clients.learned.networks`)"};
    std::string text = counted(measurements, "measurement") + " taken.";
    for (std::size_t i = 0; i < outcomes.size(); ++i)
        if (networks[i] > 0) text += " " + counted(networks[i], "network") + " " + outcomes[i] + ".";
    if (frozen && networks[0] == 0) text += " A freeze keeps all of them out of the answers until it ends.";
    return text;
}

} // namespace fairway::policies
