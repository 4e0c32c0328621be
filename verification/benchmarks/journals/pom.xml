<?xml version="1.0" encoding="UTF-8"?>
<!-- Only the libraries of the peer. It is no module of the build. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidemark</groupId>
    <artifactId>tidemark</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>tidemark-journal-peer</artifactId>
  <packaging>pom</packaging>
  <dependencies>
    <!-- akka -->
    <dependency>
      <groupId>com.lightbend.akka</groupId>
      <artifactId>akka-persistence-r2dbc_2.13</artifactId>
      <version>1.1.2</version>
    </dependency>
    <!-- /akka -->
  </dependencies>
</project>
