#include "daemon/files/check_files.hpp"

#include "config/fingerprint.hpp"
#include "config/system/text_file.hpp"

namespace fairway::daemon {

namespace {

/// The argument of a program may be a data file of any size. Its target then always counts as changed.
constexpr std::uint64_t largest_hashed_file = 16 << 20;

template<class Settings> void add_check_files(const Settings& s, std::vector<std::string>& files) {
    if constexpr (requires { s.api; }) add_check_files(s.api, files);
    if constexpr (requires { s.tls_settings; }) add_check_files(s.tls_settings, files);
    if constexpr (requires { s.password_file; }) files.push_back(s.password_file);
    if constexpr (requires { s.ca_file; }) files.push_back(s.ca_file);
    if constexpr (requires { s.cert_file; }) files.push_back(s.cert_file);
    if constexpr (requires { s.key_file; }) files.push_back(s.key_file);
    if constexpr (requires { s.command; }) files.insert(files.end(), s.command.begin(), s.command.end());
}

std::vector<std::string> files_read_by(const Check& check) {
    std::vector<std::string> files;
    std::visit([&](const auto& kind) { add_check_files(kind, files); }, check.kind);
    std::erase_if(files, [](const std::string& file) { return !file.starts_with('/'); });
    return files;
}

} // namespace

CheckFileStamps stamp_check_files(const Model& model) {
    CheckFileStamps stamps;
    for (const CheckPtr& check : model.checks)
        for (const std::string& file : files_read_by(*check))
            if (!stamps.contains(file)) stamps[file] = load::FileStamp::of(file);
    return stamps;
}

TargetFingerprints::TargetFingerprints(const CheckFileStamps& stamps) {
    for (const auto& [file, stamp] : stamps) {
        if (stamp.size > largest_hashed_file || load::FileStamp::of(file) != stamp) continue;
        std::string why;
        if (stamp == load::FileStamp()) contents_[file] = 0; // an argument that only looks like a path
        else if (const auto content = read_octets(file, Kinds::regular, why))
            contents_[file] = Fnv64().add(*content).value;
    }
}

std::string TargetFingerprints::operator()(const ProbeSpec& spec) const {
    TextHash hash;
    hash.add(spec.identity());
    for (const std::string& file : files_read_by(*spec.check)) {
        const auto content = contents_.find(file);
        if (content == contents_.end()) return {};
        hash.add(content->second);
    }
    return hash.hex();
}

} // namespace fairway::daemon
