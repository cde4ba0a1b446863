// A text of any size that all nodes share, in their shared store.
//
// An etcd takes 1.5 MiB at a time (--max-request-bytes), so a text has parts, and an entry that says which
// ones count: NAME is "GENERATION PARTS", and NAME/GENERATION/I a part. The parts are written first. So
// everybody reads the old text or the new one, also after a writer that has died half way.
//
// For threads that may wait.
#pragma once

#include "daemon/cluster/shared_store.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace fairway::daemon {

class SharedText {
  public:
    static constexpr std::size_t part = std::size_t{1} << 20;

    /// A question to the store, asked in the control loop, perhaps when nobody waits any more: it owns what
    /// it uses.
    using Question = std::function<void(SharedStore&, SharedStore::Done)>;
    using Ask = std::function<SharedStore::Answer(Question)>; ///< waits for its answer

    SharedText(std::string name, Ask ask) : name_(std::move(name)), ask_(std::move(ask)) {}

    using Entries = std::map<std::string, SharedStore::Entry>; ///< by key
    /// The text that `head` names. Nothing: `entries` lack one of its parts.
    static std::optional<std::string> assemble(const SharedStore::Entry& head, const Entries& entries);

    /// Reads it as it is now. False: problem() says why.
    bool read();
    const std::string& problem() const { return problem_; }
    const std::string& text() const { return text_; }
    bool there() const { return head_ != 0; } ///< it has ever been written
    /// Replaces what was read last. False: somebody else was faster, or the store does not answer.
    bool write(const std::string& text);

  private:
    bool put(std::vector<SharedStore::Write> all);
    const std::string name_;
    const Ask ask_;
    Entries parts_;          ///< all that there are
    std::uint64_t head_ = 0; ///< Entry::changed of the entry
    std::string text_, problem_;
};

} // namespace fairway::daemon
