#include "config/sparse.hpp"

#include <doctest/doctest.h>

#include <string>

TEST_CASE("a sparse value allocates nothing for its default, and its copies are independent") {
    using Text = fairway::Sparse<std::string>;
    const Text blank = std::string();
    CHECK_FALSE(blank.is_allocated());

    Text first = blank;
    first.edit() = "east";
    Text second = first;
    second.edit() = "west";
    CHECK(*first == "east");
    CHECK(blank->empty());

    first = second;
    CHECK(*first == "west");
    first = blank;
    CHECK_FALSE(first.is_allocated());
    CHECK_FALSE(first == second);
    second.edit().clear();
    CHECK(first == second);
}
