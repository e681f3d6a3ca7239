package io.bowline.raft.benchmarks.measure;

import java.lang.management.ManagementFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/// Measures the memory of this JVM.
public final class MemoryStats {
  public static final String TRACK_DIRECT = "-XX:NativeMemoryTracking=summary";

  private static final Pattern DIRECT =
      Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB");

  private MemoryStats() {}

  /// Returns the bytes allocated by this JVM's live threads.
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

  /// Runs a full GC and returns the heap bytes still in use.
  public static long liveHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /// Returns direct memory in use, including Netty allocations that bypass the JDK's counter.
  /// Requires [#TRACK_DIRECT].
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
}
