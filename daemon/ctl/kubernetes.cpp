// kubernetes: what a person has to say about the clusters that are watched.
#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

namespace {

int run_kubernetes(Context& c) {
    if (c.text("what") == "accept") return post_command(c, "kubernetes-accept", {.handled = {"what"}});
    return complain(c, "There is no kubernetes " + c.text("what") + ". Use kubernetes accept.");
}

} // namespace

Command kubernetes() {
    using enum Argument::Kind;
    return {"kubernetes",
            "Confirm the deletion of objects in a Kubernetes cluster.",
            {{positional, "what",
              "The action: accept confirms the deletions, and releases the addresses of the deleted objects.",
              true},
             {positional, "datacenter", "The datacenter of the cluster.", true},
             optional_reason()},
            run_kubernetes};
}

} // namespace fairway::ctl
