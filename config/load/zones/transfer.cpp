#include "config/load/zones/transfer.hpp"

#include "config/encoding.hpp"
#include "config/load/secret_file.hpp"
#include "config/load/text_file.hpp"
#include "config/load/yaml.hpp"

#include <array>
#include <optional>
#include <utility>

namespace fairway::load {
namespace {

constexpr std::uint16_t dns_port = 53;
/// A secret may be as long as any; this is far beyond the longest hash (RFC 8945 section 8).
constexpr std::size_t longest_secret = 1024;

/// The words of such a file: names, texts in quotes, and the signs `{`, `}` and `;`.
class Words {
  public:
    explicit Words(std::string_view text) : rest_(text) {}
    int line() const { return line_; }

    std::string_view next() { ///< empty: there is no more
        skip();
        if (rest_.empty()) return {};
        if (rest_.front() == '"') {
            const std::size_t end = rest_.find_first_of("\"\n", 1);
            if (end == rest_.npos || rest_[end] == '\n') return take(1);
            const std::string_view word = take(end + 1);
            return word.substr(1, word.size() - 2);
        }
        if (signs.find(rest_.front()) != signs.npos) return take(1);
        return take(std::min(rest_.find_first_of(" \t\r\n\"{};#"), rest_.size()));
    }
    bool expect(std::string_view word) { return next() == word; }

  private:
    static constexpr std::string_view signs = "{};";

    std::string_view take(std::size_t n) {
        const std::string_view taken = rest_.substr(0, n);
        for (const char c : taken) line_ += c == '\n';
        rest_.remove_prefix(n);
        return taken;
    }
    void skip() {
        for (;;) {
            take(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
            if (rest_.starts_with("#") || rest_.starts_with("//"))
                take(std::min(rest_.find('\n'), rest_.size()));
            else if (rest_.starts_with("/*")) take(std::min(rest_.find("*/", 2), rest_.size() - 2) + 2);
            else return;
        }
    }

    std::string_view rest_;
    int line_ = 1;
};

std::optional<TransferKey::Algorithm> parse_algorithm(std::string_view word) {
    using enum TransferKey::Algorithm;
    if (word == "hmac-sha224") return sha224;
    if (word == "hmac-sha256") return sha256;
    if (word == "hmac-sha384") return sha384;
    if (word == "hmac-sha512") return sha512;
    return std::nullopt;
}

// Each function returns what is wrong, or an empty text.

std::string set_algorithm(TransferKey& key, std::string_view word) {
    const auto algorithm = parse_algorithm(word);
    if (!algorithm) return "`algorithm` must be hmac-sha224, hmac-sha256, hmac-sha384 or hmac-sha512";
    key.algorithm = *algorithm;
    return {};
}

std::string set_secret(TransferKey& key, std::string_view base64) {
    const auto secret = base64_decode(base64);
    if (!secret || secret->size() > longest_secret)
        return "the secret (not shown here) is no base64, or not all of it is there";
    key.secret.assign(secret->begin(), secret->end());
    return key.secret.empty() ? "the key has no secret" : "";
}

std::string set_name(TransferKey& key, std::string_view word) {
    const auto name = Name::parse(word);
    if (!name || name->is_root()) return "the key has no name";
    key.name = *name;
    return {};
}

/// What stands between the braces.
std::string read_key(Words& words, TransferKey& key) {
    for (std::string_view word = words.next(); word != "}"; word = words.next()) {
        const std::string_view value = word.empty() ? word : words.next();
        if (word != "algorithm" && word != "secret")
            return "a key has `algorithm` and `secret` between its braces, and nothing else";
        if (std::string why = word == "secret" ? set_secret(key, value) : set_algorithm(key, value);
            !why.empty())
            return why;
        if (!words.expect(";")) return "there is no semicolon at the end of `" + std::string(word) + "`";
    }
    return key.secret.empty() ? "the key has no secret" : "";
}

/// A `key` statement of BIND, after its first word.
std::string read_statement(Words& words, TransferKey& key) {
    if (std::string why = set_name(key, words.next()); !why.empty()) return why;
    if (!words.expect("{")) return "there is no `{` after the name of the key";
    if (std::string why = read_key(words, key); !why.empty()) return why;
    return words.expect(";") ? "" : "there is no semicolon after the closing brace";
}

/// [ALGORITHM:]NAME:SECRET, the argument of `dig -y`. The default algorithm is that of kdig.
std::string read_triple(std::string_view word, TransferKey& key) {
    const std::size_t first = word.find(':'), last = word.rfind(':');
    const std::size_t name = first == last ? 0 : first + 1;
    std::string why = set_algorithm(key, first == last ? "hmac-sha256" : word.substr(0, first));
    if (why.empty()) why = set_name(key, word.substr(name, last - name));
    return why.empty() ? set_secret(key, word.substr(last + 1)) : why;
}

/// Knot accepts a repeated section, as in the joined output of several commands, and YAML does not.
std::string as_one_section(std::string text) {
    constexpr std::string_view header = "\nkey:";
    std::size_t at = text.starts_with("key:") ? 0 : text.find(header);
    while (at != text.npos) {
        at = text.find(header, at + 1);
        if (at != text.npos) text.replace(at, header.size(), "\n    ");
    }
    return text;
}

/// The `key` section of knot.conf(5), as `keymgr -t` prints it.
TransferKeyFile parse_knot_keys(std::string_view text) {
    Diagnostics unseen; // they might quote the secret
    const auto root = parse_yaml(as_one_section(std::string(text)), "", unseen);
    const Node* list = root && unseen.ok() ? root->find("key") : nullptr;
    if (!list || list->items.empty())
        return {.error = "this (not shown here) is no key as `keymgr -t` writes it",
                .line = unseen.ok() ? 1 : unseen.all().front().place.line};
    TransferKeyFile file;
    for (const Node& item : list->items) {
        const auto field = [&](std::string_view name) {
            return item.find(name) ? item.find(name)->text : "";
        };
        TransferKey& key = file.keys.emplace_back();
        std::string why = set_name(key, field("id"));
        if (why.empty() && item.find("algorithm")) why = set_algorithm(key, field("algorithm"));
        if (why.empty()) why = set_secret(key, field("secret"));
        if (!why.empty()) return {.error = std::move(why), .line = item.line};
    }
    return file;
}

std::vector<TransferKey> read_keys(const Node& n, const std::string& path, Diagnostics& problems) {
    std::string why;
    const auto text = secret_text(path, why);
    if (!why.empty()) problems.fault(n.place(), "`" + path + "` cannot be read: " + why);
    if (!text) return {};
    secret_file(&n, path, problems);
    TransferKeyFile file = parse_transfer_keys(*text);
    if (!file.error.empty()) problems.fault({path, file.line}, file.error);
    return std::move(file.keys);
}

void read_secondaries(const Mapping& m, TransferSettings& out) {
    std::vector<std::string> said;
    m.read("secondaries", said);
    for (const std::string& text : said) {
        const auto address = IpAddress::parse(text);
        const auto with_port = address ? SocketAddress{*address, dns_port} : SocketAddress::parse(text);
        if (with_port) out.secondaries.push_back(*with_port);
        else m.refuse("secondaries", "a list of addresses, with a port where that is not 53");
    }
}

} // namespace

TransferKeyFile parse_transfer_keys(std::string_view text) {
    if (Words(text).next() == "key:") return parse_knot_keys(text);
    TransferKeyFile file;
    Words words(text);
    for (std::string_view word = words.next(); !word.empty(); word = words.next()) {
        TransferKey& key = file.keys.emplace_back();
        std::string why = "this (not shown here) is no key as `tsig-keygen` or `keymgr -t` write it, or as "
                          "`dig -y` takes it";
        if (word == "key") why = read_statement(words, key);
        else if (word.find(':') != word.npos && !word.ends_with(':')) why = read_triple(word, key);
        if (!why.empty()) return {.error = std::move(why), .line = words.line()};
    }
    if (file.keys.empty())
        return {.error = "there is no key in it. `tsig-keygen NAME` makes one", .line = words.line()};
    return file;
}

TransferSettings read_transfer(const Node& n, Diagnostics& problems) {
    const Mapping m(n, "zones.*.transfer", problems);
    TransferSettings out;
    read_secondaries(m, out);
    m.read("allow", out.allow);
    if (!out.on() && !m.has("secondaries") && !m.has("allow"))
        problems.error(n.place(),
                       "`transfer` allows no server to transfer the zone. Add `secondaries` or `allow`");
    std::string path;
    if (!m.read("key", path)) return out;
    out.keys = read_keys(*m.get("key"), path, problems);
    if (out.keys.empty()) return {}; // never to somebody without the key that was asked for
    return out;
}

} // namespace fairway::load
