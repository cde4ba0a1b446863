#include "config/load/load.hpp"
#include "config/load/source.hpp"
#include "config/load/teams/overlay.hpp"
#include "tests/sim/story.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <stdlib.h>

namespace fairway::sim {

namespace {

constexpr std::string_view one_zone = "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}}}\n";

/// A directory with the one file, gone at the end.
class File {
  public:
    explicit File(std::string_view text) {
        auto pattern = (std::filesystem::temp_directory_path() / "fairway-story-XXXXXX").string();
        if (!mkdtemp(pattern.data())) throw std::runtime_error("no temporary directory");
        directory_ = pattern;
        std::ofstream(path()) << text;
    }
    ~File() { std::filesystem::remove_all(directory_); }
    File(const File&) = delete;
    File& operator=(const File&) = delete;
    std::filesystem::path path() const { return directory_ / "fairway.yaml"; }

  private:
    std::filesystem::path directory_;
};

/// A line "#stored NAME BODY" is a name that the first team has written through the API.
void add_stored_names(std::string_view yaml, const std::shared_ptr<load::TeamBinder>& binder, Model& model) {
    auto document = std::make_shared<TeamDocument>();
    std::istringstream words{std::string(yaml)};
    for (std::string word, name, body; words >> word;)
        if (word == "#stored" && words >> name >> body)
            document->entries[Name::parse(name).value_or(Name())] = {body};
    const auto served = load::add_team_names(model, binder, {{model.teams.front().name, {document}}});
    if (!served.left_out.empty())
        throw std::invalid_argument(served.left_out.begin()->second.begin()->second);
}

} // namespace

ModelPtr load_story(std::string_view yaml, std::shared_ptr<load::Source>* source) {
    bool has_zone = yaml.starts_with("zones:") || yaml.find("\nzones:") != yaml.npos;
    File file(has_zone ? std::string(yaml) : std::string(one_zone).append(yaml));
    Diagnostics problems(Diagnostics::Faults::leave_out);
    const std::vector<Join> none;
    std::shared_ptr<load::Source> own;
    if (!source) source = &own;
    auto model = load::load(file.path(), problems, nullptr, nullptr, source, &none);
    // A start loads an unsafe file. Scenarios need not declare the references and the roles that they omit.
    const auto is_unexpected = [&](const Diagnostic& d) {
        if (d.severity != Diagnostic::Severity::unsafe) return d.severity != Diagnostic::Severity::warning;
        const auto mentions = [&](const char* key) { return d.message.find(key) != std::string::npos; };
        return yaml.find(unsafe_file) == yaml.npos && !mentions("self_doubt") && !mentions("role: any");
    };
    if (std::ranges::any_of(problems.all(), is_unexpected)) throw std::invalid_argument(problems.to_string());
    if (model && (*source)->teams()) add_stored_names(yaml, (*source)->teams(), *model);
    return model;
}

} // namespace fairway::sim
