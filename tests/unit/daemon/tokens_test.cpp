#include "daemon/files/tokens.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <random>

using namespace fairway::daemon;

namespace {

const std::string one = "0123456789abcdefghij", other = "0123456789abcdefghik";

struct File {
    Scratch scratch;
    std::filesystem::path path = scratch.path / "control.tokens";
    explicit File(const std::string& text) { std::ofstream(path) << text; }
    std::string refusal() const {
        try {
            Tokens::read(path);
        } catch (const std::runtime_error& e) { return e.what(); }
        return "";
    }
};

} // namespace

TEST_CASE("a token belongs to the name before it; comments and empty lines are passed over") {
    const File file("# who may\n\nann " + one + "\n  deploy-bot\t" + other + "  # until May\n");
    const Tokens tokens = Tokens::read(file.path);
    CHECK(tokens.owner(one) == "ann");
    CHECK(tokens.owner(other) == "deploy-bot");
    CHECK_FALSE(tokens.owner(""));
    CHECK_FALSE(tokens.owner("ann"));
    CHECK_FALSE(tokens.owner(one + "x"));
    CHECK_FALSE(tokens.owner(one.substr(1)));
}

TEST_CASE("a token is the same whatever program saved its file") {
    const File file("\xef\xbb\xbf" "ann " + one + " \r\nbob " + other + "\r\n");
    CHECK(Tokens::read(file.path).owner(one) == "ann");
    CHECK(Tokens::read(file.path).owner(other) == "bob");
}

TEST_CASE("a file that cannot be right is refused by line, and no token is in what is said") {
    const auto refused = [](const std::string& text, const std::string& wanted) {
        const std::string said = File(text).refusal();
        CAPTURE(said);
        CHECK(said.find(wanted) != std::string::npos);
        CHECK(said.find(one) == std::string::npos);
    };
    CHECK_FALSE(Tokens::read(File("# ann has left\n").path).owner(one));
    refused("ann\n", ":1: a line has the form NAME TOKEN");
    refused("# x\nann " + one + " more\n", ":2: a line has the form NAME TOKEN");
    refused("ann secret\n", "shorter than 20");
    refused("ann=" + one + "\n", ":1: a line has the form NAME TOKEN, with a blank between them");
    refused("ann " + one + "\nbob " + one + "\n", "another's");
    CHECK_THROWS(Tokens::read("/nowhere"));
}

TEST_CASE("a line with any limit is refused or permits less than everything") {
    const std::vector<std::string> pieces{" ",     " ", "read-only", "commands=", "services=", "weight",
                                          "drain", ",", "=",         "a.example", "\t",        "\xc3"};
    std::mt19937 random(1);
    int accepted = 0;
    for (int round = 0; round < 2000; ++round) {
        std::string limits = pieces[2 + random() % 3];
        for (auto n = random() % 4; n > 0; --n) limits += pieces[random() % pieces.size()];
        CAPTURE(limits);
        const File file("ann " + one + " " + limits + "\n");
        if (const std::string why = file.refusal(); !why.empty()) {
            CHECK(why.find(one) == std::string::npos);
            continue;
        }
        ++accepted;
        CHECK_FALSE(
            fairway::policies::route_denial(Tokens::read(file.path).permissions(one), "upgrade").empty());
    }
    CHECK(accepted > 100);
}

TEST_CASE("the token of a team has only the permissions of teams") {
    const auto permissions = [](const std::string& limits) {
        return Tokens::read(File("ci " + one + " " + limits + "\n").path).permissions(one);
    };
    CHECK(permissions("team=shop").team == "shop");
    CHECK(permissions("team=shop").commands == fairway::policies::team_permissions());
    CHECK(permissions("commands=acme team=shop").commands == fairway::policies::Permissions::Names{"acme"});
    CHECK(permissions("team=shop read-only").commands == fairway::policies::Permissions::Names{});
    for (const std::string limits : {"team=", "team=a,b", "team=a team=b", "team=a commands=reload", "team=a services=a.example.com"})
        CHECK_MESSAGE(!File("ci " + one + " " + limits + "\n").refusal().empty(), limits);
}
