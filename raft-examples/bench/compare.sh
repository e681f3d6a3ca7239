#!/bin/bash
# compare.sh COMMIT...: has this checkout become slower than those commits? Builds all, starts a cluster of each for
# every round, and measures them in turn, a second at a time: a machine whose speed drifts slows all, and the median of
# a round's windows leaves out what disturbed some. Prints for each cell the ratio of operations per second
# (this / COMMIT) with its 95 % interval.
# Exit code 1 if a cell is slower than LEAST beyond doubt: its whole interval lies below.
# env: ROUNDS (5) for each cell, MOST (15) for a cell whose interval is wider than WIDTH (0.15), LEAST (0.95),
#      CELLS (operation:payload:outstanding ...), WINDOWS (6 of each cluster, for each cell in a round),
#      SECONDS_EACH (1), PREWARM (60 s for each cluster, each round)
# Needs JDK 17, Maven, git, python3, and a machine with nothing else to do.
set -eu
[ $# -ge 1 ] || { sed -n 2,11p "$0" >&2; exit 2; }
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$root/raft-examples/bench/target/compare
source=raft-examples/bench/src/main/java/io/bowline/raft/examples/bench/InTurn.java

remove() {
  for base in "$work"/*/.git; do git -C "$root" worktree remove --force "${base%/.git}" 2>/dev/null || true; done
  git -C "$root" worktree prune
}

commits=$(for name in "$@"; do git -C "$root" rev-parse --verify "$name^{commit}" || exit; done)
remove
rm -rf "$work"
mkdir -p "$work"
trap remove EXIT

class_path() { # checkout: builds its bench; the program prints what it was started with
  (cd "$1" && mvn -q -pl raft-examples/bench -am compile exec:exec -Ddemo.skip -Dspotless.check.skip \
    -Dmain.class=io.bowline.raft.examples.bench.InTurn -Dbench.args= | grep -o "/.*raft-core.*")
}

echo "building all" >&2
for commit in $commits; do
  git -C "$root" worktree add --quiet --detach "$work/$commit" "$commit"
  # A commit from before InTurn gets a copy. Its benchmark classes are all in one package.
  [ -e "$work/$commit/$source" ] ||
    grep -v '^import io.bowline.raft.examples.bench' "$root/$source" >"$work/$commit/$source"
  class_path "$work/$commit" >"$work/$commit.cp"
done
class_path "$root" >"$work/this.cp"
# shellcheck disable=SC2086 # hashes
python3 "$(dirname "$0")/compare.py" "$work" $commits
