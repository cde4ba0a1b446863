// The phase of a service from a start or a reload until it is decided, and what it has from before (L20).
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>
#include <variant>

namespace fairway::policies {

/// The service is not decided yet.
struct Opening {
    bool keeps_plan = false;              ///< the answer from before stays meanwhile
    std::optional<Instant> passed{};      ///< when one of its endpoints was first seen to pass
    std::optional<Instant> provisional{}; ///< since when what has passed is answered, though better may come
    std::optional<Instant>
        never_passed{}; ///< since when it is reported that no endpoint passes the new checks
    bool told = false;  ///< that it takes long
};

struct Decided {
    bool guesses = false; ///< nothing is fit, and not everything is judged: `on_all_down` does not apply yet
};

/// The first place of an `active_passive` service, which may still change after the service is decided.
struct FirstPlace {
    bool unsure = false;     ///< chosen before all that rank above it were judged, so it is not stored
    Instant expects_until{}; ///< a preferred cluster has just been heard, and its objects may still arrive
};

class Start {
  public:
    /// `warm`: the previous process ran less than 60 s ago.
    explicit Start(bool warm = false) : past_(warm ? Past::undecided : Past::unknown) {}

    bool served() const { return std::holds_alternative<Decided>(phase_); }
    bool keeps_plan() const { return opening() && opening()->keeps_plan; }
    /// Its answer is decided, or is the one from before.
    bool has_answer() const { return served() || keeps_plan(); }
    /// Its answer rests on verdicts.
    bool is_certain() const { return served() && !std::get<Decided>(phase_).guesses; }
    /// Null: it is decided.
    const Opening* opening() const { return std::get_if<Opening>(&phase_); }
    Opening* opening() { return std::get_if<Opening>(&phase_); }

    /// What was known before the start or the reload is still valid.
    bool warm() const { return past_ >= Past::undecided; }
    /// And the service was decided then.
    bool was_served() const { return past_ >= Past::served; }
    /// And its first decision has not been compared with the stored answer yet.
    bool resumes() const { return past_ == Past::resumed; }
    bool ever_served() const { return served() || was_served() || past_ == Past::served_long_ago; }

    // ---- the stored record is read
    void recall_served(bool served);
    void recall_answer();

    // ---- transitions
    void decide();
    void reopen(bool keeps_plan) { phase_ = Opening{.keeps_plan = keeps_plan}; }
    /// These two have no effect on a service that is decided.
    void keep_plan();
    void drop_plan();
    void note_guess(bool guesses) { phase_ = Decided{guesses}; }
    /// Returns whether this is the first decision of a service that resumes.
    bool end_resumption();
    /// The service is decided again by the new checks, unless it is frozen. Its answer stays until then.
    void reload(bool frozen);

  private:
    enum class Past : std::uint8_t { unknown, served_long_ago, undecided, served, resumed };
    Past past_;
    std::variant<Opening, Decided> phase_;
};

} // namespace fairway::policies
