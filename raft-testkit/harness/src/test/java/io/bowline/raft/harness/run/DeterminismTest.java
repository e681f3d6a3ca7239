package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that a seed gives the same trace hash across JVM processes and garbage collectors, without
/// the JIT, and with constant identity hashes (docs/development.md, "Determinism").
@Tag("slow")
class DeterminismTest {
  private static final long FIRST = 0x70;

  private static List<String> hashesInThisJvm(int seeds) {
    List<String> lines = new ArrayList<>();
    for (long seed = FIRST; seed < FIRST + seeds; seed++) {
      lines.add(TraceHashPrinter.line(seed));
    }
    return lines;
  }

  private static List<String> hashesInChildJvm(int seeds, String... options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(java());
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", classPath()));
    command.addAll(
        List.of(TraceHashPrinter.class.getName(), String.valueOf(FIRST), String.valueOf(seeds)));
    Path printed = Files.createTempFile("hashes", ".txt");
    int code =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile())
            .start()
            .waitFor();
    List<String> lines = Files.readAllLines(printed, StandardCharsets.UTF_8);
    Files.delete(printed);
    assertThat(code).as("%s printed %s", command, lines).isZero();
    return lines.stream().filter(line -> line.startsWith("HASH")).toList();
  }

  private static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  /// Combines this JVM's class path and module path for the child process.
  private static String classPath() {
    String modules = System.getProperty("jdk.module.path");
    String classes = System.getProperty("java.class.path");
    return modules == null ? classes : classes + File.pathSeparator + modules;
  }

  @Test
  @Tag("long")
  void constantIdentityHashesDoNotChangeTrace() throws Exception {
    assertThat(hashesInChildJvm(2, "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2"))
        .isEqualTo(hashesInThisJvm(2));
  }

  @Test
  @Tag("long")
  void traceHashesMatchAcrossJvmConfigurations() throws Exception {
    List<String> expected = hashesInThisJvm(20);

    assertThat(hashesInChildJvm(20, "-XX:+UseSerialGC")).isEqualTo(expected);
    assertThat(hashesInChildJvm(20, "-XX:+UseG1GC")).isEqualTo(expected);
    assertThat(hashesInChildJvm(20, "-XX:+UseParallelGC")).isEqualTo(expected);
    assertThat(hashesInChildJvm(4, "-Xint")).isEqualTo(expected.subList(0, 4));
  }

  /// Simulations must exercise the production log rather than an in-memory substitute.
  @Test
  void simulationLoadsNoInMemoryStorage() throws Exception {
    List<String> loaded = new ArrayList<>();
    List<String> command =
        List.of(
            java(),
            "-Xlog:class+load",
            "-cp",
            classPath(),
            TraceHashPrinter.class.getName(),
            String.valueOf(FIRST),
            "1");
    Path printed = Files.createTempFile("loaded", ".txt");
    int code =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile())
            .start()
            .waitFor();
    for (String line : Files.readAllLines(printed, StandardCharsets.UTF_8)) {
      if (line.contains("io.bowline.raft.storage.")) {
        loaded.add(
            line.replaceAll(".*io\\.bowline\\.raft\\.storage\\.([a-z]+\\.)*", "").split(" ", 2)[0]);
      }
    }
    Files.delete(printed);

    assertThat(code).isZero();
    assertThat(loaded).contains("SegmentedLog", "DirectoryStorage");
    assertThat(loaded).noneMatch(name -> name.contains("Memory"));
  }
}
