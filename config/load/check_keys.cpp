#include "config/load/check_keys.hpp"

#include "config/check_types.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

namespace fairway::load {

bool applies_to(std::string_view key, std::string_view type) {
    static const auto types_by_key = [] {
        std::map<std::string_view, std::set<std::string_view>> all;
        for (const CheckKind& kind : check_types()) {
            const CheckType row = type_of(kind);
            for (const auto word : std::views::split(row.keys, ' '))
                all[{word.begin(), word.end()}].insert(row.name);
        }
        return all;
    }();
    const auto types = types_by_key.find(key);
    return types == types_by_key.end() || types->second.contains(type) ||
           std::ranges::count(check_types(), type, kind_name) == 0;
}

} // namespace fairway::load
