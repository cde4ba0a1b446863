#include "daemon/cluster/etcd.hpp"

#include "config/system/text_file.hpp"
#include "daemon/json/etcd_words.hpp"
#include "probes/async/group.hpp"
#include "probes/async/slots.hpp"
#include "probes/async/wait.hpp"

#include <algorithm>
#include <list>
#include <utility>

namespace fairway::daemon {

namespace {

/// 2,000 latches and as many overrides are a megabyte.
constexpr std::size_t most_octets = std::size_t{32} << 20;

/// A watch is renewed before a firewall forgets its silent connection.
constexpr Duration watch_lasts = 4min;

bool wants_login(const client::Response& r) { return r.status == 400 || r.status == 401 || r.status == 403; }

/// etcd's own text. Errors that arise before a request reaches the gateway are plain text, not JSON.
std::string quotation(const client::Response& said) {
    constexpr std::size_t longest = 300;
    if (std::string text = etcd::problem(said.body); !text.empty()) return text;
    if (!said.problem.empty()) return said.problem;
    const std::string status = "HTTP " + std::to_string(said.status);
    if (said.status == 200) return status + " with a response that is not etcd's";
    std::string line = said.body.substr(0, std::min(said.body.find_first_of("\r\n"), longest));
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return line.empty() ? status : status + ": " + line;
}

/// Explains the errors that come from a limit of the gateway (etcd 3.4 to 3.6, embed/serve.go).
std::string explanation(const client::Response& said, const EtcdAccess& access) {
    if (said.status == 404)
        return " (the JSON gateway of etcd is off, as is the default with a configuration file before etcd "
               "3.5: set `enable-grpc-gateway: true` there)";
    if (said.status == 400 && said.body.starts_with("CommonName"))
        return " (the JSON gateway of etcd refuses a client certificate that has a common name: use one "
               "without a common name, and log in with `user` and `password_file`)";
    if (access.user.empty() && said.body.find("user name is empty") != said.body.npos)
        return " (etcd requires a login, and its JSON gateway takes none from a certificate: set `user` and "
               "`password_file`)";
    return {};
}

} // namespace

/// The part of the store that lives in the I/O thread.
class Etcd::Gateway {
  public:
    Gateway(const client::Context& context, EtcdAccess access, std::string root)
        : context_(context), access_(std::move(access)), root_(std::move(root)) {}

    void call(std::string path, std::string body, Done done) {
        calls_.spawn(call_and_reply(std::move(path), std::move(body), std::move(done)));
    }

    void watch(std::string prefix, std::function<void()> changed) {
        start(watches_.emplace_back(Watch{std::move(prefix), std::move(changed)}), {});
    }

    void check_members(std::function<void(Failing)> done) { calls_.spawn(check_and_reply(std::move(done))); }

  private:
    struct Watch {
        std::string prefix;
        std::function<void()> changed;
        Task<void> task{};
    };

    client::Request request(std::size_t member, const std::string& path, std::string body) const {
        // An expired certificate raises an alarm of its own, and is no reason to do without the records.
        client::Request r{.url = access_.endpoints[member] + path,
                          .body = std::move(body),
                          .headers = {"Content-Type: application/json"},
                          .trust = {.ca = {.file = access_.ca_file},
                                    .cert = {.file = access_.cert_file},
                                    .key = {.file = access_.key_file},
                                    .ignore_dates = true},
                          .reuse_connection = true,
                          .timeout = patience,
                          .size_limit = most_octets};
        if (!token_.empty()) r.headers.push_back("Authorization: " + token_);
        return r;
    }

    Task<client::Response> post(std::size_t member, std::string path, std::string body) {
        Task<client::Response> sending = session_.perform(request(member, path, std::move(body)));
        client::Response response = co_await sending;
        // A token contains the Raft index of its login, and etcd waits until it has applied that index
        // (auth/simple_token.go). So a restored etcd blocks on an old token instead of refusing it.
        if (!response.problem.empty() || response.status >= 500) token_.clear();
        co_return response;
    }

    /// Logs in where the member wants it: a token ends 300 s after its last use.
    Task<client::Response> ask_member(std::size_t member, std::string path, std::string body) {
        Task<client::Response> sending = post(member, path, body);
        client::Response response = co_await sending;
        if (!wants_login(response) || access_.user.empty()) co_return response;
        std::string why;
        const auto password = secret_in(access_.password_file, why);
        if (!password) {
            response = {.problem = access_.password_file + ": " + why};
            co_return response;
        }
        token_.clear();
        sending = post(member, "/v3/auth/authenticate", etcd::login(access_.user, *password));
        response = co_await sending;
        token_ = etcd::token(response.body);
        if (token_.empty()) co_return response;
        sending = post(member, path, body);
        response = co_await sending;
        co_return response;
    }

    /// A write is sent to one member only, unless that could not be reached: nobody knows whether one that
    /// gave no answer was carried out, and whoever asked reads first.
    Task<void> call_and_reply(std::string path, std::string body, Done done) {
        const Slots::Held held = co_await slots_.take();
        Answer answer;
        bool quoted = false; // a member's own error says more than that another member is unreachable
        for (std::size_t tried = 0; tried < access_.endpoints.size(); ++tried) {
            const std::size_t member = member_;
            Task<client::Response> asking = ask_member(member, path, body);
            const client::Response said = co_await asking;
            if (said.status == 200 && said.problem.empty() && read_reply(said.body, answer)) break;
            if (!quoted)
                answer.problem =
                    access_.endpoints[member] + ": " + quotation(said) + explanation(said, access_);
            quoted = quoted || said.status != 0;
            if (member == member_) next_member();
            if (path.ends_with("txn") && said.status != 0) break;
        }
        deliver(std::move(done), std::move(answer));
    }

    /// A range is linearizable, so a member that answers it, or refuses its login, is in touch with a
    /// majority. A failure costs the other requests neither their token nor their connections.
    Task<void> check_and_reply(std::function<void(Failing)> done) {
        Failing failing;
        for (std::size_t member = 0; member < access_.endpoints.size(); ++member) {
            Task<client::Response> sending =
                checks_.perform(request(member, "/v3/kv/range", etcd::range(root_ + "?", 0)));
            const client::Response said = co_await sending;
            const bool works = said.status == 200 ? etcd::reply(said.body).understood
                                                  : !access_.user.empty() && wants_login(said);
            if (!works) failing[access_.endpoints[member]] = quotation(said) + explanation(said, access_);
        }
        context_.reply(
            [done = std::move(done), all = std::move(failing)]() mutable { done(std::move(all)); });
    }

    bool read_reply(const std::string& json, Answer& answer) const {
        const etcd::Reply reply = etcd::reply(json);
        if (!reply.understood) return false;
        answer = {.written = reply.succeeded, .revision = reply.revision, .history = reply.cluster};
        for (const etcd::KeyValue& e : reply.all)
            if (e.key.starts_with(root_))
                answer.entries.push_back({e.key.substr(root_.size()), e.value, e.changed});
        return true;
    }

    void deliver(Done done, Answer answer) const {
        context_.reply([done = std::move(done), all = std::move(answer)]() mutable { done(std::move(all)); });
    }

    /// The watches reconnect even if there is only one member, since their connections may be dead as well.
    void next_member() {
        member_ = (member_ + 1) % access_.endpoints.size();
        for (Watch& w : watches_) start(w, patience);
    }

    void start(Watch& w, Duration delay) {
        w.task = keep_watching(w, delay);
        w.task.start();
    }

    /// It reports no failure: the reads find the same one, and choose the next member.
    Task<void> keep_watching(const Watch& w, Duration delay) {
        for (;; delay = patience) {
            co_await sleep(context_.loop, delay);
            // A watch without a valid token is cancelled within a status of 200, so a range logs in first.
            Task<client::Response> sending =
                ask_member(member_, "/v3/kv/range", etcd::range(w.prefix + "?", 0));
            const client::Response login = co_await sending;
            if (login.status != 200) continue;
            sending = session_.perform(watch_request(w));
            co_await sending;
        }
    }

    client::Request watch_request(const Watch& w) const {
        client::Request r = request(member_, "/v3/watch", etcd::watch(w.prefix));
        // Without this header a member that has lost its majority keeps a watch silent for ever.
        r.headers.emplace_back("Grpc-Metadata-hasleader: true");
        r.timeout = watch_lasts;
        r.on_line = [this, &w](std::string_view line) {
            context_.reply(w.changed);
            return etcd::watch_goes_on(line);
        };
        return r;
    }

    const client::Context context_;
    const EtcdAccess access_;
    const std::string root_;
    client::Session session_{context_}, checks_{context_};
    std::size_t member_ = 0; ///< that answered last
    std::string token_;
    Slots slots_{context_.loop, concurrent_calls};
    TaskGroup calls_{context_.loop};
    std::list<Watch> watches_;
};

Etcd::Etcd(client::Client& client, EtcdAccess access, const std::string& cluster)
    : root_("/fairway/" + cluster + "/1/"), gateway_(client, std::move(access), root_) {}
Etcd::~Etcd() = default;

void Etcd::read(std::string prefix, std::uint64_t after, Done done) {
    gateway_.post([body = etcd::range(root_ + prefix, after), done = std::move(done)](Gateway& g) mutable {
        g.call("/v3/kv/range", std::move(body), std::move(done));
    });
}

void Etcd::write(std::vector<Write> all, Done done) {
    std::vector<etcd::Put> puts;
    for (Write& w : all) puts.push_back({root_ + w.key, std::move(w.value), w.stood, w.stood != Write::any});
    gateway_.post([body = etcd::transaction(puts), done = std::move(done)](Gateway& g) mutable {
        g.call("/v3/kv/txn", std::move(body), std::move(done));
    });
}

void Etcd::check_members(std::function<void(Failing)> done) {
    gateway_.post([done = std::move(done)](Gateway& g) mutable { g.check_members(std::move(done)); });
}

void Etcd::watch(std::string prefix, std::function<void()> changed) {
    gateway_.post(
        [key = root_ + prefix, changed = std::move(changed)](Gateway& g) { g.watch(key, changed); });
}

} // namespace fairway::daemon
