package io.bowline.raft.grpc;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;

/// Counts this process's live Bowline objects, threads and open files, for leak tests.
final class LiveResourceCounts {
  /// Class names are given without this prefix.
  static final String PREFIX = "io.bowline.raft.";

  private static final Splitter COLUMNS = Splitter.on(CharMatcher.whitespace()).omitEmptyStrings();

  private LiveResourceCounts() {}

  /// Returns the number of reachable instances of each class, omitting classes that have none.
  static Map<String, Long> of(List<String> names) {
    String histogram;
    try {
      histogram =
          (String)
              ManagementFactory.getPlatformMBeanServer()
                  .invoke(
                      new ObjectName("com.sun.management:type=DiagnosticCommand"),
                      "gcClassHistogram",
                      new Object[] {new String[0]},
                      new String[] {String[].class.getName()});
    } catch (JMException e) {
      throw new AssertionError(e);
    }
    Map<String, Long> counts = new TreeMap<>();
    for (String line : histogram.lines().toList()) {
      List<String> columns = COLUMNS.splitToList(line); // Columns: rank, instances, bytes, class.
      if (columns.size() >= 4 && columns.get(3).startsWith(PREFIX)) {
        String name = columns.get(3).substring(PREFIX.length());
        if (names.contains(name)) {
          counts.merge(name, Long.parseLong(columns.get(1)), Long::sum);
        }
      }
    }
    return counts;
  }

  static int threads() {
    return Thread.getAllStackTraces().size();
  }

  /// Counts the open files under the directory.
  static long filesUnder(Path directory) throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.filter(file -> target(file).startsWith(directory.toString())).count();
    }
  }

  /// Counts all open file descriptors.
  static long files() throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.count();
    }
  }

  private static String target(Path file) {
    try {
      return Files.readSymbolicLink(file).toString();
    } catch (IOException _) {
      return ""; // The descriptor was closed concurrently.
    }
  }
}
