#include "daemon/json/baseline.hpp"

#include "config/text.hpp"
#include "daemon/json/parts.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

namespace {

constexpr std::array<std::string_view, 4> condition_words{"fails", "unreadable", "responds", "works"};

parts::Json condition_json(std::optional<policies::Condition> condition) {
    return condition ? parts::Json(condition_words.at(static_cast<std::size_t>(*condition))) : parts::Json();
}

std::optional<policies::Condition> condition_named(const std::string& word) {
    const auto* found = std::ranges::find(condition_words, word);
    if (found == condition_words.end()) return std::nullopt;
    return static_cast<policies::Condition>(found - condition_words.begin());
}

} // namespace

std::string baseline_json(const policies::Baseline& baseline, unsigned uid, unsigned gid) {
    using parts::Json;
    Json endpoints = Json::array(), targets = Json::array(), sources = Json::array(), lags = Json::array();
    for (const auto& [service, sites] : baseline.services)
        for (const auto& [datacenter, site] : sites)
            endpoints.push_back({{"service", service},
                                 {"datacenter", datacenter},
                                 {"application", condition_json(site.is.application)},
                                 {"stateful", condition_json(site.is.stateful)},
                                 {"primary", site.is.primary},
                                 {"drained", site.drained},
                                 {"active", site.active},
                                 {"routed_host", site.routed_host}});
    for (const auto& [fingerprint, target] : baseline.targets)
        targets.push_back({{"fingerprint", fingerprint},
                           {"condition", condition_json(target.condition)},
                           {"primary", target.primary},
                           {"error", target.error}});
    for (const auto& [source, all] : baseline.addresses)
        sources.push_back({{"source", source},
                           {"addresses", parts::addresses(std::vector<IpAddress>(all.begin(), all.end()))}});
    for (const auto& [target, lag] : baseline.lags)
        lags.push_back({{"target", target}, {"lag_ms", parts::whole_ms(lag)}});
    return parts::dump({{"uid", uid},
                        {"gid", gid},
                        {"endpoints", endpoints},
                        {"targets", targets},
                        {"sources", sources},
                        {"lags", lags},
                        {"receivers", baseline.receivers}});
}

policies::Baseline read_baseline(const JsonValue& document) {
    policies::Baseline baseline;
    for (const JsonValue& e : document.at("endpoints").items())
        baseline.services[e.text("service")][e.text("datacenter")] = {
            .is = {condition_named(e.text("application")), condition_named(e.text("stateful")),
                   e.flag("primary")},
            .drained = e.flag("drained"),
            .active = e.flag("active"),
            .routed_host = e.text("routed_host")};
    for (const JsonValue& t : document.at("targets").items())
        if (const auto condition = condition_named(t.text("condition")))
            baseline.targets[t.text("fingerprint")] = {*condition, t.flag("primary"), t.text("error")};
    for (const JsonValue& source : document.at("sources").items())
        for (const JsonValue& text : source.at("addresses").items())
            if (const auto address = IpAddress::parse(text.text()))
                baseline.addresses[source.text("source")].insert(*address);
    for (const JsonValue& receiver : document.at("receivers").items())
        baseline.receivers.insert(receiver.text());
    for (const JsonValue& lag : document.at("lags").items())
        baseline.lags[lag.text("target")] = 1ms * static_cast<std::int64_t>(lag.number("lag_ms").value_or(0));
    return baseline;
}

std::string probe_results_json(const policies::ProbeResults& results) {
    using parts::Json;
    Json list = Json::array();
    for (const auto& [id, seen] : results) {
        const Facts& facts = *seen.facts;
        Json one{{"id", id},
                 {"outcome", to_string(seen.outcome)},
                 {"reason", to_string(seen.reason)},
                 {"detail", seen.detail},
                 {"system", facts.system},
                 {"counted_by", facts.counted_by},
                 {"agreed", facts.agreed},
                 {"synchronous", facts.synchronous}};
        if (facts.role) one["primary"] = facts.role == Role::primary;
        if (facts.quorum) one["quorum"] = *facts.quorum;
        if (facts.read_only) one["read_only"] = *facts.read_only;
        if (facts.epoch) one["epoch"] = std::to_string(*facts.epoch);
        if (facts.lag || facts.role == Role::standby) one["lag_ms"] = parts::whole_ms(facts.lag.value_or(0s));
        list.push_back(std::move(one));
    }
    return parts::dump(list);
}

policies::ProbeResults read_probe_results(const JsonValue& list) {
    policies::ProbeResults results;
    for (const JsonValue& one : list.items()) {
        Observation& seen = results[one.text("id")];
        for (const Outcome outcome : {Outcome::pass, Outcome::degraded, Outcome::fail})
            if (one.text("outcome") == to_string(outcome)) seen.outcome = outcome;
        seen.reason = parse_reason(one.text("reason")).value_or(Reason::internal);
        seen.detail = one.text("detail");
        const auto flag = [&](const char* key) {
            return one.at(key).is_flag() ? std::optional(one.flag(key)) : std::nullopt;
        };
        Facts& facts = seen.facts.edit();
        if (const auto primary = flag("primary")) facts.role = *primary ? Role::primary : Role::standby;
        facts.quorum = flag("quorum");
        facts.read_only = flag("read_only");
        facts.epoch = exact_integer<std::uint64_t>(one.text("epoch"));
        facts.system = one.text("system");
        facts.counted_by = one.text("counted_by");
        facts.agreed = one.flag("agreed");
        facts.synchronous = one.flag("synchronous");
        if (const auto lag = exact_integer<std::uint32_t>(one.text("lag_ms"))) facts.lag = 1ms * *lag;
    }
    return results;
}

} // namespace fairway::daemon
