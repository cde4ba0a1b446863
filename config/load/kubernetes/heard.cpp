#include "config/load/kubernetes/heard.hpp"

#include "config/load/yaml.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

const char* heard_key(bool external_dns) { return external_dns ? "heard_external_dns" : "heard_api"; }

bool is_named_by_endpoint(const Model& model, const ObjectSource& source) {
    return std::ranges::any_of(model.services, [&](const Service& s) {
        return std::ranges::any_of(
            s.endpoints, [&](const Endpoint& e) { return e.object && source_of(*e.object) == source; });
    });
}

void add_joinable_names(UnheardSource& unheard, const JoinRules::Rule& rule) {
    if (!rule.clusters.empty() && std::ranges::count(rule.clusters, unheard.source.cluster) == 0) return;
    for (const std::string& pattern : rule.names) {
        const bool below = pattern.starts_with("*.");
        if (const auto name = Name::parse(below ? pattern.substr(2) : pattern))
            (below ? unheard.domains : unheard.names).push_back(*name);
    }
}

} // namespace

std::string heard_text(const HeardSources& heard) {
    const auto list = [&](bool external_dns) {
        std::string names;
        for (const ObjectSource& s : heard)
            if (s.external_dns == external_dns) names += (names.empty() ? "\"" : ", \"") + s.cluster + "\"";
        return std::string(heard_key(external_dns)) + ": [" + names + "]";
    };
    return "- {" + list(false) + ", " + list(true) + "}\n";
}

HeardSources heard_in(const std::string& text) {
    HeardSources heard;
    const std::size_t line = text.rfind(std::string("- {") + heard_key(false));
    if (line == std::string::npos) return heard;
    Diagnostics ignored;
    const auto lists = parse_yaml(text.substr(line + 2), "", ignored);
    for (const bool external_dns : {false, true})
        if (const Node* list = lists ? lists->find(heard_key(external_dns)) : nullptr)
            for (const Node& cluster : list->items) heard.insert({cluster.text, external_dns});
    return heard;
}

ObjectSource source_of(const KubernetesObject& object) {
    return {object.cluster, object.kind == KubernetesObject::Kind::record};
}

std::vector<UnheardSource> unheard_sources(const Model& model, const JoinRules& rules,
                                           const HeardSources& heard) {
    std::vector<UnheardSource> all;
    for (const KubernetesCluster& cluster : model.kubernetes)
        for (const bool external_dns : {false, true}) {
            UnheardSource unheard{{cluster.name, external_dns}};
            const bool configured = external_dns ? !cluster.external_dns_token_file.empty() : cluster.watched;
            if (!configured || heard.contains(unheard.source)) continue;
            for (const JoinRules::Rule& rule : rules.all()) add_joinable_names(unheard, rule);
            if (!unheard.names.empty() || !unheard.domains.empty() ||
                is_named_by_endpoint(model, unheard.source))
                all.push_back(std::move(unheard));
        }
    return all;
}

} // namespace fairway::load
