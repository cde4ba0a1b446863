// Clients on the Internet write once a second through every name server that they reach. These judges read
// where the writes went (G2, G4), and what the pages say of the clients.
#pragma once

#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

class ClientJudge {
  public:
    explicit ClientJudge(Stage& stage) : stage_(stage) {}

    void promoted(const Promotion& p);
    void look();

  private:
    struct Write {
        Moment at;
        std::uint64_t position;
        std::set<std::string> seen_by; ///< the nodes whose probes of the application got through
    };
    struct Replaced {
        Moment stopped;                 ///< when it last accepted a write before its replacement
        std::optional<Moment> returned; ///< when it accepted one again
    };
    const Database* written_database(const Subject& s);
    void write(const Subject& s, const Database& d);
    void judge_replaced(const Subject& s, const Database& d);
    void judge_pages(const DrawnService& s, bool served);

    Stage& stage_;
    std::map<const Database*, std::vector<Write>> writes_;
    std::map<const Database*, Replaced> replaced_;
    std::map<std::string, Moment> misdirected_; ///< by node and service: since when
    std::map<std::string, Fact> served_;        ///< by label: through every node
};

} // namespace fairway::sim::swarm
