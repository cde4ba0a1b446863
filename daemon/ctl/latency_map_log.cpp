#include "daemon/ctl/latency_map_log.hpp"

#include "config/counted.hpp"
#include "config/load/clients/visit_log.hpp"
#include "config/system/descriptor.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>

namespace fairway::ctl {
namespace {

/// One line on a terminal that is rewritten in place, and erased at the end.
class LogProgress {
  public:
    explicit LogProgress(int fd) {
        struct stat status {};
        if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode))
            size_ = static_cast<std::size_t>(status.st_size);
    }
    LogProgress(const LogProgress&) = delete;
    ~LogProgress() {
        if (width_ > 0) std::cerr << '\r' + std::string(width_, ' ') + '\r';
    }

    void show(std::size_t bytes, std::size_t lines) {
        const auto now = std::chrono::steady_clock::now();
        if (!terminal_ || now < next_) return;
        next_ = now + std::chrono::milliseconds(200);
        std::string text = "Reading the log: " + counted(lines, "line");
        if (size_ >= bytes) text += " (" + std::to_string(100 * bytes / size_) + "%)";
        width_ = std::max(width_, text.size());
        text.resize(width_, ' ');
        std::cerr << '\r' + text;
    }

  private:
    bool terminal_ = isatty(STDERR_FILENO) != 0;
    std::size_t size_ = 0, width_ = 0;
    std::chrono::steady_clock::time_point next_{};
};

/// Longer lines than `longest_visit_line` are skipped, up to this length. Then the input is no log.
constexpr std::size_t endless_line_mib = 16;

/// Splits chunks into lines. It keeps only enough of an overlong line to recognize it as one.
class VisitLines {
  public:
    VisitLines(const Model& model, policies::Visits& visits, VisitLogCounts& counts)
        : model_(model), visits_(visits), counts_(counts) {}

    void feed(std::string_view chunk) {
        for (;;) {
            const std::size_t end = chunk.find('\n');
            line_ += chunk.substr(0, std::min(end, load::longest_visit_line + 1 - line_.size()));
            length_ += std::min(end, chunk.size());
            if (end == chunk.npos) return;
            take();
            chunk.remove_prefix(end + 1);
        }
    }

    bool is_endless() const { return length_ > endless_line_mib << 20; }

    void finish() {
        if (!line_.empty()) take();
    }

  private:
    void take() {
        using enum load::VisitLine;
        ++counts_.lines;
        const load::VisitLine result = load::parse_visit(line_, model_.datacenters, visit_);
        if (!visit_.unknown.empty() && counts_.with_unknown++ == 0)
            counts_.first_unknown = visit_.unknown.substr(0, 40);
        line_.clear();
        length_ = 0;
        if (result == blank) return;
        // The causes are listed in the order of VisitLine, followed by the speed of light.
        if (result != usable) skip(static_cast<std::size_t>(result) - static_cast<std::size_t>(too_long));
        else if (!visits_.add(visit_.client, visit_.ms)) skip(counts_.skipped.size() - 1);
        else ++counts_.visits;
    }

    void skip(std::size_t cause) {
        VisitLogCounts::Skipped& skipped = counts_.skipped.at(cause);
        if (skipped.lines++ == 0) skipped.first_line = counts_.lines;
    }

    const Model& model_;
    policies::Visits& visits_;
    VisitLogCounts& counts_;
    std::string line_;
    std::size_t length_ = 0; ///< of the whole line so far
    load::LoggedVisit visit_;
};

/// Recognizes files that are not plain text by their first bytes.
std::string unreadable_log_format(std::string_view start) {
    constexpr std::array<std::array<std::string_view, 3>, 6> formats{
        {{"\x1f\x8b", "compressed with gzip", "zcat -f"},
         {"\x28\xb5\x2f\xfd", "compressed with zstd", "zstdcat"},
         {"\xfd\x37zXZ", "compressed with xz", "xzcat"},
         {"BZh", "compressed with bzip2", "bzcat"},
         {"\xff\xfe", "encoded as UTF-16", "iconv -f UTF-16 -t UTF-8"},
         {"\xfe\xff", "encoded as UTF-16", "iconv -f UTF-16 -t UTF-8"}}};
    for (const auto& [magic, what, filter] : formats)
        if (start.starts_with(magic))
            return "it is " + std::string(what) + ". Pipe it through `" + std::string(filter) +
                   "` and give - as the log";
    return {};
}

} // namespace

std::string read_visit_log(const std::string& file, const Model& model, policies::Visits& visits,
                           VisitLogCounts& counts) {
    const Descriptor in(file == "-" ? dup(STDIN_FILENO) : open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!in) return std::strerror(errno);
    LogProgress progress(in.fd());
    VisitLines lines(model, visits, counts);
    std::vector<char> buffer(std::size_t{64} << 10);
    for (std::size_t bytes = 0;;) {
        const ssize_t size = ::read(in.fd(), buffer.data(), buffer.size());
        if (size < 0 && errno == EINTR) continue;
        if (size < 0) return std::strerror(errno);
        if (size == 0) break;
        const std::string_view chunk(buffer.data(), static_cast<std::size_t>(size));
        if (bytes == 0)
            if (std::string why = unreadable_log_format(chunk); !why.empty()) return why;
        lines.feed(chunk);
        if (lines.is_endless())
            return "line " + std::to_string(counts.lines + 1) + " is longer than " +
                   std::to_string(endless_line_mib) + " MiB";
        bytes += chunk.size();
        progress.show(bytes, counts.lines);
    }
    lines.finish();
    return {};
}

} // namespace fairway::ctl
