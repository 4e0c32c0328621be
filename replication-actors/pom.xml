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
  <artifactId>tidemark-replication-actors</artifactId>
  <name>Tidemark replication</name>
  <description>Leader and follower replication, the Raft-like controller quorum, the controller and the broker</description>

  <properties>
    <module.name>io.tidemark.replication</module.name>
    <forks.plain>2</forks.plain>
    <forks.long>3</forks.long>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-persistence</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-actor-typed_${scala.binary}</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- For the simulator, and for the tests of services and of the failover. -->
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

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
          <artifactId>tidemark-common</artifactId>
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
          <artifactId>akka-slf4j_${scala.binary}</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.typesafe.akka</groupId>
          <artifactId>akka-actor-testkit-typed_${scala.binary}</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- mvn -Pmutation -pl replication-actors -am package: lets PIT plant bugs in the cores, and writes
           target/pit-reports. CONTRIBUTING.md explains how to read the report. -->
      <id>mutation</id>
      <properties>
        <mutation.classes>~io\.tidemark\.internal\.((partition|replication)(\.leader|\.follower)?\.[A-Z]|quorum\.|controller\..*(Election|LogComparison|IsrAlteration)).*</mutation.classes>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>1.2.3</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <phase>test</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <targetClasses>${mutation.classes}</targetClasses>
              <!-- An invariant check never fails in correct code, so removing it changes nothing. The simulator's
                   protocol-bugs.txt tests these checks instead. -->
              <excludedClasses>*Invariants,*Invariants$*</excludedClasses>
              <targetTests>
                <test>io.tidemark.internal.partition.*</test>
                <test>io.tidemark.internal.replication.*</test>
                <test>io.tidemark.internal.quorum.*</test>
                <test>io.tidemark.internal.controller.*</test>
              </targetTests>
              <!-- These tests start actor systems, simulate days or draw random seeds. They are too slow or too
                   variable to repeat for each mutant. -->
              <excludedTestClasses>
                <test>*.actor.*</test>
                <test>*.ActorTrapsTest</test>
                <test>*.LocalBrokerTest</test>
                <test>*.ErasureDeadlineTest</test>
                <test>*.ControllerInvariantsTest</test>
                <test>*SimulationTest</test>
              </excludedTestClasses>
              <excludedGroups>long</excludedGroups>
              <parseSurefireConfig>false</parseSurefireConfig>
              <!-- A mutant with an endless loop must not take all of the host's memory. -->
              <jvmArgs>-Xmx512m</jvmArgs>
              <threads>2</threads>
              <outputFormats>HTML,XML</outputFormats>
              <mutationThreshold>90</mutationThreshold>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
