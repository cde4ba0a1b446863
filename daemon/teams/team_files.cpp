#include "daemon/teams/team_files.hpp"

#include "config/system/descriptor.hpp"
#include "config/system/text_file.hpp"
#include "daemon/base/replace_file.hpp"
#include "daemon/teams/document_text.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

namespace fairway::daemon {

TeamFiles::Read TeamFiles::read(const std::string& team) const {
    const std::filesystem::path file = folder_ / (team + ".names");
    std::error_code error;
    if (!std::filesystem::exists(file, error) && !error) return {};
    const TextFile content = read_text_file(file.string());
    if (auto document = parse_team_document(content.text)) return {std::move(document)};
    return {nullptr, file.string() + (content.ok() ? " is damaged" : ": " + content.error)};
}

std::string TeamFiles::write(const std::string& file, const TeamDocument& document) const {
    std::error_code ignored; // the write then fails, and says why
    if (std::filesystem::create_directory(folder_, ignored))
        fsync(Descriptor(open(folder_.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)).fd());
    return replace_file(folder_ / file, document_text(document).whole());
}

std::string TeamFiles::save(const std::string& team, const TeamDocument& document) const {
    return write(team + ".names", document);
}

std::string TeamFiles::set_aside(const std::string& team, const TeamDocument& diverged) const {
    const auto [generation, writer] = diverged.version.stamp;
    return write(team + "." + std::to_string(generation) + "-" + std::to_string(writer) + ".diverged",
                 diverged);
}

std::vector<std::string> TeamFiles::diverged() const {
    std::vector<std::string> paths;
    std::error_code error;
    for (std::filesystem::directory_iterator file(folder_, error), end; !error && file != end;
         file.increment(error))
        if (file->path().extension() == ".diverged") paths.push_back(file->path().string());
    std::ranges::sort(paths);
    return paths;
}

TeamCopies first_team_copies(const Model& model, const TeamCopies* running) {
    using enum TeamStanding;
    TeamCopies copies;
    for (const Team& team : model.teams) {
        TeamCopy& copy = copies[team.name];
        if (running && running->contains(team.name)) {
            copy = running->at(team.name);
            continue;
        }
        const auto [document, problem] = TeamFiles(model.state.directory).read(team.name);
        if (document) copy = {document, model.cluster ? uncompared : current};
        else if (!model.cluster && problem.empty()) copy = {std::make_shared<const TeamDocument>(), current};
        else copy = {nullptr, running && problem.empty() ? unconfirmed : missing};
    }
    return copies;
}

} // namespace fairway::daemon
