// What is wrong with an input: every problem, each with its place and, where there is one, the nearest valid
// word.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fairway {

/// Where something stands in a file. Lines and columns count from 1; 0 means unknown.
struct Place {
    std::string file;
    int line = 0;
    int column = 0;
    std::string to_string() const; ///< "fairway.yaml:12:5", as far as known
};

struct Diagnostic {
    enum class Severity {
        error,
        warning,
        left_out, ///< a fault whose part is missing from what was read
        unsafe    ///< a setting that is read whole, but would harm clients or data
    };
    Severity severity = Severity::error;
    Place place;
    std::string message;
    std::string to_string() const; ///< "fairway.yaml:12:5: error: ..."
};

/// Collects problems instead of stopping at the first one.
class Diagnostics {
  public:
    /// What a fault does that earlier versions did not notice. `refuse`: it is an error, for check-config and
    /// a reload. `leave_out`: the part at fault is left out and the rest is read, so that what started
    /// yesterday starts today; whoever starts with it raises a critical alarm for each.
    enum class Faults { refuse, leave_out };

    explicit Diagnostics(Faults faults = Faults::refuse) : faults_(faults) {}

    void error(Place where, std::string message);
    void warning(Place where, std::string message);
    /// A fault that earlier versions did not notice. The caller leaves its part out, whatever the mode.
    void fault(Place where, std::string message);
    /// A valid setting that would harm clients or data. The message names the line to add. It is no error
    /// while the file is read, so the caller continues with the safest behavior that still answers. load()
    /// then refuses the file, except at a start.
    void unsafe(Place where, std::string message);
    Faults faults() const { return faults_; }
    bool ok() const { return errors_ == 0; }
    std::size_t errors() const { return errors_; }
    std::span<const Diagnostic> all() const { return list_; }
    std::string to_string() const; ///< one line each

  private:
    Faults faults_;
    std::vector<Diagnostic> list_;
    std::size_t errors_ = 0;
};

/// The candidate at the smallest edit distance, or empty if none is near enough to be meant (a third of the
/// word).
std::string_view nearest(std::string_view word, std::span<const std::string_view> candidates);

} // namespace fairway
