// fairwayd: the command line and the order of the start. Everything that can be refused is refused before it
// serves.
#include "config/load/node.hpp"
#include "config/load/text_file.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/first_process.hpp"
#include "daemon/base/memory.hpp"
#include "daemon/base/version.hpp"
#include "daemon/cluster/node_certificate.hpp"
#include "daemon/daemon.hpp"
#include "daemon/files/remote_files.hpp"
#include "daemon/lifecycle/first_configuration.hpp"

#include <CLI/CLI.hpp>

#include <array>
#include <csignal>
#include <exception>
#include <iostream>
#include <linux/capability.h>
#include <optional>
#include <string>
#include <string_view>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <vector>

namespace {

using namespace fairway;
using namespace fairway::daemon;

enum Exit { stopped = 0, cannot_start = 1, bad_input = 2 };

constexpr const char* signals_and_exit_codes = R"(Signals:
  SIGHUP           Reload the configuration.
  SIGUSR2          Start the installed version and hand over to it.
  SIGTERM, SIGINT  Stop.

Exit codes:
  0  Stopped by a signal, or the configuration is valid (--check).
  1  Cannot start, for example because a port is in use.
  2  An argument or the configuration is invalid.)";

struct Options {
    std::string config;
    bool check = false, version = false, help = false, reload_on_change = false;
};

void add_options(CLI::App& app, Options& o) {
    // CLI11's own flags for the help and the version would succeed beside an unknown option.
    app.set_help_flag();
    app.option_defaults()->take_last()->disable_flag_override();
    app.add_flag("-h,--help", o.help, "Print this help message and exit.");
    app.add_option("--config", o.config, "The configuration file.")->type_name("FILE");
    app.add_flag("--check", o.check, "Validate the configuration and exit.");
    app.add_flag("--reload-on-change", o.reload_on_change,
                 "Reload automatically when a configuration file changes.");
    app.add_flag("--version", o.version, "Print the version and exit.");
    app.footer(signals_and_exit_codes);
    app.get_formatter()->column_width(22);
}

std::string unknown_option(const CLI::App& app, const std::string& argument) {
    std::vector<std::string> names;
    for (const CLI::Option* option : app.get_options()) names.push_back(option->get_name());
    const std::vector<std::string_view> known(names.begin(), names.end());
    return "there is no option " + load::with_nearest(argument.substr(0, argument.find('=')), known);
}

/// Fills in `o`. Returns the exit status if the arguments leave nothing to start.
std::optional<Exit> read_options(int argc, char** argv, Options& o) {
    CLI::App app("Runs Fairway, the DNS-based global load balancer, in the foreground.", "fairwayd");
    add_options(app, o);
    const auto refuse = [&](const std::string& why) {
        std::cerr << "fairwayd: " << why << "\n\n" << app.help();
        return bad_input;
    };
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& e) {
        return refuse(app.remaining().empty() ? e.what() : unknown_option(app, app.remaining().front()));
    }
    if (o.version) std::cout << "fairwayd " << full_version << '\n';
    else if (o.help) std::cout << app.help();
    else if (o.config.empty()) return refuse("--config FILE is needed");
    else return std::nullopt;
    return stopped;
}

/// A program's file may give it the right to port 53 (setcap cap_net_bind_service=p, as in the image). It is
/// taken here: a file that forced it on the program (=ep) could not be started where an engine has dropped
/// it.
void take_right_to_low_ports() {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> rights{};
    constexpr std::uint32_t low_ports = 1U << CAP_NET_BIND_SERVICE;
    if (syscall(SYS_capget, &header, rights.data()) != 0 || !(rights[0].permitted & low_ports)) return;
    rights[0].effective |= low_ports;
    syscall(SYS_capset, &header, rights.data());
}

/// Probes and DNS over TCP hold many descriptors: the hard limit is taken. After the helper was forked, so
/// that hooks start with the usual one.
void raise_descriptor_limit() {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

JournalBounds bounds(const StateSettings& settings) {
    return {settings.journal_keep, std::int64_t{settings.journal_megabytes} << 20};
}

int serve(const Options& o, Loaded loaded, Helper helper, const Program& program) {
    raise_descriptor_limit();
    const Model settings = process_settings(*loaded.model);
    OpenedState state = open_state(settings.state.directory, clock_now().wall, bounds(settings.state));
    Inherited given = from_service_manager(settings.control.socket);
    Daemon(std::move(loaded), std::move(helper), std::move(state), std::move(given), program)
        .run(o.reload_on_change);
    ended_in_order(settings);
    return stopped;
}

/// With what the file says, or else with what was served before it.
int serve_what_can_be(const Options& o, Helper helper, const Program& program) {
    Loaded loaded = first_configuration(o.config);
    if (!loaded.model) return bad_input;
    const Model settings = process_settings(*loaded.model);
    const bool older = !loaded.files;
    const auto inputs = loaded.inputs;
    try {
        return serve(o, std::move(loaded), std::move(helper), program);
    } catch (const std::exception& e) {
        ended_in_order(settings);
        Loaded other = older ? Loaded() : other_configuration(settings, e.what());
        if (!other.model) throw;
        other.inputs = inputs;
        return serve(o, std::move(other), start_helper(), program); // no thread is left of the first
    }
}

/// As serve(), in the place of the process that started us.
int take_over(const Options& o, Loaded loaded, Helper helper, const Program& program,
              std::shared_ptr<Takeover> from) {
    raise_descriptor_limit();
    const StateSettings& settings = loaded.model->state;
    from->accept(*loaded.model);
    OpenedState state =
        open_shared_state(settings.directory, clock_now().wall, bounds(settings), from->take_lock());
    from->wait_for_turn();
    read_again(state);
    Inherited given = from_process(std::move(from), loaded.model->control.socket);
    Daemon(std::move(loaded), std::move(helper), std::move(state), std::move(given), program)
        .run(o.reload_on_change);
    return stopped;
}

Loaded load_and_tell(const Options& o, load::DataCopies data_copies) {
    const load::Reading pipes_too({.any_kind = true}); // a configuration made by another program
    Diagnostics problems;
    Loaded loaded = load_all(o.config, problems, {}, {.data_copies = std::move(data_copies)});
    say(problems, loaded.model.get());
    return loaded;
}

/// Whether it could be served, remote control included.
int check(const Options& o) {
    const ModelPtr model = load_and_tell(o, {}).model;
    Diagnostics problems;
    if (model) check_remote_files(model->control, problems);
    if (model) // a certificate that works with the running version must not block its upgrade
        for (const CertificateFault& fault : certificate_faults(model->cluster)) {
            if (fault.disables_link) problems.error({fault.file}, "cluster.tls: " + fault.text);
            else problems.warning({fault.file}, "cluster.tls: " + fault.text);
        }
    std::cerr << problems.to_string();
    return model && problems.ok() ? stopped : bad_input;
}

int start(const Options& o, const Program& program) {
    if (o.check) return check(o);
    leave_first_process_behind();
    take_right_to_low_ports();
    const std::shared_ptr<Takeover> takeover = Takeover::from_environment();
    Helper helper = start_helper(); // before any thread, and before there is a model for it to keep a copy of
    if (!takeover) return serve_what_can_be(o, std::move(helper), program);
    try {
        takeover->meet();
        Loaded loaded = load_and_tell(o, last_good_copies());
        if (!loaded.model) throw std::runtime_error("the configuration is refused. The log has its errors");
        if (const std::string why = stored_refusal(*loaded.model); !why.empty())
            throw std::runtime_error("the configuration is refused: " + why);
        if (const std::string why = link_disabled_by(loaded.model->cluster); !why.empty())
            throw std::runtime_error("the new process would have no cluster link: " + why);
        return take_over(o, std::move(loaded), std::move(helper), program, takeover);
    } catch (const std::exception& e) {
        takeover->failed(e.what());
        throw;
    }
}

}

int main(int argc, char** argv) {
    help_if_started_to(argc, argv);
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGXFSZ, SIG_IGN); // a limit of file sizes is an error of the store's like a full disk
    give_back_large_blocks();
    try {
        Options o;
        if (const std::optional<Exit> status = read_options(argc, argv, o)) return *status;
        return start(o, Program::of(argc, argv));
    } catch (const std::exception& e) {
        std::cerr << "fairwayd: " << e.what() << '\n';
        return cannot_start;
    }
}
