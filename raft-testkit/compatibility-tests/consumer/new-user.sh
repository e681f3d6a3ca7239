#!/bin/bash
# The way of somebody new, timed: clone, install, a Maven project of his own, three processes, the first write.
# Exit code 1 if a step fails, or all of them take five minutes. Uses the ports 7401 to 7403 and 8401 to 8403.
# Needs JDK 25, Maven, git, curl; installs the last commit of this checkout into the local repository.
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; cd /; rm -rf "$work"' EXIT
step() { printf '%3d s  %s\n' "$SECONDS" "$1"; }

step "clone"
git clone -q "$root" "$work/bowline"
cd "$work/bowline"
step "install"
mvn -q install -pl raft-core/bom,raft-grpc-transport/transport -am -Dmaven.test.skip -Dmaven.javadoc.skip
step "build and test a project of one's own"
cp -r raft-testkit/compatibility-tests/consumer "$work/store"
cd "$work/store"
mvn -q package >build.log 2>&1 || { cat build.log; exit 1; }
step "start three processes"
for number in 1 2 3; do
  java -jar target/store.jar first $number 840$number 127.0.0.1:7401 127.0.0.1:7402 127.0.0.1:7403 2>n$number.log &
done
ask() { curl -fs --retry 30 --retry-connrefused --retry-delay 1 "$@" || { cat n?.log >&2; return 1; }; }
ask -X PUT -d Oslo 127.0.0.1:8401/city >/dev/null
step "written at n1"
value=$(ask 127.0.0.1:8403/city)
step "read at n3: $value"
[ "$value" = Oslo ] && [ "$SECONDS" -lt 300 ]
