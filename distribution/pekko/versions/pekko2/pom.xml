<?xml version="1.0" encoding="UTF-8"?>
<!-- The versions of the edition for Pekko 2. Nobody builds this POM: PekkoEdition.java copies its properties and its
     profile into the main POM. The dependencies are only here so that Dependabot updates the properties. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tidemark.pekko2</groupId>
  <artifactId>versions</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <pekko.version>2.1.0</pekko.version>
    <pekko.scala.version>2.13.18</pekko.scala.version>
    <pekko.management.version>2.0.0</pekko.management.version>
    <!-- All modules of Pekko HTTP must have one version, and our CI cannot resolve pekko-http-spray-json 2.0.1. -->
    <pekko.http.version>2.0.0</pekko.http.version>
    <pekko.oldest.version>2.1.0</pekko.oldest.version>
    <jackson.oldest.version>2.23.1</jackson.oldest.version>
    <!-- Projections have no release for Pekko 2, and this one does not start on it. It only lets the sources compile.
         The edition does not publish tidemark-projection. -->
    <pekko.projection.version>1.0.0</pekko.projection.version>
    <pekko.projection.oldest.version>1.0.0</pekko.projection.oldest.version>
    <!-- Our CI cannot resolve later releases of the test kits. Once it can, delete the profile below, and let
         distribution/pekko/check run all of its tests on this edition. -->
    <pekko.testkit.version>1.7.0</pekko.testkit.version>
    <pekko.tck.version>1.7.0</pekko.tck.version>
    <pekko.multi-node.version>1.4.0</pekko.multi-node.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-actor_2.13</artifactId>
        <version>${pekko.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-actor-testkit-typed_2.13</artifactId>
        <version>${pekko.testkit.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-persistence-tck_2.13</artifactId>
        <version>${pekko.tck.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-multi-node-testkit_2.13</artifactId>
        <version>${pekko.multi-node.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-management_2.13</artifactId>
        <version>${pekko.management.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-http_2.13</artifactId>
        <version>${pekko.http.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-projection-core_2.13</artifactId>
        <version>${pekko.projection.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <profiles>
    <profile>
      <id>older-test-kits</id>
      <activation>
        <property>
          <name>maven.test.skip</name>
          <value>!true</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>allow-mixed-versions</id>
                <phase>process-test-resources</phase>
                <goals>
                  <goal>copy-resources</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.testOutputDirectory}</outputDirectory>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}/.mvn/test-resources</directory>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- The test kits of Pekko 1 use these internal helpers, which Pekko 2 has removed. -->
            <artifactId>maven-dependency-plugin</artifactId>
            <version>3.11.0</version>
            <executions>
              <execution>
                <id>helpers-of-the-test-kits</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>unpack</goal>
                </goals>
                <configuration>
                  <artifactItems>
                    <artifactItem>
                      <groupId>org.apache.pekko</groupId>
                      <artifactId>pekko-actor_2.13</artifactId>
                      <version>${pekko.testkit.version}</version>
                      <overWrite>true</overWrite>
                    </artifactItem>
                  </artifactItems>
                  <includes>**/util/*Converters*,**/util/ccompat/**,**/actor/ScalaActorRef*</includes>
                  <outputDirectory>${project.build.testOutputDirectory}</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
