# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# For boot-fence.sh: selects the code of the script, and how it reaches each other server.
at "$to" boot boot_fence
for site in "${others[@]}"; do peers[$site]=${conninfo[$site]:?"$configuration has no conninfo[$site]"}; done
