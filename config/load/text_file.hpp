// The texts that a configuration is made of: itself, what it includes, zone files, lists of clients.
//
// Whoever reads them for others must neither wait for a pipe nor take in an endless file, so they are regular
// files (links are followed) of a stated size. A thread may say where its texts come from, as long as a
// Reading lives: `fairwayctl check-config` keeps what it has read and sends it to the daemon, which reads
// that and opens no file in its place.
#pragma once

#include "config/diagnostics.hpp"
#include "config/load/user.hpp"
#include "config/system/text_file.hpp"

#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace fairway::load {

/// By absolute path.
using Texts = std::map<std::string, std::string>;

struct TextSource {
    bool any_kind = false;        ///< pipes, too: nobody but the one who named them waits
    Texts* keep = nullptr;        ///< gets what is read, and has what need not be read any more
    const Texts* given = nullptr; ///< is read in place of files
    std::string
        below{}; ///< other files that are named are looked for in this directory only; empty: anywhere
    std::optional<User> judge{}; ///< by whose rights files are judged that are not read here; none: our own
    std::vector<std::string>* unjudged = nullptr; ///< gets those that we may not look at, and others may
    bool without_latency_map = false;             ///< `clients.latency` is ignored
    bool for_any_host = false;                    ///< the file may be meant for another machine
    std::size_t yaml_tokens = std::numeric_limits<std::size_t>::max(); ///< that all files may have together
};

/// While it lives, this thread reads from there.
class Reading {
  public:
    explicit Reading(TextSource source);
    ~Reading();
    Reading(const Reading&) = delete;

  private:
    TextSource outer_;
};

/// What it holds, octet by octet; nothing, and `why` says why: "Permission denied", "it is no regular file".
std::optional<std::string> read_text(const std::string& file, std::string& why);
/// The same as whatever program saved it meant it. A file that is not there is reported where it is named,
/// one that is no text at itself.
std::optional<std::string> text_at(const std::string& file, const Place& named_by, Diagnostics& problems);

/// The same of a secret, which is read at its own place only. Nothing without a `why`: who reads may not look
/// at it, which says nothing about the daemon.
std::optional<std::string> secret_text(const std::string& file, std::string& why);
/// Why a file that only others open could not be read; empty: it could, or who asks cannot tell.
std::string closed(const std::string& file);
/// The same for a program that is to be run, of which `fault` says what is wrong.
std::string closed_program(const std::string& file,
                           const std::function<std::string(const std::string&)>& fault);
bool reads_latency_map(); ///< see TextSource
bool is_for_any_host();   ///< likewise
/// Deducts from TextSource::yaml_tokens. Returns false if they do not suffice.
bool take_yaml_tokens(std::size_t count);
/// Whether this thread says of other files that they are there.
bool may_look_for(const std::string& file);

/// What a pattern such as "services/*.yaml" matches, in order.
std::vector<std::string> matching(const std::string& pattern);

} // namespace fairway::load
