// The state store on a real disk: what is written is restored, what is damaged is set aside.
#include "daemon/json/serialize.hpp"
#include "daemon/store/storage.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <fstream>
#include <future>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;
namespace fs = std::filesystem;

namespace {

WallTime wall(std::int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }
const WallTime today = wall(1'760'000'000'123);

const std::string shop_text = R"({"service":"shop.test","active":"east","failure":"exit status 1: \\ \"quoted\"\n"})";

ServiceRecordPtr service(const std::string& text) {
    return std::make_shared<const StoredService>(service_record(text).value());
}

StateWrite a_write() {
    StateWrite w;
    w.services = {service(shop_text), service(R"({"service":"www.test"})")};
    w.members = {{.key = "http 10.0.0.1:80",
                  .up = true,
                  .since = today,
                  .passes = 5,
                  .run_since = today - 1h,
                  .requirements_hold = true,
                  .keeps_up = false},
                 {.key = "tcp 10.0.0.2:53", .since = today, .fails = 3, .run_since = today}};
    w.overrides = {{"o1",
                    Override::Kind::force_up,
                    {"shop.test", "east", "payments"},
                    "maintenance",
                    "ann",
                    today,
                    today + 24h}};
    w.aliases = {{"shop.test", "west", "lb.example.net", {*IpAddress::parse("192.0.2.1")}}};
    w.generation = 1234;
    w.alive = today;
    return w;
}

/// A storage whose answers come in its own thread: enough for these tests.
struct Disk {
    Scratch scratch;
    fs::path directory() const { return scratch.path / "state"; }
    std::promise<std::string> journal_failed, journal_well;
    std::unique_ptr<Storage> open() {
        return std::make_unique<Storage>(
            open_state(directory(), today), [](auto f) { f(); }, [] { return today; },
            [this](const std::string& e) { (e.empty() ? journal_well : journal_failed).set_value(e); });
    }
    static std::string write(Storage& s, StateWrite w) {
        std::promise<std::string> done;
        s.write(std::move(w), [&](const std::string& error) { done.set_value(error); });
        return done.get_future().get();
    }
    Restored restored() const { return open_state_once().restored; }
    OpenedState open_state_once() const {
        auto o = open_state(directory(), today);
        o.lock.reset();
        return o;
    }
    void damage(const fs::path& file, std::size_t from, std::size_t bytes) const {
        std::fstream f(directory() / file, std::ios::in | std::ios::out | std::ios::binary);
        f.seekp(static_cast<std::streamoff>(from));
        f << std::string(bytes, 'x');
    }
};

}

TEST_CASE("what is stored is not for the world, whatever the umask; hooks keep theirs") {
    const mode_t before = umask(0);
    Disk d;
    const auto storage = d.open();
    CHECK(Disk::write(*storage, a_write()) == "");
    CHECK(umask(before) == 0);
    CHECK((fs::status(d.directory()).permissions() & fs::perms::others_all) == fs::perms::none);
    int files = 0;
    for (const auto& file : fs::directory_iterator(d.directory())) {
        CAPTURE(file.path());
        CHECK((fs::status(file).permissions() & (fs::perms::others_all | fs::perms::group_write)) ==
              fs::perms::none);
        ++files;
    }
    CHECK(files >= 5); // the lock, two databases, and what SQLite keeps beside them
}

TEST_CASE("what is written is restored, every field of it") {
    Disk d;
    CHECK(Disk::write(*d.open(), a_write()) == "");
    const Restored r = d.restored();
    REQUIRE(r.services.size() == 2);
    CHECK(r.services[0].service == "shop.test");
    CHECK(to_json(r.services[0]) == shop_text);
    CHECK(r.services[1].service == "www.test");
    REQUIRE(r.members.size() == 2);
    CHECK(r.members[0].up);
    CHECK(r.members[0].passes == 5);
    CHECK(r.members[0].run_since == today - 1h);
    CHECK(r.members[0].requirements_hold == true);
    CHECK(r.members[0].keeps_up == false);
    CHECK(r.members[1].fails == 3);
    CHECK_FALSE(r.members[1].requirements_hold);
    REQUIRE(r.overrides.size() == 1);
    CHECK(r.overrides[0].kind == Override::Kind::force_up);
    CHECK(r.overrides[0].scope == policies::Scope{"shop.test", "east", "payments"});
    CHECK(r.overrides[0].expires == today + 24h);
    CHECK(r.overrides[0].operator_name == "ann");
    REQUIRE(r.aliases.size() == 1);
    CHECK(r.aliases[0].service == "shop.test");
    CHECK(r.aliases[0].datacenter == "west");
    CHECK(r.aliases[0].name == "lb.example.net");
    CHECK(r.aliases[0].addresses == std::vector{*IpAddress::parse("192.0.2.1")});
    CHECK(r.generation == 1234);
    CHECK(r.alive == today);
}

TEST_CASE("a record is replaced by name, overrides as a whole") {
    Disk d;
    auto storage = d.open();
    Disk::write(*storage, a_write());
    StateWrite next;
    next.services = {service(R"({"service":"shop.test","active":"west"})")};
    next.overrides.emplace();
    Disk::write(*storage, next);
    storage.reset();
    const Restored r = d.restored();
    CHECK(r.services.size() == 2);
    CHECK(to_json(r.services[0]) == R"({"service":"shop.test","active":"west"})");
    CHECK(r.overrides.empty());
    CHECK(r.generation == 1234);
}

TEST_CASE("a first start restores nothing") {
    Disk d;
    const Restored r = d.restored();
    CHECK(r.services.empty());
    CHECK_FALSE(r.alive);
    CHECK(r.generation == 0);
}

TEST_CASE("an override of an unknown kind is reported at every start until it expires") {
    const Scratch scratch;
    const auto file = scratch.path / "state.db";
    const WallTime expires = today + std::chrono::hours(2);
    CHECK(StateDb(file, today).read().unknown.empty());
    Database(file, "FULL")
        .run(R"(INSERT INTO overrides VALUES('o9', '{"id": "o9", "kind": "quarantine", "expires": )" +
             std::to_string(expires.time_since_epoch().count()) + "}')");
    for (int start = 0; start < 2; ++start) {
        const Remembered remembered = StateDb(file, today).read();
        REQUIRE(remembered.unknown.size() == 1);
        CHECK(remembered.unknown[0].find("o9") != std::string::npos);
        CHECK(remembered.unknown_until == expires);
        Database(file, "FULL").run("DELETE FROM overrides"); // as the next write of overrides does
    }
    CHECK(StateDb(file, expires).read().unknown.empty());
}

TEST_CASE("the role that a database named last is never too old; what is only health goes after a week") {
    Disk d;
    StateWrite w = a_write();
    w.members[0].named = MemberRecord::Named{.role = Role::primary, .claims = true, .system = "sys", .epoch = 7};
    w.members[0].named->reign = today - 48h;
    w.members[0].named->claimed = today - 1h;
    w.members[0].proved = false;
    CHECK(Disk::write(*d.open(), w) == "");
    const Restored r = open_state(d.directory(), today + 24h * 30).restored;
    REQUIRE(r.members.size() == 1);
    CHECK(r.members[0].key == w.members[0].key);
    REQUIRE(r.members[0].named);
    CHECK(r.members[0].named->role == Role::primary);
    CHECK(r.members[0].named->epoch == 7);
    CHECK(r.members[0].named->reign == today - 48h);
    CHECK(r.members[0].named->claimed == today - 1h);
    CHECK_FALSE(r.members[0].proved);
}

TEST_CASE("a clock that is a year ahead after a start makes no line of the journal too old") {
    Disk d;
    const JournalEntry line{.kind = JournalEntry::Kind::command, .at = today, .what = "drain", .record = "{}"};
    const auto begin = [&](WallTime now) {
        return std::make_unique<Storage>(
            open_state(d.directory(), now), [](auto f) { f(); }, [now] { return now; }, [](const std::string&) {});
    };
    for (int i = 0; i < 5; ++i) begin(today)->append(line);
    begin(today + 24h * 365)->append(line);
    Database journal(d.directory() / "journal.db", "NORMAL");
    Statement count(journal, "SELECT count(*) FROM entries");
    REQUIRE(count.step());
    CHECK(count.number(0) == 6);
}

TEST_CASE("a truncated or corrupt state database is set aside under a name of its own, and said so") {
    Disk d;
    Disk::write(*d.open(), a_write());
    SUBCASE("nothing is left of it") { fs::resize_file(d.directory() / "state.db", 0); }
    SUBCASE("half of its header") { fs::resize_file(d.directory() / "state.db", 60); }
    SUBCASE("its last page is gone") {
        fs::resize_file(d.directory() / "state.db", fs::file_size(d.directory() / "state.db") - 4096);
    }
    SUBCASE("no database at all") { d.damage("state.db", 0, 200); }
    SUBCASE("a table is garbage") { d.damage("state.db", 4096, 4096); }
    const auto opened = d.open_state_once();
    REQUIRE(opened.set_aside.size() == 1);
    CHECK(opened.set_aside[0].find("state.db.corrupt-20251009T") != std::string::npos);
    CHECK(opened.restored.services.empty());
    CHECK(opened.restored.generation == 0);
    CHECK(fs::exists(d.directory() / "state.db.corrupt-20251009T085320Z"));
}

TEST_CASE("what was set aside is never overwritten") {
    Disk d;
    for (int i = 0; i < 3; ++i) {
        Disk::write(*d.open(), a_write());
        fs::resize_file(d.directory() / "state.db", 60);
        CHECK(d.open_state_once().set_aside.size() == 1);
    }
    CHECK(fs::exists(d.directory() / "state.db.corrupt-20251009T085320Z"));
    CHECK(fs::exists(d.directory() / "state.db.corrupt-20251009T085320Z-2"));
    CHECK(fs::exists(d.directory() / "state.db.corrupt-20251009T085320Z-3"));
}

TEST_CASE("a record that does not read is damage too") {
    Disk d;
    Disk::write(*d.open(), a_write());
    Database(d.directory() / "state.db", "FULL").run("UPDATE services SET record='{\"service\":1}'");
    const auto opened = d.open_state_once();
    CHECK(opened.unknown.size() == 1);
}

TEST_CASE("of health that was written when lag and role were one word, lag has what both had") {
    Disk d;
    Disk::write(*d.open(), a_write());
    Database(d.directory() / "state.db", "FULL")
        .run("UPDATE members SET record=json_remove(record, '$.keeps_up')");
    const Restored r = d.restored();
    REQUIRE(r.members.size() == 2);
    CHECK(r.members[0].requirements_hold == true);
    CHECK(r.members[0].keeps_up == true);
}

TEST_CASE("a directory that cannot be had is a clear error") {
    Scratch scratch;
    std::ofstream(scratch.path / "file") << "no directory";
    CHECK_THROWS_WITH_AS(open_state(scratch.path / "file", today), doctest::Contains("Not a directory"),
                         std::runtime_error);
    CHECK_THROWS_WITH_AS(open_state("/proc/fairway", today), doctest::Contains("/proc/fairway"),
                         std::runtime_error);
}

TEST_CASE("one daemon a directory") {
    Disk d;
    auto storage = d.open();
    CHECK_THROWS_WITH_AS(open_state(d.directory(), today), doctest::Contains("in use by another fairwayd"),
                         std::runtime_error);
}

TEST_CASE("a failing disk is an answer, and a well one is used again") {
    Disk d;
    auto storage = d.open();
    Database other(d.directory() / "state.db", "NORMAL");
    other.run("ALTER TABLE services RENAME TO gone");
    CHECK(Disk::write(*storage, a_write()).find("services") != std::string::npos);
    other.run("ALTER TABLE gone RENAME TO services");
    CHECK(Disk::write(*storage, a_write()) == "");
}

TEST_CASE("a journal that cannot be written says so once, and once more when it can") {
    Disk d;
    auto storage = d.open();
    Database other(d.directory() / "journal.db", "NORMAL");
    const auto line = [&](std::uint64_t id) {
        storage->append({.transition = id, .at = today, .what = "served", .record = "{}"});
    };
    const auto said = [](std::promise<std::string>& p) {
        auto f = p.get_future();
        REQUIRE(f.wait_for(10s) == std::future_status::ready);
        return f.get();
    };
    other.run("ALTER TABLE entries RENAME TO gone");
    line(1);
    CHECK(said(d.journal_failed).find("entries") != std::string::npos);
    line(2); // says nothing new: a second set_value would throw
    other.run("ALTER TABLE gone RENAME TO entries");
    line(3);
    CHECK(said(d.journal_well) == "");
}

TEST_CASE("the recovery of the journal is noticed without a new entry") {
    Disk d;
    auto storage = d.open();
    Database other(d.directory() / "journal.db", "NORMAL");
    other.run("ALTER TABLE entries RENAME TO gone");
    storage->append({.transition = 1, .at = today, .what = "served", .record = "{}"});
    REQUIRE(d.journal_failed.get_future().wait_for(10s) == std::future_status::ready);
    other.run("ALTER TABLE gone RENAME TO entries");
    CHECK(Disk::write(*storage, a_write()) == "");
    CHECK(d.journal_well.get_future().wait_for(10s) == std::future_status::ready);
}

TEST_CASE("commands and switches from the time of a failing disk reach the journal later, in order") {
    Disk d;
    auto storage = d.open();
    Database other(d.directory() / "journal.db", "NORMAL");
    other.run("CREATE TRIGGER full BEFORE INSERT ON entries BEGIN SELECT raise(FAIL, 'full'); END");
    const auto fail = [&](JournalEntry::Kind kind, const char* what, std::size_t times = 1) {
        while (times-- > 0) storage->append({.kind = kind, .at = today, .what = what, .record = "{}"});
        REQUIRE(storage->pause(60s));
        storage->resume();
    };
    using enum JournalEntry::Kind;
    fail(command, "drain");
    fail(evidence, "outage", Storage::most_retained + 100);
    fail(transition, "switch-done");
    fail(transition, "member-down", 100);
    fail(command, "end drain");
    other.run("DROP TRIGGER full");
    CHECK(Disk::write(*storage, a_write()) == "");
    REQUIRE(d.journal_well.get_future().wait_for(60s) == std::future_status::ready);
    Statement written(other, "SELECT group_concat(what) FROM (SELECT what FROM entries ORDER BY seq)");
    REQUIRE(written.step());
    CHECK(written.text(0) == "drain,switch-done,end drain");
    CHECK(other.number("SELECT count(*) FROM evidence") < std::int64_t{Storage::most_retained});
}

TEST_CASE("a journal that had nothing to write is not said to write again") {
    Disk d;
    auto storage = d.open();
    Database other(d.directory() / "journal.db", "NORMAL");
    other.run("CREATE TRIGGER full BEFORE INSERT ON entries BEGIN SELECT raise(FAIL, 'full'); END");
    const JournalEntry line{.transition = 1, .at = today, .what = "served", .record = "{}"};
    storage->append(line);
    CHECK(d.journal_failed.get_future().get().find("full") != std::string::npos);
    auto well = d.journal_well.get_future();
    storage->answered({1, today}); // of a line that is lost
    REQUIRE(storage->pause(10s));
    CHECK(well.wait_for(0s) == std::future_status::timeout);
    storage->resume();
    other.run("DROP TRIGGER full");
    storage->append(line);
    CHECK(well.get() == "");
}

TEST_CASE("files are replaced in order with the writes of the state, and a pause waits for them") {
    Disk d;
    auto storage = d.open();
    const std::string file = d.directory() / "joins.yaml";
    const auto content = [&] { return std::string(std::istreambuf_iterator(std::ifstream(file).rdbuf()), {}); };
    std::vector<std::string> results;
    const auto note = [&](std::string what) {
        return [&results, what](const std::string& error) { results.push_back(error.empty() ? what : error); };
    };
    REQUIRE(storage->pause(60s)); // so that all of the following is one batch
    storage->write(a_write(), note("first"));
    storage->replace(file, [] { return "one"; }, note("one"));
    storage->write(a_write(), note("second"));
    storage->replace(file, [] { return "two"; }, note("two"));
    storage->replace(file, []() -> std::string { throw std::runtime_error("no text"); }, note("three"));
    storage->replace(file + "/below", [] { return "four"; }, note("four"));
    CHECK_FALSE(fs::exists(file));
    storage->resume();
    REQUIRE(storage->pause(60s));
    CHECK(results == std::vector<std::string>{"first", "one", "second", "two", file + ": no text",
                                              file + "/below: Not a directory"});
    CHECK(content() == "two");
    storage->resume();
    storage->replace(file, [] { return "last"; }, note("last"));
    storage.reset();
    CHECK(content() == "last");
}
