package io.bowline.raft.benchmarks.load;

import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.GcStats;
import io.bowline.raft.benchmarks.measure.JsonObjectBuilder;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import java.util.List;
import java.util.Locale;

/**
 * The result of measuring one workload.
 *
 * @param entriesPerFsync entries per fsync on the leader; 0 for reads
 * @param cpuSecondsPerMillion server CPU time per million operations, excluding JIT compilation
 * @param compilerCores average CPUs used by the servers' JIT compilers
 * @param bytesPerOp bytes written by all servers, excluding log preallocation
 * @param zerosPerOp zero bytes written to preallocate logs
 * @param outcomes counts of committed, not committed and unknown calls
 * @param diskLimit raw disk operations per second; 0 for reads
 * @param echoLimit raw gRPC operations per second
 * @param gcStats allocation and GC statistics
 * @param counts the servers' work per operation
 */
public record WorkloadResult(
    Cell cell,
    double opsPerSecond,
    Micros latency,
    double entriesPerFsync,
    double cpuSecondsPerMillion,
    double compilerCores,
    long residentBytes,
    double bytesPerOp,
    double zerosPerOp,
    List<Long> outcomes,
    double diskLimit,
    double echoLimit,
    GcStats gcStats,
    ResourceCounts counts) {
  /** Percentiles of the latency in microseconds. */
  record Micros(double p50, double p99, double p999) {}

  public static final String HEADER =
      "| operation    |  N   |   ops/s |  p50 ms |  p99 ms | p99.9 ms | entries/fsync "
          + "| CPU s/1M | JIT cores | RSS MiB | B written/op | zeros/op | ok / refused / unknown | share of the limit    |\n"
          + "|---|---|---|---|---|---|---|---|---|---|---|---|---|---|";

  /** Returns a copy with the given baselines, in operations per second. */
  public WorkloadResult withBaselines(double disk, double echo) {
    return new WorkloadResult(
        cell,
        opsPerSecond,
        latency,
        entriesPerFsync,
        cpuSecondsPerMillion,
        compilerCores,
        residentBytes,
        bytesPerOp,
        zerosPerOp,
        outcomes,
        cell.op() == Cell.Op.WRITE ? disk : 0,
        echo,
        gcStats,
        counts);
  }

  private boolean isDiskBound() {
    return diskLimit > 0 && diskLimit < echoLimit;
  }

  private double share() {
    return opsPerSecond / (isDiskBound() ? diskLimit : echoLimit);
  }

  public String markdown() {
    return String.format(
        Locale.ROOT,
        "| %-12s | %4d | %7.0f | %7.3f | %7.3f | %8.3f | %13s | %8.1f | %9.2f | %7d | %12.0f | %8.0f | %s "
            + "| %.2f of %,.0f (%s) |",
        cell.name(),
        cell.outstanding(),
        opsPerSecond,
        latency.p50() / 1e3,
        latency.p99() / 1e3,
        latency.p999() / 1e3,
        cell.op() == Cell.Op.WRITE ? String.format(Locale.ROOT, "%.1f", entriesPerFsync) : "-",
        cpuSecondsPerMillion,
        compilerCores,
        residentBytes >> 20,
        bytesPerOp,
        zerosPerOp,
        String.join(" / ", outcomes.stream().map(count -> Long.toString(count)).toList()),
        share(),
        isDiskBound() ? diskLimit : echoLimit,
        isDiskBound() ? "fdatasync" : "gRPC echo");
  }

  public JsonObjectBuilder json() {
    return new JsonObjectBuilder()
        .put("kind", "cell")
        .put("operation", cell.op() == Cell.Op.WRITE ? "write" : "read")
        .put("payload_bytes", cell.payloadBytes())
        .put("outstanding", cell.outstanding())
        .put("ops_per_s", opsPerSecond)
        .put("p50_us", latency.p50())
        .put("p99_us", latency.p99())
        .put("p999_us", latency.p999())
        .put("entries_per_fsync", entriesPerFsync)
        .put("server_cpu_s_per_million", cpuSecondsPerMillion)
        .put("jit_cores", compilerCores)
        .put("grpc_messages_per_op", counts.messages())
        .put("context_switches_per_op", counts.contextSwitches())
        .put("fsyncs_per_op", counts.fsyncs())
        .put("rss_bytes", residentBytes)
        .put("written_bytes_per_op", bytesPerOp)
        .put("zero_bytes_per_op", zerosPerOp)
        .put("committed", outcomes.get(0))
        .put("not_committed", outcomes.get(1))
        .put("unknown", outcomes.get(2))
        .put("disk_limit_ops_per_s", diskLimit)
        .put("echo_limit_ops_per_s", echoLimit)
        .put("share", share())
        .put("allocated_bytes_per_op", gcStats.perOp().all())
        .put("allocated_client_bytes_per_op", gcStats.perOp().client())
        .put("allocated_leader_bytes_per_op", gcStats.perOp().leader())
        .put("allocated_followers_bytes_per_op", gcStats.perOp().followers())
        .put("gc_pauses", gcStats.pauses())
        .put("gc_pause_p99_ms", gcStats.p99Millis())
        .put("gc_pause_worst_ms", gcStats.worst().millis())
        .put("limit", isDiskBound() ? "fdatasync" : "gRPC echo");
  }
}
