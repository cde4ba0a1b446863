#include "daemon/loader.hpp"

#include "config/counted.hpp"
#include "config/load/files.hpp"
#include "config/load/load.hpp"
#include "config/load/programs.hpp"
#include "daemon/base/memory.hpp"
#include "daemon/base/name_servers.hpp"
#include "daemon/base/notify.hpp"
#include "daemon/cluster/node_certificate.hpp"
#include "daemon/files/check_certificates.hpp"
#include "daemon/files/remote_files.hpp"

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

namespace fairway::daemon {

using policies::CommandResult;

namespace {

CommandResult refusal(const std::string& why, const Diagnostics& problems) {
    CommandResult r{false, why + ". The running configuration stays", {}};
    for (const auto& p : problems.all()) r.details.push_back(p.to_string());
    return r;
}

CommandResult success(const Model& model, const Diagnostics& warnings) {
    const auto names = std::ranges::count_if( // two halves are one
        model.services, [](const Service& s) { return s.family != Family::v6; });
    CommandResult r{
        true, "loaded " + model.file + ": " + counted(static_cast<std::size_t>(names), "service"), {}};
    for (const auto& w : warnings.all()) r.details.push_back(w.to_string());
    return r;
}

/// No switch starts by itself.
void ask_a_person(Model& model) {
    for (Service& s : model.services)
        if (!s.hooks.empty()) s.failover = Service::Failover::approval;
}

}

namespace {

Before before(const Loaded& configured) {
    const auto& signing = configured.names->fixed->signing;
    return {signing ? signing->signer : nullptr, configured.serials};
}

std::uint32_t unix_time() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint32_t>(now / std::chrono::seconds(1));
}

/// The newest time that is certainly over: of the last write to the state or to the configuration. It is what
/// a start knows if the clock is wrong.
std::uint32_t past_time(const Model& model) {
    const std::filesystem::path state = model.state.directory;
    std::int64_t newest = 0;
    for (const auto& file : {state / "state.db", state / "state.db-wal", state / "journal.db-wal",
                             state / "serials", std::filesystem::path(model.file)})
        newest = std::max(newest, load::FileStamp::of(file.string()).changed);
    return static_cast<std::uint32_t>(newest / 1'000'000'000);
}

/// Null: nobody takes a zone.
std::shared_ptr<Serials> number(Model& model, const std::shared_ptr<const Serials>& before) {
    if (std::ranges::none_of(model.zones, [](const Zone& z) { return z.transfer.on(); })) return nullptr;
    auto serials = std::make_shared<Serials>(before ? *before : Serials(model.state.directory));
    serials->number(model, unix_time());
    return serials;
}

}

Loaded load_all(const std::filesystem::path& file, Diagnostics& problems, const std::filesystem::path& copy,
                const Before& before) {
    const load::FileAccess files(copy);
    auto written = std::make_shared<Written>();
    auto web = std::make_shared<WebSettings>();
    load::JoinRules joining;
    const auto model = load::load(file, problems, written.get(), web.get(), &joining);
    if (!model) return {};
    std::shared_ptr<const SourceFiles> sources;
    if (copy.empty()) sources = std::make_shared<const SourceFiles>(source_files(files));
    else ask_a_person(*model);
    // Without its link a node cannot know what the other nodes see, or whether they run the hooks.
    const bool starts = problems.faults() == Diagnostics::Faults::leave_out;
    const bool link_disabled = starts ? !link_disabled_by(model->cluster).empty() : before.link_disabled;
    if (link_disabled) model->node.runbook = false;
    std::ranges::move(name_servers(*model), std::back_inserter(web->hosts));
    const std::vector<AnswerPlan> undecided(model->services.size());
    const auto serials = number(*model, before.serials);
    const auto signer =
        before.signer ? before.signer : std::make_shared<dns::Signer>(nullptr, nullptr, past_time(*model));
    dns::SnapshotPtr names = dns::compile(*model, undecided, 0, signer);
    const bool again = names->fixed->signing || names->fixed->transfers;
    const ModelPtr whole = again ? std::make_shared<const Model>(*model) : nullptr;
    // The name table has the records. A reload that makes a service of a name reads them from the model
    // (L20), which is not worth a second copy of a large zone.
    constexpr std::size_t most_kept_records = 20'000;
    for (auto& zone : model->zones)
        if (zone.records.size() > most_kept_records) zone.records = {};
    auto joins = std::make_shared<SourceFiles>();
    for (const auto& [path, text] : files.generated()) joins->push_back({path, text, {}});
    return {model,
            std::move(names),
            std::move(written),
            std::move(web),
            std::move(sources),
            {},
            whole,
            serials,
            std::move(joining),
            files.read(),
            copy,
            std::move(joins),
            link_disabled};
}

std::string needs_restart(const Model& a, const Model& b) {
    if (a.dns.listen != b.dns.listen) return "dns.listen";
    if (a.dns.threads != b.dns.threads) return "dns.threads";
    if (a.http.listen != b.http.listen) return "http.listen";
    if (a.control.socket != b.control.socket) return "control.socket";
    if (a.control.listen != b.control.listen) return "control.listen";
    if (a.probes.threads != b.probes.threads) return "probes.threads";
    if (a.log.format != b.log.format) return "log.format";
    if (a.state.directory != b.state.directory) return "state.directory";
    if (a.state.journal_keep != b.state.journal_keep) return "state.journal.keep";
    if (a.state.journal_megabytes != b.state.journal_megabytes) return "state.journal.megabytes";
    return "";
}

Loaded with_learned(const Loaded& configured, const policies::Learned& learned) {
    if (learned.empty()) return configured;
    auto model = std::make_shared<Model>(*configured.model);
    model->clients = policies::over(*model, configured.model->clients, learned);
    dns::SnapshotPtr names = dns::with_clients(*configured.names, *model);
    Loaded with = configured; // its serial numbers, too
    with.model = std::move(model);
    with.names = std::move(names);
    with.files = nullptr;
    return with;
}

Loader::Loader(Loaded running, policies::Learned learned, Callbacks callbacks)
    : first_(running.model),
      configured_(std::move(running)),
      learned_(std::move(learned)),
      callbacks_(std::move(callbacks)),
      thread_([this] { run(); }) {
    hear([](Serials&) { return false; }); // keeps the numbers of the start
}

Loader::~Loader() {
    {
        std::lock_guard hold(mutex_);
        stop_ = true;
    }
    work_.notify_one();
    thread_.join();
}

std::future<CommandResult> Loader::reload(Asker asker, bool forced) {
    return put(std::packaged_task<CommandResult()>(
        [this, a = std::move(asker), forced] { return reload_now(a, forced); }));
}

std::future<Prospect> Loader::look_at(Candidate candidate) {
    const auto found = std::make_shared<std::promise<Prospect>>();
    put(std::packaged_task<CommandResult()>([this, found, c = std::move(candidate)] {
        try {
            found->set_value(prospect_of(c));
        } catch (const std::exception&) { found->set_exception(std::current_exception()); }
        give_back_memory();
        return CommandResult{true, {}, {}};
    }));
    return found->get_future();
}

Prospect Loader::prospect_of(const Candidate& candidate) const {
    Diagnostics problems;
    const load::Reading reading(
        {.given = candidate.texts ? &*candidate.texts : nullptr, .below = candidate.below.string()});
    Loaded loaded = load_all(candidate.file, problems, {}, before(configured_));
    problems = load::refusing_programs(problems);
    if (loaded.model) check_node_certificate(loaded.model->cluster, problems);
    if (!problems.ok()) loaded = {};
    Prospect p{.model = loaded.model};
    for (const auto& problem : problems.all()) p.problems.push_back(problem.to_string());
    if (!loaded.model) return p;
    p.model = with_learned(loaded, learned_).model;
    p.restart = needs_restart(*first_, *loaded.model);
    p.loses = loss_by(*configured_.model, *loaded.model);
    p.keys = differences(*configured_.written, *loaded.written);
    p.names = changed_names(*configured_.names, *loaded.names);
    return p;
}

std::future<CommandResult> Loader::between(std::function<CommandResult()> deed) {
    return put(std::packaged_task<CommandResult()>(std::move(deed)));
}

void Loader::join() {
    if (join_waits_.exchange(true)) return; // That load reads this change as well.
    put(std::packaged_task<CommandResult()>([this] {
        join_waits_ = false;
        CommandResult done;
        try {
            done = join_now();
        } catch (const std::exception& e) { callbacks_.joined({}, e.what()); }
        give_back_memory();
        return done;
    }));
}

/// Files that a person is at work on are not loaded in passing.
CommandResult Loader::join_now() {
    Diagnostics problems;
    Before running = before(configured_);
    running.link_disabled = configured_.link_disabled;
    Loaded loaded = load_all(first_->file, problems, {}, running);
    const bool same = loaded.model && loaded.stamps == configured_.stamps;
    std::string why = same ? guard(*loaded.model) : "";
    if (!same) why = "the files of the configuration have changed since. They join with: fairwayctl reload";
    else if (!why.empty()) why += ". If that is right: fairwayctl reload --force";
    if (!why.empty()) return {callbacks_.joined({}, why), why, {}};
    if (loaded.serials) {
        auto serials = std::make_shared<Serials>(*loaded.serials);
        serials->save();
        loaded.serials = std::move(serials);
    }
    const bool taken = callbacks_.joined(with_learned(loaded, learned_), "");
    if (!taken) return {false, {}, {}};
    configured_ = std::move(loaded);
    ServedCopies(first_->state.directory).release();
    return {true, {}, {}};
}

/// What `next` would lose of the running configuration, if that is most of it. The refusal is stored, so that
/// a restart does not load what a reload refuses.
std::string Loader::guard(const Model& next) {
    std::string loss = loss_by(*configured_.model, next);
    if (loss.empty()) return loss;
    SourceFiles files = configured_.files ? *configured_.files : SourceFiles();
    if (configured_.joins) files.insert(files.end(), configured_.joins->begin(), configured_.joins->end());
    try {
        ServedCopies(first_->state.directory).hold(configured_.copy, files);
    } catch (const std::exception& e) {
        loss +=
            ". A restart would load it, because the refusal cannot be stored (" + std::string(e.what()) + ")";
    }
    return loss;
}

void Loader::learn(policies::Learned learned) {
    put(std::packaged_task<CommandResult()>([this, l = std::move(learned)] {
        learned_ = l;
        return CommandResult{callbacks_.learned(with_learned(configured_, learned_)), {}, {}};
    }));
}

void Loader::renew_signatures() {
    put(std::packaged_task<CommandResult()>([this] {
        const auto& signing = configured_.names->fixed->signing;
        return CommandResult{!signing || !signing->is_due() || compile_again(true), {}, {}};
    }));
}

void Loader::hear(std::function<bool(Serials&)> told) {
    put(std::packaged_task<CommandResult()>([this, told = std::move(told)] {
        if (!configured_.serials) return CommandResult{true, {}, {}};
        auto next = std::make_shared<Serials>(*configured_.serials);
        const bool other = told(*next);
        next->save();
        configured_.serials = std::move(next);
        return CommandResult{!other || compile_again(false), {}, {}};
    }));
}

/// `anew`: for the sake of its signatures, which secondaries have to take, too.
bool Loader::compile_again(bool anew) {
    Model model = *configured_.whole;
    if (configured_.serials) {
        auto next = std::make_shared<Serials>(*configured_.serials);
        next->number(model, unix_time(), anew);
        next->save(); // a disk that cannot be written has its own alarm
        configured_.serials = std::move(next);
    }
    const std::vector<AnswerPlan> undecided(model.services.size());
    configured_.names = dns::compile(model, undecided, 0, before(configured_).signer);
    configured_.whole = std::make_shared<const Model>(std::move(model));
    const bool taken = callbacks_.renewed(configured_);
    give_back_memory();
    return taken;
}

void Loader::keep() {
    put(std::packaged_task<CommandResult()>([this] {
        const auto files = configured_.files;
        const ServedCopies copies(first_->state.directory);
        std::string error;
        try {
            if (files && !files->empty()) {
                copies.keep(*files);
                configured_.files = nullptr;
                configured_.copy = copies.newest();
            }
        } catch (const std::exception& e) { error = e.what(); }
        if (files && callbacks_.kept) callbacks_.kept(error);
        return CommandResult{error.empty(), error, {}};
    }));
}

std::future<CommandResult> Loader::put(std::packaged_task<CommandResult()> task) {
    auto result = task.get_future();
    {
        std::lock_guard hold(mutex_);
        tasks_.push_back(std::move(task));
    }
    work_.notify_one();
    return result;
}

void Loader::run() {
    for (;;) {
        std::unique_lock hold(mutex_);
        work_.wait(hold, [&] { return stop_ || !tasks_.empty(); });
        if (stop_) return;
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        hold.unlock();
        task();
    }
}

CommandResult Loader::reload_now(const Asker& asker, bool forced) {
    notify_reloading();
    CommandResult result;
    try {
        result = read_and_hand_over(forced);
    } catch (const std::exception& e) { result = refusal(e.what(), Diagnostics()); }
    callbacks_.ended(asker, result); // after SIGHUP nobody reads the result
    give_back_memory();
    notify_ready();
    return result;
}

CommandResult Loader::read_and_hand_over(bool forced) {
    Diagnostics problems;
    Loaded loaded = load_all(first_->file, problems, {}, before(configured_));
    if (!loaded.model) return refusal("the configuration is refused", problems);
    // The guard comes first: a file that is cut off may lose its listeners, too, and must not advise a
    // restart.
    if (forced) ServedCopies(first_->state.directory).release();
    else if (const auto loss = guard(*loaded.model); !loss.empty())
        return refusal(loss + ". `fairwayctl reload --force` does it all the same", problems);
    if (const auto key = needs_restart(*first_, *loaded.model); !key.empty())
        return refusal("a change of " + key + " needs a restart", problems);
    problems = load::refusing_programs(problems); // else a switch would find out
    if (!problems.ok()) return refusal("a program that it names cannot be run", problems);
    check_certificates(*loaded.model, problems);
    if (!problems.ok()) return refusal("checks cannot use their certificates", problems);
    check_node_certificate(loaded.model->cluster, problems);
    if (!problems.ok()) return refusal("the cluster link cannot use this node's certificate", problems);
    check_remote_files(loaded.model->control, problems); // else a token that was taken out goes on
    if (!problems.ok()) return refusal("remote control cannot use its files", problems);
    if (loaded.serials) {
        auto serials = std::make_shared<Serials>(*loaded.serials);
        serials->save();
        loaded.serials = std::move(serials);
    }
    CommandResult taken_over = success(*loaded.model, problems);
    if (callbacks_.adopt(with_learned(loaded, learned_))) {
        configured_ = std::move(loaded);
        ServedCopies(first_->state.directory).release();
        return taken_over;
    }
    return refusal("Fairway was too busy to take it over in time", Diagnostics());
}

} // namespace fairway::daemon
