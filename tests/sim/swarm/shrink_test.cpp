// A failure that is wrong on purpose shrinks to the events that it needs.
#include "tests/sim/swarm/twins.hpp"

namespace fairway::sim::swarm {

TEST_CASE("swarm: a failure of many events shrinks to the one that it needs") {
    const Tamper forbids_overrides = [](Trial& trial, std::optional<Twin>) {
        trial.stage.story.happened = [&stage = trial.stage, judges = trial.stage.story.happened](auto& node,
                                                                                                 auto& t) {
            judges(node, t);
            if (t.change == Change::override_set) stage.violated("test", "an override is set");
        };
    };
    const auto fails = [&](const Script& s) {
        return judge(draw(s), forbids_overrides).violation.has_value();
    };
    Script script;
    while (draw(script).events.size() < 6 || !fails(script)) ++script.seed;
    Script small = shrink(script, forbids_overrides);
    REQUIRE(small.events->size() == 1);
    CHECK(fails(small));
    CHECK(draw(small).setup.services.size() == 2); // The last one is for rollouts.
    CHECK(arguments(small).starts_with("--lone " + std::to_string(script.seed) + " --events "));
    small.events->clear();
    CHECK_FALSE(fails(small));
}

} // namespace fairway::sim::swarm
