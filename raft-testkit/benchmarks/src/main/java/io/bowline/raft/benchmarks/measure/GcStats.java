package io.bowline.raft.benchmarks.measure;

import com.sun.management.GcInfo;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.HdrHistogram.Histogram;

/**
 * Allocation and GC statistics for one measurement.
 *
 * @param perOp bytes allocated per operation
 * @param pauses number of GC pauses on the servers
 * @param p99Millis 99th percentile of the pause times
 * @param worst the longest pause
 */
public record GcStats(Allocated perOp, int pauses, double p99Millis, Pause worst) {
  /**
   * Heap bytes allocated, by role.
   *
   * @param followers sum over all followers
   */
  public record Allocated(double client, double leader, double followers) {
    public Allocated minus(Allocated before) {
      return new Allocated(
          client - before.client, leader - before.leader, followers - before.followers);
    }

    public Allocated dividedBy(long operations) {
      double each = Math.max(1, operations);
      return new Allocated(client / each, leader / each, followers / each);
    }

    public double all() {
      return client + leader + followers;
    }
  }

  /** One GC pause. The CPU time has a resolution of 10 ms. */
  public record Pause(double millis, double cpuSeconds) {
    private static final Pause NONE = new Pause(0, 0);
  }

  public static final String HEADER =
      "| operation    |  N   | bytes allocated/op | client | leader | followers | GC pauses | p99"
          + " ms | worst ms | CPU s of the worst |\n"
          + "|---|---|---|---|---|---|---|---|---|---|";

  public static final String TRACK_DIRECT = "-XX:NativeMemoryTracking=summary";

  private static final Pattern DIRECT =
      Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB");
  private static final Pattern PAUSE =
      Pattern.compile("\\[(\\d+)ms\\] GC\\((\\d+)\\) Pause .* ([\\d.]+)ms");
  private static final Pattern CPU =
      Pattern.compile("GC\\((\\d+)\\) User=([\\d.]+)s Sys=([\\d.]+)s");

  /** Returns the JVM flag that writes the GC log that {@link #pauses} parses. */
  public static String flag(Path log) {
    return "-Xlog:gc,gc+cpu:file=" + log + ":timemillis";
  }

  /** Returns the bytes allocated by this JVM's live threads. */
  public static long allocatedBytes() {
    if (ManagementFactory.getThreadMXBean() instanceof com.sun.management.ThreadMXBean threads) {
      long sum = 0;
      for (long bytes : threads.getThreadAllocatedBytes(threads.getAllThreadIds())) {
        sum += Math.max(0, bytes);
      }
      return sum;
    }
    throw new IllegalStateException("this JVM does not report allocated bytes: use HotSpot");
  }

  /** Runs a full GC and returns the heap bytes still in use. */
  public static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /**
   * Returns direct memory in use, including Netty allocations that bypass the JDK's counter.
   * Requires {@link #TRACK_DIRECT}.
   */
  public static long directBytes() {
    try {
      Object summary =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "vmNativeMemory",
                  new Object[] {new String[] {"summary"}},
                  new String[] {String[].class.getName()});
      Matcher other = DIRECT.matcher(summary.toString());
      if (!other.find()) {
        throw new IllegalStateException(
            "native memory tracking is off: start the JVM with " + TRACK_DIRECT);
      }
      return Long.parseLong(other.group(1)) << 10;
    } catch (JMException e) {
      throw new IllegalStateException("this JVM does not count direct memory: use HotSpot", e);
    }
  }

  /** Returns heap use after the latest GC of any kind, or 0 before the first. */
  public static long heapBytesAfterCollection() {
    long newest = 0;
    long bytes = 0;
    for (GarbageCollectorMXBean bean : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (bean instanceof com.sun.management.GarbageCollectorMXBean collector) {
        GcInfo last = collector.getLastGcInfo();
        if (last != null && last.getEndTime() >= newest) {
          newest = last.getEndTime();
          bytes = heapBytes(last.getMemoryUsageAfterGc());
        }
      }
    }
    return bytes;
  }

  /** Sums the used bytes of the heap pools. */
  private static long heapBytes(Map<String, MemoryUsage> pools) {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> Objects.requireNonNull(pools.get(pool.getName())).getUsed())
        .sum();
  }

  public static GcStats of(Allocated perOp, List<Pause> pauses) {
    Histogram lengths = new Histogram(3);
    Pause worst = Pause.NONE;
    for (Pause pause : pauses) {
      lengths.recordValue(Math.round(pause.millis * 1e3));
      worst = pause.millis > worst.millis ? pause : worst;
    }
    return new GcStats(perOp, pauses.size(), lengths.getValueAtPercentile(99) / 1e3, worst);
  }

  /** Returns the logged pauses between two times, given in epoch milliseconds. */
  public static List<Pause> pauses(Path log, long from, long to) throws IOException {
    List<String> lines = Files.readAllLines(log);
    List<Pause> found = new ArrayList<>();
    for (String line : lines) {
      Matcher pause = PAUSE.matcher(line);
      if (pause.find()) {
        long at = Long.parseLong(pause.group(1));
        if (at >= from && at < to) {
          found.add(new Pause(Double.parseDouble(pause.group(3)), cpu(lines, pause.group(2))));
        }
      }
    }
    return found;
  }

  private static double cpu(List<String> lines, String number) {
    for (String line : lines) {
      Matcher cpu = CPU.matcher(line);
      if (cpu.find() && cpu.group(1).equals(number)) {
        return Double.parseDouble(cpu.group(2)) + Double.parseDouble(cpu.group(3));
      }
    }
    return 0;
  }

  public String markdown(Cell cell) {
    return String.format(
        Locale.ROOT,
        "| %-12s | %4d | %18.0f | %6.0f | %6.0f | %9.0f | %9d | %6.2f | %8.2f | %18.2f |",
        cell.name(),
        cell.outstanding(),
        perOp.all(),
        perOp.client,
        perOp.leader,
        perOp.followers,
        pauses,
        p99Millis,
        worst.millis,
        worst.cpuSeconds);
  }
}
