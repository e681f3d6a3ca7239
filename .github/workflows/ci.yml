name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        # A change runs the first list of stages. The nightly run, or a manual one, runs the second.
        stage: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '["fast", "slow", "checks", "race"]' || '["long", "seeds"]') }}
    runs-on: ubuntu-26.04
    timeout-minutes: ${{ matrix.stage == 'long' && 330 || 90 }}
    # .ci/run installs Debian's test tools, but only as root.
    container:
      image: debian:12 # Has etcd 3.4, which the tests of the etcd example compare with.
      # --init reaps the tests' processes, Chromium needs the shared memory, and strace counts a
      # node's fsyncs. The long tier also mounts small volumes and creates network namespaces.
      options: >-
        --init --shm-size 1g --cap-add=SYS_PTRACE
        ${{ matrix.stage == 'long' && '--privileged' || '' }}
    env:
      LANG: C.UTF-8
    steps:
      # Without git, the checkout would be an archive with no history.
      - name: Install git and Maven
        run: |
          apt-get update -qq
          apt-get install -y -qq bzip2 ca-certificates curl git
          curl -fsSL https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz | tar -xzC /opt
          echo /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH"
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The compatibility tests build earlier releases.
          persist-credentials: false

      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "25"

      - name: Install micromamba, with which .ci/run installs Kubernetes
        if: matrix.stage == 'long'
        uses: mamba-org/setup-micromamba@v3

      - name: Fetch the test vectors of etcd and Porcupine
        if: matrix.stage == 'fast' || matrix.stage == 'long'
        working-directory: /opt
        run: |
          git clone -q --depth 1 --branch v3.6.0 https://github.com/etcd-io/raft
          git clone -q --depth 1 --branch v1.0.3 https://github.com/anishathalye/porcupine
          mkdir -p vectors/quorum vectors/confchange vectors/linearizability
          cp raft/quorum/testdata/majority_*.txt vectors/quorum
          cp raft/confchange/testdata/*.txt vectors/confchange
          rm vectors/confchange/joint_*.txt
          cd porcupine/test_data
          cp jepsen/etcd_*[02468].log kv/c01-*.txt kv/c10-*.txt /opt/vectors/linearizability
          awk -F'[ ,)]+' '/checkJepsen\(t, [0-9]*[02468],/ {
            printf "etcd_%03d.log %slinearizable\n", $2, ($3 == "true" ? "" : "not-")
          }' ../porcupine_test.go > /opt/vectors/linearizability/VERDICTS
          echo BOWLINE_TESTDATA=/opt/vectors >> "$GITHUB_ENV"

      - run: .ci/run ${{ matrix.stage }}

      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports-${{ matrix.stage }}
          path: |
            **/target/surefire-reports/
            **/target/sim/
            **/target/fray-reports/
            **/target/chaos/*/*.log

      # A campaign that passes can still list overruns.
      - name: Keep the campaign's seeds
        if: always() && matrix.stage == 'seeds'
        uses: actions/upload-artifact@v7
        with:
          name: campaign
          path: target/simulate/
