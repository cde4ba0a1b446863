// Splits an endless answer into lines. The watches of etcd and of Kubernetes send one JSON object a line.
#pragma once

#include <string>
#include <string_view>

namespace fairway::daemon {

/// Gives each complete line of `text` to `take`, and leaves the incomplete rest in `text`. The last `added`
/// bytes are new since the call before. Returns false as soon as `take` does.
template<class Take> bool take_lines(std::string& text, std::size_t added, Take take) {
    std::size_t at = 0;
    for (auto end = text.find('\n', text.size() - added); end != text.npos; end = text.find('\n', at)) {
        if (!take(std::string_view(text).substr(at, end - at))) return false;
        at = end + 1;
    }
    text.erase(0, at);
    return true;
}

} // namespace fairway::daemon
