#!/usr/bin/env python3
"""The include rules of the tree: who may look at whom, and which library has its header where.

The two tables are the rule; ARCHITECTURE.md draws the picture. A breach is printed as file:line with the rule it breaks.
"""

import argparse
import pathlib
import re
import subprocess
import sys

# The layers of policies/service/, the lowest first. Each may use those before it, and the headers of the state.
LAYERS = [f"policies/service/{name}/" for name in ("overrides", "sites", "database", "start", "latch", "runbook", "watchers", "answer")]
STATE = [f"policies/service/{name}.hpp" for name in ("service", "stage", "decided", "lasting", "layout", "running_switch", "when")]
BELOW_SERVICE = ["config/*", "policies/*", "policies/health/", "policies/choose/", "policies/report/"]

# Folder: what it may include of the tree besides itself. The longest folder that fits a file is its folder.
# A name that ends in .hpp is that one header, one that ends in /* is what stands in that folder itself, all else is a folder
# with what is below it.
TREE = {
    "config/": [],
    "config/system/": ["config/*"],
    "config/json/": [],
    "config/load/": ["config/*", "config/system/"],
    "policies/": ["config/*"],
    "policies/report/": ["config/*", "policies/*"],
    "policies/health/": ["config/*", "policies/*", "policies/report/"],
    "policies/choose/": ["config/*", "policies/*"],
    "policies/zones/": ["config/*"],
    "policies/service/": BELOW_SERVICE + LAYERS,
    **{layer: BELOW_SERVICE + STATE + LAYERS[:n] for n, layer in enumerate(LAYERS)},
    "policies/engine/": ["config/*", "policies/*", "policies/health/", "policies/choose/", "policies/service/", "policies/zones/",
                         "policies/report/"],
    "policies/incidents/": ["config/*", "policies/*", "policies/report/", "policies/service/overrides/command_text.hpp",
                            "policies/service/overrides/overrides.hpp", "policies/service/when.hpp"],
    "policies/preview/": ["config/*", "policies/"],
    "policies/teams/": ["config/*", "policies/*", "policies/report/", "policies/preview/", "policies/choose/", "policies/service/overrides/"],
    "probes/async/": ["config/time.hpp"],
    "probes/": ["config/*", "config/json/value.hpp", "config/system/", "policies/observation.hpp", "probes/async/"],
    "dns/": ["config/*", "config/system/", "policies/answer_plan.hpp"],
    "daemon/base/": ["config/", "policies/*", "dns/server/sockets.hpp", "probes/async/"],
    "daemon/files/": ["config/", "policies/permissions.hpp", "policies/zones/keys.hpp", "dns/", "probes/", "daemon/base/"],
    "daemon/json/": ["config/", "policies/", "dns/", "probes/", "daemon/base/", "daemon/files/"],
    "daemon/log/": ["config/", "policies/", "daemon/base/", "daemon/json/"],
    "daemon/store/": ["config/", "policies/", "dns/", "probes/", "daemon/base/", "daemon/json/"],
    "daemon/client/": ["config/*", "config/system/", "probes/"],
    "daemon/hooks/": ["config/", "policies/", "probes/", "daemon/base/", "daemon/client/", "daemon/json/"],
    "daemon/cluster/": ["config/", "policies/", "dns/server/sockets.hpp", "probes/", "daemon/base/", "daemon/client/",
                        "daemon/controller/controller.hpp", "daemon/hooks/runner.hpp", "daemon/json/"],
    "daemon/kubernetes/": ["config/", "policies/", "probes/async/", "daemon/base/", "daemon/client/", "daemon/cluster/",
                           "daemon/controller/", "daemon/json/", "daemon/lifecycle/loader.hpp", "daemon/store/"],
    "daemon/upgrade/": ["config/", "policies/", "dns/server/sockets.hpp", "probes/", "daemon/base/", "daemon/client/", "daemon/json/"],
    "daemon/page/": ["config/", "policies/", "daemon/json/", "daemon/store/"],
    "daemon/report/": ["config/", "policies/", "daemon/base/", "daemon/json/", "daemon/store/journal_reader.hpp"],
    "daemon/http/": ["config/", "policies/", "dns/", "probes/", "daemon/"],
    "daemon/alerts/": ["config/", "policies/", "daemon/base/", "daemon/client/", "daemon/json/", "daemon/log/", "daemon/report/", "probes/async/"],
    "daemon/ctl/": ["config/", "policies/", "probes/uv_loop.hpp", "probes/worker.hpp", "daemon/base/", "daemon/client/",
                    "daemon/cluster/node_certificate.hpp", "daemon/files/", "daemon/json/"],
    "daemon/": ["config/", "policies/", "probes/", "dns/", "daemon/"],
    "tests/": ["config/", "policies/", "probes/", "dns/", "daemon/"],
}

# daemon/http/ is the edge: it calls the parts of the daemon, and only these may include it.
HTTP_USERS = ("daemon/http/", "daemon/daemon.cpp", "tests/")

# These see nothing but the standard library: no system calls, no clock, no library.
PURE = ["config/", "policies/"]
PURE_BUT = {
    ("config/address.cpp", "arpa/inet.h"),  # inet_pton and inet_ntop: text to octets and back, no system call
}

# Library: its headers, and where they may be included. Within each place they stand in one source file
# (with its header), or, where the place is marked with *, in a folder of glue. A place may also be one file.
LIBRARIES = {
    "brotli": (["brotli/"], ["probes/", "tests/ *"]),
    "c-ares": (["ares.h"], ["probes/"]),
    "cctz": (["cctz/"], ["config/load/"]),
    "CLI11": (["CLI/"], ["daemon/", "daemon/ctl/"]),
    "doctest": (["doctest/"], ["tests/ *"]),
    "fmt": (["fmt/"], ["daemon/ *", "daemon/ctl/ *"]),
    "ldns": (["ldns/"], ["config/load/", "probes/", "daemon/json/", "daemon/ctl/", "tests/ *"]),
    "libbson": (["bson/"], ["probes/"]),
    "libidn2": (["idn2.h"], ["config/load/"]),
    "libcurl": (["curl/"], ["config/encoding.cpp", "config/url.cpp", "probes/", "daemon/client/ *", "tests/ *"]),
    "libmaxminddb": (["maxminddb.h"], ["config/load/"]),
    "libmicrohttpd": (["microhttpd.h"], ["daemon/http/"]),
    "libpq": (["libpq-fe.h"], ["probes/"]),
    "libsystemd": (["systemd/"], ["daemon/base/"]),
    "libuv": (["uv.h"], ["probes/", "dns/", "tests/ *"]),
    "nlohmann-json": (["nlohmann/"], ["config/json/ *", "config/load/teams/json_tree.cpp", "daemon/json/ *", "daemon/http/", "daemon/ctl/ *", "tests/ *"]),
    "OpenSSL": (["openssl/"], ["config/encoding.cpp", "config/load/ *", "dns/ *", "probes/ *", "daemon/cluster/ *", "tests/ *"]),
    "PCRE2": (["pcre2.h"], ["config/load/", "probes/"]),
    "prometheus-cpp": (["prometheus/"], ["daemon/ *"]),
    "spdlog": (["spdlog/"], ["daemon/log/"]),
    "SQLite": (["sqlite3.h"], ["daemon/store/", "tests/ *"]),
    "yaml-cpp": (["yaml-cpp/"], ["config/load/ *", "tests/ *"]),
    "zlib": (["zlib.h"], ["probes/", "tests/ *"]),
}

SYSTEM = re.compile(r"(sys|netinet|arpa|linux|net)/|(unistd|dlfcn|elf|link|malloc|fcntl|poll|netdb|ifaddrs|pthread|signal|dirent|pwd|grp|spawn|syslog|"
                    r"strings|glob|fnmatch|errno|sched|termios|time|stdlib|string|stdio|math|limits|stdbool)\.h$")
STANDARD = re.compile(r"[a-z_0-9]+$")  # <vector>, <cstdint>: no slash, no suffix
INCLUDE = re.compile(r'\s*#\s*include\s+(?:"([^"]+)"|<([^>]+)>)')

COMMENT_OR_STRING = re.compile(r'"(?:\\.|[^"\\\n])*"|//.*')
DECLARATION = re.compile(r"^(?!using|static_assert)\w[\w:<>, *&]*[ &*](\w+)\(", re.M)  # A function begins in the first column.
MEMBER = re.compile(r"(?:^    (?!return)\w[\w:<>]* |^\w.*::)(\w+)\(", re.M)
CALL = re.compile(r"(?<![\w.>:])(?:policies::)?(\w+)\(")


def folder_of(path):
    return max((folder for folder in TREE if path.startswith(folder)), key=len, default=None)


def library_of(header):
    return next((name for name, (prefixes, _) in LIBRARIES.items() if any(header.startswith(p) for p in prefixes)), None)


def tree_breach(path, header):
    """Why `path` may not include `header` of the tree, or None."""
    folder = folder_of(path)
    if folder_of(header) is None or ".." in header:
        return f'"{header}" is no header of the tree by its path from the root'
    if header.startswith("daemon/http/") and not path.startswith(HTTP_USERS):
        return f"only {', '.join(HTTP_USERS)} may include {header}"
    if folder_of(header) == folder:
        return None
    for allowed in TREE[folder]:
        inside = allowed.endswith("/*") and header.rpartition("/")[0] == allowed[:-2]
        if header == allowed or inside or allowed.endswith("/") and header.startswith(allowed):
            return None
    if folder in LAYERS and folder_of(header) in LAYERS:
        return f"{header} is in a higher layer"
    return f"{folder} may include {', '.join(TREE[folder]) or 'nothing of the tree'} besides itself, not {header}"


def foreign_breach(path, header, homes):
    """Why `path` may not include the foreign `header`, or None. `homes` collects where each library lives."""
    folder = folder_of(path)
    if STANDARD.match(header):
        return None
    library = library_of(header)
    if library is None and SYSTEM.match(header):
        impure = (folder in PURE or folder.startswith("policies/")) and (path, header) not in PURE_BUT
        return f"{folder} is pure and sees the standard library only, not <{header}>" if impure else None
    if library is None:
        return f"<{header}> belongs to no library of the table: add it, with the place where it may be included"
    for place in LIBRARIES[library][1]:
        name, _, glue = place.partition(" ")
        if name in (folder, path) or name == "tests/" and path.startswith(name):
            if not glue:
                homes.setdefault((library, name), {}).setdefault(path.rsplit(".", 1)[0], path)
            return None
    return f"{library} may be included in {', '.join(LIBRARIES[library][1])}, not in {folder}"


def upward_calls(texts):
    """service.hpp needs the types of all layers, and shows their functions with them. So the calls are checked, too."""
    rank = {folder: n for n, folder in enumerate([*LAYERS, "policies/service/"])}
    code = {path: COMMENT_OR_STRING.sub("", text) for path, text in texts.items() if folder_of(path) in rank}
    lowest = {}
    # A stage that a header of the state declares belongs to the layer that defines it.
    stages = {name: (rank[folder_of(path)], path) for path in code if folder_of(path) in LAYERS
              for name in DECLARATION.findall(code[path]) if name.startswith("judge_")}
    for path in (path for path in code if path.endswith(".hpp")):
        for name in DECLARATION.findall(code[path]):
            home = stages.get(name, (-1, path)) if path in STATE else (rank[folder_of(path)], path)
            lowest[name] = min(lowest.get(name, home), home)
    for path in code:
        own = set(DECLARATION.findall(code[path]) + MEMBER.findall(code[path]))
        for number, line in enumerate(code[path].splitlines(), 1):
            for name in set(CALL.findall(line)) & lowest.keys() - own:
                if lowest[name][0] > rank[folder_of(path)]:
                    yield f"{path}:{number}: {name}() of {lowest[name][1]} is in a higher layer"


def sources(root):
    listed = subprocess.run(["git", "-C", root, "ls-files", "-co", "--exclude-standard", "*.cpp", "*.hpp"], capture_output=True, text=True)
    files = listed.stdout.split() if listed.returncode == 0 else [
        str(p.relative_to(root)) for top in TREE for p in (root / top).rglob("*.?pp")]
    return sorted({f for f in files if folder_of(f) and (root / f).exists()})


def breaches(root):
    homes, found, seen = {}, [], 0
    texts = {path: (root / path).read_text() for path in sources(root)}
    for path, text in texts.items():
        for number, line in enumerate(text.splitlines(), 1):
            match = INCLUDE.match(line)
            if not match:
                continue
            seen += 1
            own, foreign = match.groups()
            problem = tree_breach(path, own) if own else foreign_breach(path, foreign, homes)
            if problem:
                found.append(f"{path}:{number}: {problem}")
    for (library, place), files in sorted(homes.items()):
        if len(files) > 1:
            found.append(f"{place}: {library} is included by {', '.join(sorted(files.values()))}: a library has one source file, or a folder of glue")
    return found + list(upward_calls(texts)), seen


def main():
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    root = pathlib.Path(__file__).resolve().parents[1]
    found, seen = breaches(root)
    print("\n".join(found))
    if seen == 0:
        found.append("no #include was found at all")
        print(found[-1])
    print(f"[stories] {0 if found else 1} passed, {1 if found else 0} failed")
    print(f"{seen} includes looked at, {len(found)} against the rules", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
