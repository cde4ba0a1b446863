// From a configuration file to a Model. Called by whoever starts or reloads; may block on files.
#pragma once

#include "config/diagnostics.hpp"
#include "config/difference.hpp"
#include "config/load/kubernetes/joined.hpp"
#include "config/model.hpp"
#include "config/web_settings.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace fairway::load {

class Source;

/// The whole model, or null if there is any error. Every problem is reported, in the order of the files'
/// lines. Keys are described by keys() in config/load/schema.hpp. `written` gets what the files say,
/// `web` what is of no interest but to the HTTP servers.
///
/// With `Diagnostics problems(Diagnostics::Faults::leave_out)`, as at a start, faults that earlier versions
/// did not notice do not refuse it: the smallest part at fault (a record, a branch) is left out of the model,
/// and `problems` has each with Severity::left_out and its line. An unsafe setting does not refuse it either.
///
/// `joins` are the requests of Kubernetes objects (config/load/kubernetes/joined.hpp); null: those in the state directory.
/// `kept` gets what binds later requests to this configuration. If it has that of an earlier one, GeoIP databases
/// that have not changed since are not read again.
std::shared_ptr<Model> load(const std::filesystem::path& file, Diagnostics& problems,
                            Written* written = nullptr, WebSettings* web = nullptr,
                            std::shared_ptr<Source>* kept = nullptr, const std::vector<Join>* joins = nullptr);

} // namespace fairway::load
