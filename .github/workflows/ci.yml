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
  # The empty name stands for the four stages, which each change must pass. The suites run every week.
  # The suite "kubernetes" is left out, because it needs cgroup v1, which these runners lack.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(github.event_name == 'schedule' && '["core", "modules", "ecosystem", "release"]' || '[""]') }}
    steps:
      - uses: actions/checkout@v4
        with:
          # Several checks compare with the released commit.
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
      # .ci/run installs Node.js, linters, sbt, Gradle and an S3 server with it.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.suite }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-output ${{ matrix.suite }}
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
