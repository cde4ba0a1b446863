#include "config/load/kubernetes/heard.hpp"

#include <doctest/doctest.h>

using namespace fairway;

namespace {

const std::vector<Join> stored_joins{
    {{KubernetesObject::Kind::ingress, "shop", "web", "east"}, "shop.example.com"},
    {{KubernetesObject::Kind::record, "", "shop.example.com", "west"}, "shop.example.com"}};

} // namespace

TEST_CASE("the heard sources are stored beside the requests, and neither disturbs the other") {
    for (const HeardSources& heard : {HeardSources{}, HeardSources{{"north", false}, {"no", true}}}) {
        const std::string text = load::joins_text(stored_joins) + load::heard_text(heard);
        CHECK(load::heard_in(text) == heard);
        CHECK(load::joins_in(text).size() == stored_joins.size());
    }
}

TEST_CASE("without a file no source has been heard") { CHECK(load::heard_in("").empty()); }
