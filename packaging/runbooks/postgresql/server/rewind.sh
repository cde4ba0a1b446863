# shellcheck shell=bash disable=SC2154,SC2034
# Runs on the machine of a fenced server that has or may have WAL beyond $fork: saves that WAL and a copy of the data, then
# runs pg_rewind.
#
# pg_rewind removes standby.signal and overwrites the configuration, so the usual fence does not hold while it runs. Instead the data
# directory gets the mode bit o+w, with which PostgreSQL refuses to start. Without o+x that bit grants nothing.

rewind_interrupted() {
    local mode
    [[ -L $saved_wal/unfinished ]] || return 1
    obtain mode "the mode of $data" stat -L -c %a "$data"
    [[ $mode == *2 ]]
}

# Sets `files` to the segments from the fork to the last record. If that is unknown, they are all that follow the fork.
find_divergent_segments() {
    local n segment is_known=1
    files=()
    find_last_record || is_known=''
    for ((n = fork / segment_size; n <= (last + 2 * last_length) / segment_size; n++)); do
        segment=$(segment_at "$timeline" $((n * segment_size)))
        if [[ -e $data/pg_wal/$segment ]]; then
            files+=("$data/pg_wal/$segment")
        elif ((n <= last / segment_size)); then
            fail "the divergent WAL cannot be saved: segment $segment has been removed. The server stays fenced. $(new_copy_advice)"
        fi
    done
    [[ ! $is_known ]] || return 0
    find_segments "$data/pg_wal" "$timeline" "$fork" || true
    files=("${segments[@]}")
}

# Creates $copy with the divergent WAL and this site's configuration files.
save_wal() {
    local files file own=() real_saved real_data name saved
    find_divergent_segments
    for file in "$data"/*.{conf,crt,key,pem,crl} "$data/conf.d" "$data/postmaster.opts"; do [[ ! -e $file ]] || own+=("$file"); done
    obtain real_saved "the path $saved_wal" realpath -m "$saved_wal"
    obtain real_data "the path $data" realpath "$data"
    [[ $real_saved/ != "$real_data"/* ]] || fail "saved_wal lies inside the data directory. The server stays fenced. Change it."
    printf -v name '%(%Y%m%dT%H%M%S)T-timeline-%s' -1 "$timeline"
    report doing "saving the divergent WAL"
    { choose_directory "$saved_wal/" "$name" "$system $timeline $fork" "${files[@]}" && copy=$saved &&
        (umask 077 && mkdir -p "$copy/pg_wal" "$copy/configuration") && cp "${files[@]}" "$data"/pg_wal/*.history "$copy/pg_wal" &&
        count_commits "$data/pg_wal" "$timeline" "$fork" >"$copy/commits" &&
        cp -a --remove-destination "${own[@]}" "$copy/configuration" && ln -sfn "$copy" "$saved_wal/unfinished" &&
        echo "$copy" >"$saved_wal/unreported" &&
        find "$saved_wal" "$copy" "$copy"/{pg_wal,configuration} -maxdepth 1 \( -type f -o -type d \) -exec sync {} +; } ||
        fail "the divergent WAL cannot be copied to $saved_wal. The server stays fenced. Make room there or set saved_wal, and run rejoin again."
}

# The output of a run may not have reached Fairway, so each run reports the lost commits until one has confirmed that.
repeat_report() {
    [[ -s $saved_wal/unreported ]] || return 0
    if [[ ! ${copy:-} ]]; then
        read -r copy <"$saved_wal/unreported"
        report_lost_commits "$copy" "$copy/pg_wal"
    fi
    report unreported 1
}

confirm_report() { rm -f "$saved_wal/unreported"; }

replayed_all() { read_control; [[ $state == 'in archive recovery' ]] || stopped; }

# pg_rewind needs a clean shutdown beyond the fork. Its own crash recovery would need the fence removed, and would recycle the WAL
# that it reads next. So the server recovers as a fenced standby that accepts no connections.
recover() {
    local pause
    for pause in 0 1 2 4 8 16 32; do
        [[ $state == 'shut down'* ]] && replayed_beyond_fork && return
        # Without pg_waldump only the recovery shows whether there is anything to rewind.
        [[ $diverged != unknown ]] || ((pause < 2)) || return 0
        report doing "recovering the database"
        pg_ctl_start "-c hot_standby=off -c recovery_min_apply_delay=0 -c recovery_target_timeline=current" || break
        within "$seconds" replayed_all || break
        sleep "$pause"
        "$bin/pg_ctl" stop -D "$data" -m fast -w -t "$seconds" -s 9<&- || break
        read_control
    done
    fail "the database does not recover. It stays fenced. See $log."
}

# A server that ran as a primary again may have recycled WAL from before the fork. The new primary has the same segments.
fetch_segment() { # NAME
    local new=$data/pg_wal/fairway.tmp
    query "$source" "SELECT encode(pg_read_binary_file('pg_wal/$1'), 'base64')" 2>/dev/null | base64 -d >"$new" && mv "$new" "$data/pg_wal/$1"
}

run_pg_rewind() { # [OPTION]
    local missing='could not open file "[^"]*/pg_wal/([0-9A-F]{24})"'
    until output=$(LC_ALL=C "$bin/pg_rewind" -D "$data" --source-server="$source" --no-ensure-shutdown "$@" 2>&1); do
        [[ $output =~ $missing && ! -e $data/pg_wal/${BASH_REMATCH[1]} ]] && fetch_segment "${BASH_REMATCH[1]}" || return 1
    done
    [[ $output != *'no rewind required'* ]]
}

# pg_rewind stops halfway at a file that it cannot write, such as a TLS key with mode 0400, and its dry run does not notice.
# It overwrites or removes such a file anyway, so one of another user is replaced by a copy.
make_writable() {
    local file
    while IFS= read -r -d '' file; do
        if [[ -O $file ]]; then chmod u+w "$file"; else install -m 600 "$file" "$file.fairway" && mv -f "$file.fairway" "$file"; fi ||
            fail "pg_rewind could not write $file. The server stays fenced. Move it out of the data directory, and run rejoin again."
    done < <(find "$data/" "$data/pg_wal/" "$data"/pg_tblspc/*/PG_*/ \( -type f -o -type d \) ! -writable -print0)
}

save_data() {
    local position commits
    read -r commits <"$copy/commits"
    if [[ $discards ]]; then
        rm -rf "$copy/data.partial"
    elif [[ $commits != 0 ]]; then
        say "FAIRWAY_PROGRESS=copying the data directory of $site to $copy"
        number position "$leader_position"
        # If the copy fails, the rows are still in the data directory.
        trap 'report_lost_commits "$copy"' EXIT
        keep_copy "$copy" $((position - fork))
        trap - EXIT
    fi
    report_lost_commits "$copy" "$copy/pg_wal"
}

rewind() {
    save_wal
    say "the WAL that only $site had, from $(lsn "$fork") on, is saved in $copy/pg_wal"
    save_data
    recover
    if ! replayed_beyond_fork; then
        rm "$saved_wal/unfinished"
        say "the database of $site needs no rewind"
        return
    fi
    report doing "running pg_rewind"
    if ! run_pg_rewind --dry-run; then
        require_source
        fail "pg_rewind cannot rewind it: $output. The server stays fenced. Fix that and run rejoin again, or replace it. $(new_copy_advice)"
    fi
    make_writable
    chmod o=w "$data"
    sync "$data"
    finish_rewind
}

resume_rewind() {
    copy=$(readlink "$saved_wal/unfinished")
    say "continuing an interrupted rewind; the WAL that only $site had is saved in $copy/pg_wal"
    report_lost_commits "$copy" "$copy/pg_wal"
    require_source
    if [[ $state == 'shut down'* ]]; then
        make_writable
        # pg_rewind empties a file long before it writes the new content. run_pg_rewind fetches the segments that it then lacks.
        find "$data/pg_wal/" -maxdepth 1 -type f -regextype posix-extended -regex '.*/[0-9A-F]{24}' -size "-${segment_size}c" -delete
        cp "$copy"/pg_wal/* "$data/pg_wal"
    fi
    finish_rewind
}

finish_rewind() {
    if [[ $state == 'shut down'* ]]; then # pg_rewind changes the control file last
        run_pg_rewind ||
            { require_source; fail "pg_rewind failed: $output. The server cannot start. Run rejoin again, or replace it. $(new_copy_advice)"; }
    else
        sync -f "$data" "$data/pg_wal/" "$data"/pg_tblspc/*/
    fi
    cp -a --remove-destination "$copy"/configuration/* "$data"
    # PostgreSQL accepts a key that its group can read only if root owns it, and this copy has lost that owner.
    find "$data/" -maxdepth 1 -type f -name '*.key' -exec chmod go= {} +
    : >>"$data/standby.signal"
    sync "$data"/*.conf "$data/standby.signal" "$data"
    chmod o= "$data"
    rm "$saved_wal/unfinished"
    # It becomes consistent at the primary's insert position, which an idle primary would not flush for many seconds.
    query "$source" "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'fairway', '')" >/dev/null || true
    inspect
    # Its history is the new primary's from now on.
    put fairway.fenced standby
    store_settings
    is_rewound=1
    say "rewound the database of $site"
}
