// The timeline of a report: the history of a period, shortened to a size that does not depend on its length.
#pragma once

#include "config/time.hpp"

#include <deque>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace fairway::policies {

class Timeline {
  public:
    /// If there are more rows, the first and the last half of this number are kept.
    static constexpr std::size_t max_rows = 500;
    /// When the same change hits many services or targets together, so many of them get their own rows.
    static constexpr std::size_t examples = 3;

    struct Row {
        WallTime at{};
        std::string what{}, service{}, datacenter{};
        bool drill = false;
        bool alone = false;                    ///< never summarized: a command, or a hook that failed
        std::string who{}, record{}, result{}; ///< as the journal has them
        std::size_t summarized = 0;            ///< above 0: the row stands for so many further entries
    };

    void add(Row row); ///< in the order of the journal
    std::vector<Row> rows() const;
    std::size_t omitted() const { return omitted_; } ///< entries between the two halves

  private:
    struct Burst {
        WallTime began{};
        std::set<std::string> services{};
        std::size_t shown = 0;
        std::optional<std::size_t> summary{}; ///< the position of its row among all that were ever added
    };
    void append(Row row);
    Row* find(std::size_t position);

    std::vector<Row> head_;
    std::deque<Row> tail_;
    std::size_t added_ = 0, omitted_ = 0;
    std::map<std::tuple<std::string, std::string, bool>, Burst> bursts_; ///< by change, datacenter and drill
};

} // namespace fairway::policies
