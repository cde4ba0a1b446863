// The defaults of database checks, and the passwords that they may not send.
#include "config/check_types.hpp"
#include "config/load/mapping.hpp"
#include "config/probe_spec.hpp"
#include "config/system/text_file.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <ranges>
#include <set>

using namespace fairway;
using namespace fairway::load;

namespace {

/// Loads the file as a start does. Each line has a service, a check, its shared name and its stored key.
std::string names_and_keys(const std::string& yaml) {
    const Folder files;
    files.write("pw", "secret");
    files.write("ca.pem", "");
    Diagnostics problems(Diagnostics::Faults::leave_out);
    const ModelPtr model = fairway::load::load(files.write("fairway.yaml", yaml), problems);
    if (!model) return problems.to_string();
    std::string text;
    for (const Service& service : model->services)
        for (const Expression& operand : service.stateful->operands)
            for (ProbeSpec& probe : probe_specs(*model, service, service.endpoints[0], operand.check)) {
                probe.stateful = true;
                text += service.title() + ' ' + probe.check->name + ' ' +
                        std::to_string(probe.shared_name()) + ' ' + probe.key() + '\n';
            }
    const std::string directory = files.path("");
    for (std::size_t at = text.find(directory); at != std::string::npos; at = text.find(directory))
        text.erase(at, directory.size());
    return text;
}

Loaded with_check(const std::string& keys) {
    return Loaded("checks: {db: {" + keys + "}}\n", {{"pw", "secret"}, {"ca.pem", ""}});
}

} // namespace

TEST_CASE("an unchanged file keeps the shared names and the stored keys of 0.6.0, also with `tls: off`") {
    std::string yaml = read_text_file(TEST_DATA "/check-defaults.yaml").text;
    const std::string recorded = read_text_file(TEST_DATA "/check-defaults.names").text;
    CHECK(names_and_keys(yaml) == recorded);
    for (const std::string type : {"redis", "etcd", "rabbitmq", "cassandra", "kafka"})
        yaml.insert(yaml.find("type: " + type), "tls: off, ");
    CHECK(names_and_keys(yaml) == recorded);
}

TEST_CASE("a password in clear text is refused unless the check has `tls`") {
    for (const std::string type : {"redis", "redis, mode: sentinel, group: g", "etcd", "rabbitmq",
                                   "cassandra", "kafka, mechanism: plain"}) {
        CAPTURE(type);
        const std::string login = "type: " + type + ", user: u, password_file: pw";
        const Loaded refused = with_check(login);
        CHECK_FALSE(refused.model);
        CHECK(refused.told().find("add `tls: off`") != std::string::npos);
        for (const char* tls : {"off", "{mode: off}", "require", "{ca: ca.pem}"}) {
            const Loaded accepted = with_check(login + ", tls: " + tls);
            REQUIRE(accepted.model);
            CHECK_FALSE(accepted.model->checks[0]->withholds_password);
            CHECK(sends_readable_password(accepted.model->checks[0]->kind) ==
                  (std::string(tls).find("off") != std::string::npos));
        }
    }
    for (const std::string type : {"postgres", "mysql", "kafka", "kafka, mechanism: scram-sha-256"})
        CHECK(with_check("type: " + type + ", user: u, password_file: pw").model);
    CHECK(with_check("type: redis").model);
    CHECK_FALSE(with_check("type: https, tls: off").model);
}

TEST_CASE("`tls.ca` without a mode verifies the chain in postgres and mysql") {
    const auto kind = [](const std::string& keys) { return with_check(keys).model->checks[0]->kind; };
    CHECK(std::get<PostgresCheck>(kind("type: postgres, tls: {ca: ca.pem}")).tls == SslMode::verify_ca);
    CHECK(std::get<MysqlCheck>(kind("type: mysql, tls: {ca: ca.pem}")).tls == SslMode::verify_ca);
    CHECK(std::get<MysqlCheck>(kind("type: mysql, tls: {ca: ca.pem, mode: prefer}")).tls == SslMode::prefer);
    CHECK(std::get<PostgresCheck>(kind("type: postgres")).tls == SslMode::prefer);
}

TEST_CASE("the schema has every check type, and every key of a type") {
    std::set<std::string_view> names;
    for (const CheckKind& kind : check_types()) {
        const CheckType type = type_of(kind);
        names.insert(type.name);
        for (const auto word : std::views::split(type.keys, ' ')) {
            const std::string key = "checks.*." + std::string(word.begin(), word.end());
            CHECK_MESSAGE(find_key(key), key);
        }
    }
    const auto words = words_of(find_key("checks.*.type")->words);
    CHECK(names == std::set<std::string_view>(words.begin(), words.end()));
}
