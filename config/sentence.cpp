#include "config/sentence.hpp"

#include <algorithm>
#include <cmath>
#include <unordered_set>

namespace fairway {

namespace {

/// The words with which Fairway's own clauses begin. Any other word may be a name that the user chose, so
/// those that are common as names (primary, backup, web) are absent.
constexpr std::string_view opening_words =
    " a account add address after aliases all an another answers any application as at automatic await"
    " awaiting below between both brokers but by cannot catch certificate changed changes checks clients"
    " commits compare compressed connection continents coordinates correct credentials database datacenter"
    " degraded deleted did differs does down drill each ended endpoint epoch every everybody everything exit"
    " expected expired failback failed failover fails faster fence fenced fewer file first fix for forced"
    " give has held hexadecimal if in includes internal invalid is it its just keeps killed latitude limit"
    " line lists loaded malformed measurement measurements merge missing more most move name names nearly"
    " needs negative neither network no nobody nodes none not nothing of one only orderly other others out"
    " parameter partial partitions partly passes pending permission planned preflight prepare probes"
    " problems process promote promoted querying quorum reads reason record refused rejoin remote remove"
    " renew replicas replication reports requests requirements response restore retry role routing runs"
    " secondaries see seen select service services serving set signatures simulated since something specify"
    " split starts state still stop strict such switch switches switching switchover the their then there"
    " they this timed to too traffic two under unexpected unfence unhealthy unknown unreachable until use"
    " was weight weights will with without writes"
    " three four five six seven eight nine ";

bool is_opening_word(std::string_view word) {
    static const auto words = [] {
        std::unordered_set<std::string_view> all;
        for (std::size_t at = 1, end = 0; at < opening_words.size(); at = end + 1) {
            end = opening_words.find(' ', at);
            all.insert(opening_words.substr(at, end - at));
        }
        return all;
    }();
    return words.contains(word);
}

/// Tells the datacenters `a` and `no` from the English words.
bool follows_a_name(std::string_view rest) {
    constexpr std::string_view words =
        " and can cannot could does gets has holds is needs or reports serves stays takes was will would ";
    return !rest.empty() && words.find(std::string(rest.substr(0, rest.find(' ', 1))) + ' ') != words.npos;
}

} // namespace

std::string with_capital(std::string text) {
    const std::size_t space = std::min(text.find(' '), text.size());
    const std::size_t end =
        space > 1 && (text[space - 1] == ',' || text[space - 1] == ':') ? space - 1 : space;
    const std::string_view rest = std::string_view(text).substr(space);
    const bool target = rest.size() > 1 && rest[1] >= '0' && rest[1] <= '9';
    const bool subject = end <= 2 && !text.starts_with("it ") && (end < space || follows_a_name(rest));
    if (end > 0 && !target && !subject && is_opening_word(std::string_view(text).substr(0, end)))
        text.front() = static_cast<char>(text.front() - 'a' + 'A');
    return text;
}

std::string as_sentence(const std::string& clause) {
    if (clause.empty() || clause.ends_with('.') || clause.ends_with(':')) return clause;
    const std::size_t last = clause.rfind(". ");
    const bool command = clause.find("fairwayctl ", last == clause.npos ? 0 : last) != clause.npos;
    std::string text;
    text.reserve(clause.size() + 1);
    text = with_capital(std::move(text.append(clause)));
    if (!command) text += '.';
    return text;
}

std::string listed(const std::vector<std::string>& names, const std::string& conjunction) {
    std::string text;
    for (std::size_t i = 0; i < names.size(); ++i)
        text += (i == 0 ? "" : i + 1 == names.size() ? ' ' + conjunction + ' ' : ", ") + names[i];
    return text;
}

std::string percent(double part) { return std::to_string(std::lround(part * 100)) + "%"; }

void add_sentence(std::string& text, const std::string& clause) {
    if (!clause.empty()) text += (text.empty() ? "" : " ") + as_sentence(clause);
}

} // namespace fairway
