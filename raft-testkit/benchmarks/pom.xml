<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>raft-benchmarks</artifactId>
  <name>Bowline :: benchmarks</name>
  <description>The benchmarks of docs/performance.md. Not published.</description>
  <properties>
    <main.class>io.bowline.raft.benchmarks.BenchMain</main.class>
    <!-- mvn -q -pl raft-testkit/benchmarks -am compile exec:exec -Dbench.args="..." -->
    <exec.skip>false</exec.skip>
    <bench.args/>
    <!-- Set to 1 to run the client JVM without the C2 compiler. -->
    <bench.tier>4</bench.tier>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-fixtures</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>org.knowm.xchart</groupId><artifactId>xchart</artifactId></dependency>
    <!-- XChart writes SVG with this library, and declares it optional. -->
    <dependency><groupId>de.erichseifert.vectorgraphics2d</groupId><artifactId>VectorGraphics2D</artifactId><version>0.13</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
      <configuration><annotationProcessorPaths combine.children="append">
        <path><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></path>
      </annotationProcessorPaths></configuration></plugin>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
      <configuration><commandlineArgs>-Xmx2g -XX:TieredStopAtLevel=${bench.tier} -cp %classpath ${main.class} ${bench.args}</commandlineArgs></configuration></plugin>
  </plugins></build>
  <profiles><profile>
    <!-- The benchmark runs saturate the machine, so a parallel build must first finish the CLI tests, which have timeouts. -->
    <id>long</id>
    <dependencies>
      <dependency><groupId>io.bowline</groupId><artifactId>bowline-cli</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    </dependencies>
  </profile></profiles>
</project>
