# Built on demand, run by hand: figures are for a quiet machine and a release build. tests/bench/front.py tells how.
answer_bench = executable('answer_bench', 'answer_bench.cpp', dependencies: [dns_dep, config_load_dep], build_by_default: false)
echo_bench = executable('echo', 'echo.cpp', build_by_default: false)
load_bench = executable('load', 'load.cpp', build_by_default: false)
votes_bench = executable('votes', 'votes.cpp', dependencies: drill_dep, build_by_default: false)
alias_target('bench', votes_bench, answer_bench, echo_bench, load_bench)
