<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>raft-examples</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>raft-examples-recipes</artifactId>
  <name>Bowline :: examples :: recipes</name>
  <properties>
    <!-- mvn -q -pl raft-examples/recipes -am compile exec:exec -Drecipe=Ledger -->
    <recipe>KeyValueStore</recipe>
    <exec.skip>false</exec.skip>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-codecs</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-rocksdb</artifactId></dependency>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
      <configuration><arguments>
        <argument>--enable-native-access=ALL-UNNAMED</argument>
        <argument>-cp</argument><classpath/><argument>io.bowline.raft.examples.recipes.${recipe}</argument>
      </arguments></configuration></plugin>
  </plugins></build>
</project>
