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
  # Finds the shares in the sources, so that the matrix cannot miss a new one.
  shares:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      arguments: ${{ steps.list.outputs.arguments }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: |
          arguments=$(.ci/run shares | jq -Rcn '["no-share", "only " + inputs]')
          echo "arguments=$arguments" >>"$GITHUB_OUTPUT"

  # One job for each share of the longest tests, and one for everything else.
  test:
    needs: shares
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        arguments: ${{ fromJSON(needs.shares.outputs.arguments) }}
    steps:
      - uses: actions/checkout@v4
        with:
          # .ci/api compares with the tag of the last release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          # The last one is the default. .ci/run finds the other in JAVA_HOME_25_X64.
          java-version: |
            25
            17
          cache: maven
      # .ci/run installs sbt and Gradle with it.
      - if: matrix.arguments == 'only share-build-tools' || matrix.arguments == 'only share-tested-versions'
        uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.arguments }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-output ${{ matrix.arguments }}
          path: |
            **/target/surefire-reports
            **/target/multi-jvm
            verification/system-tests/target/runs

  # The README's two commands, as a user of a newer JDK runs them.
  newer-jdks:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        java: [21, 25]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: bin/tidemark demo
      - run: mvn -B verify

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
          java-version: 17
          cache: maven
      - run: mvn -B compile -pl extensions/entities -am -Dmaven.test.skip
      - run: verification/system-tests/hosts/run plain
