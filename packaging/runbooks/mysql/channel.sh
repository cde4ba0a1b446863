# shellcheck shell=bash disable=SC2016,SC2034,SC2153,SC2154
# Runs on a database machine, after machine.sh: carries the options of a replication channel, such as its TLS, over to the next one.
#
# $channel has them by MySQL's names. Between machines and in fairway.cnf they are one line of NAME=VALUE, separated by tabs.
declare -A channel

# The columns of the replica's status. The account comes from the settings. A delay, a filter or a local address belongs to one server.
declare -A CHANNEL_COLUMNS=([SOURCE_SSL]=Source_SSL_Allowed [SOURCE_SSL_VERIFY_SERVER_CERT]=Source_SSL_Verify_Server_Cert
    [SOURCE_SSL_CA]=Source_SSL_CA_File [SOURCE_SSL_CAPATH]=Source_SSL_CA_Path [SOURCE_SSL_CERT]=Source_SSL_Cert
    [SOURCE_SSL_KEY]=Source_SSL_Key [SOURCE_SSL_CIPHER]=Source_SSL_Cipher [SOURCE_SSL_CRL]=Source_SSL_Crl
    [SOURCE_SSL_CRLPATH]=Source_SSL_Crlpath [SOURCE_TLS_VERSION]=Source_TLS_Version [SOURCE_PUBLIC_KEY_PATH]=Source_public_key_path
    [GET_SOURCE_PUBLIC_KEY]=Get_Source_public_key [SOURCE_CONNECT_RETRY]=Connect_Retry [SOURCE_RETRY_COUNT]=Source_Retry_Count)
CHANNEL_FILES='SOURCE_SSL_CA SOURCE_SSL_CAPATH SOURCE_SSL_CERT SOURCE_SSL_KEY SOURCE_SSL_CRL SOURCE_SSL_CRLPATH SOURCE_PUBLIC_KEY_PATH'
CHANNEL_STRINGS="$CHANNEL_FILES SOURCE_SSL_CIPHER SOURCE_TLS_VERSION SOURCE_TLS_CIPHERSUITES SOURCE_COMPRESSION_ALGORITHMS"

option_name() { if [[ $mariadb ]]; then echo "${1/SOURCE/MASTER}"; else echo "$1"; fi; }

print_channel() {
    local name line=''
    for name in "${!channel[@]}"; do line+=${line:+$'\t'}$name=${channel[$name]}; done
    echo "$line"
}

add_to_channel() { # LINE
    local entry entries
    IFS=$'\t' read -r -a entries < <(echo "$1")
    for entry in "${entries[@]}"; do channel[${entry%%=*}]=${entry#*=}; done
}

# Reads the server's present channel. $channel is empty if it has none.
read_channel() {
    local name column further
    channel=()
    read_replica
    [[ ${replica[Source_Host]:-} ]] || return 0
    for name in "${!CHANNEL_COLUMNS[@]}"; do
        column=${CHANNEL_COLUMNS[$name]}
        # MariaDB remembers options across RESET SLAVE ALL, so there an empty one counts.
        [[ ${replica[$column]:-} || ($mariadb && ${replica[$column]+set}) ]] || continue
        channel[$name]=${replica[$column]}
    done
    for name in SOURCE_SSL SOURCE_SSL_VERIFY_SERVER_CERT; do
        if [[ ${channel[$name]:-} == Yes ]]; then channel[$name]=1; else channel[$name]=0; fi
    done
    if [[ $mariadb ]]; then
        # Some versions show the CA in the columns of the revocation list.
        [[ ${channel[SOURCE_SSL_CRL]} != "${channel[SOURCE_SSL_CA]}" ]] || channel[SOURCE_SSL_CRL]=''
        [[ ${channel[SOURCE_SSL_CRLPATH]} != "${channel[SOURCE_SSL_CAPATH]}" ]] || channel[SOURCE_SSL_CRLPATH]=''
        read_sql further "SELECT 'SOURCE_HEARTBEAT_PERIOD', VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
            WHERE VARIABLE_NAME = 'SLAVE_HEARTBEAT_PERIOD'"
        further=${further/$'\t'/=}
    else
        read_sql further "SELECT CONCAT('SOURCE_HEARTBEAT_PERIOD=', HEARTBEAT_INTERVAL),
            CONCAT('SOURCE_COMPRESSION_ALGORITHMS=', COMPRESSION_ALGORITHM), CONCAT('SOURCE_ZSTD_COMPRESSION_LEVEL=', ZSTD_COMPRESSION_LEVEL),
            IFNULL(CONCAT('SOURCE_TLS_CIPHERSUITES=', TLS_CIPHERSUITES), ''), CONCAT('PRIVILEGE_CHECKS_USER=', IFNULL(PRIVILEGE_CHECKS_USER, 'NULL')),
            CONCAT('REQUIRE_ROW_FORMAT=', REQUIRE_ROW_FORMAT = 'YES'), CONCAT('REQUIRE_TABLE_PRIMARY_KEY_CHECK=', REQUIRE_TABLE_PRIMARY_KEY_CHECK)
            FROM performance_schema.replication_connection_configuration
            JOIN performance_schema.replication_applier_configuration USING (CHANNEL_NAME) WHERE CHANNEL_NAME = ''"
    fi
    add_to_channel "$further"
}

# Puts the present channel into $state, before a promotion or a restore removes it.
note_channel() { # promotion|restore
    read_channel
    ((${#channel[@]})) || return 0
    state[channel]=$(print_channel) state[channel_end]=$1
}

# For a replica that may be rebuilt.
keep_channel() {
    begin_change
    note_channel restore
    store
}

# A replica keeps its own options. An old primary takes those with which its successor replicated, because they are newer than its own.
choose_channel() { # CHANNEL of the successor
    read_channel
    ((${#channel[@]} == 0)) || return 0
    if [[ $1 && ${state[channel_end]} != restore ]]; then add_to_channel "$1"; else add_to_channel "${state[channel]}"; fi
}

# Prints the options of CHANGE MASTER TO, each after a comma. The server takes the last value of an option, so the settings override.
channel_clauses() {
    local name value
    for name in "${!channel[@]}"; do
        value=${channel[$name]}
        [[ " $CHANNEL_STRINGS " != *" $name "* ]] || value=$(quote "$value")
        printf ', %s = %s' "$(option_name "$name")" "$value"
    done
    printf %s "${options:+, $options}"
}

# Applies replication_options to $channel, as the server will.
override_channel() {
    local rest=$options name value pattern="^[[:space:],]*([A-Za-z_]+)[[:space:]]*=[[:space:]]*('[^']*'|\"[^\"]*\"|\\([^)]*\\)|[^,[:space:]]*)[^,]*"
    while [[ $rest =~ $pattern ]]; do
        rest=${rest:${#BASH_REMATCH[0]}} name=${BASH_REMATCH[1]^^} value=${BASH_REMATCH[2]}
        name=${name/MASTER/SOURCE}
        [[ $name != PRIVILEGE_CHECKS_USER ]] || value=${BASH_REMATCH[0]#*=}
        [[ " $CHANNEL_STRINGS " != *" $name "* ]] || value=${value:1:-1}
        channel[$name]=$value
    done
}

# ---- Logging in to another server as the channel would

# Sets $login to the client, with the options that correspond to $channel. Fails if there is no client.
prepare_login() {
    local program name flag mode=REQUIRED names='SSL_CA SSL_CAPATH SSL_CERT SSL_KEY SSL_CIPHER SSL_CRL SSL_CRLPATH'
    program=$(command -v mariadb || command -v mysql) || true
    [[ ! ${client%% *} =~ (^|/)(mariadb|mysql)$ ]] || program=${client%% *}
    [[ $program ]] || return 1
    login=("$program" --no-defaults --protocol=tcp --connect-timeout=5 -u "$user")
    if [[ $("$program" --version) == *MariaDB* ]]; then
        case ${channel[SOURCE_SSL]:-} in
        0) login+=(--skip-ssl) ;;
        1) login+=(--ssl "--ssl-verify-server-cert=${channel[SOURCE_SSL_VERIFY_SERVER_CERT]:-0}") ;;
        esac
    else
        names+=' TLS_VERSION TLS_CIPHERSUITES'
        [[ ! ${channel[SOURCE_SSL_CA]:-}${channel[SOURCE_SSL_CAPATH]:-} ]] || mode=VERIFY_CA
        [[ ${channel[SOURCE_SSL_VERIFY_SERVER_CERT]:-} != 1 ]] || mode=VERIFY_IDENTITY
        case ${channel[SOURCE_SSL]:-} in 0) login+=(--ssl-mode=DISABLED) ;; 1) login+=("--ssl-mode=$mode") ;; esac
        [[ ${channel[GET_SOURCE_PUBLIC_KEY]:-} != 1 ]] || login+=(--get-server-public-key)
        [[ ! ${channel[SOURCE_PUBLIC_KEY_PATH]:-} ]] || login+=("--server-public-key-path=${channel[SOURCE_PUBLIC_KEY_PATH]}")
    fi
    [[ ${channel[SOURCE_SSL]:-} == 1 ]] || return 0
    for name in $names; do
        flag=${name,,}
        [[ ! ${channel[SOURCE_$name]:-} ]] || login+=("--${flag//_/-}=${channel[SOURCE_$name]}")
    done
}

# The server finds a relative path in its data directory.
log_in() { (cd "$data" && MYSQL_PWD=$password timeout 10 "${login[@]}" -h "$1" -P "$2" -NBe "$3" 2>&1); } # ADDRESS PORT STATEMENTS

# Refuses only if nothing responds there. Any other fault is left to the channel, which reports it better.
reach_source() { # ADDRESS PORT CHANNEL of the successor
    local output status=0
    choose_channel "$3"
    override_channel
    prepare_login || return 0
    output=$(log_in "$1" "$2" 'DO 0') || status=$?
    # 2002, 2003: no connection; 2005: the name is not resolved; 2013: no greeting.
    [[ $status != 124 && ! $output =~ ERROR\ (2002|2003|2005|2013) ]] || refuse "it cannot reach $1:$2${output:+ (${output##*$'\n'})}"
}

# ---- For preflight

protections() {
    [[ ${channel[SOURCE_SSL]:-} == 1 ]] || return 0
    echo SOURCE_SSL
    [[ ${channel[SOURCE_SSL_VERIFY_SERVER_CERT]:-} != 1 ]] || echo SOURCE_SSL_VERIFY_SERVER_CERT
    [[ ! ${channel[SOURCE_SSL_CA]:-}${channel[SOURCE_SSL_CAPATH]:-} ]] || echo SOURCE_SSL_CA
    [[ ! ${channel[SOURCE_SSL_CRL]:-}${channel[SOURCE_SSL_CRLPATH]:-} ]] || echo SOURCE_SSL_CRL
}

require_protections() { # NAMES REMEDY
    local name present
    present=$'\n'$(protections)$'\n'
    for name in $1; do
        [[ $present == *$'\n'$name$'\n'* ]] || fail "replication has $(option_name "$name") now, and would lose it after a switch: $2"
    done
}

# Tries the channel with which this server would replicate from the other. Sets $channel_facts to `present_channel`, `peer` (the
# identifier of the other server) and `encrypted`.
check_channel() { # OTHER-ADDRESS OTHER-PORT OTHER-CHANNEL
    local name required output advice='' applier
    channel=()
    add_to_channel "$3"
    required=$(protections)
    read_channel
    channel_facts=("present_channel=$(print_channel)")
    choose_channel "$3"
    require_protections "$required" "this server has other options from an earlier channel, which RESET $REPLICA ALL removes"
    override_channel
    require_protections "$required" "correct replication_options"
    for name in $CHANNEL_FILES; do
        [[ ${channel[$name]:-} && (${channel[SOURCE_SSL]:-} == 1 || $name != *SSL*) ]] || continue
        (cd "$data" && [[ -r ${channel[$name]} ]]) ||
            fail "replication needs ${channel[$name]} ($(option_name "$name")) after a switch: provide it under that path, readable for $(id -un)"
    done
    applier=${channel[PRIVILEGE_CHECKS_USER]:-NULL}
    [[ ${applier^^} =~ ^\ *NULL\ *$ ]] || capture output sql "SHOW GRANTS FOR $applier" ||
        fail "replication needs the account $applier (PRIVILEGE_CHECKS_USER) after a switch: $errors"

    prepare_login || fail "the program mariadb or mysql is missing"
    [[ ${channel[SOURCE_SSL]:-} != 1 ]] || advice=" with the TLS options of replication"
    output=$(log_in "$1" "$2" "SHOW GRANTS; SHOW SESSION STATUS LIKE 'Ssl_cipher'; SELECT @@server_$([[ $mariadb ]] && echo id || echo uuid)") ||
        fail "$user cannot log in to $1:$2$advice: ${output##*$'\n'}"
    [[ $output =~ (REPLICATION\ (SLAVE|REPLICA)|ALL\ PRIVILEGES)[^$'\n']*\ ON\ \*\.\* ]] || fail "$user lacks REPLICATION SLAVE on $1:$2"
    channel_facts+=("peer=${output##*$'\n'}")
    if [[ $output == *$'Ssl_cipher\t\n'* ]]; then channel_facts+=(encrypted=no); else channel_facts+=(encrypted=yes); fi
}
