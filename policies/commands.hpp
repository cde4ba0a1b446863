// Each command of an operator, described once. Its reader, its record in the history, the check of its names
// and its permission are derived from this.
//
// describe_command(a, c) calls a member of `a` for each option, with the option's name in a request. The
// names are released. A visitor derives from OptionVisitor, and hides the members for the types that concern
// it.
#pragma once

#include "policies/command.hpp"

#include <span>

namespace fairway::policies {

struct CommandKind {
    std::string_view route;      ///< POST /v1/ROUTE
    std::string_view recorded;   ///< its name in the history
    std::string_view permission; ///< that a limited token needs
    bool of_services;            ///< false: it affects the whole name server
    Command blank;               ///< with the defaults of its options
};

std::span<const CommandKind> command_kinds();
const CommandKind& kind_of(const Command& command);

/// The names of the command's options, as a request has them.
std::vector<std::string_view> options_of(const Command& command);

enum class Need : std::uint8_t { optional, required };

/// Passes each option to `Self::option(name, value)`.
template<class Self> struct OptionVisitor {
    void service(const char* name, auto& value, Need) { self().option(name, value); }
    void datacenter(const char* name, auto& value, Need) { self().option(name, value); }
    void tag(const char* name, auto& value) { self().option(name, value); }
    void address(const char* name, auto& value) { self().option(name, value); }
    void text(const char* name, auto& value, Need) { self().option(name, value); }
    void flag(const char* name, auto& value) { self().option(name, value); }
    void duration(const char* name, auto& value) { self().option(name, value); }
    void share(const char* name, auto& value) { self().option(name, value); }
    void weights(const char* name, auto& value) { self().option(name, value); }
    /// Follows the parts of a scope. `required`: it may not be empty.
    void scope(const Scope&, Need) {}
    void option(const char*, const auto&) {}

  private:
    Self& self() { return static_cast<Self&>(*this); }
};

template<class A> void describe_scope(A& a, Is<Scope> auto& scope, Override::Kind kind) {
    using enum Override::Kind;
    if (kind == weight) {
        a.service("service", scope.service, Need::required);
    } else {
        a.service("service", scope.service, Need::optional);
        a.datacenter("datacenter", scope.datacenter, Need::optional);
        a.tag("tag", scope.tag);
    }
    if (kind == drain) a.address("address", scope.address);
    a.scope(scope, kind == freeze ? Need::optional : Need::required);
}

template<class A> void describe_options(A& a, Is<SetOverride> auto& c) {
    using enum Override::Kind;
    if (c.kind == drill) {
        a.datacenter("datacenter", c.scope.datacenter, Need::required);
        a.scope(c.scope, Need::required);
        a.text("reason", c.reason, Need::optional);
        a.duration("for", c.lasts);
        a.flag("with_hooks", c.with_hooks);
        return;
    }
    describe_scope(a, c.scope, c.kind);
    if (c.kind == weight) {
        a.weights("weights", c.weights);
        a.duration("over", c.over);
    }
    if (c.kind == weight || c.kind == drain) a.flag("dry_run", c.dry_run);
    a.text("reason", c.reason, c.dry_run ? Need::optional : Need::required);
    a.duration("for", c.lasts);
    a.flag("force", c.force);
    if (c.kind != weight) a.flag("this_node", c.this_node);
    if (c.kind == drain) a.share("share", c.share);
}

template<class A> void describe_options(A& a, Is<EndOverride> auto& c) {
    using enum Override::Kind;
    if (c.kind == drill) return a.scope(c.scope, Need::optional);
    describe_scope(a, c.scope, c.kind);
    if (c.kind == weight || c.kind == force_up || c.kind == force_down) a.flag("force", c.force);
    if (c.kind == weight) a.flag("dry_run", c.dry_run);
}

template<class A> void describe_options(A& a, Is<Failover> auto& c) {
    a.service("service", c.service, Need::required);
    a.datacenter("to", c.to, Need::required);
    a.flag("accept_claim", c.accept_claim);
    a.flag("accept_two_primaries", c.accept_two_primaries);
    a.flag("accept_unknown", c.accept_unknown);
    a.flag("accept_unhealthy", c.accept_unhealthy);
    a.flag("dry_run", c.dry_run);
}

template<class A> void describe_options(A& a, Is<Approve> auto& c) {
    a.text("id", c.switch_id, Need::required);
    a.flag("dry_run", c.dry_run);
    a.flag("accept_two_primaries", c.accept_two_primaries);
    a.flag("accept_unknown", c.accept_unknown);
    a.flag("accept_unhealthy", c.accept_unhealthy);
    a.flag("without_cluster", c.without_cluster);
}

template<class A> void describe_options(A& a, Is<Move> auto& c) {
    a.service("service", c.service, Need::required);
    a.datacenter("to", c.to, Need::required);
    a.flag("dry_run", c.dry_run);
    a.flag("accept_unhealthy", c.accept_unhealthy);
}

template<class A> void describe_options(A& a, Is<Failback> auto& c) {
    a.service("service", c.service, Need::required);
    a.flag("accept_unhealthy", c.accept_unhealthy);
}

template<class A> void describe_options(A& a, Is<Abort> auto& c) {
    a.service("service", c.service, Need::required);
    a.flag("force", c.force);
}

template<class A, class C>
requires Is<C, Preflight> || Is<C, RetryRejoin>
void describe_options(A& a, C& c) { a.service("service", c.service, Need::required); }

template<class A> void describe_command(A& a, Is<Command> auto& command) {
    std::visit([&](auto& what) { describe_options(a, what); }, command.what);
    a.flag("while_frozen", command.while_frozen);
    if (!std::holds_alternative<SetOverride>(command.what)) a.text("reason", command.reason, Need::optional);
}

} // namespace fairway::policies
