// Judges each answer of each node: G4, and that routine work changes none (G8).
//
// A node cannot know what nobody could tell it. So the judge follows, by the lines and not by the nodes'
// state, which of them are informed. A node that starts is held to everything from its first answer on,
// provided that it reaches an informed node or an intact etcd for its first seconds.
#pragma once

#include "tests/sim/schedules/ledger.hpp"

namespace fairway::sim::schedules {

class AnswerJudge {
  public:
    explicit AnswerJudge(Ledger& ledger) : ledger_(ledger) {}

    void look(); ///< before and after each change of the world
    void answered(const std::string& node, const std::string& service, const std::string& answer);

    void drained(const std::string& site);
    /// Only `mail` is judged, because a switch that is under way moves the primary under a freeze, too.
    void frozen() { freeze_ = {mail, common_answer(mail), ledger_.now()}; }
    void undrained() { drain_.reset(); }
    void thawed() { freeze_.reset(); }

    /// What all members answer; empty: they differ.
    std::string common_answer(const std::string& service) const;
    std::string all_sites() const;

  private:
    struct Process {
        Moment since{};
        enum class Knowledge { joining, informed, ignorant } knowledge = Knowledge::joining;
        std::optional<Moment> has_source{};
        std::vector<Violation> suspected{};           ///< while it joins
        std::map<std::string, std::string> answers{}; ///< by service
    };
    /// It binds once all nodes have stayed linked for long enough to learn of it.
    struct Promise {
        std::string service, text;
        Moment given{};
        bool binds = false;
    };

    Process& process_of(const std::string& node, Moment since);
    bool has_source(const std::string& node) const;
    void follow_knowledge(const std::string& node, Process& p);
    void follow_promises();
    void follow(std::optional<Promise>& promise, const std::string& rule, bool of_one_answer);
    void judge(const std::string& node, Process& p, const std::string& service, const std::string& answer);
    std::optional<Violation> judge_primary(const std::string& node, const Process& p,
                                           const std::string& service, const std::string& answer);
    std::string judge_other(const std::string& node, const std::string& service,
                            const std::string& answer) const;

    Ledger& ledger_;
    std::map<std::string, Process> processes_;
    std::optional<Promise> drain_, freeze_, mail_move_;
    bool ever_drained_ = false;
    std::vector<std::string> members_; ///< at the latest look
    Moment all_linked_since_{};
    std::string primary_ = "east";
    /// The sites of replaced primaries, each with the time when a connected node first answered a successor.
    std::map<std::string, std::optional<Moment>> replaced_;
};

} // namespace fairway::sim::schedules
