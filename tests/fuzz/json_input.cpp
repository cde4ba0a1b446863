// The input is the body of a request, whose values are counted before it is parsed.
#include "config/json/parse.hpp"
#include "config/json/value.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

std::size_t values_in(const nlohmann::json& document) {
    std::size_t values = 1;
    if (document.is_structured())
        for (const auto& value : document) values += values_in(value);
    return values;
}

} // namespace

std::size_t check_json(std::string_view input) {
    const std::size_t counted = count_json_values(input);
    const auto whole = parse_json<nlohmann::json>(input);
    if (whole.is_discarded()) return 0;
    require(values_in(whole) <= counted, "the parser makes no more values than were counted");
    require(count_json_values(whole.dump()) <= 2 * values_in(whole), "the text of a string is not counted");
    return 1;
}

} // namespace fairway::fuzz
