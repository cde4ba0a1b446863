# shellcheck shell=bash disable=SC2004,SC2016,SC2154
# The boot fence of MariaDB and MySQL; see at_boot.sh.
#
# There are no timelines, and an old primary that has booted writable also has transactions that the new one lacks. They differ in who
# wrote the last common transaction. So the proof is a server that is writable, replicates from nowhere, has transactions of its own
# that this one lacks, and has received one that this server wrote after the last that it has replicated.

starts_writable() {
    local read_only
    [[ ${state[role]:-primary} == primary ]] || return 1
    obtain read_only "the server's options" configured 'read[-_]only'
    [[ ! ${read_only^^} =~ ^(ON|1|TRUE|NO_LOCK.*)$ ]] && ! find_processes
}

# A primary prints "primary ID GTIDS". The login has the options of this server's last channel. TLS may have become required since.
ask() { # SITE
    local address port output login values="@@server_uuid, REPLACE(@@gtid_executed, '\\n', '')"
    [ -z "$mariadb" ] || values="CONCAT(@@gtid_domain_id, '-', @@server_id), CONCAT_WS(',', @@gtid_binlog_state, @@gtid_slave_pos)"
    read -r address port <<<"${peers[$1]}"
    [[ ${channel[*]:-} ]] || add_to_channel "${state[channel]}"
    override_channel
    cd "$data" || return
    while :; do
        prepare_login || { echo "the program mariadb or mysql is missing" >&2; return 1; }
        output=$(MYSQL_PWD=$password in_time "${login[@]}" -h "$address" -P "$port" -NBe \
            "SHOW $REPLICA STATUS; SELECT IF($(is_on read_only), 'read-only', 'primary'), $values" 2>&1) && break
        echo "${output##*$'\n'}" >&2
        # 1045: access denied; 3159: TLS is required.
        [[ $output =~ ERROR\ (1045|3159) ]] || return 1
        [[ ${channel[SOURCE_SSL]:-} != 1 ]] || return "$REJECTED"
        channel[SOURCE_SSL]=1
    done
    # The status of a replica is a further line.
    output=$(echo "$output" | grep -v '^WARNING') || true
    if [[ $output == primary$'\t'* && $output != *$'\n'* ]]; then echo "$output"; else echo replica; fi
}

# Prints the reader of the binary log that is beside the client, or else in the PATH.
find_reader() {
    local name directory=${client%% *}
    directory=${directory%"${directory##*/}"}
    for name in ${mariadb:+"${directory}mariadb-binlog" mariadb-binlog} "${directory}mysqlbinlog" mysqlbinlog; do command -v "$name" && return; done
    echo "the program mariadb-binlog or mysqlbinlog is missing" >&2
    return 1
}

# Sets $reader, `logs` (oldest first), and $own to the part of this server's GTIDs that precedes the sequence number.
read_own_state() {
    local index base file domain id
    obtain reader "the binary log" find_reader
    obtain index "the server's options" configured 'log[-_]bin[-_]index'
    obtain base "the server's options" configured 'log[-_]bin'
    cd "$data" || fail "cannot enter $data"
    if [[ ! $index && $base && $base != ON ]]; then index=$base; fi
    if [ -n "$index" ]; then
        [[ ${index##*/} != *.* ]] || index=${index%.*}
        index+=.index
    else
        for file in binlog.index *-bin.index; do [[ ! -e $file || $file == *relay-bin.index ]] || index=$file; done
    fi
    { mapfile -t logs <"$index" && ((${#logs[@]})); } 2>/dev/null || unknown "the index of the binary log" "${index:-there is none in $data}"
    if [ -n "$mariadb" ]; then
        obtain domain "the server's options" configured 'gtid[-_]domain[-_]id'
        obtain id "the server's options" configured 'server[-_]id'
        own=${domain:-0}-${id:-1}
    else
        obtain own "$data/auto.cnf" sed -n 's/^server-uuid=//p' auto.cnf
    fi
}

# Reads GTIDs with commas between them, and prints "PREFIX WRITER NUMBER" with the last number of each. MySQL's tagged GTIDs are left out.
LAST_NUMBERS='function last_numbers(prefix, text,   n, gtids, gtid, writer) {
    for (n = split(text, gtids, /[][, ]+/); n; n--) {
        gtid = gtids[n]
        sub(/:[a-zA-Z_].*/, "", gtid)
        if (gtid !~ /^[0-9]+-[0-9]+-[0-9]+$|^[-0-9a-f]+:[-:0-9]+$/) continue
        writer = gtid
        sub(gtid ~ /:/ ? ":.*" : "-[0-9]+$", "", writer)
        sub(/.*[-:]/, "", gtid)
        print prefix, writer, gtid
    }
}'

# Prints "head" at the list of earlier GTIDs that begins a file, "earlier WRITER NUMBER" for those, and "event WRITER NUMBER" for each
# transaction. With HEAD_ONLY it ends after that list. The readers take the torn end of a file that is in use for its end.
read_logs() { # HEAD_ONLY FILE...
    "$reader" --no-defaults ${mariadb:+--loose-skip-gtid-strict-mode} --base64-output=decode-rows "${@:2}" 2>/dev/null |
        awk -v head_only="$1" "$LAST_NUMBERS"'
            /^# at / { if (in_head && head_only) exit; in_head = 0; next }
            in_head && /^# / { last_numbers("earlier", $0); next }
            /^#[0-9].*\t(Gtid list|Previous-GTIDs)/ { in_head = 1; print "head"; sub(/.*\t/, ""); last_numbers("earlier", $0); next }
            /^#[0-9].*\tGTID [0-9]+-/ { sub(/.*\tGTID /, ""); last_numbers("event", $1); next }
            /^SET @@SESSION.GTID_NEXT= / { split($0, quoted, "\047"); last_numbers("event", quoted[2]) }'
}

last_of() { awk -v writer="$1" '$2 == writer && $3 + 0 > last + 0 { last = $3 } END { print last == "" ? 0 : last }'; }

has_replaced() { # primary ID GTIDS
    local role other gtids received written first reader logs own
    read -r role other gtids <<<"$1"
    [ "$role" = primary ] || return 1
    read_own_state
    gtids=$(echo "$gtids" | awk "$LAST_NUMBERS"'{ last_numbers("has", $0) }')
    received=$(echo "$gtids" | last_of "$own") written=$(echo "$gtids" | last_of "$other")
    [[ $other != "$own" ]] && ((received > 0 && written > 0)) || return 1
    # Reading begins at the file that has the last transaction which the other server has received from this one.
    first=$((${#logs[@]} - 1))
    while ((first > 0 && $(read_logs 1 "${logs[first]}" | last_of "$own") >= received)); do first=$((first - 1)); done
    # `since` is the first of the transactions that this server has written since it last replicated one.
    read_logs '' "${logs[@]:first}" | awk -v own="$own" -v other="$other" -v received="$received" -v written="$written" '
        $2 == other && $3 + 0 >= written + 0 { refuted = 1; exit }
        $1 != "event" { next }
        $2 != own { since = 0; next }
        !since { since = $3 + 0; if (since > received + 0) exit }
        END { exit refuted || !since || since > received + 0 }'
}

fence_stopped() {
    begin_change
    starts_writable || fail "a hook has changed the server meanwhile"
    fence ''
}

check_own_state() {
    local reader logs own
    choose_channel '' # A promotion will store the one that a replica has now.
    read_own_state
    [[ $(read_logs 1 "${logs[-1]}") == head* ]] || fail "$reader cannot read the binary log ${logs[-1]}, which may be encrypted"
}
