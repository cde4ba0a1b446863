#include "policies/packed.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway::policies;

namespace {

Stored random_stored(std::mt19937_64& random, unsigned depth) {
    const auto octets = [&] { return std::string(random() % 300, static_cast<char>(random())); };
    switch (random() % (depth == 0 ? 6 : 10)) {
    case 0: return {nullptr};
    case 1: return {random() % 2 == 0};
    case 2: return {static_cast<std::int64_t>(random())};
    case 3: return {std::uint64_t{random()}};
    case 4: return {static_cast<double>(random()) / 7};
    case 5: return {octets()};
    case 6:
    case 7: {
        Stored::List list(random() % 6);
        for (Stored& item : list) item = random_stored(random, depth - 1);
        return {std::move(list)};
    }
    default: {
        Stored::Fields fields(random() % 6);
        for (Stored::Field& field : fields) field = {octets(), random_stored(random, depth - 1)};
        return {std::move(fields)};
    }
    }
}

bool is_same_stored(const Stored& a, const Stored& b) {
    const auto same_field = [](const Stored::Field& x, const Stored::Field& y) {
        return x.name == y.name && is_same_stored(x.value, y.value);
    };
    const auto same = [&]<class T>(const T& own) {
        const T& other = std::get<T>(b.value);
        if constexpr (std::same_as<T, Stored::List>) return std::ranges::equal(own, other, is_same_stored);
        else if constexpr (std::same_as<T, Stored::Fields>) return std::ranges::equal(own, other, same_field);
        else return own == other;
    };
    return a.value.index() == b.value.index() && std::visit(same, a.value);
}

} // namespace

TEST_CASE("a packed value unpacks to the same value, also as a part of another") {
    for (unsigned seed = 0; seed < 500; ++seed) {
        CAPTURE(seed);
        std::mt19937_64 random(seed);
        const Stored value = random_stored(random, 4);
        const Packed packed(value);
        REQUIRE(is_same_stored(packed.unpacked(), value));

        Packed twice;
        twice.add(Packed::Bracket::list);
        twice.add(packed);
        twice.add(packed);
        twice.add(Packed::Bracket::end_of_list);
        REQUIRE(is_same_stored(twice.unpacked(), {Stored::List{value, value}}));
    }
    CHECK(Packed().unpacked().is_null());
}
