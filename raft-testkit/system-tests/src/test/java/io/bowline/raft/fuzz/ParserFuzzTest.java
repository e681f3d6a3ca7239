package io.bowline.raft.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs Jazzer on each family of parsers. Jazzer gets its own process, because its agent
/// instruments every class that a JVM loads, and because that process can have a small heap.
@Tag("long")
@Order(1) // It takes as long as the other concurrent tests together.
class ParserFuzzTest {
  private static final long SECONDS = Long.getLong("fuzz.seconds", 30);

  private static final String HARNESS = "io.bowline.raft.fuzz.**:io.bowline.raft.testkit.**";

  static Stream<ParserFamily> families() {
    String names = System.getProperty("fuzz.only");
    return names == null
        ? Arrays.stream(ParserFamily.values())
        : Arrays.stream(names.split(",")).map(ParserFamily::valueOf);
  }

  @ParameterizedTest
  @MethodSource("families")
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void everyInputGivesAValueOrTheDocumentedError(ParserFamily family) throws Exception {
    Path home = Files.createDirectories(Path.of("target", "fuzz", family.name()));
    Path corpus = Files.createDirectories(home.resolve("corpus"));
    Path results = Files.createTempDirectory(home, "run-");
    List<byte[]> seeds = family.newTarget().seeds();
    assertThat(seeds).isNotEmpty();
    for (int i = 0; i < seeds.size(); i++) {
      Files.write(corpus.resolve("seed-" + i), seeds.get(i));
    }

    Path log = results.resolve("jazzer.log");
    Process jazzer = start(family, corpus, results, log);
    try {
      assertThat(jazzer.waitFor(SECONDS + 300, TimeUnit.SECONDS)).as("see %s", log).isTrue();
    } finally {
      jazzer.destroyForcibly();
    }

    List<String> lines = Files.readAllLines(log, ISO_8859_1);
    assertThat(lines.stream().filter(line -> line.startsWith("== Java Exception")))
        .as("findings in %s", log)
        .isEmpty();
    assertThat(jazzer.exitValue()).as("exit code; see %s", log).isZero();
    List<String> summary = lines.stream().filter(line -> line.startsWith("Done ")).toList();
    assertThat(summary).as("summary in %s", log).hasSize(1);
    System.out.println(family + ": " + summary.getFirst());
  }

  private static Process start(ParserFamily family, Path corpus, Path results, Path log)
      throws Exception {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-OmitStackTraceInFastThrow",
            "-XX:+EnableDynamicAgentLoading",
            "-Dbowline.log=OFF",
            "-Djava.io.tmpdir=" + results.toAbsolutePath(),
            "-cp",
            System.getProperty("java.class.path"),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + ParserFamily.class.getName(),
            "--target_args=" + family,
            "--instrumentation_includes=io.bowline.**",
            "--instrumentation_excludes=" + HARNESS,
            "--custom_hook_includes=io.bowline.**",
            "--custom_hook_excludes=" + HARNESS,
            "--keep_going=20",
            "--reproducer_path=" + results,
            "-artifact_prefix=" + results + "/",
            "-max_total_time=" + SECONDS,
            "-timeout=60",
            corpus.toString())
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start();
  }
}
