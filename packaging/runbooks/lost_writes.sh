# shellcheck shell=bash disable=SC2154
# For rejoin with PostgreSQL and Patroni, on a database machine: counts the commits that a rewind would destroy, and keeps a copy of
# the data directory from which SQL can read them. $discard is the command with which an operator does without that copy.

# Fairway runs the hook again after a refusal. Patroni's hooks see only the exit status.
retry_later() { report outcome refused; report error "$*"; exit 113; }

# A server that rejects the login has responded, and that is for an operator to fix.
require_reachable() { # CONNINFO
    local status=0
    "$bin/pg_isready" -q -t 5 -d "$1" || status=$?
    ((status != 1 && status != 2)) || retry_later "it cannot connect to the new primary yet. Run rejoin again when it can."
}

# ---- Counting

# A prepared transaction has been acknowledged, too.
commits_in() { # DIRECTORY TIMELINE POSITION
    read_wal "$@" -r Transaction | awk '
        / desc: COMMIT/ { n++ }
        / desc: PREPARE/ { sub(/.* tx: */, ""); prepared[$1 + 0]; n++ }
        / desc: (COMMIT|ABORT)_PREPARED/ { sub(/.* desc: /, ""); if (($2 + 0) in prepared) n-- }
        END { print n + 0 }'
}

# Counts the commits from a position on that provably changed no row: those of VACUUM, of ANALYZE, and the hooks' tests of a commit.
# The proof needs all records of a transaction. So it must be newer than a record that names the next transaction ID, and the search for
# one begins before the position. The numbers are the files of pg_statistic and pg_statistic_ext_data, with their indexes and TOAST.
maintenance_in() { # DIRECTORY TIMELINE POSITION
    read_wal "$1" "$2" $(($3 / segment_size * segment_size)) | awk -v start="$(printf %08X%08X $(($3 >> 32)) $(($3 & 0xffffffff)))" '
        function after(label,  text) { text = substr($0, index($0, label) + length(label)); sub(/^ */, "", text); sub(/[ ,;].*/, "", text); return text }
        function position(  part) { split(after("lsn:"), part, "/"); return substr("00000000", length(part[1]) + 1) part[1] part[2] }
        function only_statistics(  rest) { rest = $0; return gsub(/ rel [0-9]+\/[0-9]+\/(2619|2696|2840|2841|3429|3430|3431|3433) /, "", rest) && rest !~ /blkref #[0-9]+: rel / }
        $1 != "rmgr:" { next }
        { xid = after("tx:"); kind = $2 " " after("desc:") }
        first == "" && kind == "Standby RUNNING_XACTS" { first = after("nextXid") }
        first == "" && kind == "XLOG CHECKPOINT_SHUTDOWN" { first = after("; xid"); sub(/.*:/, "", first) }
        first == "" || xid == 0 || (xid - first + 2^32) % 2^32 >= 2^31 { next }
        kind == "Transaction COMMIT" {
            if (position() >= start "" && (xid in maintains) && !(xid in writes) && !/; (subxacts|rels):/) n++
            delete maintains[xid]; delete writes[xid]
            next
        }
        kind ~ /^(Standby LOCK|Transaction INVALIDATION|XLOG (FPI_FOR_HINT|NEXTOID)|Heap2 (PRUNE.*|CLEAN|VACUUM|VISIBLE|FREEZE_PAGE))$/ { next }
        kind == "XLOG FPI" && / fork (fsm|vm) / && !/blkref #1/ { next }
        kind ~ /^(Heap INPLACE|Storage TRUNCATE)$/ || only_statistics() { maintains[xid]; next }
        $2 == "LogicalMessage" && /prefix "fairway"|message size 0 bytes/ { maintains[xid]; next }
        { writes[xid] }
        END { print n + 0 }'
}

# Prints a number, or `unknown`.
count_commits() { # DIRECTORY TIMELINE POSITION
    local count maintenance=0
    if retried capture count commits_in "$@" && { ((count == 0)) || retried capture maintenance maintenance_in "$@"; }; then
        echo $((count - maintenance))
    else
        say "$site: the lost commits cannot be counted: $errors" >&2
        echo unknown
    fi
}

# Skips the segments that are only allocated or recycled: the header of their first page has another position.
wal_checksum() { # FILE...
    local file name position
    for file; do
        name=${file##*/}
        [[ $name =~ ^[0-9A-F]{24}$ ]] || continue
        position=$(od -A n -j 8 -N 8 -t u8 "$file") || exit
        ((position != (16#${name:8:8} << 32) + 16#${name:16} * segment_size)) || cksum <"$file" || exit
    done | cksum
}

# Sets $saved to the directory for this divergent WAL: the one that an earlier run has begun, or else a new one. A server that has
# written more WAL since then gets a new one, so a complete copy is never changed.
choose_directory() { # PREFIX of such directories, NAME of a new one, FORK, FILE... of the WAL
    local checksum file line
    obtain checksum "the divergent WAL" wal_checksum "${@:4}"
    for file in "$1"*/fork; do
        if [[ -s $file ]] && read -r line <"$file" && [[ $line == "$3 $checksum" ]]; then
            saved=${file%/*}
            return
        fi
    done
    saved=$1$2
    (umask 077 && mkdir -p "$saved" && echo "$3 $checksum" >"$saved/fork")
}

# ---- The copy

# Finds what a server needs to start, through all links: without its configuration, keys, logs and temporary files.
find_data() { # DIRECTORY EXPRESSION...
    local major
    read -r major <"$data/PG_VERSION" && cd "$1" || return
    find -L . -mindepth 1 \( -path ./log -o -path ./pg_log -o -name lost+found -o -name pgsql_tmp -o -path './pg_stat_tmp/*' \
        -o -path './pg_tblspc/*/*' ! -path "./pg_tblspc/*/PG_${major}_*" \) -prune -o \
        \( -type d -o -path './*/*' -o -name PG_VERSION -o -name backup_label \) "${@:2}"
}

list_files() { find_data "$1" \( -type f -o -type l \) -printf '%s %Ts %P\n' | LC_ALL=C sort; } # DIRECTORY
only_in_first() { LC_ALL=C comm -23 <(echo "$1") <(echo "$2") | sed '/^$/d'; }                  # LIST LIST
bytes_of() { echo "$1" | awk '{ n += $1 } END { printf "%.0f", n }'; }                          # LIST
paths_of() { echo "$1" | cut -s -d ' ' -f 3-; }                                                 # LIST

# A reflink counts in full, because its blocks stop being shared as the standby changes them. The reserve is for the standby: a tenth of
# its size, the default of max_wal_size, and the WAL that it has to fetch.
require_room() { # DIRECTORY, BYTES to copy, BYTES of the database, BYTES of WAL that the new primary has written since the fork
    local free needed=$(($2 + $3 / 10 + (1 << 30) + $4))
    obtain free "the free space in $1" df -B 1 --output=avail "$1"
    free=${free##*[!0-9]}
    ((free >= needed)) || fail "a copy of the old data and the work after it need $((needed >> 20)) MB in $1, and $((free >> 20)) MB are free." \
        "The database stays fenced. Make room, and run rejoin again. To discard the lost writes for good instead, run: $discard (as root on a name server)."
}

# Gives a copy settings with which it can be started beside the real server. It must not archive, replicate, subscribe or run jobs.
# It starts as a primary, because a hot standby may wait forever for a snapshot. Recovery fails if one of the two limits is too low.
isolate() { # DIRECTORY
    local file
    for file in "$1"/{postgresql.conf,postgresql.auto.conf,pg_hba.conf,pg_ident.conf,standby.signal,recovery.signal,postmaster.pid}; do
        [[ ! -e $file && ! -L $file ]] || mv -f "$file" "$file.original" || return
    done
    printf '%s\n' 'port = 5499' "listen_addresses = ''" 'unix_socket_permissions = 0700' 'default_transaction_read_only = on' \
        'archive_mode = off' 'autovacuum = off' 'max_logical_replication_workers = 0' 'huge_pages = off' 'wal_level = logical' \
        'max_prepared_transactions = 1000' 'max_replication_slots = 1000' >"$1/postgresql.auto.conf" &&
        echo '# The settings are in postgresql.auto.conf.' >"$1/postgresql.conf" && echo 'local all all trust' >"$1/pg_hba.conf" &&
        : >"$1/pg_ident.conf" && sync "$1"/{postgresql.conf,postgresql.auto.conf,pg_hba.conf} || return
    [[ ! -e $1/global/pg_control.fenced ]] || mv "$1/global/pg_control.fenced" "$1/global/pg_control" || return
    sync "$1" "$1/global"
}

# Leaves the caller time to report. cp sets a file's time last, so a later run recognizes the files that are complete.
copy_files() { # DIRECTORY LIST
    local end=$((seconds - 4))
    umask 077
    (find_data "$data" -type d -printf '%P\n') | (cd "$1" && xargs -r -d '\n' mkdir -p) && cd "$data" || return
    paths_of "$2" | timeout $((end > SECONDS ? end - SECONDS : 1)) \
        xargs -r -d '\n' cp -L --reflink=auto --preserve=timestamps --parents -t "$1" -- || return
    timeout $((end > SECONDS ? end - SECONDS : 1)) sync -f "$1"
}

# Copies the data directory of a stopped server to DIRECTORY/data, or continues to. Tablespaces and pg_wal become directories of the
# copy: through a link, its recovery would write to the files of the real server.
keep_copy() { # DIRECTORY, BYTES of WAL that the new primary has written since the fork
    local partial=$1/data.partial boot wanted present missing rest status=0
    exec 8<"$1"
    flock 8
    if [[ -d $1/data ]]; then exec 8<&-; return; fi
    # After a power failure, a file can have its size and time without its contents.
    read -r boot </proc/sys/kernel/random/boot_id
    [[ -e $partial/boot-$boot ]] || rm -rf "$partial"
    (umask 077 && mkdir -p "$partial" && : >"$partial/boot-$boot") || fail "cannot create $partial. The database stays fenced."
    obtain wanted "the files of $data" list_files "$data"
    obtain present "the files of $partial" list_files "$partial"
    obtain rest "the files of $partial" only_in_first "$present" "$wanted"
    paths_of "$rest" | (cd "$partial" && xargs -r -d '\n' rm -f --)
    obtain missing "the files of $partial" only_in_first "$wanted" "$present"
    require_room "$1" "$(bytes_of "$missing")" "$(bytes_of "$wanted")" "$2"

    report doing "copying the data directory"
    capture rest copy_files "$partial" "$missing" || status=$?
    if ((status != 0 && status != 124)); then
        rm -rf "$partial"
        fail "the data directory cannot be copied to $1: ${errors:0:300}. The database stays fenced. Fix that, and run rejoin again." \
            "To discard the lost writes for good instead, run: $discard (as root on a name server)."
    fi
    obtain present "the files of $partial" list_files "$partial"
    obtain rest "the files of $partial" only_in_first "$wanted" "$present"
    if ((status == 124)); then
        ((${#rest} < ${#missing})) || fail "the copy of the data directory in $1 makes no progress. Raise the timeout of rejoin, and run it again."
        retry_later "$(($(bytes_of "$rest") >> 20)) MB of the data directory remain to be copied to $1. Run rejoin again to continue."
    fi
    obtain present "the files of $data" list_files "$data"
    [[ $present == "$wanted" ]] || retry_later "the data directory has changed while it was copied. Keep the server stopped, and run rejoin again."
    [[ ! $rest ]] || fail "the copy in $partial differs from the data directory. The database stays fenced."
    { isolate "$partial" && mv -T "$partial" "$1/data" && sync "$1"; } || fail "the copy in $partial cannot be completed. The database stays fenced."
    rm -f "$1/data/boot-$boot"
    exec 8<&-
    ((SECONDS < seconds / 2)) || retry_later "the copy in $1/data is complete, but too little time is left for the rewind. Run rejoin again."
}

# Names the copy, or else the WAL if that is all there is.
report_lost_commits() { # DIRECTORY [DIRECTORY of its WAL]
    local path=${2:-}
    [[ ! -d $1/data ]] || path=$1/data
    say "FAIRWAY_LOST_COMMITS=$(cat "$1/commits" 2>/dev/null || echo unknown)${path:+ $path}"
}
