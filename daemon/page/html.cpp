#include "daemon/page/html.hpp"

#include "config/encoding.hpp"
#include "config/sentence.hpp"
#include "config/text.hpp"
#include "daemon/json/trailing_command.hpp"
#include "daemon/page/assets.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace fairway::daemon::page {

namespace {

std::string_view entity(char c) {
    switch (c) {
    case '&': return "&amp;";
    case '<': return "&lt;";
    case '>': return "&gt;";
    case '"': return "&quot;";
    case '\'': return "&#39;";
    default: return {};
    }
}

/// Two figures that matter: "40 s", "19 min", "3 h 20 min", "2 days".
std::string roughly(Duration d) {
    const auto hours = d / 1h;
    if (d < 1min) return std::to_string(d / 1s) + " s";
    if (d < 1h) return std::to_string(d / 1min) + " min";
    if (hours >= 48) return std::to_string(hours / 24) + " days";
    const auto minutes = d % 1h / 1min;
    return std::to_string(hours) + " h" + (minutes == 0 ? "" : " " + std::to_string(minutes) + " min");
}

std::string time(WallTime then, const std::string& words) {
    const std::string stamp = fairway::to_string(then);
    return "<time datetime=\"" + stamp + "\" title=\"" + stamp + "\">" + words + "</time>";
}

constexpr std::array<std::string_view, 4> moods{"idle", "good", "warn", "bad"}, signs{"○", "●", "▲", "✕"};

std::string_view of(Mood mood, const std::array<std::string_view, 4>& words) {
    return words.at(static_cast<std::size_t>(mood));
}

std::string nav(const Frame& f) {
    const auto item = [&](const char* path, const char* title) {
        return std::string("<a href=\"") + path + "\"" + (f.title == title ? " aria-current=\"page\"" : "") +
               ">" + title + "</a>";
    };
    return "<nav aria-label=\"Pages\">" + item("/", "Overview") + item("/timeline", "Timeline") + "</nav>";
}

} // namespace

std::string escape(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const std::string_view rest = text;
        const char32_t c = take_character(text);
        const std::string_view octets = rest.substr(0, rest.size() - text.size());
        const bool control = (c < ' ' && c != '\n' && c != '\t') || (c >= 0x7f && c < 0xa0);
        if (const auto name = entity(octets[0]); !name.empty()) out += name;
        else if (!control) out += presentable(octets, "\n\t");
        else
            for (std::size_t i = 0; i < octets.size(); ++i) append_character(out, no_character);
    }
    return out;
}

std::string link(std::string_view to, std::string_view name) {
    if (name.empty()) return "";
    return "<a href=\"/" + std::string(to) + "/" + percent_encode(name) + "\">" + escape(name) + "</a>";
}

std::string url(const std::string& path, const Parameters& parameters) {
    std::string query;
    for (const auto& [key, value] : parameters)
        if (!value.empty())
            query += (query.empty() ? "?" : "&amp;") + std::string(key) + "=" + percent_encode(value);
    return path + query;
}

std::string option(std::string_view value, std::string_view title, const std::string& chosen) {
    return "<option value=\"" + escape(value) + "\"" + (value == chosen ? " selected" : "") + ">" +
           escape(title) + "</option>";
}

std::string choice(const std::string& name, const std::string& title, std::set<std::string> all,
                   const std::string& chosen) {
    constexpr std::size_t most = 100;
    if (all.size() < 2 && chosen.empty()) return "";
    if (!chosen.empty()) all.insert(chosen);
    std::string control;
    if (all.size() > most) {
        control = "<input name=\"" + name + "\" value=\"" + escape(chosen) + "\">";
    } else {
        control = "<select name=\"" + name + "\">" + option("", "any", chosen);
        for (const auto& one : all) control += option(one, one, chosen);
        control += "</select>";
    }
    return "<label>" + title + control + "</label>";
}

std::string command(std::string_view text) {
    const std::string escaped = escape(text);
    std::string words;
    for (std::size_t begin = 0; begin <= escaped.size();) {
        const std::size_t end = std::min(escaped.find(' ', begin), escaped.size());
        const std::string word = escaped.substr(begin, end - begin);
        words += std::string(begin == 0 ? "" : " ") +
                 (word.starts_with('-') ? "<span class=\"option\">" : "<span>") + word + "</span>";
        begin = end + 1;
    }
    return "<span class=\"command\"><code>" + words +
           "</code><button type=\"button\" class=\"copy\" data-key=\"" + escaped + "\" aria-label=\"Copy " +
           escaped + "\">Copy</button></span>";
}

std::string message(const std::string& text) {
    const auto parts = split_trailing_command(text);
    return parts.command.empty() ? escape(text) : escape(parts.prose) + " " + command(parts.command);
}

std::string offers(const std::vector<Offer>& all) {
    std::string html;
    for (const Offer& o : all) html += " " + escape(with_capital(o.condition)) + ": " + command(o.command);
    return html;
}

std::string length(Duration d) {
    const auto seconds = std::chrono::round<std::chrono::seconds>(std::max(d, Duration{}));
    const auto two = [](std::int64_t large, const char* unit, std::int64_t small, const char* small_unit) {
        return std::to_string(large) + unit + (small == 0 ? "" : " " + std::to_string(small) + small_unit);
    };
    if (seconds == 0s) return "under 1 s";
    if (seconds < 1min) return std::to_string(seconds.count()) + " s";
    if (seconds < 1h) return two(seconds / 1min, " min", seconds % 1min / 1s, " s");
    if (seconds < 48h) return two(seconds / 1h, " h", seconds % 1h / 1min, " min");
    return two(seconds / 24h, " d", seconds % 24h / 1h, " h");
}

std::string banner(Mood mood, std::string_view headline, std::string_view details) {
    constexpr std::array<std::string_view, 4> labels{"No status", "Healthy", "Warning", "Critical"};
    // The outlines differ, so that the severity does not depend on seeing colours.
    constexpr std::array<std::string_view, 4> shapes{
        R"(<circle cx="12" cy="12" r="11"/><path class="mark" d="M7 12h10"/>)",
        R"(<circle cx="12" cy="12" r="11"/><path class="mark" d="M7 12.5l3.5 3.5 6.5-7.5"/>)",
        R"(<path d="M12 1l12 21.5H0z"/><path class="mark" d="M12 9v5.5M12 18.5v.1"/>)",
        R"(<path d="M7.5 1h9L23 7.5v9L16.5 23h-9L1 16.5v-9z"/><path class="mark" d="M8 8l8 8M16 8l-8 8"/>)"};
    return "<div class=\"headline " + std::string(of(mood, moods)) +
           R"("><svg viewBox="0 0 24 24" role="img" aria-label=")" + std::string(of(mood, labels)) + "\">" +
           std::string(of(mood, shapes)) + "</svg><div><h1>" + escape(headline) + "</h1>" +
           std::string(details) + "</div></div>";
}

std::string state(Mood mood, std::string_view word) {
    return "<span class=\"state " + std::string(of(mood, moods)) + "\"><span aria-hidden=\"true\">" +
           std::string(of(mood, signs)) + "</span>" + escape(word) + "</span>";
}

std::string ago(WallTime then, WallTime now) {
    if (then > now) return time(then, "in " + roughly(then - now));
    return time(then, now - then < 1s ? "just now" : roughly(now - then) + " ago");
}

std::string begun(WallTime then, WallTime now) {
    return time(then, policies::when(then, now) + " (" + roughly(std::max(now - then, 0ms)) + ")");
}

std::string since(WallTime then, WallTime now) { return "since " + begun(then, now); }

std::string until(WallTime then, WallTime now) {
    return time(then, "until " + policies::when(then, now) +
                          (then > now ? " (in " + roughly(then - now) + ")" : " (expired)"));
}

std::string percents(double part) { return std::to_string(std::lround(100 * part)) + "&nbsp;%"; }

std::string share(double part) {
    return "<span class=\"share\"><svg viewBox=\"0 0 100 6\" preserveAspectRatio=\"none\" "
           "aria-hidden=\"true\"><rect width=\"" +
           std::to_string(std::lround(100 * part)) + "\" height=\"6\"/></svg>" + percents(part) + "</span>";
}

std::string note_of_more(std::size_t all, std::size_t shown, const std::string& lists_all) {
    if (all <= shown) return "";
    return "<p class=\"note\">and " + std::to_string(all - shown) +
           " more. To list all: " + command(lists_all) + "</p>";
}

std::string Table::to_string(std::string_view if_empty) const {
    if (rows.empty()) return "<p class=\"note\">" + std::string(if_empty) + "</p>";
    std::string out = "<div class=\"wide\" role=\"region\" tabindex=\"0\" aria-label=\"" + escape(caption) +
                      "\"><table class=\"cards\" role=\"table\"><caption class=\"unseen\">" +
                      escape(caption) + "</caption><thead role=\"rowgroup\"><tr role=\"row\">";
    for (const auto& h : head) out += "<th scope=\"col\" role=\"columnheader\">" + h + "</th>";
    out += "</tr></thead><tbody role=\"rowgroup\">";
    for (const auto& row : rows) {
        out += "<tr role=\"row\">";
        for (std::size_t i = 0; i < row.size(); ++i) {
            std::string label; // of a heading that is a link, its words
            bool tag = false;
            for (const char c : head[i]) {
                if (c == '<') tag = true;
                if (!tag) label += c;
                if (c == '>') tag = false;
            }
            out += i == 0 ? "<th scope=\"row\" role=\"rowheader\">" + row[i] + "</th>"
                          : "<td role=\"cell\" data-label=\"" + label + "\"><div>" + row[i] + "</div></td>";
        }
        out += "</tr>";
    }
    return out + "</tbody></table></div>";
}

std::string section(std::string_view id, std::string_view title, std::string_view content) {
    const std::string name(id);
    return "<section id=\"" + name + "\" data-live aria-labelledby=\"" + name + "-title\"><h2 id=\"" + name +
           "-title\">" + std::string(title) + "</h2>" + std::string(content) + "</section>\n";
}

std::string document(const Frame& f, std::string_view main) {
    const std::string at = policies::when(f.at, f.at);
    // A report that is current is at most a second old.
    const bool stale = f.age > 5s;
    const std::string sign = stale ? "? " : f.mood > Mood::good ? std::string(of(f.mood, signs)) + " " : "";
    return std::string("<!DOCTYPE html>\n<html lang=\"en\"") + (stale ? " class=\"stale\"" : "") +
           "><head><meta charset=\"utf-8\">"
           "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
           "<meta name=\"color-scheme\" content=\"light dark\"><title>" +
           sign +
           escape(stale           ? "No contact"
                  : f.tab.empty() ? f.title
                                  : f.tab) +
           " - Fairway</title><link id=\"icon\" rel=\"icon\" href=\"/icon.svg?state=" +
           std::string(of(f.mood, moods)) +
           "\" type=\"image/svg+xml\">"
           "<link rel=\"stylesheet\" href=\"/style.css\"><noscript><meta http-equiv=\"refresh\" "
           "content=\"15\"></noscript>"
           "<script src=\"/live.js\" defer></script></head>\n<body>" +
           (stale
                ? R"(<p id="lost" class="lost" role="alert">The daemon has not responded since )" + at +
                      ". This page is out of date. On the name server, run: " +
                      command("systemctl status fairwayd") + "</p>"
                : R"(<noscript><p class="lost overdue">This page could not be reloaded, and is out of date.</p></noscript>)") +
           "<a class=\"skip\" href=\"#main\">Skip to "
           "content</a>"
           "<header class=\"top\"><a class=\"brand\" href=\"/\"><img src=\"/icon.svg\" alt=\"\">Fairway</a>" +
           nav(f) + "<p class=\"about\"><span>" + escape(f.node) +
           "</span><span id=\"at\" data-live><time datetime=\"" + fairway::to_string(f.at) +
           "\" data-age=\"" + std::to_string(f.age / 1ms) + "\">" +
           fairway::to_string(f.at).substr(0, 19).replace(10, 1, " ") +
           " UTC</time></span>"
           "<span id=\"live\" role=\"status\">not live</span></p></header>\n<main id=\"main\">" +
           std::string(main) +
           "</main>\n<p id=\"announcer\" class=\"unseen\" aria-live=\"polite\"></p><footer>DNS snapshot " +
           std::to_string(f.generation) +
           ". API: <a href=\"/v1/status\">status</a>, <a href=\"/v1/history\">history</a>, "
           "<a href=\"/metrics\">metrics</a>.</footer></body></html>\n";
}

std::string icon(std::string_view state) {
    std::string svg(icon_svg);
    for (const auto& [word, colour] : {std::pair("warn", "#e8a020"), std::pair("bad", "#e5342a")})
        if (state == word)
            svg.insert(svg.rfind("</svg>"), std::string("<circle cx=\"23\" cy=\"9\" r=\"8\" fill=\"") +
                                                colour + "\" stroke=\"#fff\" stroke-width=\"2\"/>");
    return svg;
}

} // namespace fairway::daemon::page
