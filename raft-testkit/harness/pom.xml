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
        <workingDirectory>${project.rootDirectory}</workingDirectory>
        <commandlineArgs>-cp %classpath ${main.class} ${harness}</commandlineArgs>
      </configuration></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId></plugin>
  </plugins></build>
  <profiles><profile>
    <!-- Mutation testing of the protocol, with its unit tests and a block of seeds. See docs/development.md. -->
    <id>pit</id>
    <properties>
      <targetClasses>io.bowline.raft.core.*</targetClasses>
      <protocol.directory>${project.rootDirectory}/raft-core/protocol</protocol.directory>
    </properties>
    <dependencies>
      <!-- PIT mutates only a direct dependency. -->
      <dependency><groupId>io.bowline</groupId><artifactId>raft-protocol</artifactId></dependency>
      <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    </dependencies>
    <build><plugins>
      <plugin><groupId>org.pitest</groupId><artifactId>pitest-maven</artifactId><version>1.30.2</version>
        <dependencies><dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency></dependencies>
        <executions><execution><phase>test-compile</phase><goals><goal>mutationCoverage</goal></goals><configuration>
          <crossModule>true</crossModule>
          <parseSurefireConfig>false</parseSurefireConfig>
          <parseSurefireArgLine>false</parseSurefireArgLine>
          <additionalClasspathElements><element>${protocol.directory}/target/test-classes</element></additionalClasspathElements>
          <targetTests><test>io.bowline.raft.core.*</test><test>io.bowline.raft.harness.run.MutationSeeds</test></targetTests>
          <excludedTestClasses><test>*.ArchitectureTest</test></excludedTestClasses>
          <excludedGroups><group>slow</group><group>long</group></excludedGroups>
          <jvmArgs><arg>-Dbasedir=${protocol.directory}</arg><arg>-Dbowline.failOnBug=true</arg><arg>-XX:+UseSerialGC</arg></jvmArgs>
          <outputFormats><format>HTML</format><format>CSV</format></outputFormats>
        </configuration></execution></executions></plugin>
    </plugins></build>
  </profile></profiles>
</project>
