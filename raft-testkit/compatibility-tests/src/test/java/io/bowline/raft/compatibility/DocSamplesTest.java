package io.bowline.raft.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks every Java block of the README and the manual. A block must either quote a source file of
/// this repository, ignoring whitespace, or compile as statements inside [#TEMPLATE], with the
/// tutorial's service. The examples in the Javadoc of the main types must compile in the same way.
@Tag("slow")
class DocSamplesTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path TUTORIAL_SERVICE =
      ROOT.resolve("raft-examples/counter/src/test/java/com/example/visits/Visits.java");
  private static final List<String> MODULES =
      List.of("raft-core", "raft-grpc-transport", "raft-testkit", "raft-examples");
  private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  /// Matches a code block in HTML or in a Markdown comment.
  private static final Pattern JAVADOC_EXAMPLE =
      Pattern.compile("(?:<pre>\\{@code|/// ```\\w*)\n(.+?)(?:}</pre>|```)", Pattern.DOTALL);

  /// The imports and variables that a sample may use without declaring them. The guides link here
  /// from each sample that quotes no source file.
  private static final String TEMPLATE =
      """
      package com.example.visits;

      import io.bowline.raft.*;
      import io.bowline.raft.client.*;
      import io.bowline.raft.disk.FileDisk;
      import io.bowline.raft.grpc.*;
      import io.bowline.raft.micrometer.MicrometerMetrics;
      import io.bowline.raft.model.*;
      import io.bowline.raft.protocol.*;
      import io.bowline.raft.opentelemetry.*;
      import io.bowline.raft.rocksdb.*;
      import io.bowline.raft.storage.*;
      import io.bowline.raft.storage.directory.Restoration;
      import io.bowline.raft.testkit.ServiceUnderTest;
      import io.bowline.raft.testkit.SimulatedCluster;
      import io.bowline.raft.testkit.linearizability.*;
      import java.io.Closeable;
      import java.io.IOException;
      import java.io.InputStream;
      import java.nio.file.*;
      import java.security.SecureRandom;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      %s
      class Sample {
        RaftHost host;
        GrpcTransport transport;
        GroupBuilder<Command, Reply> group, builder;
        RaftNode<Command, Reply> node, leader;
        RaftClient<Command, Reply> client;
        Membership members;
        ClusterId cluster;
        Path directory;
        String address, clientToken;
        Map<String, String> namesByToken;
        Tls tls;
        java.io.OutputStream out;
        io.micrometer.core.instrument.MeterRegistry registry;
        io.opentelemetry.api.OpenTelemetry openTelemetry;

        void run() throws Exception {
      %s
        }
      }
      """;

  private static List<String> sources;

  @TempDir Path directory;

  @BeforeAll
  static void readSources() throws IOException {
    sources = sourcesOf(ROOT);
  }

  /// Returns each source file of a source tree, without whitespace.
  static List<String> sourcesOf(Path root) throws IOException {
    List<String> sources = new ArrayList<>();
    for (String module : MODULES) {
      addSources(root.resolve(module), sources);
    }
    return sources;
  }

  /// Collects the source files under the path. Skips build output, which other modules may be
  /// changing.
  static void addSources(Path path, List<String> sources) throws IOException {
    if (path.toString().endsWith(".java")) {
      sources.add(withoutWhitespace(Files.readString(path)));
    } else if (Files.isDirectory(path) && !path.endsWith("target") && !path.endsWith("resources")) {
      try (Stream<Path> children = Files.list(path)) {
        for (Path child : children.toList()) {
          addSources(child, sources);
        }
      }
    }
  }

  static List<Path> pagesWithSamples() throws IOException {
    List<Path> pages = new ArrayList<>(List.of(ROOT.resolve("README.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      for (Path file : files.sorted().toList()) {
        if (file.toString().endsWith(".md") && !samples(file).isEmpty()) {
          pages.add(file);
        }
      }
    }
    return pages;
  }

  @ParameterizedTest
  @MethodSource("pagesWithSamples")
  void everySampleQuotesSourceOrCompiles(Path page) throws IOException {
    StringBuilder errors = new StringBuilder();
    for (String sample : samples(page)) {
      if (!isQuoteOf(sources, sample)) {
        errors.append(compilerErrors(sample));
      }
    }

    assertThat(errors).as("compiler errors in %s", page).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "raft-core/runtime, DirectorySnapshot",
    "raft-core/runtime, RaftHost",
    "raft-core/runtime, StateMachine",
    "raft-core/client, client/RaftClient",
    "raft-core/rocksdb, rocksdb/RocksConfig",
    "raft-core/rocksdb, rocksdb/RocksService",
    "raft-grpc-transport/transport, grpc/LocalCluster",
    "raft-testkit/simulator, testkit/SimulatedCluster"
  })
  void javadocExampleCompiles(String module, String type) throws IOException {
    assertExampleCompiles(
        ROOT.resolve(module + "/src/main/java/io/bowline/raft/" + type + ".java"));
  }

  @Test
  void javadocFrontPageExampleCompiles() throws IOException {
    assertExampleCompiles(ROOT.resolve("docs/api-overview.html"));
  }

  private void assertExampleCompiles(Path source) throws IOException {
    Matcher example = JAVADOC_EXAMPLE.matcher(Files.readString(source));

    assertThat(example.find()).as("%s has an example", source).isTrue();
    assertThat(compilerErrors(example.group(1).replaceAll("(?m)^ *(\\*|///)", ""))).isEmpty();
  }

  @Test
  void sampleWithUnknownMethodIsRejected() throws IOException {
    assertThat(compilerErrors("client.noSuchMethod();")).contains("noSuchMethod");
  }

  static List<String> samples(Path page) throws IOException {
    return BLOCK.matcher(Files.readString(page)).results().map(block -> block.group(1)).toList();
  }

  static boolean isQuoteOf(List<String> sources, String sample) {
    String quote = withoutWhitespace(sample);
    return sources.stream().anyMatch(source -> source.contains(quote));
  }

  private static String withoutWhitespace(String text) {
    return text.replaceAll("\\s+", "");
  }

  private String compilerErrors(String sample) throws IOException {
    return compile(
        List.of(TUTORIAL_SERVICE, writeInTemplate(sample, directory)),
        System.getProperty("java.class.path"),
        directory);
  }

  static Path writeInTemplate(String sample, Path directory) throws IOException {
    String imports = sample.lines().filter(line -> line.startsWith("import ")).collect(joining());
    String body = sample.replaceAll("(?m)^import .*", "");
    return Files.writeString(directory.resolve("Sample.java"), TEMPLATE.formatted(imports, body));
  }

  /// Returns the compiler's output if it fails, or else an empty string.
  static String compile(List<Path> files, String classPath, Path classes) {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-encoding", "UTF-8"));
    arguments.addAll(List.of("-cp", classPath, "-d", classes.toString()));
    files.forEach(file -> arguments.add(file.toString()));
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    int status = javac.run(writer, writer, arguments.toArray(String[]::new));
    return status == 0 ? "" : "javac failed:\n" + output;
  }
}
