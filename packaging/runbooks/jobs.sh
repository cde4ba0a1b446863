# shellcheck shell=bash disable=SC2030,SC2031,SC2034
# Background jobs whose programs end with the hook, even if it is killed. Each program has a process group with a guard that waits on a pipe,
# the lifeline, whose other end the hook holds. Jobs report to the hook through a second pipe.

job_pids=() lifeline_writer='' lifeline_reader='' job_events=''

open_lifeline() {
    [[ ! $lifeline_writer ]] || return 0
    exec {lifeline_writer}<> <(:)
    exec {lifeline_reader}<"/dev/fd/$lifeline_writer"
    exec {job_events}<> <(:)
}

start_job() { # COMMAND...
    open_lifeline
    (
        exec {lifeline_writer}>&-
        "$@"
    ) </dev/null &
    job_pids+=($!)
}

# Other children of the hook may have inherited the lifeline, so each guard also gets a line.
stop_jobs() {
    [[ $lifeline_writer ]] || return 0
    printf '\n\n%.0s' "${job_pids[@]}" >&"$lifeline_writer"
    exec {lifeline_writer}>&-
    ((${#job_pids[@]} == 0)) || wait "${job_pids[@]}" 2>/dev/null || true
    exec {lifeline_reader}<&- {job_events}<&-
    job_pids=() lifeline_writer=''
}

# Keeps a trap of the settings.
at_exit() { # COMMAND
    local command=$1
    eval "set -- $(trap -p EXIT)"
    # shellcheck disable=SC2064 # both commands are known now
    trap "$command; ${3:-}" EXIT
}

job_is_stopped() { read -r -t 0 -u "$lifeline_reader"; }

send_event() { echo "$*" >&"$job_events"; } # KIND NUMBER [TEXT]
has_event() { read -r -t 0 -u "$job_events"; }
read_event() { read -r -u "$job_events" event_kind event_number event_text; }

guard_group() { # GROUP SECONDS GRACE
    trap '' TERM
    read -r -t "$2" -u "$lifeline_reader" || true
    if (($3 > 0)); then
        kill -TERM -- "-$1"
        sleep "$3"
    fi
    kill -KILL -- "-$1"
}

# For a job: runs a command until it ends, the time is up or the job is stopped. With a grace period it gets SIGTERM
# first, and may leave processes behind if it ends in time.
run_guarded() ( # SECONDS GRACE COMMAND...
    exec 2>/dev/null
    local status=0
    set -m
    (
        set +m
        local group=$BASHPID
        guard_group "$group" "$1" "$2" >/dev/null &
        ("${@:3}") <&0 2>&1 || status=$?
        kill -KILL $!
        exit "$status"
    ) <&0 &
    set +m
    wait $! || status=$?
    (($2 > 0)) || kill -KILL -- "-$!" || true
    exit "$status"
)
