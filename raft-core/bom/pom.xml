<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <!-- No parent, because importers of this BOM would inherit Bowline's own dependency versions. -->
  <groupId>io.bowline</groupId>
  <artifactId>bowline-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Bowline :: BOM</name>
  <description>The artifacts of Bowline at one version.</description>
  <licenses><license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license></licenses>
  <developers><developer><name>The Bowline authors</name></developer></developers>
  <dependencyManagement><dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-protocol</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-support</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-storage</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-client</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-tools</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-telemetry</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport-shaded</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-conformance</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>bowline-cli</artifactId><version>${project.version}</version></dependency>
  </dependencies></dependencyManagement>
  <!-- Needed by goals that run on every module of the reactor. -->
  <build><pluginManagement><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
    <plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version></plugin>
  </plugins></pluginManagement></build>
</project>
