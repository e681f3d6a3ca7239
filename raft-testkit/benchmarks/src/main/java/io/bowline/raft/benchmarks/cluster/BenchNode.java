package io.bowline.raft.benchmarks.cluster;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.benchmarks.measure.CountingDisk;
import io.bowline.raft.benchmarks.measure.MemoryStats;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import java.time.Duration;

/// A benchmark server process, which takes the [NodeArguments]. Reports its status and disk
/// activity to the parent. On SIGTERM it closes the host, which transfers leadership.
public final class BenchNode {
  public static final String CLUSTER = "bench";
  public static final GroupId GROUP = GroupId.of("bench");

  private static final String LEASE_MILLIS = "bench.leaseMillis";

  private static final String WATCHES = "bench.watches";

  /// The JVM flag that makes a server run a [LastKeyRegister].
  public static final String WATCHES_FLAG = "-D" + WATCHES + "=true";

  private BenchNode() {}

  /// Returns the JVM flag that sets the `leaseBound` setting for leader leases when the group is
  /// created. A value of 0 disables leases.
  public static String leaseFlag(long millis) {
    return "-D" + LEASE_MILLIS + "=" + millis;
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    CountingDisk disk = new CountingDisk(new FileDisk());
    try (RaftHost host =
        arguments.hostBuilder(CLUSTER).transport(arguments.newTransport()).disk(disk).open()) {
      boolean watches = Boolean.getBoolean(WATCHES);
      RaftNode<byte[], Long> node =
          NodeStartup.open(
              host.group(GROUP, watches ? new LastKeyRegister() : new CommandCounter())
                  .commands(watches ? Codec.bytes() : CommandCounter.OPAQUE)
                  .replies(Codec.int64())
                  .directory(arguments.data()),
              withLease(arguments.membership()));
      Runtime.getRuntime().addShutdownHook(new Thread(host::close, "stop"));
      ParentLink.serve(question ->
          switch (question) {
            case "snapshot" -> node.snapshot().join().toString();
            case ResourceCounts.COMMAND -> ResourceCounts.report(disk);
            case "memory" ->
                "live=" + MemoryStats.liveHeapBytes() + " direct=" + MemoryStats.directBytes();
            default -> report(node.status().join());
          });
    }
  }

  private static Membership withLease(Membership voters) {
    GroupSettings usual = voters.settings();
    return new Membership(
        voters.members(),
        new GroupSettings(
            usual.sessionLifetimeNanos(),
            usual.maxSessions(),
            usual.maxRepliesPerSession(),
            GroupSettings.DEFAULT_REPLY_BYTES,
            Duration.ofMillis(Long.getLong(LEASE_MILLIS, 0)).toNanos(),
            usual.featureLevel(),
            1));
  }

  private static String report(NodeStatus status) {
    return "role=" + status.role() + " term=" + status.term() + " applied=" + status.lastApplied();
  }
}
