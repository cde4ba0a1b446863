# Reduces a response of Patroni's REST API to the facts that the hooks use. $path names the request.
# Prints names and values, each followed by NUL. The values false and null are empty.

def optional(f): f? // null;
def enabled: tostring | IN("true", "True", "on", "yes", "1", "quorum");
def is_set: IN(null, false, "", 0) | not;
def members_of_patch: tojson[1:-1];

# Patroni's defaults of the settings that a standby must not have lower than its primary.
def default_limits:
    {max_connections: 100, max_worker_processes: 8, max_wal_senders: 10, max_prepared_transactions: 0, max_locks_per_transaction: 64};

def cluster:
    [.members[]?]
    | {members: map(.name) | join(" "), leader: map(select(.role | IN("leader", "standby_leader")).name)[0]}
    + (map({"\(.name) url": (.api_url // "" | rtrimstr("/patroni")), "\(.name) address": "\(.host // "") \(.port // "")"}) | add);

def config:
    (optional(.standby_cluster | objects) // {}) as $standby
    | (($standby.host | is_set | not) and $standby.restore_command == "false") as $fenced
    | (.fairway_standby_cluster // {}) as $saved
    | ($standby.primary_slot_name // .fairway_slot // $saved.primary_slot_name // .fairway_unused_slot) as $slot
    | optional(.postgresql.parameters.synchronous_standby_names) as $names
    | {
        fairway_token, fairway_primary, fairway_address, fairway_slot,
        paused: .pause | enabled,
        use_pg_rewind: optional(.postgresql.use_pg_rewind) | enabled,
        standby: [$standby | .host, .port, .restore_command] | any(is_set),
        fenced: $fenced,
        source: "\($standby.host // ""):\($standby.port // "")",
        slot: $standby.primary_slot_name,
        # `save` is the change with which a promotion keeps the section, and `saved` is what point_at restores of it, besides the slot.
        save: (if $fenced then {} else {fairway_standby_cluster: ($standby + {primary_slot_name: $slot} | map_values(values))} end) | members_of_patch,
        saved: ((if $fenced then {restore_command: null} else {} end) + $saved | del(.host, .port, .primary_slot_name)) | members_of_patch,
        wanted_slot: $slot,
        limits: [optional(.postgresql.parameters) as $set | default_limits | to_entries[] | "\(.key)=\($set[.key] // .value)"] | join(" "),
        slots: [.slots, .permanent_slots, .permanent_replication_slots | objects | map_values(objects) | keys[]] | join(" "),
        synchronous_standby_names: $names,
        needs_confirmation: (if .synchronous_mode | enabled then .synchronous_mode_strict | enabled else $names | is_set end),
        relaxed: (has("fairway_relaxed_mode") or has("fairway_relaxed_names")),
        # Clearing synchronous_mode_strict is not enough: Patroni 3.0 then leaves synchronous_standby_names at '*'.
        relax: [
            (.synchronous_mode | select(enabled) | {synchronous_mode: false, fairway_relaxed_mode: .}),
            ($names | values | {postgresql: {parameters: {synchronous_standby_names: null}}, fairway_relaxed_names: .}),
            {}
        ] | add | members_of_patch,
        restore: [
            (.fairway_relaxed_mode | values | {synchronous_mode: .}),
            (.fairway_relaxed_names | values | {postgresql: {parameters: {synchronous_standby_names: .}}}),
            {fairway_relaxed_mode: null, fairway_relaxed_names: null}
        ] | add | members_of_patch
    };

# jq 1.6 rounds numbers above 2^53, which is a WAL position of 8 PiB. The system identifier is a string.
def patroni:
    {
        responds: true, role, timeline, database_system_identifier,
        writable: (.xlog // {}) | has("location"),
        in_recovery: (.xlog // {}) | has("replayed_location"),
        location: .xlog.location,
        replayed_location: .xlog.replayed_location,
        stored_location: [.xlog.received_location, .xlog.replayed_location] | max,
        streaming: [.replication[]? | select(.state == "streaming").application_name] | join(" "),
        confirming: [.replication[]? | select(.sync_state | IN("sync", "quorum"))] | length
    };

# For each timeline: where it ended and, if a member of this cluster ended it, when.
def history: map(arrays | {"\(.[0])": "\(.[1]) \(.[3] // "")"}) | reverse | add // {};

if $path == "cluster" then cluster elif $path == "config" then config elif $path == "history" then history else patroni end
| to_entries[]
| "\(.key)\u0000\(.value // "")\u0000"
