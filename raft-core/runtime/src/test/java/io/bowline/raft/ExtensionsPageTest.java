package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that docs/guide/extensions.md lists every extension point, that each has a test of its
/// failures, and that the tests which the contributors' pages name exist.
class ExtensionsPageTest {
  private static final Path ROOT = Path.of("../..");
  private static final Path PAGE = ROOT.resolve("docs/guide/extensions.md");
  private static final Path TESTS_PAGE = ROOT.resolve("docs/development.md");
  private static final Pattern TEST =
      Pattern.compile("`([A-Z]\\w+(?:Test|Properties|Rules))(?:#(\\w+))?`");

  /// Extension points that have no Bowline interface: future callbacks and the logging backend.
  private static final List<String> WITHOUT_AN_INTERFACE = List.of("callback", "Logger");

  /// The tests in which each extension point throws or blocks.
  private static final Map<String, List<String>> FAILURE_TESTS =
      Map.ofEntries(
          testedBy("StateMachine", "StateMachineFailureTest", "OverloadTest"),
          testedBy("Snapshottable", "SnapshotCodeFailureTest"),
          testedBy("StateSnapshot", "SnapshotCodeFailureTest"),
          testedBy("SnapshotCompression", "SnapshotCodeFailureTest"),
          testedBy("ComparableState", "DivergenceTest"),
          testedBy("DurableState", "SnapshotCodeFailureTest", "DurableStateTest"),
          testedBy("SyncableState", "SyncableStateTest"),
          testedBy("Codec", "StateMachineFailureTest", "ClientRequestBatchTest"),
          testedBy("callback", "ExtensionPointFailureTest", "CallbackExecutorTest"),
          testedBy("RaftListener", "ExtensionPointFailureTest"),
          testedBy("LeaderTask", "LeaderTaskTest"),
          testedBy("RaftMetrics", "ExtensionPointFailureTest"),
          testedBy("RaftMetrics.Sink", "ExtensionPointFailureTest"),
          testedBy("Tracer", "MetricsAndTracingTest"),
          testedBy("Tracer.Span", "MetricsAndTracingTest"),
          testedBy("Executor", "ExtensionPointFailureTest", "CallbackExecutorTest"),
          testedBy("RandomGenerator", "RaftStageFailureTest"),
          testedBy("Disk", "ExtensionPointFailureTest", "DiskErrorTest"),
          testedBy("DiskFile", "ExtensionPointFailureTest", "CatchUpReadFailureTest"),
          testedBy("StorageProvider", "ExtensionPointFailureTest", "OpeningErrorsTest"),
          testedBy("RaftStorage", "LogWriterTest", "CatchUpReadFailureTest"),
          testedBy("BootArchive", "BootRecordsTest"),
          testedBy("Transport", "TransportFailureTest", "StreamSendBufferTest"),
          testedBy("GroupLink", "TransportFailureTest"),
          testedBy("TransportHandler.ReplySink", "ClientRequestBatchTest"),
          testedBy("ClientTransport", "RaftClientOutcomeTest", "RaftClientLeaderTest"),
          testedBy("ClientTransport.Connection", "RaftClientOutcomeTest"),
          testedBy("ClientEnvironment", "RaftClientCallsTest", "RaftClientThreadsTest"),
          testedBy("Logger", "GuardedLoggerTest", "ArchitectureTest"));

  private static Map.Entry<String, List<String>> testedBy(String extensionPoint, String... tests) {
    return Map.entry(extensionPoint, List.of(tests));
  }

  /// Finds the interfaces that users can implement: builder parameters and the types that those
  /// return.
  private static Set<Class<?>> extensionPoints() {
    ArrayDeque<Class<?>> next = new ArrayDeque<>();
    for (Class<?> builder :
        List.of(RaftHost.Builder.class, GroupBuilder.class, RaftClientBuilder.class)) {
      for (Method method : builder.getMethods()) {
        next.addAll(List.of(method.getParameterTypes()));
      }
    }
    // Add the optional state machine interfaces and the snapshot settings.
    next.addAll(
        List.of(
            StateMachine.class,
            Snapshottable.class,
            DurableState.class,
            ComparableState.class,
            SyncableState.class));
    for (Method setting : SnapshotConfig.class.getMethods()) {
      next.addAll(List.of(setting.getParameterTypes()));
    }
    // Include the parameter types of TransportHandler, because the author of a custom transport
    // must implement those interfaces too.
    for (Method handlerMethod : TransportHandler.class.getMethods()) {
      next.addAll(List.of(handlerMethod.getParameterTypes()));
    }
    Set<Class<?>> found = new HashSet<>();
    while (!next.isEmpty()) {
      Class<?> type = next.remove();
      if (isExtensionPoint(type) && found.add(type)) {
        for (Method method : type.getMethods()) {
          next.add(method.getReturnType());
        }
      }
    }
    return found;
  }

  private static boolean isExtensionPoint(Class<?> type) {
    boolean ours = type.getPackageName().startsWith("io.bowline.raft");
    return type.isInterface()
        && !type.isSealed()
        && (ours || type == Executor.class || type == RandomGenerator.class);
  }

  private static String name(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return outer == null
        ? type.getSimpleName()
        : outer.getSimpleName() + "." + type.getSimpleName();
  }

  /// Returns the rows of the page's table of extension points, keyed by their first cell.
  private static Map<String, String> table(Path page) throws IOException {
    Map<String, String> rows = new TreeMap<>();
    boolean within = false;
    for (String line : Files.readAllLines(page)) {
      within = line.startsWith("| Extension point |") || (within && line.startsWith("|"));
      if (within && line.startsWith("| `")) {
        String first = line.substring(3, line.indexOf('`', 3));
        assertThat(rows.put(first, line)).as("duplicate row: %s", first).isNull();
      }
    }
    return rows;
  }

  @Test
  void pageListsEveryExtensionPoint() throws IOException {
    Set<String> wanted = new TreeSet<>(WITHOUT_AN_INTERFACE);
    extensionPoints().forEach(type -> wanted.add(name(type)));

    assertThat(table(PAGE).keySet()).containsExactlyElementsOf(wanted);
    assertThat(FAILURE_TESTS.keySet()).containsExactlyInAnyOrderElementsOf(wanted);
  }

  @Test
  void everyDocumentedExtensionPointRefersToAnExistingTest() throws IOException {
    Set<String> existing = sources().keySet();

    FAILURE_TESTS.forEach(
        (point, tests) -> assertThat(tests).as(point).isNotEmpty().isSubsetOf(existing));
  }

  @Test
  void testsNamedByContributorPagesExist() throws IOException {
    StringBuilder pages = new StringBuilder(Files.readString(TESTS_PAGE));
    try (Stream<Path> design = Files.list(ROOT.resolve("docs/design"))) {
      for (Path page : design.filter(path -> path.toString().endsWith(".md")).toList()) {
        pages.append(Files.readString(page));
      }
    }

    assertThat(checkNamedTests(pages.toString(), sources())).isPositive();
    Matcher scenario = Pattern.compile("`([a-z0-9-]+\\.scenario)`").matcher(pages);
    while (scenario.find()) {
      assertThat(Path.of("protocol/src/test/resources/scenarios").resolve(scenario.group(1)))
          .exists();
    }
  }

  /// Asserts that every test named in the text exists, and returns how many it names.
  private static int checkNamedTests(String text, Map<String, String> sources) {
    Matcher test = TEST.matcher(text);
    int named = 0;
    while (test.find()) {
      named++;
      assertThat(sources).containsKey(test.group(1));
      if (test.group(2) != null) {
        assertThat(sources.get(test.group(1)))
            .as(test.group())
            .containsPattern("(void|ArchRule) " + test.group(2) + "\\b");
      }
    }
    return named;
  }

  /// Returns the test sources, keyed by class name.
  private static Map<String, String> sources() throws IOException {
    Map<String, String> sources = new HashMap<>();
    for (String root :
        List.of(
            "raft-core/protocol/src/test/java",
            "raft-core/support/src/test/java",
            "raft-core/storage/src/test/java",
            "raft-core/client/src/test/java",
            "raft-core/tools/src/test/java",
            "raft-core/runtime/src/test/java",
            "raft-core/codecs/src/test/java",
            "raft-core/telemetry/src/test/java",
            "raft-grpc-transport/transport/src/test/java",
            "raft-grpc-transport/spring-boot-starter/src/test/java",
            "raft-testkit/simulator/src/test/java",
            "raft-testkit/harness/src/test/java",
            "raft-testkit/compatibility-tests/src/test/java",
            "raft-testkit/simulator/src/main/java/io/bowline/raft/testkit/junit",
            "raft-testkit/conformance/src",
            "raft-testkit/system-tests/src/test/java",
            "raft-examples/counter/src/test/java")) {
      try (Stream<Path> all = Files.walk(ROOT.resolve(root))) {
        for (Path file : all.filter(path -> path.toString().endsWith(".java")).toList()) {
          String name = file.getFileName().toString().replace(".java", "");
          sources.merge(name, Files.readString(file), String::concat);
        }
      }
    }
    return sources;
  }
}
