<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>raft-examples</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>raft-examples-live-view</artifactId>
  <name>Bowline :: examples :: live view</name>
  <packaging>pom</packaging>
  <!-- Redirects builds that depend on these coordinates. -->
  <distributionManagement><relocation>
    <artifactId>bowline-cli</artifactId>
    <message>The live view is part of bowline-cli. Its package is unchanged.</message>
  </relocation></distributionManagement>
</project>
