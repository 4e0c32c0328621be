<?xml version="1.0" encoding="UTF-8"?>
<!--
  The lowest safe version of each dependency that had a known weakness, with a CVE that it fixes.
  (,1.2) bans all versions below 1.2. `mvn enforcer:enforce` checks all modules, with transitive dependencies.
-->
<enforcer>
  <rules>
    <bannedDependencies>
      <message>This version has a known weakness. See .ci/safe-versions.xml, and raise it in pom.xml.</message>
      <excludes>
        <exclude>at.yawk.lz4:lz4-java:(,1.11.4)</exclude> <!-- CVE-2026-106451 -->
        <exclude>org.lz4:lz4-java</exclude> <!-- CVE-2025-66566; fixed only in at.yawk.lz4 -->
        <exclude>ch.qos.logback:*:(,1.6.3)</exclude> <!-- CVE-2026-19880 -->
        <exclude>com.fasterxml.jackson.core:jackson-core:(,2.22.3)</exclude> <!-- CVE-2026-89407 -->
        <exclude>com.fasterxml.jackson.core:jackson-databind:(,2.22.3)</exclude> <!-- CVE-2026-91776 -->
        <exclude>com.github.luben:zstd-jni:(,1.5.7-14)</exclude> <!-- CVE-2026-87795 -->
        <exclude>com.h2database:h2:(,2.2.220)</exclude> <!-- CVE-2022-45868 -->
        <exclude>io.airlift:aircompressor:(,2.0.3)</exclude> <!-- CVE-2025-67721 -->
        <exclude>org.apache.kafka:kafka-clients:(,3.9.2),[4.0.0,4.0.2),[4.1.0,4.1.2)</exclude> <!-- CVE-2026-35554 -->
        <exclude>org.bitbucket.b_c:jose4j:(,0.9.6)</exclude> <!-- CVE-2024-29371 -->
        <exclude>org.xerial.snappy:snappy-java:(,1.1.10.10)</exclude> <!-- CVE-2026-93451 -->
        <!-- akka -->
        <exclude>com.typesafe.akka:akka-actor_2.13:(,2.8.1)</exclude> <!-- CVE-2023-31442 -->
        <exclude>com.typesafe.akka:akka-http-core_2.13:(,10.5.3)</exclude> <!-- CVE-2023-44487 -->
        <!-- /akka -->
      </excludes>
    </bannedDependencies>
  </rules>
</enforcer>
