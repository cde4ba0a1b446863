// The input is a status that fairwayctl receives, and prunes before it parses it.
#include "config/json/parse.hpp"
#include "config/json/prune.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

bool is_kept_field(std::string_view parent, std::string_view name) {
    return name != "x" && (parent != "a" || name != "b");
}

nlohmann::json pruned_document(const nlohmann::json& whole, std::string_view parent) {
    if (!whole.is_structured()) return whole;
    nlohmann::json part(whole.type());
    for (const auto& [name, value] : whole.items()) {
        if (whole.is_array()) part.push_back(pruned_document(value, parent));
        else if (is_kept_field(parent, name)) part[name] = pruned_document(value, name);
    }
    return part;
}

} // namespace

std::size_t check_json(std::string_view input) {
    const std::string pruned = pruned_json(input, is_kept_field);
    require(pruned.size() <= input.size(), "pruning adds nothing");
    const auto whole = parse_json<nlohmann::json>(input);
    if (whole.is_discarded()) return 0;
    require(!parse_json<nlohmann::json>(pruned).is_discarded(), "valid JSON stays valid");
    require(parse_json<nlohmann::json>(pruned_json(input, [](auto, auto) { return true; })) == whole,
            "fields that are kept do not change");
    // The filter receives names as they are written, and the library escapes no letter.
    require(parse_json<nlohmann::json>(pruned_json(whole.dump(1), is_kept_field)) ==
                pruned_document(whole, ""),
            "pruning the text equals pruning the document");
    return 1;
}

} // namespace fairway::fuzz
