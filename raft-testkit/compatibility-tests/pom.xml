<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-compatibility-tests</artifactId>
  <name>Bowline :: compatibility tests</name>
  <properties>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
    <!-- In every tier, these tests mostly wait for child processes. -->
    <test.jit.args>-XX:TieredStopAtLevel=1</test.jit.args>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-telemetry</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>bowline-cli</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-harness</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-counter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-fixtures</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-shards</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <!-- ReleasedManualTest runs the tests of the last release's examples with these. -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-console</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <!-- KubernetesManifestsTest validates the manifests with these. -->
    <dependency><groupId>io.fabric8</groupId><artifactId>kubernetes-model-batch</artifactId><version>8.0.0</version><scope>test</scope></dependency>
    <dependency><groupId>io.fabric8</groupId><artifactId>kubernetes-model-apps</artifactId><version>8.0.0</version><scope>test</scope></dependency>
    <dependency><groupId>io.fabric8</groupId><artifactId>kubernetes-model-policy</artifactId><version>8.0.0</version><scope>test</scope></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>2.7</version><scope>test</scope></dependency>
    <!-- Optional dependencies that the samples use. -->
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.oldest.version}</version><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
      <!-- OldLibrariesTest puts these in place of the current versions. -->
      <executions><execution><phase>generate-test-resources</phase><goals><goal>copy</goal></goals><configuration>
        <outputDirectory>${project.build.directory}/old-libraries</outputDirectory>
        <artifactItems>
          <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.25</version></artifactItem>
          <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.25</version></artifactItem>
          <artifactItem><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>1.53.0</version></artifactItem>
          <artifactItem><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>1.68.2</version></artifactItem>
          <artifactItem><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>2.5.0</version></artifactItem>
          <artifactItem><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.20.1</version></artifactItem>
          <artifactItem><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.21.12</version></artifactItem>
          <artifactItem><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.25.4</version></artifactItem>
        </artifactItems>
      </configuration></execution></executions></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
      <!-- The released version is built with the same Maven and local repository. -->
      <configuration><systemPropertyVariables>
        <maven.home>${maven.home}</maven.home>
        <maven.repo.local>${settings.localRepository}</maven.repo.local>
      </systemPropertyVariables></configuration></plugin>
  </plugins></build>
  <!-- A second fork lets the Maven builds of InstallTest overlap with the waits of MixedClusterTest. -->
  <profiles>
    <profile><id>slow</id><properties><forkCount>2</forkCount></properties></profile>
    <profile><id>long</id><properties><forkCount>2</forkCount></properties></profile>
  </profiles>
</project>
