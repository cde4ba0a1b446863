#include "daemon/teams/document_text.hpp"

#include "config/fingerprint.hpp"
#include "config/text.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

constexpr std::string_view team_format_line = "fairway-team\t1\n";

std::string tab_line(std::initializer_list<std::string_view> fields) {
    std::string line;
    for (const std::string_view field : fields) line.append(field) += '\t';
    line.back() = '\n';
    return line;
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
    std::vector<std::string_view> pieces;
    for (std::size_t end = 0; (end = text.find(separator)) != std::string_view::npos;
         text.remove_prefix(end + 1))
        pieces.push_back(text.substr(0, end));
    pieces.push_back(text);
    return pieces;
}

/// The digest of a document is the sum of these, so it does not depend on the order of the parts.
std::uint64_t line_digest(std::string_view line) { return Fnv64().add(line).value; }

class DocumentReader {
  public:
    /// Returns whether every line is understood.
    bool read(std::string_view text) {
        if (!text.starts_with(team_format_line) || !text.ends_with('\n')) return false;
        text = text.substr(team_format_line.size());
        for (const std::string_view line : split_at(text, '\n'))
            if (!line.empty()) read_line(line);
        return good_ && has_version_;
    }

    bool is_complete() const { return digest_ == sum_; }
    TeamDocument document;

  private:
    std::uint64_t number(std::string_view text) {
        const auto value = exact_integer<std::uint64_t>(text);
        good_ &= value.has_value();
        return value.value_or(0);
    }

    void read_line(std::string_view line) {
        const auto f = split_at(line, '\t');
        const auto is = [&](std::string_view kind, std::size_t fields) {
            return f[0] == kind && f.size() == fields;
        };
        TeamVersion& version = document.version;
        if (is("version", 4)) {
            version.stamp = {number(f[1]), number(f[2])};
            version.forgotten = number(f[3]);
            has_version_ = true;
        } else if (is("writer", 3)) {
            version.writers[number(f[1])] = number(f[2]);
        } else if (is("origin", 4)) {
            document.origin = {std::string(f[1]), std::string(f[2]), std::string(f[3])};
        } else if (is("digest", 2)) {
            digest_ = number(f[1]);
        } else if (const auto name = f.size() > 2 ? Name::parse(f[1]) : std::nullopt) {
            sum_ += line_digest(line);
            read_entry(f, document.entries[*name]);
        } else {
            good_ = false;
        }
    }

    void read_entry(const std::vector<std::string_view>& f, TeamEntry& entry) {
        if (f[0] == "name" && f.size() == 4) {
            entry.author = f[2];
            entry.body = f[3];
        } else if (f[0] == "challenge" && f.size() == 4) {
            entry.challenges[std::string(f[2])] = WallTime(std::chrono::milliseconds(number(f[3])));
        } else if (const auto address = IpAddress::parse(f[2]); address && f[0] == "address") {
            entry.addresses.insert(*address);
        } else {
            good_ = false;
        }
    }

    bool good_ = true, has_version_ = false;
    std::optional<std::uint64_t> digest_;
    std::uint64_t sum_ = 0;
};

} // namespace

std::string DocumentText::whole() const {
    std::string text = head;
    for (const std::string& part : parts) text += part;
    return text;
}

std::string version_text(const TeamVersion& version) {
    using std::to_string;
    std::string text(team_format_line);
    text += tab_line({"version", to_string(version.stamp.generation), to_string(version.stamp.writer),
                      to_string(version.forgotten)});
    for (const auto& [writer, generation] : version.writers)
        text += tab_line({"writer", to_string(writer), to_string(generation)});
    return text;
}

DocumentText document_text(const TeamDocument& document) {
    DocumentText text;
    std::uint64_t digest = 0;
    for (const auto& [key, entry] : document.entries) {
        const std::string name = key.to_string();
        std::string& part = text.parts.at((Fnv64().add(name).value >> 32) % team_document_parts);
        const auto add = [&](const std::string& line) {
            digest += line_digest(std::string_view(line).substr(0, line.size() - 1));
            part += line;
        };
        add(tab_line({"name", name, presentable(entry.author), entry.body}));
        for (const IpAddress& address : entry.addresses)
            add(tab_line({"address", name, address.to_string()}));
        for (const auto& [value, expires] : entry.challenges)
            add(tab_line({"challenge", name, value, std::to_string(expires.time_since_epoch() / 1ms)}));
    }
    const auto& [who, from, reason] = document.origin;
    text.head = version_text(document.version) +
                tab_line({"origin", presentable(who), presentable(from), presentable(reason)}) +
                tab_line({"digest", std::to_string(digest)});
    return text;
}

TeamDocumentPtr parse_team_document(std::string_view text) {
    DocumentReader reader;
    if (!reader.read(text) || !reader.is_complete()) return nullptr;
    return std::make_shared<const TeamDocument>(std::move(reader.document));
}

std::optional<TeamVersion> parse_team_version(std::string_view text) {
    DocumentReader reader;
    return reader.read(text) ? std::optional(reader.document.version) : std::nullopt;
}

} // namespace fairway::daemon
