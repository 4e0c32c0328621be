<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.tidemark.applications</groupId>
  <artifactId>dashboard</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>The dependencies of docs/monitoring.md, without a parent</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-bom</artifactId>
        <version>0.1.0-SNAPSHOT</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-management</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>com.lightbend.akka.management</groupId>
      <artifactId>akka-management_2.13</artifactId>
      <version>1.4.0</version>
    </dependency>
    <!-- akka --><!-- Akka Management asks for a version of Akka HTTP that has a known vulnerability. --><!-- /akka -->
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-http_2.13</artifactId>
      <version>10.5.3</version>
    </dependency>
    <dependency>
      <groupId>com.typesafe.akka</groupId>
      <artifactId>akka-http-spray-json_2.13</artifactId>
      <version>10.5.3</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.7.0</version>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <!-- Akka does not start with modules of different versions. -->
                <requireSameVersions>
                  <dependencies>
                    <dependency>com.typesafe.akka:akka-actor*</dependency>
                    <dependency>com.typesafe.akka:akka-cluster*</dependency>
                    <dependency>com.typesafe.akka:akka-persistence*</dependency>
                    <dependency>com.typesafe.akka:akka-protobuf*</dependency>
                    <dependency>com.typesafe.akka:akka-remote*</dependency>
                    <dependency>com.typesafe.akka:akka-slf4j*</dependency>
                    <dependency>com.typesafe.akka:akka-stream*</dependency>
                  </dependencies>
                </requireSameVersions>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
