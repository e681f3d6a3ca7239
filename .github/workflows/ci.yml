name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run installs Debian's JDK 17, Maven and test tools, but only as root.
    container:
      image: debian:12
      options: --init --shm-size 1g # Reaps the tests' processes, and gives Chromium its memory.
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

      - name: Install JDK 25 for the race tests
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
          .ci/run

      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports
          path: |
            **/target/surefire-reports/
            **/target/sim/
