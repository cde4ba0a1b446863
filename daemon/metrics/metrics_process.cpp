// These metrics describe the process.
#include "daemon/metrics/metrics_family.hpp"

#include <ctime>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <sys/resource.h>
#include <unistd.h>

namespace fairway::daemon::exposition {

namespace {

/// What this process takes of its machine.
struct ProcessVitals {
    double cpu_seconds = 0;
    double resident_bytes = 0, virtual_bytes = 0;
    double open_descriptors = 0, most_descriptors = 0;
    double start_time = 0; ///< seconds since 1970
};

double on_clock(clockid_t clock) {
    timespec t{};
    clock_gettime(clock, &t);
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}

/// Empty where /proc cannot be read.
std::optional<ProcessVitals> process_vitals() {
    // proc(5), /proc/pid/stat: the fields from the third on stand behind the name in brackets, which may hold
    // anything.
    std::ifstream file("/proc/self/stat");
    std::string line;
    if (!std::getline(file, line)) return std::nullopt;
    const std::size_t name = line.rfind(')');
    if (name == line.npos) return std::nullopt;
    std::istringstream fields(line.substr(name + 1));
    constexpr int first = 3, user = 14, system = 15, started = 22, size = 23, resident = 24;
    double ticks = 0, start = 0;
    ProcessVitals v;
    std::string field;
    for (int i = first; i <= resident && fields >> field; ++i) {
        if (i == user || i == system) ticks += std::stod(field);
        if (i == started) start = std::stod(field);
        if (i == size) v.virtual_bytes = std::stod(field);
        if (i == resident) v.resident_bytes = std::stod(field) * static_cast<double>(sysconf(_SC_PAGESIZE));
    }
    const auto a_second = static_cast<double>(sysconf(_SC_CLK_TCK));
    v.cpu_seconds = ticks / a_second;
    v.start_time = on_clock(CLOCK_REALTIME) - on_clock(CLOCK_BOOTTIME) + start / a_second;
    std::error_code error;
    for (std::filesystem::directory_iterator fd("/proc/self/fd", error), end; !error && fd != end;
         fd.increment(error))
        ++v.open_descriptors;
    rlimit most{};
    if (getrlimit(RLIMIT_NOFILE, &most) == 0) v.most_descriptors = static_cast<double>(most.rlim_cur);
    return v;
}

} // namespace

/// As every exporter names them.
void process(Page& page) {
    const auto v = process_vitals();
    if (!v) return;
    Family(page, counter, "process_cpu_seconds_total", "User and system CPU time.").add({}, v->cpu_seconds);
    Family(page, gauge, "process_resident_memory_bytes", "Resident memory size.").add({}, v->resident_bytes);
    Family(page, gauge, "process_virtual_memory_bytes", "Virtual memory size.").add({}, v->virtual_bytes);
    Family(page, gauge, "process_open_fds", "Open file descriptors.").add({}, v->open_descriptors);
    Family(page, gauge, "process_max_fds", "Limit of open file descriptors.").add({}, v->most_descriptors);
    Family(page, gauge, "process_start_time_seconds", "Start time of the process, in Unix time.")
        .add({}, v->start_time);
}

} // namespace fairway::daemon::exposition
