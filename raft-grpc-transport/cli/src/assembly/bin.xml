<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>bin</id>
  <formats><format>tar.gz</format></formats>
  <baseDirectory>bowline-${project.version}</baseDirectory>
  <files>
    <file>
      <source>src/main/dist/bin/bowline</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
      <lineEnding>unix</lineEnding>
    </file>
    <file>
      <source>${project.build.directory}/${project.build.finalName}-all.jar</source>
      <outputDirectory>lib</outputDirectory>
      <destName>bowline.jar</destName>
    </file>
    <file><source>../../LICENSE</source></file>
    <file><source>../../docs/THIRD-PARTY-LICENSES.txt</source></file>
  </files>
  <fileSets>
    <!-- Error messages refer to these runbooks. -->
    <fileSet>
      <directory>../../docs/operations</directory>
      <outputDirectory>docs/operations</outputDirectory>
    </fileSet>
  </fileSets>
</assembly>
