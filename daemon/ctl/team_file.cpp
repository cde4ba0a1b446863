#include "daemon/ctl/team_file.hpp"

#include "config/load/kubernetes/joined_services.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/yaml.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

namespace fairway::ctl {
namespace {

using load::Node;

std::string yaml_scalar(const Node& node) {
    const std::string& text = node.text;
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == '/';
    };
    const std::string lower = lower_case(text);
    const bool has_meaning = lower == "null" || load::is_json_literal(lower) || text.starts_with('-');
    return node.is_scalar() && !text.empty() && !has_meaning && std::ranges::all_of(text, is_plain)
               ? text
               : load::json_of_tree(node);
}

/// Continues the line of its key or of its dash.
void write_yaml(const Node& node, const std::string& indent, std::string& out) {
    if (node.members.empty() && node.items.empty()) {
        out += " " + yaml_scalar(node) + "\n";
        return;
    }
    out += '\n';
    for (const Node::Member& m : node.members)
        write_yaml(m.value, indent + "  ", out += indent + yaml_scalar(m.key) + ":");
    for (const Node& item : node.items) write_yaml(item, indent + "  ", out += indent + "-");
}

const Node* child_at(const Node& node, std::string_view step) {
    for (const Node::Member& m : node.members)
        if (load::pointer_step(m.key.text) == step) return &m.value;
    const std::size_t index = exact_integer<std::size_t>(step.substr(1)).value_or(node.items.size());
    return index < node.items.size() ? &node.items[index] : nullptr;
}

} // namespace

std::optional<Node> read_team_file(const std::string& file, Diagnostics& problems) {
    constexpr std::array<std::string_view, 2> sections{"services", "records"};
    auto root = load::read_yaml(file, {file}, problems);
    if (!root) return std::nullopt;
    if (root->kind != Node::Kind::mapping)
        problems.error({file}, "the file must be a mapping with `services`, `records` or both");
    Node names{.kind = Node::Kind::mapping, .file = std::make_shared<const std::string>(file)};
    std::map<std::string, std::size_t> positions;
    for (auto& [section, entries] : root->members) {
        if (std::ranges::count(sections, section.text) == 0)
            problems.error(section.place(),
                           "there is no section " + load::with_nearest(section.text, sections));
        else if (!entries.is_mapping())
            problems.error(entries.place(), "`" + section.text + "` must be a mapping by name, but it is " +
                                                entries.describe());
        for (auto& [key, value] : entries.members) {
            key.text = load::service_name(key.text);
            const auto [position, is_new] = positions.try_emplace(key.text, names.members.size());
            if (is_new)
                names.members.push_back({key,
                                         {.kind = Node::Kind::mapping,
                                          .line = key.line,
                                          .column = key.column,
                                          .file = key.file}});
            Node& body = names.members[position->second].value;
            const std::string part = section.text == "services" ? "service" : "records";
            if (body.find(part)) problems.error(key.place(), "`" + key.text + "` is given twice");
            body.members.push_back({{.kind = Node::Kind::scalar, .text = part}, std::move(value)});
        }
    }
    return problems.ok() ? std::optional(std::move(names)) : std::nullopt;
}

Place place_in_team_file(const Node& names, std::string_view pointer) {
    constexpr std::string_view prefix = "/names";
    const Node* node = &names;
    for (pointer = pointer.starts_with(prefix) ? pointer.substr(prefix.size()) : ""; !pointer.empty();) {
        const std::string_view step = pointer.substr(0, pointer.find('/', 1));
        const Node* child = child_at(*node, step);
        if (!child) break;
        node = child;
        pointer.remove_prefix(step.size());
    }
    return node->place();
}

std::string team_file_text(const Node& names) {
    std::string text;
    for (const auto& [section, part] : {std::pair("services", "service"), std::pair("records", "records")}) {
        Node entries{.kind = Node::Kind::mapping};
        for (const Node::Member& name : names.members)
            if (const Node* value = name.value.find(part)) entries.members.push_back({name.key, *value});
        write_yaml(entries, "  ", text += std::string(section) + ":");
    }
    return text;
}

} // namespace fairway::ctl
