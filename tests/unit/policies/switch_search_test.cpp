// Searches every state that a switch can reach (switch_model.hpp), with a restart in each, for G1, G3, G10,
// and waits without an exit.
#include "policies/mistake.hpp"
#include "tests/unit/policies/switch_model.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <unordered_map>

using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

using Kind = SwitchMove::Kind;

class Search {
  public:
    explicit Search(const SwitchSetup& setup) {
        const SwitchModel model(setup);
        const bool ended_process = std::exchange(mistakes_end_the_process, false);
        add(model.first(), 0, "");
        for (std::size_t n = 0; n < nodes_.size(); ++n)
            for (SwitchMove& move : model.moves(nodes_[n].state))
                nodes_[add(std::move(move.next), n, move.name)].entries.emplace_back(n, move.kind);
        mistakes_end_the_process = ended_process;
    }

    std::size_t size() const { return nodes_.size(); }

    /// Each kind of finding, with the shortest way to it.
    std::map<std::string, std::string> findings() const {
        std::map<std::string, std::string> found;
        const auto has_ended = [](const SwitchState& s) { return !s.running || !s.violation.empty(); };
        const auto pages = [&](const SwitchState& s) { return has_ended(s) || s.running->waits(); };
        const std::vector<bool> ends = leading_to(has_ended, {Kind::progress, Kind::approval, Kind::repair});
        const std::vector<bool> asks = leading_to(pages, {Kind::progress});
        for (std::size_t n = 0; n < nodes_.size(); ++n) {
            const auto note = [&](const std::string& what) {
                if (!found.contains(what)) found[what] = path_to(n);
            };
            if (!nodes_[n].state.violation.empty()) note(nodes_[n].state.violation);
            if (!ends[n]) note("neither repairs nor approvals end it");
            if (!asks[n]) note("it neither ends nor asks an operator unless something is repaired");
        }
        return found;
    }

  private:
    struct Node {
        SwitchState state;
        std::size_t parent = 0;
        std::string event;
        std::vector<std::pair<std::size_t, Kind>> entries{};
    };

    std::size_t add(SwitchState state, std::size_t parent, const std::string& event) {
        const auto [known, fresh] = numbers_.try_emplace(state.key(), nodes_.size());
        if (fresh) nodes_.push_back({std::move(state), parent, event});
        return known->second;
    }

    /// The states from which moves of these kinds reach a goal.
    std::vector<bool> leading_to(const std::function<bool(const SwitchState&)>& is_goal,
                                 std::initializer_list<Kind> kinds) const {
        std::vector<bool> leads(nodes_.size());
        std::vector<std::size_t> open;
        for (std::size_t n = 0; n < nodes_.size(); ++n)
            if (is_goal(nodes_[n].state)) open.push_back(n);
        while (!open.empty()) {
            const std::size_t n = open.back();
            open.pop_back();
            if (leads[n]) continue;
            leads[n] = true;
            for (const auto& [from, kind] : nodes_[n].entries)
                if (std::ranges::count(kinds, kind) > 0) open.push_back(from);
        }
        return leads;
    }

    std::string path_to(std::size_t n) const {
        if (n == 0) return "it starts";
        const SwitchState& state = nodes_[n].state;
        const std::string step = state.running ? std::string(to_string(state.running->step())) : "ended";
        return path_to(nodes_[n].parent) + "; " + nodes_[n].event + " [" + step +
               (state.running && state.running->waits() ? ", waits]" : "]");
    }

    std::deque<Node> nodes_;
    std::unordered_map<std::string, std::size_t> numbers_;
};

void search(SwitchSetup setup) {
    using enum SwitchSetup::Fence;
    for (const auto& [fence, unfence] : {std::pair(required, true), std::pair(required, false),
                                         std::pair(optional, true), std::pair(none, false)}) {
        setup.fence = fence;
        setup.unfence = unfence;
        const Search all(setup);
        CHECK(all.size() > 100);
        for (const auto& [what, path] : all.findings()) FAIL_CHECK(setup.name(), ": ", what, ": ", path);
    }
}

} // namespace

TEST_CASE("every state of a failover keeps G3 and G10, and has an exit") {
    search({.cause = SwitchCause::primary_gone, .site_may_return = true});
    search({.cause = SwitchCause::primary_gone, .needs_approval = true});
    search({.cause = SwitchCause::requested_failover});
}

TEST_CASE("every state of a switchover keeps G1, G3 and G10, and has an exit") {
    search({.cause = SwitchCause::requested_move, .planned = true, .positions = true});
    search({.cause = SwitchCause::requested_move, .planned = true});
}

TEST_CASE("every state of a planned failover and of a failback keeps G1, G3 and G10, and has an exit") {
    search({.cause = SwitchCause::requested_failover, .planned = true, .positions = true});
    search({.cause = SwitchCause::requested_failback, .planned = true, .positions = true});
}
