// The daemon at the other end of its control socket, or of remote control. No request is ever repeated.
#pragma once

#include "config/encoding.hpp"
#include "daemon/json/value.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace fairway::ctl {

struct Answer {
    bool reached = false;
    bool misdirected = false; ///< nobody was asked: the way there is not whole, `text` says what is missing
    int status = 0;           ///< HTTP's
    std::string text;         ///< the body, or why nobody was reached
    daemon::JsonValue body;
    bool ok() const { return reached && status == 200; }
};

/// Where the daemon is: by its Unix socket, or, where there is a URL, by remote control.
struct Way {
    std::string socket;
    std::string url;        ///< "https://fairway.example.com:9554"
    std::string token_file; ///< its first line is our token
    std::string ca_file;    ///< PEM, of whom its certificate is believed; empty: the system's
};

class Client {
  public:
    using Patience = std::chrono::seconds;
    static constexpr Patience usual{10};  ///< twice what the daemon gives its control thread to answer in
    static constexpr Patience reload{90}; ///< the daemon reads the largest configuration for a minute at most

    explicit Client(Way way) : way_(std::move(way)) {}
    Answer get(const std::string& path, Patience patience = usual);
    /// The daemon's report. Unless it is `detailed`, it is the summary of daemon::StatusView.
    Answer status(bool detailed);
    Answer post(const std::string& path, const std::string& json, Patience patience = usual);
    /// Calls `tick` some times a second, and tells it whether the event stream at `path` has said something
    /// since, until the stream ends or `tick` says false. Why nobody was reached; empty: the stream has
    /// ended.
    std::string follow(const std::string& path, const std::function<bool(bool news)>& tick);
    const std::string& place() const { return way_.url.empty() ? way_.socket : way_.url; }
    bool remote() const { return !way_.url.empty(); }
    bool has_reached() const {
        return has_reached_;
    } ///< the daemon has responded, and has not refused the token

  private:
    Answer noted(Answer answer);

    Way way_;
    bool has_reached_ = false;
};

} // namespace fairway::ctl
