package io.bowline.raft.testkit.junit.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.SyncableState;
import java.io.File;
import java.io.OutputStream;
import java.lang.reflect.Constructor;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The child JVM of [DurableStateConformance]. It drives one database to each [DatabaseKillPoint]
/// and leaves its thread there, so that a single kill serves all the points.
final class DatabaseKillProcess {
  private static final String READY = "bowline-conformance: ready to be killed";
  private static final String SNAPSHOT_FILE = "reference.snapshot";

  private DatabaseKillProcess() {}

  /// Leaves a directory under `root` for each kill point that applies to the database.
  static void runAndKill(Class<?> test, Path root, byte[] snapshot, Duration patience)
      throws Exception {
    Files.write(root.resolve(SNAPSHOT_FILE), snapshot);
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-Djava.io.tmpdir=" + root, // A killed JVM leaves its unpacked native libraries.
            DatabaseKillProcess.class.getName(),
            test.getName(),
            root.toString());
    // These can name an agent, whose port this process holds.
    command
        .environment()
        .keySet()
        .removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"));
    command.environment().put("CLASSPATH", classPath(test));
    Process child = command.redirectErrorStream(true).start();
    List<String> output = new ArrayList<>();
    boolean ready;
    try {
      // The timeout kills the child, which ends its output.
      var _ =
          child
              .onExit()
              .orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS)
              .whenComplete((_, _) -> child.toHandle().destroyForcibly());
      ready = child.inputReader(UTF_8).lines().peek(output::add).anyMatch(l -> l.endsWith(READY));
    } finally {
      child.destroyForcibly().waitFor();
    }
    assertTrue(
        ready,
        () ->
            "the child JVM failed, or took longer than patience(). Its output:\n"
                + String.join("\n", output));
  }

  /// Includes the module path, and the classes that a build tool has patched into a module.
  private static String classPath(Class<?> test) throws URISyntaxException {
    List<String> entries = new ArrayList<>();
    CodeSource source = test.getProtectionDomain().getCodeSource();
    if (source != null) {
      entries.add(Path.of(source.getLocation().toURI()).toString());
    }
    entries.add(System.getProperty("java.class.path", ""));
    entries.add(System.getProperty("jdk.module.path", ""));
    entries.removeIf(String::isEmpty);
    return String.join(File.pathSeparator, entries);
  }

  /// Takes the name of the test class and the root directory.
  public static void main(String[] args) {
    try {
      Constructor<?> constructor = Class.forName(args[0]).getDeclaredConstructor();
      constructor.setAccessible(true);
      driveAll((DurableStateConformance<?, ?, ?>) constructor.newInstance(), Path.of(args[1]));
      System.out.println(READY);
      System.in.transferTo(OutputStream.nullOutputStream()); // ends if the parent dies first
    } catch (Exception | LinkageError e) {
      e.printStackTrace(System.out);
    } finally {
      Runtime.getRuntime().halt(1);
    }
  }

  private static void driveAll(DurableStateConformance<?, ?, ?> kit, Path root) throws Exception {
    byte[] snapshot = Files.readAllBytes(root.resolve(SNAPSHOT_FILE));
    boolean syncable = false;
    for (DatabaseKillPoint point : DatabaseKillPoint.values()) {
      if (point.needsSync() && !syncable) {
        continue;
      }
      var database = new DatabaseDriver<>(kit, root.resolve(point.name()));
      syncable = database.state() instanceof SyncableState;
      CompletableFuture<Boolean> reached = new CompletableFuture<>();
      Runnable halt =
          () -> {
            reached.complete(true);
            while (true) {
              LockSupport.park(database);
            }
          };
      Runnable drive =
          () -> {
            try {
              point.drive(database, snapshot, () -> reached.complete(true), halt);
            } catch (Exception | AssertionError | LinkageError e) {
              reached.completeExceptionally(new AssertionError("before " + point, e));
            }
          };
      new Thread(drive, point.name()).start();
      reached.get();
    }
  }
}
