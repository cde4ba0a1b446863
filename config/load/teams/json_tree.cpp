#include "config/load/teams/json_tree.hpp"

#include "config/text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace fairway::load {
namespace {

constexpr std::size_t longest_json_key = 255;

/// Receives the events of the parser. A function that returns false stops it.
class JsonTreeBuilder {
  public:
    JsonTreeBuilder(const JsonLimits& limits, TeamProblems& problems)
        : limits_(limits), problems_(problems) {}

    bool null() { return add({}); }
    bool boolean(bool value) { return literal(value ? "true" : "false"); }
    bool number_integer(std::int64_t value) { return literal(std::to_string(value)); }
    bool number_unsigned(std::uint64_t value) { return literal(std::to_string(value)); }
    bool number_float(double, const std::string& text) { return literal(text); }
    bool string(const std::string& text) {
        return is_plain_text(text) && add({.kind = Node::Kind::scalar, .quoted = true, .text = text});
    }
    bool binary(const nlohmann::json::binary_t&) { return fail("the body is not JSON"); }
    bool start_object(std::size_t) { return open(Node::Kind::mapping); }
    bool start_array(std::size_t) { return open(Node::Kind::sequence); }
    bool end_object() { return close(); }
    bool end_array() { return close(); }

    bool key(const std::string& text) {
        Level& level = open_.back();
        level.key.reset();
        if (text.size() > longest_json_key)
            return fail("a key is longer than " + std::to_string(longest_json_key) + " bytes");
        if (!is_plain_text(text)) return false;
        level.key = text;
        return level.keys.insert(text).second || fail("the key `" + text + "` is given twice");
    }

    bool parse_error(std::size_t position, const std::string&, const nlohmann::json::exception&) {
        return fail("the body is not valid JSON, at byte " + std::to_string(position));
    }

    Node take() { return std::move(root_); }

  private:
    struct Level {
        Node node;
        std::optional<std::string> key{}; ///< of the value that is being read
        std::set<std::string> keys{};
    };

    /// Of the value that is being read.
    std::string pointer() const {
        std::string text;
        for (const Level& level : open_) {
            if (level.node.kind == Node::Kind::sequence)
                text += "/" + std::to_string(level.node.items.size());
            else if (level.key) text += pointer_step(*level.key);
        }
        return text;
    }

    bool fail(std::string message) {
        problems_.push_back({.pointer = pointer(), .message = std::move(message)});
        return false;
    }

    /// A line break would start another header in a probe, or another record.
    bool is_plain_text(const std::string& text) {
        const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
        return std::ranges::none_of(text, is_control) || fail("a string must not have a control character");
    }

    bool literal(std::string text) { return add({.kind = Node::Kind::scalar, .text = std::move(text)}); }

    bool open(Node::Kind kind) {
        if (open_.size() >= limits_.depth)
            return fail("the body is nested deeper than " + std::to_string(limits_.depth) + " levels");
        open_.push_back({{.kind = kind}});
        return true;
    }

    bool close() {
        Node node = std::move(open_.back().node);
        open_.pop_back();
        return add(std::move(node));
    }

    bool add(Node node) {
        if (++values_ > limits_.values)
            return fail("the body has more than " + std::to_string(limits_.values) + " values");
        if (limits_.pointers) node.file = std::make_shared<const std::string>(pointer());
        if (open_.empty()) {
            root_ = std::move(node);
        } else if (Level& level = open_.back(); level.node.kind == Node::Kind::sequence) {
            level.node.items.push_back(std::move(node));
        } else {
            Node name{.kind = Node::Kind::scalar, .quoted = true, .file = node.file};
            name.text = std::exchange(level.key, std::nullopt).value_or("");
            level.node.members.push_back({std::move(name), std::move(node)});
        }
        return true;
    }

    const JsonLimits& limits_;
    TeamProblems& problems_;
    std::vector<Level> open_;
    std::size_t values_ = 0;
    Node root_;
};

std::string json_string(const std::string& text) {
    return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void write_tree(const Node& node, std::string& out) {
    const char* separator = "";
    switch (node.kind) {
    case Node::Kind::null: out += "null"; break;
    case Node::Kind::scalar:
        out += !node.quoted && is_json_literal(node.text) ? node.text : json_string(node.text);
        break;
    case Node::Kind::sequence:
        out += '[';
        for (const Node& item : node.items) write_tree(item, out += std::exchange(separator, ","));
        out += ']';
        break;
    case Node::Kind::mapping:
        out += '{';
        for (const Node::Member& m : node.members)
            write_tree(m.value, out += std::exchange(separator, ",") + json_string(m.key.text) + ":");
        out += '}';
        break;
    }
}

} // namespace

std::optional<Node> read_json_tree(std::string_view text, const JsonLimits& limits, TeamProblems& problems) {
    JsonTreeBuilder builder(limits, problems);
    if (text.size() > limits.bytes)
        problems.push_back({.message = "the body is larger than " + std::to_string(limits.bytes) + " bytes"});
    else if (nlohmann::json::sax_parse(text, &builder)) return builder.take();
    return std::nullopt;
}

std::string json_of_tree(const Node& node) {
    std::string text;
    write_tree(node, text);
    return text;
}

bool is_json_literal(std::string_view text) {
    if (text == "true" || text == "false") return true;
    return text.find_first_not_of("0123456789+-.eE") == std::string_view::npos &&
           nlohmann::json::accept(text);
}

std::string pointer_step(std::string_view key) {
    std::string step = "/";
    for (const char c : key) {
        if (c == '~') step += "~0";
        else if (c == '/') step += "~1";
        else step += c;
    }
    return step;
}

} // namespace fairway::load
