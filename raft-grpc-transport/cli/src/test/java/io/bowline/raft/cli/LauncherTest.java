package io.bowline.raft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the script `bin/bowline`.
@Tag("slow")
@DisabledOnOs(OS.WINDOWS)
class LauncherTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({"1.8.0_452-b09, 127", "17.0.15+6, 127", "24+36, 127", "25+36, 0", "31.0.1+8, 0"})
  void refusesJavaBefore25(String version, int exit) throws Exception {
    Path java = Files.createDirectories(home.resolve("jdk/bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\necho 'openjdk full version \"" + version + "\"' >&2\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();

    CommandOutput output = launch(Map.of("JAVA_HOME", home.resolve("jdk").toString()));

    assertThat(output.exit()).isEqualTo(exit);
    assertThat(output.err()).contains(version);
    assertThat(output.err().contains("install Java 25")).isEqualTo(exit != 0);
  }

  @Test
  void jvmLogsStayOutOfStandardOutput() throws Exception {
    writeJarThatRefersToTheClassPath();

    CommandOutput output =
        launch(
            Map.of(
                "JAVA_HOME",
                System.getProperty("java.home"),
                "JAVA_TOOL_OPTIONS",
                "-Xlog:gc -XX:AOTCache=" + home.resolve("service.aot")));

    assertThat(output.exit()).as(output.err()).isZero();
    assertThat(output.out()).startsWith("bowline ").hasLineCount(1);
  }

  private void writeJarThatRefersToTheClassPath() throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, BowlineMain.class.getName());
    attributes.put(
        Attributes.Name.CLASS_PATH,
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(joining(" ")));
    Path jar = Files.createDirectory(home.resolve("lib")).resolve("bowline.jar");
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
  }

  private CommandOutput launch(Map<String, String> environment) throws Exception {
    Path script = Files.createDirectory(home.resolve("bin")).resolve("bowline");
    Files.copy(Path.of("src/main/dist/bin/bowline"), script);
    Path errors = home.resolve("errors");
    ProcessBuilder builder = new ProcessBuilder("sh", script.toString(), "version");
    builder.environment().putAll(environment);
    Process process = builder.redirectError(errors.toFile()).start();
    String out = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new CommandOutput(process.waitFor(), out, Files.readString(errors));
  }
}
