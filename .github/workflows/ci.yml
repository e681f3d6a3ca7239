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
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.stage == 'long' && 330 || 90 }}
    # .ci/run installs Debian's JDK 17, Maven and test tools, but only as root.
    container:
      image: debian:12
      # --init reaps the tests' processes, Chromium needs the shared memory, and strace counts a
      # node's fsyncs. The long tier also mounts small volumes and creates network namespaces.
      options: >-
        --init --shm-size 1g --cap-add=SYS_PTRACE
        ${{ matrix.stage == 'long' && '--privileged' || '' }}
    env:
      LANG: C.UTF-8
    steps:
      # Without git, the checkout would be an archive with no history.
      - name: Install git and JDK 17
        run: |
          apt-get update -qq
          apt-get install -y -qq ca-certificates git openjdk-17-jdk-headless
          git config --system --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The compatibility tests build earlier releases.
          persist-credentials: false

      - name: Install JDK 25 for the race tests, and to compare simulations across JDKs
        if: matrix.stage == 'race' || matrix.stage == 'long'
        id: jdk25
        uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "25"

      # The previous step made JDK 25 the default, but the build runs on JDK 17.
      - name: Run .ci/run
        env:
          JDK25_HOME: ${{ steps.jdk25.outputs.path }}
        run: |
          export JAVA_HOME=/usr/lib/jvm/java-17-openjdk-amd64
          export PATH="$JAVA_HOME/bin:$PATH"
          .ci/run ${{ matrix.stage }}

      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v4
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
        uses: actions/upload-artifact@v4
        with:
          name: campaign
          path: target/simulate/
