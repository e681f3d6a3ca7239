#!/bin/bash
# versions.sh [own] [oldest] [newest]: installs this checkout, then builds and tests this project against it with those
# versions of other libraries (all three by default), and says which it has run on. "own" are those that Bowline brings.
# env: JDKS, the homes of the JDKs to build and test it with, apart by blanks (Maven's own by default)
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ $# -ge 1 ] || set -- own oldest newest
echo "installing" >&2
(cd "$here/../../.." && mvn -q install -pl raft-core/bom,raft-grpc-transport/transport -am -Dmaven.test.skip -Dmaven.javadoc.skip)

cd "$here"
read -r -a jdks <<<"${JDKS:-${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")}}"
status=0
for jdk in "${jdks[@]}"; do
  for versions in "$@"; do
    rm -rf target
    mkdir target
    profile=()
    [ "$versions" = own ] || profile=("-P$versions")
    if JAVA_HOME=$jdk mvn -B "${profile[@]}" verify dependency:list >target/build.log 2>&1; then
      used=$(sed -nE 's/.*:(grpc-api|protobuf-java|micrometer-core|opentelemetry-api|slf4j-api|junit-jupiter):jar:([^:]+):(compile|test).*/\1 \2/p' \
        target/build.log | sort -u | paste -sd, | sed 's/,/, /g')
      tests=$(grep 'Tests run' target/build.log | tail -1 | sed 's/.*Tests/Tests/')
      echo "green   $versions, $("$jdk/bin/javac" -version): $used; $tests"
    else
      tail -60 target/build.log
      echo "FAILED  $versions, $("$jdk/bin/javac" -version)"
      status=1
    fi
  done
done
exit $status
