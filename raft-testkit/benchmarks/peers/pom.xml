<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../../pom.xml</relativePath></parent>
  <artifactId>raft-benchmarks-peers</artifactId>
  <name>Bowline :: benchmarks :: peers</name>
  <description>The comparison with other systems. Not published.</description>
  <properties>
    <ratis.version>3.3.1</ratis.version>
    <jraft.libraries>${project.build.directory}/jraft-libraries</jraft.libraries>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-benchmarks</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-examples-recipes</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
    <!-- Version 3.3.1 of this artifact could not be downloaded. -->
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>3.3.0</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-cluster</artifactId><version>1.51.0</version></dependency>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId><version>1.4.1</version>
      <exclusions><exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion></exclusions></dependency>
    <!-- Only the generated stubs, which run on Bowline's version of grpc-java. -->
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-grpc</artifactId><version>0.8.8</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles><profile>
    <!-- mvn -q -Ppeers -pl raft-testkit/benchmarks/peers -am compile -Dpeers="OPTIONS"
         The comparison is bound to a phase, because exec:exec would also start the examples that this module depends on. -->
    <id>run-comparison</id>
    <activation><property><name>peers</name></property></activation>
    <build><plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <!-- SOFAJRaft's processes get the versions that it was released with, ahead of Bowline's. -->
        <executions><execution><phase>process-resources</phase><goals><goal>copy</goal></goals><configuration>
          <outputDirectory>${jraft.libraries}</outputDirectory>
          <artifactItems>
            <artifactItem><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>8.8.1</version></artifactItem>
            <artifactItem><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>3.25.5</version></artifactItem>
          </artifactItems>
        </configuration></execution></executions></plugin>
      <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions><execution><phase>compile</phase><goals><goal>exec</goal></goals><configuration>
          <skip>false</skip>
          <workingDirectory>${project.rootDirectory}</workingDirectory>
          <commandlineArgs>-XX:TieredStopAtLevel=1 "-Djraft.libraries=${jraft.libraries}" -classpath %classpath io.bowline.raft.benchmarks.peers.PeersMain ${peers}</commandlineArgs>
        </configuration></execution></executions></plugin>
    </plugins></build>
  </profile></profiles>
</project>
