<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.bowline</groupId><artifactId>bowline-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <!-- No module may depend on this one, because its classes exist only after the package phase. InstallTest tests the jar. -->
  <artifactId>raft-grpc-transport-shaded</artifactId>
  <name>Bowline :: shaded gRPC transport</name>
  <description>The gRPC transport with its own relocated gRPC, Netty, protobuf and Guava.</description>
  <properties>
    <!-- These only label the jar's contents, because gRPC chooses both versions. InstallTest checks them. -->
    <netty.version>4.2.17.Final</netty.version>
    <perfmark.version>0.27.0</perfmark.version>
  </properties>
  <dependencies>
    <dependency><groupId>io.bowline</groupId><artifactId>raft-core</artifactId></dependency>
    <!-- Optional, so that users do not get it, while the jar and its SBOM do. -->
    <dependency><groupId>io.bowline</groupId><artifactId>raft-grpc-transport</artifactId><optional>true</optional></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId>
      <!-- A vulnerability scanner recognizes a bundled library by its pom.properties. These libraries ship without that file. -->
      <executions><execution><id>libraries</id><phase>prepare-package</phase><goals><goal>copy-resources</goal></goals><configuration>
        <outputDirectory>${project.build.outputDirectory}/META-INF/bowline/maven</outputDirectory>
        <propertiesEncoding>ISO-8859-1</propertiesEncoding>
        <resources><resource><directory>src/libraries</directory><filtering>true</filtering></resource></resources>
      </configuration></execution></executions></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
      <!-- Otherwise a second build would shade the result of the first, and keep its old classes. -->
      <configuration><forceCreation>true</forceCreation><archive><addMavenDescriptor>false</addMavenDescriptor></archive></configuration></plugin>
    <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId>
      <executions><execution><id>default</id>
        <!-- Replaces the parent's executable -all.jar. -->
        <configuration combine.self="override">
          <createDependencyReducedPom>false</createDependencyReducedPom>
          <artifactSet><includes>
            <include>io.bowline:raft-grpc-transport</include>
            <include>io.grpc</include>
            <include>io.perfmark</include>
            <include>com.google.protobuf</include>
            <include>com.google.guava</include>
            <include>com.google.code.gson</include>
          </includes>
          <!-- This jar is empty, so a scanner should not list it. -->
          <excludes><exclude>com.google.guava:listenablefuture</exclude></excludes></artifactSet>
          <relocations>
            <relocation><pattern>io.grpc</pattern><shadedPattern>io.bowline.shaded.io.grpc</shadedPattern></relocation>
            <relocation><pattern>io.perfmark</pattern><shadedPattern>io.bowline.shaded.io.perfmark</shadedPattern></relocation>
            <relocation><pattern>com.google</pattern><shadedPattern>io.bowline.shaded.com.google</shadedPattern></relocation>
            <!-- Netty derives the name of its epoll library from its own package. -->
            <relocation><pattern>^META-INF/native/libio_grpc_</pattern><shadedPattern>META-INF/native/libio_bowline_shaded_io_grpc_</shadedPattern><rawString>true</rawString></relocation>
            <!-- The application's grpc-netty-shaded has files with these names. -->
            <relocation><pattern>^META-INF/(LICENSE|NOTICE)\.txt$</pattern><shadedPattern>META-INF/bowline/netty-$1.txt</shadedPattern><rawString>true</rawString></relocation>
            <relocation><pattern>^META-INF/license/</pattern><shadedPattern>META-INF/bowline/license/</shadedPattern><rawString>true</rawString></relocation>
            <!-- The application's Guava and Gson have files with these names. -->
            <relocation><pattern>^META-INF/maven/</pattern><shadedPattern>META-INF/bowline/maven/</shadedPattern><rawString>true</rawString></relocation>
          </relocations>
          <transformers>
            <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
            <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer"><resource>META-INF/bowline/THIRD-PARTY-LICENSES.txt</resource><file>${project.rootDirectory}/docs/THIRD-PARTY-LICENSES.txt</file></transformer>
          </transformers>
          <filters>
            <filter><artifact>io.bowline:raft-grpc-transport</artifact>
              <excludes><exclude>module-info.class</exclude><exclude>META-INF/**</exclude></excludes></filter>
            <!-- Only what is listed is copied, so that a new version cannot add a resource that clashes.
                 BoringSSL is left out, because the transport uses the JVM's TLS provider. -->
            <filter><artifact>io.grpc</artifact><includes>
              <include>io/grpc/**/*.class</include>
              <include>META-INF/services/io.grpc.*</include>
              <include>META-INF/native/*_epoll_*</include>
              <include>META-INF/LICENSE.txt</include>
              <include>META-INF/NOTICE.txt</include>
              <include>META-INF/license/*</include>
            </includes></filter>
            <filter><artifact>io.perfmark</artifact><includes><include>io/perfmark/**/*.class</include></includes></filter>
            <filter><artifact>com.google.*</artifact><includes><include>com/google/**/*.class</include><include>META-INF/maven/**/pom.properties</include></includes></filter>
          </filters>
        </configuration>
      </execution></executions>
    </plugin>
  </plugins></build>
  <profiles><profile>
    <!-- The API is that of the plain artifact, so IDEs get its sources and Javadoc. -->
    <id>dist</id>
    <activation><property><name>dist</name></property></activation>
    <build><plugins>
      <plugin><groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions><execution><phase>package</phase><goals><goal>attach-artifact</goal></goals><configuration><artifacts>
          <artifact><file>../transport/target/raft-grpc-transport-${project.version}-sources.jar</file><classifier>sources</classifier></artifact>
          <artifact><file>../transport/target/raft-grpc-transport-${project.version}-javadoc.jar</file><classifier>javadoc</classifier></artifact>
        </artifacts></configuration></execution></executions></plugin>
    </plugins></build>
  </profile></profiles>
</project>
