#!/bin/sh
# Runs a search both whole and in parts, and compares the summaries. RIFT is the rift binary.
set -eu
[ $# -ge 3 ] || { echo "usage: compare.sh DIR PARTS --seeds RANGE [FLAG...]" >&2; exit 64; }
dir=$1 parts=$2
shift 2

# run accepts every verdict.
run() { "${RIFT:-rift}" "$@" || [ $? -le 2 ]; }

# findings keeps the verdict and the groups of runs, without their paths.
findings() { sed -En '/^ +(report|reproduce|shrink) /d; /^(Findings|Inconclusive runs)$/,/^What was tested$/p; $p' "$1"; }

mkdir -p "$dir"
run sim "$@" --keep-going --store "$dir/whole" >"$dir/whole.txt"
for part in $(seq "$parts"); do
	run sim "$@" --part "$part/$parts" --store "$dir/parts" >/dev/null
done
run merge "$dir/parts" --store "$dir/merged" >"$dir/merged.txt"
findings "$dir/whole.txt" | tee "$dir/findings.txt"
findings "$dir/merged.txt" | diff "$dir/findings.txt" -
echo "the same in one piece and in $parts parts"
