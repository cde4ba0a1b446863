# shellcheck shell=bash disable=SC2154
# For preflight with PostgreSQL and Patroni, on the primary's machine: finds the unlogged tables whose rows a switch would lose.

# The queries run as a superuser among the objects of users, and must not queue behind a lock.
in_database() { # CONNINFO DATABASE STATEMENT
    local name=${2//\\/\\\\} quote="'"
    name=$quote${name//$quote/\\$quote}$quote
    printf '%s\n' "SET search_path = pg_catalog; SET row_security = off; SET lock_timeout = '2s'; SET statement_timeout = '10s';" "$3" |
        "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -d "$1${2:+ dbname=$name}" -f -
}

is_accepted() { # NAME PATTERN...
    local pattern
    # shellcheck disable=SC2053 # it is a pattern
    for pattern in "${@:2}"; do [[ $1 != "$pattern" && $1 != $pattern ]] || return 0; done
    return 1
}

# Sets `unlogged` to the tables with rows, as DATABASE.SCHEMA.TABLE, and $unreadable to the first error.
# A database that cannot be read counts as DATABASE.*.
find_unlogged_rows() { # CONNINFO PATTERN... of the tables to leave out
    local file oid name tables table
    local -A databases=()
    unlogged=() unreadable=''
    # Only an unlogged relation has an initialization fork.
    for file in "$data"/base/*/*_init "$data"/pg_tblspc/*/PG_"$(<"$data/PG_VERSION")"_*/*/*_init; do
        oid=${file%/*}
        [[ ! -e $file ]] || databases[${oid##*/}]=1
    done
    for oid in "${!databases[@]}"; do
        obtain name "the databases" in_database "$1" '' "SELECT datname FROM pg_database WHERE oid = $oid"
        if [[ ! $name ]] || is_accepted "$name.*" "${@:2}"; then continue; fi
        if ! retried capture tables in_database "$1" "$name" "SELECT format('SELECT %L FROM ONLY %s LIMIT 1',
            regexp_replace(concat_ws('.', current_database(), nspname, relname), '[[:cntrl:]]', '?', 'g'), c.oid::regclass)
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1 \\gexec"; then
            tables="$name.*" unreadable=${unreadable:-${errors%%$'\n'*}}
        fi
        while IFS= read -r table; do
            [[ ! $table ]] || is_accepted "$table" "${@:2}" || unlogged+=("$table")
        done < <(echo "$tables")
    done
}

# Only a switchover fails. A failover cannot save these rows, so they are no reason to report that it is not ready.
check_unlogged() { # CONNINFO NO_LOSS SETTINGS_FILE PATTERN...
    local unlogged unreadable table list='' problem='' quote="'\\''"
    ! is_accepted '*' "${@:4}" || return 0
    find_unlogged_rows "$1" "${@:4}"
    ((${#unlogged[@]})) || return 0
    for table in "${unlogged[@]:0:10}"; do list+="${list:+ }'${table//\'/"$quote"}'"; done
    ((${#unlogged[@]} <= 10)) || problem=" (${#unlogged[@]} tables, of which the first 10 follow)"
    problem="unlogged tables have rows$problem${unreadable:+, or cannot be read ($unreadable)}. They are not replicated, so a switch empties them."
    problem+=" Make them logged, or accept that in $3 with: discard_unlogged+=($list)"
    [[ ! $2 ]] || fail "$problem"
    say "FAIRWAY_WARNING=A switchover from $site would stop, because $problem"
}
