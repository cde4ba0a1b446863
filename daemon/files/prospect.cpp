#include "daemon/files/prospect.hpp"

#include "dns/transfer/zone_listing.hpp"
#include "dns/wire/folded_name.hpp"

#include <algorithm>
#include <cstring>
#include <set>

namespace fairway::daemon {

namespace {

constexpr std::size_t named_at_most = 10; // of what would be gone: nobody reads a hundred names in a refusal

/// Records that are the same for everybody. Of a service they are decided, and other records beside it are
/// few.
bool has_records(const dns::Node& n) {
    using dns::Node;
    return n.is(Node::occluded | Node::cut) || (!n.is(Node::service) && n.rrsets > 0);
}

bool same_records(const dns::Node& a, const dns::Node& b) {
    const auto x = dns::own_sets(a), y = dns::own_sets(b);
    return std::ranges::equal(x, y, [](const auto* p, const auto* q) {
        return p->type == q->type && p->size == q->size && std::memcmp(p->wire(), q->wire(), p->size) == 0;
    });
}

/// The same name in another table. Nothing is copied: a zone may have a million names.
const dns::Node* in(const dns::NameTable& table, const dns::Node& n) {
    dns::FoldedName name;
    name.assign({n.name(), n.name_length});
    const dns::Node* found = table.names() ? table.find(name) : nullptr;
    return found && has_records(*found) ? found : nullptr;
}

} // namespace

bool Candidate::may_be_read() const {
    if (texts || below.empty()) return true;
    std::error_code ignored;
    const auto home = std::filesystem::weakly_canonical(below, ignored).string();
    return std::filesystem::weakly_canonical(file, ignored).string().starts_with(home + "/");
}

std::vector<NameChange> changed_names(const dns::Snapshot& before, const dns::Snapshot& after) {
    using enum KeyChange::Kind;
    const dns::NameTable &old_names = before.fixed->names, &new_names = after.fixed->names;
    std::vector<NameChange> all;
    const auto tell = [&](const dns::Node& n, KeyChange::Kind kind) {
        all.push_back({Name::from_wire({n.name(), n.name_length}).value().to_string(), kind});
    };
    new_names.each([&](const dns::Node& n) {
        if (!has_records(n)) return;
        const dns::Node* const old = in(old_names, n);
        if (!old) tell(n, added);
        else if (!same_records(*old, n)) tell(n, changed);
    });
    old_names.each([&](const dns::Node& n) {
        if (has_records(n) && !in(new_names, n)) tell(n, removed);
    });
    std::ranges::sort(all, {}, &NameChange::name);
    return all;
}

std::string loss(const std::set<std::string>& running, const std::set<std::string>& next, const char* what) {
    std::vector<std::string> gone;
    std::ranges::set_difference(running, next, std::back_inserter(gone));
    if (2 * gone.size() <= running.size()) return {};
    std::string text = "it would remove " + std::to_string(gone.size()) + " of " +
                       std::to_string(running.size()) + " " + what + ": ";
    for (std::size_t i = 0; i < std::min(gone.size(), named_at_most); ++i) text += (i ? ", " : "") + gone[i];
    return text + (gone.size() > named_at_most ? ", ..." : "");
}

std::string loss_by(const Model& running, const Model& next) {
    // A service that its team takes over is not lost. What teams lose is judged by load::lost_team_names().
    const auto services = [](const Model& m, bool with_teams) {
        std::set<std::string> all; // two halves are one
        for (const Service& s : m.services)
            if (with_teams || !s.from_api) all.insert(s.name.to_string());
        return all;
    };
    const auto zones = [](const Model& m) {
        std::set<std::string> all;
        for (const Zone& z : m.zones) all.insert(z.name.to_string());
        return all;
    };
    if (auto text = loss(services(running, false), services(next, true), "services"); !text.empty())
        return text;
    return loss(zones(running), zones(next), "zones");
}

} // namespace fairway::daemon
