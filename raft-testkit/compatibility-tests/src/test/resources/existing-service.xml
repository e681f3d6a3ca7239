<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <!-- The dependencies of ExistingService, which InstallTest copies to target/dependency. -->
  <groupId>com.example</groupId>
  <artifactId>existing-service</artifactId>
  <version>1</version>
  <dependencyManagement><dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>bowline-bom</artifactId><version>0.1.0-SNAPSHOT</version><type>pom</type><scope>import</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.36</version></dependency>
  </dependencies></dependencyManagement>
  <dependencies>
    <!-- First, so that its dependencies would win if it had any on gRPC. -->
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport-shaded</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>1.53.0</version></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId><version>1.53.0</version></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.20.3</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
