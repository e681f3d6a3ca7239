<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>bowline-cli</artifactId>
  <name>Bowline :: operator CLI</name>
  <description>The command-line tool and live view for operators.</description>
  <properties>
    <main.class>io.bowline.raft.cli.BowlineMain</main.class>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- In every tier, these tests mostly wait for child processes. -->
    <test.jit.args>-XX:TieredStopAtLevel=1</test.jit.args>
    <forkCount>2</forkCount>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-tools</artifactId></dependency>
    <!-- "bowline disaster" runs these classes in a child JVM, with the service's own RocksDB.
         The dependency is optional, so that its exclusion never takes RocksDB from another module. -->
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId><scope>runtime</scope><optional>true</optional>
      <exclusions><exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>me.tongfei</groupId><artifactId>progressbar</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version>
      <executions><execution><phase>package</phase><goals><goal>single</goal></goals><configuration>
        <descriptors><descriptor>src/assembly/bin.xml</descriptor></descriptors>
        <tarLongFileMode>posix</tarLongFileMode>
      </configuration></execution></executions></plugin>
  </plugins></build>
  <profiles><profile>
    <!-- A build with -Ddist omits the examples, and Maven resolves test dependencies even if it skips the tests. -->
    <id>examples-and-tests</id>
    <activation><property><name>!dist</name></property></activation>
    <dependencies>
      <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-counter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
      <dependency><groupId>io.bowline</groupId><artifactId>raft-fixtures</artifactId><scope>test</scope></dependency>
      <!-- The test supplies the paths of the browser and driver, so nothing is downloaded. -->
      <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><version>4.55.0</version><scope>test</scope>
      <exclusions><exclusion><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId></exclusion></exclusions></dependency>
    </dependencies>
  </profile></profiles>
</project>
