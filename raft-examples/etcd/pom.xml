<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>raft-examples</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>raft-examples-etcd</artifactId>
  <name>Bowline :: examples :: etcd</name>
  <properties>
    <!-- mvn -q -pl raft-examples/etcd -am compile exec:exec -Detcd="DIRECTORY FIRST_PORT" -->
    <etcd>target/data 2379</etcd>
    <exec.skip>false</exec.skip>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId></dependency>
    <!-- Only the generated stubs, which run on Bowline's versions of grpc-java and protobuf. -->
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-grpc</artifactId><version>0.8.8</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
      <configuration><commandlineArgs>--enable-native-access=ALL-UNNAMED -cp %classpath io.bowline.raft.examples.etcd.EtcdMain ${etcd}</commandlineArgs></configuration></plugin>
  </plugins></build>
</project>
