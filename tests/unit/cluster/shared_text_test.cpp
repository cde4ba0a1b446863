#include "daemon/cluster/shared_text.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace fairway::daemon;

namespace {

/// A store that answers at once, and takes no more than an etcd.
struct Store : SharedStore {
    std::map<std::string, Entry> all;
    std::uint64_t revision = 0;
    int writes_left = -1; ///< then the writer dies; below zero: it never does

    void read(std::string prefix, std::uint64_t after, Done done) override {
        Answer a{.problem = {}, .revision = revision, .history = "1", .entries = {}};
        for (const auto& [key, e] : all)
            if (key.starts_with(prefix) && e.changed > after) a.entries.push_back(e);
        done(a);
    }
    void watch(std::string, std::function<void()>) override {}
    void write(std::vector<Write> writes, Done done) override {
        if (writes_left == 0) return done({.problem = "gone", .history = {}, .entries = {}});
        --writes_left;
        std::size_t octets = 0;
        for (const Write& w : writes) {
            octets += w.value.size();
            const auto there = all.find(w.key);
            if ((there == all.end() ? 0 : there->second.changed) != w.stood)
                return done({.problem = {}, .written = false, .history = {}, .entries = {}});
        }
        REQUIRE(octets < 3 << 19);
        REQUIRE(writes.size() <= 128);
        ++revision;
        for (const Write& w : writes)
            if (w.value.empty()) all.erase(w.key);
            else all[w.key] = {w.key, w.value, revision};
        done({.problem = {}, .written = true, .history = {}, .entries = {}});
    }
    SharedText text(const std::string& name = "a") {
        return {name, [this](const SharedText::Question& q) {
                    Answer said;
                    q(*this, [&](const Answer& a) { said = a; });
                    return said;
                }};
    }
};

} // namespace

TEST_CASE("everybody reads the text that was written last, however long it is") {
    Store store;
    SharedText one = store.text(), other = store.text();
    REQUIRE(one.read());
    CHECK_FALSE(one.there());
    for (const std::size_t size :
         {std::size_t{10}, 3 * SharedText::part + 5, SharedText::part, std::size_t{0}}) {
        CAPTURE(size);
        const std::string text(size, 'x');
        REQUIRE(one.read());
        CHECK(one.write(text));
        REQUIRE(other.read());
        CHECK(other.there());
        CHECK(other.text() == text);
        CHECK(store.all.size() == 1 + (size + SharedText::part - 1) / SharedText::part);
    }
}

TEST_CASE("of two who write at a time one is told so") {
    Store store;
    SharedText one = store.text(), other = store.text();
    REQUIRE(one.read());
    REQUIRE(other.read());
    CHECK(one.write("one"));
    CHECK_FALSE(other.write("other"));
    CHECK(other.problem().find("same time") != std::string::npos);
    REQUIRE(other.read());
    CHECK(other.text() == "one");
    CHECK(other.write("other"));
}

TEST_CASE("a writer that dies half way changes nothing, and leaves nothing for long") {
    Store store;
    SharedText one = store.text();
    REQUIRE(one.read());
    REQUIRE(one.write("before"));
    store.writes_left = 2;
    REQUIRE(one.read());
    CHECK_FALSE(one.write(std::string(3 * SharedText::part, 'x')));
    store.writes_left = -1;
    REQUIRE(one.read());
    CHECK(one.text() == "before");
    CHECK(one.write("after"));
    CHECK(store.all.size() == 2);
}

TEST_CASE("names that begin alike are different texts") {
    Store store;
    SharedText one = store.text("east"), other = store.text("east2");
    REQUIRE((one.read() && other.read()));
    REQUIRE((one.write("one") && other.write("other")));
    REQUIRE(one.read());
    CHECK(one.text() == "one");
}
