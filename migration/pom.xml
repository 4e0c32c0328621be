<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidemark</groupId>
    <artifactId>tidemark</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>tidemark-migration</artifactId>
  <name>Tidemark journal migration</name>
  <description>Copies events, snapshots and durable state between another Akka Persistence journal and Tidemark's replicated journal</description>

  <properties>
    <module.name>io.tidemark.migration</module.name>
    <locale.options>${latin.digits}</locale.options>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-entities</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>maven.test.skip</name>
          <value>!true</value>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-persistence</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-testkit</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-entities</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.typesafe.akka</groupId>
          <artifactId>akka-actor-testkit-typed_${scala.binary}</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.lightbend.akka</groupId>
          <artifactId>akka-projection-eventsourced_${scala.binary}</artifactId>
          <version>${akka.projection.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.lightbend.akka</groupId>
          <artifactId>akka-projection-jdbc_${scala.binary}</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- The journals that tests compare with, and migrate from. -->
        <!-- akka -->
        <dependency>
          <groupId>com.lightbend.akka</groupId>
          <artifactId>akka-persistence-r2dbc_${scala.binary}</artifactId>
          <version>1.1.2</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.lightbend.akka</groupId>
          <artifactId>akka-projection-r2dbc_${scala.binary}</artifactId>
          <version>${akka.projection.version}</version>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>com.lightbend.akka</groupId>
              <artifactId>akka-projection-grpc_${scala.binary}</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <!-- /akka -->
        <dependency>
          <groupId>com.lightbend.akka</groupId>
          <artifactId>akka-persistence-jdbc_${scala.binary}</artifactId>
          <version>${akka.jdbc.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.postgresql</groupId>
          <artifactId>postgresql</artifactId>
          <version>42.7.15</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>commons-io</groupId>
          <artifactId>commons-io</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
