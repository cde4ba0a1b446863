// GTIDs as numbers of transactions. Real servers: tests/integration/stores/mysql.py.
#include "probes/checks/gtid.hpp"

#include <doctest/doctest.h>

using namespace fairway::probes;

TEST_CASE("gtid: MariaDB's lists") {
    CHECK(mariadb_counts("") == GtidCounts{});
    CHECK(mariadb_counts(",0-1-12,2-2-31,0-2-9,") == GtidCounts{{"0", 12}, {"2", 31}});
    CHECK(mariadb_counts("0-1-12,2-2-31", "2") == GtidCounts{{"2", 31}});
    for (const char* malformed : {"0-1", "0-1-", "0-1-x", "0-1-2-3", "0-1-99999999999999999999"})
        CHECK_FALSE(mariadb_counts(malformed));
}

TEST_CASE("gtid: MySQL's sets, with gaps, overlaps and tags") {
    CHECK(mysql_counts(",") == GtidCounts{});
    CHECK(mysql_counts("aa:1-5:7,\nbb:3,aa:4-6:2-3:10-11") == GtidCounts{{"aa", 9}, {"bb", 1}});
    CHECK(mysql_counts("aa:1-5:batch:1-3,bb:1", "aa") == GtidCounts{{"aa", 5}, {"aa:batch", 3}});
    for (const char* malformed : {"aa", ":1", "aa:0-3", "aa:5-3", "aa:1-x", "aa::1"})
        CHECK_FALSE(mysql_counts(malformed));
}

TEST_CASE("gtid: what a MySQL replica has not retrieved counts only as far as its source holds it") {
    const GtidCounts held{{"old", 103}, {"new", 9}, {"replica", 4}}, retrieved{{"new", 9}};
    CHECK(shared_with_source(held, retrieved, "replica", "never probed") == std::nullopt);
    CHECK(shared_with_source(held, retrieved, "another", "never probed") == held);
    remember_holdings("new", {{"old", 100}, {"new", 5}});
    CHECK(shared_with_source(held, retrieved, "replica", "new") ==
          GtidCounts{{"old", 100}, {"new", 9}, {"replica", 0}});
}
