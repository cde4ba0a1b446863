#include "config/load/load.hpp"

#include "config/load/binding.hpp"
#include "config/load/document.hpp"
#include "config/load/files.hpp"
#include "config/load/joined.hpp"
#include "config/load/section_hashes.hpp"
#include "config/load/web.hpp"
#include "config/load/writing.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::load {
namespace {

bool before(const Diagnostic& a, const Diagnostic& b) {
    return std::tie(a.place.file, a.place.line, a.place.column) <
           std::tie(b.place.file, b.place.line, b.place.column);
}

bool same(const Diagnostic& a, const Diagnostic& b) {
    return !before(a, b) && !before(b, a) && a.message == b.message;
}

/// In the order of the lines; what a template says wrongly once is reported once.
void hand_over(const Diagnostics& found, Diagnostics& problems) {
    std::vector<Diagnostic> list(found.all().begin(), found.all().end());
    std::stable_sort(list.begin(), list.end(), before);
    std::vector<const Diagnostic*> told; // at one place
    for (const Diagnostic& d : list) {
        if (!told.empty() && before(*told.back(), d)) told.clear();
        if (std::any_of(told.begin(), told.end(), [&](const Diagnostic* t) { return same(*t, d); })) continue;
        told.push_back(&d);
        switch (d.severity) {
        case Diagnostic::Severity::error: problems.error(d.place, d.message); break;
        case Diagnostic::Severity::warning: problems.warning(d.place, d.message); break;
        case Diagnostic::Severity::left_out: problems.fault(d.place, d.message); break;
        }
    }
}

void bind(const Node& root, Binding& b) {
    const Mapping file(root, "", b.problems);
    read_datacenters(file, b); // everything else refers to them
    read_settings(file, b);
    read_checks(file, b);
    note_zone_names(file, b);
    note_private_countries(file, b);
    read_services(file, b);
    read_rules(file, b);
    read_groups(file, b);  // after the services, which they name
    read_clients(file, b); // after the services: only what their policies ask about tells clients apart
    read_zones(file, b);   // after the services: they must not collide, and the smallest TTL bounds the SOA's
    review(b);
    split_families(b); // from here on `b.services` is of other services than the model's
}

std::shared_ptr<Model> model_of(const Node& document, const std::filesystem::path& file, Diagnostics& found) {
    Binding b(found);
    b.file = file.string();
    b.model.file = std::filesystem::absolute(file).lexically_normal().string();
    bind(document, b);
    return found.ok() ? std::make_shared<Model>(std::move(b.model)) : nullptr;
}

std::string first_error(const Diagnostics& found) {
    for (const Diagnostic& d : found.all())
        if (d.severity == Diagnostic::Severity::error) return d.message;
    return {};
}

/// Who has joined, as the daemon knows it. Where this process may not look, nobody has.
std::vector<Join> joins_of(const Node& document) {
    const Node* state = document.find("state");
    const Node* directory = state && state->is_mapping() ? state->find("directory") : nullptr;
    const std::string place = directory ? directory->path().string() : StateSettings().directory;
    const std::string text = FileAccess::generated(joins_file(place));
    return text.empty() ? std::vector<Join>() : joins_in(text);
}

} // namespace

std::shared_ptr<Model> load(const std::filesystem::path& file, Diagnostics& problems, Written* written,
                            WebSettings* web, JoinRules* joining) {
    Diagnostics found(problems.faults());
    std::shared_ptr<Model> model;
    if (auto root = read_document(file.string(), found)) {
        Diagnostics unheard; // with_joined() tells them
        const JoinRules rules(*root, unheard);
        if (joining) *joining = rules;
        if (written) *written = written_in(*root);
        const Attempt attempt = [&](const Node& document) {
            Diagnostics tried(problems.faults());
            model_of(document, file, tried);
            return first_error(tried);
        };
        std::map<std::string, std::uint64_t> sections;
        if (root->find("cluster")) sections = section_hashes(*root);
        if (root->find("kubernetes"))
            root = with_joined(*root, rules.clusters().empty() ? std::vector<Join>() : joins_of(*root),
                               attempt, found);
        model = model_of(*root, file, found);
        if (model) model->sections = std::move(sections);
        const WebSettings read = read_web(*root, found);
        if (web) *web = read;
    }
    hand_over(found, problems);
    return found.ok() ? model : nullptr;
}

} // namespace fairway::load
