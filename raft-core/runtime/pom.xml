<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-core</artifactId>
  <name>Bowline :: core</name>
  <description>The API and the runtime, which runs the Raft protocol for one group or many.</description>
  <properties>
    <forkCount>${test.forks}</forkCount>
    <test.useModulePath>false</test.useModulePath>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-protocol</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-support</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-storage</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-client</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-tools</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <testResources>
      <testResource><directory>src/test/resources</directory></testResource>
      <testResource><directory>../test-fixtures/src/test/resources</directory></testResource>
    </testResources>
    <plugins>
      <plugin><groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions><execution><goals><goal>add-test-source</goal></goals>
          <configuration><sources><source>../test-fixtures/src/test/java</source></sources></configuration></execution></executions></plugin>
    </plugins>
  </build>
  <profiles><profile><id>checks</id><build><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId>
      <!-- Every public member of the main API package needs Javadoc. -->
      <executions><execution><id>javadoc-public</id><phase>verify</phase><goals><goal>javadoc-no-fork</goal></goals>
        <configuration>
          <doclint>all</doclint>
          <additionalOptions><additionalOption>-Xdoclint/package:io.bowline.raft</additionalOption></additionalOptions>
        </configuration>
      </execution></executions>
    </plugin>
  </plugins></build></profile></profiles>
</project>
