name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 0"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Takes the checks from the script, so that the matrix cannot miss a new one.
  # The checks on a real Kubernetes cluster are left out, because they need cgroup v1, which these runners lack.
  checks:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: |
          names=$(.ci/run plan | cut -d' ' -f1 | grep -v '^kubernetes-' | jq -Rcn '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  test:
    needs: checks
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.checks.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          # .ci/api compares with the tag of the last release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # .ci/run installs Node.js, sbt, Gradle and an S3 server with it.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.check }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-output ${{ matrix.check }}
          path: |
            **/target/surefire-reports
            **/target/multi-jvm
            verification/system-tests/target/runs

  # A node writes, restarts and reads on the systems that are supported for development.
  other-systems:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: mvn -B compile -pl extensions/entities,extensions/backup -am -Dmaven.test.skip
      - run: verification/system-tests/hosts/run plain
