// The keys of services, of what moves them together, and of alerts.
#include "config/load/schema.hpp"

namespace fairway::load {
namespace {

using enum Type;

constexpr Key services_keys[] = {
    {"services", mapping, "", "The DNS names that Fairway balances."},
    {"services.*", mapping, "",
     "A service, by its fully qualified name. Where a description begins with policies, the key applies only "
     "to those policies."},
    {"services.*.use", text, "", "The name of a template whose settings the service inherits."},
    Key{"services.*.policy", mapping, "",
        "How Fairway chooses among the datacenters in rotation. A single word sets `type`."}
        .always(),
    Key{"services.*.policy.type", word, "",
        "`active_passive` serves one datacenter at a time. `weighted` picks one at random by weight, and "
        "`round_robin` evenly. `sticky` picks by weight, but keeps each client network on its datacenter. "
        "`latency` picks the nearest, and `geo` picks by the client's location. `all` returns all healthy "
        "addresses."}
        .one_of("active_passive | weighted | latency | geo | round_robin | sticky | all")
        .always(),
    {"services.*.policy.order", list, "the order of `endpoints`",
     "`active_passive`: the datacenters in order of preference."},
    {"services.*.policy.order.[]", text, "", "The name of a datacenter."},
    Key{"services.*.policy.follow", word, "",
        "`active_passive`: sends traffic to the datacenter whose database is the primary."}
        .one_of("primary"),
    {"services.*.policy.margin", mapping, "{absolute: 10ms, relative: 15%}",
     "`latency`: reported measurements override the ranking by latency map or distance only if they show a "
     "gain above both `absolute` and `relative`. A single duration sets `absolute`."},
    Key{"services.*.policy.margin.absolute", duration, "0s", "The minimum gain in round-trip time."}.within(
        0, 60),
    Key{"services.*.policy.margin.relative", share, "0",
        "The minimum gain, as a percentage of the round-trip time to the datacenter that otherwise ranks "
        "higher."}
        .within(0, 1),
    {"services.*.policy.datacenters", list, "all endpoints", "`latency`: the datacenters to choose from."},
    {"services.*.policy.datacenters.[]", text, "", "The name of a datacenter."},
    Key{"services.*.policy.sticky", word, "",
        "`weighted`: keeps each client network (IPv4 /24, IPv6 /56) on the same datacenter. Equivalent to "
        "the policy `sticky`."}
        .one_of("client_prefix"),
    {"services.*.policy.branches", list, "the datacenter in the client's region, otherwise the nearest",
     "`geo`: policies for clients in different locations. The first branch that matches the client and has a "
     "healthy datacenter applies."},
    {"services.*.policy.branches.[]", mapping, "", "One branch: a set of clients, and the policy for them."},
    {"services.*.policy.branches.[].when", mapping, "all clients",
     "The clients to which the branch applies. All given conditions must match."},
    {"services.*.policy.branches.[].when.region", list, "", "Matches clients in any of these regions."},
    {"services.*.policy.branches.[].when.region.[]", text, "",
     "A region of `clients.networks`, or an ISO 3166-2 code from a GeoIP database, such as US-CA."},
    {"services.*.policy.branches.[].when.country", list, "", "Matches clients in any of these countries."},
    {"services.*.policy.branches.[].when.country.[]", text, "", "An ISO 3166-1 country code, such as DE."},
    {"services.*.policy.branches.[].when.continent", list, "", "Matches clients on any of these continents."},
    {"services.*.policy.branches.[].when.continent.[]", text, "",
     "A continent code: AF, AN, AS, EU, NA, OC or SA."},
    {"services.*.policy.branches.[].when.asn", list, "",
     "Matches clients in any of these autonomous systems."},
    Key{"services.*.policy.branches.[].when.asn.[]", count, "", "An autonomous system number."}.within(
        1, 4294967295.0),
    {"services.*.policy.branches.[].when.networks", list, "", "Matches clients in any of these networks."},
    {"services.*.policy.branches.[].when.networks.[]", prefix, "", "A client network."},
    Key{"services.*.policy.branches.[].policy", mapping, "",
        "The policy of the branch, with the keys of `services.*.policy`. In a branch, `active_passive` is "
        "only an order of preference, and fails back immediately."}
        .always(),
    {"services.*.policy.branches.[].strict", boolean, "false",
     "Whether the branch's clients are confined to the datacenters that its policy names, even if all of "
     "those are unhealthy."},
    {"services.*.policy.weights", mapping, "the weights of the endpoints",
     "`weighted`, `sticky`: the relative weight of each datacenter. A datacenter that is not listed gets no "
     "traffic."},
    Key{"services.*.policy.weights.*", count, "",
        "The weight of the datacenter of this name. 0 takes it out of rotation."}
        .within(0, 1000000),
    {"services.*.ttl", mapping, "10s",
     "How long resolvers may cache an answer. A single duration sets both `min` and `max`. Without this key, "
     "the TTL falls to 2 s while a target in the answer fails or is late, or another one recovers, except in "
     "a service or group with "
     "`follow: primary` or hooks."},
    Key{"services.*.ttl.min", seconds, "",
        "The TTL from the first failed probe until the service has been stable for the duration of `max`."}
        .within(0, week),
    Key{"services.*.ttl.max", seconds, "", "The TTL while the service is stable."}.within(0, week),
    Key{"services.*.consistency", word, "",
        "The consistency model of the service's database. With `strong`, a database with a quorum is assumed "
        "to lose no writes in a failover. With `eventual`, replication lag alone does not take a serving "
        "datacenter out of rotation."}
        .one_of("strong | eventual"),
    {"services.*.application", expression, "",
     "The checks that the application must pass for a datacenter to be in rotation: the name of a check, an "
     "inline check, or a combination with the keys below."},
    {"services.*.application.check", text, "", "The name of a check in `checks`."},
    {"services.*.application.required", boolean, "true",
     "If false, the check is run and shown, but does not affect eligibility."},
    {"services.*.application.all", list, "", "Passes if all of these checks or combinations pass."},
    {"services.*.application.any", list, "",
     "Passes if at least one of these checks or combinations passes."},
    Key{"services.*.application.at_least", count, "", "Passes if at least this many entries of `of` pass."}
        .within(1, 1000),
    {"services.*.application.of", list, "", "The checks or combinations that `at_least` counts."},
    {"services.*.application.not", expression, "", "Passes if this check or combination fails."},
    {"services.*.stateful", expression, "",
     "The checks that the database (the stateful tier) must pass for a datacenter to be in rotation. The "
     "syntax "
     "is that of `application`."},
    {"services.*.reported_weights", boolean, "false",
     "`latency`, `geo`: whether a datacenter whose check reports a weight below 100% keeps only that "
     "percentage of its clients."},
    {"services.*.unchecked", boolean, "false",
     "Confirms that the service intentionally has no health check."},
    Key{"services.*.on_all_down", word,
        "the policy among the best unhealthy sites; with `stateful` checks `last_good`",
        "The DNS answer when no healthy datacenter is in rotation. `as_if_all_up` applies the policy as if "
        "all were "
        "healthy, and `last_good` keeps the last healthy ones. `all` returns all addresses, `static` fixed "
        "addresses, `nodata` an empty answer, and `servfail` an error."}
        .one_of("as_if_all_up | last_good | all | {static: [ADDRESS]} | nodata | servfail"),
    {"services.*.on_all_down.static", list, "",
     "The fallback addresses that are returned when no healthy datacenter is in rotation."},
    {"services.*.on_all_down.static.[]", address, "", "A fallback address."},
    {"services.*.failover", mapping, "", "What happens when a datacenter fails. A single word sets `mode`."},
    Key{"services.*.failover.mode", word,
        "`automatic`; with `stateful` checks or a `promote` hook `approval`",
        "`active_passive`: whether the service fails over automatically, or waits for `fairwayctl approve`. "
        "Beside a `promote` hook, `automatic` requires a `fence` hook. With `follow: primary` it also "
        "requires an "
        "`application` check, and `max_lag` if the database reports a lag."}
        .one_of("automatic | auto | approval"),
    Key{"services.*.failover.after", duration, "30s",
        "With `follow: primary`: how long a datacenter must have been lost before the automatic failover "
        "starts, counted from its first failed probes. A shorter interruption then fences nothing. The "
        "services of one database use the longest value that any of them sets."}
        .within(0, 120),
    Key{"services.*.failover.lost_share", word,
        "`next` for active_passive, latency and geo, otherwise `spread`",
        "Where the traffic of a failed datacenter goes: to the `next` datacenter, or `spread` over all "
        "remaining ones."}
        .one_of("next | spread"),
    {"services.*.failback", mapping, "",
     "`active_passive` without `follow`: how the service returns to a preferred datacenter that has "
     "recovered. A single word sets `mode`."},
    Key{"services.*.failback.mode", word, "`delayed`; with `stateful` checks or a `promote` hook `manual`",
        "`auto` or `automatic` fails back immediately, `delayed` waits for the time in `after`, and `manual` "
        "waits for `fairwayctl failback`. A `promote` hook requires `manual`."}
        .one_of("auto | automatic | delayed | manual"),
    Key{"services.*.failback.after", duration, "300s",
        "With `mode: delayed`: how long the preferred datacenter must be continuously healthy before the "
        "failback."}
        .within(0, 604800),
    Key{"services.*.on_no_primary", word, "hold",
        "With `follow: primary`: the DNS answer after `no_primary_hold` without a primary. `hold` keeps the "
        "last answer, `standby` serves a datacenter with a standby, and `on_all_down` applies that key."}
        .one_of("hold | standby | on_all_down"),
    Key{"services.*.no_primary_hold", duration, "60s",
        "With `follow: primary`: the delay of a failover when the primary database, or the application in "
        "its datacenter, fails and may still recover. A failover from a datacenter that is lost as a whole "
        "waits for `failover.after` instead. After this time without a primary, the alarm `no_primary` is "
        "critical and "
        "`on_no_primary` applies. It also limits the wait for a promoted database to become primary."}
        .within(0, 86400),
    {"services.*.standby", mapping, "",
     "With `follow: primary`: what runs in the datacenters that do not have the primary. A single word sets "
     "`mode`."},
    Key{"services.*.standby.mode", word,
        "`warm`; with the hooks of `rbd` `cold`, and with those of `postgresql-backup` `backup`",
        "`warm`: the application and a standby database run. `cold`: they may be down until the hooks start "
        "them, and only the stateful checks with `max_lag` must pass. `backup`: as `cold`, but `promote` "
        "restores a backup, so every failover needs approval."}
        .one_of("warm | cold | backup"),
    Key{"services.*.standby.start_timeout", duration, "300s",
        "How long the application of a cold standby may take to pass its checks after the `promote` hook has "
        "ended. Then a critical alarm is raised."}
        .within(1, 86400),
    {"services.*.database", text, "",
     "A name for the service's database. Services with the same name share one database. Different names "
     "distinguish copies that report the same system identifier."},
    {"services.*.hooks", mapping, "",
     "The programs or URLs that perform a failover or switchover of the database."},
    Key{"services.*.hooks.use", word, "",
        "Selects the shipped hooks of a product: `preflight`, `fence`, `promote`, `unfence` and `rejoin`, "
        "with their timeouts and the product's `standby`. A hook that is listed beside it overrides the "
        "settings that it names."}
        .one_of("postgresql | patroni | mysql | rbd | postgresql-backup"),
    {"services.*.hooks.sites", path, "/etc/fairway/PRODUCT.conf",
     "With `use`: the file that describes the database servers to the shipped hooks. Each database needs its "
     "own."},
    {"services.*.hooks.prepare", mapping, "",
     "Prepares the target datacenter, for example by starting servers. It runs before the fence."},
    {"services.*.hooks.fence", mapping, "", "Ensures that the old primary can no longer accept writes."},
    {"services.*.hooks.promote", mapping, "", "Promotes the standby in the target datacenter to primary."},
    {"services.*.hooks.after_failover", mapping, "",
     "Runs after the DNS answer has changed. A failure is only logged."},
    {"services.*.hooks.rejoin", mapping, "",
     "Turns the old primary into a standby. It runs once after a switch, when the old datacenter is "
     "reachable again."},
    {"services.*.hooks.failback", mapping, "",
     "A program of your own that performs the whole switchover back. `fairwayctl failback` runs it instead "
     "of `prepare`, `fence` and `promote`."},
    {"services.*.hooks.unfence", mapping, "",
     "Lets the old primary accept writes again if a switch is rolled back before the promotion."},
    {"services.*.hooks.preflight", mapping, "",
     "Verifies the prerequisites of the other hooks without changing anything. It runs hourly, before a "
     "switchover, and on `fairwayctl preflight`."},
    {"services.*.hooks.*.exec", list, "",
     "The program that the hook runs, and its arguments. No shell is used."},
    {"services.*.hooks.*.exec.[]", text, "",
     "The program or an argument. A program path with a slash is relative to this file."},
    {"services.*.hooks.*.http", url, "",
     "A URL that the hook calls instead of running a program. It must use `https://`, or `http://` on "
     "loopback."},
    Key{"services.*.hooks.*.timeout", duration, "60s",
        "The time limit of the hook. A hook that exceeds it has failed."}
        .within(0.1, 86400),
    {"services.*.hooks.*.required", boolean, "true",
     "For `fence`: whether the hook must succeed before the standby is promoted."},
    Key{"services.*.kubernetes", word, "",
        "`join` allows objects in Kubernetes clusters to add endpoints to this service."}
        .one_of("join"),
    Key{"services.*.endpoints", mapping, "",
        "The endpoints of the service, by datacenter. An endpoint is the service in one datacenter."}
        .always(),
    {"services.*.endpoints.*", mapping, "", "The endpoint in the datacenter of this name."},
    {"services.*.endpoints.*.addresses", list, "",
     "The IPv4 and IPv6 addresses that DNS returns for this endpoint."},
    {"services.*.endpoints.*.addresses.[]", address, "",
     "An address, or a mapping with `address` and the options below."},
    {"services.*.endpoints.*.addresses.[].address", address, "", "The address to which the options apply."},
    {"services.*.endpoints.*.addresses.[].unchecked", boolean, "false",
     "Confirms that this address is intentionally not probed. It is returned as long as its endpoint is in "
     "rotation."},
    {"services.*.endpoints.*.addresses.[].networks", list, "all clients",
     "Only clients in these networks get this address, and they get it instead of the endpoint's other "
     "addresses. A private client subnet counts only in a query from a private address, or from one of the "
     "endpoint's `networks`."},
    {"services.*.endpoints.*.addresses.[].networks.[]", prefix, "", "A client network."},
    Key{"services.*.endpoints.*.addresses.[].weight", count, "1",
        "With `select: weighted`: the relative weight of this address. With 0, it is returned only while no "
        "other address is healthy."}
        .within(0, 1000000),
    Key{"services.*.endpoints.*.select", word, "all",
        "Which healthy addresses of each IP family an answer contains: `all`, one chosen by weight "
        "(`weighted`), or the first (`order`)."}
        .one_of("all | weighted | order"),
    {"services.*.endpoints.*.backup", boolean, "false",
     "Whether this endpoint is used only while no other endpoint is healthy."},
    Key{"services.*.endpoints.*.weight", count, "1",
        "`weighted`, `sticky`: the relative weight of this endpoint. 0 takes it out of rotation."}
        .within(0, 1000000),
    Key{"services.*.endpoints.*.capacity", decimal, "the capacity of the datacenter",
        "The load that this endpoint can handle, in the unit that the check in `load.from` reports."}
        .within(0, 1e18),
    {"services.*.endpoints.*.targets", mapping, "each address of the endpoint, on the port of the check",
     "The hosts that each check probes for this endpoint, by the name of the check."},
    {"services.*.endpoints.*.targets.*", list, "",
     "The targets of the check of this name, each `HOST[:PORT]`, or a mapping with `same_as`."},
    {"services.*.endpoints.*.targets.*.same_as", text, "",
     "The name of another check whose targets this check also uses."},
    Key{"services.*.endpoints.*.targets.*.port", port, "the port of the check",
        "The port to probe on those targets."}
        .within(1, 65535),
    {"services.*.endpoints.*.stateful", list, "",
     "The database servers that all `stateful` checks probe for this endpoint, each `HOST[:PORT]`."},
    {"services.*.endpoints.*.unchecked", boolean, "false", "Turns off all checks for this endpoint."},
    {"services.*.endpoints.*.alias", name, "",
     "A name whose addresses DNS returns for this endpoint. Fairway resolves it periodically."},
    {"services.*.endpoints.*.kubernetes", text, "",
     "An object in this datacenter's Kubernetes cluster whose addresses DNS returns: `KIND/NAMESPACE/NAME`, "
     "where KIND is `service`, `ingress`, `gateway`, `httproute` or `route`."},
    {"services.*.endpoints.*.cname", name, "",
     "A name that DNS returns as a CNAME record instead of addresses."},
    {"services.*.endpoints.*.host", text, "the `host` and `sni` of each check",
     "The host name that the HTTP, gRPC and TLS checks of this endpoint send, and expect in the "
     "certificate."},
    {"services.*.tags", list, "",
     "Labels by which commands select several services, as in `--tag payments`."},
    {"services.*.tags.[]", text, "", "A label."},
    {"services.*.objectives", mapping, "",
     "The recovery objectives for the loss of a datacenter. An alarm is raised if they could not be met."},
    Key{"services.*.objectives.rto", duration, "",
        "The recovery time objective: how long clients may be without a working answer."}
        .within(1, week),
    Key{"services.*.objectives.rpo", duration, "",
        "The recovery point objective: the maximum time span of writes that may be lost."}
        .within(0, week),
    {"services.*.min_healthy", any, "1",
     "How many addresses of each IP family must be healthy for an endpoint to be in rotation: a number, or a "
     "percentage such as `50%`."},
    {"services.*.ramp", mapping, "all at once",
     "Returns traffic to a recovered datacenter in steps. It has no effect with the policies "
     "`active_passive` and `all`."},
    {"services.*.ramp.steps", list, "",
     "The steps as percentages of the datacenter's normal share, such as `[10%, 25%, 50%]`."},
    Key{"services.*.ramp.steps.[]", share, "", "The percentage of one step."}.within(0.01, 1),
    Key{"services.*.ramp.hold", duration, "60s",
        "The duration of each step. A step is extended while one of the datacenter's checks is unhealthy."}
        .within(1, 86400),
    {"services.*.load", mapping, "", "Load shedding, which moves traffic away from overloaded datacenters."},
    Key{"services.*.load.from", text, "", "The name of the check that reports the load of each datacenter."}
        .always(),
    Key{"services.*.load.shed_above", share, "",
        "A datacenter whose load exceeds this percentage of its capacity sheds traffic to others. Without "
        "this key, the load is only shown."}
        .within(0.01, 1),
    Key{"services.*.load.max_share", share, "100%",
        "The maximum percentage of all answers that a datacenter may reach by taking over traffic from "
        "others. With `latency`, its own clients do not count."}
        .within(0.01, 1),
    Key{"services.*.load.lag", duration, "30s",
        "The minimum time for a change of the shares to appear in the reported load. Fairway waits this long "
        "between changes, or longer if it measures a longer delay."}
        .within(1, 3600),
    Key{"services.*.families", word, "same_site",
        "How datacenters are chosen for IPv4 and IPv6. `same_site` chooses one datacenter for both. If it "
        "has no healthy address of a family, that answer is empty or, with `latency`, `geo` and "
        "(for IPv4 only) `sticky`, "
        "comes from the next datacenter. `independent` chooses separately for each family, shown as the "
        "services `NAME A` and `NAME AAAA`. It cannot be used with a database that has one active "
        "datacenter, in a group that moves together, or with `cname`."}
        .one_of("same_site | independent"),

    {"brake", mapping, "",
     "Limits how many of a service's datacenters Fairway automatically takes out of rotation in a short "
     "time."},
    Key{"brake.max_share", share, "50%",
        "The maximum percentage of a service's datacenters that is taken out during `within`. One datacenter "
        "may always be taken out. While more are out, one that works again is used before its delays end."}
        .within(0, 1),
    Key{"brake.within", duration, "60s",
        "The time window in which failing datacenters beyond `max_share` stay in rotation. Without this key "
        "it "
        "is 0 s if the application is probed over the network, except in a service or group with `follow: "
        "primary` or hooks."}
        .within(0, 86400),

    {"groups", mapping, "", "Groups of services that fail over together."},
    {"groups.*", mapping, "",
     "A group, by its name. Its `active_passive` services are served from one datacenter: the first in their "
     "order, or the one with the primary database that one of them follows. Services with other policies "
     "leave a datacenter together when one of them fails there. A service that is unhealthy everywhere is "
     "ignored. If no datacenter is healthy for all services, none moves, and the alarm `group_held` is "
     "raised. A switch, drain, maintenance or freeze of one service applies to all."},
    Key{"groups.*.services", list, "", "The services of the group, at least two."}.always(),
    {"groups.*.services.[]", name, "", "The name of a service."},
    {"groups.*.together", boolean, "true",
     "Whether the services move together or not at all. If false, each moves independently, and the group is "
     "only a name."},

    {"teams", mapping, "", "Teams that manage their own names through the API."},
    {"teams.*", mapping, "",
     "A team, by its name. A line of `control.tokens` with `team=NAME` is its token."},
    Key{"teams.*.names", list, "",
        "The domains of the team. They must not overlap those of another team, a name server, or a rule of "
        "`kubernetes.services`."}
        .always(),
    {"teams.*.names.[]", name, "", "A name that the team owns, together with all names below it."},
    {"teams.*.networks", mapping, "",
     "The addresses that the team's services may answer and probe, by datacenter. A loopback, link-local or "
     "multicast address, or one of a name server, needs an entry of its own, such as `127.0.0.1/32`."},
    {"teams.*.networks.*", list, "", "The team's networks in the datacenter of this name."},
    {"teams.*.networks.*.[]", prefix, "", "A network."},
    {"teams.*.templates", list, "",
     "The templates that the team's services may `use`. Their checks send their headers and client "
     "certificates to the team's addresses."},
    {"teams.*.templates.[]", text, "", "The name of a template."},
    Key{"teams.*.max_targets", count, "500",
        "The maximum number of the team's targets, each of which is one address with one check. It also "
        "limits the number of its names."}
        .within(1, 10000),

    {"rules", mapping, "", "Limits on automatic changes, for all services."},
    Key{"rules.min_datacenters", count, "1",
        "The minimum number of datacenters that Fairway keeps in rotation for a service, even if they fail. "
        "One datacenter may always be taken out."}
        .within(1, 256),
    Key{"rules.switch_at_most_every", duration, "",
        "The minimum time between two switches of a service. It does not apply if the active datacenter "
        "fails, or to an operator's command."}
        .within(0, week),
    {"rules.hold_windows", list, "",
     "Weekly time windows in which planned switchovers and failbacks are held back."},
    {"rules.hold_windows.[]", mapping, "", "One weekly window."},
    Key{"rules.hold_windows.[].when", text, "",
        "The start and end of the window in local time, such as `Fri 18:00-Mon 06:00 Europe/Berlin`. Without "
        "a time zone, UTC applies."}
        .always(),
    {"rules.hold_windows.[].also_failover", boolean, "false",
     "Whether an automatic failover also needs approval during the window. Services whose datacenters leave "
     "and rejoin the rotation without a switch are not affected."},

    {"alerts", mapping, "", "The receivers of alarms and incidents."},
    {"alerts.alertmanager", list, "",
     "The Prometheus Alertmanagers to notify. Each alarm is resent until it is resolved."},
    {"alerts.alertmanager.[]", mapping, "", "An Alertmanager: its URL, or a mapping with the keys below."},
    Key{"alerts.alertmanager.[].url", url, "",
        "The base URL of the Alertmanager: `http://HOST[:PORT][/PREFIX]`, or the same with `https`."}
        .always(),
    {"alerts.alertmanager.[].token", path, "", "A file whose first line is sent as a bearer token."},
    {"alerts.alertmanager.[].ca", path, "the system's CAs", "The CAs to trust for an `https` URL (PEM)."},
    {"alerts.webhooks", list, "", "The webhooks to which each change is posted once."},
    {"alerts.webhooks.[]", mapping, "", "A webhook: its URL, or a mapping with the keys below."},
    Key{"alerts.webhooks.[].url", url, "", "The URL to which JSON is posted."}.always(),
    {"alerts.webhooks.[].token", path, "", "A file whose first line is sent as a bearer token."},
    {"alerts.webhooks.[].ca", path, "the system's CAs", "The CAs to trust for an `https` URL (PEM)."},
    Key{"alerts.webhooks.[].format", word, "transitions",
        "`transitions` posts every state change. `incidents` posts one message for each change of an "
        "incident, with a `text` field that Slack accepts."}
        .one_of("transitions | incidents"),
    {"alerts.status_url", url, "derived from `http.listen`",
     "The URL at which operators reach the status page. Notifications link to it."},
    {"alerts.heartbeat", boolean, "false",
     "Whether each Alertmanager also gets the alert `FairwayHeartbeat`, which always fires. Route it to a "
     "dead man's switch."},
    Key{"alerts.repeat", duration, "60s", "How often an active alarm is resent to Alertmanager."}.within(
        5, 3600),
};

} // namespace

std::span<const Key> keys_of_services() { return services_keys; }

} // namespace fairway::load
