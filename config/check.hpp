// A check is how to look at something; a probe spec is one thing to look at with it.
#pragma once

#include "config/address.hpp"
#include "config/check_kinds.hpp"
#include "config/time.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace fairway {

/// When to look and how much to believe. Reasons for the defaults are in the manual, fairway.yaml(5).
struct CheckTiming {
    Duration interval = 2s;   ///< start to start
    Duration timeout = 2s;    ///< of one probe, everything included
    Duration retest = 250ms;  ///< from a result below `fall` to the next look
    Duration hold_down = 30s; ///< unbroken passing before UP again
    unsigned fall = 3;        ///< failures in a row before DOWN
    unsigned rise = 5;        ///< passes in a row before UP
    /// The file sets `fall`, `timeout` or `retest`. They are deliberate tolerances, so probes never overlap.
    bool has_tolerance = false;
    bool operator==(const CheckTiming&) const = default;

    /// How long `fall` probes take that time out one after the other.
    Duration time_to_fall() const { return fall * timeout + (fall - 1) * retest; }
};

/// Probes that start at one address and port in a second. One thread can do no more (docs/performance.md).
inline constexpr int most_probes_of_a_target = 5000;

enum class Role : std::uint8_t { primary, standby };

/// What must hold of the facts a check yields (DESIGN's L1), and of how many of several targets (L6).
struct Requirements {
    enum class Of {
        reported,
        any,
        majority,
        all
    }; ///< `reported`: role if any has it, quorum if any reports it
    std::optional<Role> role;
    std::optional<Duration> max_lag;
    bool quorum = true; ///< only of kinds that report one
    Of of = Of::reported;
    bool operator==(const Requirements&) const = default;
};

struct Check {
    std::string name;
    CheckKind kind;
    std::optional<std::uint16_t> port; ///< unset: the kind's own
    CheckTiming timing;
    Requirements requirements;
    bool watch = false;              ///< keep a connection open; its end causes one immediate look
    std::vector<IpAddress> source{}; ///< where looks come from, at most one of each family; none: as routed
    std::optional<SocketAddress> proxy{}; ///< an HTTP proxy that connects in our place
    bool all_addresses =
        false; ///< of a target given by name: each is looked at, not the one that passed last
    bool proxy_protocol = false; ///< begin as a proxy does that stands in front of the target
    bool any_role = false;       ///< it says `role: any`: the service also works beside a standby
    std::optional<double> max_failure_rate{}; ///< 0 to 1; unset: the default (L2a)
    /// The password would be readable, and the file has not chosen that: the probes do not log in.
    bool withholds_password = false;
    /// The team that has written it through the API. Its probes are shared with no other owner, and are no
    /// evidence about a datacenter or about this node's network.
    std::string team{};
    bool operator==(const Check&) const = default;
};
using CheckPtr = std::shared_ptr<const Check>;

std::string_view kind_name(const CheckKind& kind); ///< "http", "https", "tcp", ...
/// Nothing: it needs to be given. 0: the kind needs none (icmp, exec, prometheus).
std::optional<std::uint16_t> default_port(const CheckKind& kind);

/// Which facts a kind can report. `lag`: one that says how much a switch would lose, so not that of a store
/// that agrees by consensus. `load`: how much there is to do, an agent by the part of its share it gives up.
struct Reports {
    bool role = false, quorum = false, lag = false, load = false;
};
Reports reports_of(const CheckKind& kind);

/// Whether Fairway itself reaches the target, and neither a program nor a third party reports on it.
bool probes_network(const CheckKind& kind);

/// Whether a service needs the primary of what this check probes. It does not if the followers of the store forward
/// writes, or if the check accepts a standby in so many words.
bool needs_primary(const Check& check);

/// Kinds of both tiers whose answers may be about our account, certificate or question.
bool depends_on_tier(const CheckKind& kind);

/// Whether the login of this kind puts the password itself on a connection without TLS.
bool sends_readable_password(const CheckKind& kind);
/// The same settings without a user and a password.
CheckKind without_login(CheckKind kind);

/// Whom a look pretends to ask for.
struct Asked {
    std::string host; ///< HTTP Host; empty for kinds without one
    std::string sni;  ///< the name sent and verified in TLS
};
Asked asked_of(const CheckKind& kind, const std::string& service);

/// How the failures of a target are judged (L2a). A target that several services share gets the lowest.
enum class Detection : std::uint8_t {
    fixed,       ///< by `fall` alone, because a fence or a promotion may rest on them
    compared,    ///< against those of the other sites, and a late probe is reported
    overlapping, ///< in addition, the next probe starts beside a late one
};

/// One thing to look at: a check, where it is aimed, and who it pretends to ask for.
/// Two specs with the same identity are the same probe: it runs once and is shared (L6).
struct ProbeSpec {
    CheckPtr check;
    std::variant<IpAddress, std::string> target; ///< a numeric address, or a name the prober resolves
    std::uint16_t port = 0;
    std::string host; ///< Asked
    std::string sni;
    std::string datacenter; ///< whose member it is: for self-doubt, metrics and people; part of the key only
                            ///< where the look itself is told it (exec, prometheus)
    bool stateful = false;  ///< asked for the stateful tier, where an answer may speak about us (L1a); part of
                            ///< the key only where the kind has such answers and serves both tiers
    /// A service follows the primary that this probe finds, so its commits are tested by default. It is no
    /// part of the identity: a service without `follow` shares the probe.
    bool followed = false;
    Detection detection = Detection::fixed; ///< It is no part of the identity.
    bool borrowed = false; ///< The address is that of an alias or an object. It is no part of the identity.

    /// Type, parameters, address, port, Host and SNI as one comparable text. Never holds a secret
    /// (files are named, not read).
    std::string key() const;
    /// The key, and the defaults that it omits to remain the key of earlier releases. Probes with the same
    /// identity send the same. It is never stored.
    std::string identity() const;
    /// What the nodes of a cluster call it among themselves: what is looked at, and what counts as a pass.
    /// Rhythm, files, accounts, ways there and settings that have their default value make no difference.
    std::uint64_t shared_name() const;
    std::string target_text() const; ///< "192.0.2.1:80", "pg1.east.internal:5432"; without a port of 0
};

} // namespace fairway
