// A request to the API server of a cluster, and its answer as it comes in. libcurl stands behind it here and
// in cluster_watch.cpp, whose thread it belongs to.
#pragma once

#include "config/kubernetes.hpp"
#include "daemon/kubernetes/feed.hpp"

#include <curl/curl.h>

#include <string>

namespace fairway::daemon {

class Call {
  public:
    Call(const KubernetesCluster& cluster, Feed& feed);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    Feed& feed() { return feed_; }
    CURL* handle() const { return easy_; }
    bool running() const { return running_; }
    /// Prepares what the feed asks next. False: it cannot be asked, and the feed knows why.
    bool begin(Instant now);
    void end(CURLcode code, Instant now);
    /// Looks whether a watch has been granted. False: not even the head of an answer has come, and none will.
    bool review(Instant now);

  private:
    static std::size_t take(char* from, std::size_t size, std::size_t n, void* self);
    static void set_pem(CURL* easy, CURLoption file, CURLoption blob, const Pem& pem);
    void set_url();
    bool take(std::string_view part);
    std::string token(std::string& why) const;
    long status() const;

    const KubernetesCluster& cluster_;
    Feed& feed_;
    CURL* easy_ = curl_easy_init();
    curl_slist *headers_ = nullptr, *connect_to_ = nullptr;
    bool running_ = false, watches_ = false;
    Instant begun_{};
    std::string text_; ///< of a watch what has no line end yet; else the whole answer
};

} // namespace fairway::daemon
