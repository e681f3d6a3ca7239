<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-harness</artifactId>
  <name>Bowline :: harness</name>
  <description>Simulation campaigns and seeded bugs, which test Bowline itself. Not published.</description>
  <!-- This module has no descriptor, because its leak checks and its ageing of clusters open the library's classes. -->
  <properties>
    <main.class>io.bowline.raft.harness.cli.HarnessMain</main.class>
    <!-- mvn -q -pl raft-testkit/harness -am compile exec:exec -Dharness="COMMAND OPTIONS" -->
    <harness>--help</harness>
    <exec.skip>false</exec.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- Simulations are single-threaded and CPU-bound. -->
    <forkCount>2</forkCount>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-fixtures</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
      <configuration>
        <workingDirectory>${maven.multiModuleProjectDirectory}</workingDirectory>
        <commandlineArgs>-cp %classpath ${main.class} ${harness}</commandlineArgs>
      </configuration></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId></plugin>
  </plugins></build>
</project>
