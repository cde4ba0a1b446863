// The graph of answers and health over time, as SVG.
//
// Horizontal positions are percentages and vertical ones are pixels, so the graph fills any width and its
// text keeps its size. Each datacenter and each state has a pattern as well as a color.
#include "config/counted.hpp"
#include "daemon/page/status.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace fairway::daemon::page {

namespace {

constexpr int plot_top = 16, plot_bottom = 136, label_line = 152, mark_line = 170, plot_height = 182;
constexpr std::size_t site_styles = 8; ///< style.css has as many colors.
constexpr std::array<std::string_view, site_health_states> health_words{"unknown", "healthy", "degraded",
                                                                        "down", "taken out"};
constexpr std::array<std::string_view, site_health_states> health_ids{"unknown", "healthy", "degraded",
                                                                      "down", "out"};
/// The order in which the states are listed, and painted over each other.
constexpr std::array listed_health{SiteHealth::healthy, SiteHealth::unknown, SiteHealth::taken_out,
                                   SiteHealth::degraded, SiteHealth::down};

std::string decimal(double value, const char* format = "%.2f") {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), format, value); // NOLINT(cert-err33-c): it is long enough
    return text.data();
}

/// "0.25", "340", "12.5k", "1.2M".
std::string short_number(double n) {
    if (n >= 999'500) return decimal(n / 1e6, "%.3g") + "M";
    return n >= 999.5 ? decimal(n / 1e3, "%.3g") + "k" : decimal(n, "%.3g");
}

/// "1,234,567".
std::string with_commas(std::uint64_t n) {
    std::string text = std::to_string(n);
    for (std::size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, ",");
    return text;
}

/// The next of 1, 2, 4, 6, 8 and 10 times a power of ten, so that its half is a round number, too.
double round_limit(double n) {
    const double power = std::pow(10, std::floor(std::log10(n)));
    for (const double factor : {1, 2, 4, 6, 8})
        if (n <= factor * power) return factor * power;
    return 10 * power;
}

std::string svg_pattern(const std::string& id, const std::string& css, std::string_view ink) {
    return "<pattern id=\"" + id + "\" class=\"" + css +
           R"(" width="6" height="6" patternUnits="userSpaceOnUse">)" + R"(<rect width="6" height="6"/>)" +
           (ink.empty() ? "" : "<path d=\"" + std::string(ink) + "\"/>") + "</pattern>";
}

/// Only `unknown` has diagonal lines.
std::string svg_patterns(std::size_t sites) {
    constexpr std::string_view dots = "M2 2h2v2H2z", rows = "M0 2h6v1H0z", bars = "M2 0h1v6H2z";
    constexpr std::array<std::string_view, site_styles> of_sites{
        "",           dots, bars, rows, "M0 2h6v1H0zM2 0h1v6H2z", "M0 0h3v3H0zM3 3h3v3H3z", "M1 2h4v1H1z",
        "M1 0h3v6H1z"};
    constexpr std::array<std::string_view, site_health_states> of_health{"M0 5l5-5h1L0 6zM5 6l1-1v1z", "",
                                                                         dots, "", "M1 0h2v6H1z"};
    std::string defs;
    for (std::size_t i = 0; i < std::min(sites, site_styles); ++i)
        defs += svg_pattern("site-" + std::to_string(i), "site-" + std::to_string(i), of_sites.at(i));
    for (std::size_t i = 0; i < site_health_states; ++i) {
        const std::string id = "is-" + std::string(health_ids.at(i));
        defs += svg_pattern(id, id, of_health.at(i));
    }
    return R"(<svg class="patterns" aria-hidden="true"><defs>)" + defs + "</defs></svg>";
}

std::string swatch(const std::string& pattern, bool thin = false) {
    return std::string(R"(<svg class="swatch" aria-hidden="true"><rect width="100%" )") +
           (thin ? R"(y="33%" height="34%")" : R"(height="100%")") + " fill=\"url(#" + pattern +
           ")\"/></svg>";
}

class GraphWriter {
  public:
    GraphWriter(const Facts& f, const std::string& first) : f_(f), t_(f.graph.traffic) {
        const auto& configured = f.report.datacenters;
        std::size_t others = configured.size();
        for (const Traffic::Site& site : t_.sites) {
            const auto found =
                std::ranges::find(configured, site.datacenter, &policies::DatacenterReport::name);
            rows_.push_back({&site, found == configured.end()
                                        ? others++
                                        : static_cast<std::size_t>(found - configured.begin())});
        }
        std::ranges::sort(rows_, {},
                          [&](const Row& r) { return std::pair(r.site->datacenter != first, r.number); });
        styles_ = others;
        find_unobserved();
    }

    std::string html() const {
        std::string rows, legend;
        for (const Row& row : rows_) rows += health_row(row);
        for (const SiteHealth health : listed_health) {
            const auto i = static_cast<std::size_t>(health);
            legend += "<span>" +
                      swatch("is-" + std::string(health_ids.at(i)), health == SiteHealth::healthy) +
                      std::string(health_words.at(i)) + "</span> ";
        }
        return svg_patterns(styles_) +
               R"(<svg class="plot" role="group" aria-label="Answers per second by datacenter" height=")" +
               std::to_string(plot_height) + "\">" + plot() + time_axis() + marks() +
               "</svg><ul class=\"health\">" + rows + "</ul><p class=\"legend\">" + legend +
               R"(<span><b aria-hidden="true">◆</b> switch</span> <span><b aria-hidden="true">▲</b> command</span></p>)";
    }

  private:
    struct Row {
        const Traffic::Site* site;
        std::size_t number; ///< Its place in the configuration, which gives it the same style on all pages.
        std::string pattern() const { return "site-" + std::to_string(number % site_styles); }
    };
    struct Column {
        WallTime since, until;
        std::vector<double> rates{}; ///< For each row, with those of the rows before it.
    };

    double x(WallTime t) const {
        return 100.0 * static_cast<double>((std::clamp(t, t_.since, t_.until) - t_.since).count()) /
               static_cast<double>(std::max<std::int64_t>((t_.until - t_.since).count(), 1));
    }

    /// A short outage stays visible in a long period.
    std::string box(WallTime since, WallTime until, double top, double height, const std::string& pattern,
                    const std::string& title = {}, double least_width = 0) const {
        const double width = std::max(x(until) - x(since), least_width);
        return "<rect x=\"" + decimal(std::min(x(since), 100 - width)) + "%\" width=\"" +
               decimal(width + 0.01) + "%\" y=\"" + decimal(top, "%.1f") + "\" height=\"" +
               decimal(height, "%.1f") + "\" fill=\"url(#" + pattern + ")\"" +
               (title.empty() ? "/>" : "><title>" + escape(title) + "</title></rect>");
    }

    /// The time in which the health of no datacenter is known.
    void find_unobserved() {
        std::vector<Traffic::Span> known;
        for (const Traffic::Site& site : t_.sites)
            std::ranges::copy_if(site.spans, std::back_inserter(known),
                                 [](const Traffic::Span& s) { return s.health != SiteHealth::unknown; });
        std::ranges::sort(known, {}, &Traffic::Span::since);
        known.push_back({t_.until, t_.until});
        WallTime covered = t_.since;
        for (const Traffic::Span& span : known) {
            if (span.since > covered) unobserved_.push_back({covered, span.since});
            covered = std::max(covered, span.until);
        }
    }

    /// The rates are those of the observed part of each column.
    std::vector<Column> columns() const {
        const auto merged =
            static_cast<std::size_t>(std::max<std::int64_t>(f_.graph.range->column / t_.step, 1));
        std::vector<Column> all;
        for (std::size_t step = 0; step < t_.steps; step += merged) {
            const WallTime start = t_.first_step + static_cast<std::int64_t>(step) * t_.step;
            Column c{start, std::min(start + static_cast<std::int64_t>(merged) * t_.step, t_.until)};
            auto observed = c.until - c.since;
            for (const Traffic::Span& gap : unobserved_)
                observed -= std::max(std::min(gap.until, c.until) - std::max(gap.since, c.since), 0ms);
            const double seconds = std::max(std::chrono::duration<double>(observed).count(), 1.0);
            double sum = 0;
            for (const Row& row : rows_) {
                for (std::size_t i = step; i < std::min(step + merged, t_.steps); ++i)
                    sum += static_cast<double>(row.site->answers[i]);
                c.rates.push_back(sum / seconds);
            }
            if (sum > 0) all.push_back(std::move(c));
        }
        return all;
    }

    std::string column_shapes(const Column& c, double limit) const {
        std::string title = policies::when(c.since, f_.report.at.wall), shapes;
        double below = 0;
        for (std::size_t i = 0; i < rows_.size(); below = c.rates[i++]) {
            if (c.rates[i] <= below) continue;
            const double scale = (plot_bottom - plot_top) / limit;
            shapes += box(c.since, c.until, plot_bottom - c.rates[i] * scale, (c.rates[i] - below) * scale,
                          rows_[i].pattern());
            title += "\n" + name_of(rows_[i]) + ": " + short_number(c.rates[i] - below) + "/s";
        }
        return "<g><title>" + escape(title) + "</title>" + shapes + "</g>";
    }

    std::string plot() const {
        const std::vector<Column> all = columns();
        double highest = 0;
        for (const Column& c : all) highest = std::max(highest, c.rates.back());
        const double limit = all.empty() ? 1 : round_limit(highest);
        std::string svg;
        for (const Column& c : all) svg += column_shapes(c, limit);
        for (const Traffic::Span& gap : visible(unobserved_, SiteHealth::unknown))
            svg += box(gap.since, gap.until, plot_top, plot_bottom - plot_top, "is-unknown",
                       "Not observed: " + period(gap));
        for (const int half : {0, 1, 2}) {
            const int y = plot_bottom - half * (plot_bottom - plot_top) / 2;
            svg += R"(<line x2="100%" y1=")" + std::to_string(y) + "\" y2=\"" + std::to_string(y) + "\"/>";
            if (half > 0 && !all.empty())
                svg += R"(<text x="2" y=")" + std::to_string(y - 4) + "\">" + short_number(limit * half / 2) +
                       "/s</text>";
        }
        if (all.empty()) svg += R"(<text class="time" x="50%" y="60">No answers in this period</text>)";
        return svg;
    }

    std::string time_axis() const {
        constexpr std::array months{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                    "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
        const auto every = f_.graph.range->label;
        std::string svg;
        for (WallTime t = t_.since - t_.since.time_since_epoch() % every + every; t < t_.until; t += every) {
            if (x(t) < 5 || x(t) > 95) continue;
            const std::chrono::year_month_day date{std::chrono::floor<std::chrono::days>(t)};
            const std::string at = decimal(x(t)) + "%";
            const std::string label =
                t.time_since_epoch() % 24h == 0ms
                    ? std::to_string(unsigned{date.day()}) + " " + months.at(unsigned{date.month()} - 1)
                    : to_string(t).substr(11, 5);
            svg += "<line x1=\"" + at + "\" x2=\"" + at + "\" y1=\"" + std::to_string(plot_bottom) +
                   "\" y2=\"" + std::to_string(plot_bottom + 4) + R"("/><text class="time" x=")" + at +
                   "\" y=\"" + std::to_string(label_line) + "\">" + label + "</text>";
        }
        return svg;
    }

    std::string marks() const {
        std::string svg;
        for (const EventMark& mark : f_.graph.marks) {
            const Event& e = mark.newest;
            std::string title = policies::when(e.since, f_.report.at.wall) + ": " + e.title;
            for (const std::string& part : {e.service, e.datacenter, e.to.empty() ? "" : "to " + e.to,
                                            e.who.empty() ? "" : "by " + e.who})
                if (!part.empty()) title += " " + part;
            if (mark.count > 1) title += ", and " + counted(mark.count - 1, "earlier event");
            svg += R"(<a class="event" href=")" + event_url(e) + "\" aria-label=\"" + escape(title) +
                   "\"><title>" + escape(title) + "</title><svg x=\"" + decimal(x(e.since)) + "%\" y=\"" +
                   std::to_string(mark_line) +
                   R"("><rect x="-10" y="-12" width="20" height="24"/><path d=")" +
                   (mark.has_switch ? "M0-7l6 7-6 7-6-7z" : "M0-6l6 11h-12z") + "\"/></svg></a>";
        }
        return svg;
    }

    /// Joins the spans of one state that could not be told apart, which bounds the size of the page.
    std::vector<Traffic::Span> visible(const std::vector<Traffic::Span>& spans, SiteHealth health) const {
        constexpr double least_distance = 0.4;
        std::vector<Traffic::Span> shown;
        for (const Traffic::Span& span : spans) {
            if (span.health != health) continue;
            const bool joins = !shown.empty() && x(span.since) - x(shown.back().until) < least_distance &&
                               x(span.since) - x(shown.back().since) < least_distance;
            if (joins) shown.back().until = span.until;
            else shown.push_back(span);
        }
        return shown;
    }

    std::string period(const Traffic::Span& span) const {
        return policies::when(span.since, f_.report.at.wall) + " to " +
               policies::when(span.until, f_.report.at.wall) + " (" + length(span.until - span.since) + ")";
    }

    static std::string name_of(const Row& row) {
        return row.site->datacenter.empty() ? "static addresses" : row.site->datacenter;
    }

    std::string health_row(const Row& row) const {
        const Traffic::Site& site = *row.site;
        const bool has_page = row.number < f_.report.datacenters.size();
        const std::string head = "<li><p><span class=\"name\">" + swatch(row.pattern()) +
                                 (has_page ? link("datacenter", site.datacenter) : escape(name_of(row))) +
                                 "</span> <span class=\"answers\">" + with_commas(site.total) +
                                 (site.total == 1 ? " answer (" : " answers (") + percents(t_.share(site)) +
                                 ")</span>";
        if (site.datacenter.empty()) return head + "</p></li>";
        std::string times, shapes;
        for (const SiteHealth health : listed_health) {
            const auto i = static_cast<std::size_t>(health);
            if (site.time.at(i) == Duration{}) continue;
            const std::string word(health_words.at(i)), id(health_ids.at(i));
            times += " <span class=\"" + id + "\">" + word + " " + length(site.time.at(i)) + "</span>";
            const bool thin = health == SiteHealth::healthy;
            for (const Traffic::Span& span : visible(site.spans, health))
                shapes += box(span.since, span.until, thin ? 4 : 0, thin ? 4 : 12, "is-" + id,
                              word + ": " + period(span), thin || health == SiteHealth::unknown ? 0.1 : 0.4);
        }
        return head + "<span class=\"times\">" + times +
               R"(</span></p><svg class="bar" height="12" role="img" aria-label="Health of )" +
               escape(site.datacenter) + " over time\">" + shapes + "</svg></li>";
    }

    const Facts& f_;
    const Traffic& t_;
    std::vector<Row> rows_; ///< From the bottom of the stack.
    std::size_t styles_ = 0;
    std::vector<Traffic::Span> unobserved_;
};

} // namespace

const GraphRange& graph_range(std::string_view id) {
    const auto* found = std::ranges::find(graph_ranges, id, &GraphRange::id);
    return found == graph_ranges.end() ? graph_ranges.front() : *found;
}

std::string graph(const Facts& f, const std::string& path, Parameters kept, const std::string& first) {
    if (f.graph.range == nullptr) return "";
    std::string links;
    kept.emplace_back("range", "");
    for (const GraphRange& range : graph_ranges) {
        kept.back().second = range.id;
        links += "<a href=\"" + url(path, kept) + "#traffic\"" +
                 (&range == f.graph.range ? " aria-current=\"true\">" : ">") + std::string(range.title) +
                 "</a> ";
    }
    const Traffic& t = f.graph.traffic;
    const std::string figures =
        url("/v1/traffic",
            {{"since", to_string(t.since)}, {"until", to_string(t.until)}, {"service", f.graph.service}});
    return section("traffic", "Traffic and health",
                   R"(<p class="ranges">)" + links + "</p>" +
                       (f.graph.problem.empty()
                            ? "<p class=\"note caption\">Answers of this name server (" + escape(f.node) +
                                  ") per second. Times are UTC. <a href=\"" + figures +
                                  "\">Figures as JSON</a></p>" + GraphWriter(f, first).html()
                            : "<p class=\"note caption\">" + escape(f.graph.problem) + "</p>"));
}

} // namespace fairway::daemon::page
