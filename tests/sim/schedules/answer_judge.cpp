#include "tests/sim/schedules/answer_judge.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

namespace {

/// A command holds on all nodes within 2 s (docs/cluster.md).
constexpr Duration news_spread = 2500ms;
/// A connection that has failed unnoticed is given up after 3 s, and made anew within a second.
constexpr Duration links_recover = 5s;
/// A node that was cut off needs some probes, and the hold-down, before it answers a site again.
constexpr Duration sight_recovers = 45s;
/// A node probes the databases before it follows another node's record.
constexpr Duration move_spreads = 10s;

std::string label_of(const std::string& service) { return service.substr(0, service.find('.')); }

} // namespace

std::string AnswerJudge::all_sites() const { return ledger_.setup.sites == 2 ? "east+west" : "east+eu+west"; }

std::string AnswerJudge::common_answer(const std::string& service) const {
    std::set<std::string> all;
    for (const std::string& node : ledger_.members())
        all.insert(ledger_.story.answers(node, label_of(service)));
    return all.size() == 1 && *all.begin() != "undecided" ? *all.begin() : "";
}

void AnswerJudge::drained(const std::string& site) {
    drain_ = {www, site, ledger_.now()};
    ever_drained_ = true;
}

// ---- who knows what

AnswerJudge::Process& AnswerJudge::process_of(const std::string& node, Moment since) {
    const auto [at, fresh] = processes_.try_emplace(node, Process{since});
    if (at->second.since != since) at->second = {since};
    if (since == Moment{} && fresh) at->second.knowledge = Process::Knowledge::informed;
    return at->second;
}

bool AnswerJudge::has_source(const std::string& node) const {
    if (ledger_.is_cut(node)) return false;
    if (ledger_.story.reaches_etcd(node) && !ledger_.etcd_restored) return true;
    return std::ranges::any_of(processes_, [&](const auto& other) {
        return other.first != node && other.second.knowledge == Process::Knowledge::informed &&
               ledger_.story.linked(node, other.first);
    });
}

void AnswerJudge::follow_knowledge(const std::string& node, Process& p) {
    using enum Process::Knowledge;
    if (p.knowledge == informed && !ledger_.is_cut(node)) return;
    if (!has_source(node)) {
        p.knowledge = ignorant;
        p.has_source.reset();
        return p.suspected.clear();
    }
    if (!p.has_source) p.has_source = ledger_.now();
    if (ledger_.now() - *p.has_source < (p.knowledge == joining ? news_spread : links_recover)) return;
    if (p.knowledge == joining) {
        if (!replaced_.empty()) ++ledger_.counts["G4: a node starts after a move"];
        if (drain_ && drain_->binds) ++ledger_.counts["G8: a node starts under a drain"];
        if (freeze_ && freeze_->binds) ++ledger_.counts["G8: a node starts under a freeze"];
    }
    p.knowledge = informed;
    for (const Violation& v : std::exchange(p.suspected, {})) ledger_.violated(v.guarantee, v.text);
}

void AnswerJudge::follow(std::optional<Promise>& promise, const std::string& rule, bool of_one_answer) {
    if (!promise || promise->binds) return;
    const bool unequal =
        of_one_answer && (promise->text.empty() || common_answer(promise->service) != promise->text);
    if (all_linked_since_ > promise->given - links_recover || unequal) return promise.reset();
    promise->binds = ledger_.now() - promise->given >= news_spread;
    if (promise->binds) ++ledger_.counts[rule];
}

void AnswerJudge::follow_promises() {
    const std::vector<std::string> members = ledger_.members();
    const auto is_linked = [&](const std::string& a) {
        return !ledger_.is_cut(a) && ledger_.now() - *ledger_.story.running_since(a) > news_spread &&
               std::ranges::all_of(
                   members, [&](const std::string& b) { return a == b || ledger_.story.linked(a, b); });
    };
    const bool same_members = std::exchange(members_, members) == members;
    if (!same_members || !std::ranges::all_of(members, is_linked)) all_linked_since_ = ledger_.now();
    if (ledger_.votes_failed) mail_move_.reset();
    else if (ledger_.mail_failed && !mail_move_ && common_answer(mail) == "west")
        mail_move_ = {mail, "west", ledger_.now()};
    follow(drain_, "G8: a drain holds", false);
    follow(freeze_, "G8: a frozen answer holds", true);
    follow(mail_move_, "G8: a service stays where it has moved", true);
}

void AnswerJudge::look() {
    std::erase_if(processes_,
                  [&](const auto& p) { return ledger_.story.running_since(p.first) != p.second.since; });
    follow_promises();
    for (auto& [node, p] : processes_) follow_knowledge(node, p);
    for (auto& [node, p] : processes_)
        for (const auto& [service, answer] : p.answers) judge(node, p, service, answer);
}

// ---- the answers

void AnswerJudge::answered(const std::string& node, const std::string& service, const std::string& answer) {
    Process& p = process_of(node, ledger_.story.running_since(node).value_or(ledger_.now()));
    if (answer == "undecided" || p.answers[service] == answer) return;
    if (p.since > Moment{} || !p.answers[service].empty())
        ledger_.note(node + " answers " + answer + " for " + label_of(service));
    judge(node, p, service, answer);
    p.answers[service] = answer;
}

void AnswerJudge::judge(const std::string& node, Process& p, const std::string& service,
                        const std::string& answer) {
    if (ledger_.retired.contains(node)) return;
    std::optional<Violation> found;
    if (service == shop || service == admin) found = judge_primary(node, p, service, answer);
    else if (p.knowledge != Process::Knowledge::ignorant)
        if (std::string why = judge_other(node, service, answer); !why.empty())
            found = {"G8", std::move(why)};
    if (!found) return;
    found->text = node + " answers " + answer + " for " + label_of(service) + ", " + found->text;
    if (p.knowledge == Process::Knowledge::joining) p.suspected.push_back(*found);
    else ledger_.violated(found->guarantee, found->text);
}

std::optional<Violation> AnswerJudge::judge_primary(const std::string& node, const Process& p,
                                                    const std::string& service, const std::string& answer) {
    if (const std::string& is = ledger_.primary->site(); is != primary_) {
        replaced_[std::exchange(primary_, is)].reset();
        replaced_.erase(is);
        ++ledger_.counts["G4: a primary is replaced"];
    }
    if (answer == primary_) {
        for (auto& [site, left] : replaced_)
            if (!left && !ledger_.is_cut(node)) left = ledger_.now();
        return std::nullopt;
    }
    const bool ignorant = p.knowledge == Process::Knowledge::ignorant;
    const auto old = replaced_.find(answer);
    if (old == replaced_.end())
        return ignorant ? std::nullopt : std::optional(Violation{"G8", "where no primary has been"});
    const auto before = p.answers.find(service);
    if (before != p.answers.end() && before->second == primary_) return Violation{"G4", "which it had left"};
    if (!old->second) return std::nullopt;
    const bool knows = p.since > *old->second + 1s || ledger_.now() > *old->second + move_spreads;
    if (ignorant || !knows) return std::nullopt;
    return Violation{"G4", "whose primary was replaced"};
}

std::string AnswerJudge::judge_other(const std::string& node, const std::string& service,
                                     const std::string& answer) const {
    const bool steady = !ledger_.votes_failed && !ledger_.is_cut(node, sight_recovers);
    if (service == mail) {
        if (freeze_ && freeze_->binds)
            return answer == freeze_->text ? "" : "which is frozen at " + freeze_->text;
        if (steady && mail_move_ && mail_move_->binds)
            return answer == "west" ? "" : "which had moved to west";
        return !steady || ledger_.mail_failed || answer == "east" ? ""
                                                                  : "although east is well for most nodes";
    }
    if (service == www && drain_ && drain_->binds) {
        if (answer.find(drain_->text) != answer.npos) return "although " + drain_->text + " is drained";
        const bool whole = std::ranges::count(answer, '+') + 2 == ledger_.setup.sites;
        return !steady || whole ? "" : "although only " + drain_->text + " is drained";
    }
    return !steady || (service == www && ever_drained_) || answer == all_sites()
               ? ""
               : "although all sites are well";
}

} // namespace fairway::sim::schedules
