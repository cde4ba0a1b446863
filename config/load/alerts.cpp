// alerts: whom alarms and transitions are told.
#include "config/load/binding.hpp"
#include "config/load/secret_file.hpp"
#include "config/url.hpp"

namespace fairway::load {
namespace {

bool is_web(std::string_view text) {
    const std::optional<Url> url = Url::parse(text);
    return url && !url->has_user;
}

/// A URL, or {url, token, ca}.
void read_target(const Node& n, const std::string& path, std::vector<AlertTarget>& out, Binding& b) {
    const Mapping m(n, path, b.problems, "url");
    AlertTarget t;
    if (!m.read("url", t.url)) return;
    if (!is_web(t.url)) // which is not quoted: it is a secret, nearly right as it may be
        return b.problems.error(m.get("url")->place(),
                                "the URL in `" + path.substr(0, path.rfind('.')) + "` must be http://HOST... or "
                                 "https://HOST..., without a user, a password or spaces");
    read_secret_file(m, "token", t.token_file);
    read_file(m, "ca", t.ca_file);
    using enum AlertTarget::Format;
    if (path.starts_with("alerts.webhooks"))
        m.choose("format", t.format, {{"transitions", transitions}, {"incidents", incidents}});
    if (!t.token_file.empty() && !Url::parse(t.url).value_or(Url{}).is_confidential())
        return b.problems.error(m.place_of("token"),
                                "`token` is a secret, so the URL must begin with https://");
    out.push_back(std::move(t));
}

void read_targets(const Mapping& m, std::string_view key, std::vector<AlertTarget>& out, Binding& b) {
    constexpr std::size_t most = 8; // each has a thread
    const Node* n = m.get(key);
    if (!n) return;
    const std::string path = "alerts." + std::string(key) + ".[]";
    if (!n->is_sequence()) return read_target(*n, path, out, b);
    for (const Node& item : n->items) read_target(item, path, out, b);
    if (out.size() > most)
        b.problems.error(n->place(), "`" + std::string(key) + "` may have at most " + std::to_string(most) + " entries");
}

} // namespace

void read_alerts(const Mapping& m, Binding& b) {
    read_targets(m, "alertmanager", b.model.alerts.alertmanagers, b);
    read_targets(m, "webhooks", b.model.alerts.webhooks, b);
    m.read("repeat", b.model.alerts.repeat);
    m.read("heartbeat", b.model.alerts.heartbeat);
    std::string& url = b.model.alerts.status_url;
    if (!m.read("status_url", url)) return;
    if (!is_web(url) || url.find_first_of("?# \t\n<>\"|") != url.npos)
        return b.problems.error(m.place_of("status_url"),
                                "`status_url` must be http://HOST[/PREFIX] or https://HOST[/PREFIX], without a "
                                "user, a password, a query or spaces");
    if (!url.ends_with('/')) url += '/';
}

} // namespace fairway::load
