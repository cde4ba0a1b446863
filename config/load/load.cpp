#include "config/load/load.hpp"

#include "config/load/binding.hpp"
#include "config/load/document.hpp"
#include "config/load/kubernetes/joined.hpp"
#include "config/load/source.hpp"
#include "config/load/writing.hpp"
#include "config/system/text_file.hpp"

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
        case Diagnostic::Severity::unsafe:
            if (problems.faults() == Diagnostics::Faults::refuse) problems.error(d.place, d.message);
            else problems.unsafe(d.place, d.message);
            break;
        }
    }
}

/// Who has joined, as the daemon knows it. Where this process may not look, nobody has.
std::vector<Join> joins_of(const Node& document) {
    const Node* state = document.find("state");
    const Node* directory = state && state->is_mapping() ? state->find("directory") : nullptr;
    const std::string place = directory ? directory->path().string() : StateSettings().directory;
    return joins_in(read_text_file(joins_file(place)).text);
}

} // namespace

std::shared_ptr<Model> load(const std::filesystem::path& file, Diagnostics& problems, Written* written,
                            WebSettings* web, std::shared_ptr<Source>* kept, const std::vector<Join>* joins) {
    Diagnostics found(problems.faults());
    std::shared_ptr<Model> model;
    if (auto root = read_document(file.string(), found)) {
        if (written) *written = written_in(*root);
        const WebSettings read = read_web(*root, found);
        if (web) *web = read;
        std::map<std::string, std::uint64_t> sections;
        if (root->find("cluster")) sections = section_hashes(*root);
        const auto stored = joins || !root->find("kubernetes") ? std::vector<Join>() : joins_of(*root);
        const auto source = std::make_shared<Source>(std::move(*root), file, std::move(found));
        if (kept && *kept) source->inherit(**kept);
        model = source->bind(joins ? *joins : stored, found);
        if (model) model->sections = std::move(sections);
        if (kept) *kept = source;
    }
    const std::size_t earlier_errors = problems.errors();
    hand_over(found, problems);
    return problems.errors() == earlier_errors ? model : nullptr;
}

} // namespace fairway::load
