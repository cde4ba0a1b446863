# The steps source this file. Every deployment has the same copy, so that its folder is complete.

# this_machine [FILE]
#
# Sets `name` to the host name without its domain, and `address` to the last address of that host in `machines`, as a URL has it.
# Ends the step unless exactly one line has the name, and all its addresses are valid. FILE is a list of peers, which must have the
# address: otherwise the line lacks the private address, or has the public one last, and a server would listen on that.
# shellcheck disable=SC2120
this_machine() {
    name=$(hostname -s) || exit 1
    address=$(LC_ALL=C awk -v name="$name" '
        function refuse(problem) { print problem > "/dev/stderr"; refused = 1; exit 1 }
        function is_ipv4(word,    octets, i) {
            if (split(word, octets, ".") != 4) return 0
            for (i = 1; i <= 4; i++) if (octets[i] !~ /^(0|[1-9][0-9]*)$/ || octets[i] + 0 > 255) return 0
            return word != "0.0.0.0"
        }
        function is_ipv6(word) { return word ~ /^[0-9A-Fa-f:]+$/ && word ~ /[1-9A-Fa-f]/ && (word ~ /::/ || gsub(/:/, "", word) == 7) }

        # Some editors write a byte order mark and carriage returns.
        { sub(/^\357\273\277/, ""); sub(/#.*/, ""); gsub(/\r/, " ") }
        index($1, name ".") == 1 { qualified = $1 }
        $1 "" != name { next }
        line { refuse("machines: lines " line " and " NR " both list " name ". Remove one.") }
        NF < 3 || is_ipv4($2) { refuse("machines, line " NR ": " name " lacks a location or an address. Write NAME LOCATION ADDRESS...") }
        {
            line = NR
            for (i = 3; i <= NF; i++) {
                bare = $i ~ /^\[.*\]$/ ? substr($i, 2, length($i) - 2) : $i
                if (is_ipv4($i)) address = $i
                else if (is_ipv6(bare)) address = "[" bare "]"
                else refuse("machines, line " NR ": \"" $i "\" is not the IP address of a machine.")
            }
        }
        END {
            if (refused) exit 1
            if (!line && qualified) refuse("machines lists " qualified ". Write it without its domain, as " name ".")
            if (!line) refuse("machines does not list this host, " name ". Add it, or run the step on a machine that is listed.")
            print address
        }' machines) || exit 1
    if [ $# -gt 0 ] && ! grep -qwF "$address" "$1"; then
        echo "$1 does not list $address, the last address of $name in machines. Give both files its private address." >&2
        exit 1
    fi
}
