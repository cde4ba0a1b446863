#include "config/load/node.hpp"

#include "config/text.hpp"

namespace fairway::load {
namespace {

std::string with_invisible(std::string_view text) {
    const std::string odd = invisible_in(text);
    return odd.empty() ? odd : " (with " + odd + ", which is invisible)";
}

} // namespace

const Node* Node::find(std::string_view key) const {
    for (const Member& m : members)
        if (m.key.text == key) return &m.value;
    return nullptr;
}

std::filesystem::path Node::path() const {
    const std::filesystem::path named_in = std::filesystem::absolute(file ? *file : std::string());
    return (named_in.parent_path() / text).lexically_normal();
}

std::string Node::describe() const {
    switch (kind) {
    case Kind::scalar:
        return '`' + text.substr(0, 60) + '`' + with_invisible(text); // enough to recognize it by
    case Kind::sequence: return items.empty() ? "an empty list" : "a list";
    case Kind::mapping: return members.empty() ? "an empty mapping" : "a mapping";
    case Kind::null: break;
    }
    return "empty";
}

std::string with_nearest(std::string_view word, std::span<const std::string_view> candidates) {
    std::string out = '`' + std::string(word) + '`';
    if (const std::string_view near = nearest(word, candidates); !near.empty())
        out.append(" (did you mean `").append(near).append("`?)");
    out += with_invisible(word);
    return out;
}

} // namespace fairway::load
