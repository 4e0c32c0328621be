<?xml version="1.0" encoding="UTF-8"?>
<!-- The versions of the edition for Pekko 1. Nobody builds this POM: PekkoEdition.java copies its properties and its
     profile into the main POM. The dependencies are only here so that Dependabot updates the properties. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tidemark.pekko</groupId>
  <artifactId>versions</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <pekko.version>1.7.1</pekko.version>
    <pekko.scala.version>2.13.18</pekko.scala.version>
    <pekko.management.version>1.2.1</pekko.management.version>
    <pekko.http.version>1.4.2</pekko.http.version>
    <!-- One build runs on all versions 1.x. -->
    <pekko.oldest.version>1.0.3</pekko.oldest.version>
    <pekko.projection.oldest.version>1.0.0</pekko.projection.oldest.version>
    <jackson.oldest.version>2.14.3</jackson.oldest.version>
    <!-- Our CI cannot resolve later releases of Projections and of the test kits. -->
    <pekko.projection.version>1.0.0</pekko.projection.version>
    <pekko.testkit.version>1.7.0</pekko.testkit.version>
    <pekko.tck.version>1.7.0</pekko.tck.version>
    <pekko.multi-node.version>1.4.0</pekko.multi-node.version>
    <!-- Nor can it resolve pekko-bom in this version, so Tidemark's BOM lists these modules instead of importing it. -->
    <bom.modules>
      actor actor-testkit-typed actor-typed cluster cluster-metrics cluster-sharding cluster-sharding-typed
      cluster-tools cluster-typed coordination discovery distributed-data multi-node-testkit osgi persistence
      persistence-query persistence-testkit persistence-typed pki protobuf-v3 remote slf4j stream stream-testkit
      stream-typed testkit
    </bom.modules>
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
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
