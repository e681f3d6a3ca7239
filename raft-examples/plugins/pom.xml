<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>raft-examples</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>raft-examples-plugins</artifactId>
  <name>Bowline :: examples :: plugins</name>
  <properties>
    <main.class>io.bowline.raft.examples.plugins.Demo</main.class>
    <exec.skip>false</exec.skip>
  </properties>
  <dependencies>
    <!-- Only for its encoding, which needs neither a gRPC server nor Netty. -->
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId>
      <exclusions>
        <exclusion><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></exclusion>
        <exclusion><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></exclusion>
        <exclusion><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId></exclusion>
        <exclusion><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></exclusion>
        <exclusion><groupId>com.google.guava</groupId><artifactId>guava</artifactId></exclusion>
      </exclusions></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-conformance</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
      <configuration><arguments>
        <argument>--enable-native-access=ALL-UNNAMED</argument>
        <argument>-cp</argument><classpath/><argument>${main.class}</argument>
      </arguments></configuration></plugin>
  </plugins></build>
</project>
