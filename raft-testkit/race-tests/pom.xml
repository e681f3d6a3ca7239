<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-race-tests</artifactId>
  <name>Bowline :: race tests</name>
  <description>Tests that explore thread schedules with Fray. The profile "checks" compiles them, and "fray" runs them.</description>
  <properties>
    <fray.version>0.9.2</fray.version>
    <fray.directory>${project.build.directory}/fray</fray.directory>
    <maven.test.skip>false</maven.test.skip>
    <skipTests>true</skipTests>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.pastalab.fray</groupId><artifactId>fray-junit</artifactId><version>${fray.version}</version><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles><profile>
    <!-- Fray runs the tests on an instrumented copy of the JDK. This profile links that copy itself, because Fray's own
         Maven plugin needs jmod files, which Temurin lacks, and downloads a JDK if it is given none. -->
    <id>fray</id>
    <properties>
      <skipTests>false</skipTests>
      <jvm>${fray.directory}/jdk/bin/java</jvm>
      <test.jvm.args>-javaagent:"${fray.directory}/agent/fray-instrumentation-agent.jar" -agentpath:"${fray.directory}/agent/libjvmti.so"
        -Dfray.workDir="${project.build.directory}/fray-reports" -Dfray.organize.by.test=true</test.jvm.args>
    </properties>
    <dependencies>
      <dependency><groupId>org.pastalab.fray.instrumentation</groupId><artifactId>fray-instrumentation-jdk</artifactId><version>${fray.version}</version><scope>test</scope></dependency>
    </dependencies>
    <build><plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId>
        <!-- jlink refuses to overwrite its output. -->
        <executions><execution><id>delete-jdk</id><phase>initialize</phase><goals><goal>clean</goal></goals><configuration>
          <excludeDefaultDirectories>true</excludeDefaultDirectories>
          <filesets><fileset><directory>${fray.directory}</directory></fileset></filesets>
        </configuration></execution></executions></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <configuration><stripVersion>true</stripVersion></configuration>
        <executions>
          <execution><id>jlink-plugin</id><phase>generate-test-resources</phase><goals><goal>copy-dependencies</goal></goals><configuration>
            <includeArtifactIds>fray-instrumentation-jdk,fray-instrumentation-base,fray-runtime,kotlin-stdlib,kotlin-reflect,asm,asm-tree,asm-commons,asm-util,asm-analysis</includeArtifactIds>
            <outputDirectory>${fray.directory}/jlink</outputDirectory>
          </configuration></execution>
          <execution><id>java-agent</id><phase>generate-test-resources</phase><goals><goal>copy-dependencies</goal></goals><configuration>
            <includeArtifactIds>fray-instrumentation-agent</includeArtifactIds>
            <outputDirectory>${fray.directory}/agent</outputDirectory>
          </configuration></execution>
          <execution><id>native-agent</id><phase>generate-test-resources</phase><goals><goal>unpack</goal></goals><configuration>
            <artifactItems><artifactItem><groupId>org.pastalab.fray</groupId><artifactId>fray-jvmti-linux-x8664</artifactId><version>${fray.version}</version></artifactItem></artifactItems>
            <outputDirectory>${fray.directory}/agent</outputDirectory>
            <markersDirectory>${fray.directory}</markersDirectory>
          </configuration></execution>
        </executions></plugin>
      <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions><execution><id>instrument-jdk</id><phase>process-test-classes</phase><goals><goal>exec</goal></goals><configuration>
          <skip>false</skip>
          <executable>${java.home}/bin/jlink</executable>
          <arguments>
            <argument>-J-XX:TieredStopAtLevel=1</argument>
            <argument>-J-XX:+UseSerialGC</argument>
            <argument>-J-javaagent:${fray.directory}/jlink/fray-instrumentation-jdk.jar</argument>
            <argument>-J--module-path=${fray.directory}/jlink</argument>
            <argument>-J--add-modules=ALL-MODULE-PATH</argument>
            <argument>--add-modules=java.instrument,java.logging,java.management,java.naming,java.rmi,java.xml,jdk.jfr,jdk.unsupported</argument>
            <argument>--release-info=add:IMPLEMENTOR=Fray</argument>
            <argument>--fray-instrumentation</argument>
            <argument>--output=${fray.directory}/jdk</argument>
          </arguments>
        </configuration></execution></executions></plugin>
    </plugins></build>
  </profile></profiles>
</project>
