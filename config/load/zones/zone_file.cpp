#include "config/load/zones/zone_file.hpp"

#include "config/load/idna.hpp"
#include "config/load/node.hpp"
#include "config/load/text_file.hpp"
#include "config/load/zones/generate.hpp"
#include "config/load/zones/rdata.hpp"
#include "config/load/zones/zone_lines.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>

namespace fairway::load {
namespace {

constexpr std::size_t deepest = 10;               // of files that include files
constexpr unsigned most_includes = 1000;          // in all: a bound, not a recommendation
constexpr unsigned most_errors = 20;              // in one file: it is not a zone file, then
constexpr std::uint32_t longest_ttl = 0x7fffffff; // RFC 2181 section 8

std::string upper(std::string_view s) {
    std::string out(s);
    std::transform(out.begin(), out.end(), out.begin(),
                   [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    return out;
}

/// "300", "1h", "1d12h", as zone files have it.
std::optional<std::uint32_t> parse_ttl(std::string_view text) {
    constexpr std::pair<char, std::uint64_t> units[] = {
        {'S', 1}, {'M', 60}, {'H', 3600}, {'D', 86400}, {'W', 604800}};
    std::uint64_t total = 0;
    if (text.empty()) return std::nullopt;
    while (!text.empty()) {
        std::uint32_t n = 0;
        if (!take_integer(text, n)) return std::nullopt;
        std::uint64_t unit = 1;
        if (!text.empty()) {
            const char c = static_cast<char>(std::toupper(static_cast<unsigned char>(text.front())));
            auto it =
                std::find_if(std::begin(units), std::end(units), [&](const auto& u) { return u.first == c; });
            if (it == std::end(units)) return std::nullopt;
            unit = it->second;
            text.remove_prefix(1);
        }
        total += n * unit;
        if (total > longest_ttl) return std::nullopt;
    }
    return static_cast<std::uint32_t>(total);
}

/// What other servers have in their files, and no resolver can ask for.
struct Foreign {
    std::string_view type, why;
};
constexpr Foreign foreign[] = {
    {"ALIAS", "is no type of DNS"},
    {"ANAME", "is no type of DNS"},
    {"LUA", "is a script of PowerDNS"},
    {"AWS", "is an alias of Route 53"},
};

/// Of Windows' DNS server: lookups in WINS, which nobody else can do.
bool is_wins(std::string_view type) {
    return type == "WINS" || type == "WINSR" || type == "WINS-R" || type == "NBSTAT";
}

std::string unquoted(std::string_view word) {
    if (word.size() >= 2 && word.front() == '"') word = word.substr(1, word.size() - 2);
    return std::string(word);
}

/// Reads entries of one zone, over all the files it is made of.
class ZoneReader {
  public:
    explicit ZoneReader(ZoneBuilder& zone)
        : zone_(zone), origin_(zone.name()), owner_(zone.name()), rdata_(zone.name()) {}

    bool file(const std::string& path, const Place& named_by) {
        if (!enter(path, named_by)) return false;
        const auto content = text_at(path, named_by, zone_.problems());
        if (!content) return false;
        if (open_.empty() &&
            std::string_view(*content).find_first_not_of(" \t\r\n") == std::string_view::npos) {
            zone_.problems().error(named_by, "`" + path +
                                                 "` is empty, as after a failed copy. If that is intended, "
                                                 "write a comment into it");
            return false;
        }
        const auto outer = std::exchange(file_, std::make_shared<const std::string>(path));
        const unsigned errors_before = std::exchange(errors_, 0);
        open_.push_back(path);
        entries(*content);
        open_.pop_back();
        file_ = outer;
        return std::exchange(errors_, errors_before) == 0;
    }

    void single(std::string_view text, const std::shared_ptr<const std::string>& file, int line, int column) {
        file_ = file;
        column_ = column;
        ZoneLines lines(text);
        ZoneEntry e;
        std::string error;
        while (lines.next(e, error)) {
            e.line += line - 1;
            if (error.empty()) record(e);
            else fail(e, error);
        }
    }

  private:
    bool enter(const std::string& path, const Place& named_by) {
        std::string why;
        if (std::find(open_.begin(), open_.end(), path) != open_.end()) why = "includes itself";
        else if (open_.size() >= deepest)
            why = "is included deeper than " + std::to_string(deepest) + " files";
        else if (includes_++ > most_includes)
            why = "is one included file too many; at most " + std::to_string(most_includes);
        if (!why.empty()) zone_.problems().error(named_by, "`" + path + "` " + why);
        return why.empty();
    }

    void entries(std::string_view content) {
        ZoneLines lines(content);
        ZoneEntry e;
        std::string error;
        while (errors_ < most_errors && lines.next(e, error)) {
            if (!error.empty()) fail(e, error);
            else if (!e.indented && e.text.front() == '$') directive(e);
            else record(e);
        }
        if (errors_ >= most_errors)
            fail(e,
                 "more than " + std::to_string(most_errors) + " errors. The rest of this file is not read");
    }

    Place place_of(const ZoneEntry& e) const { return {*file_, e.line, column_}; }

    void fail(const ZoneEntry& e, std::string message) {
        ++errors_;
        if (const std::string odd = invisible_in(e.text); !odd.empty() && message.find(odd) == message.npos)
            message += "; the line has " + odd + ", which is invisible";
        zone_.problems().error(place_of(e), std::move(message));
    }

    void directive(const ZoneEntry& e) {
        std::string_view rest = e.text;
        const std::string word = upper(take_word(rest));
        if (word == "$GENERATE") return generate(e, rest);
        const std::string_view value = take_word(rest), more = take_word(rest);
        if (word == "$TTL") ttl(e, value);
        else if (word == "$ORIGIN") origin(e, value);
        else if (word == "$INCLUDE") return include(e, value, more);
        else {
            constexpr std::string_view known[] = {"$TTL", "$ORIGIN", "$INCLUDE", "$GENERATE"};
            return fail(e, "there is no directive " + with_nearest(word, known));
        }
        if (!more.empty()) fail(e, "nothing may stand behind `" + std::string(value) + "` of " + word);
    }

    void ttl(const ZoneEntry& e, std::string_view value) {
        if (auto t = parse_ttl(value)) default_ttl_ = *t;
        else fail(e, "$TTL must be a time such as 300 or 1h, but it is `" + std::string(value) + '`');
    }

    void origin(const ZoneEntry& e, std::string_view value) {
        std::string why;
        const auto name = parse_name(value, why, &origin_);
        if (!name)
            return fail(e, "$ORIGIN must be a domain name, but it is `" + std::string(value) + '`' +
                               (why.empty() ? "" : ", which " + why));
        set_origin(*name);
    }

    void set_origin(const Name& name) {
        origin_ = name;
        rdata_.set_origin(name);
    }

    /// Origin and owner are the includer's again afterwards (RFC 1035 section 5.1).
    void include(const ZoneEntry& e, std::string_view name, std::string_view at) {
        if (name.empty()) return fail(e, "$INCLUDE needs a file");
        const Name outer_origin = origin_, outer_owner = owner_;
        if (!at.empty()) origin(e, at);
        const auto path = std::filesystem::path(*file_).parent_path() / unquoted(name);
        if (!file(path.lexically_normal().string(), {*file_, e.line})) ++errors_;
        set_origin(outer_origin);
        owner_ = outer_owner;
    }

    /// One line for many records (BIND 9 Administrator Reference Manual, "$GENERATE").
    void generate(const ZoneEntry& e, std::string_view rest) {
        const std::string_view said = take_word(rest);
        const auto range = parse_range(said);
        if (!range)
            return fail(e, "$GENERATE needs a range such as 1-254 or 0-100/2, but it has `" +
                               std::string(said) + '`');
        generated_ += range->count();
        if (range->count() > most_generated || generated_ > most_generated_in_all)
            return fail(e, "$GENERATE would make " + std::to_string(range->count()) +
                               " records, and one line may make at most " + std::to_string(most_generated) +
                               ", and a zone " + std::to_string(most_generated_in_all));
        // No number is longer than the last one.
        generated_bytes_ +=
            range->count() * generated(trimmed(rest), range->last).value_or(std::string(rest)).size();
        if (generated_bytes_ > most_generated_mib << 20)
            return fail(e, "$GENERATE would make more than " + std::to_string(most_generated_mib) +
                               " MiB of text in this zone");
        ZoneEntry one{.line = e.line};
        const unsigned errors = errors_;
        for (std::uint64_t n = range->first; n <= range->last && errors_ == errors; n += range->step) {
            const auto text = generated(trimmed(rest), static_cast<std::uint32_t>(n));
            if (!text)
                return fail(
                    e, "$GENERATE needs $ or ${OFFSET,WIDTH,BASE} with a number that fits, but it has `" +
                           std::string(trimmed(rest)) + '`');
            one.text = *text;
            record(one);
        }
    }

    void record(const ZoneEntry& e) {
        if (e.text.find('\0') != e.text.npos) return fail(e, "this line has a zero byte");
        std::string_view rest = e.text;
        if (!e.indented && !owner(e, take_word(rest))) return;
        std::optional<std::uint32_t> ttl;
        std::string_view word = take_word(rest);
        if (word.starts_with("[AGE:"))
            word = take_word(rest);   // Windows' DNS server: when it was last refreshed
        for (int i = 0; i < 2; ++i) { // TTL and class, in either order
            if (!word.empty() && word.front() >= '0' && word.front() <= '9') {
                ttl = parse_ttl(word);
                if (!ttl) return fail(e, '`' + std::string(word) + "` is not a TTL such as 300 or 1h");
            } else if (const std::string u = upper(word); u == "CH" || u == "HS" || u == "CS") {
                return fail(e, "only class IN is served, and this record has `" + u + '`');
            } else if (u == "ANY" && upper(rest).find("TSIG") != rest.npos) {
                return; // dig prints the signature of a transfer below it
            } else if (u != "IN") {
                break;
            }
            word = take_word(rest);
        }
        data(e, word, rest, ttl);
    }

    bool owner(const ZoneEntry& e, std::string_view word) {
        std::string why;
        if (auto name = parse_name(word, why, &origin_)) {
            owner_ = std::move(*name);
            return true;
        }
        if (why.empty()) return fail(e, "`" + std::string(word) + "` is not a domain name"), false;
        const std::size_t before = zone_.problems().errors(); // earlier versions served it for nobody
        zone_.problems().fault(place_of(e), "`" + std::string(word) + "` " + why);
        errors_ += zone_.problems().errors() > before;
        return false;
    }

    void data(const ZoneEntry& e, std::string_view word, std::string_view rest,
              std::optional<std::uint32_t> said) {
        if (word.empty()) return fail(e, "a record type is missing");
        const auto type = record_type(word);
        if (!type) return unknown_type(e, upper(word));
        std::string error;
        const auto rdata = rdata_.read(*type, rest, error);
        if (!rdata) return fail(e, "the " + upper(word) + " record is wrong: " + error);
        if (!rdata_.unnoticed().empty() && !serve_all_the_same(e, *type, upper(word))) return;
        if (*type == rrtype::txt) quotes(e, trimmed(rest));
        for (const auto& name : rdata_.dotted()) dotted(e, name);
        const std::size_t before = zone_.problems().errors();
        zone_.add(owner_, *type, ttl_of(e, *type, *rdata, said), *rdata, file_, e.line, column_);
        errors_ += zone_.problems().errors() > before;
    }

    void unknown_type(const ZoneEntry& e, const std::string& word) {
        if (is_wins(word))
            return zone_.problems().warning(place_of(e),
                                            word + " records are Windows' own, so this one is passed over");
        for (const Foreign& f : foreign)
            if (f.type == word)
                return fail(e, word + ' ' + std::string(f.why) + ": " + instead_of_alias(owner_));
        fail(e, "there is no record type " + with_nearest(word, common_types()));
    }

    /// Tells what earlier versions did not notice, and served as well as it went. A SOA is needed, so a start
    /// goes on with that; false: the record is left out.
    bool serve_all_the_same(const ZoneEntry& e, std::uint16_t type, const std::string& word) {
        const std::size_t before = zone_.problems().errors();
        zone_.problems().fault(place_of(e), "the " + word + " record is wrong: " + rdata_.unnoticed());
        errors_ += zone_.problems().errors() > before;
        return type == rrtype::soa && !zone_.has(type);
    }

    void quotes(const ZoneEntry& e, std::string_view text) {
        if (const std::string mark = curly_quote(text); !mark.empty())
            zone_.problems().warning(
                place_of(e), mark +
                                 " is part of the text of this TXT record and holds no words together. Write "
                                 "straight quotes (\")");
    }

    void dotted(const ZoneEntry& e, const RdataReader::Dotted& name) {
        std::string why;
        const auto meant = parse_name(name.text, why, &origin_);
        using Use = DottedNames::Use;
        if (meant && zone_.dotted())
            zone_.dotted()->add(place_of(e), name.text, *meant, origin_,
                                name.mailbox ? Use::mailbox : Use::target);
    }

    /// $TTL's, else the last one that was stated (RFC 1035 section 5.1), else the SOA's minimum, as in BIND
    /// (RFC 2308 section 4 tells what it was).
    std::uint32_t ttl_of(const ZoneEntry& e, std::uint16_t type, std::span<const std::uint8_t> rdata,
                         std::optional<std::uint32_t> said) {
        if (said) return *(last_ttl_ = said);
        if (default_ttl_) return *default_ttl_;
        if (last_ttl_) {
            if (!std::exchange(ttl_told_, true))
                zone_.problems().warning(place_of(e),
                                         "there is no $TTL: a record without a TTL has the last one "
                                         "that was stated, here " +
                                             std::to_string(*last_ttl_));
            return *last_ttl_;
        }
        if (type != rrtype::soa || column_ > 0) return default_record_ttl;
        std::uint32_t minimum = 0;
        for (const std::uint8_t octet : rdata.last(4)) minimum = minimum << 8 | octet;
        default_ttl_ = std::min(minimum, longest_ttl);
        zone_.problems().warning(place_of(e),
                                 "there is no $TTL: records without a TTL have the SOA's minimum, " +
                                     std::to_string(*default_ttl_));
        return *default_ttl_;
    }

    ZoneBuilder& zone_;
    Name origin_, owner_;
    std::optional<std::uint32_t> default_ttl_, last_ttl_;
    bool ttl_told_ = false;
    std::uint64_t generated_ = 0, generated_bytes_ = 0;
    RdataReader rdata_;
    std::shared_ptr<const std::string> file_;
    std::vector<std::string> open_;
    unsigned includes_ = 0, errors_ = 0;
    int column_ = 0;
};

} // namespace

bool read_zone_file(const std::string& file, const Place& named_by, ZoneBuilder& zone) {
    return ZoneReader(zone).file(file, named_by);
}

void read_record_line(std::string_view text, const std::shared_ptr<const std::string>& file, int line,
                      int column, ZoneBuilder& zone) {
    ZoneReader(zone).single(text, file, line, column);
}

} // namespace fairway::load
