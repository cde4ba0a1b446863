#include "config/load/yaml.hpp"

#include "config/load/text_file.hpp"

#include <yaml-cpp/depthguard.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include "config/text.hpp"

#include <algorithm>
#include <map>
#include <sstream>

namespace fairway::load {
namespace {

struct TooLarge {
    int line, column;
    std::string why;
};

std::size_t count(const Node& n) {
    std::size_t total = 1 + n.text.size() / 64; // a node is about two cache lines, its text comes on top
    for (const Node& i : n.items) total += count(i);
    for (const Node::Member& m : n.members) total += count(m.key) + count(m.value);
    return total;
}

/// An upper bound, from the words and the punctuation. yaml-cpp may hold all tokens before it reports a value.
std::size_t count_tokens(std::string_view text) {
    std::size_t tokens = 0;
    bool in_word = false;
    for (const char c : text) {
        const bool is_blank = static_cast<unsigned char>(c) <= ' ';
        const bool is_mark = c == ',' || c == '[' || c == ']' || c == '{' || c == '}' || c == '"' || c == '\'';
        tokens += is_mark || (!is_blank && !in_word) ? 1 : 0;
        in_word = !is_blank && !is_mark;
    }
    return tokens;
}

/// Whether the scalar at `mark` is written with `|` or `>`; yaml-cpp does not report the style. The mark is at
/// the anchor if there is one, and does not count a byte-order mark.
bool is_block(std::string_view source, const YAML::Mark& mark) {
    constexpr std::string_view bom = "\xef\xbb\xbf", blanks = " \t\r\n";
    std::size_t at = static_cast<std::size_t>(mark.pos) + (source.starts_with(bom) ? bom.size() : 0);
    while (at < source.size() && std::string_view("&!#").find(source[at]) != source.npos)
        at = source.find_first_not_of(blanks, source.find_first_of(source[at] == '#' ? "\n" : blanks, at));
    return at < source.size() && (source[at] == '|' || source[at] == '>');
}

/// Builds the tree from the parser's events. A stack of open collections; a mapping's key waits for its
/// value.
class Builder : public YAML::EventHandler {
  public:
    Builder(std::string_view source, std::shared_ptr<const std::string> file, Diagnostics& problems,
            YamlLimits limits)
        : source_(source), file_(std::move(file)), problems_(problems), limits_(limits) {}

    Node take() { return std::move(root_); }

    void OnDocumentStart(const YAML::Mark&) override {}
    void OnDocumentEnd() override {}
    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        add(make(Node::Kind::null, mark), anchor);
    }
    void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  const std::string& value) override {
        Node n = make(Node::Kind::scalar, mark);
        n.text = value;
        n.quoted = tag == "!"; // yaml-cpp: "?" is a plain scalar, "!" any quoted one, and those of | and >
        if (n.quoted && value.ends_with('\n')) {
            n.line_end = is_block(source_, mark) ? Node::LineEnd::added : Node::LineEnd::typed;
            n.text.pop_back();
        }
        if (!n.quoted) look_at_plain(n);
        add(std::move(n), anchor);
    }
    void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        const Node& original = anchors_[anchor];
        copy(count(original), mark.line + 1, mark.column + 1);
        add(Node(original), 0);
    }
    void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                         YAML::EmitterStyle::value) override {
        open_.push_back({make(Node::Kind::sequence, mark), {}, anchor});
    }
    void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                    YAML::EmitterStyle::value) override {
        open_.push_back({make(Node::Kind::mapping, mark), {}, anchor});
    }
    void OnSequenceEnd() override { close(); }
    void OnMapEnd() override {
        drop_duplicates(open_.back().node);
        close();
    }

  private:
    struct Open {
        Node node, key;
        YAML::anchor_t anchor;
        bool has_key = false, keep = true;
    };

    Node make(Node::Kind kind, const YAML::Mark& mark) {
        if (++written_ > limits_.written)
            throw TooLarge{mark.line + 1, mark.column + 1,
                           "this file has more than " + std::to_string(limits_.written) +
                               " values; a map of so many networks belongs in a file of clients.latency or "
                               "clients.geoip"};
        Node n;
        n.kind = kind;
        n.line = mark.line + 1;
        n.column = mark.column + 1;
        n.file = file_;
        return n;
    }

    void copy(std::size_t nodes, int line, int column) {
        copied_ += nodes;
        if (copied_ > limits_.copied)
            throw TooLarge{line, column,
                           "aliases multiply this file beyond " + std::to_string(limits_.copied) + " values"};
    }

    /// What a word processor or a web page put around a text is part of it, and seldom meant.
    void look_at_plain(const Node& n) {
        if (const std::string mark = curly_quote(n.text); !mark.empty())
            problems_.warning(n.place(),
                              mark + " is part of this text: only straight quotes (\") hold it together");
    }

    void close() {
        Open done = std::move(open_.back());
        open_.pop_back();
        add(std::move(done.node), done.anchor);
    }

    void add(Node n, YAML::anchor_t anchor) {
        if (anchor) copy(count(n), n.line, n.column), anchors_[anchor] = n;
        if (open_.empty()) {
            root_ = std::move(n);
        } else if (Open& o = open_.back(); o.node.is_sequence()) {
            o.node.items.push_back(std::move(n));
        } else if (!o.has_key) {
            o.keep = check_key(n);
            o.key = std::move(n);
            o.has_key = true;
        } else {
            if (o.keep) o.node.members.push_back({std::move(o.key), std::move(n)});
            o.has_key = false;
        }
    }

    /// Reports a key that is not a plain word; such a member is not kept.
    bool check_key(const Node& key) {
        const bool merge = key.text == "<<" && !key.quoted;
        if (!key.is_scalar()) problems_.error(key.place(), "a key must be a word, but this one is " + key.describe());
        else if (merge)
            problems_.error(key.place(),
                            "merge keys (`<<`) are not read. Write the keys, or use `templates`");
        return key.is_scalar() && !merge;
    }

    /// Keeps the first of each key, as a person reading from above does, and reports the others.
    void drop_duplicates(Node& mapping) {
        std::map<std::string, int> first; // key -> line
        std::vector<Node::Member> kept;
        kept.reserve(mapping.members.size());
        for (Node::Member& m : mapping.members) {
            auto [it, fresh] = first.try_emplace(m.key.text, m.key.line);
            if (fresh) kept.push_back(std::move(m));
            else
                problems_.error(m.key.place(), '`' + m.key.text + "` is given twice. The first is at line " +
                                                   std::to_string(it->second));
        }
        mapping.members = std::move(kept);
    }

    std::string_view source_;
    std::shared_ptr<const std::string> file_;
    Diagnostics& problems_;
    const YamlLimits limits_;
    Node root_;
    std::vector<Open> open_;
    std::map<YAML::anchor_t, Node> anchors_;
    std::size_t written_ = 0, copied_ = 0;
};

Place at(const std::string& file, const YAML::Mark& mark) { return {file, mark.line + 1, mark.column + 1}; }

std::string_view line_of(std::string_view content, int line) {
    for (; line > 0 && !content.empty(); --line)
        content.remove_prefix(std::min(content.find('\n'), content.size() - 1) + 1);
    return content.substr(0, content.find('\n'));
}

std::string at_line(int line) { return "line " + std::to_string(line + 1) + ' '; }

/// The blanks in front of a line that are none to YAML (YAML 1.2 section 6.1); or empty.
std::string indentation_fault(std::string_view line) {
    const std::size_t blanks = std::min(line.find_first_not_of(' '), line.size());
    line.remove_prefix(blanks);
    if (line.starts_with('\t')) return "is indented with a tab, and YAML takes only blanks";
    std::string_view rest = line;
    if (rest.empty()) return {};
    take_character(rest);
    const std::string odd = invisible_in(line.substr(0, line.size() - rest.size()));
    return odd.empty() ? odd : "is indented with " + odd + ", and YAML takes only blanks";
}

/// A text that would begin with a character of YAML's own, from where the parser stopped on.
std::string quotes_missing(std::string_view line, int column) {
    constexpr std::string_view own = "@`%*&";
    const auto at = static_cast<std::size_t>(std::max(column, 0));
    const std::size_t first = std::min(line.find_first_not_of(" -", std::min(at, line.size())), line.size());
    for (const std::size_t i : {std::min(at, line.size()), first})
        if (i < line.size() && own.find(line[i]) != own.npos)
            return std::string("has a text that begins with `") + line[i] + "` and needs quotes (\")";
    return {};
}

/// What a person did that the parser stumbled over: it says where it was, and in its own words.
std::string cause(std::string_view content, const YAML::Mark& mark) {
    if (mark.line < 0) return {};
    for (const int line : {mark.line, mark.line - 1, mark.line + 1})
        if (line >= 0)
            if (const std::string why = indentation_fault(line_of(content, line)); !why.empty())
                return at_line(line) + why;
    const std::string_view line = line_of(content, mark.line);
    if (const std::string why = quotes_missing(line, mark.column); !why.empty())
        return at_line(mark.line) + why;
    for (std::size_t i = 0; i < line.size(); ++i)
        if (const std::string curly = curly_quote(line.substr(i)); !curly.empty())
            return at_line(mark.line) + "has " + curly +
                   ", which is no quote to YAML: write straight ones (\")";
    for (const int near : {mark.line, mark.line - 1, mark.line + 1}) // `key:` and such a blank begin a text
        if (near >= 0)
            if (const std::string odd = invisible_in(line_of(content, near)); !odd.empty())
                return at_line(near) + "has " + odd + ", which is invisible";
    return {};
}

void parse(std::istream& in, Builder& builder, const std::string& file, Diagnostics& problems) {
    YAML::Parser parser(in);
    parser.HandleNextDocument(builder);
    Builder rest({}, nullptr, problems, {});
    if (parser && parser.HandleNextDocument(rest))
        problems.error({file}, "this file holds more than one YAML document, and a configuration is one");
}

} // namespace

std::optional<Node> read_yaml(const std::string& file, const Place& named_by, Diagnostics& problems,
                              YamlLimits limits) {
    std::string closed;
    std::optional<std::string> read = read_text(file, closed);
    if (!read) {
        problems.error(named_by, '`' + file + "` cannot be read: " + closed);
        return std::nullopt;
    }
    return parse_yaml(std::move(*read), file, problems, limits);
}

std::optional<Node> parse_yaml(std::string text, const std::string& file, Diagnostics& problems,
                               YamlLimits limits) {
    if (text.find('\n') == text.npos) // a line end to YAML (1.2, section 5.4), not to the parser
        std::replace(text.begin(), text.end(), '\r', '\n');
    if (!take_yaml_tokens(count_tokens(text))) {
        problems.error({file}, "the YAML files have too many words and punctuation marks for a comparison");
        return std::nullopt;
    }
    std::istringstream content(text);
    Builder builder(text, std::make_shared<const std::string>(file), problems, limits);
    try {
        parse(content, builder, file, problems);
        return builder.take();
    } catch (const YAML::DeepRecursion& e) {
        problems.error(at(file, e.mark), "lists and mappings are nested too deeply: the limit is " +
                                             std::to_string(e.depth() - 1) + " levels");
    } catch (const YAML::Exception& e) {
        const std::string why = cause(text, e.mark);
        problems.error(at(file, e.mark), "this is not YAML: " + (why.empty() ? e.msg : why + " (" + e.msg + ")"));
    } catch (const TooLarge& e) {
        problems.error({file, e.line, e.column}, e.why);
    }
    return std::nullopt;
}

} // namespace fairway::load
