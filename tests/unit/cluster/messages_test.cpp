// What nodes say to each other: it arrives as it was sent, and nothing that is broken does harm.
#include "daemon/base/releases.hpp"
#include "daemon/cluster/messages.hpp"
#include "policies/commands.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

constexpr Instant moment{1000s};
const Now now{moment, WallTime(500000s)};
const Now later{moment + 5s, WallTime(9000000s)}; ///< of another machine, whose clock is another one

template<class M> M sent(const M& m, Now at = now) {
    const auto back = decode(encode(m, now), at);
    REQUIRE(back);
    REQUIRE(std::holds_alternative<M>(*back));
    return std::get<M>(*back);
}

/// Reads the flags of a command, and first sets the one named `set`.
struct CommandFlags : OptionVisitor<CommandFlags> {
    std::string_view set;
    std::map<std::string_view, bool> values{};
    void flag(const char* name, bool& value) { values[name] = value |= name == set; }
};

Observation sight() {
    Observation o{.member = 300, .outcome = Outcome::pass, .reason = Reason::ok, .detail = "fine"};
    o.facts.edit().role = Role::primary;
    o.facts.edit().epoch = 7;
    o.facts.edit().system = "7000000000000000001";
    o.facts.edit().position = 1ULL << 60;
    o.facts.edit().lag = 250ms;
    o.facts.edit().weight = 0.5;
    o.facts.edit().replicates = false;
    o.facts.edit().log = "0-1";
    o.facts.edit().upstream = "10.1.0.7:5432";
    o.facts.edit().receives = false;
    o.facts.edit().awaits_standby = o.facts.edit().paused = true;
    o.begun = moment - 30ms;
    o.ended = moment - 10ms;
    return o;
}

Votes votes() {
    Votes v;
    v.said.whole = true;
    v.said.votes.ballots = {
        {.member = 1, .vote = Vote::silent, .failing = true, .row = 65535, .addresses = 0x80000001},
        {.member = 70000, .vote = Vote::pass, .unmet = true, .behind = true, .degraded = true}};
    v.said.votes.objections = {{2, 15, 9}};
    v.said.votes.seen = {sight()};
    Override o{.id = "drain:datacenter east",
               .scope = {.datacenter = "east"},
               .reason = "works",
               .operator_name = "ana"};
    o.since = now.wall - 10s;
    o.expires = now.wall + 1h;
    o.instance = "1a";
    o.beside = {"0f"};
    o.forced = true;
    o.ended_by = "bo";
    v.said.records.overrides = {o};
    v.said.records.latches = {{"shop.example.com", "west", 3}};
    v.said.records.claims = {{"shop.example.com", "west", "7000000000000000001", "timeline", 9, 33}};
    v.said.records.latches[0].provisional = {"eu", 4};
    v.said.records.claims[0].superseded = {"east"};
    v.said.records.documents = {{"ends/shop.example.com", "7f", 2, {std::string("body")}}};
    v.said.announcement = {{{"shop.example.com", {Ability::asks, true}}}, false, {{"checks", ~0ULL}}};
    Stored::Fields fields{{"service", {std::string("shop.example.com")}}, {"running", {nullptr}}};
    v.said.switches = {{{"shop.example.com", Stored{fields}}, now.wall}};
    return v;
}

} // namespace

TEST_CASE("messages arrive as they were sent, and moments as ages") {
    const Hello hello = sent(Hello{.cluster = "prod",
                                   .node = "ns1",
                                   .version = "1.2",
                                   .nodes = {"ns1", "ns2"},
                                   .checks = 5,
                                   .number_of_checks = 9,
                                   .runbook = true});
    CHECK(hello.nodes == std::vector<std::string>{"ns1", "ns2"});
    CHECK(hello.runbook);
    CHECK(sent(CheckNames{{1, 2, ~0ULL}}).names == std::vector<std::uint64_t>{1, 2, ~0ULL});
    const Votes v = sent(votes(), later);
    CHECK(v.said.votes.ballots == votes().said.votes.ballots);
    CHECK(v.said.votes.objections == votes().said.votes.objections);
    REQUIRE(v.said.votes.seen.size() == 1);
    CHECK(v.said.votes.seen[0].facts == sight().facts);
    CHECK(v.said.votes.seen[0].begun == later.mono - 30ms);
    REQUIRE(v.said.records.overrides.size() == 1);
    CHECK(v.said.records.overrides[0].instance == "1a");
    CHECK(v.said.records.overrides[0].beside == std::vector<std::string>{"0f"});
    CHECK(v.said.records.overrides[0].expires == later.wall + 1h);
    CHECK(v.said.records.latches == votes().said.records.latches);
    REQUIRE(v.said.records.claims.size() == 1);
    CHECK(v.said.records.claims[0].epoch == 9);
    CHECK(v.said.records.claims[0].term == 33);
    CHECK(v.said.records.claims[0].superseded == std::vector<std::string>{"east"});
    CHECK(v.said.records.overrides[0].ended_by == "bo");
    REQUIRE(v.said.records.documents.size() == 1);
    CHECK(v.said.records.documents[0].order == 2);
    REQUIRE(v.said.announcement);
    CHECK(v.said.announcement->hooks == votes().said.announcement->hooks);
    CHECK(v.said.announcement->sections == votes().said.announcement->sections);
    CHECK(v.said.announcement->etcd == false);
    REQUIRE(v.said.switches.size() == 1);
    CHECK(v.said.switches[0].record.service == "shop.example.com");
    CHECK(v.said.switches[0].clock == now.wall);
    const Heartbeat h = sent(Heartbeat{5, 77, WallTime(12345ms), 12});
    CHECK(h.token == 12);
    CHECK(h.hears == 5);
    CHECK(h.clock == WallTime(12345ms));
    CHECK(sent(ServiceAnswers{{{1, 2}, {3, 4}}}).all.size() == 2);
}

TEST_CASE("commands about a switch arrive as they were given, and so does what came of them") {
    const auto there = [](decltype(Command::what) what) {
        return sent(Order{7, {std::move(what), "ana", true}}).command;
    };
    const Command approval = there(Approve{"shop:e3:west", true, false, true, true});
    CHECK(approval.operator_name == "ana");
    CHECK(approval.while_frozen);
    const auto& a = std::get<Approve>(approval.what);
    CHECK(a.switch_id == "shop:e3:west");
    CHECK((a.dry_run && !a.accept_two_primaries && a.accept_unknown && a.without_cluster));
    CHECK(std::get<Failover>(there(Failover{"shop", "west", false, true, false}).what).accept_two_primaries);
    CHECK(std::get<Failback>(there(Failback{"shop"}).what).service == "shop");
    CHECK(std::get<Move>(there(Move{"shop", "eu", true}).what).dry_run);
    CHECK(std::get<Abort>(there(Abort{"shop", true}).what).force);
    const OrderEnd end = sent(OrderEnd{7, {true, std::string(5000, 'x'), {"one", "two"}}});
    CHECK(end.number == 7);
    CHECK(end.result.message.size() == 5000);
    CHECK(end.result.details == std::vector<std::string>{"one", "two"});
}

TEST_CASE("every flag in the description of a forwarded command arrives") {
    for (const Command& blank : {Command{Failover{}}, Command{Failback{}}, Command{Approve{}},
                                 Command{Move{}}, Command{Abort{}}, Command{RetryRejoin{}}})
        for (const std::string_view option : options_of(blank)) {
            if (option == "accept_claim") continue; // such a failover is not forwarded
            Command command = blank;
            CommandFlags given{{}, option}, arrived{{}, ""};
            describe_command(given, command);
            command = sent(Order{7, command}).command;
            describe_command(arrived, command);
            INFO(std::string(kind_of(blank).route), " ", std::string(option));
            CHECK(arrived.values == given.values);
        }
}

TEST_CASE("a forwarded dry run keeps its reason, and is no failover for 0.6.0") {
    const Order order{7,
                      {Failover{.service = "shop", .to = "west", .accept_unknown = true, .dry_run = true},
                       "ana", false, "test"}};
    const Command arrived = sent(order).command;
    const auto& f = std::get<Failover>(arrived.what);
    CHECK((f.dry_run && f.accept_unknown && f.service == "shop" && f.to == "west"));
    CHECK(arrived.reason == "test");
    // The third byte is the kind of the command.
    const auto kind = [](const Order& o) { return encode(o, now).at(2); };
    CHECK(kind(order) == kind({7, {Approve{}}}));
    CHECK(kind(order) != kind({7, {Failover{}}}));
}

TEST_CASE("the retry of a rejoin and the dry run of a failover are read by their real kinds") {
    const auto with_kind = [](const Order& order, char kind) {
        std::string bytes = encode(order, now);
        bytes.at(2) = kind;
        return decode(bytes, now);
    };
    const Order move{7, {Move{"shop", "west", true}}};
    const Command dry_run = std::get<Order>(with_kind(move, 0).value()).command;
    const auto& f = std::get<Failover>(dry_run.what);
    CHECK((f.dry_run && f.service == "shop" && f.to == "west"));
    const Command retry = std::get<Order>(with_kind(move, 5).value()).command;
    CHECK(std::get<RetryRejoin>(retry.what).service == "shop");
    CHECK_FALSE(with_kind(move, 6));
}

TEST_CASE("only a release before the previous one is too old") {
    for (const char* version :
         {"0.1.0", "0.1.0+20261225T082434.f05b147", "0.5.0+20270103T144030.91f03ac", "0.5.10"})
        CHECK(is_too_old(version));
    for (const char* version : {"0.60.0", "1.0.0+20280101T000000.1234567", "", "main", "0.5"})
        CHECK_FALSE(is_too_old(version));
    CHECK_FALSE(is_too_old(std::string(oldest_supported_release) + "+20270104T120000.d11a66d"));
}

TEST_CASE("what a later version says is passed over: other kinds, and what stands behind the known fields") {
    CHECK(std::holds_alternative<NotKnown>(*decode("\x63 anything", now)));
    CHECK(std::holds_alternative<Heartbeat>(*decode(encode(Heartbeat{.routing = 1}, now) + "more", now)));
}

TEST_CASE("whatever is cut off or changed is refused or read, and takes no more memory than it is long") {
    std::mt19937 random(3);
    const std::string whole = encode(votes(), now);
    std::size_t read = 0;
    for (std::size_t n = 0; n < whole.size(); ++n) read += decode(whole.substr(0, n), now).has_value();
    CHECK(read == 9); // before each of the sections that may be omitted
    for (int i = 0; i < 50000; ++i) {
        std::string broken = whole;
        for (int k = 0; k < 3; ++k) broken[random() % broken.size()] = static_cast<char>(random());
        const auto m = decode(broken, now);
        if (!m || !std::holds_alternative<Votes>(*m)) continue;
        const NodeMessage& said = std::get<Votes>(*m).said;
        REQUIRE(said.votes.ballots.size() + said.votes.objections.size() + said.votes.seen.size() <=
                broken.size());
    }
}

TEST_CASE("the offset of another node's clock fits a Duration, whatever that node sends") {
    for (const WallTime clock : {WallTime::min(), WallTime::max()}) {
        const WallTime read = sent(Heartbeat{.clock = clock}).clock;
        CHECK((read > now.wall - std::chrono::years(290) && read < now.wall + std::chrono::years(290)));
    }
}

TEST_CASE("what a member reports about its store arrives, with or without an announcement") {
    const StoreFacts store{CommitProgress{"uuid", 1ULL << 40, 11s, true}, HintBacklog{"dc1", {"dc2"}, true},
                           BrokerRoster{"id", {0, 300}, 300, false}};
    for (Votes v : {votes(), Votes{}}) {
        v.said.votes.seen = {sight(), sight()};
        v.said.votes.seen[1].facts.edit().store = store;
        const auto seen = sent(v).said.votes.seen;
        CHECK_FALSE(seen.at(0).facts->store.is_allocated());
        CHECK(*seen.at(1).facts->store == store);
    }
}
