<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-conformance</artifactId>
  <name>Bowline :: conformance suites</name>
  <description>JUnit suites for a custom transport, storage or database.</description>
  <properties><forkCount>2</forkCount><test.useModulePath>false</test.useModulePath></properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
      <executions><execution><goals><goal>add-test-source</goal></goals>
        <configuration><sources><source>../test-fixtures/src/test/java</source></sources></configuration></execution></executions></plugin>
  </plugins></build>
</project>
