package io.bowline.raft.benchmarks.measure;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads process and file system statistics on Linux.
public final class SystemStats {
  /// A flag for measured JVMs, because a compiler thread's CPU time is lost when it exits.
  public static final String KEEP_COMPILER_THREADS = "-XX:-UseDynamicNumberOfCompilerThreads";

  // /proc reports CPU time in ticks of USER_HZ, which is 100 per second on Linux.
  private static final double TICKS_PER_SECOND = 100;
  private static final Pattern COMPILER = Pattern.compile("\\d+ \\(C[12] Compiler");
  private static final Set<String> MEMORY_ONLY = Set.of("tmpfs", "ramfs");

  private SystemStats() {}

  /// Returns the CPU seconds, user plus system, that the process has used so far.
  public static double cpuSeconds(long pid) throws IOException {
    return seconds(Files.readString(Path.of("/proc/" + pid + "/stat")));
  }

  /// Returns the CPU seconds used by a JVM's JIT compiler threads.
  public static double compilerSeconds(long pid) throws IOException {
    double sum = 0;
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      for (Path thread : threads.toList()) {
        String stat = readThreadFile(thread, "stat");
        sum += COMPILER.matcher(stat).lookingAt() ? seconds(stat) : 0;
      }
    }
    return sum;
  }

  /// Returns the voluntary and involuntary context switches of the process's live threads.
  static long contextSwitches(long pid) throws IOException {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      return threads
          .flatMap(thread -> readThreadFile(thread, "status").lines())
          .filter(line -> line.contains("ctxt_switches:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
          .sum();
    }
  }

  private static String readThreadFile(Path thread, String name) {
    try {
      return Files.readString(thread.resolve(name));
    } catch (IOException _) {
      return ""; // The thread has exited.
    }
  }

  private static double seconds(String stat) {
    // The second field of a /proc stat line is the command name in parentheses. It may contain
    // spaces, so split only the text after it.
    List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
    return (Long.parseLong(fields.get(11)) + Long.parseLong(fields.get(12))) / TICKS_PER_SECOND;
  }

  /// Returns the size of a file tree. Files deleted concurrently count as empty.
  public static long bytes(File file) {
    File[] inside = file.listFiles();
    return inside == null ? file.length() : Stream.of(inside).mapToLong(SystemStats::bytes).sum();
  }

  /// Returns the bytes that a process has written to storage so far.
  public static long writtenBytes(long pid) throws IOException {
    return sumOfIoCounters(pid, "write_bytes:");
  }

  /// Returns a process's system calls of the `read` and `write` families so far. Linux keeps no
  /// such count of others, such as `recv`, `send` and `futex`.
  public static long readAndWriteCalls(long pid) throws IOException {
    return sumOfIoCounters(pid, "sysc");
  }

  private static long sumOfIoCounters(long pid, String prefix) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + pid + "/io")).stream()
        .filter(line -> line.startsWith(prefix))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }

  /// Describes the file system that holds the directory, for the benchmark report.
  ///
  /// @throws IOException if the file system is in memory, where fsync does nothing and the results
  ///   would be meaningless
  public static String fileSystem(Path directory) throws IOException {
    FileStore store = Files.getFileStore(directory);
    if (MEMORY_ONLY.contains(store.type())) {
      throw new IOException(
          directory
              + " is on "
              + store.type()
              + ", where an fsync does nothing: give --directory on a disk");
    }
    return store.type() + " on " + store.name();
  }

  /// Counts this process's TCP connections to the ports of the given addresses.
  public static long connectionsTo(List<String> addresses) throws IOException {
    Set<String> own = new HashSet<>();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      descriptors.forEach(descriptor -> own.add(target(descriptor)));
    }
    List<Integer> ports =
        addresses.stream().map(address -> Integer.valueOf(address.replaceAll(".*:", ""))).toList();
    long count = 0;
    for (Path table : List.of(Path.of("/proc/self/net/tcp"), Path.of("/proc/self/net/tcp6"))) {
      List<String> rows = Files.exists(table) ? Files.readAllLines(table) : List.of();
      count +=
          rows.stream()
              .skip(1)
              // Column 2 is the remote address and column 9 is the socket's inode.
              .map(row -> row.strip().split(" +", -1))
              .filter(row -> own.contains("socket:[" + row[9] + "]"))
              .filter(row -> ports.contains(Integer.valueOf(row[2].replaceAll(".*:", ""), 16)))
              .count();
    }
    return count;
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException _) {
      return ""; // The descriptor was closed concurrently.
    }
  }

  /// Returns the number of file descriptors that the process has open.
  public static int descriptors(long pid) {
    String[] all = new File("/proc/" + pid + "/fd").list();
    return all == null ? 0 : all.length;
  }
}
