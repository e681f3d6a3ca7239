<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-system-tests</artifactId>
  <name>Bowline :: system tests</name>
  <description>Tests that run the examples as clusters of processes.</description>
  <properties>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
    <!-- G1 with a small young generation, because these tests measure latency in the test JVM. Without the
         limit, one test can grow it to gigabytes, and a later test measures the resulting GC pause. -->
    <test.gc.args>-XX:+UseG1GC -XX:MaxNewSize=128m</test.gc.args>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-counter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-fixtures</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-recipes</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-conformance</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>bowline-cli</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles><profile><id>long</id><dependencies>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>${jazzer.version}</version><scope>test</scope></dependency>
  </dependencies></profile>
  <profile>
    <!-- These tests measure failover times, so they must not share the machine with another module's tests.
       The dependencies put nothing on the class path. They only make a parallel build run this module last. -->
    <id>run-last</id>
    <activation><property><name>!test</name></property></activation>
    <dependencies>
      <dependency><groupId>io.bowline</groupId><artifactId>raft-compatibility-tests</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-spring-boot-service</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    </dependencies>
  </profile></profiles>
</project>
