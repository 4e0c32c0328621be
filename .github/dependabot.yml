version: 2
updates:
  - package-ecosystem: maven
    directories:
      - /
      - /verification/benchmarks/*
      - /examples/*
      - /verification/system-tests/applications/*
      - /verification/system-tests/hosts/play
      - /verification/system-tests/hosts/spring-boot
      - /distribution/tools/kafka
      - /distribution/pekko/versions/pekko2
    schedule:
      interval: weekly
    groups:
      # The examples and the BOM repeat versions of the main POM, and tests compare them.
      libraries:
        patterns: ["*"]
        update-types: [minor, patch]
    ignore:
      # Later releases of Akka have another licence. See docs/internals/reasons.md#the-version-of-akka.
      - dependency-name: com.typesafe.akka:*
      - dependency-name: com.lightbend.akka:*
      - dependency-name: com.lightbend.akka.*:*
      - dependency-name: io.tidemark:*
      # Later versions do not run on the old versions of Maven that the build must report.
      - dependency-name: org.apache.maven.plugins:maven-enforcer-plugin
        versions: [">= 3.8"]
      # Later versions add unrelated messages to the output of the tests.
      - dependency-name: net.jqwik:*
        versions: [">= 1.10"]

  # The edition for Pekko 1 stays on that major version.
  - package-ecosystem: maven
    directory: /distribution/pekko/versions/pekko
    schedule:
      interval: weekly
    ignore:
      - dependency-name: org.apache.pekko:*
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
