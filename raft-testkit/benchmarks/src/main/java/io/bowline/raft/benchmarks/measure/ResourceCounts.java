package io.bowline.raft.benchmarks.measure;

import com.google.common.util.concurrent.Futures;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.grpc.InternalChannelz;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/// The work done by all servers of a cluster. Counts per operation vary much less than throughput
/// on a shared machine.
///
/// @param cpuMicros CPU time, excluding JIT compilation
/// @param compilerMicros CPU time of the JIT compilers
/// @param messages gRPC messages among the servers, and between them and their clients
/// @param diskBytes bytes written, including log preallocation
/// @param allocatedBytes heap bytes allocated
public record ResourceCounts(
    double cpuMicros,
    double compilerMicros,
    double messages,
    double contextSwitches,
    double fsyncs,
    double diskBytes,
    double allocatedBytes) {
  public static final ResourceCounts ZERO = new ResourceCounts(0, 0, 0, 0, 0, 0, 0);

  /// The control command that a server answers with [#report].
  public static final String COMMAND = "counts";

  public static final String HEADER =
      "| per operation, all servers | CPU us | JIT us | gRPC messages | context switches | fsyncs "
          + "| disk bytes | allocated bytes |\n|---|--:|--:|--:|--:|--:|--:|--:|";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// Returns the totals since the servers started.
  public static ResourceCounts of(ProcessCluster servers) throws IOException {
    double cpuSeconds = 0;
    double compilerSeconds = 0;
    double messages = 0;
    double contextSwitches = 0;
    double fsyncs = 0;
    double diskBytes = 0;
    double allocatedBytes = 0;
    for (int number = 0; number < servers.size(); number++) {
      long pid = servers.process(number).pid();
      cpuSeconds += SystemStats.cpuSeconds(pid);
      compilerSeconds += SystemStats.compilerSeconds(pid);
      contextSwitches += SystemStats.contextSwitches(pid);
      Report report = requestReport(servers, number);
      messages += report.number("messages");
      fsyncs += report.number("fsyncs");
      diskBytes += report.number("bytes");
      allocatedBytes += report.number("allocated");
    }
    return new ResourceCounts(
        (cpuSeconds - compilerSeconds) * 1e6,
        compilerSeconds * 1e6,
        messages,
        contextSwitches,
        fsyncs,
        diskBytes,
        allocatedBytes);
  }

  private static Report requestReport(ProcessCluster servers, int number) throws IOException {
    return servers
        .process(number)
        .ask(COMMAND, TIMEOUT)
        .map(Report::parse)
        .orElseThrow(() ->
            new IOException("a server did not report its counts: see " + servers.log(number)));
  }

  /// Formats the counts that only the server's own process can read.
  public static String report(CountingDisk disk) {
    return String.format(
        Locale.ROOT,
        "messages=%d fsyncs=%d bytes=%d allocated=%d",
        grpcMessages(),
        disk.fsyncs(),
        disk.bytesWritten() + disk.zerosWritten(),
        MemoryStats.allocatedBytes());
  }

  /// Counts the messages in both directions on the open connections that this process accepted. The
  /// sum over all servers therefore includes each message once.
  private static long grpcMessages() {
    InternalChannelz channelz = InternalChannelz.instance();
    int pageSize = 1_024;
    long messages = 0;
    for (var server : channelz.getServers(0, pageSize).servers) {
      var accepted = channelz.getServerSockets(InternalChannelz.id(server), 0, pageSize);
      if (accepted == null) {
        continue;
      }
      for (var id : accepted.sockets) {
        var socket = channelz.getSocket(InternalChannelz.id(id));
        var stats = socket == null ? null : Futures.getUnchecked(socket.getStats());
        if (stats != null && stats.data != null) {
          messages += stats.data.messagesSent + stats.data.messagesReceived;
        }
      }
    }
    return messages;
  }

  /// Returns the increase since `before`, divided by the number of operations.
  public ResourceCounts perOperationSince(ResourceCounts before, long operations) {
    double count = Math.max(1, operations);
    return new ResourceCounts(
        (cpuMicros - before.cpuMicros) / count,
        (compilerMicros - before.compilerMicros) / count,
        (messages - before.messages) / count,
        (contextSwitches - before.contextSwitches) / count,
        (fsyncs - before.fsyncs) / count,
        (diskBytes - before.diskBytes) / count,
        (allocatedBytes - before.allocatedBytes) / count);
  }

  /// Formats a row for the table that starts with [#HEADER].
  public String markdown(String workload) {
    return String.format(
        Locale.ROOT,
        "| %s | %.1f | %.1f | %.3f | %.3f | %.4f | %.0f | %.0f |",
        workload,
        cpuMicros,
        compilerMicros,
        messages,
        contextSwitches,
        fsyncs,
        diskBytes,
        allocatedBytes);
  }
}
