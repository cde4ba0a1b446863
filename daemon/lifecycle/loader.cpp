#include "daemon/lifecycle/loader.hpp"

#include "config/counted.hpp"
#include "config/load/files.hpp"
#include "config/load/kubernetes/heard.hpp"
#include "config/load/programs.hpp"
#include "config/load/source.hpp"
#include "config/sentence.hpp"
#include "config/system/text_file.hpp"
#include "daemon/base/memory.hpp"
#include "daemon/base/name_servers.hpp"
#include "daemon/base/notify.hpp"
#include "daemon/base/replace_file.hpp"
#include "daemon/cluster/node_certificate.hpp"
#include "daemon/files/remote_files.hpp"
#include "daemon/files/signed_zones.hpp"
#include "daemon/json/migrations.hpp"
#include "daemon/teams/team_files.hpp"

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

namespace fairway::daemon {

using policies::CommandResult;

namespace {

CommandResult refusal(const std::string& why, const Diagnostics& problems,
                      const std::string& next_step = "") {
    CommandResult r{false, why + ". The running configuration stays" + next_step, {}};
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

/// A file that is copied from a single name server unlinks a node, and raises no alarm there afterwards.
std::string unlinking_notice(const Model& running, const Model& next) {
    if (!running.cluster || next.cluster) return {};
    return "the new configuration has no `cluster`, so this name server decides alone and shares no "
           "overrides with the other nodes. If that is not intended, restore `cluster`";
}

/// No switch starts by itself.
void ask_a_person(Model& model) {
    for (Service& s : model.services)
        if (!s.hooks.empty()) s.failover = Service::Failover::approval;
}

std::string first_error(const Diagnostics& problems) {
    return std::ranges::find(problems.all(), Diagnostic::Severity::error, &Diagnostic::severity)->to_string();
}

std::set<std::string> unusable_files(const Model& model) {
    std::set<std::string> paths;
    for (const DataFault& fault : model.clients->faults) paths.insert(fault.path);
    return paths;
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

/// Numbers and compiles the zones of `model`, and makes it that of `loaded`.
void compile(Model model, const Before& before, Loaded& loaded) {
    if (loaded.fallback) ask_a_person(model);
    for (std::size_t z = 0; z < model.zones.size(); ++z)
        model.zones[z].transfer.deferred = loaded.pending.contains(z);
    const std::vector<AnswerPlan> undecided(model.services.size());
    const auto signer =
        before.signer ? before.signer : std::make_shared<dns::Signer>(nullptr, nullptr, past_time(model));
    const auto build = [&](const Model& m) {
        return dns::compile(m, undecided, 0, signer, before.clients, loaded.pending);
    };
    if (std::ranges::any_of(model.zones, [](const Zone& z) { return z.transfer.on(); })) {
        Serials serials = before.serials ? *before.serials : Serials(model.state.directory);
        loaded.names = serials.compile(model, *loaded.digests, unix_time(), build);
        loaded.serials = std::make_shared<const Serials>(std::move(serials));
    } else {
        loaded.names = build(model);
    }
    if (loaded.names->fixed->signing || loaded.serials || !loaded.joining->all().empty() ||
        !model.unheard.empty() || loaded.teams)
        loaded.zones = std::make_shared<const std::vector<Zone>>(model.zones);
    // The name table has the records. A reload that makes a service of a name reads them from the model
    // (L20), which is not worth a second copy of a large zone.
    constexpr std::size_t most_kept_records = 20'000;
    for (auto& zone : model.zones)
        if (zone.records.size() > most_kept_records) zone.records = {};
    loaded.model = std::make_shared<const Model>(std::move(model));
}

/// Adds the certificates that a reload reads after the load. Data files are replaced without a reload.
std::shared_ptr<const load::Inputs> reload_inputs(const load::FileAccess& files, const Model& model,
                                                  const load::Source& source) {
    for (const std::string& path : {model.control.cert_file, model.control.key_file, model.cluster.cert_file,
                                    model.cluster.key_file, model.cluster.ca_file})
        load::FileAccess::depends_on(path);
    auto inputs = std::make_shared<load::Inputs>(files.inputs());
    for (const std::string& path : source.data_files()) inputs->files.erase(load::absolute(path));
    return inputs;
}

/// Compares the keys of the zones with those that were served before. A start first signs what it can.
policies::KeyReview review_zone_keys(Model& model, const Before& before, const std::filesystem::path& copy,
                                     Diagnostics& problems) {
    const std::filesystem::path state =
        copy.empty() ? std::filesystem::path(model.state.directory) : copy.parent_path().parent_path();
    const policies::SignedZones known = before.signed_zones ? *before.signed_zones : read_signed_zones(state);
    for (Zone& zone : model.zones)
        if (!zone.key_file.empty()) zone.key_file = load::absolute(zone.key_file);
    use_known_key_files(model, known, !copy.empty());
    policies::KeyReview review = policies::review_keys(known, model, before.accepted_losses);
    if (!copy.empty()) review.known = known; // an older configuration says nothing about the present keys
    for (const auto& [zone, loss] : review.losses) problems.warning({model.file}, loss);
    return review;
}

/// Null, and `model` stays as it is, if its configuration has no teams.
std::shared_ptr<const load::ServedTeams> add_teams(Model& model, const load::Source& source,
                                                   const TeamCopies& copies) {
    if (!source.teams()) return nullptr;
    return std::make_shared<const load::ServedTeams>(load::add_team_names(model, source.teams(), copies));
}

/// A disk that cannot be written has its own alarm.
void save_serials(Loaded& loaded) {
    if (!loaded.serials) return;
    auto serials = std::make_shared<Serials>(*loaded.serials);
    serials->save();
    loaded.serials = std::move(serials);
}

}

Loaded load_all(const std::filesystem::path& file, Diagnostics& problems, const std::filesystem::path& copy,
                const Before& before) {
    const bool starts = problems.faults() == Diagnostics::Faults::leave_out;
    const load::FileAccess files(copy, starts ? last_good_copies() : before.data_copies);
    auto written = std::make_shared<Written>();
    auto web = std::make_shared<WebSettings>();
    Loaded loaded{
        .written = written, .web = web, .source = before.source, .copy = copy, .fallback = !copy.empty()};
    const auto model =
        load::load(file, problems, written.get(), web.get(), &loaded.source, before.joins.get());
    if (!model) {
        Loaded refused;
        refused.inputs = std::make_shared<const load::Inputs>(files.inputs());
        return refused;
    }
    loaded.inputs = reload_inputs(files, *model, *loaded.source);
    loaded.check_files = stamp_check_files(*model);
    loaded.joining = std::make_shared<const load::JoinRules>(loaded.source->rules());
    model->object_sources = load::unheard_sources(*model, *loaded.joining, {});
    if (!model->kubernetes.empty())
        model->unheard = load::unheard_sources(
            *model, *loaded.joining,
            before.heard
                ? *before.heard
                : load::heard_in(migrated(StoredKind::joins,
                                          read_text_file(load::joins_file(model->state.directory)).text)));
    if (!loaded.fallback) {
        loaded.files = std::make_shared<const SourceFiles>(source_files(files));
        for (const std::string& path : loaded.source->data_files())
            if (const auto read = files.read().find(load::absolute(path)); read != files.read().end())
                loaded.data_files.insert(*read);
    }
    // Without its link a node cannot know what the other nodes see, or whether they run the hooks.
    if (starts && !link_disabled_by(model->cluster).empty()) model->node.runbook = false;
    std::ranges::move(name_servers(*model), std::back_inserter(web->hosts));
    loaded.keys = review_zone_keys(*model, before, copy, problems);
    loaded.digests = std::make_shared<const policies::ZoneDigests>(policies::zone_digests(*model));
    // After the digests, which must not depend on the moment of the load.
    loaded.teams =
        add_teams(*model, *loaded.source, first_team_copies(*model, before.teams ? &*before.teams : nullptr));
    if (starts) loaded.pending = dns::pending_at_start(*model);
    compile(std::move(*model), before, loaded);
    return loaded;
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

Model process_settings(const Model& model) {
    Model settings;
    settings.file = model.file;
    settings.node = model.node;
    settings.dns = model.dns;
    settings.http = model.http;
    settings.control = model.control;
    settings.state = model.state;
    settings.log = model.log;
    settings.probes = model.probes;
    return settings;
}

Loaded with_learned(const Loaded& configured, const policies::Learned& learned) {
    if (learned.empty()) return configured;
    auto model = std::make_shared<Model>(*configured.model);
    model->clients = policies::over(*model, *configured.model->clients, learned);
    dns::SnapshotPtr names = dns::with_clients(*configured.names, *model);
    Loaded with = configured; // its serial numbers, too
    with.model = std::move(model);
    with.names = std::move(names);
    with.files = nullptr;
    return with;
}

Loader::Loader(Loaded running, policies::Learned learned, Callbacks callbacks)
    : first_(process_settings(*running.model)),
      configured_(std::move(running)),
      learned_(std::move(learned)),
      callbacks_(std::move(callbacks)) {
    hear([](Serials&) { return false; }); // keeps the numbers of the start
    queue_.post([this] { store_signed_zones(); });
    queue_.post([this] { keep_data_files(); });
}

Before Loader::before() const {
    const auto& signing = configured_.names->fixed->signing;
    std::set<std::string> data_files;
    for (const std::string& path : configured_.source->data_files()) data_files.insert(load::absolute(path));
    TeamCopies teams = team_copies();
    const std::lock_guard hold(mutex_);
    return {signing ? signing->signer : nullptr,
            configured_.serials,
            joins_,
            configured_.source,
            configured_.names->clients,
            heard_,
            configured_.keys.known,
            {},
            last_good_copies(std::move(data_files)),
            std::move(teams)};
}

/// The newest copy of each team that is configured.
TeamCopies Loader::team_copies() const {
    TeamCopies copies = configured_.teams ? configured_.teams->copies : TeamCopies();
    const std::scoped_lock hold(mutex_);
    for (auto& [team, copy] : copies)
        if (const auto newer = teams_.find(team); newer != teams_.end()) copy = newer->second;
    return copies;
}

std::future<CommandResult> Loader::reload(Asker asker, bool forced) {
    return queue_.submit([this, a = std::move(asker), forced] { return reload_now(a, forced); });
}

std::future<Prospect> Loader::look_at(Candidate candidate) {
    auto prospect = queue_.submit([this, c = std::move(candidate)] { return prospect_of(c); });
    queue_.post(give_back_memory);
    return prospect;
}

std::future<CheckFileStamps> Loader::check_files() {
    return queue_.submit([this] { return configured_.check_files; });
}

Prospect Loader::prospect_of(const Candidate& candidate) const {
    Diagnostics problems;
    const load::Reading reading({.given = candidate.texts ? &*candidate.texts : nullptr,
                                 .below = candidate.below.string(),
                                 .yaml_tokens = most_compared_tokens});
    Loaded loaded = load_all(candidate.file, problems, {}, before());
    problems = load::refusing_programs(problems);
    if (loaded.model) check_node_certificate(loaded.model->cluster, problems);
    if (!problems.ok()) loaded = {};
    Prospect p{.model = loaded.model};
    for (const auto& problem : problems.all()) p.problems.push_back(problem.to_string());
    if (!loaded.model) return p;
    p.model = with_learned(loaded, learned_).model;
    p.restart = needs_restart(first_, *loaded.model);
    p.loses = loss_by(*configured_.model, *loaded.model);
    if (p.loses.empty()) p.loses = load::lost_team_names(configured_.teams.get(), loaded.teams.get());
    for (const auto& [zone, loss] : loaded.keys.losses) p.key_losses.push_back(loss);
    p.keys = differences(*configured_.written, *loaded.written);
    p.names = changed_names(*configured_.names, *loaded.names);
    return p;
}

std::future<CommandResult> Loader::between(std::function<CommandResult()> deed) {
    return queue_.submit([this, deed = std::move(deed)] {
        if (callbacks_.pause_teams) callbacks_.pause_teams(true);
        CommandResult result = deed();
        is_replaced_ |= result.accepted;
        if (callbacks_.pause_teams && !is_replaced_) callbacks_.pause_teams(false);
        return result;
    });
}

void Loader::post(Update what, std::function<void()> job) {
    queue_.post([this, what, job = std::move(job)] {
        try {
            job();
        } catch (const std::exception& e) { callbacks_.refused(what, e.what()); }
    });
}

void Loader::note(Joins joins) {
    const std::lock_guard hold(mutex_);
    joins_ = std::move(joins);
}

void Loader::join(Joins joins) {
    const std::lock_guard hold(mutex_);
    joins_ = std::move(joins);
    if (!std::exchange(join_waits_, true)) post(Update::joins, [this] { join_now(); });
}

void Loader::join(Joins joins, HeardSources heard) {
    {
        const std::lock_guard hold(mutex_);
        joins_ = joins;
        heard_ = std::move(heard);
    }
    join(std::move(joins));
}

void Loader::join_now() {
    std::unique_lock hold(mutex_);
    const Joins joins = joins_;
    const auto heard = heard_;
    join_waits_ = false;
    hold.unlock();
    const bool joining = !configured_.joining->all().empty();
    if (!joining && configured_.model->unheard.empty()) return;
    Model model = whole();
    Diagnostics problems;
    if (configured_.teams) load::remove_team_names(model);
    if (joining) configured_.source->join(model, *joins, problems);
    auto teams =
        add_teams(model, *configured_.source, configured_.teams ? configured_.teams->copies : TeamCopies());
    if (heard)
        std::erase_if(model.unheard, [&](const UnheardSource& u) { return heard->contains(u.source); });
    if (callbacks_.requests_reviewed) callbacks_.requests_reviewed(problems);
    if (!problems.ok()) return callbacks_.refused(Update::joins, first_error(problems));
    const auto same = [](const Service& a, const Service& b) {
        return a.name == b.name && a.revision == b.revision;
    };
    if (std::ranges::equal(model.services, configured_.model->services, same) &&
        model.unheard == configured_.model->unheard)
        return callbacks_.refused(Update::joins, "");
    if (!compile_again(std::move(model), Update::joins, std::move(teams))) join(before().joins);
}

void Loader::serve_teams(TeamCopies copies) {
    const std::scoped_lock hold(mutex_);
    teams_ = std::move(copies);
    if (!std::exchange(teams_wait_, true)) post(Update::teams, [this] { serve_teams_now(); });
}

void Loader::serve_teams_now() {
    std::unique_lock hold(mutex_);
    teams_wait_ = false;
    hold.unlock();
    const TeamCopies copies = team_copies();
    if (!configured_.teams || copies == configured_.teams->copies) return;
    Model model = whole();
    load::remove_team_names(model);
    auto teams = add_teams(model, *configured_.source, copies);
    if (!compile_again(std::move(model), Update::teams, std::move(teams)))
        post(Update::teams, [this] { serve_teams_now(); });
}

void Loader::review_data_files() {
    post(Update::data_files, [this] { read_data_files(); });
}

void Loader::watch_files() {
    post(Update::data_files, [this] { watch_.emplace(*configured_.inputs); });
    watching_ = true;
}

/// Reviews must not pile up behind a long job: two in a row would take a half-written file for settled.
void Loader::review_files() {
    if (!watching_ || review_waits_.exchange(true)) return;
    post(Update::data_files, [this] {
        review_waits_ = false;
        if (watching_ && watch_ && watch_->review()) reload_now({{}, "changed files"}, false);
    });
}

/// A file is read once it has been the same at two reviews, because it may be written in place.
void Loader::read_data_files() {
    auto stamps = configured_.data_files;
    for (auto& [path, stamp] : stamps) stamp = load::FileStamp::of(path);
    const bool settled = stamps == std::exchange(seen_data_files_, stamps);
    if (!settled || std::exchange(configured_.data_files, stamps) == stamps) return;
    const std::set<std::string> unusable = unusable_files(*configured_.model);
    for (const auto& [path, stamp] : stamps) // a failed deployment leaves such a file
        if (stamp.size == 0 && !unusable.contains(path))
            return callbacks_.refused(Update::data_files, path + " is empty or missing");
    const load::FileAccess files({}, last_good_copies(unusable)); // those do not hold back the others
    Model model = *configured_.model;
    Diagnostics problems;
    configured_.source->read_data_files(model, problems);
    if (!problems.ok()) return callbacks_.refused(Update::data_files, first_error(problems));
    Loaded next = configured_;
    next.names = dns::with_clients(*next.names, model);
    next.model = std::make_shared<const Model>(std::move(model));
    if (hand_over(std::move(next), Update::data_files)) keep_data_files();
}

/// Call it only right after the files were read: a refused replacement has its stamp in `data_files`, too.
void Loader::keep_data_files() const {
    if (configured_.fallback) return;
    try {
        ServedCopies(first_.state.directory)
            .keep_data(configured_.data_files, unusable_files(*configured_.model));
    } catch (const std::exception& e) {
        if (callbacks_.kept) callbacks_.kept(e.what());
    }
}

/// What `next` would lose of the running configuration, if that is most of it. The refusal is stored, so that
/// a restart does not load what a reload refuses.
std::string Loader::guard(const Model& next) {
    std::string loss = loss_by(*configured_.model, next);
    if (loss.empty()) return loss;
    const SourceFiles files = configured_.files ? *configured_.files : SourceFiles();
    try {
        ServedCopies(first_.state.directory).hold(configured_.copy, files);
    } catch (const std::exception& e) {
        loss +=
            ". A restart would load it, because the refusal cannot be stored (" + std::string(e.what()) + ")";
    }
    return loss;
}

void Loader::learn(policies::Learned learned) {
    post(Update::learned, [this, l = std::move(learned)] {
        learned_ = l;
        callbacks_.update(with_learned(configured_, learned_), Update::learned);
    });
}

void Loader::renew_signatures() {
    if (!renewal_waits_.exchange(true)) post(Update::signatures, [this] { renew_now(); });
}

void Loader::renew_now() {
    renewal_waits_ = false;
    const auto& signing = configured_.names->fixed->signing;
    if (!signing || !signing->is_due()) return;
    if (compile_again(whole(), Update::signatures) && !configured_.pending.empty()) renew_signatures();
}

void Loader::hear(std::function<bool(Serials&)> told) {
    post(Update::serials, [this, told = std::move(told)] {
        if (!configured_.serials) return;
        auto next = std::make_shared<Serials>(*configured_.serials);
        const bool other = told(*next);
        next->save();
        configured_.serials = std::move(next);
        if (other) compile_again(whole(), Update::serials);
    });
}

Model Loader::whole() const {
    Model model = *configured_.model;
    model.zones = *configured_.zones;
    return model;
}

bool Loader::compile_again(Model model, Update what, std::shared_ptr<const load::ServedTeams> teams) {
    Loaded next = configured_;
    if (teams) next.teams = std::move(teams);
    if (what == Update::signatures) next.pending = dns::pending_after(model, next.pending);
    compile(std::move(model), before(), next);
    save_serials(next);
    configured_.serials = next.serials;
    return hand_over(std::move(next), what);
}

bool Loader::hand_over(Loaded next, Update what) {
    const bool names_only = what == Update::signatures || what == Update::serials;
    const bool taken = callbacks_.update(names_only ? next : with_learned(next, learned_), what);
    if (taken) configured_ = std::move(next);
    give_back_memory();
    return taken;
}

/// A write that fails is repeated by keep(), and by each reload.
void Loader::store_signed_zones() const {
    const std::filesystem::path state = first_.state.directory;
    if (read_signed_zones(state) != configured_.keys.known)
        replace_file(signed_zones_file(state), signed_zones_text(configured_.keys.known));
}

void Loader::keep() {
    queue_.post([this] {
        store_signed_zones();
        const auto files = configured_.files;
        const ServedCopies copies(first_.state.directory);
        std::string error;
        try {
            if (files && !files->empty()) {
                copies.keep(*files);
                configured_.files = nullptr;
                configured_.copy = copies.newest();
            }
        } catch (const std::exception& e) { error = e.what(); }
        if (files && callbacks_.kept) callbacks_.kept(error);
    });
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
    if (watch_) watch_->acknowledge(); // a load that throws is not repeated either
    Before running = before();
    if (forced) running.accepted_losses = configured_.keys.losses;
    Loaded loaded = load_all(first_.file, problems, {}, running);
    if (watch_) watch_.emplace(*loaded.inputs);
    if (!loaded.model) return refusal("the configuration is refused", problems);
    // The guard comes first: a file that is cut off may lose its listeners, too, and must not advise a
    // restart.
    if (forced) ServedCopies(first_.state.directory).release();
    else if (const auto loss = guard(*loaded.model); !loss.empty())
        return refusal(loss, problems, ". To load the new one anyway: fairwayctl reload --force");
    if (const auto loss = load::lost_team_names(configured_.teams.get(), loaded.teams.get());
        !forced && !loss.empty())
        return refusal(loss, problems, ". To load the new one anyway: fairwayctl reload --force");
    if (const auto key = needs_restart(first_, *loaded.model); !key.empty())
        return refusal("a change of " + key + " needs a restart", problems);
    problems = load::refusing_programs(problems); // else a switch would find out
    if (!problems.ok()) return refusal("a program that it names cannot be run", problems);
    check_certificates(*loaded.model, problems);
    if (!problems.ok()) return refusal("checks cannot use their certificates", problems);
    check_node_certificate(loaded.model->cluster, problems);
    if (!problems.ok()) return refusal("the cluster link cannot use this node's certificate", problems);
    check_remote_files(loaded.model->control, problems); // else a token that was taken out goes on
    if (!problems.ok()) return refusal("remote control cannot use its files", problems);
    save_serials(loaded);
    CommandResult taken_over = success(*loaded.model, problems);
    // After SIGHUP only the message is logged.
    if (const std::string notice = unlinking_notice(*configured_.model, *loaded.model); !notice.empty())
        taken_over.message = as_sentence(taken_over.message) + " Warning: " + notice + ".";
    if (callbacks_.adopt(with_learned(loaded, learned_), forced)) {
        configured_ = std::move(loaded);
        store_signed_zones();
        keep_data_files();
        ServedCopies(first_.state.directory).release();
        if (const std::string withheld = callbacks_.withheld ? callbacks_.withheld() : ""; !withheld.empty())
            taken_over.message = as_sentence(taken_over.message) + " " + withheld;
        return taken_over;
    }
    if (watch_) watch_->retry(); // the files are not at fault
    return refusal("Fairway was too busy to apply it in time", Diagnostics());
}

} // namespace fairway::daemon
