#include "config/load/document.hpp"

#include "config/load/text_file.hpp"
#include "config/load/yaml.hpp"

#include <algorithm>
#include <set>

namespace fairway::load {
namespace {

namespace fs = std::filesystem;

constexpr int deepest_include = 8;       // of files that include files: beyond it nobody finds anything again
constexpr std::size_t most_files = 4096; // one for each service of the largest installation, twice

/// Never a quotation: a file that is no configuration may hold somebody's secrets.
std::string kind_of(const Node& root) { return root.is_scalar() ? "a text" : root.describe(); }

/// Tells a file that is commented out from one that a failed deployment has left empty.
bool has_comment(const std::string& file) {
    std::string ignored;
    return read_text(file, ignored).value_or("").find('#') != std::string::npos;
}

class Assembly {
  public:
    explicit Assembly(Diagnostics& problems) : problems_(problems) {}

    std::optional<Node> read(const std::string& file, const Node* named_by, int depth) {
        if (!enter(file, named_by, depth)) return std::nullopt;
        std::optional<Node> root = read_yaml(file, named_by ? named_by->place() : Place{file}, problems_);
        if (!root) return std::nullopt;
        if (named_by && root->kind == Node::Kind::null && has_comment(file)) return std::nullopt;
        if (root->kind != Node::Kind::mapping) { // a file that was emptied by mistake is not a wish
            problems_.error(root->file ? root->place() : Place{file},
                            "the configuration must be a mapping of `zones`, `datacenters`, `services` and "
                            "so on, but it is " +
                                kind_of(*root));
            return std::nullopt;
        }
        include_into(*root, depth);
        return root;
    }

  private:
    bool enter(const std::string& file, const Node* named_by, int depth) {
        std::error_code ignored;
        const Place place = named_by ? named_by->place() : Place{file};
        if (depth > deepest_include) {
            problems_.error(place, "includes are nested deeper than " + std::to_string(deepest_include));
        } else if (!seen_.insert(fs::weakly_canonical(file, ignored).string()).second) {
            problems_.error(place, "`" + file + "` is included twice");
        } else if (seen_.size() > most_files) {
            problems_.error(place, "more than " + std::to_string(most_files) + " files are included");
        } else {
            return true;
        }
        return false;
    }

    void include_into(Node& root, int depth) {
        const Node* list = root.find("include");
        if (!list) return;
        const Node globs = *list; // a copy: merging moves the members it lies among
        if (globs.is_scalar()) return include_glob(root, globs, depth);
        if (!globs.is_sequence())
            return problems_.error(globs.place(), "`include` must be a list of files or globs, but it is " +
                                                      globs.describe());
        for (const Node& g : globs.items) include_glob(root, g, depth);
    }

    void include_glob(Node& root, const Node& pattern, int depth) {
        if (!pattern.is_scalar())
            return problems_.error(pattern.place(),
                                   "each entry of `include` must be a file or a glob, but this one is " +
                                       pattern.describe());
        for (const std::string& file : matches(pattern))
            if (std::optional<Node> more = read(file, &pattern, depth + 1)) merge(root, std::move(*more));
    }

    std::vector<std::string> matches(const Node& pattern) {
        const fs::path named_in = fs::path(*pattern.file).parent_path();
        const std::string where = (named_in / pattern.text).string();
        if (where.find_first_of("*?[") == where.npos) return {where}; // a plain name has to exist
        std::vector<std::string> out = matching(where);
        if (out.empty()) problems_.warning(pattern.place(), "`" + pattern.text + "` matches no file");
        return out;
    }

    /// At the `top` level, sections that both have are merged key by key.
    void merge(Node& into, Node from, bool top = true) {
        if (!from.members.empty()) into.kind = Node::Kind::mapping;
        for (Node::Member& m : from.members) {
            if (top && m.key.text == "include") continue;
            const auto same = std::ranges::find_if(
                into.members, [&](const Node::Member& had) { return had.key.text == m.key.text; });
            if (same == into.members.end()) into.members.push_back(std::move(m));
            else if (top && same->value.is_mapping() && m.value.is_mapping())
                merge(same->value, std::move(m.value), false);
            else
                problems_.error(m.key.place(), "`" + m.key.text + "` is given twice. The first is at " +
                                                   same->key.place().to_string());
        }
    }

    Diagnostics& problems_;
    std::set<std::string> seen_;
};

} // namespace

std::optional<Node> read_document(const std::string& file, Diagnostics& problems) {
    return Assembly(problems).read(file, nullptr, 0);
}

} // namespace fairway::load
