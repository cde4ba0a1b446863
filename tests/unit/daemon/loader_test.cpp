// What a reload may change, and what needs a restart.
#include "daemon/base/replace_file.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <fstream>

using namespace fairway;
using namespace fairway::daemon;

namespace {

constexpr const char* good = R"(
state: {directory: .}
dns: {listen: ["127.0.0.1:5300"]}
zones: {example.com: {nameservers: {ns1: [127.0.0.1]}}}
datacenters: {east: {}, west: {}}
services:
  www.example.com:
    policy: weighted
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
)";

struct Reloading {
    Scratch scratch;
    std::filesystem::path file = scratch.path / "fairway.yaml";
    std::vector<Loaded> adopted; // the loader thread's, until an answer
    std::vector<policies::CommandResult> refused;
    std::vector<std::string> askers;
    std::function<void()> in_between = [] {}; // before it is adopted
    bool in_time = true;
    std::weak_ptr<const Model> first_model;
    std::unique_ptr<Loader> loader;

    Reloading() {
        write(good);
        Diagnostics problems;
        Loaded first = load_all(file, problems);
        INFO(problems.to_string());
        REQUIRE(first.model);
        first_model = first.model;
        auto take = [this](Loaded l, bool) {
            in_between();
            adopted.push_back(std::move(l));
            return in_time;
        };
        loader =
            std::make_unique<Loader>(first, policies::Learned{},
                                     Loader::Callbacks{take, [this](const Asker& asker, const auto& r) {
                                                           askers.push_back(asker.who);
                                                           if (!r.accepted) refused.push_back(r);
                                                       }});
    }
    void write(const std::string& text) const { std::ofstream(file) << text; }
    void write_with(std::string from, std::string to) const {
        std::string text = good;
        text.replace(text.find(from), from.size(), to);
        write(text);
    }
};

}

TEST_CASE("a good configuration is compiled and handed over") {
    Reloading r;
    r.write_with("192.0.2.2", "192.0.2.3");
    const auto result = r.loader->reload({"ann", "here"}).get();
    CHECK(result.accepted);
    CHECK(r.askers == std::vector<std::string>{"ann"});
    REQUIRE(r.adopted.size() == 1);
    CHECK(r.adopted[0].model->services.size() == 1);
    CHECK(r.adopted[0].names);
}

TEST_CASE("what would take most of the services or zones away has to be forced") {
    Reloading r;
    const std::string more =
        "  shop.example.com: {policy: weighted, unchecked: true, endpoints: {east: {addresses: "
        "[192.0.2.1]}}}\n";
    r.write(good + more);
    REQUIRE(r.loader->reload({"ann", "here"}).get().accepted);
    r.write(good); // half of them is not more than half
    REQUIRE(r.loader->reload({"ann", "here"}).get().accepted);
    r.write_with("www.example.com:", "web.example.com:");
    const auto refused = r.loader->reload({"ann", "here"}).get();
    CHECK_FALSE(refused.accepted);
    CHECK(refused.message ==
          "it would remove 1 of 1 services: www.example.com. The running configuration stays. To load the new one anyway: fairwayctl reload --force");
    CHECK(r.adopted.size() == 2);
    CHECK(r.loader->reload({"ann", "here"}, true).get().accepted);
    CHECK(r.adopted.size() == 3);
    r.write("state: {directory: .}\n"
            "zones: {example.net: {nameservers: {ns1: [127.0.0.1]}}}\ndatacenters: {east: {}}\n"
            "dns: {listen: [\"127.0.0.1:5300\"]}\nservices: {web.example.net: {policy: weighted, unchecked: "
            "true, "
            "endpoints: {east: {addresses: [192.0.2.1]}}}}\n");
    CHECK_FALSE(r.loader->reload({"ann", "here"}).get().accepted);
}

TEST_CASE("what a reload would change is told, and nothing is changed") {
    Reloading r;
    const auto other = r.scratch.path / "other.yaml";
    std::string text = good;
    text.replace(text.find("192.0.2.2"), 9, "192.0.2.3");
    text.replace(text.find("{ns1: [127.0.0.1]}"), 18, "{ns1: [127.0.0.2]}");
    text.replace(text.find(":5300"), 5, ":5301");
    std::ofstream(other) << text;
    const auto p = r.loader->look_at({.file = other}).get();
    REQUIRE(p.model);
    CHECK(p.restart == "dns.listen");
    CHECK(p.loses == "");
    CHECK(p.keys.size() == 3);
    std::vector<std::string> names;
    for (const auto& n : p.names) names.push_back(n.name);
    CHECK(names == std::vector<std::string>{"example.com", "ns1.example.com"}); // a serial, an address
    std::ofstream(other) << "zones: 1";
    const auto bad = r.loader->look_at({.file = other}).get();
    CHECK_FALSE(bad.model);
    CHECK_FALSE(bad.problems.empty());
    CHECK(r.adopted.empty());
}

TEST_CASE("a bad configuration changes nothing, and every problem of it is in the answer") {
    Reloading r;
    r.write_with("policy: weighted", "polcy: weighted\n    bogus: 1");
    const auto result = r.loader->reload({"ann", "here"}).get();
    CHECK_FALSE(result.accepted);
    CHECK(result.message.find("The running configuration stays") != std::string::npos);
    CHECK(result.details.size() >= 2);
    CHECK(result.details[0].find("fairway.yaml:") != std::string::npos);
    CHECK(r.adopted.empty());
    CHECK(r.refused.size() == 1);
}

TEST_CASE("a reload that fails in any other way is told too, and the loader lives on") {
    Reloading r;
    r.in_between = [] { throw std::runtime_error("out of memory"); };
    CHECK(r.loader->reload({"ann", "here"}).get().message ==
          "out of memory. The running configuration stays");
    r.in_between = [] {};
    r.in_time = false;
    CHECK(r.loader->reload({"ann", "here"}).get().message.find("too busy to apply it in time") !=
          std::string::npos);
    CHECK(r.refused.size() == 2);
    r.in_time = true;
    CHECK(r.loader->reload({"ann", "here"}).get().accepted);
}

TEST_CASE("what sockets and files in use depend on needs a restart") {
    Reloading r;
    std::string key;
    SUBCASE("") { r.write_with("127.0.0.1:5300", "127.0.0.1:5301"), key = "dns.listen"; }
    SUBCASE("") {
        r.write(std::string(good) + "control: {socket: /tmp/other.sock}\n"), key = "control.socket";
    }
    SUBCASE("") { r.write_with("directory: .", "directory: other"), key = "state.directory"; }
    SUBCASE("") { r.write(std::string(good) + "http: {listen: \"127.0.0.1:1\"}\n"), key = "http.listen"; }
    SUBCASE("") { r.write(std::string(good) + "probes: {threads: 1}\n"), key = "probes.threads"; }
    const auto result = r.loader->reload({"ann", "here"}).get();
    CHECK_FALSE(result.accepted);
    CHECK(result.message.find(key + " needs a restart") != std::string::npos);
    CHECK(r.adopted.empty());
}

TEST_CASE("a reload frees the first model") {
    Reloading r;
    CHECK_FALSE(r.first_model.expired());
    CHECK(r.loader->reload({"ann", "here"}).get().accepted);
    CHECK(r.first_model.expired());
}

TEST_CASE("reloads come one after the other, and the end waits for the one under way") {
    Reloading r;
    auto first = r.loader->reload({"ann", "here"}), second = r.loader->reload({"ann", "here"});
    CHECK(first.get().accepted);
    CHECK(second.get().accepted);
    r.loader.reset();
    CHECK(r.adopted.size() == 2);
}

TEST_CASE("signatures are renewed without a reload, and only when it is time") {
    const Scratch scratch;
    const auto file = scratch.path / "fairway.yaml", key = scratch.path / "zone.key";
    std::string text = good;
    const std::string servers = "{ns1: [127.0.0.1]}";
    text.replace(text.find(servers), servers.size(), servers + ", dnssec: {key: zone.key}");
    std::ofstream(file) << text;
    std::ofstream(key) << "-----BEGIN PRIVATE KEY-----\n" // of nothing but this test
                          "MC4CAQAwBQYDK2VwBCIEIPLCch0L2S2I809UsKcOvbvU9aaAtAOvNB+du8exVBrG\n"
                          "-----END PRIVATE KEY-----\n";
    std::filesystem::permissions(key, std::filesystem::perms::owner_read);

    std::atomic<std::uint32_t> now = 1'800'000'000;
    const auto signer = std::make_shared<dns::Signer>([&now] { return now.load(); });
    Diagnostics problems;
    const Loaded first = load_all(file, problems, {}, {signer});
    INFO(problems.to_string());
    REQUIRE(first.model);
    std::vector<dns::SnapshotPtr> renewed; // the loader thread's, until an answer
    Loader loader(first, {}, {.update = [&](const Loaded& l, Loader::Update) {
                      renewed.push_back(l.names);
                      return true;
                  }});
    const auto look = [&] {
        loader.renew_signatures();
        loader.between([] { return policies::CommandResult{true, {}, {}}; }).get();
        return renewed.size();
    };
    CHECK(look() == 0);
    now += 3 * 86400; // those of services have ended
    CHECK(look() == 1);
    CHECK(look() == 1);
    CHECK_FALSE(renewed[0]->fixed->signing->is_due());
}

TEST_CASE("what is learned of clients leaves the rest of a configuration as it is") {
    Reloading r;
    Diagnostics problems;
    Loaded configured = load_all(r.file, problems);
    configured.serials = std::make_shared<const Serials>(r.scratch.path);
    const policies::Learned learned{{.network = *Prefix::parse("203.0.113.0/24")}};
    const Loaded with = with_learned(configured, learned);
    CHECK(with.model != configured.model);
    CHECK(with.serials == configured.serials);
    CHECK(with.source == configured.source);
    CHECK_FALSE(with.files);
}

TEST_CASE("a file that cannot be written whole stays as it was") {
    const Scratch scratch;
    const auto file = scratch.path / "names";
    const auto text = [&] {
        std::ifstream in(file);
        return std::string(std::istreambuf_iterator<char>(in), {});
    };
    CHECK(replace_file(file, "one\n") == "");
    CHECK(text() == "one\n");
    std::filesystem::create_symlink("/dev/full", scratch.path / "names.new");
    CHECK(replace_file(file, "two\n").find("No space left on device") != std::string::npos);
    CHECK(text() == "one\n");
}
