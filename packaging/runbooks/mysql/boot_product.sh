# shellcheck shell=bash disable=SC2004,SC2034,SC2154
# For boot-fence.sh: selects the code of the script, and how it reaches each other server.
at "$to" 60 boot_fence
machine_files+=' boot.sh'
for site in "${others[@]}"; do peers[$site]="${address[$site]:?"$configuration has no address[$site]"} ${port[$site]:-3306}"; done
